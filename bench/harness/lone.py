"""Requests as most agents get them: one at a time, with a pause in which the threads sleep and the processor's caches cool."""

import contextlib
import os
import pathlib
import socket
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator

from .agents import HOST, TIMEOUT, Connection, cpu_seconds, require, wakeups
from .cluster import MANAGEMENT_TOKEN
from .data import KEYS, count_instances, new_version, value_of
from .measuring import Figures, Round
from .watching import look_up

PAUSE_SECONDS = 0.004
WARM_UP = 5
BARE_SERVER = pathlib.Path(__file__).resolve().parent.parent / "support/bare_server.cpp"

Send = Callable[[], object]
Request = Callable[[Round, contextlib.ExitStack], Send]  # prepares a kind of request


def connect(turn: Round, stack: contextlib.ExitStack) -> Connection:
    return stack.enter_context(turn.target.connect(turn.cluster.token))


def kv_get(turn: Round, stack: contextlib.ExitStack) -> Send:
    connection = connect(turn, stack)
    return lambda: connection.request(f"/v1/kv/bench/{next(turn.cluster.picks) % KEYS}")


def kv_put(turn: Round, stack: contextlib.ExitStack) -> Send:
    connection = connect(turn, stack)
    return lambda: connection.request(f"/v1/kv/bench/{next(turn.cluster.picks) % KEYS}", value_of(new_version()))


def health(turn: Round, stack: contextlib.ExitStack) -> Send:
    connection = connect(turn, stack)

    def send() -> None:
        service = turn.cluster.next_service()
        require(count_instances(connection.request(f"{service.health}?passing")) == service.size, "wrong instances")

    return send


def dns(turn: Round, stack: contextlib.ExitStack) -> Send:
    """Each query has a new source port, as a stub resolver's does."""

    def send() -> None:
        with socket.socket(type=socket.SOCK_DGRAM) as resolver:
            resolver.settimeout(TIMEOUT)
            look_up(resolver, [turn.target], [turn.cluster.next_service()])

    return send


def ttl_pass(turn: Round, stack: contextlib.ExitStack) -> Send:
    turn.target.request("/v1/agent/service/register", {"Name": "app-ttl", "Check": {"TTL": "1h", "Status": "passing"}})
    stack.callback(turn.target.request, "/v1/agent/service/deregister/app-ttl", b"")
    connection = connect(turn, stack)
    return lambda: connection.request("/v1/agent/check/pass/service:app-ttl", b"")


def renewal(turn: Round, stack: contextlib.ExitStack) -> Send:
    session = turn.target.json("/v1/session/create", {"TTL": "1h"})["ID"]
    stack.callback(turn.target.request, f"/v1/session/destroy/{session}", b"")
    connection = connect(turn, stack)
    return lambda: connection.request(f"/v1/session/renew/{session}", b"")


def registration(turn: Round, stack: contextlib.ExitStack) -> Send:
    stack.callback(turn.target.request, "/v1/agent/service/deregister/app-new", b"")
    connection = connect(turn, stack)
    return lambda: connection.request("/v1/agent/service/register", {"Name": "app-new", "Port": 8080, "Meta": {"version": new_version()}})


def polled(path: str) -> Request:
    def prepare(turn: Round, stack: contextlib.ExitStack) -> Send:
        connection = stack.enter_context(turn.target.connect(MANAGEMENT_TOKEN if turn.cluster.token else ""))
        return lambda: connection.request(path)

    return prepare


def costs(turn: Round, send: Send, count: Callable[[], float]) -> Iterator[float]:
    """What each request adds to a counter, including the work after its response."""
    for _ in range(WARM_UP):
        send()
        time.sleep(PAUSE_SECONDS)
    for _ in turn.repetitions():
        before = count()
        send()
        time.sleep(PAUSE_SECONDS)
        yield count() - before


def cpu_of(turn: Round, send: Send, processes: list[subprocess.Popen[bytes]]) -> float:
    return statistics.median(costs(turn, send, lambda: sum(map(cpu_seconds, processes)))) * 1e6


def measure(turn: Round, request: Request) -> Figures:
    with contextlib.ExitStack() as stack:
        return {"cpu_us": cpu_of(turn, request(turn, stack), [each.process for each in turn.involved])}


def wakeups_of(turn: Round, request: Request) -> float:
    with contextlib.ExitStack() as stack:
        return statistics.median(costs(turn, request(turn, stack), lambda: sum(wakeups(each.process) for each in turn.involved)))


def bare_server(turn: Round) -> Figures:
    """The same program in both programs' turns, so its ratio shows the noise."""
    program = turn.cluster.folder / "bare_server"
    if not program.exists():
        subprocess.run(["c++", "-std=c++20", "-O2", "-o", program, BARE_SERVER], check=True)
    with socket.create_server((HOST, 0)) as listener, subprocess.Popen([program], stdin=listener.fileno()) as server:
        try:
            with Connection(listener.getsockname()[1]) as connection:
                return {"cpu_us": cpu_of(turn, lambda: connection.request("/"), [server])}
        finally:
            server.kill()


def command(turn: Round) -> Figures:
    """The CPU time of the command's own process."""
    agent, used = turn.target, []
    environment = os.environ | {"CONSUL_HTTP_ADDR": f"{'https' if agent.tls else 'http'}://{HOST}:{agent.port}"}
    if agent.tls:
        environment |= {"CONSUL_CACERT": turn.cluster.settings["tls"]["defaults"]["ca_file"], "CONSUL_HTTP_TOKEN": turn.cluster.token}
    for _ in turn.repetitions():
        with subprocess.Popen([agent.program, "kv", "get", "bench/1"], env=environment, stdout=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        require(status == 0, "`kv get` failed")
        used.append(usage.ru_utime + usage.ru_stime)
    return {"cpu_us": statistics.median(used) * 1e6}
