"""The guard of the state's size needs no operator: it outlasts reboots and replaced servers, and a delete ends it."""

import os

import pytest

from support.agent import wait_for
from support.datacenter import datacenter, voters
from support.problems import all_clear, problem
from support.volumes import fill, needs_root, reason, volumes, writes_resume  # noqa: F401

pytestmark = [pytest.mark.safety, needs_root]

SECONDS = 60


def test_a_full_cluster_reboots_replaces_a_server_and_recovers(agents, volumes):  # noqa: F811
    def start(*flags, **more):
        return agents(*flags, **more, data_dir=volumes(64) if "-server" in flags else None)

    dc = datacenter(start, {"server_stabilization_time": "100ms"})
    count, refusal = fill(dc.client, "junk/", 100_000)
    assert reason(refusal) == "disk_full"

    for server in dc.servers.values():
        server.kill()
    for server in dc.servers.values():
        server.start(wait=False)
    wait_for(lambda: dc.client.put("/v1/kv/junk/0", os.urandom(100_000)).status == 200, SECONDS, what="an overwrite")
    problem(dc.client, "state_size")

    dc.servers.pop(dc.follower()).kill()
    new = dc.add(5, "replacement", "-server", wait=False)
    wait_for(lambda: set(voters(dc.client)) == {*dc.servers, "replacement"}, SECONDS, what="the replacement's vote")
    wait_for(lambda: len(new.get("/v1/kv/?keys&stale").json()) == count, SECONDS, what="its keys")

    assert dc.client.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    wait_for(lambda: new.get("/v1/health/service/web?passing").json(), SECONDS, what="a new instance")
    assert dc.client.request("DELETE", "/v1/kv/junk/?recurse").text == "true"
    writes_resume(dc.client)
    all_clear(dc.client)
