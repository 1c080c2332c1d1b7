"""Memory stays where it was: under blocking queries that their askers give up, and under an even load for hours."""
import concurrent.futures
import os
import socket
import time

import pytest

from support.agent import wait_for
from support.usage import anonymous_bytes, descriptors

pytestmark = pytest.mark.no_sanitizer("measures memory")

GIVEN_UP = ["/v1/kv/a?index={}", "/v1/kv/dir?recurse&index={}", "/v1/health/service/web?index={}", "/v1/catalog/nodes?index={}",
            "/v1/health/service/web?cached&index={}", "/v1/event/list?index={}", "/v1/agent/service/web?hash={}", "/v1/session/list?index={}"]
AT_ONCE = 50
BATCH = 200
QUERIES = 10_000
BYTES_EACH_MAX = 100
BURST_BYTES = 150_000_000

# 21600000 is what 600 a second make in ten hours.
EVEN_LOAD = int(os.environ.get("EVEN_LOAD_REQUESTS", "0"))
ASKED = ["/v1/kv/a", "/v1/health/service/web", "/v1/catalog/services", "/v1/status/leader", "/v1/kv/?keys", "/v1/health/state/any"]
ASKERS = 32
ANSWERED = 19  # then one more that is given up
MEGABYTES_MORE = 5


def text_of(line, body=""):
    return f"{line} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


class impatient:
    """Opens a connection for each query and closes it without an answer, some at once."""

    def __init__(self, agent):
        self.agent, self.waiting = agent, []
        self.descriptors = descriptors(agent.process.pid) + 5
        self.hash = agent.get("/v1/agent/service/web").json()["ContentHash"]

    def ask(self, path):
        asking = socket.create_connection(("127.0.0.1", self.agent.port), 30)
        asking.sendall(text_of("GET " + path.format(self.hash if "hash" in path else 1 << 40)))
        self.waiting.append(asking)
        if len(self.waiting) > AT_ONCE:
            self.waiting.pop(0).close()

    def close_all(self):
        while self.waiting:
            self.waiting.pop().close()

    def give_up(self):
        self.close_all()
        wait_for(lambda: descriptors(self.agent.process.pid) <= self.descriptors, seconds=30, what="the end of the last connection")


@pytest.fixture(params=["server", "client"])
def agent(agents, request):
    limits = "-hcl=limits { http_max_conns_per_client = 10000 }"
    asked = server = agents(limits)
    if request.param == "client":
        asked = agents("-node=c1", limits, f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    assert asked.put("/v1/agent/service/register", {"Name": "web", "Port": 80}).status == 200
    assert asked.put("/v1/kv/a", "0").text == "true"
    wait_for(lambda: asked.get("/v1/health/service/web").json(), what="the service")
    return asked


@pytest.mark.long
def test_nothing_is_left_of_a_query_that_was_given_up(agent):
    asker = impatient(agent)

    def ask_all(queries):
        for n in range(queries):
            asker.ask(GIVEN_UP[n % len(GIVEN_UP)])
            # The agent keeps about 2.5 kB for each query of its highest backlog, so that must not depend on the machine's load.
            if n % BATCH == BATCH - 1:
                assert agent.get("/v1/kv/a").status == 200
                asker.give_up()
        return anonymous_bytes(agent.process.pid)

    # So many connections at once cost something once.
    before = ask_all(QUERIES)
    after = ask_all(QUERIES)
    assert after - before < QUERIES * BYTES_EACH_MAX


def test_memory_of_a_burst_goes_back_to_the_system(agents):
    agent = agents()
    for n in range(100):
        assert agent.put(f"/v1/kv/b/{n}", "x" * 200_000).text == "true"
    before = anonymous_bytes(agent.process.pid)
    asking = [socket.create_connection(("127.0.0.1", agent.port), 30) for _ in range(20)]
    for each in asking:
        each.sendall(text_of("GET /v1/kv/b/?recurse"))
    # Nobody reads yet, so the answers stand in the agent.
    wait_for(lambda: anonymous_bytes(agent.process.pid) > before + BURST_BYTES, seconds=30, what="the answers")
    for each in asking:
        each.close()
    wait_for(lambda: anonymous_bytes(agent.process.pid) < before + BURST_BYTES / 10, seconds=30, what="the memory")


def ask_evenly(agent, requests):
    """One connection that is answered always, in pieces of 19 requests, and one that gives up after each piece."""
    asker = impatient(agent)
    with socket.create_connection(("127.0.0.1", agent.port), 30) as steady:
        least = 1  # bytes of all answers to a piece: to wake up for each of them would be most of the work
        for n in range(requests // (ANSWERED + 1)):
            lines = b"".join(text_of("GET " + ASKED[(n + i) % len(ASKED)]) for i in range(ANSWERED - 1))
            steady.sendall(lines + text_of("PUT /v1/kv/a", str(n)))
            got = b""
            steady.setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, least)
            while got.count(b"HTTP/1.1 200 OK\r\n") < ANSWERED or not got.endswith(b"true"):
                got += steady.recv(1 << 18)
                assert b"HTTP/1.1 5" not in got, got[-500:]
                steady.setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 1)
            least = len(got) - 100
            asker.ask(GIVEN_UP[n % len(GIVEN_UP)])
    return asker


@pytest.mark.skipif(not EVEN_LOAD, reason="takes hours: set EVEN_LOAD_REQUESTS=21600000 and run it with pytest")
def test_an_even_load_leaves_memory_where_it_was(agent):
    def go_on(requests):
        with concurrent.futures.ThreadPoolExecutor(ASKERS) as askers:
            for asker in list(askers.map(lambda _: ask_evenly(agent, requests // ASKERS), range(ASKERS))):
                asker.close_all()
        wait_for(lambda: descriptors(agent.process.pid) <= at_rest, seconds=30, what="the end of the last connection")
        return anonymous_bytes(agent.process.pid) / (1 << 20)

    at_rest = descriptors(agent.process.pid) + 5
    began = time.monotonic()
    before = go_on(EVEN_LOAD // 60)
    after = go_on(EVEN_LOAD)
    print(f"{EVEN_LOAD} requests in {time.monotonic() - began:.0f} s: {before:.1f} MB before, {after:.1f} MB after")
    assert after < before + MEGABYTES_MORE
