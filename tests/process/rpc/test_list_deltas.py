"""Large lists travel between nodes as deltas, and arrive as the server would serve them."""

import contextlib
import http.client
import itertools
import random
import re

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.command import looked_up
from support.ports import ports_of_its_own
from support.sites import site, wan_address

CONFIG = {"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
HEALTH = "/v1/health/service/web?"
INSTANCES = 120  # enough for workers to encode and decode the whole list
ROW_BYTES_MAX = 2000
PORTS = itertools.count(10000)


def metric(agent, name):
    found = re.search(rf"^consul_{re.escape(name)} (\S+)$", ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text, re.M)
    return float(found[1]) if found else 0


def sent(servers, form, unit=""):
    return sum(metric(server, f'rpc_lists_sent{unit}{{form="{form}"}}') for server in servers)


@contextlib.contextmanager
def only_deltas(*servers):
    full, deltas, size = sent(servers, "full"), sent(servers, "delta"), sent(servers, "delta", "_bytes")
    yield
    assert sent(servers, "full") == full
    assert 0 < sent(servers, "delta", "_bytes") - size < ROW_BYTES_MAX * (sent(servers, "delta") - deltas)


def instance(number, port):
    meta = {key: random.Random(f"{key}{number}").randbytes(200).hex() for key in "abc"}
    service = {"ID": f"web{number}", "Service": "web", "Address": f"10.1.0.{number}", "Port": port, "Meta": meta}
    return {"Service": {"Verb": "set", "Node": f"m{number % 2}", "Service": service}}


def populate(server):
    nodes = [{"Node": {"Verb": "set", "Node": {"Node": f"m{n}", "Address": "10.0.0.1"}}} for n in range(2)]
    assert ask(server, "PUT", "/v1/txn", ROOT, nodes + [instance(n, 80) for n in range(INSTANCES)]).status == 200


def change(server, number=50):
    port = next(PORTS)
    assert ask(server, "PUT", "/v1/txn", ROOT, [instance(number, port)]).status == 200
    return port


class Watcher:
    """One connection, and so one I/O thread of the agent."""

    def __init__(self, agent, path, token=ROOT):
        self.connection = http.client.HTTPConnection("127.0.0.1", agent.port, timeout=30)
        self.path, self.token, self.index = path, token, 0

    def send(self, blocks=True):
        self.connection.request("GET", self.path + (f"&index={self.index}" if blocks else ""), headers={"X-Consul-Token": self.token})
        return self

    def body(self):
        response = self.connection.getresponse()
        self.index = response.getheader("X-Consul-Index")
        return response.read()

    def expect(self, server):
        assert self.body() == ask(server, "GET", self.path.replace("cached", ""), self.token).body, self.path


def expect_deltas(server, agent, path):
    watcher = Watcher(agent, path)
    watcher.send().expect(server)
    with only_deltas(server):
        watcher.send()
        change(server)
        watcher.expect(server)
        assert server.put("/v1/catalog/deregister", {"Node": "m0", "ServiceID": "web50"}).status == 200
        watcher.send().expect(server)
        change(server)
        watcher.send(blocks="cached" in path).expect(server)


def test_client_agents_and_other_datacenters_receive_deltas(agents):
    here, there = site(agents, "dc1"), site(agents, "dc2")
    server = here.server(config=CONFIG)
    client = here.client(config={"ports": ports_of_its_own(), "dns_config": {"use_cache": True}})
    remote = there.server("-retry-join-wan=" + wan_address(server))
    remote_client = there.client()
    wait_for(lambda: remote_client.get("/v1/catalog/nodes?dc=dc1").status == 200, what="the route")
    wait_for(lambda: len(server.get("/v1/catalog/datacenters").json()) == 2, what="both datacenters")
    populate(server)
    for path in HEALTH, "/v1/catalog/service/web?", HEALTH + "cached&passing":
        for agent in client, remote, remote_client:
            expect_deltas(server, agent, path if agent is client else path + "&dc=dc1")

    def has_port(port):
        return any(f" {port} " in record for record in looked_up(client, "web.service.consul", "SRV", "+tcp"))

    stream = Watcher(client, HEALTH + "stream").send(blocks=False).connection.getresponse()
    assert any(b"web50" in line for line in stream)
    assert has_port(80)
    with only_deltas(server):
        port = change(server)
        assert any(b'"Port":%d' % port in line for line in stream)
        wait_for(lambda: has_port(port), what="the new port in DNS")


def test_a_watch_receives_deltas_from_the_next_server(agents):
    here = site(agents, "dc1")
    servers = [here.server(expect=3, wait=False, config=CONFIG) for _ in range(3)]
    for each in servers:
        each.wait_for_leader()
    client = here.client()
    populate(client)
    wait_for(lambda: all(len(each.get(HEALTH + "stale").json()) == INSTANCES for each in servers), what="replication")
    watcher = Watcher(client, HEALTH)
    watcher.send().expect(servers[0])
    [first] = [each for each in servers if sent([each], "full")]
    servers.remove(first)
    first.kill()
    wait_for(lambda: client.put("/v1/kv/a", "").status == 200, seconds=30, what="a leader")
    with only_deltas(*servers):
        watcher.send(blocks=False).expect(servers[0])
        watcher.send()
        change(servers[0])
        watcher.expect(servers[0])


@pytest.mark.safety
def test_no_row_outlasts_its_permission(agents):
    here = site(agents, "dc1")
    server, client = (start(config={**CONFIG, **DENY}) for start in (here.server, here.client))
    populate(server)
    rules = 'service "web" { policy = "read" } node_prefix "%s" { policy = "read" }'
    for path in HEALTH, HEALTH + "cached":
        token = token_for(server, rules % "m")
        watcher, manager = Watcher(client, path, token["SecretID"]), Watcher(client, path)
        manager.connection = watcher.connection
        for nodes, count in ("m", INSTANCES), ("m0", INSTANCES // 2), ("m", INSTANCES):
            policy = token["Policies"][0]
            assert ask(server, "PUT", f"/v1/acl/policy/{policy['ID']}", ROOT, {**policy, "Rules": rules % nodes}).status == 200
            wait_for(lambda w=watcher, n=count: w.send(blocks=False).body().count(b'"Checks"') == n, what="the new permissions")
            manager.send(blocks=False).expect(server)
            with only_deltas(server):
                change(server)
                watcher.send().expect(server)
                manager.send().expect(server)
        assert ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT).status == 200
        wait_for(lambda w=watcher: b"ACL not found" in w.send(blocks=False).body(), what="the refusal")
    assert metric(client, "rpc_lists_refetched") == 0


@pytest.mark.safety
def test_a_client_applies_its_own_default_policy_to_a_cached_list(agents):
    here = site(agents, "dc1")
    server = here.server(config={**CONFIG, "acl": {**DENY["acl"], "default_policy": "allow"}})
    client = here.client(config=DENY)
    populate(server)
    token = token_for(server, 'service "web" { policy = "read" } node "m0" { policy = "read" }')["SecretID"]
    for path in HEALTH, "/v1/catalog/service/web?":
        for secret, count in [(ROOT, INSTANCES), (token, INSTANCES // 2), (None, 0)] * 2:
            response = ask(client, "GET", path + "cached", secret)
            assert len(response.json()) == count
            assert ("x-consul-results-filtered-by-acls" in response.headers) == (secret == token)
    assert sent([server], "full") == 6
