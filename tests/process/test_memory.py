"""Memory is released after abandoned blocking queries and after a burst. tests/soak has the long run."""
import socket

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

    def give_up(self):
        while self.waiting:
            self.waiting.pop().close()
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
