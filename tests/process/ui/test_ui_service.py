"""The table of a service's instances, and the severity in the list of services."""

from urllib.parse import parse_qsl, quote

import pytest

from support import peering
from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.topology import ok
from support.ui import HOSTILE, UI_FLAG

SHOP = [f"shop-{number}" for number in range(1, 13)]


def register(agent, service, number, status="passing", output="", **fields):
    instance = f"{service}-{number}"
    body = {
        "Node": f"{service}-n{number}",
        "Address": f"10.2.0.{number}",
        "Service": {"Service": service, "ID": instance, "Port": 80, **fields.pop("Service", {})},
        "Check": {"CheckID": instance, "Name": "http", "ServiceID": instance, "Status": status, "Output": output},
    }
    ok(agent, "PUT", "catalog/register", body | fields)


def register_shop(agent, number, *health):
    """Instances 10 to 12 are canaries of version 2.1. The node of each is in eu-1a, but instance 2 has a zone of its own."""
    is_new = number >= 10
    meta = {"version": "2.1" if is_new else "2.0", "pod": f"pod-{number}", "team": "sales"}
    service = {"Tags": ["http", "canary"] if is_new else ["http"], "Meta": meta, "Locality": {"Zone": "eu-1b"} if number == 2 else None}
    node = {"NodeMeta": {"rack": f"r{number % 6}"}, "Locality": {"Region": "eu", "Zone": "eu-1a"}}
    register(agent, "shop", number, *health, Service=service, **node)


@pytest.fixture(scope="module")
def server():
    started = start_agent(UI_FLAG, config=DENY)
    try:
        wait_for(lambda: ask(started, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
        for number in range(1, 13):
            register_shop(started, number)
        register_shop(started, 11, "critical", "503 Unavailable\nthe pool is exhausted")
        register_shop(started, 7, "warning", "429 Slow down")
        yield started
    finally:
        started.close()


@pytest.fixture
def tab(server, open_tab):
    opened = open_tab(server, "#/service/absent")
    opened.log_in(ROOT)
    return opened


def lists(tab, *instances):
    script = "[...document.querySelectorAll('main tbody td:first-child a')].map(e => e.textContent)"
    tab.until(lambda: tab.run(script) == list(instances), f"the instances {instances}")


def has_columns(tab, *titles):
    script = "[...document.querySelectorAll('main th')].map(e => e.textContent)"
    tab.until(lambda: tab.run(script) == ["Instance", "Health", "Node", "Address", *titles], f"the columns {titles}")


def query(tab):
    return dict(parse_qsl(tab.run("location.hash").partition("?")[2]))


def test_the_table_sorts_and_keeps_its_state_in_the_url(server, tab, open_tab):
    tab.go("#/service/shop")
    lists(tab, "shop-11", "shop-7", *(each for each in SHOP if each not in ("shop-11", "shop-7")))
    has_columns(tab, "Zone", "version", "Tags")  # neither a key that all share, nor one that none do
    tab.row("shop-11", "critical", "shop-n11", "10.2.0.11:80", "eu-1a", "2.1", "canary", "http: 503 Unavailable")
    tab.row("shop-2", "eu-1b")
    changed = ok(server, "GET", "timeline?service=shop")
    failed = [each["Time"] for each in changed if each.get("CheckID") == "shop-11"][-1]
    tab.wait(f"document.querySelector('main tbody tr:first-child time')?.dateTime === '{failed}'")
    tab.shows("shop: 11 of 12 healthy", "1 critical", "1 warning", "10 passing")
    tab.lacks("exhausted", "Deregister")
    tab.check_appearance("service-table")

    tab.click("Address")
    lists(tab, *SHOP)  # 10.2.0.9 before 10.2.0.10
    tab.click("Address")
    lists(tab, *reversed(SHOP))
    assert tab.run("document.querySelector('[aria-sort=descending]').textContent") == "Address"
    tab.click("Columns")
    tab.fill("version", False)
    tab.fill("rack", True)
    tab.check_appearance("service-columns")
    tab.click("Close")
    tab.click("canary")
    tab.fill("Health", "Passing")
    tab.fill("Search", "shop-n1")
    lists(tab, "shop-12", "shop-10")
    assert query(tab) == {"sort": "-address", "columns": "node-meta:rack", "where": "tag:canary", "health": "passing", "q": "shop-n1"}
    other = open_tab(server, tab.run("location.hash"))
    lists(other, "shop-12", "shop-10")
    has_columns(other, "Zone", "Node rack", "Tags")


def test_exact_filters_and_the_search_of_output(tab):
    for where, found in {
        "tag:canary": SHOP[9:],
        "tag:can": [],
        "meta:version=2.1": SHOP[9:],
        "meta:version=2": [],
        "meta:constructor=": [],
        "node-meta:rack=r1": ["shop-1", "shop-7"],
        "zone:eu-1b": ["shop-2"],
        "node:shop-n1": ["shop-1"],
        "color:red": [],
    }.items():
        tab.go(f"#/service/shop?sort=name&where={quote(where)}")
        tab.shows(f"Instances: {len(found)} of 12")
        lists(tab, *found)
    tab.shows("Unknown filter", "No instance matches.")
    for cell, where, found in (("2.1", "meta:version=2.1", SHOP[9:]), ("eu-1b", "zone:eu-1b", ["shop-2"])):
        tab.click("Remove filter")
        lists(tab, *SHOP)
        tab.click(cell)
        lists(tab, *found)
        assert query(tab)["where"] == where
    tab.click("Remove filter")
    tab.fill("Search", "POOL is")
    lists(tab, "shop-11")
    tab.click("shop-11")
    tab.shows("shop-11 on shop-n11 critical", "the pool is exhausted", "Deregister")
    tab.click("rack=r5")
    lists(tab, "shop-11", "shop-5")
    assert tab.errors() == []


def test_every_instance_is_reachable_and_updates_move_nothing(server, tab):
    for number in range(1, 251):
        register(server, "many", number)
    tab.go("#/service/many")
    tab.shows("250 passing")
    has_columns(tab)
    tab.run("scrollTo(0, document.body.scrollHeight)")
    tab.row("many-250")
    link = "[...document.querySelectorAll('main tbody a')].find(e => e.textContent === 'many-120')"
    tab.run("scrollTo(0, document.querySelector('tbody').getBoundingClientRect().top + scrollY + 110 * 34)")
    tab.wait(link)
    top = tab.run(f"(window.kept = {link}).focus(), kept.getBoundingClientRect().top")
    for healthy, number in ((249, 240), (248, 125), (247, 1)):  # from below, from within the window, from above
        register(server, "many", number, "critical")
        tab.shows(f"{healthy} passing")
        assert tab.run("document.activeElement === kept")
        assert abs(tab.run("kept.getBoundingClientRect().top") - top) < 1


def test_tokens_that_read_little(server, tab):
    service = 'service "shop" { policy = "read" }'
    tab.go("#/service/shop")
    tab.log_in(token_for(server, service + ' node_prefix "shop-" { policy = "read" }')["SecretID"])
    tab.row("shop-11", "503 Unavailable")
    tab.shows("Instances: 12")
    tab.click("shop-11")
    assert tab.why_disabled("Deregister") == 'Your token lacks service:write on "shop".'

    partial = token_for(server, service + ' node "shop-n1" { policy = "read" }')
    tab.log_in(partial["SecretID"])
    tab.shows("This instance is not visible with your permissions.")
    tab.click("All instances of shop")
    tab.shows("shop: 1 of 1 visible instances healthy")
    tab.lacks("canary", "2.1")
    ok(server, "DELETE", f"acl/token/{partial['AccessorID']}")
    register_shop(server, 1, "passing", "a change that ends the blocking query")
    tab.shows("Permission denied.")
    tab.lacks("shop-n1", "1 passing", "visible instances healthy")

    tab.log_in(token_for(server, service)["SecretID"])
    tab.shows("No instances are visible with your permissions.")


def test_hostile_text_and_a_service_without_instances(server, tab):
    tab.shows("This service has no instances.")
    tab.check_appearance("service-empty")
    service = {"Service": "absent", "ID": HOSTILE, "Tags": [HOSTILE], "Meta": {"version": HOSTILE}}
    check = {"CheckID": "c", "Name": HOSTILE, "ServiceID": HOSTILE, "Status": "critical", "Output": HOSTILE}
    ok(server, "PUT", "catalog/register", {"Node": "a`(\\" + HOSTILE, "Address": "10.2.1.1", "Service": service, "Check": check})
    lists(tab, HOSTILE)
    tab.run("document.querySelector('main button.value').click()")
    tab.shows("Metadata")
    assert query(tab) == {"where": f"meta:version={HOSTILE}"}
    lists(tab, HOSTILE)
    tab.check_appearance("service-hostile")
    assert tab.run("document.querySelectorAll('main img').length") == 0
    tab.click(HOSTILE)
    tab.shows("Checks", f"version={HOSTILE}")
    assert tab.run("document.querySelectorAll('main img').length") == 0


def test_the_list_of_services_has_the_severity_of_the_problem_list(server, tab):
    for number in (1, 2):
        register(server, "lost", number)
        register(server, "lost", number, "critical")

    def severities():
        problems = ok(server, "GET", "status/problems")["Problems"]
        return {each["Name"]: each["Severity"] for problem in problems for each in problem.get("Services", [])}

    expected = {"lost": "critical", "shop": "warning"}
    wait_for(lambda: expected.items() <= severities().items(), what="both problems")
    for name, severity in expected.items():
        tab.go(f"#/services?health={severity}&q={name}")
        lists(tab, name)
        tab.wait(f"document.querySelector('main tbody .status.{severity}')")


def test_an_imported_service_has_no_actions_and_no_links_to_nodes(agents, open_tab):
    east, west = peering.server(agents, "east", UI_FLAG), peering.server(agents, "west")
    peering.peer(east, west)
    for number, status in ((1, "passing"), (2, "critical")):
        register(west, "rates", number, status)
    peering.export(west, "east", "rates")
    tab = open_tab(east, "#/service/rates?peer=west")
    tab.shows("rates from west: 1 of 2 healthy")
    lists(tab, "rates-2", "rates-1")
    assert tab.run("document.querySelectorAll('main tbody a').length") == 2
    tab.click("rates-2")
    tab.shows("rates-2 on rates-n2 critical", "Peers do not export output.")
    assert "Deregister" not in tab.text()
    assert tab.errors() == []
