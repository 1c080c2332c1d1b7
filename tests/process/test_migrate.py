"""migrate check and migrate verify, against agents that hold Consul's sample snapshot."""

import hashlib
import json
import socket
import time

from test_consul_snapshots import MANAGEMENT, SAMPLE, TOKEN, config_entry, sample_records, write_snapshot

from support.access import DENY, ROOT, run
from support.agent import wait_for
from support.mesh_traffic import api, wait_for_ca


def restored(agents, *flags, snapshot=SAMPLE):
    server = wait_for_ca(agents(config=DENY))
    done = run(server, "snapshot restore", *flags, str(snapshot))
    assert done.returncode == 0, done.stderr
    return server


def token_with(server, rules):
    policy = api(server, "PUT", "acl/policy", {"Name": "limited", "Rules": rules}, MANAGEMENT)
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


def test_check_reports_blockers_and_what_it_could_not_read(agents, tmp_path):
    server = restored(agents)
    for check in api(server, "GET", "health/state/any", token=MANAGEMENT):
        if check["CheckID"] == "serfHealth" and check["Node"] != "n1":  # the sample's server is no member
            api(server, "PUT", "catalog/deregister", {"Node": check["Node"]}, MANAGEMENT)
    (tmp_path / "data/raft").mkdir(parents=True)
    (tmp_path / "data/raft/raft.db").touch()
    config = tmp_path / "server.hcl"
    config.write_text(
        f'server = true\nbind_addr = "127.0.0.1"\ndata_dir = "{tmp_path}/data"\ntelemetry {{ statsite_address = "127.0.0.1:1" }}'
    )
    code, found = report(server, "check", f"-config-dir={tmp_path}")
    assert (code, found["Ready"]) == (0, True), found
    assert any("statsite" in each["Message"] for each in found["Findings"])

    code, found = report(server, "check", token=token_with(server, 'key_prefix "" { policy = "read" }'))
    assert (code, set(topics(found, "unchecked"))) == (2, {"agent", "members", "snapshot"})

    lua = {"Name": "builtin/lua", "Arguments": {"Listener": "inbound", "Script": "-- secret"}}
    records = [
        config_entry("service-defaults", Name="guarded", EnvoyExtensions=[lua], Meta={"Peer": "no reference"}),
        config_entry("service-resolver", Name="far", Redirect={"Service": "db", "Peer": "other"}),
        (27, {"Name": "iam", "Type": "aws-iam"}),
    ]
    assert (
        run(server, "snapshot restore", write_snapshot(tmp_path / "more.snap", sample_records() + records), token=MANAGEMENT).returncode
        == 0
    )
    gateway = {"Kind": "mesh-gateway", "Service": "gw", "Port": 1}
    check = {"CheckID": "unit", "Name": "unit", "Type": "os_service"}
    api(server, "PUT", "catalog/register", {"Node": "far", "Address": "127.0.0.9", "Service": gateway, "Check": check}, MANAGEMENT)
    config.write_text("no_such_setting = 1")
    code, found = report(server, "check", f"-config-file={config}")
    assert code == 2
    assert topics(found, "blocker") == {
        "auth-methods": ["iam"],
        "checks": ["far/unit"],
        "configuration": [],
        "envoy-extensions": ["service-defaults/guarded"],
        "mesh-gateways": ["far/gw"],
    }
    assert "service-resolver/far" in topics(found, "warning")["peering"]
    assert "service-defaults/guarded" not in topics(found, "warning")["peering"]
    text = run(server, "migrate check", token=MANAGEMENT).stdout
    assert "Remedy: " in text and "Not ready to migrate. Blockers: 4" in text and "-- secret" not in text
    server.kill()
    assert run(server, "migrate check").returncode == 1


def test_verify_tells_losses_from_expected_changes_and_shows_no_secret(agents, tmp_path):
    server = restored(agents)
    code, found = report(server, "verify", f"-snapshot={SAMPLE}")
    assert (code, losses(found)) == (0, set())
    assert len(found["Counts"]) == 15 and all(each["same"] for each in found["Counts"].values()), found["Counts"]

    other = restored(agents)
    from_other = (f"-consul-http-addr=127.0.0.1:{other.port}", f"-consul-token={MANAGEMENT}")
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

    for flags, token in (((f"-snapshot={SAMPLE}",), limited), ((from_other[0], f"-consul-token={ROOT}"), MANAGEMENT)):
        done = run(server, "migrate verify", *flags, token=token)
        assert (done.returncode, done.stdout) == (1, "")
        assert "Not verified" in done.stderr and 'acl = "write"' in done.stderr
    assert run(server, "migrate verify", token=MANAGEMENT).returncode == 1

    lossy = write_snapshot(tmp_path / "lossy.snap", [*sample_records(), (35, {"Name": "peer"})])
    code, found = report(other, "verify", f"-snapshot={lossy}")
    assert (code, losses(found)) == (2, set())
    assert "Peering" in found["NotImported"][0]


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
