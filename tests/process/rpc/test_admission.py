"""Admission without overload: bursts, requests that wait for a leader, and writes whose client is gone."""

import contextlib
import http.client
import os
import re

import pytest

from support.agent import wait_for
from support.certificates import authority
from support.http2_client import END_HEADERS, ApiClient
from support.ports import free_port, ports_of_its_own
from support.sites import site

CONFIG = {
    "telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True},
    "limits": {"http_max_conns_per_client": 1000},
    "performance": {"rpc_hold_timeout": "60s"},
}
THREADS = min(os.cpu_count(), 8)


def metric(agent, name):
    return float(re.search(rf"^consul_admission_{name} (\S+)$", agent.get("/v1/agent/metrics?format=prometheus").text, re.M)[1])


@pytest.fixture
def connect():
    with contextlib.ExitStack() as stack:
        yield lambda agent: stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", agent.port, timeout=90)))


@pytest.mark.alone  # all must be written in the 5 s for which a request waits
def test_a_burst_of_large_values_waits(agents, connect):
    here = site(agents, "dc1")
    for agent in (here.server(config=CONFIG), here.client(config=CONFIG)):
        writes = [connect(agent) for _ in range(64)]
        for each in writes:
            each.request("PUT", "/v1/kv/large", b"v" * 499_999, {"Content-Length": "500000"})
        for each in writes:
            each.send(b"v")
        assert {each.getresponse().status for each in writes} == {200}


def test_requests_that_wait_for_a_leader_delay_no_others_and_are_not_shed(agents, connect):
    here = site(agents, "dc1")
    first, second = (here.server(expect=2, wait=False, config=CONFIG) for _ in range(2))
    client = here.client(config=CONFIG, wait=False)
    service = {"Node": "far", "Address": "127.0.0.9", "Service": {"Service": "large", "Tags": ["t" * 48_000]}}
    wait_for(lambda: client.put("/v1/catalog/register", service).status == 200, 60, what="the registration")
    path = "/v1/health/service/large"
    for query in ["?stale", "?consistent", "?cached"] * 2 * THREADS:  # so that every thread knows them to be large
        assert client.get(path + query).status == 200
    second.kill()
    held = [connect(client) for _ in range(300)]  # more than the window of an RPC connection, too
    for each in held:
        each.request("GET", path + "?consistent")
    for other in (path + "?stale", path + "?cached", "/v1/catalog/nodes?stale", "/v1/agent/self"):
        assert client.get(other).status == 200, other
    wait_for(lambda: not first.has_leader() and metric(client, "waiting") == 0, 30, what="all to wait for a leader")
    assert client.get(path + "?stale").status == 200
    second.start(wait=False)
    assert {each.getresponse().status for each in held} == {200}
    assert metric(client, "shed") == metric(first, "shed") == 0


def test_canceled_writes_count_until_they_end(agents, tmp_path):
    ca = authority(tmp_path)
    here = site(agents, "dc1")
    ports = {**ports_of_its_own(), "https": free_port()}
    first = here.server(expect=2, wait=False, config={**CONFIG, "ports": ports, "tls": {"https": ca.sign()}})
    wait_for(lambda: first.get("/v1/status/leader").status == 200, what="the HTTP listener")
    value = b"v" * 60_000
    with ApiClient(ports["https"], ca.file) as client:
        for n in range(200):
            stream = client.start("PUT", f"/v1/kv/canceled/{n}", {"content-length": str(len(value))}, END_HEADERS)
            client.send_body(stream, value)
            assert client.call("GET", "/v1/agent/version").status == 200
            client.cancel(stream)
        here.server(expect=2, config=CONFIG)
        wait_for(lambda: client.call("PUT", "/v1/kv/later", value).status == 200, 30, what="a write on the same connection")
    assert 0 < len(first.get("/v1/kv/canceled/?keys").json()) <= (4 << 20) // len(value) + 1
