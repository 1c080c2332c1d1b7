"""A graceful leave never makes a node fail."""

import re

from support.agent import wait_for
from support.sites import site, wan_address

ALIVE, LEFT = 1, 3
METRICS = {"telemetry": {"prometheus_retention_time": "1h"}}


def failures(server, network):
    """Includes those that a push/pull or a refutation has corrected since."""
    text = server.get("/v1/agent/metrics?format=prometheus").text
    return float(re.search(rf'^consul_serf_member_failed{{.*network="{network}".*}} (\S+)$', text, re.M)[1])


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
