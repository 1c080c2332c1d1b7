"""What an agent costs: all day, and a client for a change stream and after large reads."""

import contextlib
import http.server
import socket
import threading
import time
from collections.abc import Iterator

from .agents import HOST, TIMEOUT, memory_bytes, require, wait_for, wakeups
from .changing import REGISTER
from .data import count_instances, new_version
from .measuring import CpuMeter, Figures, Round, cpu_us, settle
from .watching import look_up

LOOKUPS_PER_SECOND = 5
PASS_SECONDS = 10
SLOW_ROUND = 14  # a default round is then one check interval
FILTERS = 60


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok")


@contextlib.contextmanager
def checked_services(turn: Round, count: int, interval: str, ttl: bool) -> Iterator[None]:
    with http.server.HTTPServer((HOST, 0), Healthy) as target:
        threading.Thread(target=target.serve_forever, args=[0.05], daemon=True).start()
        checks = [{"HTTP": f"http://{HOST}:{target.server_port}/", "Interval": interval}] + [{"TTL": "1m"}] * ttl
        for n in range(count):
            service = {"Name": f"app-{n}", "Port": 8080, "Checks": [each | {"Status": "passing"} for each in checks]}
            turn.target.request("/v1/agent/service/register", service)
        if turn.seconds * SLOW_ROUND >= 1:  # a check's first result is a write
            wait_for(lambda: turn.target.request("/v1/agent/checks").count(b"200 OK") == count, "the first results", 0.2)
        yield
        require(b'"critical"' not in turn.target.request("/v1/agent/checks"), "a check has failed")
        for n in range(count):
            turn.target.request(f"/v1/agent/service/deregister/app-{n}", b"")
        target.shutdown()


def idle(turn: Round) -> Figures:
    """A client, a follower and the leader in the same window. The figures are per second."""
    agents = {"client": turn.cluster.client(), "follower": turn.cluster.follower(), "leader": turn.cluster.leader()}

    def counters() -> Figures:
        used = {f"{role}_us": cpu_us([agent]) for role, agent in agents.items()}
        return used | {f"{role}_wakeups": wakeups(agent.process) for role, agent in agents.items()}

    settle(turn.cluster.agents)
    began, before = time.monotonic(), counters()
    time.sleep(turn.seconds * SLOW_ROUND)
    rates = {name: (value - before[name]) / (time.monotonic() - began) for name, value in counters().items()}
    return rates | {"megabytes": memory_bytes(agents["client"].process, "RssAnon") / 1e6}


def steady(turn: Round, services: int, interval: str = "10s", ttl: bool = True) -> Figures:
    """A host that also makes DNS lookups. With `ttl`, each service has a TTL check too, which it passes every 10 s."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(checked_services(turn, services, interval, ttl))
        application = stack.enter_context(turn.target.connect(turn.cluster.token))
        resolver = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        resolver.settimeout(TIMEOUT)
        settle([turn.target])
        began, before, passes = time.monotonic(), cpu_us([turn.target]), 0
        while time.monotonic() < began + turn.seconds * SLOW_ROUND:
            look_up(resolver, [turn.target], [turn.cluster.small])
            time.sleep(0.5 / LOOKUPS_PER_SECOND)
            if ttl and passes < (time.monotonic() - began) * services / PASS_SECONDS:
                application.request(f"/v1/agent/check/pass/service:app-{passes % services}:2", b"")
                passes += 1
            time.sleep(0.5 / LOOKUPS_PER_SECOND)
        used = (cpu_us([turn.target]) - before) / (time.monotonic() - began)
        return {"cpu_us": used, "megabytes": memory_bytes(turn.target.process, "VmRSS") / 1e6}


def filtered_reads(turn: Round) -> Figures:
    service = turn.cluster.large
    for _ in range(FILTERS):
        body = turn.target.request(f"{service.health}?filter=Node.Node!=%22{service.node(service.pick())['Node']}%22")
        require(count_instances(body) == service.size - 1, "wrong result of a filter")
    return {"megabytes": memory_bytes(turn.target.process, "RssAnon") / 1e6}


def follow(turn: Round, path: str, streams: bool) -> float:
    """The client's CPU time for one change. Consul ignores ?stream, and is followed by blocking queries."""
    service = turn.cluster.large
    with turn.target.connect() as watcher, turn.cluster.servers[0].connect() as writer:
        watcher.send(path + ("&stream=changes" if streams else ""))
        response = watcher.http.getresponse()
        streams = response.getheader("Content-Type") == "text/event-stream"
        if not streams:
            response.read()

        def change() -> None:
            version = new_version()
            instance = service.instance(service.pick(), version)
            instance["Check"]["Output"] = version
            writer.request(REGISTER, instance)
            if streams:
                require(any(version.encode() in line for line in response), "the stream has ended")
            else:
                wait_for(lambda: version.encode() in watcher.request(f"{path}&index={watcher.index}"), "the change")

        change()
        change()
        meter, changes = CpuMeter([turn.target]), 0
        for _ in turn.repetitions():
            change()
            changes += 1
        return meter.stop() / changes


def change_stream(turn: Round, path: str) -> Figures:
    return {"stream_us": follow(turn, path, True), "blocking_us": follow(turn, path, False)}
