"""The web page in a real browser, while things are not well."""
import json
import signal
from urllib.parse import quote

import pytest

from support.agent import wait_for
from support.browser import page
from support.ports import free_port
from support.sites import site, wan_address
from support.troubled import troubled_datacenter

ROWS = "[...document.querySelectorAll('[role=listitem]')].map(e => e.innerText)"
ODD = "<img src=x onerror=alert(1)> \"'&amp; \u202etxt.exe"


@pytest.fixture
def open_page():
    opened = []

    def start(agent, place="", **more):
        opened.append(page(f"http://127.0.0.1:{agent.port}/ui/{place}", **more))
        return opened[-1]

    yield start
    for each in opened:
        each.close()


def shows(seen, *words):
    """The page says all of it, soon."""
    wait_for(lambda: all(word in seen.text() for word in words), seconds=30,
             what=f"{words} on the page, which is\n{seen.text()}\n")


def row(seen, start):
    return seen.run(f"{ROWS}.find(text => text.startsWith({json.dumps(start)})) || ''")


def go_to(seen, place):
    seen.run(f"location.hash = {json.dumps(place)}")


def press(seen, *keys):
    for key in keys:
        seen.run(f"document.body.dispatchEvent(new KeyboardEvent('keydown', {{key: {json.dumps(key)}, bubbles: true}}))")


def colour(seen, what, of):
    return seen.run(f"getComputedStyle(document.querySelector('{what}')).{of}")


def test_a_service_is_as_well_as_its_node_and_the_page_says_why(agents, open_page):
    server = agents("-ui")
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    client.put("/v1/agent/service/register", {"Name": "plain"})  # without a check of its own
    client.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    seen = open_page(server, "#/services")
    wait_for(lambda: "1 of 1 healthy" in row(seen, "web"), what="a healthy service")
    client.put("/v1/agent/maintenance?enable=true&reason=new+disk")
    for name in ("web", "plain"):
        wait_for(lambda: "0 of 1 healthy" in row(seen, name), what=f"{name} to be ill")
    go_to(seen, "#/now")
    shows(seen, "node n2 is in maintenance", "new disk")
    client.put("/v1/agent/maintenance?enable=false")
    go_to(seen, "#/services")
    wait_for(lambda: "1 of 1 healthy" in row(seen, "web"), what="the end of the maintenance")
    client.kill()
    for name in ("web", "plain"):
        wait_for(lambda: "0 of 1 healthy" in row(seen, name), seconds=30, what=f"{name} to be ill")
    assert "0 of" not in row(seen, "consul")
    go_to(seen, "#/now")
    shows(seen, "node n2 is down", "2 instances with it")
    go_to(seen, "#/service/web")
    shows(seen, "web: 0 of 1 healthy", "Serf Health Status of the node")


def test_without_a_leader_there_is_a_bar_in_red_and_nothing_can_be_changed(agents, open_page):
    lan = free_port()
    config = {"ports": {"http": free_port(), "dns": -1, "server": free_port(), "serf_lan": lan, "serf_wan": -1,
                        "grpc": -1, "grpc_tls": -1}}
    servers = [agents("-ui", "-server", "-bootstrap-expect=2", config=config, port=config["ports"]["http"],
                      server=False, wait=False),
               agents("-node=n2", "-server", "-bootstrap-expect=2", f"-retry-join=127.0.0.1:{lan}", "-retry-interval=1s",
                      server=False, wait=False)]
    servers[0].wait_for_leader()
    servers[0].put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    servers[0].put("/v1/kv/a", "1")
    seen = open_page(servers[0], "#/services")
    shows(seen, "leader n", "servers 2 of 2", "web", "1 of 1 healthy")
    assert seen.run("document.getElementById('trouble').hidden")
    healthy = colour(seen, ".status.passing", "color")
    servers[1].process.send_signal(signal.SIGKILL)
    shows(seen, "This datacenter has no leader: nothing can be changed")
    red, green, blue = (int(part) for part in colour(seen, "#trouble", "backgroundColor")[4:-1].split(","))
    assert red > 2 * max(green, blue)
    assert colour(seen, ".status.passing", "color") != healthy
    go_to(seen, "#/keys/a")
    shows(seen, "save")
    assert seen.run("[...document.querySelectorAll('[data-acts]')].every(e => e.disabled)")
    servers[1].start(wait=False)
    wait_for(lambda: seen.run("document.getElementById('trouble').hidden"), seconds=30, what="no more bar")
    wait_for(lambda: seen.run("[...document.querySelectorAll('[data-acts]')].every(e => !e.disabled)"), what="actions")


def test_an_agent_that_is_gone_is_said_to_be(agents, open_page):
    agent = agents("-ui")
    seen = open_page(agent)
    shows(seen, "Nothing is wrong", "live")
    agent.kill()
    shows(seen, "This agent does not answer. What you see is")


def test_from_opening_to_what_a_failing_check_says_in_two_keys(agents, open_page):
    agent = agents("-ui")
    agent.put("/v1/agent/service/register", {"Name": "fine", "Check": {"TTL": "1h", "Status": "passing"}})
    agent.put("/v1/agent/service/register", {"Name": "payments", "Check": {
        "CheckID": "c1", "TTL": "1h", "Notes": "see https://wiki.example/payments for more"}})
    agent.put("/v1/agent/check/fail/c1?note=first+line%0Asecond+line")
    seen = open_page(agent)
    shows(seen, "payments", "0 of 1 healthy", "first line")
    assert "fine" not in row(seen, "fine")
    press(seen, "Enter")
    shows(seen, "payments: 0 of 1 healthy", "first line\nsecond line", "https://wiki.example/payments")
    assert seen.run("document.querySelector('main a[href^=https]').href") == "https://wiki.example/payments"
    press(seen, "Escape")
    shows(seen, "Last changes")
    press(seen, "g", "s")
    wait_for(lambda: "1 of 1 healthy" in row(seen, "fine"), what="the services")
    assert seen.run(f"{ROWS}[0]").startswith("payments")  # the worst first


def test_text_stays_text(agents, open_page):
    agent = agents("-ui")
    agent.put("/v1/agent/service/register", {"Name": "odd", "ID": "odd", "Tags": [ODD], "Meta": {"a": ODD}, "Check": {
        "CheckID": "c1", "Name": ODD, "TTL": "1h", "Notes": ODD}})
    agent.put("/v1/agent/check/fail/c1?note=" + quote(ODD))
    agent.put("/v1/agent/service/register", {"Name": "n" * 400})
    agent.put("/v1/kv/a%3Cb%3E%2F%22x%22", ODD.encode())
    seen = open_page(agent)
    for place, words in {"#/now": ODD[:28], "#/services": ODD[:28], "#/service/odd": ODD[:28], "#/nodes": "n1", "#/node/n1": "odd",
                         "#/keys": "a<b>/", "#/keys/a%3Cb%3E%2F": '"x"', "#/servers": "leader", "#/pool": "alive", "#/access": "everybody",
                         "#/search?q=odd": "service odd"}.items():
        go_to(seen, place)
        shows(seen, words)
        assert seen.run("document.querySelectorAll('main img, main script, main b').length") == 0
        seen.ask("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1, mobile=True)
        assert seen.run("document.documentElement.scrollWidth") <= 390, place
        seen.ask("Emulation.clearDeviceMetricsOverride")


def value_of(agent, key):
    return agent.get(f"/v1/kv/{key}?raw").text


def test_a_key_is_changed_by_cas_and_put_back(agents, open_page):
    agent = agents("-ui")
    agent.put("/v1/kv/config/limit", "10")
    seen = open_page(agent, "#/keys/config/limit")
    field = "document.querySelector('textarea').value"
    wait_for(lambda: seen.run("document.querySelector('textarea')?.value") == "10", what="the value")
    seen.run(f"{field} = '11'")
    seen.click("save")
    wait_for(lambda: value_of(agent, "config/limit") == "11", what="the new value")
    shows(seen, "Changed: config/limit")
    seen.run(f"{field} = '12'")
    agent.put("/v1/kv/config/limit", "99")  # somebody else is quicker
    shows(seen, "What it is now", "99")
    seen.click("write mine over it")
    wait_for(lambda: value_of(agent, "config/limit") == "12", what="the value in spite of it")
    shows(seen, "undo")
    seen.click("undo")
    wait_for(lambda: value_of(agent, "config/limit") == "99", what="the value that was there")
    go_to(seen, "#/keys/config/")
    shows(seen, "Keys: 1")
    seen.click("delete all of these")
    shows(seen, "Delete 1 key under config/?")
    seen.click("delete 1")
    wait_for(lambda: agent.get("/v1/kv/config/limit").status == 404, what="the end of the key")


def test_what_vanishes_stays_crossed_out_and_what_was_typed_stays(agents, open_page):
    agent = agents("-ui")
    for name in ("api", "web"):
        agent.put("/v1/agent/service/register", {"Name": name})
    seen = open_page(agent, "#/services?q=b")
    wait_for(lambda: row(seen, "web"), what="the service")
    assert not row(seen, "api")
    agent.put("/v1/agent/service/deregister/web")
    wait_for(lambda: "dismiss" in row(seen, "web"), what="a service that is gone")
    assert seen.run("document.getElementById('search').value") == "b"
    seen.click("dismiss")
    wait_for(lambda: not row(seen, "web"), what="it to be dismissed")


def test_the_newest_change_counts_and_stands_first(agents, open_page):
    agent = agents("-ui")
    agent.put("/v1/agent/service/register", {"Name": "web", "Check": {"CheckID": "c1", "TTL": "1h", "Status": "passing"}})
    for number, status in enumerate(("critical", "passing", "critical"), 1):
        agent.put("/v1/agent/check/update/c1", {"Status": status, "Output": f"it is {status}"})
        turns = wait_for(lambda number=number: [turn for turn in [agent.get("/v1/timeline?service=web").json()] if len(turn) == number],
                         what=f"the turn to {status}")
    newest = turns[0][-1]["Time"]
    seen = open_page(agent)
    shows(seen, "web", "Last changes")
    wait_for(lambda: "critical" in seen.run("document.querySelector('.events li')?.innerText || ''"), what="the last change")
    assert seen.run("document.querySelector('.events time').dateTime") == newest
    assert seen.run("document.querySelector('.problems time').dateTime") == newest


def test_back_leads_to_the_row_where_one_was(agents, open_page):
    agent = agents("-ui")
    for number in range(100):
        agent.put("/v1/agent/service/register", {"Name": f"s{number:02}"})
    seen = open_page(agent, "#/services")
    shows(seen, "Services: 101")
    press(seen, *"j" * 50)
    selected = "document.querySelector('[data-selected] a')"
    assert seen.run(f"{selected}.innerText") == "s49"  # consul is before them
    assert seen.run(f"document.activeElement === {selected}")
    top = seen.run("scrollY")
    press(seen, "Enter")
    shows(seen, "s49: 1 of 1 healthy")
    press(seen, "Escape")
    shows(seen, "Services: 101")
    wait_for(lambda: seen.run(f"{selected}?.innerText") == "s49", what="the row")
    assert top == seen.run("scrollY") > 0
    assert seen.run("[...document.querySelectorAll('.row a')].every((each, i, all) => i === 0 || all[i - 1].innerText < each.innerText)")


def requests(agent, path):
    return agent.log_text().count(path)


@pytest.mark.alone
def test_tabs_share_what_they_watch(agents, open_page):
    agent = agents("-ui", "-log-level=debug")
    first = open_page(agent, "#/services")
    tabs = [first, *(open_page(agent, "#/services", within=first.browser) for _ in range(9))]
    for number, tab in enumerate(tabs):
        wait_for(lambda tab=tab: row(tab, "consul"), what=f"the services in tab {number}")
    # Each answer ends one request: as many as there are changes, however many look.
    before = requests(agent, "/v1/internal/ui/services")
    for name in ("one", "two", "three"):
        agent.put("/v1/agent/service/register", {"Name": name})
        for number, tab in enumerate(tabs):
            wait_for(lambda tab=tab, name=name: row(tab, name), what=f"{name} in tab {number}")
    assert 3 <= requests(agent, "/v1/internal/ui/services") - before < 10


@pytest.mark.long
def test_nothing_keeps_people_from_reading_it(open_page):
    datacenter = troubled_datacenter()
    try:
        seen = open_page(datacenter.first)
        for width, scheme in ((1280, "light"), (390, "dark")):
            seen.show_as(width, scheme)
            for place, words in {"#/now": "node app-6 is down", "#/services": "Services: ", "#/service/payments": "3 tries in 9 s",
                                 "#/nodes": "Nodes: 7", "#/node/app-1": "jobs/billing/leader", "#/node/app-6": "down with its node",
                                 "#/keys": "jobs/", "#/keys/jobs/billing/leader": "Locked by nightly billing", "#/servers": "srv-2",
                                 "#/pool": "Events", "#/access": "Access control is off", "#/search?q=pay": "Search: 1"}.items():
                go_to(seen, place)
                shows(seen, words)
                assert seen.barriers() == [], (place, width, scheme)
                assert seen.run("document.documentElement.scrollWidth") <= width, place
        press(seen, "?")
        shows(seen, "these keys")
        assert seen.barriers() == []
    finally:
        datacenter.close()


@pytest.mark.safety
def test_who_may_not_see_everything_is_told_so(agents, open_page):
    agent = agents("-ui", config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "5ec2e7"}}})
    seen = open_page(agent, "#/services")
    shows(seen, "Something may be missing here", "No service is registered here yet")


def test_what_is_on_another_node_is_taken_out_of_use_and_back(agents, open_page):
    server = agents("-ui")
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    client.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    seen = open_page(server, "#/service/web")
    shows(seen, "web: 1 of 1 healthy")

    def answer(text=""):
        wait_for(lambda: seen.run("document.getElementById('question').open"), what="the question")
        if text:
            seen.run(f"document.querySelector('#question input').value = {json.dumps(text)}")
        seen.run("document.querySelector('#question form').requestSubmit()")

    def press_of_instance(word):
        seen.run("document.querySelector('details.instance').open = true")
        shows(seen, word)
        seen.click(word)

    press_of_instance("maintenance")
    answer("new disk")
    shows(seen, "web: 0 of 1 healthy", "new disk")
    wait_for(lambda: "_service_maintenance:web" in client.get("/v1/agent/checks").json(), what="its agent to know")
    seen.click("end maintenance")
    shows(seen, "web: 1 of 1 healthy")
    go_to(seen, "#/node/n2")
    shows(seen, "drain")
    seen.click("drain")
    answer("v2")
    shows(seen, "end maintenance", "v2")
    seen.click("end maintenance")
    wait_for(lambda: "_node_maintenance" not in client.get("/v1/agent/checks").json(), what="the node in use again")
    go_to(seen, "#/service/web")
    shows(seen, "web: 1 of 1 healthy")
    press_of_instance("remove")
    answer()
    wait_for(lambda: not client.get("/v1/agent/services").json(), what="the service to be gone")


def test_a_datacenter_is_chosen_in_the_frame(agents, open_page):
    here, there = site(agents, "dc1").server("-ui"), site(agents, "dc2").server()
    there.put("/v1/agent/service/register", {"Name": "far", "Check": {"TTL": "1h"}})
    there.put(f"/v1/agent/join/{wan_address(here)}?wan=1")
    wait_for(lambda: '"far"' in here.get("/v1/health/service/far?dc=dc2").text, seconds=30, what="the other datacenter")
    seen = open_page(here, "#/services")
    choice = "document.getElementById('datacenters')"
    wait_for(lambda: "dc2: 1 critical check" in seen.run(f"{choice}?.innerText || ''"), what="how the other one is")
    seen.run(f"{choice}.value = 'dc2'; {choice}.dispatchEvent(new Event('change'))")
    wait_for(lambda: "0 of 1 healthy" in row(seen, "far"), what="its services")
    shows(seen, "leader dc2-s1")
    seen.run("history.back()")
    wait_for(lambda: row(seen, "consul") and not row(seen, "far"), what="this one's again")


@pytest.mark.safety
def test_another_datacenter_and_a_token(agents, open_page):
    agent = agents("-ui", config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "5ec2e7"}}})
    seen = open_page(agent, "#/keys")
    shows(seen, "Keys: 0")
    go_to(seen, "#/access")
    wait_for(lambda: seen.run("document.querySelector('input[aria-label=token]') !== null"), what="the field")
    seen.run("document.querySelector('input[aria-label=token]').value = '5ec2e7'")
    seen.click("use this token")
    shows(seen, "Tokens: ", "global-management")
