"""An abandoned watch needs no operator: it outlasts reboots and replaced hosts, and the job's next run ends it."""

import pytest

from support.agent import wait_for
from support.datacenter import datacenter, voters
from support.kv_history import apply, apply_file, succeeded
from support.problems import problem

pytestmark = pytest.mark.safety

SECONDS = 60


def test_a_rerun_passes_after_a_reboot_and_replaced_hosts(agents):
    def register(*nodes):
        for node in nodes:
            instance = {"Service": {"Service": "web"}, "Check": {"Name": "up", "ServiceID": "web", "Status": "passing"}}
            succeeded(dc.client.put("/v1/catalog/register", {"Node": node, "Address": "127.0.0.9", **instance}))

    dc = datacenter(agents, {"server_stabilization_time": "100ms"})
    register("old1", "old2")
    succeeded(apply(dc.client, "app/", {"app/a": "1"}, Watch={"Services": [{"Name": "web", "Expected": 2}], "For": "1ms"}))

    for server in dc.servers.values():
        server.kill()
    for server in dc.servers.values():
        server.start(wait=False)
    wait_for(lambda: dc.client.put("/v1/kv/mark", "1").status == 200, SECONDS, what="a write")
    dc.servers.pop(dc.follower()).kill()
    new = dc.add(5, "replacement", "-server", wait=False)
    wait_for(lambda: set(voters(dc.client)) == {*dc.servers, "replacement"}, SECONDS, what="the replacement's vote")
    problem(new, "kv_watch")

    register("new1", "new2")
    for node in ("old1", "old2"):
        succeeded(dc.client.put("/v1/catalog/deregister", {"Node": node}))
    done = apply_file(dc.client, "-", "-watch-service=web", "-for=200ms", input="a: 1")
    assert done.returncode == 0 and "Resuming the watch" in done.stdout, done.stderr
    wait_for(lambda: "kv_watch" not in new.get("/v1/status/problems").text, SECONDS, what="the problem's end")
