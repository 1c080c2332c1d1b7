"""What an importing cluster shows of a peer's services. Both sides have a node `shared` with a service `web`."""

import json
import subprocess

import pytest

from support import peering
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, agent, has_logged, wait_for
from support.config_entries import after, call, read
from support.dns import SERVFAIL, SRV, resolve
from support.events import events
from support.ports import free_port

AS_ROOT = {"X-Consul-Token": ROOT}
NXDOMAIN = 3
LISTS = [
    *("health/service/web", "health/connect/web", "health/checks/web", "health/node/shared", "health/state/any"),
    *(
        "catalog/service/web",
        "catalog/connect/web",
        "catalog/nodes",
        "internal/ui/services",
        "internal/ui/nodes",
        "internal/ui/nodes?summary",
    ),
]
OBJECTS = ["catalog/services", "catalog/node/shared", "catalog/node-services/shared"]


def of(path, peer="west"):
    return f"{path}{'&' if '?' in path else '?'}peer={peer}"


def register(server, node, address, name, status="passing", **service):
    instance = {"Service": name, "ID": name, "Port": 80, **service}
    check = {"CheckID": instance["ID"], "ServiceID": instance["ID"], "Name": "up", "Status": status}
    call(
        server,
        "PUT",
        "catalog/register",
        {"Node": node, "Address": address, "NodeMeta": {"rack": node}, "Service": instance, "Check": check},
    )


def blue(west, status):
    register(west, "shared", "10.2.0.1", "web", status, Tags=["blue"])


def addresses(east, name):
    return sorted(record.value for record in resolve(east.ports["dns"], name + ".consul").answers)


def nodes_of(rows):
    return [row["Node"]["Node"] for row in rows]


def start_peers(start):
    acl = {**DENY["acl"], "tokens": {"initial_management": ROOT, "dns": ROOT}}
    east, west = (peering.server(start, name, ports={"dns": free_port()}, acl=acl) for name in ("east", "west"))
    for each in (east, west):
        wait_for(lambda each=each: '"n1"' in ask(each, "GET", "/v1/catalog/nodes", ROOT).text, what="the node in the catalog")
    register(east, "shared", "10.1.0.1", "web", Tags=["local"])
    blue(west, "passing")
    register(west, "shared", "10.2.0.1", "remote", TaggedAddresses={"wan": {"Address": "10.9.0.1", "Port": 81}})
    register(west, "rack.2", "10.2.0.2", "web", "warning", Tags=["green"])
    register(west, "shared", "10.2.0.1", "db", Address="10.2.0.3")
    register(west, "shared", "10.2.0.1", "private")
    register(west, "shared", "10.2.0.1", "web-proxy", Kind="connect-proxy", Proxy={"DestinationServiceName": "web"})
    register(west, "edge", "10.2.0.9", "gateway", Kind="mesh-gateway", Port=8443)
    peering.peer(east, west, headers=AS_ROOT)
    peering.export(west, "east", "web", "db", "idle", headers=AS_ROOT)
    wait_for(lambda: list(read(east, of("catalog/services"))) == ["db", "web", "web-sidecar-proxy"], what="the imports")
    return east, west


@pytest.fixture(scope="module")
def peers():
    started = []

    def start(*flags, **more):
        started.append(agent(*flags, **more))
        return started[-1]

    try:
        yield start_peers(start)
    finally:
        for each in started:
            each.close()


def test_imported_and_local_rows_never_mix(peers):
    east, _ = peers
    for path in LISTS + OBJECTS + ["internal/ui/node/shared", "health/service/web?cached", "catalog/services?cached"]:
        local, imported = call(east, "GET", path).text, call(east, "GET", of(path))
        assert "10.2.0" not in local and "blue" not in local, path
        assert "10.1.0" not in imported.text and '"local"' not in imported.text and "private" not in imported.text, path
        assert ("blue" if path.startswith("catalog/services") else '"PeerName":"west"') in imported.text, path
        assert "x-troupe-peer-age" not in imported.headers
    for path in LISTS:
        assert read(east, of(path, "unknown")) == [], path
    assert [read(east, of(path, "unknown")) for path in OBJECTS] == [{}, None, {"Node": None, "Services": None}]

    marks = {"PeerName": "west", "Connect": {"PeerMeta": {"SNI": ["x"]}}}
    register(east, "marked", "10.1.0.2", "marked", **marks)
    node = {"Node": {"Verb": "set", "Node": {"Node": "marked", "Address": "10.1.0.3", "PeerName": "west"}}}
    service = {"Service": {"Verb": "set", "Node": "marked", "Service": {"ID": "other", "Service": "marked", **marks}}}
    call(east, "PUT", "txn", [node, service])
    rows = read(east, "health/service/marked")
    assert len(rows) == 2 and "west" not in json.dumps(rows) and "PeerMeta" not in json.dumps(rows)


def test_selectors_apply_to_imports(peers):
    east, _ = peers
    assert nodes_of(read(east, of("health/service/WEB"))) == ["rack.2", "shared"]
    for selector in ("passing", "tag=BLUE", "node-meta=rack:shared", "filter=blue+in+Service.Tags"):
        assert nodes_of(read(east, of(f"health/service/web?{selector}"))) == ["shared"], selector
    assert read(east, of("catalog/services?filter=ServiceName==web&node-meta=rack:rack.2")) == {"web": ["green"]}
    assert [row["Node"] for row in read(east, of("catalog/nodes"))] == ["edge", "rack.2", "shared"]
    assert list(read(east, of("catalog/node/shared"))["Services"]) == ["db", "web"]
    assert [row["Node"] for row in read(east, of("health/state/warning"))] == ["rack.2"]
    assert read(east, of("health/connect/web")) == read(east, of("health/service/web-sidecar-proxy")) != []
    web = next(row for row in read(east, of("internal/ui/services")) if row["Name"] == "web")
    assert (web["InstanceCount"], web["ChecksWarning"], web["ConnectedWithProxy"]) == (2, 1, True)
    assert read(east, "imported-services") == [{"Service": name, "SourcePeer": "west"} for name in ("db", "idle", "web")]
    assert run(east, "services imported-services", "-filter=Service==db").stdout == "Service  Source Peer\ndb       west\n"


def test_watchers_see_their_own_changes_only(peers):
    east, west = peers
    stream = events(east, of("/v1/health/service/web?passing&stream=changes"), ROOT)
    assert nodes_of(stream.next().data) == ["shared"]
    quiet = [of("health/service/db"), of("catalog/services"), "health/service/web"]
    register(east, "shared", "10.1.0.1", "web", "warning", Tags=["local"])
    indexes = [call(east, "GET", path).headers["x-consul-index"] for path in quiet]
    assert after(east, of("health/service/web?passing"), lambda: blue(west, "critical")) == []
    assert [call(east, "GET", path).headers["x-consul-index"] for path in quiet] == indexes
    assert stream.next().kind == "delete"
    register(east, "shared", "10.1.0.1", "web", Tags=["local"])
    assert nodes_of(after(east, of("health/service/web?passing&cached"), lambda: blue(west, "passing"))) == ["shared"]
    put = stream.next()
    assert put.kind == "put" and "10.2.0.1" in json.dumps(put.data)
    stream.close()


def test_imports_need_write_on_a_service_or_read_on_all(peers):
    east, _ = peers
    writer, reader, by_name, of_services = (
        token_for(east, rules)["SecretID"]
        for rules in (
            'service "other" { policy = "write" }',
            'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }',
            'service "web" { policy = "read" } node "shared" { policy = "read" }',
            'service_prefix "" { policy = "read" }',
        )
    )
    for path in LISTS + ["health/service/web?cached"]:
        assert read(east, of(path), writer) == read(east, of(path), reader) == read(east, of(path)) != [], path
        for token in (by_name, of_services):
            hidden = call(east, "GET", of(path), token=token)
            assert hidden.json() == [] and hidden.headers["x-consul-results-filtered-by-acls"] == "true", path
    assert read(east, of("catalog/services"), by_name) == {} and "web" in read(east, of("catalog/services"), of_services)
    assert read(east, of("catalog/node/shared"), by_name) is None
    assert read(east, "health/service/web?cached", writer) == []
    assert read(east, "timeline?kind=peering", reader) == []
    assert ask(east, "GET", "/v1/imported-services", reader).status == 403
    call(east, "POST", "query", {"Name": "guarded", "Service": {"Service": "web", "Peer": "west"}})
    assert [len(read(east, "query/guarded/execute", token)["Nodes"]) for token in (writer, by_name)] == [2, 0]


def test_dns(peers):
    east, _ = peers
    assert addresses(east, "web.service") == ["10.1.0.1"]
    assert addresses(east, "web.service.WEST.peer") == ["10.2.0.1", "10.2.0.2"]
    assert addresses(east, "blue.web.service.west.peer") == addresses(east, "shared.node.west.peer") == ["10.2.0.1"]
    for name, wanted in (("_web._tcp.service.west.peer", ["10.2.0.1", "10.2.0.2"]), ("_db._tcp.west.peer", ["10.2.0.3"])):
        targets = [record.value.removesuffix(".consul") for record in resolve(east.ports["dns"], name + ".consul", SRV).answers]
        assert sorted(address for target in targets for address in addresses(east, target)) == wanted
    virtual = read(east, of("health/connect/web"))[0]["Service"]["TaggedAddresses"]["consul-virtual"]["Address"]
    assert addresses(east, "web.virtual.west") == addresses(east, "web.virtual.west.peer") == [virtual]
    for name in ("private.service.west.peer", "web.service.north.peer", "n1.node.west.peer", "db.virtual.west", "web.virtual"):
        assert resolve(east.ports["dns"], name + ".consul").code == NXDOMAIN, name


def test_prepared_queries_fail_over_to_peers(peers):
    east, _ = peers

    def execute(name, **service):
        call(east, "POST", "query", {"Name": name, "Service": service})
        found = read(east, f"query/{name}/execute")
        return [row["Node"]["Address"] for row in found["Nodes"]], found["Datacenter"], found["PeerName"], found["Failovers"]

    failover = {"Targets": [{"Peer": "north"}, {"Datacenter": "nowhere"}, {"Peer": "west"}, {"Peer": "south"}]}
    assert execute("direct", Service="web", Peer="west", OnlyPassing=True) == (["10.2.0.1"], "", "west", 0)
    assert execute("at-home", Service="web", Failover=failover) == (["10.1.0.1"], "east", "", 0)
    assert execute("away", Service="web", Tags=["green"], Failover=failover) == (["10.2.0.2"], "", "west", 2)
    assert addresses(east, "away.query") == ["10.2.0.2"]


def test_a_client_agent_translates_and_a_snapshot_keeps_imports(agents, tmp_path):
    east, west = start_peers(agents)
    ports = peering.own_ports(dns=free_port(), grpc_tls=-1)
    settings = {"datacenter": "east", "ports": ports, "translate_wan_addrs": True, "retry_join": [f"127.0.0.1:{east.ports['serf_lan']}"]}
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT, "dns": ROOT}}
    client = agents("-node=c1", config={**settings, "acl": acl}, server=False, port=ports["http"])
    writer = token_for(east, 'service "other" { policy = "write" }')["SecretID"]
    peering.export(west, "east", "remote", headers=AS_ROOT)
    wait_for(lambda: list(read(east, of("catalog/services"))) == ["remote"], what="the new export")
    for path in ("health/service/remote", "health/service/remote?cached"):
        assert [row["Service"]["Address"] for row in read(client, of(path), writer)] == ["10.9.0.1"]
    assert addresses(client, "remote.service.west.peer") == ["10.9.0.1"] and addresses(east, "remote.service.west.peer") == ["10.2.0.1"]

    file = str(tmp_path / "east.snap")
    assert run(east, "snapshot save", file).returncode == 0
    inspected = subprocess.run([BINARY, "snapshot", "inspect", file], capture_output=True, text=True, check=True, timeout=60)
    assert "imported_instances" in inspected.stdout and "peerings" in inspected.stdout
    west.kill()
    call(east, "DELETE", "peering/west")
    assert read(client, of("catalog/services")) == {}
    assert run(east, "snapshot restore", file).returncode == 0
    assert read(client, of("catalog/services")) == {"remote": []}
    wait_for(lambda: "x-troupe-peer-age" in call(client, "GET", of("catalog/services")).headers, seconds=30, what="an age")


def test_imports_age_while_the_peer_is_down_and_go_with_the_peering(agents):
    east, west = start_peers(agents)
    call(east, "POST", "query", {"Name": "web", "Service": {"Service": "web", "Peer": "west"}})
    paths = [of("health/service/web"), of("health/service/web?cached"), of("catalog/nodes"), "query/web/execute"]

    def age(path):
        return int(call(east, "GET", path).headers.get("x-troupe-peer-age", -1))

    assert [age(path) for path in paths] == [-1] * 4
    west.kill()
    peering.wait_for_state(east, "west", "FAILING", AS_ROOT)
    wait_for(lambda: all(age(path) >= 0 for path in paths), what="an age")
    first = max(age(path) for path in paths)
    wait_for(lambda: all(age(path) > first for path in paths), every=0.2, what="a greater age")
    assert len(read(east, paths[0])) == 2 and age("health/service/web") == -1
    call(east, "PUT", "agent/token/dns", {"Token": ROOT})
    assert addresses(east, "web.service.west.peer")
    assert resolve(east.ports["dns"], "new.service.west.peer.consul").code == SERVFAIL
    assert "x-troupe-peer-age" not in east.get("/v1/" + paths[0]).headers
    assert "peering west: active -> failing" in run(east, "timeline", "-kind=peering").stdout
    assert has_logged(east, "timeline: peering west: active -> failing")

    west.start()
    wait_for(lambda: all(age(path) == -1 for path in paths), seconds=60, every=0.1, what="current imports")
    assert after(east, paths[1], lambda: call(east, "DELETE", "peering/west")) == []
    assert read(east, "imported-services") == [] and addresses(east, "web.service.west.peer") == []
