"""The overview during outages and maintenance, in a real browser."""

import signal

import pytest

from support import peering
from support.agent import wait_for
from support.mesh_traffic import api
from support.problems import all_clear, exactly
from support.sites import site, wan_address
from support.ui import UI_FLAG

UI = {"ui_config": {"enabled": True}}


@pytest.mark.long
def test_a_triple_failure_in_eight_tabs(agents, open_tab):
    servers = peering.servers(agents, "dc1", autopilot={"server_stabilization_time": "100ms"}, **UI)
    dc2, west = site(agents, "dc2").server(f"-retry-join-wan={wan_address(servers[0])}"), peering.server(agents, "west")
    all_clear(servers[0], "?dc=dc2")
    all_clear(servers[0])
    peering.peer(servers[0], west)
    routes = ("now", "now", "now", "datacenters", "services", "nodes", "topology", "servers")
    tabs = [open_tab(servers[0], f"#/{route}") for route in routes]
    tabs[0].shows("Nothing is wrong")

    servers[2].kill()
    dc2.pause()
    west.kill()
    exactly(servers[0], "redundancy", "datacenter", "peering")  # autopilot has removed the server
    for tab in tabs[:3]:
        tab.row("Only 2 of 3 expected servers vote", "the next failure is an outage", "Failed or left: s3")
        tab.row("Datacenter dc2 is unreachable")
        tab.row("The peering with west is failing")
        assert "Nothing is wrong" not in tab.text()
    for tab in tabs:
        tab.shows("Overview 2")
    tabs[3].shows("2 critical, 1 with a warning")
    tabs[0].check_appearance("now-triple")
    tabs[0].click("Next step", within="Datacenter dc2")
    tabs[0].shows("check the WAN link")
    tabs[0].check_appearance("now-next-step")

    dc2.process.send_signal(signal.SIGCONT)
    servers[2].start()
    west.start()
    all_clear(servers[0])
    tabs[1].shows("Nothing is wrong")
    assert [error for tab in tabs for error in tab.errors()] == []


@pytest.mark.long
def test_silent_servers_are_unreachable_and_recovery_is_not_the_first_step(agents, open_tab):
    first, *others = peering.servers(agents, "dc1", **UI)
    remote = site(agents, "dc2").server(UI_FLAG, f"-retry-join-wan={wan_address(first)}")
    all_clear(remote, "?dc=dc1")
    near, far = open_tab(first), open_tab(remote, "#/servers?dc=dc1")
    for each in others:
        each.pause()
    near.row("This server sees no leader in dc1", "partition")
    near.row("Server s2 is unreachable from s1", "1 of 3 voters reachable")
    near.click("What to do")
    near.shows("Unreachable from this agent: s2, s3", "First ask each of the other servers for its leader")
    assert "Failed servers" not in near.text() and "data-dir recover" not in near.text()
    near.check_appearance("partition")
    for each in others:
        each.kill()
    far.shows("First ask each of the other servers for its leader")
    assert "data-dir recover" not in far.run("document.body.textContent")


def test_maintenance_of_mesh_services_is_one_row(agents, open_tab):
    agent = agents(UI_FLAG)
    for name in (f"app{number}" for number in range(10)):
        sidecar = {"Checks": [{"Name": "alias", "AliasService": name}]}
        api(agent, "PUT", "agent/service/register", {"Name": name, "Connect": {"SidecarService": sidecar}})
    for path, failing, texts in (
        ("agent/service/maintenance/app1", 2, ("app1 is in maintenance on n1", "0 of 1 healthy")),
        ("agent/maintenance", 11, ("Node n1 is in maintenance", "11 instances affected")),
    ):
        api(agent, "PUT", f"{path}?enable=true&reason=planned")
        tab = open_tab(agent)
        tab.until(lambda count=failing: len(api(agent, "GET", "health/state/critical")) == count, "the alias checks")
        tab.row(*texts, "planned")
        assert exactly(agent, "maintenance")["Status"] == "warning"  # it leaves services without an instance
        tab.wait("document.querySelector('main h2[aria-live]').innerText === '1 in maintenance'")
        api(agent, "PUT", f"{path}?enable=false")
        tab.shows("Nothing is wrong")


def test_the_services_have_the_severity_of_the_problem_list(agents, open_tab):
    agent = agents(UI_FLAG)

    def host(name, **more):
        api(agent, "PUT", "catalog/register", {"Node": name, "Address": "10.1.0.1", "Service": {"Service": "web"}, **more})

    # As the leader words it, which would otherwise rewrite it.
    dead = {"CheckID": "serfHealth", "Name": "Serf Health Status", "Status": "critical", "Output": "Agent not live or unreachable"}
    wait_for(lambda: api(agent, "GET", "health/node/n1"), what="the server's own node")
    for name in "abc":
        host(name)
    for name in "bc":
        host(name, Check=dead)
    tab = open_tab(agent, "#/services?health=critical")
    tab.row("web", "1 of 3 healthy")
    tab.go("#/now")
    tab.row("web", "1 of 3 healthy", "Node b is down; Node c is down")
    host("d")
    tab.go("#/services?health=failing")
    tab.row("web", "2 of 3 healthy")
    tab.fill("Health", "Critical")
    tab.shows("No service matches.")
    host("e")
    tab.go("#/services?health=passing")
    tab.row("web", "3 of 3 healthy")
    assert tab.errors() == []
