"""Each route's body limit, and requests that are too much work for an I/O thread."""

import concurrent.futures
import contextlib
import gzip
import http.client
import json
import os
import pathlib
import random
import select
import socket
import urllib.parse

import pytest

from support.agent import agent as start_agent
from support.agent import wait_for
from support.limits import counting, observed_agent, reached
from support.ports import ready_sockets
from support.sanitizers import LONG_DEADLINE

MIB = 1 << 20
LIMITS = [
    ("PUT", "/v1/kv/a", MIB // 2),
    ("PUT", "/v1/txn", MIB // 2),
    ("PUT", "/v1/kv-apply?prefix=a/", 16 * MIB),
    ("PUT", "/v1/config", 16 * MIB),
    ("PUT", "/v1/acl/policy", 16 * MIB),
    ("PUT", "/v1/catalog/register", 16 * MIB),
    ("PUT", "/v1/agent/service/register", 16 * MIB),
    ("PUT", "/v1/agent/check/register", 16 * MIB),
    ("PUT", "/v1/agent/check/update/a", 64 * MIB),
    ("POST", "/v1/acl/login", MIB),
    ("POST", "/v1/discovery-chain/a", MIB),
    ("POST", "/v1/agent/connect/authorize", MIB),
    ("GET", "/v1/config/a", MIB),
]


@pytest.fixture(scope="module")
def server():
    running = start_agent(config=LONG_DEADLINE)
    yield running
    running.close()


def connect(server, head):
    client = socket.create_connection(("127.0.0.1", server.port), timeout=60)
    client.sendall(f"{head}\r\nHost: a\r\n\r\n".encode())
    return client


def response_of(client):
    response = http.client.HTTPResponse(client)
    response.begin()
    return response.status, response.read().decode()


@pytest.mark.parametrize(("method", "path", "limit"), LIMITS)
def test_a_declared_length_is_refused_before_the_body_is_sent(server, method, path, limit):
    with connect(server, f"{method} {path} HTTP/1.1\r\nContent-Length: {limit}\r\nExpect: 100-continue") as client:
        assert client.recv(12) == b"HTTP/1.1 100"
    with connect(server, f"{method} {path} HTTP/1.1\r\nContent-Length: {limit + 1}") as client:
        status, text = response_of(client)
    assert status == 413
    assert text.startswith(f"Request body({limit + 1} bytes) too large, max size: {limit} bytes.")


@pytest.mark.parametrize(("method", "path", "limit"), [LIMITS[0], LIMITS[2], LIMITS[8]])
def test_a_chunked_body_is_refused_before_its_end(server, method, path, limit):
    with connect(server, f"{method} {path} HTTP/1.1\r\nTransfer-Encoding: chunked") as client:
        client.sendall(b"%x\r\n%s\r\n1\r\n \r\n" % (limit, b" " * limit))
        assert response_of(client)[0] == 413


@pytest.mark.parametrize("start", [b"1;", b"0\r\nTrailer: "])
def test_chunk_extensions_and_trailers_are_bounded(server, start):
    with connect(server, "PUT /v1/kv/a HTTP/1.1\r\nTransfer-Encoding: chunked") as client:
        client.sendall(start + b"x" * 2 * MIB)
        assert response_of(client)[0] == 400


def test_too_many_values_are_refused_unparsed_and_commas_in_strings_are_none(server):
    for path, limit in (("/v1/catalog/register", MIB), ("/v1/config", MIB // 4)):
        refused = server.put(path, '{"Name":"\\"","Tags":[' + '"a",' * limit)
        assert (refused.status, refused.text) == (413, f"Request body too large: it has more than {limit} JSON values.")
    check = {"Name": "c", "Notes": '",' * (MIB + 1)}
    assert server.put("/v1/catalog/register", {"Node": "commas", "Address": "10.0.0.1", "Check": check}).status == 200


def test_what_fits_a_log_entry_is_stored_and_more_is_refused(server):
    def register(notes):
        return server.put("/v1/catalog/register", {"Node": "large", "Address": "10.0.0.1", "Check": {"Name": "c", "Notes": notes}})

    notes = "é" * (2 * MIB - 1000)  # three times as long in JSON
    assert register(notes).status == 200
    read = server.get("/v1/health/node/large", headers={"Accept-Encoding": "gzip"})
    assert json.loads(gzip.decompress(read.body))[0]["Notes"] == notes
    refused = register("x" * 4 * MIB)
    assert (refused.status, refused.text) == (413, "the command exceeds the maximum Raft log entry size")


def test_long_check_output_is_still_truncated(server):
    assert server.put("/v1/agent/check/register", {"Name": "ttl", "TTL": "1h"}).status == 200
    assert server.put("/v1/agent/check/update/ttl", {"Status": "passing", "Output": "x" * 17 * MIB}).status == 200
    assert f"of {17 * MIB} bytes" in server.get("/v1/agent/checks").json()["ttl"]["Output"]


def test_a_client_may_hang_up_while_its_body_is_parsed(server):
    body = json.dumps({"Kind": "service-resolver", "Name": "gone", "Failover": {"*": {"Datacenters": ["dc" * 10] * 10_000}}})
    for _ in range(3):
        with connect(server, f"PUT /v1/config HTTP/1.1\r\nContent-Length: {len(body)}") as client:
            client.sendall(body.encode())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
    assert server.put("/v1/config", body).status == 200


def test_a_large_transaction_is_a_read_or_a_write_like_a_small_one(server):
    def run(verb):
        return server.put("/v1/txn", json.dumps([{"KV": {"Verb": verb, "Key": "large"}}]).ljust(200_000))

    written, read = run("set"), run("get")
    assert written.json()["Results"] == read.json()["Results"]
    assert ["x-consul-knownleader" in each.headers for each in (written, read)] == [False, True]


def test_bodies_share_a_budget_that_stalled_uploads_do_not_keep():
    def large():
        return made.put("/v1/session/create", "{}".ljust(15 * MIB))

    with observed_agent() as made, contextlib.ExitStack() as open_ones:
        head = f"PUT /v1/agent/check/update/a HTTP/1.1\r\nContent-Length: {64 * MIB}"
        uploads = [open_ones.enter_context(connect(made, head)) for _ in range(4)]
        assert large().status == 200, "announced bytes do not count"
        # Four of these exceed what large bodies may hold, and three leave no room for another.
        for upload in uploads:
            upload.sendall(bytes(60 * MIB))
        assert ready_sockets(uploads, select.POLLIN, 30)
        assert made.put("/v1/kv/ordinary", bytes(MIB // 2)).status == 200
        wait_for(lambda: large().status == 200 and len(ready_sockets(uploads, select.POLLIN, 0)) > 1, seconds=30, every=0.5)
        for upload in ready_sockets(uploads, select.POLLIN, 0):
            response = http.client.HTTPResponse(upload)
            response.begin()
            assert (response.status, response.getheader("Retry-After")) == (503, "1")
        assert reached(made)["buffered_bodies_bytes_max"] >= 2


def filtered(path, expression):
    return f"{path}?filter={urllib.parse.quote(expression)}"


def test_regular_expressions_are_bounded_together(server):
    large = "Node matches `" + "[a-y]{1000}" * 20 + "`"
    assert server.get(filtered("/v1/catalog/nodes", large)).json() == []
    refused = server.get(filtered("/v1/catalog/nodes", " or ".join([large] * 64)))
    assert refused.text.endswith("the regular expressions are too large together")


def test_a_costly_filter_blocks_and_wakes_like_any_other(server):
    path = filtered("/v1/catalog/nodes", "Node matches `^costly[a-z]{0,900}$`")

    def watch(response):
        """The first sync of the server's own node may also raise the index."""
        while not response.json():
            index = response.headers["x-consul-index"]
            response = server.get(f"{path}&index={index}")
            assert int(response.headers["x-consul-index"]) > int(index)
        return response.json()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        woken = pool.submit(watch, server.get(path))
        server.put("/v1/catalog/register", {"Node": "costly", "Address": "10.0.0.1"})
        assert [row["Node"] for row in woken.result()] == ["costly"]


def test_a_slow_filter_stops_at_its_deadline_and_when_its_client_is_gone():
    def cpu_seconds():
        fields = pathlib.Path(f"/proc/{made.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def wait_until_idle():
        samples = []
        wait_for(
            lambda: samples.append(cpu_seconds()) or (len(samples) > 5 and samples[-1] - samples[-6] < 0.03),
            seconds=30,
            every=0.1,
            what="an idle agent",
        )

    # Each of the 40 expressions is too much for RE2's DFA, and 300 rows take minutes.
    slow = " or ".join(f"Notes matches `a[ab]{{{900 + n}}}c`" for n in range(40))
    notes = "".join(random.Random(1).choices("ab", k=4000))
    checks = [{"id": f"c{n}", "name": "c", "notes": notes, "ttl": "1h"} for n in range(300)]
    with observed_agent(checks=checks, performance={"rpc_hold_timeout": "5s"}) as made:
        wait_for(lambda: len(made.get("/v1/health/state/any").json()) > len(checks), seconds=30)
        path = filtered("/v1/health/state/any", slow)
        with counting(made) as limits:
            before = cpu_seconds()
            with connect(made, f"GET {path} HTTP/1.1"):
                wait_for(lambda: cpu_seconds() > before + 0.2, what="the filter's work")
            wait_until_idle()
        assert "filter_timeout" not in limits
        with concurrent.futures.ThreadPoolExecutor() as pool:
            responses = list(pool.map(made.get, [path, filtered("/v1/agent/checks", slow)]))
        assert [each.status for each in responses] == [500, 500]
        wait_for(lambda: reached(made)["filter_timeout"] == 2, what="both counts")
        wait_until_idle()
        assert len(made.get(filtered("/v1/agent/checks", "Name == c")).json()) == len(checks)


def test_a_filter_timeout_is_counted_even_if_the_request_times_out_first():
    # A single match cannot be interrupted, and these take longer than the margin between the two deadlines.
    slow = " or ".join(f"Notes matches `a[ab]{{{900 + n}}}c`" for n in range(40))
    notes = "".join(random.Random(1).choices("ab", k=150_000))
    checks = [{"id": f"c{n}", "name": "c", "notes": notes, "ttl": "1h"} for n in range(20)]
    with observed_agent(checks=checks, performance={"rpc_hold_timeout": "5s"}) as made:
        wait_for(lambda: len(made.get("/v1/health/state/any").json()) > len(checks), seconds=30)
        assert made.get(filtered("/v1/health/state/any", slow)).status == 500
        wait_for(lambda: reached(made).get("filter_timeout") == 1, seconds=60, what="the count")
