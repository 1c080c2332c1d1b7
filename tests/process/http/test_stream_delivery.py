"""Server-Sent Events: any value arrives unchanged, no entry is lost, and streams share the work of making events."""

import base64
import os
import re
import uuid

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.events import events


@pytest.fixture(scope="module")
def server():
    config = {"acl": {**DENY["acl"], "default_policy": "allow"}, "telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}
    running = start_agent(config=config)
    wait_for(lambda: ask(running, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    wait_for(lambda: "serfHealth" in running.get("/v1/health/node/n1").text, what="the server's own rows")
    yield running
    running.close()


def next_raw(stream):
    """The next event's type and data, read as the WHATWG standard says: a CR ends a line too."""
    kind, data = "message", []
    while True:
        text = stream.answer.readline().decode(errors="replace")
        assert text, "the stream has ended"
        for line in re.split("\r\n|\r|\n", text)[:-1]:
            name, _, value = line.partition(":")
            if name == "data":
                data.append(value.removeprefix(" "))
            elif name == "event":
                kind = value.removeprefix(" ")
            elif not line and data:
                return kind, "\n".join(data)


def test_any_raw_value_arrives_unchanged(server):
    stream = events(server, "/v1/kv/raw?raw&stream")
    assert stream.answer.headers["X-Accel-Buffering"] == "no"
    assert next_raw(stream) == ("message", "null")
    for value in ("", "one\ntwo", "\n", "a\n\nid: 9999\ndata: forged\n\n", " a", "a\0b", "\ufeffé", "line\n" * 50_000):
        server.put("/v1/kv/raw", value.encode())
        assert next_raw(stream) == ("message", value)
    for value in (b"a\rdata: forged", b"a\r\nb", b"\r", b"\xff\xfe", b"\xc3"):
        server.put("/v1/kv/raw", value)
        assert next_raw(stream) == ("base64", base64.b64encode(value).decode())
    stream.close()


@pytest.mark.parametrize("more", ["", "&limit=5"])
def test_changes_are_json_even_with_raw(server, more):
    server.put("/v1/kv/changed", "[\n\n")
    stream = events(server, f"/v1/kv/changed?raw&stream=changes{more}")
    assert stream.next().data == server.get("/v1/kv/changed").json()
    stream.close()


def test_an_idle_stream_sends_comments(server):
    stream = events(server, "/v1/kv/idle?stream&wait=100ms")
    stream.next()
    assert [stream.line() for _ in range(6)] == [":", ""] * 3
    stream.close()


def register_checks(server, node, count, status):
    checks = [{"CheckID": f"c{number}", "Name": "c", "Status": status, "Notes": "n" * 200} for number in range(count)]
    assert ask(server, "PUT", "/v1/catalog/register", ROOT, {"Node": node, "Address": "10.0.0.1", "Checks": checks}).status == 200


def test_the_timelines_limit_applies_to_the_history_alone(server):
    register_checks(server, "busy", 30, "passing")
    register_checks(server, "busy", 30, "warning")
    path = "/v1/timeline?node=busy&limit=5&stream"
    whole, single = events(server, path), events(server, path + "=changes")
    first = whole.next()
    assert len(first.data) == len(single.next().data) == 5
    for status in ("critical", "passing"):
        register_checks(server, "busy", 30, status)
        entries = whole.next().data
        assert len(entries) == 30
        assert [single.next()[::2] for _ in entries] == [("put", each) for each in entries]
    resumed = events(server, path, after=first.id)
    assert len(resumed.next().data) == 60
    for each in (whole, single, resumed):
        each.close()


def bodies_read(server):
    text = server.get("/v1/agent/metrics?format=prometheus").text
    return float(re.search(r"^\w+_streams_bodies_read (\S+)", text, re.M)[1])


@pytest.mark.safety
@pytest.mark.parametrize("mode", ["stream", "stream=changes"])
def test_streams_share_events_only_with_the_same_permissions(server, mode):
    """The lists are large enough for a worker to read them."""
    nodes = [f"{name}-{uuid.uuid4()}" for name in "ab"]
    for node in nodes:
        register_checks(server, node, 400, "passing")
    tokens = [token_for(server, f'node_prefix "" {{ policy = "deny" }} node "{node}" {{ policy = "read" }}') for node in nodes]
    # Connections go to the I/O threads in turn, of which there is one a core.
    count = 6 * len(os.sched_getaffinity(0))
    groups = [[events(server, f"/v1/health/state/any?{mode}", each["SecretID"]) for _ in range(count)] for each in tokens]

    def rows_of(event):
        return event.data if isinstance(event.data, list) else [event.data]

    for node, group in zip(nodes, groups, strict=True):
        for stream in group:
            assert {row["Node"] for row in rows_of(stream.next())} == {node}
    before = bodies_read(server)
    ops = [{"Check": {"Verb": "set", "Check": {"Node": node, "CheckID": "c0", "Name": "c", "Status": "critical"}}} for node in nodes]
    assert ask(server, "PUT", "/v1/txn", ROOT, ops).status == 200
    for node, group in zip(nodes, groups, strict=True):
        for stream in group:
            rows = rows_of(stream.next())
            assert {row["Node"] for row in rows} == {node}
            assert [row["CheckID"] for row in rows if row["Status"] == "critical"] == ["c0"]
    assert bodies_read(server) - before <= count, "of twice as many streams"

    # Now both have the same permissions, and so the same list. What each had before still differs.
    assert ask(server, "PUT", f"/v1/acl/token/{tokens[0]['AccessorID']}", ROOT, {"Policies": tokens[1]["Policies"]}).status == 200
    if mode == "stream":
        assert {row["Node"] for row in groups[0][0].next().data} == {nodes[1]}
    else:
        told = [groups[0][0].next() for _ in range(800)]
        assert {(each.kind, each.data["Node"]) for each in told} == {("delete", nodes[0]), ("put", nodes[1])}
    register_checks(server, nodes[1], 1, "warning")
    assert [row["CheckID"] for row in rows_of(groups[1][0].next()) if row["Status"] == "warning"] == ["c0"]
    for stream in groups[0] + groups[1]:
        stream.close()
    for node in nodes:
        ask(server, "PUT", "/v1/catalog/deregister", ROOT, {"Node": node})
