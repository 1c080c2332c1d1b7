"""The status names the effect of a firewall or a slow disk, and the next step follows it."""

import pytest

from faults.chaos.api import Api
from faults.test_real_networks import INPUT_CHAIN
from support.agent import wait_for
from support.problems import all_clear, list_when, problem


@pytest.fixture
def nodes(start_datacenter):
    return start_datacenter(servers=1, clients=3, is_sealed=False, acl={"enabled": False}).nodes


def drop(node, match):
    node.network.run("nft", f"{INPUT_CHAIN}; add rule ip host in {match} drop")


def test_gossip_over_udp(nodes):
    server, *_, client = nodes
    drop(client, "udp dport 8301")
    problem(Api(server, 10), "gossip", Title=f"Gossip over UDP fails on {client.name}")
    wait_for(lambda: f"{client.address}:8301 succeeded over TCP but not over UDP" in server.log_text(), 30, what="the other side's warning")
    client.network.run("nft", "flush ruleset")
    all_clear(Api(server, 10))


def test_a_server_without_gossip_keeps_its_vote_while_it_responds_to_raft(start_datacenter):
    quick = {"probe_interval": "300ms", "probe_timeout": "150ms"}
    more = {"reconnect_timeout": "6s", "autopilot": {"server_stabilization_time": "1s"}, "gossip_lan": quick}
    datacenter = start_datacenter(clients=0, is_sealed=False, acl={"enabled": False}, **more)
    leader, follower = datacenter.leader(), datacenter.followers()[0]

    def voters():
        return {each["Node"] for each in leader.get("/v1/operator/raft/configuration").json()["Servers"] if each["Voter"]}

    def pool_status():
        servers = leader.get("/v1/operator/autopilot/state").json()["Servers"].values()
        return [each["NodeStatus"] for each in servers if each["Name"] == follower.name]

    drop(follower, "th dport 8301")
    drop(follower, "th sport 8301")
    wait_for(lambda: follower.name not in leader.get("/v1/agent/members").text, 60, 0.2, "the reaper")
    wait_for(lambda: pool_status() == ["none"], 30, 0.2, "autopilot's next round")
    assert follower.put("/v1/kv/key", 1, 15).text == "true"
    assert follower.name in voters()

    # As in Consul, a reaped server that is dead goes even without autopilot.
    assert leader.put("/v1/operator/autopilot/configuration", {"CleanupDeadServers": False}).status == 200
    follower.kill()
    wait_for(lambda: follower.name not in voters(), 30, 0.2, "its removal")


def test_an_unreachable_advertised_address(nodes):
    server, *_, client = nodes
    client.kill()
    wait_for(lambda: f"Node {client.name} is down" in server.get("/v1/status/problems").text, 60, 0.5, "its failure")
    assert server.put(f"/v1/agent/force-leave/{client.name}?prune", None).status == 200
    client.configure(advertise_addr="10.77.0.250")
    client.start()
    assert "advertise_addr" in problem(Api(client, 10), "gossip", Node=client.name)["NextStep"]


@pytest.mark.parametrize(("port", "advice"), [(8300, "RPC port"), (8301, "gossip port")])
def test_the_next_step_names_the_blocked_port(nodes, port, advice):
    client = nodes[-1]
    client.kill()
    drop(client, f"th sport {port}")
    drop(client, f"th dport {port}")
    client.start()
    [first, *_] = list_when(Api(client, 10), lambda found: found["Status"] == "critical")["Problems"]
    assert first["Kind"] == "servers_unreachable" and advice in first["NextStep"]
    wait_for(lambda: all(f"agent: {kind}: " in client.log_text() for kind in ("rpc", "task")), 60, what="the outcomes")


def test_a_disk_is_slow_by_its_recent_writes(nodes):
    server = nodes[0]
    server.slow_disk(300)
    wait_for(lambda: server.put("/v1/kv/a", 1) and "more than 250 ms" in server.get("/v1/status/problems").text, 60, what="the problem")
    server.slow_disk(0)
    all_clear(Api(server, 10))


def test_an_address_that_has_left_its_interface(start_datacenter):
    [server] = start_datacenter(servers=1, clients=0, is_sealed=False, acl={"enabled": False}).nodes
    server.kill()
    server.configure(advertise_addr_wan="198.51.100.1")  # behind NAT, so never on an interface
    server.start()
    all_clear(Api(server, 10))
    server.network.run("ip", "address", "del", f"{server.address}/24", "dev", "eth0")
    title = f"The address {server.address} of {server.name} is no longer on an interface"
    assert "restart the agent" in problem(Api(server, 10), "gossip", Title=title, Severity="critical")["NextStep"]
    wait_for(lambda: title in server.log_text(), what="the warning")
    server.network.run("ip", "address", "add", f"{server.address}/24", "dev", "eth0")
    all_clear(Api(server, 10))
