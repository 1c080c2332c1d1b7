"""migrate check and migrate verify, against agents that hold Consul's sample snapshot."""

import hashlib
import http.server
import json
import pathlib
import socket
import threading
import time

import pytest

from process.migration.test_consul_snapshots import (
    KV,
    MANAGEMENT,
    REGISTER,
    SAMPLE,
    TOKEN,
    config_entry,
    piped,
    sample_records,
    write_snapshot,
)
from support.access import DENY, ask, run
from support.agent import wait_for
from support.mesh_traffic import api, wait_for_ca

ANONYMOUS = "00000000-0000-0000-0000-000000000002"
UNKNOWN = "99999999-0000-0000-0000-000000000000"
SESSION = 3
CA_PROVIDER_STATE = 14
PEERING = 35


def restored(agents, *flags, snapshot=SAMPLE):
    server = wait_for_ca(agents(config=DENY))
    done = run(server, "snapshot restore", *flags, str(snapshot))
    assert done.returncode == 0, done.stderr
    return server


class Consul(http.server.ThreadingHTTPServer):
    """Serves a snapshot of Consul, and `responses` by path. The other responses, and who may read them, are those of `agent`."""

    def __init__(self, agent):
        super().__init__(("127.0.0.1", 0), ConsulHandler)
        self.agent, self.snapshot, self.port = agent, SAMPLE, self.server_address[1]
        self.responses = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()


class ConsulHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_snapshot = self.path.startswith("/v1/snapshot")
        path = f"/v1/acl/token/{ANONYMOUS}" if is_snapshot else self.path
        response = ask(self.server.agent, "GET", path, self.headers["X-Consul-Token"])
        body = response.text.replace('"troupe-', '"').encode()
        if is_snapshot and response.status == 200:
            body = pathlib.Path(self.server.snapshot).read_bytes()
        status, body = self.server.responses.get(self.path, (response.status, body))
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def consul(agents):
    with Consul(restored(agents)) as made:
        yield made
        made.shutdown()


def token_with(server, rules, name="limited"):
    policy = api(server, "PUT", "acl/policy", {"Name": name, "Rules": rules}, MANAGEMENT)
    return api(server, "PUT", "acl/token", {"Policies": [{"ID": policy["ID"]}]}, MANAGEMENT)["SecretID"]


def report(server, command, *flags, token=MANAGEMENT):
    done = run(server, f"migrate {command}", "-format=json", *flags, token=token)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def topics(found, severity):
    return {each["Topic"]: each["Subjects"] for each in found["Findings"] if each["Severity"] == severity}


def losses(found):
    return {
        (each["Change"], each["Kind"], each["Name"], each["Detail"])
        for each in found["Differences"]
        if each["Change"] in ("missing", "changed")
    }


def test_check_reports_blockers_and_what_it_could_not_read(consul, tmp_path):
    server = consul.agent
    done = run(server, "migrate check", token=MANAGEMENT)
    assert done.returncode == 0 and "0 on Consul, 1 on troupe" in done.stdout and "which has moved" in done.stdout
    code, found = report(server, "check", token=token_with(server, 'acl = "write"', "no-agent"))
    assert code == 2 and "agent" in topics(found, "unchecked")

    sample = [(kind, value) for kind, value in sample_records() if kind != REGISTER or value[b"Node"] != b"old-server"]  # no member
    consul.snapshot = write_snapshot(tmp_path / "sample.snap", sample)
    (tmp_path / "data/raft").mkdir(parents=True)
    (tmp_path / "data/raft/raft.db").touch()
    config = tmp_path / "server.hcl"
    config.write_text(
        f'server = true\nbind_addr = "127.0.0.1"\ndata_dir = "{tmp_path}/data"\ntelemetry {{ statsite_address = "127.0.0.1:1" }}'
    )
    code, found = report(consul, "check", f"-config-dir={tmp_path}")
    assert (code, list(topics(found, "blocker"))) == (2, ["configuration"]), "it could not start from a snapshot"
    config.write_text(config.read_text() + "\nbootstrap_expect = 1")
    code, found = report(consul, "check", f"-config-dir={tmp_path}")
    assert "Bootstrap" not in str(found["Findings"]) and "migrate save" in found["NextStep"]
    assert (code, found["Ready"]) == (0, True), found
    assert any("statsite" in each["Message"] for each in found["Findings"])

    code, found = report(consul, "check", token=token_with(server, 'key_prefix "" { policy = "read" }'))
    assert (code, set(topics(found, "unchecked"))) == (2, {"agent", "members", "snapshot"})

    lua = {"Name": "builtin/lua", "Arguments": {"Listener": "inbound", "Script": "-- secret"}}
    records = [
        config_entry("service-defaults", Name="guarded", EnvoyExtensions=[{**lua, "Name": "builtin/wasm"}], Meta={"Peer": "no reference"}),
        config_entry("service-defaults", Name="scripted", EnvoyExtensions=[lua]),
        config_entry("service-resolver", Name="far", Redirect={"Service": "db", "Peer": "other"}),
        (27, {"Name": "iam", "Type": "aws-iam"}),
    ]
    gateway = {"Kind": "mesh-gateway", "ID": "gw", "Service": "gw", "Port": 1, "Meta": {"consul-wan-federation": "1"}}
    check = {"CheckID": "unit", "Name": "unit", "Type": "os_service"}
    records += [(REGISTER, {"Node": "far", "Address": "127.0.0.9", **more}) for more in ({}, {"Service": gateway}, {"Check": check})]
    consul.snapshot = write_snapshot(tmp_path / "more.snap", sample + records)
    config.write_text("no_such_setting = 1")
    code, found = report(consul, "check", f"-config-file={config}")
    assert code == 2
    assert topics(found, "blocker") == {
        "auth-methods": ["iam"],
        "configuration": [],
        "envoy-extensions": ["service-defaults/guarded"],
        "mesh-gateways": ["far/gw"],
    }
    assert topics(found, "warning")["checks"] == ["far/unit"], "that host can stay on Consul"
    assert "service-resolver/far" in topics(found, "warning")["peering"]
    assert "service-defaults/guarded" not in topics(found, "warning")["peering"]
    text = run(consul, "migrate check", token=MANAGEMENT).stdout
    # Without a configuration it checks the agent's own data directory, which here has troupe's state.
    assert "[blocker] data-dir" in text
    assert "Remedy: " in text and "Not ready to migrate. Blockers: 4" in text and "-- secret" not in text
    consul.snapshot = write_snapshot(tmp_path / "later.snap", [*sample, config_entry("service-defaults", Name="x", Later=1)])
    blockers = [each for each in report(consul, "check")[1]["Findings"] if each["Severity"] == "blocker"]
    (remedy,) = (each["Remedy"] for each in blockers if each["Topic"] != "data-dir")
    assert "If Consul derives it" in remedy and "-accept-loss=" in remedy and "-allow-incomplete" not in remedy
    server.kill()
    assert run(server, "migrate check").returncode == 1


def test_check_finds_secondaries_that_would_lose_their_tokens(consul):
    good = {"Enabled": True, "Running": True, "ReplicationType": "tokens", "ReplicatedTokenIndex": 7}
    good |= {"LastSuccess": "2026-01-02T00:00:00Z", "LastError": "2026-01-01T00:00:00Z"}
    statuses = {
        "dc1": (200, {"Enabled": False}),
        "good": (200, good),
        "no-acls": (401, "ACL support disabled"),
        "policies": (200, good | {"ReplicationType": "policies"}),
        "stopped": (200, good | {"Running": False}),
        "new": (200, good | {"ReplicatedTokenIndex": 0}),
        "failing": (200, good | {"LastError": "2026-01-03T00:00:00Z"}),
        "down": (500, "No path to datacenter"),
    }
    consul.responses = {f"/v1/acl/replication?dc={name}": (code, json.dumps(body).encode()) for name, (code, body) in statuses.items()}
    consul.responses["/v1/catalog/datacenters"] = 200, json.dumps(list(statuses)).encode()
    found = [
        (each["Severity"], each["Subjects"]) for each in report(consul, "check")[1]["Findings"] if each["Topic"] == "token-replication"
    ]
    assert found == [("blocker", ["stopped", "new", "failing"]), ("unchecked", ["down"]), ("warning", ["policies"])]


def test_check_names_the_real_cause_in_a_federation(consul, tmp_path):
    status = {"Enabled": True, "ReplicationType": "tokens", "LastError": "2026-01-03T00:00:00Z", "LastErrorMessage": "No path to dc1"}
    consul.responses = {
        "/v1/catalog/datacenters": (200, b'["dc2", "dc1"]'),
        "/v1/acl/replication?dc=dc2": (200, json.dumps(status).encode()),
    }
    consul.snapshot = write_snapshot(tmp_path / "no-key.snap", [each for each in sample_records() if each[0] != CA_PROVIDER_STATE])
    config = tmp_path / "dc2.hcl"
    config.write_text(f'datacenter = "dc2"\nbind_addr = "127.0.0.1"\ndata_dir = "{tmp_path}/data"')

    text = run(consul, "migrate check", f"-config-file={config}", token=MANAGEMENT).stdout
    assert 'Last error: "No path to dc1"' in text
    assert "These files are for datacenter dc2, but dc1 was checked" in text
    assert "until the primary issues one" in text and "Switch Consul to the built-in CA" not in text
    text = run(consul, "migrate check", "-datacenter=dc2", f"-config-file={config}", token=MANAGEMENT).stdout
    assert "The agents of dc2 were not checked" in text and "node:read" not in text and "These files" not in text
    text = run(consul, "migrate check", token=token_with(consul.agent, 'acl = "write"')).stdout
    assert "Next step" not in text, "the token hides which datacenter is the primary"
    text = run(consul, "migrate check", "-datacenter=dc2", token=token_with(consul.agent, 'acl = "write"', "second")).stdout
    assert "The agents of dc2 were not checked" in text and "node:read" not in text


def test_check_names_a_mistyped_token(consul):
    done = run(consul, "migrate check", token=UNKNOWN)
    assert (done.returncode, done.stdout) == (1, "")
    assert "does not know the token" in done.stderr and UNKNOWN not in done.stderr


def test_names_in_a_snapshot_do_not_choose_the_remedy(consul, tmp_path):
    records = [config_entry("service-defaults", Name="x", Enterprise=1), (PEERING, {"Name": "other"})]
    consul.snapshot = write_snapshot(tmp_path / "names.snap", [*sample_records(), *records])
    remedies = {each["Topic"]: each["Remedy"] for each in report(consul, "check")[1]["Findings"] if each["Severity"] == "blocker"}
    assert "If you set this field" in remedies["snapshot"]
    assert "Migrate the peer too" in remedies["peering"]


def test_verify_tells_losses_from_expected_changes_and_shows_no_secret(agents, consul, tmp_path):
    server = restored(agents)
    code, found = report(server, "verify", f"-snapshot={SAMPLE}")
    assert (code, losses(found)) == (0, set())
    assert len(found["Counts"]) == 15 and all(each["same"] for each in found["Counts"].values()), found["Counts"]

    assert "Verified" in piped(server, "migrate verify", "-snapshot=/dev/stdin", token=MANAGEMENT).stdout
    own = tmp_path / "own.snap"
    assert run(server, "snapshot save", own, token=MANAGEMENT).returncode == 0
    for flag, text in ((f"-consul-http-addr=127.0.0.1:{server.port}", "is a troupe agent"), (f"-snapshot={own}", "snapshot of troupe")):
        done = run(server, "migrate verify", flag, token=MANAGEMENT)
        assert (done.returncode, done.stdout) == (1, "") and text in done.stderr

    other = consul.agent
    from_other = (f"-consul-http-addr=127.0.0.1:{consul.port}", f"-consul-token={MANAGEMENT}")
    limited = token_with(server, 'acl = "read"')
    session = "976a81ae-e1bb-8680-158a-7ce9bec3a833"
    for method, path, body in [
        ("PUT", "kv/app/text?flags=77", "new secret value"),
        ("PUT", "kv/app/new", "x"),
        ("DELETE", "kv/app/binary", None),
        ("PUT", f"session/destroy/{session}", None),
        ("DELETE", "config/service-intentions/api", None),
        ("DELETE", "acl/token/d2875d00-db15-04d9-376b-cd4c3db43414", None),
    ]:
        api(server, method, path, body, MANAGEMENT)
    for source in ((f"-snapshot={SAMPLE}",), from_other):
        code, found = report(server, "verify", *source)
        assert code == 2
        assert losses(found) >= {
            ("changed", "key", "app/text", "Flags, Value"),
            ("missing", "key", "app/binary", ""),
            ("changed", "key", "locks/leader", "Session"),
            ("missing", "intentions", "api", ""),
            ("missing", "ACL token", "d2875d00-db15-04d9-376b-cd4c3db43414", ""),
        }
        assert (found["Counts"]["session"]["missing"], found["Counts"]["key"]["added"]) == (1, 1)
    text = run(server, "migrate verify", f"-snapshot={SAMPLE}", token=MANAGEMENT).stdout
    secrets = [record[b"SecretID"].decode() for kind, record in sample_records() if kind == TOKEN and record[b"SecretID"] != b"anonymous"]
    assert 'missing: key "app/binary"' in text
    assert not any(each in text for each in [*secrets, session, "new secret value"])
    assert report(server, "verify", f"-snapshot={SAMPLE}", "-list=0")[1]["Differences"] == []

    for flags, token, remedy in [
        ([f"-snapshot={SAMPLE}"], limited, 'acl = "write"'),
        ([f"-snapshot={SAMPLE}"], UNKNOWN, "use Consul's management token"),
        ([from_other[0], f"-consul-token={UNKNOWN}"], MANAGEMENT, "use Consul's management token"),
    ]:
        done = run(server, "migrate verify", *flags, token=token)
        assert (done.returncode, done.stdout) == (1, "")
        assert "Not verified" in done.stderr and remedy in done.stderr
    assert run(server, "migrate verify", token=MANAGEMENT).returncode == 1

    lossy = write_snapshot(tmp_path / "lossy.snap", [*sample_records(), (35, {"Name": "peer"})])
    code, found = report(other, "verify", f"-snapshot={lossy}")
    assert (code, losses(found)) == (2, set())
    assert "Peering" in found["NotImported"][0]


def test_verify_finds_a_response_that_differs_although_the_records_are_equal(agents, consul):
    server = consul.agent
    flags = (f"-consul-http-addr=127.0.0.1:{consul.port}", f"-consul-token={MANAGEMENT}")
    code, found = report(server, "verify", *flags)
    assert (code, losses(found)) == (0, set()) and found["Counts"]["response"]["same"] > 30

    # As if the importer had dropped a field, and had not derived a service's gateways.
    keys = api(consul.agent, "GET", "kv/?recurse", token=MANAGEMENT)
    keys[0] |= {"Flags": keys[0]["Flags"] + 1}
    gateway = {"Node": {"Node": "far"}, "Service": {"ID": "edge"}}
    consul.responses = {
        path: (200, json.dumps(body).encode()) for path, body in (("/v1/kv/?recurse=", keys), ("/v1/health/ingress/web", [gateway]))
    }
    code, found = report(server, "verify", *flags)
    assert code == 2
    assert losses(found) == {
        ("changed", "response", f"/v1/kv/ {keys[0]['Key']}", "Flags"),
        ("missing", "response", "/v1/health/ingress/web far/edge", ""),
    }
    without_acls = wait_for_ca(agents())
    assert run(without_acls, "snapshot restore", SAMPLE).returncode == 0
    differences = report(without_acls, "verify", *flags)[1]["Differences"]
    assert {(each["Change"], each["Detail"]) for each in differences if "/v1/acl/" in each["Name"]} == {("expected", "ACLs are off")}
    consul.responses = {"/v1/query": (500, b"No cluster leader")}
    done = run(server, "migrate verify", *flags, token=MANAGEMENT)
    assert done.returncode == 1 and "Not verified" in done.stderr and "No cluster leader" in done.stderr
    assert "comparing only the stored records" in run(server, "migrate verify", f"-snapshot={SAMPLE}", token=MANAGEMENT).stderr


def test_verify_sees_a_lost_zero_and_names_why_a_session_ended(agents, tmp_path):
    session = "11111111-e1bb-8680-158a-7ce9bec3a833"
    defaults = {"Name": "capped", "UpstreamConfig": {"Defaults": {"Limits": {"MaxConnections": 0}}}}
    more = [
        config_entry("service-defaults", **defaults),
        (SESSION, {"ID": session, "Node": "old-server", "NodeChecks": ["serfHealth"], "Behavior": "release", "CreateIndex": 80}),
        (KV, {"Key": "app/lock", "Session": session, "LockIndex": 1, "CreateIndex": 80, "ModifyIndex": 80}),
    ]
    file = write_snapshot(tmp_path / "held.snap", sample_records() + more)
    server = restored(agents, snapshot=file)
    api(server, "PUT", "config", defaults | {"Kind": "service-defaults", "UpstreamConfig": {"Defaults": {"Limits": {}}}}, MANAGEMENT)
    for node, check in (("old-server", "serfHealth"), ("ext-1", "alive")):
        failed = {"Node": node, "SkipNodeUpdate": True, "Check": {"CheckID": check, "Name": check, "Status": "critical"}}
        api(server, "PUT", "catalog/register", failed | {"Address": "127.0.0.9"}, MANAGEMENT)
    code, found = report(server, "verify", f"-snapshot={file}")
    absent = 'the session ended because node "old-server" is not a live member'
    assert code == 2
    assert losses(found) >= {
        ("changed", "config entry", "service-defaults/capped", "UpstreamConfig"),
        ("missing", "session", "11111111", absent),
        ("changed", "key", "app/lock", f"Session; {absent}"),
        ("changed", "key", "locks/leader", 'Session; the session ended because check "ext-1/alive" is critical'),
    }


def test_a_server_names_a_consul_agent_on_its_rpc_port_once(agents):
    server = agents()
    for connection_type in (b"\x03", b"\x04", b"\x04"):
        with socket.create_connection(("127.0.0.1", server.ports["server"]), 20) as connection:
            connection.sendall(connection_type)
            try:
                assert connection.recv(1) == b""
            except ConnectionResetError:
                pass
    assert wait_for(lambda: server.log_text().count("rejected a connection from a Consul agent")) == 1


def test_a_ttl_check_keeps_the_status_that_consul_saved(agents, tmp_path):
    states = tmp_path / "checks/state"
    states.mkdir(parents=True)
    for name, seconds in (("fresh", 600), ("expired", -600)):
        state = {"CheckID": name, "Status": "passing", "Output": "", "Expires": int(time.time()) + seconds}
        (states / hashlib.sha256(name.encode()).hexdigest()).write_text(json.dumps(state))
    server = agents(data_dir=tmp_path, config={"checks": [{"name": name, "ttl": "1h"} for name in ("fresh", "expired")]})
    assert {name: check["Status"] for name, check in server.get("/v1/agent/checks").json().items()} == {
        "fresh": "passing",
        "expired": "critical",
    }
