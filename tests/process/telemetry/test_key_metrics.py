"""The metrics of replication, gossip and queries change for the right reasons."""

import concurrent.futures
import functools
import math
import re
import time

import pytest

from support.agent import wait_for
from support.datacenter import datacenter, peers
from support.faulty_calls import METRICS, FaultyCalls

KEEP_DEAD = {"cleanup_dead_servers": False}
eventually = functools.partial(wait_for, seconds=30, every=0.1)


def scrape(node):
    return node.get("/v1/agent/metrics?format=prometheus").text


def value(node, name, **labels):
    """NaN if there is no such series."""
    selector = ",".join(f'{label}="{text}"' for label, text in labels.items())
    found = re.search(rf"(?m)^consul_{name}{{?{selector}}}? (\S+)$", scrape(node))
    return float(found[1]) if found else math.nan


def roles(dc):
    """(agent, server ID) of each server, the leader first."""
    eventually(dc.leader)
    return [(dc.servers[each["Node"]], each["ID"]) for each in sorted(peers(dc.client).values(), key=lambda each: not each["Leader"])]


def wait_until_identity_is_saved(leader, follower):
    """The Raft actor syncs that file itself, and updates no gauge meanwhile."""
    eventually(lambda: re.search(r"(?ms)^has_other_voters 1$.*^id [0-9a-f]+$", (follower.data_dir / "cluster-id").read_text()))
    assert leader.put("/v1/kv/saved", "v").status == 200
    eventually(lambda: follower.get("/v1/kv/saved?stale").status == 200)


def write(node, count):
    for n in range(count):
        assert node.put(f"/v1/kv/{n}", "v").status == 200


@pytest.mark.no_sanitizer("uses LD_PRELOAD")
def test_a_follower_with_a_slow_disk_stands_out_and_a_removed_one_disappears(agents, tmp_path):
    faults = FaultyCalls(tmp_path)
    dc = datacenter(functools.partial(agents, environment=faults.environment), KEEP_DEAD, **METRICS)
    (leader, _), (slow, slow_id), (_, fast_id) = roles(dc)

    def replication(name, peer):
        return value(leader, f"raft_replication_{name}", peer_id=peer)

    wait_until_identity_is_saved(leader, slow)
    with faults(f"hang call=sync {slow.data_dir}"):
        write(leader, 50)
        eventually(lambda: value(slow, "raft_storage_wait") > 1000)
        assert replication("appendEntries_logs", slow_id) < 50 <= replication("appendEntries_logs", fast_id)
    eventually(lambda: replication("appendEntries_logs", slow_id) >= 50)
    assert value(leader, "raft_replication_appendEntries_rpc", peer_id=slow_id, quantile=0.99) > 800
    assert value(leader, "raft_replication_appendEntries_rpc", peer_id=fast_id, quantile=0.5) < 300
    assert 0 < value(leader, "raft_replication_heartbeat", peer_id=slow_id, quantile=0.5) < 300

    assert value(leader, "raft_peers") == 3
    assert slow.put("/v1/agent/leave").status == 200
    eventually(lambda: value(leader, "raft_peers") == 2 and slow_id not in scrape(leader))
    assert fast_id in scrape(leader)
    assert slow.process.wait(30) == 0


def test_timeouts_are_counted_and_a_transfer_is_not(agents):
    dc = datacenter(agents, KEEP_DEAD, **METRICS)
    (first, _), (second, second_id), (third, _) = roles(dc)

    def timeouts(*nodes):
        return sum(value(node, "raft_transition_heartbeat_timeout") for node in nodes)

    before = timeouts(second)
    eventually(lambda: first.request("POST", f"/v1/operator/raft/transfer-leader?id={second_id}").status == 200)
    eventually(lambda: value(second, "server_isLeader") == 1)
    assert timeouts(second) == before
    assert value(first, "raft_transition_leader_lease_timeout") == 0

    before = timeouts(first, third)
    second.kill()
    leader = eventually(lambda: next((node for node in (first, third) if value(node, "server_isLeader") == 1), None))
    assert timeouts(first, third) > before
    (third if leader is first else first).kill()
    eventually(lambda: value(leader, "raft_transition_leader_lease_timeout") == 1)


def test_compaction_lowers_the_log_age_and_snapshots_are_timed(agents):
    dc = datacenter(agents, KEEP_DEAD, raft_snapshot_threshold=100, raft_trailing_logs=10, **METRICS)
    (leader, _), (behind, behind_id), (other, _) = roles(dc)
    assert math.isnan(value(behind, "raft_fsm_lastRestoreDuration"))
    behind.kill()
    eventually(lambda: value(leader, "raft_leader_oldestLogAge") > 3000)
    assert math.isnan(value(other, "raft_leader_oldestLogAge"))
    began = time.monotonic()
    write(leader, 120)
    eventually(lambda: value(leader, "raft_leader_oldestLogAge") <= (time.monotonic() - began) * 1000)

    behind.start()
    eventually(lambda: value(leader, "raft_replication_installSnapshot_count", peer_id=behind_id) == 1)
    sent = value(leader, "raft_replication_installSnapshot_sum", peer_id=behind_id)
    assert 0 < value(behind, "raft_fsm_lastRestoreDuration") < value(behind, "raft_rpc_installSnapshot_sum") < sent
    behind.kill()
    behind.start()
    assert value(behind, "raft_fsm_lastRestoreDuration") > 0 == value(behind, "raft_rpc_installSnapshot_count")


@pytest.mark.no_sanitizer("uses LD_PRELOAD")
def test_a_blocked_state_machine_is_saturated_and_raft_is_not(agents, tmp_path):
    faults = FaultyCalls(tmp_path)
    node = agents(config=METRICS, environment=faults.environment)
    eventually(lambda: value(node, "raft_thread_fsm_saturation", quantile=0.99) < 0.5)
    with concurrent.futures.ThreadPoolExecutor() as pool, faults("hang call=store poison"):
        pool.submit(node.put, "/v1/kv/poison")
        eventually(lambda: 0.9 < value(node, "raft_thread_fsm_saturation", quantile=0.99) < 1.1)
    assert 0 < value(node, "raft_thread_main_saturation_sum") < 0.5


def test_gossip_shows_events_and_a_failed_member(agents):
    config = {**METRICS, "gossip_lan": {"probe_interval": "300ms", "probe_timeout": "200ms", "suspicion_mult": 3}}
    server = agents(config=config)
    lan = functools.partial(value, network="lan")
    eventually(lambda: lan(server, "serf_queue_Event_count") > 0)
    assert lan(server, "memberlist_gossip_count") == lan(server, "memberlist_probeNode_count") == lan(server, "memberlist_tcp_sent") == 0

    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", config=config, server=False)
    assert server.put("/v1/event/fire/deploy", "x" * 100).status == 200
    eventually(lambda: lan(server, "serf_msgs_sent", quantile=0.99) > 100 and lan(client, "serf_msgs_received", quantile=0.99) > 100)
    timers = "memberlist_gossip", "memberlist_pushPullNode", "serf_coordinate_adjustment_ms", "serf_snapshot_appendLine"
    eventually(lambda: all(lan(client, f"{name}_sum") > 0 for name in timers))
    assert lan(client, "memberlist_tcp_sent") > 100 and lan(server, "memberlist_tcp_sent") > 100
    assert lan(client, "memberlist_msg_alive") >= 2 and lan(server, "memberlist_msg_dead") == 0
    eventually(lambda: lan(server, "memberlist_probeNode", quantile=0.5) < 200)

    client.kill()
    eventually(lambda: lan(server, "memberlist_msg_dead") == 1)
    assert lan(server, "memberlist_probeNode", quantile=0.99) > 250 and lan(server, "memberlist_degraded_probe") > 0
    for _ in range(200):
        assert server.put("/v1/event/fire/backlog", "x" * 100).status == 200
    eventually(lambda: lan(server, "serf_queue_Event", quantile=0.99) > 10)
    assert lan(server, "serf_queue_Query", quantile=0.99) == 0


def test_queries_are_counted_for_a_limited_number_of_services(agents):
    node = agents(config=METRICS)

    def register(name):
        service = {"Service": name, "Port": 80, "Connect": {"Native": True}}
        assert node.put("/v1/catalog/register", {"Node": "external", "Address": "127.0.0.2", "Service": service}).status == 200

    register("web")
    for count, path in enumerate(("catalog/service", "catalog/connect", "health/service", "health/connect", "health/ingress"), 1):
        for _ in range(count):
            index = node.get(f"/v1/{path}/web").headers["x-consul-index"]
        node.get(f"/v1/{path}/web?index={index}&wait=10ms")
        assert value(node, path.replace("/", "_") + "_query", service="web") == count + 1

    node.get("/v1/catalog/service/absent")
    assert value(node, "catalog_service_query", service="_other") == 1
    for n in range(409):
        register(f"s{n}")
        node.get(f"/v1/catalog/service/s{n}")
    assert scrape(node).count("consul_catalog_service_query{") == 401
    assert value(node, "catalog_service_query", service="_other") == 11


def test_config_entries_are_counted_by_kind_and_timed(agents):
    node = agents(config=METRICS)
    for kind, name in ("defaults", "a"), ("defaults", "b"), ("resolver", "a"):
        assert node.put("/v1/config", {"Kind": f"service-{kind}", "Name": name}).status == 200
    stored = functools.partial(value, node, "state_config_entries", datacenter="dc1")
    assert (stored(kind="service-defaults"), stored(kind="service-resolver")) == (2, 1)
    assert node.request("DELETE", "/v1/config/service-resolver/a").status == 200
    assert stored(kind="service-resolver") == 0
    assert (value(node, "config_entry_apply_count"), value(node, "config_entry_delete_count")) == (3, 1)
    for path, name in ("service-defaults/a", "get"), ("service-defaults", "list"):
        for _ in range(20):
            node.get(f"/v1/config/{path}")
        assert 20 <= value(node, f"config_entry_{name}_count") < 40
