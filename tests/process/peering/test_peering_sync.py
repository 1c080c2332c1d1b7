"""Catalog replication between two peered clusters: what crosses, what does not, and what it costs."""

import re

import pytest

from support.agent import agent, wait_for
from support.ports import free_port


def call(node, method, path, body=None):
    response = node.request(method, "/v1/" + path, body)
    assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
    return response.json() if response.body.strip() else None


def start(datacenter):
    http = free_port()
    ports = {"http": http, "dns": -1, "grpc": -1, "serf_wan": -1, "grpc_tls": free_port(), "server": free_port(), "serf_lan": free_port()}
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
    return agent(config={"datacenter": datacenter, "ports": ports, "telemetry": telemetry}, port=http)


class peered:
    """`east` calls the other "west", and `west` calls the other "east"."""

    def __init__(self, east, west):
        self.east, self.west = east, west
        self.domain = wait_for(lambda: east.get("/v1/connect/ca/roots").json().get("TrustDomain"), what="a CA")
        wait_for(lambda: west.get("/v1/connect/ca/roots").json().get("TrustDomain"), what="a CA")
        token = call(east, "POST", "peering/token", {"PeerName": "west"})["PeeringToken"]
        call(west, "POST", "peering/establish", {"PeerName": "east", "PeeringToken": token})
        self.wait_until_active()

    def wait_until_active(self):
        for node, peer in ((self.east, "west"), (self.west, "east")):
            wait_for(lambda node=node, peer=peer: call(node, "GET", f"peering/{peer}")["State"] == "ACTIVE", seconds=30, what="ACTIVE")

    def imported(self, path):
        return call(self.west, "GET", path + "?peer=east")

    def wait_for_names(self, *names):
        wait_for(lambda: set(self.imported("catalog/services")) == set(names), what=f"the imported names {names}")

    def wait_for_health(self, path, wanted):
        """`wanted`: the statuses of each instance's checks, by its ID."""
        wait_for(lambda: statuses(self.imported(path)) == wanted, seconds=30, what=f"{path} as {str(wanted)[:200]}")

    def wait_for_agreement(self, service):
        self.wait_for_health(f"health/service/{service}", statuses(call(self.east, "GET", f"health/service/{service}")))


@pytest.fixture
def pair():
    nodes = []
    try:
        nodes += [start("dc-east")]
        nodes += [start("dc-west")]
        yield peered(*nodes)
    finally:
        for node in nodes:
            print(*node.log_text().splitlines()[-15:], sep="\n")
            node.close()


def statuses(instances):
    return {row["Service"]["ID"]: [check["Status"] for check in row["Checks"]] for row in instances}


def register(node, name, instance=None, status="passing", output="", on="host", **service):
    instance = instance or name
    check = {"CheckID": instance, "Name": "alive", "ServiceID": instance, "Status": status, "Output": output, "Notes": output}
    check["Definition"] = {"HTTP": "http://192.0.2.1/" + output}
    definition = {"Service": name, "ID": instance, "Port": 80, **service}
    call(node, "PUT", "catalog/register", {"Node": on, "Address": "192.0.2.1", "Service": definition, "Check": check})


def sidecar(node, name, instance, status="passing"):
    register(node, name + "-sidecar-proxy", instance, status, Kind="connect-proxy", Proxy={"DestinationServiceName": name})


def deregister(node, instance, on="host"):
    call(node, "PUT", "catalog/deregister", {"Node": on, "ServiceID": instance})


def entry(node, kind, name, **fields):
    call(node, "PUT", "config", {"Kind": kind, "Name": name, **fields})


def export(node, **names_by_peer):
    services = [{"Name": name, "Consumers": [{"Peer": peer}]} for peer, names in names_by_peer.items() for name in names]
    entry(node, "exported-services", "default", Services=services)


def metric(node, name):
    found = re.search(rf"^consul_peering_sync_{name} (\S+)", node.get("/v1/agent/metrics?format=prometheus").text, re.M)
    return float(found.group(1))


def test_only_what_is_exported_crosses_and_it_goes_when_unexported(pair):
    east, west = pair.east, pair.west
    register(east, "web", output="secret", Tags=["blue"], Meta={"v": "1"}, Connect={"Native": True})
    register(east, "db")
    sidecar(east, "db", "db-proxy")
    register(west, "cache")
    export(east, west=["web", "consul", "db-sidecar-proxy"], third=["db"])
    export(west, east=["*"])
    pair.wait_for_health("health/service/web", {"web": ["passing"]})
    (row,) = pair.imported("health/service/web")
    assert (row["Node"]["Datacenter"], row["Service"]["PeerName"], row["Service"]["Tags"]) == ("dc-east", "east", ["blue"])
    assert row["Service"]["Meta"] == {"v": "1"} and not row["Service"]["Connect"]
    assert "secret" not in str(row)
    for hidden in ("db", "consul", "db-sidecar-proxy"):
        assert pair.imported(f"health/service/{hidden}") == []
    # The other direction; west does not export its import of web.
    wait_for(lambda: set(call(east, "GET", "catalog/services?peer=west")) == {"cache"}, what="west's export")

    sent = metric(east, "instances_sent")
    register(east, "web", output="other output", Tags=["blue"], Meta={"v": "1"}, Connect={"Native": True})
    register(east, "db", status="critical")
    register(east, "web", "web-2", "warning")
    pair.wait_for_agreement("web")
    assert metric(east, "instances_sent") == sent + 1
    call(east, "PUT", "catalog/register", {"Node": "host", "Address": "192.0.2.1", "Check": {"Name": "disk", "Status": "critical"}})
    pair.wait_for_agreement("web")

    export(east, west=["*"])
    pair.wait_for_names("web", "db")
    register(east, "renamed", "db")
    pair.wait_for_names("web", "renamed")
    export(east, west=["renamed"])
    pair.wait_for_names("renamed")
    assert pair.imported("health/service/web") == []
    call(east, "DELETE", "config/exported-services/default")
    pair.wait_for_names()
    assert pair.imported("catalog/nodes") == []


def test_mesh_services_are_exported_as_proxies_at_the_gateways(pair):
    east = pair.east
    register(east, "web")
    register(east, "legacy")
    export(east, west=["*"])
    register(east, "gateway", "gw", Kind="mesh-gateway", TaggedAddresses={"wan": {"Address": "198.51.100.7", "Port": 443}})
    pair.wait_for_names("web", "legacy")
    assert pair.imported("health/connect/web") == []

    def wait_for_proxy(name, status):
        pair.wait_for_health(f"health/connect/{name}", {f"{name}-sidecar-proxy-gw": [status]} if status else {})

    def spiffe_ids(*names):
        return [f"spiffe://{pair.domain}/ns/default/dc/dc-east/svc/{name}" for name in names]

    def peer_meta(name):
        return pair.imported(f"health/connect/{name}")[0]["Service"]["Connect"]["PeerMeta"]

    sidecar(east, "web", "p1")
    wait_for_proxy("web", "passing")
    proxy = pair.imported("health/connect/web")[0]["Service"]
    assert (proxy["Service"], proxy["Address"], proxy["Port"]) == ("web-sidecar-proxy", "198.51.100.7", 443)
    assert peer_meta("web") == {
        "SNI": [f"web.default.default.west.external.{pair.domain}"],
        "SpiffeID": spiffe_ids("web"),
        "Protocol": "tcp",
    }
    sidecar(east, "web", "p1", "critical")
    wait_for_proxy("web", "critical")
    sidecar(east, "web", "p2")
    wait_for_proxy("web", "passing")

    entry(east, "service-resolver", "alias", Redirect={"Service": "web"})
    wait_for_proxy("alias", "passing")
    assert peer_meta("alias")["SpiffeID"] == spiffe_ids("alias", "web")
    entry(east, "proxy-defaults", "global", Config={"protocol": "http"})
    wait_for(lambda: peer_meta("web")["Protocol"] == "http", what="the new protocol")
    deregister(east, "p2")
    wait_for_proxy("alias", "critical")
    deregister(east, "p1")
    wait_for_proxy("web", None)
    call(east, "DELETE", "config/service-resolver/alias")
    wait_for_proxy("alias", None)

    entry(east, "terminating-gateway", "exit", Services=[{"Name": "*"}])
    wait_for_proxy("legacy", "critical")
    register(east, "exit", Kind="terminating-gateway")
    wait_for_proxy("legacy", "passing")
    register(east, "gateway", "gw", "warning", Kind="mesh-gateway")
    wait_for_proxy("legacy", "warning")
    assert pair.imported("health/connect/legacy")[0]["Service"]["Address"] == "192.0.2.1"
    deregister(east, "gw")
    wait_for_proxy("legacy", None)


def test_an_instance_that_the_peer_would_refuse_is_withheld_and_reported(pair):
    east, west = pair.east, pair.west
    register(east, "web", "good")
    register(east, "web", "odd")
    export(east, west=["web"])
    pair.wait_for_agreement("web")
    register(east, "web", "odd", Address="http://not a host")
    pair.wait_for_health("health/service/web", {"good": ["passing"]})
    reason = 'instance "odd" of service "web" on node "host": its address is neither'
    for node, peer in ((east, "west"), (west, "east")):
        wait_for(lambda node=node, peer=peer: reason in call(node, "GET", f"peering/{peer}")["StreamStatus"].get("Problem", ""))
        wait_for(lambda node=node: reason in node.log_text(), what="a warning")
        assert call(node, "GET", f"peering/{peer}")["State"] == "ACTIVE"
    assert metric(east, "withheld") == 1
    register(east, "web", "odd")
    pair.wait_for_agreement("web")
    wait_for(lambda: metric(east, "withheld") == 0 and not call(west, "GET", "peering/east")["StreamStatus"].get("Problem"))


def test_only_differences_are_sent_after_a_restart_or_a_restore(pair):
    east, west = pair.east, pair.west
    count = 1200
    for first in range(0, count, 100):
        node = {"Node": {"Verb": "set", "Node": {"Node": f"n{first}", "Address": "192.0.2.1"}}}
        services = [{"Service": "web", "ID": f"web-{n}", "Port": 80} for n in range(first, first + 100)]
        call(east, "PUT", "txn", [node, *({"Service": {"Verb": "set", "Node": f"n{first}", "Service": each}} for each in services)])
    export(east, west=["web"])
    pair.wait_for_agreement("web")
    assert metric(east, "instances_sent") == metric(west, "instances_received") == count
    whole = metric(east, "bytes_sent")
    snapshots = {node: node.get("/v1/snapshot").body for node in (east, west)}

    def cost_of(outage):
        def totals():
            return metric(east, "instances_sent"), metric(east, "bytes_sent") + metric(east, "bytes_received")

        before = totals()
        outage()
        pair.wait_for_agreement("web")
        pair.wait_until_active()
        instances, size = (now - then for now, then in zip(totals(), before, strict=True))
        assert size < whole / 10
        return instances

    def restart_importer():
        west.kill()
        register(east, "web", "web-7", "critical", on="n0")
        deregister(east, "web-1100", on="n1100")
        west.start()

    def restore(node):
        assert node.put("/v1/snapshot", snapshots[node]).status == 200

    assert cost_of(restart_importer) == 2
    assert cost_of(lambda: restore(west)) == 2
    assert cost_of(lambda: restore(east)) == 2

    east.kill()
    assert len(pair.imported("health/service/web")) == count
    east.start()
    register(east, "web", "web-8", "critical", on="n0")
    pair.wait_for_agreement("web")
    assert metric(east, "instances_sent") == 1


def test_changes_without_rows_are_found_by_a_rescan(pair):
    """A change notification carries at most 4 MiB of rows; here one node's check changes more."""
    east = pair.east
    export(east, west=["web"])
    tag = "t" * 60_000
    for n in range(40):
        register(east, "web", f"web-{n}", Tags=[tag])
    pair.wait_for_agreement("web")
    call(east, "PUT", "catalog/register", {"Node": "host", "Address": "192.0.2.1", "Check": {"Name": "disk", "Status": "critical"}})
    pair.wait_for_agreement("web")
    call(east, "PUT", "catalog/deregister", {"Node": "host"})
    pair.wait_for_health("health/service/web", {})
