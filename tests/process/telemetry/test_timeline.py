"""The timeline of real agents: what changed its state, when, and why."""

import concurrent.futures
import datetime
import subprocess

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import BINARY, wait_for
from support.datacenter import datacenter


def entries(agent, query="", token=None):
    answer = ask(agent, "GET", f"/v1/timeline?{query}", token)
    assert answer.status == 200, answer.text
    return answer.json()


def turns(agent, query=""):
    """What was and is, of each entry."""
    return [(entry["Was"], entry["Now"]) for entry in entries(agent, query)]


def wait_for_turn(agent, query, was, now, seconds=20):
    """The newest entry that says so."""
    found = wait_for(
        lambda: [entry for entry in entries(agent, query) if (entry["Was"], entry["Now"]) == (was, now)],
        seconds,
        what=f"{was} -> {now} of {query}",
    )
    return found[-1]


def check_in_catalog(agent, check):
    return next((row for row in agent.get("/v1/health/node/n1").json() if row["CheckID"] == check), None)


@pytest.fixture
def server(agents):
    """One that is in its own catalog."""
    made = agents(config={"session_ttl_min": "1s"})
    wait_for(lambda: check_in_catalog(made, "serfHealth"), what="the node's check")
    return made


def session(agent, **body):
    answer = agent.put("/v1/session/create", {"LockDelay": "0s", **body})
    assert answer.status == 200, answer.text
    return answer.json()["ID"]


def test_a_check_says_why_it_fails_as_soon_as_it_has_run(server, closed_port):
    began = datetime.datetime.now(datetime.UTC)
    server.put(
        "/v1/agent/service/register",
        {"Name": "web", "ID": "web1", "Check": {"CheckID": "http", "HTTP": f"http://127.0.0.1:{closed_port}/", "Interval": "1s"}},
    )
    shown = wait_for(lambda: (check_in_catalog(server, "http") or {}).get("Output"), what="the first output")
    assert "connection refused" in shown
    [entry] = entries(server, "check=http")
    assert {name: entry[name] for name in ("Kind", "Node", "ServiceID", "ServiceName", "Was", "Now", "Text")} == {
        "Kind": "check",
        "Node": "n1",
        "ServiceID": "web1",
        "ServiceName": "web",
        "Was": "",
        "Now": "critical",
        "Text": shown,
    }
    at = datetime.datetime.fromisoformat(entry["Time"][:19] + "+00:00")
    assert began - datetime.timedelta(seconds=1) <= at <= datetime.datetime.now(datetime.UTC)

    server.put("/v1/agent/check/register", {"Name": "mine", "TTL": "60s", "Status": "passing"})
    wait_for(lambda: check_in_catalog(server, "mine"), what="the check in the catalog")
    server.put("/v1/agent/check/warn/mine?note=slow")
    assert wait_for_turn(server, "check=mine", "passing", "warning")["Text"] == "slow"
    server.put("/v1/agent/check/deregister/mine")
    wait_for_turn(server, "check=mine", "warning", "removed")
    assert turns(server, "check=mine") == [("passing", "warning"), ("warning", "removed")]
    assert [entry["CheckID"] for entry in entries(server, "service=WEB")] == ["http"]
    assert entries(server, "check=mine&limit=1") == entries(server, "check=mine")[1:]
    assert entries(server, "kind=check&since=0s") == []


def test_maintenance_and_the_ends_of_sessions_are_told_with_their_reasons(server):
    server.put("/v1/agent/maintenance?enable=true&reason=new+disk")
    assert wait_for_turn(server, "kind=maintenance", "", "on")["Text"] == "new disk"
    server.put("/v1/agent/maintenance?enable=false")
    assert wait_for_turn(server, "kind=maintenance", "on", "off")["Node"] == "n1"

    server.put("/v1/agent/check/register", {"Name": "mine", "TTL": "60s", "Status": "passing"})
    wait_for(lambda: check_in_catalog(server, "mine"), what="the check in the catalog")
    forgotten, bound, held, free = (session(server, **body) for body in ({"TTL": "1s", "Name": "lock"}, {"NodeChecks": ["mine"]}, {}, {}))
    assert server.put(f"/v1/kv/lock?acquire={held}", "x").text == "true"
    server.put(f"/v1/session/destroy/{held}")
    server.put(f"/v1/session/destroy/{free}")
    server.put("/v1/agent/check/fail/mine")
    wait_for(lambda: len(entries(server, "kind=session")) == 3, seconds=20, what="three ends of sessions")
    assert {entry["SessionID"]: (entry["Name"], entry["Text"]) for entry in entries(server, "kind=session")} == {
        forgotten: ("lock", "not renewed within its TTL of 1s"),
        held: ("", "destroyed"),
        bound: ("", "its check mine is critical"),
    }


def test_who_waits_is_woken_by_what_they_wait_for(server):
    server.put("/v1/agent/check/register", {"Name": "mine", "TTL": "60s", "Status": "passing"})
    wait_for(lambda: check_in_catalog(server, "mine"), what="the check in the catalog")
    index = server.get("/v1/timeline").headers["x-consul-index"]
    follower = subprocess.Popen(
        [BINARY, "timeline", "-follow", "-kind=check", f"-http-addr=127.0.0.1:{server.port}"], stdout=subprocess.PIPE, text=True
    )
    with concurrent.futures.ThreadPoolExecutor() as pool, follower:
        waiting = pool.submit(server.get, f"/v1/timeline?kind=check&new&wait=20s&index={index}")
        server.put("/v1/agent/maintenance?enable=true")
        wait_for_turn(server, "kind=maintenance", "", "on")
        assert not waiting.done()
        server.put("/v1/agent/check/fail/mine?note=full")
        assert [entry["Text"] for entry in waiting.result(20).json()] == ["full"]
        assert follower.stdout.readline().endswith("Z  check mine on n1: passing -> critical  full\n")
        server.put("/v1/agent/check/pass/mine?note=free")
        assert follower.stdout.readline().endswith("Z  check mine on n1: critical -> passing  free\n")
        follower.kill()


def test_the_log_tells_each_change_once_and_nothing_again_after_a_restart(server):
    server.put("/v1/agent/check/register", {"Name": "mine", "TTL": "60s", "Status": "passing"})
    wait_for(lambda: check_in_catalog(server, "mine"), what="the check in the catalog")
    server.put("/v1/agent/check/fail/mine?note=hush-hush")
    before = wait_for_turn(server, "check=mine", "passing", "critical")
    line = "[INFO]  timeline: check mine on n1: passing -> critical\n"
    wait_for(lambda: line in server.log_text(), what="the line")
    for _ in range(2):
        server.kill()
        server.start()
        wait_for(lambda: "leader: n1" in server.log_text().rpartition("timeline: ")[2], what="its election")
        assert before in entries(server)
    assert server.log_text().count(line) == 1 and "hush-hush" not in server.log_text()
    assert len(entries(server, "kind=leader")) == 3


@pytest.mark.safety
def test_a_token_sees_what_it_may_read(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    wait_for(lambda: entries(server, "kind=member", ROOT), what="the node")
    for name in ("db", "web"):
        row = {
            "Node": "m1",
            "Address": "10.0.0.1",
            "Service": {"Service": name},
            "Check": {"Name": name, "CheckID": name, "ServiceID": name, "Status": "passing"},
        }
        assert ask(server, "PUT", "/v1/catalog/register", ROOT, row).status == 200
        assert ask(server, "PUT", "/v1/catalog/register", ROOT, {**row, "Check": {**row["Check"], "Status": "critical"}}).status == 200
    holder = ask(server, "PUT", "/v1/session/create", ROOT, {"Node": "m1", "NodeChecks": []}).json()["ID"]
    assert ask(server, "PUT", f"/v1/kv/lock?acquire={holder}", ROOT, "x").text == "true"
    ask(server, "PUT", f"/v1/session/destroy/{holder}", ROOT)

    def seen(rules, query=""):
        token = token_for(server, rules)["SecretID"] if rules else None
        return [entry["ServiceName"] or entry["Kind"] for entry in entries(server, query, token)]

    assert seen("") == []
    assert seen('operator = "read"') == ["server", "leader"]
    assert seen('node_prefix "" { policy = "read" }') == ["member"]
    assert seen('node "m1" { policy = "read" } service "web" { policy = "read" }') == ["web"]
    assert seen('session "m1" { policy = "read" }') == ["session"]
    # What is hidden takes nobody's place in a page.
    assert seen('operator = "read"', "limit=1") == ["leader"]
    assert ask(server, "GET", "/v1/timeline", "no-such-token").status == 403


def test_three_servers_tell_the_same_of_leaders_servers_and_nodes_that_fail(agents):
    three = datacenter(agents, {"server_stabilization_time": "1s"})
    client = three.client
    wait_for(
        lambda: {entry["Node"] for entry in entries(client, "kind=member")} == {"s1", "s2", "s3", "c1"}, seconds=20, what="all members"
    )
    doomed = three.follower()
    lost = ask(three.servers[doomed], "PUT", "/v1/session/create", None, {"Name": "lock"}).json()["ID"]
    other = next(name for name in three.servers if name not in (doomed, three.leader()))
    former = three.leader()
    identity = next(row["ID"] for row in client.get("/v1/operator/raft/configuration").json()["Servers"] if row["Node"] == other)
    assert client.request("POST", f"/v1/operator/raft/transfer-leader?id={identity}").status == 200
    assert wait_for_turn(client, "kind=leader", former, other)["Text"].startswith("elected in term ")

    three.servers[doomed].kill()
    assert wait_for_turn(client, f"kind=member&node={doomed}", "alive", "failed")["Text"]
    wait_for_turn(client, f"kind=server&node={doomed}", "voter", "removed", seconds=30)
    [ended] = wait_for(lambda: entries(client, "kind=session"), what="the end of its session")
    assert (ended["SessionID"], ended["Node"], ended["Text"]) == (lost, doomed, "its node has failed")

    told = entries(client)
    living = [three.servers[name] for name in (former, other)]
    for each in living:
        wait_for(lambda each=each: entries(each, "stale")[: len(told)] == told, what="the same at each server")
        wait_for(lambda each=each: f"timeline: member {doomed}: alive -> failed" in each.log_text(), what="its line")
    shown = subprocess.run(
        [BINARY, "timeline", "-kind=member", f"-node={doomed}", f"-http-addr=127.0.0.1:{client.port}"],
        capture_output=True,
        text=True,
        check=True,
        timeout=20,
    ).stdout
    assert f"member {doomed}: alive -> failed" in shown, shown
    # Who comes back has all of it, and tells of what happened while it was away.
    three.servers[doomed].start()
    wait_for(lambda: entries(three.servers[doomed], "stale")[: len(told)] == told, seconds=30, what="what it has missed")
