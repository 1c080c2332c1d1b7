"""The web UI's overview, navigation and search field, in a real browser."""

import json

from support.mesh_traffic import api
from support.ui import HOSTILE, UI_FLAG

TOKEN = "5ec2e7"
CELLS = "[...document.querySelectorAll('[role=toolbar] a')]"
PLACES = f"Object.fromEntries({CELLS}.map(e => [e.dataset.name, [e.offsetLeft, e.offsetTop - e.parentNode.offsetTop]]))"
# Holds back the view that is being opened: the shell waits for its style sheet.
HOLD_STYLES = """window.held = [];
    document.head.append = element => held.push(element);
    window.release = () => { delete document.head.append; document.head.append(...held); };"""


def register(agent, name, status="passing", node="host-1", token=""):
    check = {"CheckID": name, "Name": "http", "ServiceID": name, "Status": status}
    api(agent, "PUT", "catalog/register", {"Node": node, "Address": "10.1.0.1", "Service": {"Service": name}, "Check": check}, token)


def has_cell(tab, label):
    tab.wait(f"{CELLS}.some(e => e.ariaLabel === {json.dumps(label)})")


def focused(tab):
    return tab.run("(e => e.dataset.name || e.id || e.textContent)(document.activeElement)")


def test_an_empty_cluster_then_a_few_services(agents, open_tab):
    agent = agents(UI_FLAG)
    tab = open_tab(agent)
    tab.shows("Nothing is wrong.", "No services are registered yet", "troupe services register -name=web")
    tab.shows(f"http://127.0.0.1:{agent.port}/v1/agent/service/register", "n1 leader", "None may fail", "no problems")
    tab.check_appearance("overview-empty")

    sidecar = {"Checks": [{"CheckID": "proxy", "Name": "proxy", "TTL": "1h", "Status": "passing"}]}
    api(agent, "PUT", "agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": sidecar}})
    register(agent, HOSTILE, "warning")
    has_cell(tab, "web: 1 of 1 healthy")
    api(agent, "PUT", "agent/check/fail/proxy")
    has_cell(tab, "web: 0 of 1 healthy, critical")
    has_cell(tab, f"{HOSTILE}: 1 instance, with a warning, warning")
    tab.shows("3 in all", "1 healthy", HOSTILE)
    assert "No services are registered" not in tab.text() and not tab.run("document.querySelector('main img')")
    tab.check_appearance("overview-few")

    agent.kill()
    has_cell(tab, "consul: was: 1 of 1 healthy, unknown")
    tab.shows("Current health is unknown", "3 unknown")
    tab.lacks("no problems")


def test_the_map_of_many_services(agents, open_tab):
    agent = agents(UI_FLAG)
    for number in range(120):
        register(agent, f"s{number:03}", "critical" if number % 8 == 7 else "passing")
    for number in range(2, 6):
        register(agent, "s007", node=f"host-{number}")
    tab = open_tab(agent)
    tab.shows("121 in all", "14 critical", "106 healthy", "3 more are not healthy")
    has_cell(tab, "s007: 4 of 5 healthy, warning")  # as in the problem list
    assert tab.run("document.querySelector('.tiles a').innerText").split("\n") == ["s015", "0 of 1 healthy"]
    tab.click("Show all 15")
    tab.wait("document.querySelector('.problems .row').ariaSetSize === '15' && location.hash === '#/now?problems=all'")
    tab.click("Show the first 5")
    tab.check_appearance("overview-many")

    tab.run("document.querySelector('.columns .head a').focus()")
    tab.press("Tab", "ArrowRight", "ArrowRight")
    tab.wait("document.querySelector('.caption').innerText === 's001 1 of 1 healthy'")
    before = tab.run(PLACES)
    register(agent, "a-new-one")
    has_cell(tab, "a-new-one: 1 of 1 healthy")
    register(agent, "s001", "critical")
    api(agent, "PUT", "catalog/deregister", {"Node": "host-1", "ServiceID": "s000"})
    has_cell(tab, "s000: no longer listed")
    has_cell(tab, "s001: 0 of 1 healthy, critical")
    assert before.items() <= tab.run(PLACES).items() and focused(tab) == "s001"
    tab.press("ArrowDown")
    (left, top), (own_left, own_top) = before[focused(tab)], before["s001"]
    assert left == own_left and top > own_top
    tab.press("End")
    assert focused(tab) == "a-new-one"
    assert tab.run(f"{CELLS}.filter(e => e.tabIndex === 0).length") == 1
    tab.press("Enter")
    tab.wait("location.hash === '#/service/a-new-one'")
    assert tab.errors() == []


def test_tokens_that_read_a_part_or_nothing(agents, open_tab):
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": TOKEN, "agent": TOKEN}}
    agent = agents(UI_FLAG, config={"acl": acl})
    tab = open_tab(agent)
    tab.until(lambda: agent.get("/v1/acl/token/self", headers={"X-Consul-Token": TOKEN}).status == 200, "the management token")
    register(agent, "web", token=TOKEN)
    register(agent, "vault", "critical", token=TOKEN)

    def log_in(name, services):
        rules = f'service_prefix "{services}" {{ policy = "read" }} node_prefix "" {{ policy = "read" }}'
        api(agent, "PUT", "acl/policy", {"Name": name, "Rules": rules}, TOKEN)
        tab.log_in(api(agent, "PUT", "acl/token", {"Policies": [{"Name": name}]}, TOKEN)["SecretID"])

    tab.shows("No services are visible with your permissions.", "No servers are visible.")
    assert "No services are registered" not in tab.text() and "no problems" not in tab.text()
    log_in("reader", "")
    tab.shows("3 in all", "n1 leader")
    has_cell(tab, "vault: 0 of 1 healthy, critical")
    log_in("team", "web")
    tab.shows("1 visible to you")
    has_cell(tab, "web: 1 of 1 healthy")
    assert "vault" not in tab.run("document.body.innerHTML") and "Nothing is wrong" not in tab.text()
    tab.check_appearance("overview-partial")
    log_in("servers", "consul")
    has_cell(tab, "consul: 1 of 1 healthy")
    assert "No services are registered" not in tab.text()


def test_sections_tabs_shortcuts_and_the_skip_link(agents, open_tab):
    tab = open_tab(agents(UI_FLAG), "#/services")
    tab.row("consul")
    tab.press("Tab")
    assert focused(tab) == "skip" and tab.run("document.activeElement.getBoundingClientRect().top") >= 0
    tab.press("Enter")
    assert (focused(tab), tab.run("location.hash")) == ("view", "#/services")

    current = "[...document.querySelectorAll('body > nav [aria-current]')].map(e => e.textContent).join()"
    for letter, view, section, name in (
        ("o", "nodes", "Nodes", "Nodes"),
        ("m", "members", "Nodes", "Gossip members"),
        ("t", "topology", "Mesh", "Topology"),
        ("i", "intentions", "Mesh", "Intentions"),
        ("c", "config", "Mesh", "Config entries"),
        ("r", "servers", "Cluster", "Servers"),
        ("d", "datacenters", "Cluster", "Datacenters"),
    ):
        is_shown = f"location.hash === '#/{view}' && {current} === '{section},{name}' && document.querySelector('main h2')"
        tab.press("g", letter)
        tab.wait(is_shown)
        tab.press("g", "s")
        tab.wait(f"{current} === 'Services'")
        tab.click(section)
        tab.click(name)
        tab.wait(is_shown)
    assert tab.errors() == []


def test_typing_loses_no_key(agents, open_tab):
    agent = agents(UI_FLAG)
    register(agent, "postgres")
    tab = open_tab(agent)
    tab.shows("2 in all")

    def holds(text, route):
        tab.wait(f"location.hash === '{route}' && document.querySelector('main > *')")
        assert (tab.value("Search"), focused(tab)) == (text, "search")

    # Keys overtake hashchange, as on a busy machine.
    type_now = """const type = text => [...text].forEach(key => {
        const event = new KeyboardEvent('keydown', {key, bubbles: true, cancelable: true});
        if (document.activeElement.dispatchEvent(event) && document.activeElement.id === 'search')
            document.execCommand('insertText', false, key); });"""
    entries = tab.run("history.length")
    tab.run(f"{{ {type_now} type('/pos') }}")
    tab.press(*"tgres")
    holds("postgres", "#/search?q=postgres")
    assert tab.run("history.length") == entries + 1
    tab.row("Service", "postgres")

    # They are for the view that is being opened, not for the one that is left.
    tab.run(f"{{ {type_now} document.activeElement.blur(); type('go/host') }}")
    holds("host", "#/nodes?q=host")
    tab.row("host-1")

    # A view that is slow to load takes neither the text nor the focus, even if it is opened again meanwhile.
    tab.run(f"{HOLD_STYLES} document.querySelector('main a').focus(); location.hash = '#/config'")
    tab.wait("held.length > 0")
    tab.press(*"/we")
    session = "new URL('core/session.js', document.querySelector('script[src*=app]').src)"
    tab.run(f"import({session}).then(module => module.session.dispatchEvent(new Event('change')))")
    tab.press("b")
    tab.run("release()")
    holds("web", "#/config?q=web")

    # With unsaved text, only Enter asks to leave.
    tab.go("#/intentions/web/db")
    tab.fill("Description", "unsaved")
    tab.run("document.activeElement.blur()")
    tab.press(*"/post")
    holds("post", "#/intentions/web/db")
    tab.press("Enter")
    tab.click("Discard")
    tab.row("Service", "postgres")
    assert tab.errors() == []
