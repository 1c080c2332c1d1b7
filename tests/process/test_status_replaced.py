"""Hosts that were replaced are history, at every server."""

import pytest

from support.agent import wait_for
from support.mesh_traffic import api
from support.problems import all_clear, exactly, never
from support.sites import site

GOSSIP = {"gossip_lan": {"probe_interval": "300ms", "probe_timeout": "250ms", "gossip_interval": "50ms", "suspicion_mult": 3}}
SERVER = {**GOSSIP, "autopilot": {"server_stabilization_time": "100ms"}}
WEB = {**GOSSIP, "services": [{"name": "web"}]}


def nodes_when(server, count, path):
    wait_for(lambda: len(api(server, "GET", path)) == count, 60, 0.1, f"{count} rows in {path}")


@pytest.mark.long
def test_spot_hosts_are_replaced_then_the_service_is_scaled_in_and_lost(agents):
    dc1 = site(agents, "dc1")
    first = dc1.server(config=SERVER)
    hosts = []

    def launch(healthy):
        hosts.append(dc1.client(f"-node=web-{len(hosts)}", config=WEB))
        nodes_when(first, healthy, "health/service/web?passing")

    launch(1)
    launch(2)
    with never("critical", first):
        for dead in (1, 2, 3):
            hosts[dead].kill()
            nodes_when(first, dead, "health/state/critical")
            [found] = exactly(first, "node_down")["Problems"]
            assert found["Services"] == [{"Name": "web", "Severity": "warning", "Healthy": 1, "Expected": 2}]
            launch(2)
            all_clear(first)
        api(hosts[4], "PUT", "agent/leave")
        assert hosts[4].process.wait(60) == 0
        nodes_when(first, 4, "health/service/web")

    # The catalog no longer shows that the third dead host was replaced, so a new server must be told.
    second = dc1.server(expect=0, config=SERVER)
    wait_for(lambda: [each["Voter"] for each in api(first, "GET", "operator/raft/configuration")["Servers"]] == [True, True], 60)
    exactly(second, "redundancy")
    api(first, "PUT", "agent/leave")
    assert first.process.wait(60) == 0
    all_clear(second)

    hosts[0].kill()
    [found] = exactly(second, "node_down")["Problems"]
    assert found["Services"] == [{"Name": "web", "Severity": "critical", "Expected": 1}]


def test_a_host_without_services_and_a_replacement_that_comes_first(agents):
    dc1 = site(agents, "dc1")
    server = dc1.server(config=GOSSIP)
    web, bare = dc1.client("-node=web", config=WEB), dc1.client("-node=bare-0", config=GOSSIP)
    nodes_when(server, 3, "health/state/passing")
    # These also age the service: a replacement may precede a death by half of that age.
    for dead in (1, 2, 3, 4):
        bare.kill()
        exactly(server, "node_down")
        bare = dc1.client(f"-node=bare-{dead}", config=GOSSIP)
        all_clear(server)
    with never("critical", server):
        dc1.client("-node=web-2", config=WEB)
        nodes_when(server, 2, "health/service/web?passing")
        web.kill()
        nodes_when(server, 5, "health/state/critical")
        all_clear(server)
