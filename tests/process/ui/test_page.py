"""The web UI's catalog views in a real browser: what they show, and what their actions do."""

from urllib.parse import quote

import pytest

from support.agent import wait_for
from support.troubled import troubled_datacenter
from support.ui import HOSTILE, UI_FLAG

MAX_FLAGS = 2**64 - 1


def register(agent, service, number, status="passing", node=None):
    node, instance = node or f"host-{number}", f"{service}-id{number}"
    body = {
        "Node": node,
        "Address": f"10.1.0.{number}",
        "Service": {"Service": service, "ID": instance, "Port": 8000 + number},
        "Check": {"CheckID": instance, "Name": "http", "ServiceID": instance, "Status": status},
    }
    assert agent.put("/v1/catalog/register", body).status == 200


def lists(tab, *starts):
    tab.until(lambda: len(rows := tab.rows()) == len(starts) and all(map(str.startswith, rows, starts)), f"the rows {starts}")


def test_worst_impact_first_with_filters_sorting_and_search(agents, open_tab):
    agent = agents(UI_FLAG)
    tab = open_tab(agent)
    tab.shows("Nothing is wrong.", "Leader n1", "live")
    register(agent, "vault", 9, node="app-6")
    agent.put("/v1/catalog/register", {"Node": "app-6", "Address": "10.1.0.9", "Check": {"Name": "Host alive", "Status": "critical"}})
    for number in range(1, 6):
        register(agent, "api", number, "critical" if number == 5 else "passing")
    register(agent, "cache", 1, "warning")
    lists(tab, "", "", "")
    tab.row("Node app-6: Host alive", "No healthy instance of vault")
    assert ["vault" in tab.rows()[0], "api 4 of 5 healthy" in tab.rows()[1], "cache" in tab.rows()[2]] == [True] * 3
    assert "Nothing is wrong" not in tab.text()

    tab.click("Services")
    lists(tab, "vault", "api", "cache", "consul")
    tab.fill("Health", "Critical")
    tab.click("Service")
    lists(tab, "vault")  # api has only a warning, as in the problem list
    assert tab.run("location.hash") == "#/services?health=critical&sort=name"
    lists(open_tab(agent, "#/services?health=failing&sort=-name"), "vault", "cache", "api")
    tab.fill("Health", "Any health")
    for text, found in (("10.1.0.1", ["api", "cache"]), ("VAULT-id9", ["vault"]), ("10.1.0.3:8003", ["api"])):
        tab.fill("Search", text)
        lists(tab, *found)
    tab.fill("Search", '10.1.0..`"\\(')
    tab.shows("No service matches.")
    assert tab.run("document.getElementById('trouble').hidden")

    tab.go("#/nodes?health=critical")
    lists(tab, "app-6")
    tab.click("Overview 1")
    tab.shows("Latest changes")
    tab.fill("Search", "10.1.0.3")
    tab.shows("Search: 2")
    tab.row("Node", "host-3")
    tab.click("api-id3")
    tab.shows("api-id3 on host-3 passing", "10.1.0.3:8003")
    assert "api-id5" not in tab.text()
    links = tab.run("[...document.querySelectorAll('main .head a.button')].map(a => a.hash)")
    assert links == ["#/topology/api", "#/routing/api", "#/intentions?q=api"]
    tab.click("All instances of api")
    tab.shows("api: 4 of 5 healthy")
    tab.click("api-id5")
    tab.click("Deregister")
    tab.click("Deregister")
    tab.shows("This instance is not registered.")
    tab.click("All instances of api")
    tab.shows("api: 4 of 4 healthy")
    assert len(agent.get("/v1/catalog/service/api").json()) == 4
    assert tab.errors() == []


def test_maintenance_deregistration_and_a_failed_node(agents, open_tab):
    server = agents(UI_FLAG)
    client = agents("-node=n2", server=False, wait=False)
    wait_for(lambda: client.get("/v1/agent/self").status == 200, what="the client agent")
    tab = open_tab(server, "#/pool")
    tab.click("Join")
    tab.fill("Address", f"127.0.0.1:{client.ports['serf_lan']}")
    tab.click("Join")
    tab.shows("Members: 2 alive", "Gossip is not encrypted.")
    client.put("/v1/agent/service/register", {"Name": "plain"})
    client.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})

    tab.go("#/service/web?node=n2&instance=web")
    tab.click("Start maintenance")
    tab.fill("Reason", "new disk")
    tab.click("Start")
    tab.shows("web on n2 maintenance", "new disk")
    tab.click("All instances of web")
    tab.shows("web: 0 of 1 healthy")
    tab.row("maintenance", "new disk")
    tab.click("web")
    assert "_service_maintenance:web" in client.get("/v1/agent/checks").json()
    tab.click("End maintenance")
    tab.shows("web on n2 passing")

    tab.click("n2")
    tab.shows("Instances: 2")
    tab.click("Start maintenance")
    tab.fill("Reason", "kernel update")
    tab.click("Start")
    tab.go("#/now")
    tab.row("Node n2 is in maintenance", "No healthy instance of plain, web", "kernel update")
    tab.click("Node n2 is in maintenance")
    tab.click("End maintenance")
    wait_for(lambda: "_node_maintenance" not in client.get("/v1/agent/checks").json(), what="the end of the maintenance")

    tab.go("#/service/web?node=n2&instance=web")
    tab.click("Deregister")
    tab.click("Deregister")
    tab.shows("This instance is not registered.")
    tab.click("All instances of web")
    tab.shows("This service has no instances.")
    assert list(client.get("/v1/agent/services").json()) == ["plain"]

    client.kill()
    tab.go("#/now")
    tab.row("Node n2 is down", "No healthy instance of plain; 1 instance affected")
    tab.click("Nodes")
    tab.click("Gossip members")
    tab.click("Force leave", within="n2")
    tab.click("Force leave")
    tab.row("n2", "left")
    wait_for(lambda: len(server.get("/v1/catalog/nodes").json()) == 1, what="the node to leave the catalog")
    server.kill()
    tab.shows("The agent does not respond. What you see is")
    assert tab.why_disabled("Join") == "The agent does not respond."
    server.start()
    tab.go("#/servers")
    tab.shows("re-elected after a period without a leader")


def test_keyboard_history_and_live_lists(agents, open_tab):
    agent = agents(UI_FLAG)
    check = {"CheckID": "c1", "TTL": "1h", "Status": "passing", "Notes": "see https://wiki.example/payments: more"}
    agent.put("/v1/agent/service/register", {"Name": "payments", "Check": check})
    for number, status in enumerate(("critical", "passing", "critical"), 1):
        agent.put("/v1/agent/check/update/c1", {"Status": status, "Output": "first line\nsecond line"})
        wait_for(lambda count=number: len(agent.get("/v1/timeline?service=payments").json()) == count, what=f"the change to {status}")
    newest = agent.get("/v1/timeline?service=payments").json()[-1]["Time"]
    tab = open_tab(agent)
    tab.row("payments", "0 of 1 healthy", "first line")
    for where in (".events", ".problems"):
        tab.wait(f"document.querySelector('{where} time')?.dateTime === '{newest}'")
    tab.press("Enter")
    tab.shows("payments: 0 of 1 healthy", "Instances: 1", "first line")
    tab.press("Enter")
    tab.shows("payments on n1 critical", "first line\nsecond line")
    assert tab.run("document.querySelector('main a[href^=https]').href") == "https://wiki.example/payments"
    tab.press("Escape")
    tab.shows("payments: 0 of 1 healthy")
    tab.press("Escape")
    tab.shows("Latest changes")

    for number in range(60):
        agent.put("/v1/agent/service/register", {"Name": f"s{number:02}"})
    tab.press("g", "s")
    tab.shows("Services: 62")
    tab.press(*"j" * 32)
    selected = "document.querySelector('[data-selected] a')"
    assert tab.run(f"document.activeElement === {selected} && {selected}.innerText") == "s30"  # after payments and consul
    top = tab.run("scrollY")
    tab.press("Enter")
    tab.shows("s30: 1 of 1 healthy")
    tab.press("Escape")
    tab.shows("Services: 62")
    tab.wait(f"{selected}?.innerText === 's30'")
    assert top == tab.run("scrollY") > 0

    tab.fill("Search", "s59")
    lists(tab, "s59")
    agent.put("/v1/agent/service/deregister/s59")
    tab.row("s59", "gone")
    tab.click("Dismiss")
    lists(tab)
    assert tab.value("Search") == "s59"


def test_text_stays_text(agents, open_tab):
    agent = agents(UI_FLAG)
    check = {"CheckID": "c1", "Name": HOSTILE, "TTL": "1h", "Notes": HOSTILE}
    agent.put("/v1/agent/service/register", {"Name": "odd", "Tags": [HOSTILE], "Meta": {"a": HOSTILE}, "Check": check})
    agent.put("/v1/agent/check/fail/c1?note=" + quote(HOSTILE))
    agent.put("/v1/agent/service/register", {"Name": "n" * 400})
    agent.put("/v1/kv/a%3Cb%3E%2F%22x%22", "")
    agent.put("/v1/event/fire/deploy", HOSTILE.encode())
    tab = open_tab(agent)
    tab.show_as(390)
    routes = dict.fromkeys(("now", "services", "service/odd", "service/odd?node=n1&instance=odd", "members"), HOSTILE[:28])
    routes |= {"node/n1": "odd", "keys": "a<b>/", "keys/a%3Cb%3E%2F": '"x"', "search?q=odd": "of odd on n1", "nonsense": "Page not found"}
    for route, text in routes.items():
        tab.go(f"#/{route}")
        tab.shows(text)
        assert tab.run("document.querySelectorAll('main img, main script, main b').length") == 0
        assert tab.run("document.documentElement.scrollWidth") <= 390, route
    assert tab.errors() == []


@pytest.mark.safety
def test_deleting_keys_and_undoing_it_keeps_bytes_and_flags(agents, open_tab):
    agent = agents(UI_FLAG)
    agent.put(f"/v1/kv/app/binary?flags={MAX_FLAGS}", b"\xff\x00a\r\n")
    agent.put("/v1/kv/app/lease?ttl=1h", "me")
    agent.put("/v1/kv/app/sub/a%20b%3F%25", '{"id": 9007199254740993}')
    agent.put("/v1/kv/apple", "stays")

    def stored():
        return {each["Key"]: (each["Value"], each["Flags"], "ExpiresAt" in each) for each in agent.get("/v1/kv/?recurse").json()}

    before = stored()
    tab = open_tab(agent, "#/keys/app%2F?q=bin")
    lists(tab, "app/binary")
    tab.click("Delete matching keys")
    tab.click("Delete 1 key")
    tab.shows("Deleted app/binary.", "No key matches.")
    assert set(before) - set(stored()) == {"app/binary"}
    tab.click("Undo")
    tab.shows("Undone")
    assert stored() == before

    tab.fill("Search", "")
    tab.click("Delete folder")
    tab.shows("Delete 3 keys under app/ in dc1?")
    agent.put("/v1/kv/app/new", "")
    tab.click("Delete 3 keys")
    tab.shows("Keys were added meanwhile. Nothing was deleted.")
    tab.click("Delete folder")
    tab.click("Delete 4 keys")
    tab.shows("Deleted 4 keys.", "There are no keys here.")
    assert list(stored()) == ["apple"]
    agent.put("/v1/kv/app/new", "written since")
    tab.click("Undo")
    tab.shows("Not restored, because changed again since: 1 key.")
    assert stored() == {**before, "app/new": ("d3JpdHRlbiBzaW5jZQ==", 0, False)}


@pytest.mark.alone
def test_tabs_share_their_queries(agents, open_tab):
    agent = agents(UI_FLAG, "-log-level=debug")
    tabs = [open_tab(agent, "#/services") for _ in range(8)]
    for tab in tabs:
        tab.row("consul")
    before = agent.log_text().count("/v1/internal/ui/services")
    for name in ("one", "two", "three"):
        agent.put("/v1/agent/service/register", {"Name": name})
        for tab in tabs:
            tab.row(name)
    assert 3 <= agent.log_text().count("/v1/internal/ui/services") - before < 8


@pytest.mark.long
def test_appearance(open_tab):
    datacenter = troubled_datacenter()
    try:
        tab = open_tab(datacenter.first)
        for route, text in {
            "now": "No healthy instance of catalog, invoices, reports",
            "services": "Services: ",
            "service/payments": "connect: connection refused",
            "service/payments?node=app-2&instance=payments-7000": "3 tries in 9 s",
            "nodes": "Nodes: 7",
            "node/app-1": "jobs/billing/leader",
            "node/app-6": "down with its node",
            "keys": "jobs/",
            "servers": "srv-2",
            "members": "orders v41",
            "search?q=pay": "Search: 3",
        }.items():
            tab.go(f"#/{route}")
            tab.shows(text)
            tab.check_appearance("instance" if "instance=" in route else route.split("?")[0].replace("/", "-"))
        tab.press("?")
        tab.shows("Show these shortcuts")
        tab.check_appearance("shortcuts")
    finally:
        datacenter.close()
