"""Ingress and terminating gateways in the catalog, in health queries and in DNS."""

import pytest

from support.access import ROOT, ask, token_for
from support.command import looked_up
from support.config_entries import after, call, read, server_with_acls, write_entry

INGRESS, TERMINATING = "ingress-gateway", "terminating-gateway"


@pytest.fixture(scope="module")
def shared():
    started = server_with_acls()
    yield started
    started.close()


@pytest.fixture
def server(shared):
    yield shared
    for kind in (INGRESS, TERMINATING, "service-defaults"):
        for entry in read(shared, f"config/{kind}"):
            call(shared, "DELETE", f"config/{kind}/{entry['Name']}")
    call(shared, "PUT", "catalog/deregister", {"Node": "ext"})


def register(server, name, status="passing", **fields):
    service = {"Service": name, "ID": name, "Port": 9000, **fields}
    check = {"CheckID": name, "Name": name, "ServiceID": name, "Status": status}
    call(server, "PUT", "catalog/register", {"Node": "ext", "Address": "127.0.0.7", "Service": service, "Check": check})


def deregister(server, name):
    call(server, "PUT", "catalog/deregister", {"Node": "ext", "ServiceID": name})


def link(server, *services, gateway="exit"):
    write_entry(server, TERMINATING, gateway, Services=[{"Name": name} for name in services])


def names(rows):
    return [row["Service"]["Service"] for row in rows]


def linked(rows):
    return [row["Service"]["Name"] for row in rows]


def test_connect_queries_follow_a_terminating_gateway(server):
    path = "health/connect/db"
    register(server, "db-proxy", Kind="connect-proxy", Proxy={"DestinationServiceName": "db"})
    assert names(after(server, path, lambda: link(server, "DB"))) == ["db-proxy"]
    assert names(after(server, path, lambda: register(server, "exit", Kind=TERMINATING))) == ["db-proxy", "exit"]
    assert [row["ServiceName"] for row in read(server, "catalog/connect/db")] == ["db-proxy", "exit"]
    query = call(server, "POST", "query", {"Name": "db", "Service": {"Service": "db", "Connect": True}}).json()["ID"]
    assert sorted(names(read(server, f"query/{query}/execute")["Nodes"])) == ["db-proxy", "exit"]
    failing = after(server, f"{path}?passing", lambda: register(server, "exit", "critical", Kind=TERMINATING))
    assert names(failing) == ["db-proxy"]
    assert names(after(server, path, lambda: deregister(server, "exit"))) == ["db-proxy"]
    register(server, "exit", Kind=TERMINATING)
    assert names(after(server, f"{path}?cached", lambda: call(server, "DELETE", f"config/{TERMINATING}/exit"))) == ["db-proxy"]


def test_a_terminating_wildcard_covers_services_outside_the_mesh_and_destinations(server):
    register(server, "exit", Kind=TERMINATING)
    register(server, "native", Connect={"Native": True})
    write_entry(server, TERMINATING, "exit", Services=[{"Name": "*", "CAFile": "any.pem"}, {"Name": "db", "SNI": "db.example"}])
    assert names(after(server, "health/connect/legacy", lambda: register(server, "legacy"))) == ["exit"]
    destination = {"Addresses": ["api.example"], "Port": 443}
    added = after(server, "health/connect/api", lambda: write_entry(server, "service-defaults", "api", Destination=destination))
    assert names(added) == ["exit"]
    assert names(read(server, "health/connect/native")) == ["native"]
    assert read(server, "health/connect/consul") == []

    rows = after(server, "catalog/gateway-services/exit", lambda: register(server, "db"))
    shown = [(row["Service"]["Name"], row.get("CAFile"), row.get("FromWildcard"), row.get("ServiceKind")) for row in rows]
    assert shown == [("api", "any.pem", True, "destination"), ("db", None, None, "service"), ("legacy", "any.pem", True, None)]
    assert after(server, "health/connect/legacy", lambda: deregister(server, "legacy")) == []
    assert after(server, "health/connect/api", lambda: call(server, "DELETE", "config/service-defaults/api")) == []
    assert linked(read(server, "catalog/gateway-services/exit")) == ["db"]


def test_ingress_queries_list_the_gateways_in_front_of_a_service(server):
    register(server, "edge", Kind=INGRESS)
    listeners = [{"Port": 81, "Protocol": "HTTP", "Services": [{"Name": "*"}]}, {"Port": 80, "Services": [{"Name": "db"}]}]
    assert names(after(server, "health/ingress/db", lambda: write_entry(server, INGRESS, "edge", Listeners=listeners))) == ["edge"]
    assert names(after(server, "health/ingress/web", lambda: register(server, "web", Connect={"Native": True}))) == ["edge"]
    assert read(server, "health/connect/db") == read(server, "health/ingress/edge") == []

    assert linked(read(server, "catalog/gateway-services/edge")) == ["db"]
    rows = after(server, "catalog/gateway-services/edge", lambda: write_entry(server, "service-defaults", "web", Protocol="http"))
    assert [(row["Service"]["Name"], row["Port"], row["Protocol"]) for row in rows] == [("db", 80, "tcp"), ("web", 81, "http")]
    db, web = after(server, "internal/ui/gateway-services-nodes/edge", lambda: register(server, "web", "warning", Connect={"Native": True}))
    assert (db["InstanceCount"], db["GatewayConfig"]) == (0, {"Addresses": ["db.ingress.dc1.consul:80"]})
    assert (web["Nodes"], web["ChecksWarning"]) == (["ext"], 1)

    assert looked_up(server, "db.ingress.consul") == ["127.0.0.7"]
    assert after(server, "health/ingress/db?passing", lambda: register(server, "edge", "critical", Kind=INGRESS)) == []
    assert looked_up(server, "db.ingress.consul") == []


def test_a_linked_service_has_a_virtual_address_while_it_is_linked(server):
    def tagged():
        service = read(server, "health/service/exit")[0]["Service"]
        return {tag: row["Address"] for tag, row in service.get("TaggedAddresses", {}).items()}

    register(server, "exit", Kind=TERMINATING)
    link(server, "db")
    [address] = looked_up(server, "db.virtual.consul")
    assert tagged() == {"consul-virtual:db": address}
    assert looked_up(server, "db.connect.consul") == ["127.0.0.7"]
    register(server, "db")
    deregister(server, "db")
    register(server, "other", Connect={"Native": True})
    assert looked_up(server, "other.virtual.consul") not in ([], [address])

    forged = {tag: {"Address": "240.9.9.9"} for tag in ("consul-virtual", "consul-virtual:db")}
    register(server, "exit", Kind=TERMINATING, TaggedAddresses=forged)
    assert looked_up(server, "db.virtual.consul") == [address]
    link(server, "*")
    assert "consul-virtual:db" not in tagged()
    register(server, "next", Connect={"Native": True})
    assert looked_up(server, "next.virtual.consul") == [address]


def test_a_service_with_the_name_of_a_gateway_is_none(server):
    link(server, "db")
    register(server, "exit")
    assert read(server, "health/connect/db") == []


@pytest.mark.safety
def test_linking_needs_mesh_write_and_reading_needs_both_services(server):
    def token(*services, more='node_prefix "" { policy = "read" }'):
        return token_for(server, " ".join(f'service "{name}" {{ policy = "write" }}' for name in services) + more)["SecretID"]

    entry = {"Kind": TERMINATING, "Name": "exit", "Services": [{"Name": "db"}, {"Name": "secret"}]}
    gateway, db, both = token("exit"), token("db"), token("exit", "db")
    for body in (entry, {"Kind": INGRESS, "Name": "exit"}):
        assert ask(server, "PUT", "/v1/config", both, body).status == 403
    call(server, "PUT", "config", entry, token(more='mesh = "write"'))
    register(server, "exit", Kind=TERMINATING)
    register(server, "secret")

    assert ask(server, "GET", "/v1/health/connect/db", gateway).status == 403
    assert read(server, "health/connect/db", db) == []
    assert names(read(server, "health/connect/db", both)) == ["exit"]
    for path in ("catalog/gateway-services/exit", "internal/ui/gateway-services-nodes/exit"):
        assert ask(server, "GET", f"/v1/{path}", db).status == 403
        response = call(server, "GET", path, token=both)
        assert (len(response.json()), "secret" in response.text) == (1, False)
        assert response.headers["x-consul-results-filtered-by-acls"] == "true"
    hidden = read(server, "internal/ui/gateway-services-nodes/exit", token("exit", "secret", more=""))
    assert [(row["Name"], row["Nodes"]) for row in hidden] == [("secret", None)]
    assert ask(server, "GET", "/v1/agent/connect/ca/leaf/db", gateway).status == 403


def test_an_invalid_entry_is_refused_with_its_cause(server):
    refused = ask(server, "PUT", "/v1/config", ROOT, {"Kind": INGRESS, "Name": "edge", "Listeners": [{"Port": 80}]})
    assert (refused.status, refused.text) == (500, "No service declared for listener with port 80")
