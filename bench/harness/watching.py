"""Changes under blocking queries. The next change waits until every watcher has seen the last, so none is coalesced, except in churn()."""

import base64
import concurrent.futures
import contextlib
import math
import re
import selectors
import socket
import statistics
import struct
import subprocess
import time

from .agents import HOST, TIMEOUT, Agent, BenchmarkError, require
from .changing import REGISTER
from .data import Service, count_instances, new_version, value_of
from .measuring import CpuMeter, Figures, Round, cpu_us, settle

LOOKUPS = 2  # of each service, at each agent, after each write of a deployment
CHURN_RATE, CHURN_ROUNDS = 10, 40  # changes a second; their duration in lengths of a round


def receive_change(selector: selectors.BaseSelector, count: int, marker: bytes) -> None:
    """Reads one response from every socket, faster than http.client would."""
    while count:
        ready = selector.select(30)
        if not ready:
            raise BenchmarkError(f"{count} watchers got no response")
        for key, _ in ready:
            client, received = key.data
            chunk = client.recv(65536)
            received += chunk
            if not chunk or not received.startswith(b"HTTP/1.1 200"):
                raise BenchmarkError(f"a watcher got {bytes(received)!r}")
            if received.rstrip().endswith(b"}]"):
                require(marker in received, "a response lacks the change")
                received.clear()
                count -= 1


def key_watchers(turn: Round) -> Figures:
    """Blocking queries on one key, each on its own connection."""
    path, token = "/v1/kv/bench/0", turn.cluster.token
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector, turn.target.connect(token) as writer:
        watchers = [stack.enter_context(turn.target.connect(token)) for _ in range(turn.cluster.size)]
        for each in watchers:
            each.request(path)  # a connection without a first request would time out
            selector.register(each.http.sock, selectors.EVENT_READ, (each.http.sock, bytearray()))
        meter, latencies = CpuMeter(turn.involved), []
        for _ in turn.repetitions():
            writer.request(path)
            for each in watchers:
                each.http.sock.sendall(
                    f"GET {path}?index={writer.index} HTTP/1.1\r\nHost: {HOST}\r\nX-Consul-Token: {token}\r\n\r\n".encode()
                )
            settle(turn.involved)  # once all queries block, the server uses no CPU
            value, began = value_of(new_version()), time.monotonic()
            writer.request(path, value)
            receive_change(selector, len(watchers), base64.b64encode(value))
            latencies.append(time.monotonic() - began)
        return {"cpu_us": meter.stop() / len(watchers) / len(latencies), "latency_ms": statistics.median(latencies) * 1e3}


class HealthWatches:
    """A blocking query for a service's passing instances at each agent."""

    def __init__(self, agents: list[Agent], service: Service, stack: contextlib.ExitStack) -> None:
        self.path = service.health + "?passing&index=%d"
        self.connections = [stack.enter_context(each.connect()) for each in agents]
        for each in self.connections:
            each.send(self.path % 1)
        self.expect(service.size)

    def expect(self, instances: int, version: str = "") -> None:
        """A watch that never shows the change fails with the connection's timeout."""
        for each in self.connections:
            seen = False
            while not seen:
                body = each.receive()
                each.send(self.path % each.index)
                seen = version.encode() in body and count_instances(body) == instances


def rpc_bytes(server: Agent) -> dict[str, int]:
    """The TCP payload in both directions of each connection to the RPC port, which also carries Consul's streaming."""
    lines = subprocess.check_output(["ss", "-tinHO", "state", "established", "src", server.address("server")], text=True).splitlines()
    return {line.split()[3]: sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", line))) for line in lines}


def fanout(turn: Round, service: Service) -> Figures:
    """The server mostly waits for the agents here, so the CPU that it uses when idle for as long is subtracted."""
    server, clients = turn.target, turn.cluster.clients
    with contextlib.ExitStack() as stack, server.connect() as writer:
        watches = HealthWatches(clients, service, stack)

        def change() -> None:
            version = new_version()
            writer.request(REGISTER, service.instance(service.pick(), version))
            watches.expect(service.size, version)
            settle(turn.cluster.agents, 0.002)

        change()
        traffic, at_clients = rpc_bytes(server), CpuMeter(clients)
        began, before, deliveries = time.monotonic(), cpu_us([server]), 0
        for _ in turn.repetitions():
            change()
            deliveries += len(clients)
        took, used = time.monotonic() - began, cpu_us([server]) - before
        totals = {"client_us": at_clients.stop(), "bytes": sum(count - traffic.get(peer, 0) for peer, count in rpc_bytes(server).items())}
        require(totals["bytes"] > 0, "ss reports no RPC traffic")
        before = cpu_us([server])
        time.sleep(took)
        totals["server_us"] = max(0, used - (cpu_us([server]) - before))
    return {name: total / deliveries for name, total in totals.items()}


def churn(turn: Round) -> Figures:
    """Changes at a fixed rate, which watchers may coalesce. The CPU for as many writes to an unwatched service is subtracted."""
    server, clients, service = turn.target, turn.cluster.clients, turn.cluster.large
    changes, last = math.ceil(CHURN_RATE * CHURN_ROUNDS * turn.seconds), new_version()
    with contextlib.ExitStack() as stack, server.connect() as writer, concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:

        def write(to: Service, final: str) -> None:
            began = time.monotonic()
            for n in range(1, changes + 1):
                time.sleep(max(0, began + n / CHURN_RATE - time.monotonic()))
                writer.request(REGISTER, to.instance(to.pick(), final if n == changes else new_version()))

        watches = [HealthWatches([each], service, stack) for each in clients]
        meter = CpuMeter([server])
        write(Service("unwatched", 10), last)
        unwatched = meter.stop()
        waiting, meter = [pool.submit(each.expect, service.size, last) for each in watches], CpuMeter([server])
        write(service, last)
        written = time.monotonic()
        for each in waiting:
            each.result()
        delay = time.monotonic() - written
        return {"server_us": max(0, meter.stop() - unwatched) / changes / len(clients), "latency_ms": delay * 1e3}


def look_up(resolver: socket.socket, agents: list[Agent], services: list[Service]) -> None:
    """Sends all A queries at once. A datagram holds only some of the instances, so any address is accepted."""
    for agent in agents:
        for n, service in enumerate(services):
            name = bytes([len(service.name)]) + service.name.encode() + b"\7service\6consul\0"
            resolver.sendto(struct.pack(">6H", n, 256, 1, 0, 0, 0) + name + b"\0\1\0\1", (HOST, agent.ports["dns"]))
    for _ in range(len(agents) * len(services)):
        _, flags, _, answers = struct.unpack_from(">4H", resolver.recv(4096))
        require(flags & 15 == 0 and answers, "a DNS lookup found no instance")


def deployment(turn: Round) -> Figures:
    """Replaces one instance after the other: it fails, is deregistered, returns in a new version, and passes."""
    cluster, service = turn.cluster, turn.cluster.large
    with contextlib.ExitStack() as stack, turn.target.connect() as writer, socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(TIMEOUT)
        watches = HealthWatches(cluster.clients, service, stack)
        HealthWatches(cluster.clients, cluster.small, stack)

        def write(path: str, body: object) -> None:
            writer.request(path, body)
            look_up(resolver, cluster.clients, [service, cluster.small] * LOOKUPS)

        at_server, at_clients, times = CpuMeter(cluster.servers), CpuMeter(cluster.clients), []
        for _ in turn.repetitions():
            n, version, began = service.pick(), new_version(), time.monotonic()
            failing = service.instance(n, version, "critical")
            write(REGISTER, {**service.node(n), "Check": failing["Check"]})
            watches.expect(service.size - 1)
            write("/v1/catalog/deregister", {"Node": failing["Node"], "ServiceID": failing["Service"]["ID"]})
            write(REGISTER, failing)
            write(REGISTER, service.instance(n, version))
            watches.expect(service.size, version)
            times.append(time.monotonic() - began)
        return {
            "server_us": at_server.stop() / len(times),
            "client_us": at_clients.stop() / len(times) / len(cluster.clients),
            "latency_ms": statistics.median(times) * 1e3,
        }
