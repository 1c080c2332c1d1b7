"""The endpoints behind the Topology and Datacenters views."""

import concurrent.futures
import datetime

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.certificates import CA, DAY, certificate
from support.sites import site, wan_address
from support.topology import intentions, make_shop, observe, ok, register, write

TOPOLOGY = "internal/ui/topology"


@pytest.fixture(scope="module")
def shop():
    server = start_agent(config=DENY)
    try:
        wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
        make_shop(server)
        yield server
    finally:
        server.close()


def graph(agent, token=ROOT, query=""):
    """Services by name, and edges by "source destination"."""
    found = ok(agent, "GET", TOPOLOGY + query, token=token)
    names = ["@".join(filter(None, (each["Name"], each.get("Datacenter"), each.get("Peer")))) for each in found["Services"]]
    return dict(zip(names, found["Services"], strict=True)), {f"{names[each['From']]} {names[each['To']]}": each for each in found["Edges"]}


def decisions(edges):
    return {
        pair: " ".join(edge[key] for key in ("Decision", "IntentionSource", "IntentionDestination") if key in edge)
        for pair, edge in edges.items()
    }


def test_the_graph_has_every_link_with_its_decision_and_health(shop):
    services, edges = graph(shop)
    assert decisions(edges) == {
        "edge web": "allow edge web",
        "web api": "l7 web api",
        "web cache": "allow * cache",
        "web payments-v2": "allow web payments-v2",
        "web search@dc2": "unknown",  # that datacenter's default policy decides
        "api db": "allow api db",
        "api legacy": "allow api *",
        "api rates@bank": "unknown",
        "payments-v2 db": "deny * db",
        "payments-v2 ledger": "deny",
        "exit legacy": "none",
        "* db": "deny * db",
        "* cache": "allow * cache",
        "api *": "allow api *",
        "batch *": "allow batch *",
    }
    assert edges["web payments-v2"]["Via"] == "payments"
    assert {pair for pair, edge in edges.items() if "Declared" not in edge} == {"* db", "* cache", "api *", "batch *"}
    health = {name: each.get("Health") for name, each in services.items() if each.get("Health") != "passing"}
    assert health == {
        "db": "critical",
        "cache": "warning",
        "payments-v2": "down",
        "ledger": "missing",
        "search@dc2": "unknown",
        "rates@bank": "unknown",
        "*": None,
    }
    assert (services["db"]["Instances"], services["db"]["Failing"]) == (2, 1)  # by its sidecar
    assert (services["edge"]["Kind"], services["batch"]["Transparent"]) == ("ingress-gateway", True)


def test_a_token_sees_only_its_part_and_no_decision_that_it_may_not_read(shop):
    rules = 'service_prefix "web" { policy = "read" }\nservice "db" { policy = "read" }\nnode "a" { policy = "read" }'
    token = token_for(shop, rules)["SecretID"]
    services, edges = graph(shop, token)
    assert decisions(edges) == {
        "edge web": "allow edge web",
        "web api": "l7 web api",  # the source's owner may read this intention
        "web payments-v2": "allow web payments-v2",
        "web cache": "unknown",
        "web payments": "unknown",
        "web search@dc2": "unknown",
        "api db": "allow api db",
        "* db": "deny * db",
        "* cache": "allow * cache",  # as in the list of intentions
        "api *": "allow api *",
        "batch *": "allow batch *",
    }
    assert {services[name]["Health"] for name in ("cache", "payments-v2", "db")} == {"hidden"}  # db fails on node b
    assert ok(shop, "GET", TOPOLOGY, token=token)["FilteredByACLs"]
    assert graph(shop, None) == ({}, {})


def test_consuls_endpoint_lists_the_neighbors_of_one_service(shop):
    def neighbors(name, kind=""):
        found = ok(shop, "GET", f"internal/ui/service-topology/{name}?kind={kind}")
        return [
            {each["Name"]: (each["Source"], each["Intention"]["Allowed"]) for each in found[side]} for side in ("Downstreams", "Upstreams")
        ]

    declared = "proxy-registration"
    assert neighbors("web") == [
        {"edge": (declared, True), "batch": ("wildcard-intention", True)},
        {"api": (declared, False), "cache": (declared, True), "payments": ("routing-config", False)},
    ]
    assert neighbors("payments-v2")[0] == {"web": (declared, True), "batch": ("wildcard-intention", True)}
    assert neighbors("db")[0] == {"api": (declared, True), "payments-v2": (declared, False)}
    assert set(neighbors("batch")[1]) == {"api", "cache", "legacy", "payments-v2", "web"}
    assert neighbors("edge", "ingress-gateway")[1] == {"web": (declared, True)}
    assert "web" not in neighbors("payments")[0]
    refused = ask(shop, "GET", "/v1/internal/ui/service-topology/exit?kind=terminating-gateway", ROOT)
    assert (refused.status, refused.text) == (400, 'Unsupported service kind "terminating-gateway"')


def test_it_blocks_and_decides_as_the_intention_check_does(agents):
    server = agents(config={"default_intention_policy": "deny"})
    client = agents(
        "-node=c", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config={"default_intention_policy": "allow"}
    )
    names = ["a", "b", "c", "D"]
    for name in names:
        register(server, name, *names)
    intentions(server, "a", {"Name": "c", "Peer": "bank", "Action": "deny"}, b="deny", any="allow")
    intentions(server, "b", {"Name": "*", "Peer": "bank", "Action": "allow"}, d="allow")
    intentions(server, "c", d="deny")
    intentions(server, "*", b="allow", c="deny")
    write(server, "api-gateway", "door", Listeners=[{"Name": "l", "Port": 80, "Protocol": "tcp"}])
    write(server, "tcp-route", "r", Parents=[{"Name": "door"}], Services=[{"Name": "a"}])
    for agent in (server, client):
        _, edges = graph(agent)
        for source in names:
            for destination in names:
                check = ok(agent, "GET", f"connect/intentions/check?source={source}&destination={destination}")
                assert (edges[f"{source} {destination}"]["Decision"] == "allow") == check["Allowed"], (source, destination)
        assert [edges[pair]["Decision"] for pair in ("c@bank a", "*@bank b", "door a")] == ["deny", "deny", "allow"]
        assert edges["*@bank b"]["NotExported"]

    for change in (lambda: observe(server, "x", "a", False, "dc2"), lambda: register(server, "a", status="critical")):
        index = client.get(f"/v1/{TOPOLOGY}").headers["x-consul-index"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(client.get, f"/v1/{TOPOLOGY}?stale&index={index}&wait=60s")
            change()
            assert int(waiting.result().headers["x-consul-index"]) > int(index)
    services, edges = graph(client)
    assert services["a"]["Health"] == "down" and "LastDenied" in edges["x@dc2 a"] and "LastAllowed" not in edges["x@dc2 a"]


def test_a_datacenter_reports_its_servers_also_from_elsewhere_and_without_a_leader(agents, tmp_path):
    (tmp_path / "pki").mkdir()
    (tmp_path / "snapshots").mkdir()
    ca = certificate(tmp_path / "pki", "ca", *CA)
    leaf = ca.issue("server", "subjectAltName=DNS:localhost", valid=(-DAY, 3 * DAY))
    config = {"primary_datacenter": "dc1", "snapshots": {"path": str(tmp_path / "snapshots"), "interval": "1h"}}
    here = site(agents, "dc1").server(config={"default_intention_policy": "deny"})
    there = site(agents, "dc2")
    there.server(f"-retry-join-wan={wan_address(here)}", expect=2, wait=False, config={**config, "tls": {"defaults": leaf.settings(ca)}})
    there.server(expect=2, config=config)

    def status():
        response = here.get("/v1/internal/ui/datacenter?dc=dc2&stale")
        return response.json() if response.status == 200 else {"Servers": []}

    wait_for(lambda: any("LastSnapshot" in each for each in status()["Servers"]) and "SigningExpires" in status(), 60, what="a snapshot")
    found = status()
    servers = {each["Node"]: each for each in found["Servers"]}
    assert (found["Datacenter"], found["PrimaryDatacenter"]) == ("dc2", "dc1")
    assert found["Now"] < found["SigningExpires"] <= found["RootExpires"]
    assert [(each["State"], each["SnapshotIntervalSeconds"]) for each in servers.values()] == [("ok", 3600)] * 2
    assert sum(each["Leader"] for each in servers.values()) == 1
    assert datetime.datetime.fromisoformat(servers["dc2-s1"]["CertificateExpires"]) == leaf.ends
    assert "CertificateExpires" not in servers["dc2-s2"]
    assert ok(here, "GET", f"{TOPOLOGY}?dc=dc2")["DefaultAllow"] and not ok(here, "GET", TOPOLOGY)["DefaultAllow"]

    there.servers[1].pause()

    def states():
        return {each["Node"]: (each["State"], each["Leader"]) for each in ok(there.servers[0], "GET", "internal/ui/datacenter")["Servers"]}

    wait_for(lambda: states() == {"dc2-s1": ("ok", False), "dc2-s2": ("unreachable", False)}, 30, what="the loss of the quorum")
    assert there.servers[0].get(f"/v1/{TOPOLOGY}?stale").status == 200


def test_a_refusal_by_the_last_server_does_not_make_a_datacenter_unreachable(agents):
    here = site(agents, "dc1").server()
    there = site(agents, "dc2")
    for wait in (False, True):
        there.server(f"-retry-join-wan={wan_address(here)}", expect=2, wait=wait)
    wait_for(lambda: here.get("/v1/internal/ui/datacenter?dc=dc2").status == 200, seconds=30, what="the federation")
    wait_for(lambda: len(ok(here, "GET", "agent/members?wan=1")) == 3, seconds=30, what="all servers in the WAN pool")
    for lost in there.servers:  # either may be the nearest
        lost.kill()
        # The link to a server that has just restarted may still be backing off.
        wait_for(lambda: here.get("/v1/catalog/nodes?dc=dc2&stale").status == 200, what="the other server")
        for _ in range(8):
            assert here.get("/v1/catalog/nodes?dc=dc2&stale&filter=Nothing==1").status != 200
        response = here.get("/v1/internal/ui/datacenter?dc=dc2")
        assert response.status == 200, response.text
        lost.start()
        wait_for(
            lambda: all(each["State"] == "ok" for each in ok(here, "GET", "internal/ui/datacenter?dc=dc2")["Servers"]), 30, what="both"
        )
