"""`migrate check` on a client's host, while Consul's agent runs there."""

import http.server
import json
import threading
import uuid

import pytest

from support.access import ask
from support.agent import BINARY
from support.certificates import authority
from support.ports import free_port
from under_consul.cluster import CONSUL, REFUSAL, eventually, merged

pytestmark = pytest.mark.consul
READER = 'node_prefix "" { policy = "read" }\nmesh = "read"'


@pytest.fixture(scope="module", params=[False, True], ids=["files", "auto_encrypt"])
def dc(request, module_clusters):
    cluster = module_clusters(auto_encrypt=request.param, config={"peering": {"enabled": True}, "ports": {"grpc_tls": free_port()}})
    cluster.reader = cluster.token(READER)
    return cluster


def started(dc, name):
    host = dc.client(name).run(CONSUL)
    host.wait_for_leader()
    return host


def check(host, token, *flags, **changes):
    file = host.home / "checked.json"
    file.write_text(json.dumps(merged(host.config, changes)))
    done = host.cli(BINARY, "migrate", "check", "-format=json", "-config-file", file, *flags, token=token)
    assert done.stdout, done.stderr
    report = json.loads(done.stdout)
    assert done.returncode == (0 if report["Ready"] else 2)
    return report


def topics(report, severity="blocker", scope="host"):
    found = {}
    for each in report["Findings"]:
        if (each["Severity"], each["Scope"]) == (severity, scope):
            found.setdefault(each["Topic"], set()).update(each["Subjects"])
    return found


def register(dc, host, name, **upstream):
    token = dc.token(ServiceIdentities=[{"ServiceName": name}])
    proxy = {"Upstreams": [{"DestinationName": "db", "LocalBindPort": 1, **upstream}], "Config": {"protocol": "tcp"}}
    service = {"Name": name, "Port": 1, "Check": {"TTL": "1h"}, "Connect": {"SidecarService": {"Proxy": proxy}}}
    host.api("PUT", "agent/service/register", service, token)
    return token


def test_a_working_host_is_ready_and_stays_unchanged(dc):
    host = started(dc, "ready")
    secret = register(dc, host, "web")
    host.api("PUT", "agent/check/register", {"Name": "disk", "HTTP": "http://127.0.0.1:1", "Interval": "1h"})
    host.api("PUT", "agent/check/pass/service:web")
    host.api("PUT", "agent/maintenance?enable=true")
    host.api("PUT", "agent/token/agent", {"Token": host.config["acl"]["tokens"]["agent"]})

    def files():
        return {each: each.stat().st_mtime_ns for each in host.data_dir.rglob("*") if "serf" not in each.parts}

    before = files()
    done = host.cli(BINARY, "migrate", "check", "-config-file", host.config_file, token=dc.reader)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "These servers run Consul 1.14.11. Only 1.14.11 is tested" in done.stdout and secret not in done.stdout
    assert ("Not checked, because auto_encrypt" in done.stdout) == dc.has_auto_encrypt()
    commands = [line.split("; ")[1] for line in done.stdout.splitlines()[-2:]]
    assert commands == [f"{program} agent -config-file='{host.config_file}'" for program in ("troupe", "consul")]
    assert check(host, dc.reader, acl={"tokens": {"agent": ""}})["Ready"], "the persisted token counts"
    assert files() == before

    anonymous = check(host, "")
    assert "version" in topics(anonymous, "warning") and not topics(anonymous)
    assert set(topics(anonymous, "unchecked")) == ({"auto-encrypt", "peering"} if dc.has_auto_encrypt() else set())


def test_tls_tokens_and_settings_that_would_fail(dc, tmp_path):
    host, server = started(dc, "faulty"), dc.servers[0].address("server")
    foreign = authority(tmp_path).sign("client")
    faults = [{"domain": "other"}, {"tls": {"internal_rpc": {"ca_file": foreign.pop("ca_file")}}}]
    for fault in faults + ([] if dc.has_auto_encrypt() else [{"tls": {"internal_rpc": foreign}}]):
        assert topics(check(host, dc.reader, **fault)) == {"servers": {server}}, fault
    for token in ("", str(uuid.uuid4()), dc.reader):
        assert topics(check(host, dc.reader, acl={"tokens": {"agent": token}})) == {"tokens": {"acl.tokens.agent"}}

    features = {"external_checks": {"enabled": True, "allowed_cidrs": ["127.0.0.0/8"]}, "exclude_unresponsive_nodes": True}
    assert topics(check(host, dc.reader, **features)) == {"configuration": set(features)}
    auto_config = {"enabled": True, "intro_token": "a.b.c", "server_addresses": [server]}
    assert topics(check(host, dc.reader, auto_config=auto_config, auto_encrypt={"tls": False})) == {"configuration": {"auto_config"}}

    report = check(host, dc.reader, services=[{"name": "zoned", "token": dc.root, "locality": {"region": "r"}}, {"name": "tokenless"}])
    assert topics(report) == {"registrations": {"service zoned"}, "tokens": {"service tokenless"}} and REFUSAL in str(report)
    failing_over = {"name": "far", "token": dc.root, "meta": {"answered-elsewhere": "dc2"}}
    assert topics(check(host, dc.reader, services=[failing_over]), "warning")["failover"] == {"service far"}
    (host.data_dir / "services").mkdir(exist_ok=True)
    (host.data_dir / "services/damaged").write_text("{")
    assert set(topics(check(host, dc.reader), "unchecked")) == {"data-dir"}


def test_peering_blocks_only_the_hosts_that_use_it(dc):
    host = started(dc, "peered")
    eventually(lambda: ask(dc.servers[0], "POST", "/v1/peering/token", dc.root, {"PeerName": "west"}).status == 200, "a peering")
    exports = [{"Name": "shared", "Consumers": [{"Peer": "west"}]}]
    dc.api("PUT", "config", {"Kind": "exported-services", "Name": "default", "Services": exports})
    dc.api("PUT", "config", {"Kind": "service-resolver", "Name": "far", "Redirect": {"Service": "db", "Peer": "west"}})
    register(dc, host, "local")
    report = check(host, dc.root)
    assert report["Ready"] and not report["DatacenterReady"] and "peering" in topics(report, scope="datacenter"), report

    register(dc, host, "shared")
    register(dc, host, "caller", DestinationPeer="west")
    register(dc, host, "redirected", DestinationName="far")
    users = ["shared", "caller"] + ([] if dc.has_auto_encrypt() else ["redirected"])
    assert topics(check(host, dc.reader)) == {"peering": {f"service {each}-sidecar-proxy" for each in users}}


def test_a_plain_cluster_and_an_unreachable_server(clusters):
    dc = clusters(3, {"autopilot": {"cleanup_dead_servers": False}}, tls=False, acl=False)
    host = started(dc, "c1")
    host.api("PUT", "agent/service/register", {"Name": "web"})
    assert check(host, "")["Ready"]
    follower = next(each for each in dc.servers if each is not dc.leader())
    follower.kill()
    assert eventually(lambda: topics(check(host, "")), "a blocker") == {"servers": {follower.address("server")}}
    for each in dc.running():
        each.kill()
    assert set(topics(check(host, ""), "unchecked")) == {"servers"}


def test_a_host_that_went_back_is_ready_again(dc):
    host = dc.client("returned").run(BINARY)
    host.wait_for_leader()
    register(dc, host, "web")
    host.run(CONSUL).wait_for_leader()
    report = check(host, dc.reader)
    assert report["Ready"], report["Findings"]


def test_a_gateway_that_carries_the_federation_blocks_its_host(dc):
    host = started(dc, "gateway")
    host.api("PUT", "agent/service/register", {"Name": "gw", "Kind": "mesh-gateway", "Port": 1, "Meta": {"consul-wan-federation": "1"}})
    assert topics(check(host, dc.root))["federation"] == {"service gw"}


def test_large_services_and_losses_of_the_way_back_are_warned_of(clusters):
    dc = clusters(tls=False)
    dc.api("PUT", "catalog/register", {"Node": "far", "Address": "127.0.0.9"})  # an agent would remove them from its own node
    for first in range(0, 200, 50):
        instances = [{"ID": f"big{n}", "Service": "big"} for n in range(first, first + 50)]
        dc.api("PUT", "txn", [{"Service": {"Verb": "set", "Node": "far", "Service": each}} for each in instances])
    dc.api("PUT", "acl/policy", {"Name": "odd", "Rules": 'key "a" { policy = "Deny" }'})
    done = dc.servers[0].cli(BINARY, "migrate", "check")
    assert "Oldest Consul server: 1.14.11 (supported: 1.14 to 1.22)" in done.stdout
    assert "[warning] large-services" in done.stdout and '"big (200 instances)"' in done.stdout
    assert "[warning] way-back: On a move back to Consul 1.14.11" in done.stdout and '"policy odd"' in done.stdout


@pytest.mark.parametrize("version, blockers", [("1.13.9", {"version"}), ("1.21.5", set())])
def test_a_host_is_judged_by_the_version_of_its_servers(dc, version, blockers):
    """The agent's API is relayed, with another version in the members' tags."""
    host = started(dc, "under-" + version.replace(".", "-"))

    class Relay(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            response = ask(host, self.command, self.path, self.headers["X-Consul-Token"], body or None)
            self.send_response(response.status)
            self.end_headers()
            self.wfile.write(response.body.replace(b'"1.14.11:', f'"{version}:'.encode()))

        do_POST = do_GET

    host.config["services"] = [{"name": "zoned", "token": dc.root, "locality": {"region": "r"}}] if not blockers else []
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        report = check(host, dc.reader, f"-http-addr=127.0.0.1:{relay.server_port}")
        relay.shutdown()
    assert set(topics(report)) == blockers and report["Ready"] == (not blockers)
    assert "the oldest supported version is 1.14" in str(report)
