"""A recovered copy beside a cluster that has a quorum, but not all of its nodes."""

import json
import shutil
import uuid

import pytest

from faults.chaos.api import Api
from faults.chaos.injection import dropping
from support.agent import wait_for
from support.problems import problem


@pytest.mark.safety
def test_nodes_that_reach_only_the_copy_learn_from_it_that_their_cluster_is_live(start_datacenter):
    datacenter = start_datacenter(wait=False, is_sealed=False, acl={"enabled": False}, autopilot={"cleanup_dead_servers": False})
    copy = datacenter.nodes.pop()
    datacenter.start()
    datacenter.nodes.append(copy)
    leader, (source, cut_off), client = datacenter.leader(), datacenter.followers(), datacenter.nodes[3]
    source.pause()
    data = shutil.copytree(source.disk / "data", copy.disk / "data")
    source.go_on()
    (data / "node-id").write_text(identity := str(uuid.uuid4()))
    (data / "raft/peers.json").write_text(json.dumps([{"id": identity, "address": f"{copy.address}:8300"}]))
    copy.configure(server=True)
    assert client.put("/v1/kv/later", 1).status == 200

    quorum = f"{leader.address}, {source.address}"
    with dropping(cut_off, f"ip saddr {{ {quorum} }}"), dropping(client, f"ip saddr {{ {quorum}, {cut_off.address} }} tcp sport 8300"):
        problem(Api(client, 15), "servers_unreachable")
        copy.start()
        problem(Api(client, 15), "cluster_refused")
        wait_for(lambda: "rejected 1 " in (cut_off.disk / "data/seen-state").read_text(), 30, what="the server's decision")
    for node in (cut_off, client):
        wait_for(lambda node=node: node.get("/v1/kv/later").status == 200, 60, what="its own cluster")
    assert not (cut_off.disk / "data/damaged").exists()
