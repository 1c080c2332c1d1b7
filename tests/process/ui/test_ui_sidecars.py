"""A sidecar is part of its service; an instance's details and diagnosis; sessions, external nodes and versions."""

import socket

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.command import command
from support.topology import intentions, ok, register, upstreams_of, write
from support.ui import HOSTILE, UI_FLAG

READ_ALL = " ".join(f'{each}_prefix "" {{ policy = "read" }}' for each in ("node", "service", "session"))


@pytest.fixture(scope="module")
def server():
    started = start_agent(UI_FLAG, config=DENY)
    try:
        wait_for(lambda: ask(started, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
        yield started
    finally:
        started.close()


@pytest.fixture
def tab(server, open_tab):
    opened = open_tab(server, "#/services")
    opened.log_in(ROOT)
    return opened


def register_external(server, node, **service):
    ok(server, "PUT", "catalog/register", {"Node": node, "Address": "127.0.0.1", "Service": {"Port": 1, **service}})


def test_a_service_whose_only_sidecar_is_down_is_down_in_every_view(server, tab):
    register(server, "ledger", node="books")
    tab.row("ledger", "1 of 1 healthy")
    register(server, "ledger", node="books", proxy_status="critical")
    tab.row("ledger", "0 of 1 healthy")
    assert "ledger-sidecar-proxy" not in tab.text()
    tab.check_appearance("sidecar-services")
    tab.click("ledger")
    tab.shows("ledger: 0 of 1 healthy")
    tab.row("ledger + sidecar", "critical", "Sidecar: ledger-sidecar-proxy")
    tab.check_appearance("sidecar-service")
    tab.click("ledger")
    tab.shows("ledger on books critical", "sidecar check")
    tab.click("ledger-sidecar-proxy")
    tab.shows("Proxy of ledger")
    assert tab.run("document.querySelector('main .head a.button').hash") == "#/topology/ledger"
    tab.go("#/nodes")
    tab.row("books", "1 instance,")
    tab.click("books")
    tab.shows("Instances: 1")
    tab.row("ledger", "sidecar", "critical")
    tab.go("#/search?q=ledger")
    tab.shows("Search: 2")
    tab.fill("Search", "ledger-side")
    tab.row("Instance", "of ledger on books, with its sidecar")

    register(server, "ledger", node="books", status="critical", proxy_status="critical")  # counts once
    register(server, "ledger", node="spare")
    tab.go("#/services")
    tab.row("ledger", "1 of 2 healthy")
    # A proxy that has lost its instance must not vanish.
    ok(server, "PUT", "catalog/deregister", {"Node": "books", "ServiceID": "ledger"})
    tab.row("ledger-sidecar-proxy", "1 of 2 healthy")
    register_external(server, "books", Service="ledger")
    tab.lacks("ledger-sidecar-proxy")


@pytest.mark.parametrize(("hidden", "shown", "failing"), [("vault", "vault-sidecar-proxy", 1), ("vault-sidecar-proxy", "vault", 0)])
def test_what_acls_hide_is_not_merged(server, hidden, shown, failing):
    register(server, "vault", node="safe", proxy_status="critical")
    secret = token_for(server, f'{READ_ALL} service "{hidden}" {{ policy = "deny" }}')["SecretID"]
    rows = ok(server, "GET", "internal/ui/services?failing", token=secret)
    assert {row["Name"]: row.get("FailingCount", 0) for row in rows if "vault" in row["Name"]} == {shown: failing}
    assert ok(server, "GET", "internal/ui/nodes?summary&filter=Node==safe", token=secret)[0]["InstanceCount"] == 1


def test_an_instance_shows_its_details_and_diagnosis(server, tab):
    register_external(server, "far", Service="plain")
    exposed = {"Path": "/metrics", "ListenerPort": 21500, "LocalPathPort": 9102}
    sidecar = {"Proxy": {"Upstreams": upstreams_of(["plain"]), "Expose": {"Paths": [exposed]}}}
    addresses = {"wan": {"Address": "2001:db8::1", "Port": 443}, HOSTILE: {"Address": "127.0.0.2"}}
    ok(
        server,
        "PUT",
        "agent/service/register",
        {"Name": "shop", "Port": 1, "TaggedAddresses": addresses, "Connect": {"SidecarService": sidecar}},
    )
    tab.row("shop", "0 of 1 healthy")
    tab.click("shop")
    tab.shows("shop: 0 of 1 healthy")
    tab.click("shop")
    tab.row("plain", "127.0.0.1:9000")
    tab.row("/metrics", "21500", "9102")
    tab.row("Instance", "wan", "[2001:db8::1]:443")
    tab.row(HOSTILE)
    tab.shows("No intention matches shop => plain", "none has a sidecar", "Its certificate is valid", "1 not checked")
    tab.check_appearance("instance")
    intentions(server, "plain", shop="allow")
    tab.click("Check again")
    tab.shows("allows shop => plain")

    register(server, "remote", "plain", node="far")
    tab.go("#/service/remote?node=far&instance=remote")
    tab.shows("only the agent on far knows them", "No intention matches remote => plain")
    reader = token_for(server, READ_ALL)["SecretID"]
    tab.log_in(reader)
    tab.shows('Not checked. Your token lacks service:write on "remote".')
    for tail, status in (("shop-sidecar-proxy", 403), ("remote-sidecar-proxy?node=far", 403), ("", 400), ("x?dc=dc2", 400)):
        assert ask(server, "GET", f"/v1/internal/ui/proxy-diagnosis/{tail}", reader).status == status


def test_the_agent_opens_no_connection_for_a_diagnosis(server):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        register_external(server, "far", Service="to", Kind="connect-proxy", Port=port, Proxy={"DestinationServiceName": "callee"})
        proxy = {"DestinationServiceName": "caller", "LocalServicePort": port, "Upstreams": upstreams_of(["callee"])}
        ok(server, "PUT", "agent/service/register", {"Name": "from", "Kind": "connect-proxy", "Port": port, "Proxy": proxy})
        found = str(ok(server, "GET", "internal/ui/proxy-diagnosis/from"))
        assert "callee in dc1 has 1 healthy" in found and "PRIVATE KEY" not in found
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    for tail in ("absent", "absent?node=far", "to?node=absent"):
        assert ask(server, "GET", f"/v1/internal/ui/proxy-diagnosis/{tail}", ROOT).status == 404


def test_a_gateway_shows_its_kind_and_services(server, tab):
    write(server, "terminating-gateway", "terminating", Services=[{"Name": "billing"}])
    write(server, "api-gateway", "api", Listeners=[{"Name": "tcp", "Port": 8081, "Protocol": "tcp"}])
    write(server, "tcp-route", "route", Parents=[{"Kind": "api-gateway", "Name": "api"}], Services=[{"Name": "orders"}])
    write(server, "ingress-gateway", "ingress", Listeners=[{"Port": 8080, "Services": [{"Name": "store"}]}])
    for title, *row in (("Terminating", "billing"), ("API", "orders"), ("Ingress", "store", "8080 tcp")):
        name = title.lower()
        register_external(server, "border", Service=name, Kind=f"{name}-gateway")
        tab.go(f"#/service/{name}?node=border&instance={name}")
        tab.shows(f"{title} gateway", "0 passed, 0 failed, 1 not checked")
        tab.row(*row)
        tab.click(f"All instances of {name}")
        tab.shows(f"{title} gateway", f"{name}: 1 of 1 healthy")
        tab.row(*row)
    tab.check_appearance("gateway")


def test_a_session_is_destroyed_and_an_external_node_deregistered(server, tab):
    register(server, "printer", node="office")
    for name in ("kept", "stuck"):
        ok(server, "PUT", "session/create", {"Name": name, "Node": "office", "NodeChecks": [], "Behavior": "delete"})
    tab.go("#/node/office")
    tab.log_in(token_for(server, READ_ALL)["SecretID"])
    assert 'session:write on "office"' in tab.why_disabled("Destroy")
    assert 'node:write on "office"' in tab.why_disabled("Deregister node")
    tab.log_in(ROOT)
    tab.shows("Sessions: 2", "external (no agent)")
    tab.check_appearance("external-node")
    tab.click("Destroy", within="stuck")
    tab.shows("The keys that it holds will be deleted.")
    tab.click("Destroy")
    tab.shows("Sessions: 1")
    assert [each["Name"] for each in ok(server, "GET", "session/node/office")] == ["kept"]
    tab.click("Deregister node")
    tab.click("Deregister")
    tab.shows("This node is not in the catalog")


def test_agents_show_their_troupe_version(server, tab):
    version = ok(server, "GET", "agent/self")["Config"]["Revision"].removeprefix("troupe-")
    for view in ("members", "servers"):
        tab.go(f"#/{view}")
        tab.row("n1", version)
        tab.check_appearance(f"version-{view}")
    tab.go("#/node/n1")
    tab.shows(f"troupe {version}")
    assert "Deregister node" not in tab.text()
    assert f"troupe_version={version}" in command(server, "members", "-detailed", CONSUL_HTTP_TOKEN=ROOT).stdout
    assert f"Troupe:          {version}\n" in command(server, "operator", "autopilot", "state", CONSUL_HTTP_TOKEN=ROOT).stdout
