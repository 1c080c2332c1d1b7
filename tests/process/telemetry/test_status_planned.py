"""Planned work is never critical."""

import pytest

from support.agent import wait_for
from support.mesh_traffic import api
from support.problems import all_clear, list_when, never, problem
from support.sites import site, wan_address


def deploy(agent, instance, status="critical"):
    api(
        agent,
        "PUT",
        "agent/service/register",
        {"Name": "web", "ID": instance, "Check": {"CheckID": instance, "TTL": "1h", "Status": status}},
    )


def test_a_rolling_deployment(agents):
    agent = agents()

    def report(state, *instances):
        for each in instances:
            api(agent, "PUT", f"agent/check/{state}/{each}?note={state}")

    with never("critical", agent):
        deploy(agent, "old")
        problem(agent, "service_check", Severity="warning", Impact="0 of 1 healthy")  # it has not run yet
        report("pass", "old")
        for each in "abc":  # a surge, whose first results fail
            deploy(agent, each)
            report("fail", each)
        problem(agent, "service_check", Severity="warning", Impact="1 of 4 healthy")
        report("pass", *"abc")
        api(agent, "PUT", "agent/service/deregister/old")
        for each in "abc":  # in place
            report("fail", each)
            problem(agent, "service_check", Severity="warning", Impact="2 of 3 healthy")
            report("pass", each)
            all_clear(agent)
    report("fail", *"ab")
    problem(agent, "service_check", Severity="critical", Impact="1 of 3 healthy")


@pytest.mark.long
def test_a_rolling_restart_a_leave_and_a_node_that_is_off_for_maintenance(agents):
    dc1, config = site(agents, "dc1"), {"primary_datacenter": "dc1", "autopilot": {"server_stabilization_time": "100ms"}}
    servers = [dc1.server(expect=3, wait=False, config=config) for _ in range(3)]
    all_clear(servers[0])
    client, remote = dc1.client(), site(agents, "dc2").server(f"-retry-join-wan={wan_address(servers[0])}", config=config)
    for each in (*servers, client):
        deploy(each, "web", "passing")
    wait_for(lambda: len(all_clear(remote, "?dc=*")["Sources"]) == 2, what="both datacenters")
    with never("critical", *servers, client, remote):
        for each in (*servers, client):
            assert each.stop(seconds=30) >= 0
            if each is not client:
                list_when(client, lambda found: {"server_unreachable", "redundancy"} & {one["Kind"] for one in found["Problems"]})
            each.start()
            all_clear(each)
        wait_for(lambda: len({api(each, "GET", "agent/self")["Stats"]["serf_lan"]["member_time"] for each in (*servers, client)}) == 1, 60)
        wait_for(lambda: len(api(client, "GET", "health/node/dc1-c1")) == 2, 30, what="the client's return")
        api(client, "PUT", "agent/maintenance?enable=true")
        client.kill()
        problem(servers[0], "node_down", Severity="maintenance")
        list_when(servers[0], lambda found: found["Status"] == "ok")
        for each in (remote, servers[2]):
            api(each, "PUT", "agent/leave")
            assert each.process.wait(60) == 0
        list_when(servers[0], lambda found: {one["Kind"] for one in found["Problems"]} == {"maintenance", "node_down", "redundancy"})
