"""A quorum recovery beside a live quorum: both clusters keep their data until the operator chooses."""

import json
import shutil
import uuid

import pytest

from process.test_quorum_loss import follow, node_id
from support.agent import wait_for
from support.datacenter import FAST_GOSSIP
from support.ports import free_port
from support.problems import all_clear, list_when, problem
from support.recovery import metric, read_keys, three_servers, wait_for_keys, wait_until_healthy, write_keys

pytestmark = [pytest.mark.safety, pytest.mark.long]

METRICS = {"prometheus_retention_time": "10m", "disable_hostname": True}


def wait_for_rejection(server):
    damaged = server.data_dir / "damaged"
    wait_for(lambda: "rejected_generation 1" in (server.data_dir / "cluster-id").read_text() or damaged.exists(), 60, 0.1, "a verdict")
    assert not damaged.exists()


def stop_and_copy(server, tmp_path):
    wait_for(lambda: (server.data_dir / "serf/local.snapshot").read_text().count("alive: s") >= 3, what="the stored members")
    server.stop()
    return shutil.copytree(server.data_dir, tmp_path / "copy")


def recover_copy(agents, three, data):
    identity, port = str(uuid.uuid4()), free_port()
    (data / "node-id").write_text(identity)
    (data / "raft/peers.json").write_text(json.dumps([{"id": identity, "address": f"127.0.0.9:{three.ports['server']}"}]))
    config = {"ports": three.ports | {"http": port}, "autopilot": three.autopilot, "gossip_lan": FAST_GOSSIP}
    return agents("-node=drill", "-bind=127.0.0.9", "-server", config=config, port=port, data_dir=data, server=False)


def discard(servers, tmp_path):
    for server in servers:
        server.stop()
    for server in servers:
        follow("quorum-loss.md", "Two clusters", server, tmp_path)
        server.start(wait=False)


def test_a_recovered_copy_takes_no_data_even_in_a_later_outage(agents, tmp_path):
    three = three_servers(agents, telemetry=METRICS)
    servers, source = three.servers.values(), three.servers[three.follower()]
    data = stop_and_copy(source, tmp_path)
    source.start()
    keys = write_keys(three.client, range(100))

    copy = recover_copy(agents, three, data)
    for server in servers:
        wait_for_rejection(server)
        wait_for_keys(server, keys)
    assert problem(source, "cluster_conflict")["Severity"] == "critical"

    # The copy contacts one server at a time. Another one restarts without a quorum.
    survivor, *others = sorted(servers, key=lambda server: metric(server, "raft.cluster.conflicts"))
    for server in servers:
        server.kill()
    survivor.start(wait=False)
    wait_for(lambda: metric(survivor, "raft.cluster.conflicts"), 60, 0.1, "the copy's contact")
    assert survivor.put("/v1/kv/data/relayed", "x").status == 500 and read_keys(copy) == {}
    for server in others:
        server.start(wait=False)
    copy.kill()
    keys |= write_keys(three.client, ["after"])
    for server in servers:
        wait_for_keys(server, keys)
    wait_for(lambda: read_keys(three.client, "stale") == keys, 30, what="the client's return")
    list_when(source, lambda found: "cluster_conflict" not in [each["Kind"] for each in found["Problems"]])

    # A real recovery still takes the others along.
    for server in servers:
        server.kill()
    follow("quorum-loss.md", "Recover one server", source, tmp_path)
    source.start()
    returning = next(server for server in servers if server is not source)
    returning.start(wait=False)
    wait_for_keys(returning, keys)


def test_a_copy_from_before_a_real_recovery_takes_no_data_though_its_generation_is_equal(agents, tmp_path):
    three = three_servers(agents)
    survivor, *lost = servers = three.servers.values()
    data = stop_and_copy(survivor, tmp_path)
    discard(lost, tmp_path)
    follow("quorum-loss.md", "Recover one server", survivor, tmp_path)
    survivor.start()
    wait_until_healthy(survivor)
    keys = write_keys(survivor, range(20))

    copy = recover_copy(agents, three, data)
    copy.kill()
    copy.start()  # in a higher term
    problem(survivor, "cluster_conflict")
    keys |= write_keys(survivor, ["after"])
    for server in servers:
        wait_for_keys(server, keys)
        assert not (server.data_dir / "damaged").exists()


@pytest.mark.parametrize("kept", ["majority", "recovered"])
def test_the_operator_chooses_between_a_recovered_server_and_a_returning_majority(agents, tmp_path, kept):
    three = three_servers(agents, telemetry=METRICS)
    recovered, *majority = three.servers.values()
    common = write_keys(three.client, ["common"])
    wait_for_keys(recovered, common)
    recovered.kill()
    keys = {"majority": common | write_keys(three.client, ["majority"])}
    for server in majority:
        server.kill()
    follow("quorum-loss.md", "Recover one server", recovered, tmp_path)
    recovered.start()
    keys["recovered"] = common | write_keys(three.client, ["recovered"])

    for server in majority:
        server.start(wait=False)
    for server in majority:
        wait_for_rejection(server)
    for server in three.servers.values():
        wait_for_keys(server, keys["recovered" if server is recovered else "majority"])
        problem(server, "cluster_conflict")

    discard([recovered] if kept == "majority" else majority, tmp_path)
    for server in three.servers.values():
        wait_for_keys(server, keys[kept])
    wait_until_healthy(recovered)
    wait_for(lambda: read_keys(three.client, "stale") == keys[kept], 30, what="the client to follow")
    all_clear(three.client)


def test_a_peers_json_on_one_follower_does_not_advise_recovering_the_leader(agents):
    three = three_servers(agents, telemetry=METRICS)
    follower = three.servers[three.follower()]
    follower.stop()
    leader = three.servers[wait_for(three.leader)]
    peers = [{"id": node_id(server), "address": f"127.0.0.{name[1]}:{three.ports['server']}"} for name, server in three.servers.items()]
    (follower.data_dir / "raft/peers.json").write_text(json.dumps(peers))
    follower.start(wait=False)
    wait_for(lambda: "quorum-loss.md#two-clusters" in leader.log_text(), 60, what="the advice")
    assert "peers.json" not in leader.log_text() and write_keys(leader, ["after"])
