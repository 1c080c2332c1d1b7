"""Rate limits hold on every path to a server, and leave its own work alone."""

import concurrent.futures
import json
import os
import re
import socket
import struct

import pytest

from support.agent import wait_for
from support.ports import ports_of_its_own

# One request, and the next in a quarter of an hour.
ALMOST_NONE = 0.001
LEAF = "/v1/agent/connect/ca/leaf/"
CA = "/v1/connect/ca/configuration"
SERVFAIL = 2


class limited_server:
    """Starts without limits; set() reloads it with some."""

    def __init__(self, agents, folder):
        self.file = folder / "limits.json"
        self.file.write_text("{}")
        ports = ports_of_its_own()
        config = {"ports": ports, "session_ttl_min": "1s", "telemetry": {"prometheus_retention_time": "1h"}}
        self.agent = agents(f"-config-file={self.file}", port=ports["http"], config=config)
        wait_for(lambda: self.agent.get(LEAF + "first").status == 200, what="the CA")

    def set(self, **limits):
        self.file.write_text(json.dumps({"limits": limits}))
        assert self.agent.put("/v1/agent/reload").status == 200


def counted(agent):
    """The timers that have a sample."""
    text = agent.get("/v1/agent/metrics?format=prometheus").text
    return re.findall(r"^consul_(\w+)_count [1-9]", text, re.M)


def dns_code(agent, name):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(20)
        client.sendto(struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + b"\0\0\1\0\1", ("127.0.0.1", agent.ports["dns"]))
        return client.recv(512)[3] & 0xF


@pytest.mark.parametrize(
    ("limits", "text"),
    [
        ({"rpc_rate": ALMOST_NONE, "rpc_max_burst": 1}, "RPC rate limit exceeded"),
        ({"request_limits": {"mode": "enforcing", "read_rate": ALMOST_NONE, "write_rate": ALMOST_NONE}}, "rate limit exceeded"),
    ],
    ids=["rpc_rate", "request_limits"],
)
def test_a_servers_own_clients_are_limited_and_its_own_work_is_not(agents, tmp_path, limits, text):
    limited = limited_server(agents, tmp_path)
    server = limited.agent
    snapshot = server.get("/v1/snapshot").body
    assert server.get("/v1/catalog/service/consul?cached").status == 200
    wait_for(lambda: "serfHealth" in server.get("/v1/health/node/n1").text, what="the server's own rows")
    assert server.put("/v1/session/create", {"TTL": "1s"}).status == 200
    limited.set(**limits)
    wait_for(lambda: server.get("/v1/kv/a").status == 429 and server.put("/v1/kv/a").status in (429, 503), what="the limit")
    for path in ("kv/a", "kv/a?stream", "snapshot", "operator/usage?global", "catalog/service/other?cached", "agent/connect/ca/leaf/other"):
        answer = server.get(f"/v1/{path}")
        assert (answer.status, text in answer.text) == (429, True), path
    for path, body in (("snapshot", snapshot), ("event/fire/e", ""), ("session/create", "")):
        answer = server.put(f"/v1/{path}", body)
        assert (answer.status in (429, 503), text in answer.text) == (True, True), path
    assert dns_code(server, "consul.service.consul") == SERVFAIL
    for path in ("catalog/service/consul?cached", "agent/connect/ca/leaf/first", "agent/self"):
        assert server.get(f"/v1/{path}").status == 200, f"{path} asks no server"

    assert server.put("/v1/agent/service/register", {"Name": "late"}).status == 200
    wait_for(lambda: "Synced service: service=late" in server.log_text(), what="anti-entropy")
    wait_for(lambda: "session_ttl_invalidate" in counted(server), seconds=30, what="the session's expiry")
    limited.set()
    assert server.get("/v1/session/list").json() == []
    assert dns_code(server, "consul.service.consul") == 0


def test_a_snapshot_counts_once_however_large(agents, tmp_path):
    limited = limited_server(agents, tmp_path)
    server = limited.agent
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    for number in range(24):  # more pieces than the burst
        assert server.put(f"/v1/kv/{number}", os.urandom(500_000)).status == 200
    # Counted by the piece, a save would break off, and a restore would outlast its client.
    limited.set(request_limits={"mode": "enforcing", "read_rate": 0.5, "write_rate": 0.5})
    for agent in (client, server):
        saved = wait_for(lambda agent=agent: (answer := agent.get("/v1/snapshot")).status == 200 and answer.body, seconds=60, every=1)
        assert len(saved) > 12_000_000
    wait_for(lambda: client.put("/v1/snapshot", saved).status == 200, seconds=60, every=1)


def configure(server, **settings):
    answer = server.put(CA, {"Provider": "consul", "Config": settings})
    assert answer.status == 200, answer.text
    return {name: value for name, value in server.get(CA).json()["Config"].items() if name.startswith("CSR")}


def test_signing_is_limited_as_the_ca_is_configured(agents):
    server = agents(config={"connect": {"ca_config": {"csr_max_per_second": ALMOST_NONE, "csr_max_concurrent": "2"}}})
    wait_for(lambda: server.get(CA).json()["Config"].get("CSRMaxPerSecond") == ALMOST_NONE, what="the CA's settings")
    assert server.get(CA).json()["Config"]["CSRMaxConcurrent"] == 2
    assert server.get(LEAF + "a").status == 200
    refused = server.get(LEAF + "b")
    assert (refused.status, refused.text) == (429, "Rate limit reached, try again later")
    assert server.get(LEAF + "a").status == 200, "it is cached"

    assert configure(server, CSRMaxPerSecond="0", CSRMaxConcurrent=1) == {"CSRMaxPerSecond": "0", "CSRMaxConcurrent": 1}
    assert [server.get(LEAF + name).status for name in "bcd"] == [200] * 3
    assert server.put(CA, {"Provider": "consul", "Config": {"CSRMaxPerSecond": "many"}}).status == 400

    assert configure(server) == {}
    with concurrent.futures.ThreadPoolExecutor(60) as pool:
        statuses = set(pool.map(lambda number: server.get(f"{LEAF}burst{number}").status, range(60)))
    assert statuses == {200}, "at the default rate, one agent's burst waits"

    assert server.get(LEAF + "x" * 1024).status == 200
    absurd = server.get(LEAF + "x" * 500_000)
    assert (absurd.status, absurd.text) == (400, "a certificate's service name can have at most 1024 bytes")
