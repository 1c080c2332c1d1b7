"""How a new cluster elects its first leader."""

import pathlib
import re

import pytest

from support.agent import has_logged, wait_for
from support.ports import free_port
from support.problems import list_when


def start_server(agents, number, *flags, joins=None, **more):
    """The node IDs sort by `number`."""
    identity = f"-node=s{number}", f"-node-id=00000000-0000-4000-8000-00000000000{number}"
    join = [f"-retry-join=127.0.0.1:{joins.ports['serf_lan']}"] if joins else []
    server = agents("-server", *identity, *join, *flags, server=False, wait=False, **more)
    has_logged(server, "agent running!")
    return server


def wait_for_one_cluster(*servers):
    def is_formed():
        responses = [each.get("/v1/operator/raft/configuration?stale") for each in servers]
        views = [each.json()["Servers"] if each.status == 200 else [] for each in responses]
        leaders = {each.get("/v1/status/leader").json() for each in servers}
        return len(leaders) == 1 and "" not in leaders and all(sum(one["Voter"] for one in view) == len(servers) for view in views)

    wait_for(lambda: all(each.has_leader() for each in servers) and is_formed(), 60, what="one cluster")


def test_only_the_server_with_the_highest_id_has_bootstrap_expect(agents):
    first = start_server(agents, 3, "-bootstrap-expect=3")
    wait_for_one_cluster(first, start_server(agents, 1, joins=first), start_server(agents, 2, joins=first))


def wait_for_reason(agent, reason, token=None):
    found = list_when(agent, lambda found: any(reason in each["Title"] for each in found["Problems"]), token=token)
    assert "recovery.md" not in str(found)
    return found["Problems"][0]


@pytest.mark.parametrize("has_acls", [False, True])
def test_the_status_and_the_log_say_why_a_cluster_has_not_formed(agents, has_acls):
    config = {"acl": {"enabled": has_acls, "default_policy": "deny"}}
    first = start_server(agents, 1, "-bootstrap-expect=3", config=config)
    client = agents(f"-retry-join=127.0.0.1:{first.ports['serf_lan']}", config=config, server=False, wait=False)
    for agent, token in ((first, None), (client, None), (first, "a-future-token")):
        found = wait_for_reason(agent, "has not formed: 1 of the 3 expected servers has joined", token)
        assert found["Kind"] == "no_leader" and "bootstrap_expect" in found["NextStep"]
        assert ("Joined: s1" in str(found)) != has_acls
    has_logged(first, "1 of the 3 expected servers has joined. Joined: s1")
    start_server(agents, 2, "-bootstrap-expect=5", joins=first, config=config)
    wait_for_reason(first, "different values of bootstrap_expect")


def test_a_new_server_beside_a_lost_quorum_does_not_call_the_cluster_new(agents):
    first = start_server(agents, 1, "-bootstrap-expect=2")
    second = start_server(agents, 2, joins=first)
    wait_for_one_cluster(first, second)
    second.kill()
    list_when(first, lambda found: "recovery.md#quorum-loss" in str(found))
    wait_for_reason(start_server(agents, 3, joins=first), "no leader has added it yet")


def start_dev(agents, name, *flags, **more):
    """Without a data directory."""
    agent = agents("-dev", f"-node={name}", "-data-dir=", *flags, server=False, wait=False, **more)
    has_logged(agent, "agent running!")
    return agent


def gossip_address(agent):
    return f"127.0.0.1:{agent.ports['serf_lan']}"


def test_dev_agents_join_the_first_without_a_restart(agents):
    first = start_dev(agents, "a")
    assert first.put("/v1/kv/k", "v").json() is True
    second = start_dev(agents, "b", f"-join={gossip_address(first)}")
    client = start_dev(agents, "c", "-server=false", f"-retry-join={gossip_address(first)}")
    wait_for_one_cluster(first, second)
    wait_for(lambda: all(each.get("/v1/kv/k?raw").text == "v" for each in (second, client)))
    assert "restarting" not in first.log_text()
    assert client.get("/v1/agent/self").json()["Config"]["Server"] is False


def test_dev_agents_that_list_each_other_elect_a_leader(agents):
    ports = [{"dns": -1, "grpc": -1} | {name: free_port() for name in ("http", "server", "serf_lan", "serf_wan")} for _ in range(3)]
    joins = [f"-retry-join=127.0.0.1:{each['serf_lan']}" for each in ports]
    wait_for_one_cluster(*(start_dev(agents, f"n{each['http']}", *joins, config={"ports": each}, port=each["http"]) for each in ports))


def test_the_younger_dev_cluster_yields_and_keeps_its_services(agents, closed_port):
    older = start_dev(agents, "a", f"-retry-join=127.0.0.1:{closed_port}")
    older.wait_for_leader()
    assert older.put("/v1/kv/k", "v").json() is True
    younger = start_dev(agents, "b")
    node_id = younger.get("/v1/agent/self").json()["Config"]["NodeID"]
    assert younger.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    assert older.put(f"/v1/agent/join/{gossip_address(younger)}").status == 200
    wait_for_one_cluster(older, younger)
    assert younger.get("/v1/kv/k?raw").text == "v"
    wait_for(lambda: [each["ID"] for each in older.get("/v1/catalog/service/web").json()] == [node_id], what="the service")
    environment = pathlib.Path(f"/proc/{younger.process.pid}/environ").read_text()
    directory = pathlib.Path(re.search(r"TROUPE_DEV_DIRECTORY=\d+:([^\0]+)", environment)[1])
    assert directory.is_dir()
    younger.stop()
    assert not directory.exists()


def test_a_dev_server_yields_to_a_younger_regular_cluster(agents):
    dev = start_dev(agents, "a")
    dev.wait_for_leader()
    regular = agents("-node=b")
    assert regular.put("/v1/kv/k", "v").json() is True
    assert regular.put(f"/v1/agent/join/{gossip_address(dev)}").status == 200
    wait_for_one_cluster(dev, regular)
    assert dev.get("/v1/kv/k?raw").text == "v"
