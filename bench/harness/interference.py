"""The latency of small reads while other connections repeat the slowest ones."""

import itertools
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from .agents import TIMEOUT
from .changing import REGISTER
from .data import new_version
from .measuring import Figures, Round
from .watching import look_up

SLOW_READS = ["internal/ui/nodes", "internal/ui/services", "health/state/any", "catalog/services?filter=ServicePort==8080"]
SLOW_READERS = 2
LONG_ROUND = 4


def read_slowly(turn: Round, done: threading.Event) -> None:
    service = turn.cluster.large
    with turn.target.connect() as connection:
        for path in itertools.takewhile(lambda _: not done.is_set(), itertools.cycle(SLOW_READS)):
            connection.request(REGISTER, service.instance(service.pick(), new_version()))
            connection.request(f"/v1/{path}")


def small_reads(turn: Round) -> Figures:
    done = threading.Event()
    with ThreadPoolExecutor() as pool, turn.target.connect() as connection, socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(TIMEOUT)
        readers = [pool.submit(read_slowly, turn, done) for _ in range(SLOW_READERS)]
        latencies: dict[str, list[float]] = {"kv_ms": [], "dns_ms": []}
        try:
            for _ in Round(turn.cluster, turn.target, turn.seconds * LONG_ROUND).repetitions():
                began = time.monotonic()
                connection.request("/v1/kv/bench/0")
                between = time.monotonic()
                look_up(resolver, [turn.target], [turn.cluster.small])
                latencies["dns_ms"].append(time.monotonic() - between)
                latencies["kv_ms"].append(between - began)
                time.sleep(0.002)
        finally:
            done.set()
        for each in readers:
            each.result()
    return {name: sorted(each)[len(each) * 99 // 100] * 1e3 for name, each in latencies.items()}
