"""The Topology and Routing views in a real browser."""

import contextlib
import json
import time
from urllib.parse import quote

import pytest

from support import peering
from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.browser import browser
from support.mesh_traffic import Mesh, opened, refused, wait_for_ca
from support.sanitizers import TIMEOUT_FACTOR
from support.topology import intentions, make_large, make_shop, observe, ok, register, report, traffic, write
from support.ui import HOSTILE, UI_FLAG, Tab


@pytest.fixture(scope="module")
def chromium():
    started = browser()
    yield started
    started.close()


@pytest.fixture(scope="module")
def shop():
    server = start_agent(UI_FLAG, config=DENY)
    try:
        wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
        make_shop(server)
        yield server
    finally:
        server.close()


@pytest.fixture(scope="module")
def shared_tab(shop, chromium):
    return Tab(shop, "#/topology", within=chromium)


@pytest.fixture
def tab(shared_tab):
    shared_tab.go("#/topology")
    shared_tab.log_in(ROOT)
    return shared_tab


def part(label):
    """JavaScript for the node or edge whose description starts so."""
    return f"[...document.querySelectorAll('.canvas [aria-label]')].find(e => e.ariaLabel.startsWith({json.dumps(label)}))"


def drawn(tab, *labels):
    tab.wait(" && ".join([*map(part, labels), "!document.querySelector('[aria-busy]')"]))


def titles(tab):
    return set(tab.run("[...document.querySelectorAll('.canvas .title')].map(e => e.textContent)"))


def places(tab):
    """Of each node on the screen, relative to the canvas."""
    return tab.run("""(frame => Object.fromEntries([...document.querySelectorAll('.canvas .node')].map(e => {
        const {x, y} = e.querySelector('.title').getBoundingClientRect();
        return [e.querySelector('.title').textContent, [Math.round(x - frame.x), Math.round(y - frame.y)]];
    })))(document.querySelector('.canvas').getBoundingClientRect())""")


def mouse(tab, label, drag=0):
    """Clicks a node or an edge's symbol with the mouse, or drags it to the right."""
    x, y = tab.run(f"(r => [r.x + r.width / 2, r.y + r.height / 2])({part(label)}.querySelector('rect, circle').getBoundingClientRect())")
    for kind, moved in (("mousePressed", 0), ("mouseMoved", drag), ("mouseReleased", drag)):
        tab.ask("Input.dispatchMouseEvent", type=kind, x=x + moved, y=y, button="left", buttons=1, clickCount=1)


def test_the_datacenter_is_drawn_with_health_and_decisions_and_updates_in_place(shop, tab):
    observe(shop, "web", "api", True)
    observe(shop, "payments-v2", "db", False)
    tab.show_as(1280)
    tab.shows("12 services and 15 connections, 2 observed. Denied: 1 observed, 1 declared but not observed.", "the default policy denies")
    drawn(tab, "payments-v2: down", "db: 1 of 2 failing", "ledger: no instances", "rates (peer bank): health unknown")
    drawn(tab, "web to api: By request (L7), intention web → api, upstream, observed", "payments-v2 to db: Denied, intention * → db")
    assert "payments-v2 down" in tab.rows()[0]  # worst first
    tab.row("payments-v2", "ledger", "Denied default policy", "Create intention")
    tab.row("web", "payments-v2", "Allowed", "upstream, via payments")
    tab.row("payments-v2", "db", "last observed: denied")
    tab.row("search", "Unknown datacenter dc2 decides")
    tab.check_appearance("topology")

    before = places(tab)
    register(shop, HOSTILE, "cache")
    register(shop, "cache", status="critical")
    drawn(tab, "cache: down", f"{HOSTILE} to cache: Allowed")
    after = places(tab)
    assert len(after) == len(before) + 1 and before.items() <= after.items()
    tab.row(HOSTILE, "cache", "intention * → cache")
    assert tab.run("document.querySelectorAll('main img').length") == 0
    tab.click("Rearrange")
    tab.lacks("Rearrange")
    register(shop, "cache", status="warning")

    tab.fill("Show", "Problems")
    tab.until(lambda: titles(tab) >= {"payments-v2", "db", "ledger"} and "edge" not in titles(tab), "only problems")
    tab.fill("Show", "Everything")
    tab.fill("Search", "LEGA")
    tab.until(lambda: titles(tab) == {"legacy", "api", "exit"}, "the match and its neighbors")
    tab.fill("Search", "nothing")
    tab.shows("No service matches.")
    tab.go(f"#/topology/{quote(HOSTILE, safe='')}")
    tab.shows(f"Topology / {HOSTILE}", "2 services and 1 connection.")
    assert tab.errors() == []


def test_a_service_is_explored_by_mouse_and_keyboard(tab):
    tab.show_as(1280)
    drawn(tab, "api: 1 healthy")
    start = places(tab)["api"]
    mouse(tab, "api: 1 healthy", drag=30)
    assert places(tab)["api"] == [start[0] + 30, start[1]] and tab.run("location.hash") == "#/topology"
    mouse(tab, "api: 1 healthy")
    tab.shows("Topology / api")
    tab.until(lambda: titles(tab) == {"web", "api", "db", "legacy", "rates", "All services (*)"}, "the neighbors")
    tab.fill("Depth", "2")
    drawn(tab, "edge (ingress gateway) to web")
    assert "cache" not in titles(tab) and "depth=2" in tab.run("location.hash")
    tab.check_appearance("topology-service")

    tab.click("Fit")
    fitted = places(tab)
    tab.run("document.querySelector('.canvas').focus()")
    tab.press("ArrowLeft")
    assert places(tab)["api"][0] == fitted["api"][0] + 60
    tab.press("0")
    assert places(tab) == fitted
    for zoom in (lambda: tab.press("+"), lambda: tab.click("Zoom in")):
        gap = places(tab)["db"][0] - places(tab)["web"][0]
        zoom()
        assert places(tab)["db"][0] - places(tab)["web"][0] > gap * 1.2
    tab.click("Zoom out")
    tab.press("Tab")
    assert " to " in tab.run("document.activeElement.ariaLabel")
    tab.press("Enter")
    tab.wait("location.hash.startsWith('#/intentions/')")


def test_an_edge_opens_its_intention_or_creates_one(shop, tab):
    tab.show_as(1280)
    tab.go("#/topology/payments-v2")
    drawn(tab, "payments-v2 to db: Denied, intention * → db")
    mouse(tab, "payments-v2 to db")
    tab.wait("location.hash === '#/intentions/payments-v2/db'")
    tab.fill("Action", "Allow")
    tab.click("Save")
    tab.shows("Create this intention?")
    tab.click("Create")
    wait_for(lambda: ok(shop, "GET", "connect/intentions/check?source=payments-v2&destination=db")["Allowed"], what="the intention")
    tab.lacks("Unsaved changes")
    assert ok(shop, "GET", "connect/intentions/exact?source=*&destination=db")["Action"] == "deny"
    tab.go("#/topology/payments-v2")
    drawn(tab, "payments-v2 to db: Allowed, intention payments-v2 → db")
    tab.click("Open intention", within="intention payments-v2 → db")
    tab.shows("Delete")
    assert tab.value("Action") == "allow"
    intentions(shop, "db", api="allow", any="deny")


def test_a_token_sees_only_what_it_may(shop, tab):
    tab.log_in(token_for(shop, 'service_prefix "web" { policy = "read" }\nnode_prefix "" { policy = "read" }')["SecretID"])
    drawn(tab, "web to cache: Unknown, your token cannot read its intentions", "cache: hidden by ACLs")
    assert "ledger" not in tab.text()
    tab.log_out()
    tab.shows("Log in to see the services of the mesh.")
    tab.go("#/routing/web")
    tab.shows("The routing could not be read.", "Permission denied")


def test_routing_is_drawn_with_the_health_of_its_targets(shop, tab):
    register(shop, "shelf", meta={"version": "1"})
    register(shop, "shelf", node="b", meta={"version": "2"}, proxy_status="critical")
    tab.go("#/routing/shelf")
    tab.shows("No router, splitter or resolver applies", "1 of 2 proxies failing", "create router, create splitter, create resolver")
    subsets = {f"v{n}": {"Filter": f'Service.Meta.version == "{n}"'} for n in (1, 2)}
    failover = {"v2": {"Targets": [{"ServiceSubset": "v1"}, {"Datacenter": "dc2"}]}}
    write(shop, "service-resolver", "shelf", Subsets=subsets, DefaultSubset="v1", Failover=failover)
    write(shop, "service-splitter", "shelf", Splits=[{"Weight": 90, "ServiceSubset": "v1"}, {"Weight": 10, "ServiceSubset": "v2"}])
    match = {"PathPrefix": "/pay", "Methods": ["POST"], "Header": [{"Name": "x-user", "Exact": "<b>me</b>"}]}
    write(shop, "service-router", "shelf", Routes=[{"Match": {"HTTP": match}, "Destination": {"Service": "payments", "NumRetries": 2}}])
    tab.row("Router shelf", "1. POST, path starts with /pay, header x-user = <b>me</b> (retries: 2)", "Redirect payments")
    tab.row("Redirect payments", "Target payments-v2", "1 instance failing", "alias check")
    tab.shows("Config entries: router, splitter, resolver")
    tab.row("Router shelf", "2. any request", "Splitter shelf")
    tab.row("Splitter shelf", "10%", "Resolver shelf subset v2")
    tab.row("primary", 'Target shelf subset v2: Service.Meta.version == "2"', "1 of 1 proxy failing")
    tab.row("failover 1", "Target shelf subset v1", "1 proxy healthy")
    tab.row("failover 2", "in dc2", "health unknown")
    tab.click("Connections")
    tab.click("Routing")
    drawn(
        tab,
        "Target shelf, subset v2, 1 of 1 proxy failing",
        "Target shelf, subset v1, 1 proxy healthy",
        "Redirect payments",
        "Target payments-v2, 1 instance failing",
    )
    tab.check_appearance("routing")
    assert tab.run(f"{part('Redirect payments, to')}.getAttribute('href')") == "#/config/service-resolver/payments"
    mouse(tab, "Splitter shelf, by weight")
    tab.wait("location.hash === '#/config/service-splitter/shelf'")


def test_l7_permissions_in_front_of_built_in_proxies_warn_and_then_fail(agents, chromium, tmp_path):
    server = wait_for_ca(agents(UI_FLAG, config={"default_intention_policy": "deny"}))
    write(server, "service-defaults", "db", Protocol="http")
    intentions(server, "db", web="allow")
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        db = mesh.service(server, "db")
        web = mesh.service(server, "web", ["db"], proxy={"Config": {"disable_traffic_reports": True}})
        opened(web.to["db"]).close()
        tab = Tab(server, "#/config/service-intentions/db", within=chromium)
        wait_for(lambda: traffic(server), seconds=60, what="a report")
        for route in ("#/config/service-intentions/db", "#/intentions/web/db"):
            tab.go(route)
            tab.click("Delete")
            tab.shows("This change cuts observed traffic", "web → db: no intention allows it")
            tab.click("Cancel")
        tab.fill("Action", "Decide by HTTP request (L7 permissions)")
        tab.click("Add permission")
        tab.click("Save")
        tab.shows("This change cuts observed traffic", "built-in proxy denies every connection")
        tab.check_appearance("intention-impact")
        tab.click("Save changes")
        tab.lacks("Unsaved changes")
        refused(web.to["db"], db)
        tab.go("#/topology?show=problems")
        tab.row("web", "db", "By request (L7)", "Failing: the destination's built-in proxy", "% denied")


def test_upstreams_without_endpoints_fail_although_their_instances_are_healthy(agents, chromium):
    here, bank = peering.server(agents, "dc1", UI_FLAG), peering.server(agents, "bank")
    peering.peer(here, bank)
    register(bank, "rates")
    register(here, "web", "plain", {"DestinationName": "rates", "DestinationPeer": "bank"})

    def add(agent, name, kind=""):
        ok(agent, "PUT", "catalog/register", {"Node": "a", "Address": "127.0.0.1", "Service": {"Service": name, "Kind": kind, "Port": 1}})

    add(here, "plain")
    intentions(here, "plain", web="allow")
    tab = Tab(here, "#/topology?show=problems", within=chromium)
    tab.row("plain", "1 healthy", "Allowed", "Failing: the destination has no sidecar")
    tab.row("rates", "Failing: the peer does not export it")
    peering.export(bank, "dc1", "rates")
    write(here, "terminating-gateway", "exit", Services=[{"Name": "plain"}])
    tab.row("rates", "Failing: the peer has no mesh gateway")
    tab.row("plain", "Failing: no sidecar or terminating gateway of the destination is healthy")
    add(here, "exit", "terminating-gateway")
    add(bank, "gateway", "mesh-gateway")
    tab.shows("No problems are known.")


def test_edges_show_their_traffic_and_a_service_its_dashboard(agents, chromium):
    template = "http://127.0.0.1/d?s={{Service.Name}}&dc={{ Datacenter }}#</script>"
    server = agents(UI_FLAG, config={"ui_config": {"dashboard_url_templates": {"service": template}}})
    make_shop(server)
    report(server, "web", "api", Connections=12000, Failed=12, Open=40, Bytes=35_000_000)
    report(server, "api", "db", Connections=80, Failed=20)
    report(server, "web", "cache", Connections=0)
    report(server, "batch", "cache", Connections=0, Open=2)
    tab = Tab(server, "#/topology", within=chromium)
    tab.row("web", "api", "1.2k conn/s, 0.1% failed", "40 open, 3.5 MB/s")
    tab.row("api", "db", "Failing: proxies report errors", "8 conn/s, 25% failed")
    tab.row("web", "cache", "0 conn/s")
    tab.row("api", "legacy", "no data")
    tab.row("batch", "cache", "2 open", "not declared")
    tab.shows("Failing: 4.")  # also rates, ledger and payments-v2
    drawn(tab, "api to db: Allowed, intention api → db, upstream, observed, 8 conn/s, 25% failed, Failing")
    tab.lacks("Rearrange")  # the undeclared edge is part of the layout
    tab.check_appearance("topology-traffic")
    tab.go("#/topology/a%26b")
    tab.shows("Open dashboard")
    assert tab.run("document.querySelector('main a[target]').getAttribute('href')") == "http://127.0.0.1/d?s=a%26b&dc=dc1#</script>"


def test_five_thousand_services_are_drawn_in_part_and_worst_first(agents, chromium):
    server = agents(UI_FLAG)
    make_large(server, 5000)
    tab = Tab(server, "#/datacenters", within=chromium)
    tab.show_as(1280)
    began = time.monotonic()
    tab.go("#/topology")
    drawn(tab, *(f"svc-{i:04}: down" for i in range(499, 5000, 500)))
    elapsed = time.monotonic() - began
    assert elapsed < 20 * TIMEOUT_FACTOR  # on a loaded machine; an unbounded layout takes minutes
    tab.shows("5,001 services and 15,000 connections.", "The graph shows only 40 services", "50 of 15,000 rows")
    assert tab.run("document.querySelectorAll('main *').length") < 3000
    assert tab.run("performance.getEntriesByType('resource').filter(e => e.name.includes('svc-')).length") == 0
    tab.click("Show more")
    tab.shows("250 of 15,000 rows")
    tab.fill("Search", "svc-4321")
    drawn(tab, "svc-4321 to hub: Allowed")
    tab.go("#/topology/hub")
    drawn(tab, "4,993 more callers", "svc-0499: down")
    intentions(server, "hub", any="deny")
    drawn(tab, "4,994 more callers: 4,994 failing or denied")
    assert tab.errors() == []
