"""Reads and watches whose results were compared with Consul's."""

import http.client

import pytest

from support.access import ROOT, ask, made, token_for
from support.agent import wait_for
from support.config_entries import after, call, read, server_with_acls, write_entry


@pytest.fixture(scope="module")
def server():
    started = server_with_acls()
    yield started
    started.close()


def register(server, node, **rows):
    call(server, "PUT", "catalog/register", {"Node": node, "Address": "10.0.0.1", **rows})


def proxy(name, destination, **more):
    return {"Service": name, "Kind": "connect-proxy", "Port": 80, "Proxy": {"DestinationServiceName": destination, **more}}


def index_of(server, path):
    return int(call(server, "GET", path).headers["x-consul-index"])


def test_a_change_of_node_meta_wakes_queries_that_select_by_it(server):
    rows = {"Service": {"Service": "racked"}, "Check": {"Name": "c", "ServiceID": "racked"}}
    for path in (
        "health/checks/racked?node-meta=rack:r1",
        "health/state/any?node-meta=rack:r1",
        "catalog/services?filter=NodeMeta.rack==r1",
    ):
        register(server, "moved", NodeMeta={"rack": "r1"}, **rows)
        assert read(server, path)
        assert not after(server, path, lambda: register(server, "moved", NodeMeta={"rack": "r2"}))


def test_unrelated_services_leave_the_index_of_a_node_and_of_a_mesh_service_alone(server):
    register(server, "quiet", Service=proxy("quiet-proxy", "calm"))
    paths = ["catalog/node/quiet", "catalog/node-services/quiet", "health/connect/calm", "catalog/connect/calm"]
    before = [index_of(server, path) for path in paths]
    register(server, "busy", Service=proxy("quiet-proxy", "other"))
    call(server, "PUT", "catalog/deregister", {"Node": "busy"})
    assert [index_of(server, path) for path in paths] == before


@pytest.mark.parametrize(("path", "name"), [("discovery-chain/chained", "chained"), ("config/service-resolver/awaited", "awaited")])
def test_an_unrelated_config_entry_does_not_end_a_blocking_query(server, path, name):
    wait_for(lambda: read(server, "connect/ca/roots")["Roots"], what="the CA")
    index = index_of(server, "discovery-chain/any" if "chain" in path else "config/service-resolver")
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=30)
    connection.request("GET", f"/v1/{path}?index={index}", headers={"X-Consul-Token": ROOT})
    call(server, "GET", f"config/service-resolver?index={index}&wait=200ms")  # the query above is waiting by now
    write_entry(server, "service-resolver", f"not-{name}", ConnectTimeout="1s")
    write_entry(server, "service-resolver", name, ConnectTimeout="7s")
    assert '"7s"' in connection.getresponse().read().decode()
    connection.close()


@pytest.mark.safety
def test_a_node_name_in_another_case_keeps_its_sessions_and_locks(server):
    def keeps_lock():
        node_id = "dbdbdbdb-0000-0000-0000-000000000000"
        register(server, "db1", ID=node_id)
        session = call(server, "PUT", "session/create", {"Node": "db1", "NodeChecks": [], "LockDelay": "0s"}).json()["ID"]
        call(server, "PUT", f"kv/held?acquire={session}")
        register(server, "DB1", ID=node_id)
        return read(server, "kv/held")[0].get("Session") == session

    wait_for(keeps_lock, every=0.2, what="a kept lock, once the cluster ID is committed")
    assert read(server, "catalog/node/db1")["Node"]["Node"] == "DB1"


def test_the_service_overview_counts_proxies_and_gateways(server):
    def row(name, path="internal/ui/services", token=ROOT):
        return next((each for each in read(server, path, token) if each["Name"] == name), None)

    def check(name, status, service=""):
        return {"Name": name, "Status": status, "ServiceID": service}

    register(server, "m1", Service={"Service": "shop"}, Checks=[check("own", "passing", "shop"), check("disk", "warning")])
    register(server, "m1", Service=proxy("shop-proxy", "shop"), Check=check("listens", "critical", "shop-proxy"))
    register(server, "m2", Service=proxy("lone-proxy", "lone", Mode="transparent"), Check=check("disk", "passing"))
    register(server, "m2", Service={"Service": "exit", "Kind": "terminating-gateway", "Port": 80})
    write_entry(server, "terminating-gateway", "exit", Services=[{"Name": "shop"}, {"Name": "lone"}])
    fields = ("InstanceCount", "Nodes", "ChecksPassing", "ChecksWarning", "ChecksCritical", "TransparentProxy", "ConnectedWithGateway")
    assert [row("shop")[each] for each in fields] == [1, ["m1"], 1, 1, 1, False, True]
    assert [row("lone")[each] for each in fields] == [0, None, 1, 0, 0, True, False]
    assert row("exit")["GatewayConfig"] == {"AssociatedServiceCount": 2}
    assert (row("shop", "internal/ui/services?failing")["ChecksCritical"], row("lone", "internal/ui/services?failing")) == (0, None)
    rules = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } service "lone" { policy = "deny" }'
    secret = token_for(server, rules)["SecretID"]
    assert (row("lone", token=secret), row("exit", token=secret)["GatewayConfig"]) == (None, {"AssociatedServiceCount": 1})


def test_the_catalog_s_checks_follow_the_name_and_tags_of_an_agent_s_service(server):
    def shown():
        return [(row["ServiceName"], row["ServiceTags"]) for row in read(server, "health/node/n1") if row["ServiceID"] == "own"]

    for name, tags in (("first", ["a"]), ("first", ["b"]), ("second", ["b"])):
        call(server, "PUT", "agent/service/register", {"ID": "own", "Name": name, "Tags": tags, "Check": {"TTL": "1h"}})
        wait_for(lambda expected=(name, tags): shown() == [expected], what=f"the check of {name} with {tags}")


@pytest.mark.safety
def test_a_token_that_was_revalidated_after_another_s_write_still_follows_its_own_sources(server):
    def may_read():
        made(server, "token")
        return ask(server, "GET", "/v1/kv/guarded", token["SecretID"]).status == 404

    policy = made(server, "policy", Name="guarded", Rules='key "guarded" { policy = "read" }')
    role, token = made(server, "role", Name="guarded"), made(server, "token")
    links = {"Policies": [{"ID": policy["ID"]}]}
    for path, row, expected in (
        (f"token/{token['AccessorID']}", {"Roles": [{"ID": role["ID"]}]}, False),
        (f"role/{role['ID']}", {"Name": "guarded", **links}, True),
        (f"token/{token['AccessorID']}", {}, False),
        (f"token/{token['AccessorID']}", links, True),
        (f"policy/{policy['ID']}", {"Name": "guarded", "Rules": ""}, False),
    ):
        made(server, path, **row)
        assert (may_read(), may_read()) == (expected, expected), path
