"""More writes than the network can carry cost no election and no connection."""

import concurrent.futures
import os

import pytest

from faults.test_peering import repeating
from support.agent import has_logged, wait_for


def write_large_values(agents, count):
    """All at once, spread over the agents. A write that was shed is repeated; any other failure is a fault."""

    def write(number):
        def attempt():
            response = agents[number % len(agents)].put(f"/v1/kv/large/{number}", "v" * 500_000, timeout=30)
            return response.status != 503 and response.text

        return wait_for(attempt, seconds=60, every=0.3, what="a write")

    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        assert set(pool.map(write, range(count))) == {"true"}
    assert len(agents[0].get("/v1/kv/large/?keys").json()) == count


@pytest.mark.parametrize("via", ["leader", "followers"])
def test_large_writes_between_slowly_connected_servers_elect_nobody(start_datacenter, via):
    datacenter = start_datacenter(clients=0)
    term = datacenter.term()
    for server in datacenter.servers:
        server.limit_bandwidth(50)
    write_large_values([datacenter.leader()] if via == "leader" else datacenter.followers(), 32)
    assert datacenter.term() == term


@pytest.mark.parametrize("source", ["log", "snapshot"])
def test_a_follower_catches_up_while_the_leaders_link_is_full(start_datacenter, source):
    """The snapshots follow one another faster than one can be sent."""
    snapshots = {"raft_snapshot_threshold": 8, "raft_snapshot_interval": "2s", "raft_trailing_logs": 4} if source == "snapshot" else {}
    datacenter = start_datacenter(clients=0, is_sealed=False, autopilot={"cleanup_dead_servers": False}, **snapshots)
    leader, behind = datacenter.leader(), datacenter.followers()[0]
    term = datacenter.term()

    def index(server, name):
        return int(server.get("/v1/agent/self").json()["Stats"]["raft"][name])

    def write(key="load"):
        assert leader.put(f"/v1/kv/{key}", os.urandom(100_000).hex(), timeout=15).text == "true"

    behind.kill()
    for number in range(60):
        write(number)
    missed = index(leader, "commit_index")
    leader.limit_bandwidth(50)
    with repeating(*[write] * 8):
        wait_for(lambda: not snapshots or index(leader, "last_snapshot_index") >= missed, every=0.1, what="a snapshot")
        behind.start()
        wait_for(lambda: index(leader, "commit_index") - 4 <= index(behind, "applied_index"), seconds=40, every=0.2, what="the catch-up")
    wait_for(lambda: f"follower has caught up: address={behind.address}" in leader.log_text(), every=0.1, what="the log line")
    assert has_logged(leader, f"follower is catching up: address={behind.address}")
    assert ("snapshot_bytes_sent=" in leader.log_text()) == bool(snapshots)
    assert datacenter.term() == term


def test_a_ping_behind_large_writes_does_not_close_the_connection(start_datacenter):
    """The slow disk delays the responses, which would count as pongs."""
    datacenter = start_datacenter(servers=1, clients=1)
    server, client = datacenter.nodes
    client.limit_bandwidth(20)
    server.slow_disk(1500)
    write_large_values([client], 8)


def test_a_frame_that_takes_longer_than_the_pings_allow_arrives(start_datacenter):
    server, client = start_datacenter(servers=1, clients=1).nodes
    value = os.urandom(250_000).hex()
    assert server.put("/v1/kv/large", value).text == "true"
    server.network.run("tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "1mbit", "burst", "8kb", "latency", "100ms")
    assert client.get("/v1/kv/large?raw", timeout=15).text == f'"{value}"'


def test_a_follower_that_is_far_behind_forwards_reads_to_the_leader(start_datacenter):
    datacenter = start_datacenter(clients=0)
    leader, behind = datacenter.leader(), datacenter.followers()[0]
    behind.slow_disk(60_000)
    assert leader.put("/v1/kv/new", 1).text == "true"
    index = wait_for(lambda: behind.get("/v1/kv/new", timeout=1).headers.get("x-consul-index"), seconds=15, what="a current read")
    assert behind.get("/v1/kv/new?stale&raw").text == "1"  # it never goes back behind what it has served
    assert behind.get("/v1/kv/new?consistent&raw").text == "1"
    assert behind.get("/v1/kv/new?token=anonymous").status == 403
    assert behind.get("/v1/health/service/consul").json() == leader.get("/v1/health/service/consul").json()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        watch = pool.submit(behind.get, f"/v1/kv/new?raw&index={index}", timeout=15)
        assert leader.put("/v1/kv/new", 2).text == "true"
        assert watch.result().text == "2"
