"""A host that is left on Consul is out of discovery while no server serves it, and returns without an operator."""

import contextlib
import types

import pytest
from gossip.pool import serf_member

from support.agent import wait_for
from support.datacenter import datacenter, voters
from support.problems import all_clear, problem
from under_consul.caller import ADDRESS, client_tags, connected

pytestmark = pytest.mark.safety

SECONDS = 60


def test_a_rejected_client_stays_out_across_a_power_loss_and_returns_once_a_server_serves_it(agents):
    dc = datacenter(agents, {"server_stabilization_time": "100ms"})

    def is_discovered():
        found = dc.client.get("/v1/health/service/web?passing")
        return found.status == 200 and bool(found.json())

    with contextlib.closing(serf_member("left", ADDRESS, tags=client_tags("left"))) as member:
        member.run("join", f"127.0.0.1:{dc.ports['serf_lan']}")
        wait_for(lambda: dc.client.get("/v1/health/node/left").json(), SECONDS, what="its node")
        instance = {"Node": "left", "SkipNodeUpdate": True, "Service": {"Service": "web"}}
        assert dc.client.put("/v1/catalog/register", instance).status == 200
        assert not is_discovered()

        for server in dc.servers.values():
            server.kill()
        for server in dc.servers.values():
            server.start(wait=False)
        problem(dc.client, "agent_rejected", Node="left", Severity="critical")

        dc.servers.pop(dc.follower()).kill()
        dc.add(5, "replacement", "-server", "-serve-consul", wait=False)
        wait_for(lambda: set(voters(dc.client)) == {*dc.servers, "replacement"}, SECONDS, what="the replacement's vote")
        assert not is_discovered()
        with connected(types.SimpleNamespace(config={"bind_addr": "127.0.0.5"}, ports=dc.ports), None) as is_open:
            wait_for(lambda: is_open() and is_discovered(), SECONDS, what="its instance")
        all_clear(dc.client)


def test_a_client_that_returns_stays_out_until_it_connects_and_needs_no_operator(agents):
    dc = datacenter(agents, {"server_stabilization_time": "100ms"})
    dc.add(5, "serving", "-server", "-serve-consul")

    def checks():
        return {each["CheckID"]: each["Status"] for each in dc.client.get("/v1/health/node/left").json()}

    def join(stack):
        member = stack.enter_context(contextlib.closing(serf_member("left", ADDRESS, tags=client_tags("left"))))
        member.run("join", f"127.0.0.5:{dc.ports['serf_lan']}")
        return member, wait_for(lambda: (now := checks()).get("serfHealth") == "passing" and now, SECONDS, what="its node")

    wait_for(lambda: "serving" in voters(dc.client), SECONDS, what="the new server's vote")
    with contextlib.ExitStack() as stack:
        member, first = join(stack)
        member.kill()
        wait_for(lambda: checks()["serfHealth"] == "critical", SECONDS, what="its failure")
        assert (first, join(stack)[1]) == ({"serfHealth": "passing"}, {"serfHealth": "passing", "_agent_rejected": "critical"})
        with connected(types.SimpleNamespace(config={"bind_addr": "127.0.0.5"}, ports=dc.ports), None) as is_open:
            wait_for(lambda: is_open() and checks() == first, SECONDS, what="the check's removal")
