"""A graceful leave never makes a node fail."""

import re

import pytest

from support.agent import wait_for
from support.sites import site, wan_address

ALIVE, LEFT = 1, 3
METRICS = {"telemetry": {"prometheus_retention_time": "1h"}}


def failures(server, network):
    """Includes those that a push/pull or a refutation has corrected since."""
    text = server.get("/v1/agent/metrics?format=prometheus").text
    return float(re.search(rf'^consul_serf_member_failed{{.*network="{network}".*}} (\S+)$', text, re.M)[1])


def member_time(agent):
    """Every join or leave intent advances it."""
    return int(agent.get("/v1/agent/self").json()["Stats"]["serf_lan"]["member_time"])


def wan_status(server, name):
    return {each["Name"]: each["Status"] for each in server.get("/v1/agent/members?wan=1").json()}.get(name)


def test_a_server_leaves_the_wan_pool_without_failing_first(agents):
    observer = site(agents, "dc1").server(config=METRICS)
    leaver = site(agents, "dc2").server(f"-retry-join-wan={wan_address(observer)}")
    for is_rejoin in (False, True):
        if is_rejoin:
            leaver.start()
        wait_for(lambda: wan_status(observer, "dc2-s1.dc2") == ALIVE, what="the join")
        assert leaver.put("/v1/agent/leave").status == 200
        assert leaver.process.wait(30) == 0
        assert failures(observer, "wan") == 0
        assert wan_status(observer, "dc2-s1.dc2") == LEFT


@pytest.mark.parametrize("is_inbound", [False, True], ids=["joins", "is_joined"])
def test_a_duplicate_does_not_leave_under_the_name_of_the_original(agents, is_inbound):
    server = agents(config=METRICS)
    address = f"127.0.0.1:{server.ports['serf_lan']}"
    original = agents("-node=web", "-bind=127.0.0.2", f"-retry-join={address}", server=False)
    wait_for(lambda: server.get("/v1/health/node/web").json(), what="the original")
    session = original.put("/v1/session/create").json()["ID"]
    duplicate = agents("-node=web", "-bind=127.0.0.3", server=False, wait=False, config={"leave_on_terminate": True})
    joiner, target = (server, f"127.0.0.3:{duplicate.ports['serf_lan']}") if is_inbound else (duplicate, address)
    wait_for(lambda: joiner.put(f"/v1/agent/join/{target}").status == 200, what="the join")
    wait_for(lambda: member_time(server) >= member_time(duplicate), what="the join intent")
    before = member_time(server)
    assert duplicate.stop() == 0
    assert member_time(server) == before and failures(server, "lan") == 0
    assert original.put(f"/v1/session/renew/{session}").status == 200
