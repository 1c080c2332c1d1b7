"""Servers that return at their old addresses with new node IDs, before gossip has missed them."""

import shutil
import signal

from support.agent import wait_for
from support.datacenter import datacenter, voters


def server_ids(agent):
    return {member["Tags"]["id"] for member in agent.get("/v1/agent/members").json() if member["Tags"]["role"] == "consul"}


def rebuild_and_wait_for_client(three):
    old, first = server_ids(three.client), three.servers["s1"]
    three.client.pause()
    for server in three.servers.values():
        server.kill()
        shutil.rmtree(server.data_dir)
    for server in three.servers.values():
        server.start(wait=False)
    wait_for(lambda: first.has_leader() and len(voters(first)) == 3, seconds=20, what="a new cluster")
    three.client.process.send_signal(signal.SIGCONT)
    three.client.get("/v1/status/leader")
    wait_for(lambda: len(server_ids(three.client) - old) == 3, what="the new IDs at the client")


def test_a_client_finds_them_before_its_next_push_pull(agents):
    three = datacenter(agents, {}, gossip_lan={"probe_interval": "30s", "gossip_interval": "10ms"})
    for _ in range(3):  # in its first seconds an agent makes extra push/pulls
        rebuild_and_wait_for_client(three)
    assert not any("removed server" in server.log_text() for server in three.servers.values())
    assert three.client.stop() == 0
