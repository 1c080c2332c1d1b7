"""A client that gives up leaves nothing behind, whether its request is queued or under way."""

import contextlib
import gzip
import http.client
import pathlib
import random
import re
import signal
import socket
import struct

import pytest

from support.agent import wait_for
from support.recovery import current_index
from support.sites import site

CONFIG = {"limits": {"http_max_conns_per_client": 2000}, "telemetry": {"prometheus_retention_time": "60s", "disable_hostname": True}}
# Far more than the I/O threads admit in one turn.
BURST = 600
# The agents' own actors make blocking queries too.
OWN_QUERIES_MAX = 20
STATE_BYTES = 20_000_000
WATCH = "/v1/kv/{}?index={}"


def holds_no_abandoned_query(server):
    metrics = dict(re.findall(r"^consul_(\w+) (\S+)$", server.get("/v1/agent/metrics?format=prometheus").text, re.M))
    return float(metrics["admission_waiting"]) == 0 and float(metrics["rpc_queries_blocking"]) <= OWN_QUERIES_MAX


def temporary_files(server):
    names = {}
    for each in pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # closed since the listing
            names[each] = each.readlink().name
    return [each for each, name in names.items() if name.endswith("(deleted)") and not name.startswith("lock.mdb")]


@contextlib.contextmanager
def paused(agent):
    """What is sent meanwhile reaches the agent all at once."""
    agent.pause()
    try:
        yield
    finally:
        agent.process.send_signal(signal.SIGCONT)


@pytest.fixture
def send_get():
    with contextlib.ExitStack() as connections:

        def send(agent, path):
            connection = connections.enter_context(socket.create_connection(("127.0.0.1", agent.port), 30))
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
            return connection

        yield send


def half_close(connection):
    """To the agent this looks like a close, but the test can still read."""
    connection.shutdown(socket.SHUT_WR)
    return connection


def response_on(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response


def is_closed_by_the_agent(connection):
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    return True


@pytest.mark.parametrize("path", [WATCH, "/v1/agent/monitor?loglevel=error"], ids=["blocking query", "stream"])
def test_the_agent_closes_connections_that_were_abandoned_in_its_queue(agents, send_get, path):
    server = agents(config=CONFIG)
    index = current_index(server)
    with paused(server):
        abandoned = [half_close(send_get(server, path.format(number, index))) for number in range(BURST)]
    assert all(map(is_closed_by_the_agent, abandoned))
    wait_for(lambda: holds_no_abandoned_query(server), what="the end of the queries")


def test_a_cancellation_reaches_a_query_that_waits_at_the_server(agents, send_get):
    here = site(agents, "dc1")
    server, client = here.server(config=CONFIG), here.client(config=CONFIG)
    wait_for(lambda: client.put("/v1/kv/a", "1").status == 200, what="the client to reach the server")
    kept = send_get(client, "/v1/kv/a?raw&index=" + client.get("/v1/kv/a").headers["x-consul-index"])
    index = current_index(server)
    with paused(server):
        abandoned = [send_get(client, WATCH.format(number, index)) for number in range(BURST)]
        for connection in abandoned:
            half_close(connection)
        assert all(map(is_closed_by_the_agent, abandoned))
    wait_for(lambda: client.get("/v1/kv/a?index=999999&wait=10ms").status == 200, seconds=30, what="a query behind the others")
    wait_for(lambda: holds_no_abandoned_query(server), what="the end of the queries")
    assert client.put("/v1/kv/a", "2").status == 200
    assert response_on(kept).read() == b"2"


def fill(server):
    """With more than the socket buffers hold."""
    for number in range(STATE_BYTES // 500_000):
        assert server.put(f"/v1/kv/{number}", random.Random(number).randbytes(500_000)).status == 200


def test_a_client_that_half_closed_gets_a_whole_snapshot(agents, send_get):
    server = agents()
    fill(server)
    connection = send_get(server, "/v1/snapshot")
    response = response_on(connection)
    half_close(connection)
    assert len(gzip.decompress(response.read())) > STATE_BYTES


@pytest.mark.parametrize("when", ["before the response", "at once", "after a stall"])
def test_an_abandoned_snapshot_is_discarded(agents, send_get, when):
    here = site(agents, "dc1")
    server, client = here.server(), here.client()
    fill(server)
    wait_for(lambda: client.get("/v1/kv/0").status == 200, what="the client to reach the server")
    reserve = temporary_files(server)
    for agent in server, client:
        connection = send_get(agent, "/v1/snapshot")
        wait_for(lambda: temporary_files(server) != reserve, every=0.001, what="the save to begin")
        if when != "before the response":
            connection.recv(1)
        if when == "after a stall":
            assert agent.get("/v1/snapshot").status == 200
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()
        wait_for(lambda: temporary_files(server) == reserve, seconds=30, what="the snapshot to be discarded")
