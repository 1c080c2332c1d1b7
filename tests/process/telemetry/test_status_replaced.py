"""Hosts that were replaced are history, at every server."""

import hashlib

import pytest

from support.agent import wait_for
from support.mesh_traffic import api
from support.problems import all_clear, exactly, never, problem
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

    # No other server is left to tell it after a restart.
    wait_for((second.data_dir / "replaced-hosts").exists, what="the stored marks")
    second.kill()
    second.start()
    all_clear(second)

    hosts[0].kill()
    [found] = exactly(second, "node_down")["Problems"]
    assert found["Services"] == [{"Name": "web", "Severity": "critical", "Expected": 1}]


def test_a_host_without_services_and_a_replacement_that_comes_first(agents):
    dc1 = site(agents, "dc1")
    server = dc1.server(config=GOSSIP)
    web, bare = dc1.client("-node=web", config=WEB), dc1.client("-node=bare-0", config=GOSSIP)
    nodes_when(server, 3, "health/state/passing")
    # These also age the instance: a replacement may precede a death by half of that age.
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

    # Hosts of one scale-out do not replace each other.
    dc1.client("-node=web-3", config=WEB)
    nodes_when(server, 2, "health/service/web?passing")
    latest = dc1.client("-node=web-4", config=WEB)
    nodes_when(server, 3, "health/service/web?passing")
    latest.kill()
    assert problem(server, "node_down", Node="web-4")["Services"] == [{"Name": "web", "Severity": "warning", "Healthy": 2, "Expected": 3}]


@pytest.mark.parametrize("spoil", ["damage", "another history"])
def test_stored_marks_that_cannot_be_trusted_hide_no_dead_host(agents, spoil):
    dc1 = site(agents, "dc1")
    server = dc1.server(config=GOSSIP)
    dead = dc1.client("-node=web-0", config=WEB)
    nodes_when(server, 1, "health/service/web?passing")
    dead.kill()
    exactly(server, "node_down")
    replacement = dc1.client("-node=web-1", config=WEB)
    all_clear(server)
    file = server.data_dir / "replaced-hosts"
    wait_for(file.exists, what="the stored marks")
    api(replacement, "PUT", "agent/leave")
    assert replacement.process.wait(60) == 0
    nodes_when(server, 1, "health/service/web")
    server.kill()

    fields = file.read_text().replace("generation 0", "generation 1").partition("checksum ")[0]
    checksum = hashlib.sha256(b"" if spoil == "damage" else fields.encode()).hexdigest()
    file.write_text(f"{fields}checksum {checksum}\n")
    server.start()
    problem(server, "node_down", Node="web-0")
    assert ("replaced-hosts is damaged" in server.log_text()) == (spoil == "damage")
