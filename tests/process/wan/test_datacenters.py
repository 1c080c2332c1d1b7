"""Several datacenters: how they find each other, what is asked across them, and what happens when one is gone."""

import re
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.agent import BINARY, wait_for
from support.ports import ports_of_its_own
from support.sites import site, wan_address


def datacenters(agent):
    return agent.get("/v1/catalog/datacenters").json()


def reaches(agent, datacenter):
    return datacenter in datacenters(agent) and agent.get("/v1/catalog/nodes?dc=" + datacenter).status == 200


@pytest.fixture
def two(agents):
    """dc1 and dc2 with a server each, which know each other."""
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.server()
    other.server("-retry-join-wan=" + wan_address(one.servers[0]))
    for here, there in (one, other), (other, one):
        wait_for(lambda here=here, there=there: reaches(here.servers[0], there.name), what="the other datacenter")
    return one, other


def test_a_datacenter_can_be_reached_as_soon_as_it_is_known(agents):
    here = site(agents, "dc1").server()
    others = {f"dc{n}": site(agents, f"dc{n}").server() for n in range(2, 10)}

    def first_response(datacenter):
        def response():
            text = here.get(f"/v1/status/peers?dc={datacenter}").text
            return text != "No path to datacenter" and text

        return wait_for(response, every=0, what=datacenter)

    with ThreadPoolExecutor(4) as pool:
        for name, there in others.items():
            polls = [pool.submit(first_response, name) for _ in range(4)]
            assert here.put(f"/v1/agent/join/{wan_address(there)}?wan=1").status == 200
            assert {poll.result() for poll in polls} == {there.get("/v1/status/peers").text}


def test_keys_are_read_and_written_across_from_server_and_client(two):
    here, there = two[0].servers[0], two[1].servers[0]
    client = two[0].client()
    for asked in (here, client):
        assert datacenters(asked) == ["dc1", "dc2"]
        assert asked.put("/v1/kv/k?dc=dc2", "far").text == "true"
        assert asked.get("/v1/kv/k?raw&dc=dc2").text == "far"
        assert asked.get("/v1/kv/k").status == 404
        assert asked.get("/v1/kv/k?dc=dc1").status == 404
        unknown = asked.get("/v1/kv/k?dc=nowhere")
        assert (unknown.status, unknown.text) == (500, "No path to datacenter")
    assert there.get("/v1/kv/k?raw").text == "far"
    assert client.put("/v1/catalog/register", {"Datacenter": "dc2", "Node": "n", "Address": "10.0.0.1"}).text == "true"
    assert "n" in [node["Node"] for node in there.get("/v1/catalog/nodes").json()]
    assert [node["Datacenter"] for node in here.get("/v1/catalog/nodes?dc=dc2").json()] == ["dc2", "dc2"]


def test_the_usage_of_all_datacenters_is_one_answer(two):
    here, client = two[0].servers[0], two[0].client()
    for asked in (here, client):
        assert set(asked.get("/v1/operator/usage").json()["Usage"]) == {"dc1"}
        usage = asked.get("/v1/operator/usage?global").json()["Usage"]
        assert {name: each["Nodes"] for name, each in usage.items()} == {"dc1": usage["dc1"]["Nodes"], "dc2": 1}


def test_a_query_waits_across_and_nothing_is_left_when_its_asker_goes(two):
    here, there = two[0].servers[0], two[1].servers[0]
    there.put("/v1/kv/k", "1")
    index = here.get("/v1/kv/k?dc=dc2").headers["x-consul-index"]
    answers = []
    waiting = threading.Thread(target=lambda: answers.append(here.get(f"/v1/kv/k?raw&dc=dc2&index={index}&wait=60s", timeout=60)))
    waiting.start()
    began = time.monotonic()
    while not answers:
        there.put("/v1/kv/other", "x")
        assert time.monotonic() < began + 20
        if time.monotonic() > began + 0.5:
            there.put("/v1/kv/k", "2")
        waiting.join(0.1)
    assert answers[0].text == "2"
    index = answers[0].headers["x-consul-index"]
    with socket.create_connection(("127.0.0.1", here.port)) as asking:
        asking.sendall(f"GET /v1/kv/k?dc=dc2&index={index}&wait=600s HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        asking.settimeout(0.2)
        with pytest.raises(TimeoutError):
            asking.recv(1)
    assert here.get("/v1/kv/k?raw&dc=dc2").text == "2"


def test_one_server_that_joins_brings_its_datacenter(agents):
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.server()
    for _ in range(3):
        other.server(expect=3, wait=False)
    for each in other.servers:
        each.wait_for_leader()
    joined = subprocess.run(
        [BINARY, "join", "-wan", f"-http-addr=127.0.0.1:{other.servers[1].port}", wan_address(one.servers[0])],
        capture_output=True,
        text=True,
        check=False,
    )
    assert joined.stdout == "Successfully joined cluster by contacting 1 nodes.\n", joined.stderr
    everybody = ["dc1-s1.dc1", "dc2-s1.dc2", "dc2-s2.dc2", "dc2-s3.dc2"]
    for agent in (*one.servers, *other.servers):
        wait_for(
            lambda agent=agent: sorted(each["Name"] for each in agent.get("/v1/agent/members?wan=1").json()) == everybody,
            seconds=20,
            what="everybody in the pool of all datacenters",
        )
        wait_for(lambda agent=agent: set(datacenters(agent)) == {"dc1", "dc2"}, what="both datacenters")
    shown = subprocess.run(
        [BINARY, "members", "-wan", f"-http-addr=127.0.0.1:{one.servers[0].port}"], capture_output=True, text=True, check=False
    ).stdout
    assert re.search(r"^dc2-s3\.dc2 +127\.0\.0\.1:\d+ +alive +server ", shown, re.M), shown


def test_a_dead_server_is_passed_over_and_a_dead_datacenter_named(two):
    here, far = two[0].servers[0], two[1]
    second = far.server(expect=0)
    wait_for(lambda: len(here.get("/v1/agent/members?wan=1").json()) == 3, seconds=20, what="the second server")
    assert here.put("/v1/kv/k?dc=dc2", "1").text == "true"
    # Each is the nearest for some: whichever goes, the other one answers, though two are needed for a write.
    second.process.kill()
    second.process.wait()
    for _ in range(20):
        assert here.get("/v1/kv/k?raw&stale&dc=dc2").text == "1"
    far.servers[0].kill()
    gone = here.get("/v1/kv/k?stale&dc=dc2")
    assert gone.status == 500
    assert re.search("failed to get conn: dial tcp .*connection refused|EOF|Remote DC has no server", gone.text), gone.text
    assert datacenters(here) == ["dc1", "dc2"]
    assert here.put("/v1/kv/home", "x").text == "true"


def test_a_prepared_query_fails_over(two):
    here, there = two[0].servers[0], two[1].servers[0]
    there.put("/v1/catalog/register", {"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": 80}})
    for name, failover in (("nearest", {"NearestN": 1}), ("named", {"Datacenters": ["nowhere", "dc2"]}), ("none", {})):
        made = here.request("POST", "/v1/query", {"Name": name, "Service": {"Service": "web", "Failover": failover}})
        assert made.status == 200, made.text
    for name in ("nearest", "named"):
        found = here.get(f"/v1/query/{name}/execute").json()
        assert (found["Datacenter"], found["Failovers"]) == ("dc2", 1)
        assert [row["Node"]["Node"] for row in found["Nodes"]] == ["n"]
    found = here.get("/v1/query/none/execute").json()
    assert (found["Datacenter"], found["Failovers"], found["Nodes"]) == ("dc1", 0, [])


def test_names_lead_to_another_datacenter_by_its_wan_addresses(agents):
    ports = ports_of_its_own()
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.servers.append(agents("-node=dc1-s1", port=ports["http"], config={"ports": ports, "translate_wan_addrs": True}))
    other.server("-retry-join-wan=" + wan_address(one.servers[0]))
    here, there = one.servers[0], other.servers[0]
    wait_for(lambda: datacenters(here) == ["dc1", "dc2"], what="both datacenters")
    there.put(
        "/v1/catalog/register",
        {"Node": "n", "Address": "10.0.0.1", "TaggedAddresses": {"wan": "198.51.100.7"}, "Service": {"Service": "web", "Port": 80}},
    )
    shown = here.get("/v1/health/service/web?dc=dc2")
    assert shown.json()[0]["Node"]["Address"] == "198.51.100.7"
    assert shown.headers["x-consul-translate-addresses"] == "true"
    assert there.get("/v1/health/service/web").json()[0]["Node"]["Address"] == "10.0.0.1"

    def look_up(name):
        done = subprocess.run(
            ["dig", "@127.0.0.1", "-p", str(ports["dns"]), "+tries=1", "+time=5", name], capture_output=True, text=True, check=False
        ).stdout
        return re.search(r"status: (\w+)", done).group(1), re.findall(r"^\S+\s+\d+\s+IN\s+A\s+(\S+)", done, re.M)

    for name in ("web.service.dc2.consul", "n.node.dc2.consul"):
        assert look_up(name) == ("NOERROR", ["198.51.100.7"])
    assert look_up("web.service.dc1.consul")[0] == look_up("web.service.dc3.consul")[0] == "NXDOMAIN"


@pytest.mark.parametrize("key", ["failover", "answered-elsewhere"])
def test_a_service_that_says_so_is_answered_by_the_nearest_datacenter(agents, key):
    ports = ports_of_its_own()
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.server(config={"ports": ports})
    other.server("-retry-join-wan=" + wan_address(one.servers[0]))
    here, there = one.servers[0], other.servers[0]
    client = one.client()
    wait_for(lambda: datacenters(here) == ["dc1", "dc2"], what="both datacenters")

    def register(agent, address, status, name="web", **meta):
        check = {"Name": f"{name} lives", "Status": status, "ServiceID": name}
        row = {"Node": "n", "Address": address, "Service": {"Service": name, "Port": 80, "Meta": meta}, "Check": check}
        assert agent.put("/v1/catalog/register", row).text == "true"

    def found(agent, query="?passing", name="web"):
        return [row["Node"]["Address"] for row in agent.get(f"/v1/health/service/{name}{query}").json()]

    def looked_up(name):
        told = subprocess.run(["dig", "@127.0.0.1", "-p", str(ports["dns"]), "+short", name], capture_output=True, text=True, check=False)
        return told.stdout.split()

    register(there, "10.0.0.2", "passing")
    register(there, "10.0.0.2", "passing", name="db")
    register(here, "10.0.0.1", "critical", name="db")
    register(here, "10.0.0.1", "passing", **{key: "nearest"})
    assert found(here) == found(client) == ["10.0.0.1"]
    register(here, "10.0.0.1", "critical", **{key: "nearest"})
    for asked in (here, client):
        assert found(asked) == ["10.0.0.2"]
        assert found(asked, "?passing&dc=dc1") == found(asked, name="db") == []
        assert found(asked, "") == ["10.0.0.1"]
    assert looked_up("web.service.consul") == ["10.0.0.2"]
    assert looked_up("web.service.dc1.consul") == looked_up("db.service.consul") == []
    here.put("/v1/catalog/deregister", {"Node": "n"})
    assert found(here) == ["10.0.0.2"], "the service's word stays when its last instance goes"
    index = here.get("/v1/health/service/web?passing").headers["x-consul-index"]
    answers = []
    waiting = threading.Thread(target=lambda: answers.append(found(here, f"?passing&index={index}&wait=60s")))
    waiting.start()
    register(here, "10.0.0.1", "passing", **{key: "dc3, dc2"})
    waiting.join(20)
    assert answers == [["10.0.0.1"]]

    # An application's own use of the word.
    for meta in ({"failover": "true"}, {"failover": "false"}, {"failover": "dc2", "answered-elsewhere": ""}):
        register(here, "10.0.0.1", "critical", **meta)
        response = here.get("/v1/health/service/web?passing")
        assert response.json() == [] and "x-troupe-failover-failed" not in response.headers
    register(here, "10.0.0.1", "critical", **{"failover": "primary", "answered-elsewhere": "dc2"})
    assert found(here) == ["10.0.0.2"]


def test_a_gossip_key_goes_to_every_datacenter(agents):
    first, second = "BwcHBwcHBwcHBwcHBwcHBw==", "CQkJCQkJCQkJCQkJCQkJCQ=="
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.server("-encrypt=" + first)
    other.server("-encrypt=" + first, "-retry-join-wan=" + wan_address(one.servers[0]))
    here = one.servers[0]
    wait_for(lambda: len(datacenters(here)) == 2, what="both datacenters")
    assert here.request("POST", "/v1/operator/keyring", {"Key": second}).status == 200
    pools = here.get("/v1/operator/keyring").json()
    assert [(pool["WAN"], pool["Datacenter"]) for pool in pools] == [(True, "dc1"), (False, "dc1"), (False, "dc2")]
    assert all(set(pool["Keys"]) == {first, second} for pool in pools), pools
    near = here.get("/v1/operator/keyring?local-only=true").json()
    assert [pool["Datacenter"] for pool in near] == ["dc1"]


def test_keys_are_copied_one_way_and_their_copies_never_back(agents):
    one, other = site(agents, "dc1"), site(agents, "dc2")
    one.server(
        config={
            "ports": ports_of_its_own(),
            "replicate": [{"datacenter": "dc2", "prefix": "shared/"}, {"datacenter": "dc2", "prefix": "shared/", "direction": "to"}],
        }
    )
    other.server("-retry-join-wan=" + wan_address(one.servers[0]))
    here, there = one.servers[0], other.servers[0]

    def keys(agent):
        listed = agent.get("/v1/kv/shared/?keys")
        return listed.json() if listed.status == 200 else []

    there.put("/v1/kv/shared/far", "1")
    there.put("/v1/kv/elsewhere", "1")
    here.put("/v1/kv/shared/near", "1")
    wait_for(lambda: set(keys(here)) == set(keys(there)) == {"shared/far", "shared/near"}, seconds=20, what="both copies")
    assert here.get("/v1/kv/elsewhere").status == 404
    there.put("/v1/kv/shared/far", "2")
    wait_for(lambda: here.get("/v1/kv/shared/far?raw").text == "2", what="the change")
    # Written here it is no copy any more.
    here.put("/v1/kv/shared/far", "mine")
    there.put("/v1/kv/shared/far", "3")
    there.put("/v1/kv/shared/next", "1")
    wait_for(lambda: "shared/next" in keys(here), what="the next one")
    assert here.get("/v1/kv/shared/far?raw").text == "mine"
    here.kill()
    there.request("DELETE", "/v1/kv/shared/next")
    there.put("/v1/kv/shared/last", "1")
    here.start()
    wait_for(lambda: set(keys(here)) == {"shared/far", "shared/near", "shared/last"}, seconds=30, what="what it missed")
    assert here.get("/v1/kv/shared/near?raw").text == there.get("/v1/kv/shared/near?raw").text == "1"


def test_ten_datacenters_know_and_reach_each_other(agents):
    sites = [site(agents, f"dc{n}") for n in range(10)]
    sites[0].server()
    for each in sites[1:]:
        each.server("-retry-join-wan=" + wan_address(sites[0].servers[0]))
    names = {each.name for each in sites}
    for each in sites:
        wait_for(lambda each=each: set(datacenters(each.servers[0])) == names, seconds=30, what="all ten")
        assert datacenters(each.servers[0])[0] == each.name, "its own is the nearest"
        assert each.servers[0].put("/v1/kv/k", each.name).text == "true"
    for other in sites:
        assert sites[5].servers[0].get(f"/v1/kv/k?raw&dc={other.name}").text == other.name
