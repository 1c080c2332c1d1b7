"""An agent that reaches any member of a working quorum can read, write and renew."""

import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from faults.chaos.api import Api, retry
from faults.chaos.availability import wait_for_redundancy
from faults.test_access import ask
from faults.test_outdated_servers import block
from support.agent import wait_for


def check_requests(node, session, key):
    renewed = node.put(f"/v1/session/renew/{session}", None, 15)
    assert renewed.status == 200, renewed.text
    assert [node.put(f"/v1/kv/{key}/{n}?acquire={session}", n, 15).text for n in range(5)] == ["true"] * 5
    assert node.put(f"/v1/kv/{key}?cas=0", 1, 15).text == "true"
    assert node.get(f"/v1/kv/{key}?raw&consistent", 15).text == "1"
    assert ask(node, "PUT", "/v1/kv/denied", "anonymous").status == 403
    assert node.put("/v1/agent/service/register", {"Name": key}, 15).status == 200
    wait_for(lambda: node.get(f"/v1/catalog/service/{key}", 15).json(), what="the agent's own write")


def is_connected(client, server):
    return bool(client.network.run("ss", "-Htn", "state", "established", f"dst {server.address}:8300"))


@pytest.fixture
def datacenter(start_datacenter):
    started = start_datacenter(clients=1)
    retry(started.servers, "PUT", "/v1/kv/items/0")
    wait_for_redundancy(started.servers)
    return started


def test_a_client_needs_only_one_server(datacenter):
    client = datacenter.nodes[-1]
    session = client.put("/v1/session/create", {"TTL": "60s"}).json()["ID"]
    for count in (1, 2):
        for number, unreachable in enumerate(itertools.combinations(datacenter.servers, count)):
            block(client, *unreachable)
            # A write on a connection that has not timed out yet would wait for it.
            wait_for(lambda cut=unreachable: not any(is_connected(client, server) for server in cut), 15, 0.1, "the links' timeout")
            check_requests(client, session, f"cut-{count}-{number}")


def test_writes_in_flight_end_when_a_silent_leader_is_replaced(start_datacenter):
    datacenter = start_datacenter()
    retry(datacenter.servers, "PUT", "/v1/kv/items/0")
    wait_for_redundancy(datacenter.servers)
    leader, direct, relayed = datacenter.leader(), *datacenter.nodes[-2:]
    block(relayed, leader)
    wait_for(lambda: not is_connected(relayed, leader), 15, 0.1, "the link's timeout")
    responses = {node: [] for node in (direct, relayed, datacenter.followers()[0])}
    stop = threading.Event()

    def write(node):
        api = Api(node, 30)
        for n in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            responses[node].append(api.request("PUT", f"/v1/kv/{node.name}/{n}?cas=0", "1").text)  # a repetition gives false
        api.close()

    def wait_for_writes():
        before = {node: len(texts) for node, texts in responses.items()}
        wait_for(lambda: all("true" in responses[node][count + 1 :] for node, count in before.items()), 60, 0.05, "new writes")

    with ThreadPoolExecutor(3) as pool:
        writers = [pool.submit(write, node) for node in responses]
        try:
            wait_for_writes()
            datacenter.switch.part(leader.name)
            wait_for_writes()
        finally:
            stop.set()
    for writer in writers:
        writer.result()
    failures = [text for texts in responses.values() for text in texts if text != "true"]
    assert failures and all(text.endswith("leadership lost while committing log") for text in failures), failures


def test_a_write_in_flight_outlasts_a_broken_link_to_a_leader_that_stays(datacenter):
    leader, client = datacenter.leader(), datacenter.nodes[-1]
    api = Api(client, 30)
    assert api.request("PUT", "/v1/kv/before", "1").text == "true"
    block(client, leader)
    with ThreadPoolExecutor() as pool:
        write = pool.submit(api.request, "PUT", "/v1/kv/key?cas=0", "1")
        wait_for(lambda: client.network.run("ss", "-Htn", "state", "syn-sent", f"dst {leader.address}:8300"), 15, 0.05, "a new dial")
        wait_for(lambda: write.done() or all(is_connected(client, each) for each in datacenter.followers()), what="its search for a leader")
        block(client)
        assert write.result().text == "true"
    api.close()


def blocking_queries(server):
    return sum(row["Value"] for row in server.get("/v1/agent/metrics").json()["Gauges"] if row["Name"].endswith("queries_blocking"))


@pytest.mark.parametrize("fault", ["cut from the leader", "cannot dial the leader", "stalled disk"])
def test_a_follower_serves_its_own_api_through_the_others(datacenter, fault):
    leader, follower = datacenter.leader(), datacenter.followers()[0]
    session = retry([follower], "PUT", "/v1/session/create", {"TTL": "60s"}).json()["ID"]
    leader.put("/v1/kv/key", 1)
    path = f"/v1/kv/key?raw&wait=60s&index={follower.get('/v1/kv/key').headers['x-consul-index']}"
    before = blocking_queries(follower)
    with ThreadPoolExecutor() as pool:
        watches = [pool.submit(follower.get, path + mode, 20) for mode in ("", "&consistent", "&stale")]
        wait_for(lambda: blocking_queries(follower) >= before + 3, what="the watches")
        if fault == "stalled disk":
            follower.slow_disk(60_000)
        else:
            block(follower, *([leader] if fault == "cut from the leader" else []))
            block(leader)
            leader.network.run("nft", f"add rule ip rpc in ip saddr {follower.address} tcp dport 8300 drop")
        leader.put("/v1/kv/key", 2)
        assert follower.get("/v1/kv/key?raw", 20).text == "2"
        assert [watch.result().text for watch in watches] == ["2"] * 3
    follower.slow_disk(0)  # a registration needs its disk
    check_requests(follower, session, "own")


def test_a_follower_that_is_cut_from_the_leader_follows_central_configuration(datacenter):
    leader, follower = datacenter.leader(), datacenter.followers()[0]
    assert follower.put("/v1/agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": {}}}).status == 200
    block(follower, leader)
    for protocol in ("http", "grpc"):
        assert leader.put("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": protocol}).status == 200
        wait_for(lambda: f'"{protocol}"' in follower.get("/v1/agent/service/web-sidecar-proxy", 15).text, 20, what=protocol)  # noqa: B023
