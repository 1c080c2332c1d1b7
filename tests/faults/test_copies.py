"""Copies of servers on networks that reach only a part of the original, or reach it late."""

import contextlib
import json
import shutil
import uuid

import pytest

from faults.chaos.api import Api, retry
from faults.chaos.injection import dropping
from support.agent import wait_for
from support.problems import problem
from support.recovery import cluster_id, wait_for_own_state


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


PLAIN = {"wait": False, "is_sealed": False, "acl": {"enabled": False}, "autopilot": {"cleanup_dead_servers": False}}


def voters_at(server):
    return {row["Address"].partition(":")[0] for row in retry([server], "GET", "/v1/operator/raft/configuration").json()["Servers"]}


def write_peers(servers):
    voters = [{"id": (server.disk / "data/node-id").read_text(), "address": f"{server.address}:8300"} for server in servers]
    for server in servers:
        (server.disk / "data/raft/peers.json").write_text(json.dumps(voters))


def copy_server(original, copy):
    if original.is_running:
        original.pause()
    shutil.copytree(original.disk / "data", copy.disk / "data")
    original.go_on()
    copy.configure(server=True, node_name=original.name)


def three_copies(start_datacenter):
    datacenter = start_datacenter(clients=3, **PLAIN)
    originals, copies = datacenter.nodes[:3], datacenter.nodes[3:]
    for original in originals:
        original.start()
    retry(originals, "PUT", "/v1/kv/key")
    for original, copy in zip(originals, copies, strict=True):
        retry([original], "GET", "/v1/kv/key")
        copy_server(original, copy)
    return originals, copies


@pytest.mark.safety
@pytest.mark.parametrize("is_recovered", [False, True])
def test_copies_that_start_without_a_network_stop_once_they_reach_the_originals(start_datacenter, is_recovered):
    originals, copies = three_copies(start_datacenter)
    if is_recovered:
        write_peers(copies)
    with contextlib.ExitStack() as rules:
        for copy in copies:
            rules.enter_context(dropping(copy, f"ip saddr {{ {', '.join(each.address for each in originals)} }}"))
            copy.start()
        for copy in copies:
            retry([copy], "GET", "/v1/kv/key" if is_recovered else "/v1/status/leader")
    for copy in copies:
        assert copy.expect_end(60) == 1 and "this data directory is a copy" in copy.log_text()
    originals[0].kill()
    copies[0].start()
    assert copies[0].expect_end(30) == 1
    assert voters_at(originals[1]) == {each.address for each in originals}


@pytest.mark.safety
@pytest.mark.parametrize("starts_first", [True, False])
def test_unequal_survivors_on_new_hosts_catch_up_without_gossip(start_datacenter, starts_first):
    """Those that are behind replay the former addresses. The most complete one refetches everything if it misses the election."""
    former, moved = three_copies(start_datacenter)
    complete = moved[0]
    for number in range(20):  # more than one Raft message holds
        retry(former[:1], "PUT", f"/v1/kv/later/{number}", "x" * 400_000, timeout=10)
    wait_for_own_state(former[0], lambda: True)
    for server in former:
        server.kill()
    complete.wipe()
    shutil.copytree(former[0].disk / "data", complete.disk / "data")
    write_peers(moved)

    *majority, last = moved if starts_first else reversed(moved)
    for server in majority:
        server.start()
    retry(majority, "PUT", "/v1/kv/after")
    last.start()
    retry([last], "GET", "/v1/kv/after")
    if not starts_first:
        wait_for_own_state(last, lambda: True)  # it does not vote while it refetches
    majority[0].kill()
    retry([last], "PUT", "/v1/kv/needs-its-vote")
    assert len(retry([last], "GET", "/v1/kv/?keys").json()) == (23 if starts_first else 3)
    assert (complete.disk / "data/damaged").exists() != starts_first


@pytest.mark.safety
def test_servers_that_all_moved_at_once_outlive_the_start_of_a_former_host(start_datacenter):
    former, moved = three_copies(start_datacenter)
    for server in former + moved:
        server.configure(retry_join=[each.address for each in moved])
    for server in former:
        server.kill()
    for server in moved:
        server.start()
    wait_for(lambda: voters_at(moved[0]) == {each.address for each in moved}, 60, what="the move")
    for server in former:
        server.start()
        assert server.expect_end(60) == 1
    for server in moved:
        retry([server], "PUT", "/v1/kv/key")


@pytest.mark.safety
def test_two_whole_clusters_with_the_same_nodes_report_each_other_after_one_join(start_datacenter):
    former, moved = three_copies(start_datacenter)
    for server in former:
        server.kill()
    for server in moved:
        server.configure(retry_join=[each.address for each in moved])
        server.start()
    wait_for(lambda: voters_at(moved[0]) == {each.address for each in moved}, 60, what="the move")
    with contextlib.ExitStack() as rules:
        for server in former:
            rules.enter_context(dropping(server, f"ip saddr {{ {', '.join(each.address for each in moved)} }}"))
            server.start()
        for server in former:
            retry([server], "PUT", "/v1/kv/diverged")
    assert former[0].put(f"/v1/agent/join/{moved[0].address}", None).status == 200
    for server in (former[0], moved[0]):
        assert "node name or ID" in problem(Api(server, 15), "node_conflict")["Title"]


@pytest.mark.safety
def test_copies_of_a_cluster_that_lost_a_server_at_its_bootstrap_keep_its_id(start_datacenter):
    datacenter = start_datacenter(clients=3, **PLAIN)
    former, moved = datacenter.nodes[:3], datacenter.nodes[3:]
    for server in datacenter.nodes:
        server.configure(retry_join=[each.address for each in datacenter.nodes])
    for server in former:
        server.slow_disk(100)  # so that one stops before the leader's first commit
        server.start()
    leader = retry(former, "GET", "/v1/status/leader", until=lambda response: response.status == 200 and response.json()).json()
    lost = next(server for server in former if not leader.startswith(server.address + ":"))
    lost.kill()
    survivors = [server for server in former if server is not lost]
    retry(survivors, "PUT", "/v1/kv/key")
    for original, copy in zip(former, moved, strict=True):
        copy_server(original, copy)
    lost.start()
    identity = wait_for(lambda: (found := cluster_id(survivors[0])) != "none" and found, 30, what="a cluster ID")

    for server in former:
        server.kill()
    for server in moved:
        server.start()
    for server in moved:
        retry([server], "GET", "/v1/kv/key")
        wait_for(lambda server=server: cluster_id(server) != "none", 30, what="a cluster ID")
        assert cluster_id(server) == identity
    wait_for(lambda: voters_at(moved[0]) == {each.address for each in moved}, 60, what="the move")
    survivors[0].start()
    assert survivors[0].expect_end(60) == 1


@pytest.mark.safety
def test_a_copy_that_reaches_all_but_its_original_stops(start_datacenter):
    (original, *_), (copy, *_) = three_copies(start_datacenter)
    with dropping(copy, f"ip saddr {original.address}"):
        copy.start()
        assert copy.expect_end(60) == 1 and "this data directory is a copy" in copy.log_text()


@pytest.mark.safety
def test_a_voter_that_only_gossip_misses_keeps_its_place_against_a_recovered_copy(start_datacenter):
    originals, copies = three_copies(start_datacenter)
    leader_address = retry(originals, "GET", "/v1/status/leader").json().partition(":")[0]
    index = 1 if originals[0].address == leader_address else 0
    original, copy, others = originals[index], copies[index], originals[:index] + originals[index + 1 :]
    data = copy.disk / "data"
    (data / "raft/peers.json").write_text(json.dumps([{"id": (data / "node-id").read_text(), "address": f"{copy.address}:8300"}]))

    def member_at(server):
        return next((row["Addr"], row["Status"]) for row in server.get("/v1/agent/members").json() if row["Name"] == original.name)

    with dropping(original, "th dport 8301"), dropping(original, "th sport 8301"), dropping(copy, f"ip saddr {original.address}"):
        wait_for(lambda: all(member_at(each) == (original.address, 4) for each in others), 60, what="the false failure")
        copy.start()
        wait_for(lambda: all(member_at(each) == (copy.address, 1) for each in others), 60, what="the copy in gossip")
        for server in others:
            problem(Api(server, 15), "cluster_conflict")
        assert voters_at(others[0]) == {each.address for each in originals} and not original.died()
        copy.kill()


@pytest.mark.safety
def test_a_server_that_was_recovered_on_another_host_outlives_the_return_of_the_former_site(start_datacenter):
    former, (recovered, *_) = three_copies(start_datacenter)
    for server in former:
        server.kill()
    data = recovered.disk / "data"
    (data / "raft/peers.json").write_text(json.dumps([{"id": (data / "node-id").read_text(), "address": f"{recovered.address}:8300"}]))
    recovered.start()
    retry([recovered], "PUT", "/v1/kv/after")
    assert (data / "copy-check").exists()
    with dropping(recovered, "ip protocol { tcp, udp }"):
        for server in former:
            server.start()
        for server in former:
            retry([server], "GET", "/v1/kv/key")
    wait_for(lambda: not (data / "copy-check").exists(), 60, what="its decision")
    problem(Api(recovered, 15), "cluster_conflict")
    assert recovered.get("/v1/kv/after").status == 200 and not any(server.died() for server in former)


@pytest.mark.parametrize("index", [0, 3], ids=["server", "client"])
def test_a_node_that_advertises_another_of_its_addresses_is_no_copy(start_datacenter, index):
    datacenter = start_datacenter(clients=1, **PLAIN)
    datacenter.start()
    node = datacenter.nodes[index]
    node.network.run("ip", "address", "add", f"{datacenter.net}.99/24", "dev", "eth0")
    node.configure(bind_addr="0.0.0.0", advertise_addr=f"{datacenter.net}.99", service={"name": "added"})
    node.kill()
    node.start()
    retry([node], "GET", "/v1/catalog/service/added", until=lambda response: response.status == 200 and response.json())
    datacenter.nodes[1].kill()
    retry([node], "PUT", "/v1/kv/key")
