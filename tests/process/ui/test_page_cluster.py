"""The web UI without a quorum, in another datacenter, and with a peer."""

import pathlib

import pytest

from support import peering
from support.agent import wait_for
from support.sites import site, wan_address
from support.ui import UI_FLAG

RUNBOOK = pathlib.Path(__file__).resolve().parents[3] / "deploy/docs/recovery.md"
TOKEN = "5ec2e7"
AS_ROOT = {"X-Consul-Token": TOKEN}


def healthy_voters(agent, query="", **more):
    response = agent.get(f"/v1/operator/autopilot/state{query}", **more)
    servers = response.json()["Servers"].values() if response.status == 200 else []
    return {one["Name"]: one["Status"] for one in servers if one["Healthy"] and one["Status"] in ("leader", "voter")}


@pytest.mark.long
def test_without_a_quorum(agents, open_tab):
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": TOKEN, "agent": TOKEN}}
    dc1 = site(agents, "dc1")
    survivor, *lost = (dc1.server(UI_FLAG, expect=3, wait=False, config={"acl": acl}) for _ in range(3))
    wait_for(lambda: len(healthy_voters(survivor, headers=AS_ROOT)) == 3, seconds=60, what="three voters")
    survivor.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}}, headers=AS_ROOT)
    survivor.put(
        "/v1/config", {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "*", "Action": "allow"}]}, headers=AS_ROOT
    )
    survivor.put("/v1/kv/app/limit", "1", headers=AS_ROOT)
    client = dc1.client(UI_FLAG, config={"acl": acl}, wait=False)
    wait_for(client.has_leader, seconds=30, what="the client agent")
    on_client = open_tab(client, "#/servers")
    on_client.log_in(TOKEN)
    old = open_tab(survivor)
    old.log_in(TOKEN)
    old.shows("Nothing is wrong", "3 of 3 servers healthy, 1 may fail")
    wait_for(lambda: survivor.get("/v1/health/service/web?stale&passing", headers=AS_ROOT).json(), what="the service")
    for each in lost:
        each.kill()
    old.until(lambda: "1 of 3 servers" in old.text(), "gossip to detect both failures", seconds=90)
    old.shows("dc1 has no leader", "Unreachable from this agent: dc1-s2, dc1-s3.", "No leader · 1 of 3 servers alive · stale")
    old.shows("Could not check health", "1 of 3 voters alive, and a quorum needs 2")
    assert "Nothing is wrong" not in old.text()
    on_client.shows("Unreachable from this agent: dc1-s2, dc1-s3.", "First ask each of the other servers")
    old.check_appearance("outage-now")
    old.log_out()
    old.run("location = 'about:blank'")  # with the last tab, the worker and all that it knows are gone

    tab = open_tab(survivor)
    tab.shows("dc1 has no leader", "Health is unknown")
    tab.log_in(TOKEN)
    tab.click("What to do")
    tab.click("If no server has a leader")
    tab.shows("troupe data-dir recover")
    for name, state in (("dc1-s1", "alive"), ("dc1-s2", "failed"), ("dc1-s3", "failed")):
        tab.row(name, state, "voter")
    assert tab.why_disabled("Remove", within="dc1-s2") == "The datacenter has no leader."
    commands = tab.run("[...document.querySelectorAll('pre.command')].map(e => e.textContent)")
    assert len(commands) == 6 and [each for each in commands if each not in RUNBOOK.read_text()] == []
    tab.check_appearance("outage-servers")
    for route, texts in {
        "services": ("web", "was: 1 of 1 healthy"),
        "topology": ("web", "was: 1 healthy"),
        "nodes": ("dc1-s2", "critical"),
        "members": ("dc1-s3", "failed"),
        "search?q=web": ("Instance", "of web on dc1-s1"),
        "node/dc1-s1": ("web", "passing"),
        "keys/app%2F": ("limit",),
    }.items():
        tab.go(f"#/{route}")
        tab.row(*texts)
        assert "does not respond" not in tab.text()
    assert tab.why_disabled("Delete folder") == "The datacenter has no leader."

    lost[0].start(wait=False)
    tab.until(lambda: survivor.put("/v1/kv/written", "", headers=AS_ROOT).status == 200, "a leader", seconds=60)
    tab.lacks("has no leader")
    tab.click("Delete folder")
    tab.click("Delete 1 key")
    tab.shows("Deleted app/limit.")
    assert survivor.get("/v1/kv/app/limit", headers=AS_ROOT).status == 404
    assert tab.errors() == []


@pytest.mark.long
def test_actions_go_to_the_selected_datacenter(agents, open_tab):
    local, dc2 = site(agents, "dc1").server(UI_FLAG), site(agents, "dc2")
    keep_failed = {"autopilot": {"cleanup_dead_servers": False, "server_stabilization_time": "1s"}}
    remote = [dc2.server(expect=3, wait=False, config=keep_failed) for _ in range(3)]
    wait_for(lambda: len(healthy_voters(remote[0])) == 3, seconds=60, what="three voters")
    for each in (local, remote[0]):
        each.put("/v1/kv/app/limit", "1")
        each.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    remote[0].put(f"/v1/agent/join/{wan_address(local)}?wan=1")
    wait_for(lambda: '"web"' in local.get("/v1/health/service/web?dc=dc2").text, seconds=30, what="the other datacenter")
    for each in remote:
        wait_for(lambda server=each: server.get("/v1/status/problems").json()["Counts"] == {"warning": 1}, seconds=30, what="one problem")

    tab = open_tab(local, "#/keys")
    for verb, summary in (("pass", "dc2: no problems"), ("fail", "dc2: 1 critical")):
        remote[0].put(f"/v1/agent/check/{verb}/service:web")
        is_shown = f"document.querySelector('header select').options[1]?.text === '{summary}'"
        wait_for(lambda is_shown=is_shown: tab.run(is_shown), seconds=40, every=0.1, what=f"{summary} in the selector")
    tab.fill("Datacenter", "dc2: 1 critical")
    tab.shows("Leader dc2-s")
    tab.click("Delete all keys")
    tab.shows("in dc2?")
    tab.click("Delete 1 key")
    tab.shows("Deleted app/limit.")
    assert [each.get("/v1/kv/app/limit").status for each in (local, remote[0])] == [200, 404]
    tab.run("history.back()")
    tab.shows("Leader dc1-s1", "app/")
    assert "Undo" not in tab.text()
    tab.run("history.forward()")
    tab.click("Undo")
    wait_for(lambda: remote[0].get("/v1/kv/app/limit").status == 200, what="the restored key")

    tab.go("#/service/web?dc=dc2")
    tab.shows("/v1/health/service/web?passing&dc=dc2")
    tab.click("web")
    tab.click("Start maintenance")
    tab.click("Start")
    tab.shows("End maintenance")
    wait_for(lambda: "_service_maintenance:web" in remote[0].get("/v1/agent/checks").json(), what="the agent to follow the catalog")
    assert "_service_maintenance:web" not in local.get("/v1/agent/checks").json()

    tab.click("Nodes")
    tab.click("Gossip members")
    tab.shows("Use the UI of an agent in dc2.")
    tab.click("Cluster")
    voters = wait_for(lambda: len(now := healthy_voters(remote[0])) == 3 and now, seconds=60, what="three voters")
    heir, victim = [name for name, role in voters.items() if role == "voter"]
    tab.click("Transfer leadership", within=heir)
    tab.click("Transfer")
    tab.row(heir, "\tleader\t")  # the role, not the button
    assert wait_for(lambda: healthy_voters(local, "?dc=dc2").get(heir), what="the heir's health") == "leader"
    remote[int(victim[-1]) - 1].kill()
    tab.until(lambda: any(victim in row and "failed" in row for row in tab.rows()), "gossip to detect the failure", seconds=90)
    assert tab.row(victim, "failed").split("\t")[5:8] == ["-"] * 3  # no lag, last contact or stable time
    tab.shows("2 of 3 servers healthy, 0 may fail")
    tab.click(victim)
    assert "Use the UI of an agent in dc2." in tab.why_disabled("Force leave")
    tab.click("Cluster")
    (needed,) = {"dc2-s1", "dc2-s2", "dc2-s3"} - {heir, victim}
    assert "no quorum" in tab.why_disabled("Remove", within=needed)
    tab.click("Remove", within=victim)
    tab.click("Remove")
    tab.shows(f"{victim} was removed")
    assert victim not in local.get("/v1/operator/raft/configuration?dc=dc2").text

    tab.go("#/now?dc=nowhere")
    tab.shows("The servers of nowhere cannot be reached", "Health is unknown")
    assert tab.errors() == []


def test_imported_services(agents, open_tab):
    east, west = peering.server(agents, "east", UI_FLAG), peering.server(agents, "west")
    west.put("/v1/agent/service/register", {"Name": "billing", "Port": 7000, "Check": {"TTL": "1h", "Status": "passing"}})
    peering.peer(east, west)
    peering.export(west, "east", "billing")
    tab = open_tab(east)
    tab.shows("Peering with west", "active")
    tab.click("Services")
    tab.fill("Source", "Imported from west")
    tab.shows("Services imported from west: 1")
    tab.click("billing")
    tab.shows("billing from west: 1 of 1 healthy", "/v1/health/service/billing?passing&peer=west")
    assert tab.run("document.querySelectorAll('main [data-acts]').length") == 0
    assert "disconnected" not in tab.text()
    west.kill()
    tab.shows("The peer is disconnected. This is what it reported")
    tab.click("All imported services")
    tab.shows("Services imported from west: 1", "The peer is disconnected.")
    tab.check_appearance("imported")
