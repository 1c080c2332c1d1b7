"""The timeline in the web UI: groups, short causes, filters, the histogram, live updates and permissions."""

import base64
import datetime
import json

import pytest

from support.ui import HOSTILE, UI_FLAG
from support.ui_editing import ROOT, tab_with_acls

UUID = "0a1b2c3d-1111-4222-8333-444455556666"
HTTP_503 = f'HTTP GET http://10.0.0.1:80/health: 503 Service Unavailable Output: {{"request": "{UUID}"}}'
REFUSED = "dial tcp 10.0.0.1:21000: connect: connection refused"
PLOT = "document.querySelector('[role=slider]')"


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def report(tab, service, node, status, output="done"):
    check = {"CheckID": service, "Name": "ready", "ServiceID": service, "Status": status, "Output": output}
    tab.api("catalog/register", {"Node": node, "Address": "10.0.0.1", "Service": {"Service": service}, "Check": check})


def rows(tab):
    return [" ".join(row.split()) for row in tab.run("[...document.querySelectorAll('.timeline .summary')].map(e => e.innerText)")]


def lists(tab, *texts):
    tab.until(lambda: len(found := rows(tab)) == len(texts) and all(map(str.__contains__, found, texts)), f"the rows {texts}")


def expand(tab, text):
    """By keyboard."""
    row = f"[...document.querySelectorAll('.summary')].find(e => e.textContent.includes({json.dumps(text)}))"
    tab.wait(f"(e => e && (e.focus(), true))({row}?.querySelector('button'))")
    tab.press("Enter")


def call(tab, module, script):
    return tab.run(f"import('./timeline/{module}.js').then(module => {script})")


def test_short_causes(tab):
    cases = {
        HTTP_503: "HTTP 503",
        "HTTP GET http://a/: 500 Internal Server Error Output: db: connection refused": "HTTP 500",
        REFUSED: "connection refused",
        f'Aliased check "ready" failing: {HTTP_503}': "HTTP 503",
        'Get "http://a/": context deadline exceeded (Client.Timeout exceeded while awaiting headers)': "timed out",
        "dial tcp: lookup db: no such host": "no such host",
        "TTL expired (last output before timeout follows): connection refused": "TTL expired",
        "gRPC 10.0.0.1:9 serving status: NOT_SERVING": "gRPC NOT_SERVING",
        '{\n "status": "DOWN",\n "error": "disk \\"a\\" is full"}': 'disk "a" is full',
        'unhealthy: {"message": "cut off in the mid': "unhealthy: cut off in the mid",
        '[{"lag": 5}]': "JSON output",
        f"job {UUID} is stuck\nsecond line": "job … is stuck",
        "[FAIL] costs $1": "[FAIL] costs $1",
        "x" * 200: "x" * 80 + "…",
        "": "",
    }
    assert call(tab, "causes", f"{json.dumps(list(cases))}.map(module.short_cause)") == list(cases.values())


def test_authors_and_messages(tab):
    cases = {
        f"2 keys changed by Alice (ops) ({UUID}): Fix: a\nb": ["2 keys changed", "Alice (ops)", "Fix: a\nb", False],
        f'1 key created by al@example.com via sso: {{"a":"b"}} ({UUID})': ["1 key created", "al@example.com via sso", "", False],
        f"1 key deleted by {UUID}; see `troupe kv history` for the next writes": ["1 key deleted", "token 0a1b2c3d", "", True],
        f"1 key updated: by Mallory ({UUID})": ["1 key updated", "", f"by Mallory ({UUID})", False],
        f"by A long description ({UUID[:11]}": ["", "A long description", "", False],
        "A deleted tree was larger": ["", "", "A deleted tree was larger", False],
    }
    assert call(tab, "causes", f"{json.dumps(list(cases))}.map(text => Object.values(module.kv_details(text)))") == list(cases.values())


def groups(tab, *lines):
    """Each line is "second kind node service was now [check]", oldest first; "-" is empty. Returns each group's line numbers."""
    entries = []
    for number, line in enumerate(lines):
        second, kind, node, service, was, now, check = [word.strip("-") for word in f"{line} c".split()[:7]]
        time = datetime.datetime.fromtimestamp(int(second), datetime.UTC).isoformat()
        entry = {"Index": number, "Number": 1, "Time": time, "Kind": kind, "Node": node, "Was": was, "Now": now, "CheckID": check}
        entries.insert(0, {**entry, "ServiceName": service, "ServiceID": service, "SessionID": "", "Name": "", "Text": ""})
    return call(tab, "groups", f"module.grouped({json.dumps(entries)}.map(module.change_of)).map(g => g.changes.map(c => c.Index))")


def test_a_service_is_grouped_with_its_sidecars_until_a_pause(tab):
    assert groups(
        tab,
        "0 check a web passing critical",
        "1 check a api passing critical",
        "100 check b web-sidecar-proxy passing critical",
        "200 check a web critical passing",
        "400 check a web passing critical",
        "401 leader a - b a",
        "402 leader b - a b",
    ) == [[6], [5], [4], [3, 2, 0], [1]]
    assert [len(each) for each in groups(tab, *(f"{60 * minute} check a web passing critical" for minute in range(40)))] == [9, 31]


def test_a_node_is_grouped_only_with_its_consequences(tab):
    assert groups(
        tab,
        "0 check a api passing critical",
        "1 check a web - critical _node_unresponsive:web",
        "5 member a - alive failed",
        "6 session a - - ended",
        "7 check b db passing critical",
        "10 member a - failed alive",
        "11 check a web critical passing",
        "12 check a cache passing critical",
        "90 check a queue critical passing",
        "91 member c - - alive",
        "92 member d - - alive",
        "93 check c mail - critical",
    ) == [[11], [10, 9], [8], [7], [6, 5], [4], [3, 2, 1], [0]]


def test_a_deployment_is_one_row_with_its_raw_output(tab):
    for number in range(25):
        report(tab, "shop", f"shop-{number}", "critical", HTTP_503)
    report(tab, "shop-sidecar-proxy", "shop-0", "critical", REFUSED)
    for number in range(22):
        report(tab, "shop", f"shop-{number}", "passing")
    tab.open("#/timeline?service=shop")
    lists(tab, "shop 25 instances 4 critical 21 passing HTTP 503 and 1 other cause 48 changes")
    assert UUID not in tab.text()
    expand(tab, "shop")
    tab.click("Show more of 28")
    tab.row("shop-sidecar-proxy on shop-0", REFUSED)
    tab.row("shop on shop-24", HTTP_503)
    tab.check_appearance("timeline-expanded")

    tab.open("#/now")
    row = "[...document.querySelectorAll('.events tr')].find(e => e.textContent.includes('48 changes'))"
    tab.wait(f"(e => e && (e.click(), true))({row}?.querySelector('.time a'))")
    tab.row("shop on shop-21", "critical →", "passing")


def test_a_failed_node_is_one_row_with_its_checks(tab):
    check = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical", "Output": "Agent not live or unreachable"}
    service = {"CheckID": "mail", "Name": "ready", "ServiceID": "mail", "Status": "critical", "Output": REFUSED}
    tab.api("catalog/register", {"Node": "lost", "Address": "10.0.0.1", "Service": {"Service": "mail"}, "Checks": [service, check]})
    tab.open("#/timeline?node=lost")
    tab.row("Node lost", "failed", "agent unreachable", "affects mail")
    expand(tab, "agent unreachable")
    tab.row("mail on lost", REFUSED)


def test_authors_hostile_text_and_filters_in_the_url(tab):
    tab.api("kv-history/tracked?prefix=app/", method="PUT")
    tab.api("kv-apply?prefix=app/", {"Entries": [{"Key": "app/a", "Value": base64.b64encode(b"1").decode()}], "Message": HOSTILE})
    report(tab, HOSTILE, "odd-1", "warning", HOSTILE)
    report(tab, "plain", "odd-2", "critical", 'Get "http://a/": context deadline exceeded')
    tab.open("#/timeline")
    tab.fill("Kind", "Keys")
    lists(tab, f"Key app/a applied 1 key created: {HOSTILE} by Initial Management Token", "Folder app/ now tracked")
    assert tab.api("acl/token/self")["AccessorID"] not in tab.text()
    tab.fill("Kind", "Checks")
    tab.fill("Node", "odd-1")
    lists(tab, f"{HOSTILE} on odd-1 warning {HOSTILE}")
    expand(tab, "odd-1")
    tab.row(f"{HOSTILE} on odd-1", "ready")
    assert tab.run("document.querySelectorAll('main img').length") == 0
    tab.fill("Search", "timed out")
    tab.shows("No changes match.")
    tab.fill("Node", "All nodes")
    lists(tab, "plain on odd-2 critical timed out")
    assert tab.run("location.hash") == "#/timeline?kind=check&q=timed+out"
    tab.open("#/timeline?kind=check&q=odd&service=plain&from=nonsense")
    lists(tab, "plain")
    assert [tab.value("Kind"), tab.value("Service")] == ["check", "plain"]


def test_the_histogram_selects_a_range_by_keyboard_and_pointer(tab):
    report(tab, "clock", "clock-1", "critical")
    time = datetime.datetime.fromisoformat(tab.api("timeline?service=clock")[0]["Time"]).replace(microsecond=0, tzinfo=None)

    def query(start, end):
        start, end = ((time + datetime.timedelta(seconds=each)).isoformat().replace(":", "%3A") for each in (start, end))
        return f"#/timeline?service=clock&from={start}Z&to={end}Z"

    tab.open(query(-8, 2))
    tab.wait(f"{PLOT}.ariaValueText.includes('1 change, 1 failure; at most 1 in 1 s')")
    tab.run(f"{PLOT}.focus()")
    tab.press("End")
    assert tab.run(f"{PLOT}.ariaValueText").endswith("0 changes, 0 failures")
    tab.ask("Input.dispatchKeyEvent", type="keyDown", key="ArrowLeft", modifiers=8)
    assert tab.run(f"{PLOT}.ariaValueText").endswith("1 change, 1 failure")
    tab.press("Enter")
    assert tab.run("location.hash") == query(0, 2)
    lists(tab, "clock")

    box = tab.run(f"{PLOT}.getBoundingClientRect().toJSON()")
    for kind in ("mousePressed", "mouseReleased"):
        tab.ask("Input.dispatchMouseEvent", type=kind, x=box["right"] - 5, y=box["top"] + 5, button="left", clickCount=1)
    tab.shows("No changes match.")
    assert tab.run("location.hash") == query(1, 2)
    tab.click("All time")
    lists(tab, "clock")
    assert tab.run("location.hash") == "#/timeline?service=clock"


def test_new_changes_wait_while_a_row_is_expanded(tab):
    tab.open("#/timeline?q=live-", "No changes match.")
    report(tab, "live-a", "host", "critical", REFUSED)
    expand(tab, "live-a")
    tab.shows(REFUSED)
    position = "[document.activeElement.ariaExpanded, document.activeElement.getBoundingClientRect().top]"
    before = tab.run(position)
    report(tab, "live-b", "host", "critical")
    tab.shows("Show 1 new change")
    assert tab.run(position) == before
    lists(tab, "live-a")
    tab.click("Show 1 new change")
    lists(tab, "live-b", "live-a")
    tab.shows(REFUSED)


def test_a_token_sees_only_its_part_and_is_told_so(tab):
    report(tab, "ours", "shared", "critical")
    report(tab, "theirs", "shared", "critical")
    secret = tab.token("ours", 'node "shared" { policy = "read" } service "ours" { policy = "read" }')
    tab.open("#/timeline")
    try:
        tab.log_in(secret)
        lists(tab, "ours")
        tab.shows("ACLs may hide some changes.")
        assert "theirs" not in tab.run("document.querySelector('main').textContent")
        tab.log_out()
        tab.shows("No matching changes are visible with your permissions.")
        tab.check_appearance("timeline-empty")
    finally:
        tab.log_in(ROOT)


def test_a_full_timeline_is_read_to_its_end_and_a_lost_agent_is_reported(agents, open_tab):
    agent = agents(UI_FLAG)

    def flip(turn):
        status = ("critical", "passing")[turn % 2]
        checks = [{"CheckID": f"c{number}", "Name": "disk", "Status": status, "Output": "x"} for number in range(100)]
        assert agent.put("/v1/catalog/register", {"Node": f"host-{turn // 2}", "Address": "10.0.0.1", "Checks": checks}).status == 200

    for turn in range(104):
        flip(turn)
    tab = open_tab(agent, "#/timeline")
    tab.shows("10000 changes, 5000 failures", "The servers keep only the latest 10000 changes, since")
    assert "host-2 " in rows(tab)[-1]
    flip(104)
    tab.shows("Node host-52", "1 older row is not shown.", "10000 changes")
    tab.click("Show more")
    tab.row("Node host-2 ", "100 changes")
    agent.kill()
    tab.shows("The timeline could not be updated.")
    assert tab.errors() == []
