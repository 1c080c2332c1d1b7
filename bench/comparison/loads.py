"""Each load runs one round against a cluster and returns its figures by name. Any failed request is an error."""

import contextlib
import http.client
import json
import pathlib
import re
import selectors
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass

from .cluster import HOST, KEYS, VALUE, BenchmarkError, Cluster, Server, exchange

WATCHERS = 1000
WATCHED_CHANGES = 10
FAILOVER_TIMEOUT = 60

# wrk itself counts only statuses from 400 as errors. Every PUT has a new value, because a server may skip an unchanged one.
WRK_SCRIPT = """
local method, path, keys, stamp, session
local threads, count = {}, 0
failures = 0
function setup(thread) table.insert(threads, thread) end
function init(args) method, path, keys, stamp, session = args[1], args[2], tonumber(args[3]), args[4], args[5] end
function request()
  count = count + 1
  local body = method == "PUT" and string.format("%40s%60d", stamp, count) or nil
  local lock = session and (count % 2 == 0 and "?acquire=" or "?release=") .. session or ""
  return wrk.format(method, string.format(path, count % keys) .. lock, nil, body)
end
function response(status, headers, body)
  if status < 200 or status > 299 or body == "false" or #body < 3 then failures = failures + 1 end
end
function done(summary, latency)
  local errors, failed = summary.errors, 0
  for _, thread in ipairs(threads) do failed = failed + thread:get("failures") end
  io.write(string.format("result %d %d %d %d %d\\n", summary.requests, summary.duration, latency:percentile(50),
    failed, errors.connect + errors.read + errors.write + errors.timeout))
end
"""


@dataclass(frozen=True)
class Round:
    cluster: Cluster
    seconds: int
    folder: pathlib.Path

    def run(self, command: list[str]) -> tuple[str, float]:
        """The output of a load generator, and the servers' CPU time meanwhile."""
        before = self.cluster.cpu_seconds()
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        used = self.cluster.cpu_seconds() - before
        if done.returncode != 0 or not used:
            raise BenchmarkError(f"{self.cluster.program}: {command[0]} failed:\n{done.stdout}")
        return done.stdout, used


Figures = dict[str, float]
Load = Callable[[Round], Figures]


def wrk(turn: Round, method: str, path: str, connections: int, session: str = "") -> Figures:
    script = turn.folder / "load.lua"
    script.write_text(WRK_SCRIPT)
    leader = turn.cluster.leader()
    command = ["wrk", "-t1", f"-c{connections}", f"-d{turn.seconds}s", "--timeout=10s", f"--script={script}"]
    command += ["-H", f"X-Consul-Token: {turn.cluster.token}"] if turn.cluster.token else []
    command += [f"{'https' if leader.tls else 'http'}://{HOST}:{leader.api_port}", "--", method, path, str(KEYS), str(time.time_ns())]
    output, used = turn.run(command + ([session] if session else []))
    result = re.search(r"^result (.*)$", output, re.MULTILINE)
    requests, duration_us, latency_us, failed, socket_errors = map(int, result[1].split()) if result else [0] * 5
    if failed or socket_errors or not requests:
        raise BenchmarkError(f"{turn.cluster.program}: {method} {path}: {failed} failed requests, {socket_errors} socket errors:\n{output}")
    return {"cpu_us": used / requests * 1e6, "latency_ms": latency_us / 1e3, "rate": requests / duration_us * 1e6}


def http_load(method: str, path: str, connections: int) -> Load:
    return lambda turn: wrk(turn, method, path, connections)


def locks(turn: Round) -> Figures:
    """Acquires and releases one key in turn. wrk discards its first request, so it starts with an acquisition."""
    session = json.loads(turn.cluster.leader().request("/v1/session/create", {"Checks": [], "NodeChecks": []}))["ID"]
    return wrk(turn, "PUT", f"/v1/kv/bench/lock-{session}", 1, session)


def dns(turn: Round) -> Figures:
    questions = turn.folder / "questions"
    questions.write_text("web.service.consul A\n")
    port = turn.cluster.leader().ports["dns"]
    output, used = turn.run(["dnsperf", "-s", HOST, "-p", str(port), "-d", str(questions), "-l", str(turn.seconds), "-q", "64"])
    answered = re.search(r"Response codes:\s+NOERROR (\d+) \(100.00%\)$", output, re.MULTILINE)
    if not answered:
        raise BenchmarkError(f"{turn.cluster.program}: DNS lookups failed:\n{output}")
    return {"cpu_us": used / int(answered[1]) * 1e6}


def wait_until_idle(cluster: Cluster) -> None:
    """Neither program says how many queries are blocked, but once all are it uses no CPU."""
    last = -1.0
    while (now := cluster.cpu_seconds()) != last:
        last = now
        time.sleep(0.05)


def receive_change(selector: selectors.BaseSelector, count: int) -> bytes:
    """Reads one response from every socket, and returns the last."""
    response = b""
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
                response = bytes(received)
                received.clear()
                count -= 1
    return response


def watchers(turn: Round) -> Figures:
    """Blocking queries on one key, each on its own connection."""
    leader, token = turn.cluster.leader(), turn.cluster.token
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector:
        writer = stack.enter_context(contextlib.closing(leader.connect()))
        clients = []
        for _ in range(WATCHERS):
            connection = stack.enter_context(contextlib.closing(leader.connect()))
            exchange(connection, "/v1/kv/bench/0", None, token)  # a connection without a first request would time out
            clients.append(connection.sock)
        for client in clients:
            selector.register(client, selectors.EVENT_READ, (client, bytearray()))
        index = json.loads(leader.request("/v1/kv/bench/0"))[0]["ModifyIndex"]
        before, latencies = turn.cluster.cpu_seconds(), []
        for _ in range(WATCHED_CHANGES):
            for client in clients:
                client.sendall(f"GET /v1/kv/bench/0?index={index} HTTP/1.1\r\nHost: {HOST}\r\nX-Consul-Token: {token}\r\n\r\n".encode())
            wait_until_idle(turn.cluster)
            began = time.monotonic()
            exchange(writer, "/v1/kv/bench/0", f"{time.time_ns():100}", token)
            response = receive_change(selector, WATCHERS)
            latencies.append(time.monotonic() - began)
            index = json.loads(response.split(b"\r\n\r\n", 1)[1])[0]["ModifyIndex"]
        used = turn.cluster.cpu_seconds() - before
    return {"cpu_us": used / WATCHERS / WATCHED_CHANGES * 1e6, "latency_ms": sorted(latencies)[len(latencies) // 2] * 1e3}


def memory(turn: Round) -> Figures:
    """The peak resident memory, which includes the mapped pages of a state on disk."""
    peak = re.search(r"VmHWM:\s+(\d+) kB", turn.cluster.leader().proc("status").read_text())
    if not peak:
        raise BenchmarkError("the kernel reports no VmHWM")
    return {"megabytes": int(peak[1]) * 1024 / 1e6}


def write_succeeds(server: Server) -> bool:
    try:
        server.request("/v1/kv/ready", VALUE)
    except (OSError, http.client.HTTPException):
        return False
    return True


def failover(turn: Round) -> Figures:
    """From SIGKILL of the leader to the next write that a follower accepts."""
    leader = turn.cluster.leader()
    follower = next(each for each in turn.cluster.servers if each is not leader)
    began = time.monotonic()
    leader.kill()
    while not write_succeeds(follower):
        if time.monotonic() > began + FAILOVER_TIMEOUT:
            raise BenchmarkError(f"{turn.cluster.program} elected no new leader")
        time.sleep(0.005)
    took = time.monotonic() - began
    leader.start()
    turn.cluster.leader()
    return {"latency_ms": took * 1e3}
