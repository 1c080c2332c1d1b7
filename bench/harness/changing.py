"""Sequential requests that no cached response can serve. Every load leaves the state at the size it had."""

import base64
import gzip
import random
import urllib.parse
from collections.abc import Callable

from .agents import Connection, require
from .data import TAGGED, count_instances, new_version, set_key, transact, value_of
from .measuring import CpuMeter, Figures, Round

REGISTER = "/v1/catalog/register"


def repeat(turn: Round, step: Callable[[Connection, int], None], most: int = 10**9) -> Figures:
    """Step 0 opens the connections, and is not measured."""
    with turn.target.connect() as connection:
        step(connection, 0)
        meter, steps = CpuMeter(turn.involved), 0
        for _ in turn.repetitions(most):
            steps += 1
            step(connection, steps)
        return {"cpu_us": meter.stop() / steps, "step_count": steps}


def health(turn: Round, compressed: bool = False) -> Figures:
    service = turn.cluster.large

    def step(connection: Connection, _: int) -> None:
        connection.headers["Accept-Encoding"] = "gzip" if compressed else "identity"
        version = new_version()
        connection.request(REGISTER, service.instance(service.pick(), version))
        body = connection.request(service.health + "?passing")
        body = gzip.decompress(body) if compressed else body
        require(version.encode() in body and count_instances(body) == service.size, "the list lacks the change or an instance")

    return repeat(turn, step)


def select(turn: Round, selected: int, query: Callable[[int], str], marker: bytes) -> Figures:
    """An instance changes before any query is repeated."""
    service = turn.cluster.large

    def step(connection: Connection, count: int) -> None:
        n, version = count % (service.size // selected), ""
        if n == 0:
            version = new_version()
            connection.request(REGISTER, service.instance(0, version))
        body = connection.request(f"{service.health}?{query(n)}")
        require(marker % n in body and version.encode() in body and count_instances(body) == selected, f"wrong result of ?{query(n)}")

    return repeat(turn, step)


def by_filter(turn: Round) -> Figures:
    return select(turn, 1, lambda n: urllib.parse.urlencode({"filter": f'Service.Meta.shard=="{n}"'}), b'"shard":"%d"')


def by_tag(turn: Round) -> Figures:
    return select(turn, TAGGED, lambda n: f"tag=group-{n}", b'"group-%d"')


def recurse(turn: Round) -> Figures:
    keys = turn.cluster.setup.listed_keys * turn.cluster.size

    def step(connection: Connection, n: int) -> None:
        value = value_of(new_version())
        connection.request(f"/v1/kv/list/{n * 7919 % keys}", value)
        body = connection.request("/v1/kv/list/?recurse")
        require(base64.b64encode(value) in body and body.count(b'"Key":') == keys, "the list lacks the change or a key")

    return repeat(turn, step)


def remove_added(turn: Round, count: int) -> None:
    service = turn.cluster.large
    transact(turn.target, ({"Node": {"Verb": "delete", "Node": service.node(service.size + n)}} for n in range(count)))


def nodes(turn: Round) -> Figures:
    service = turn.cluster.large
    before = service.size + turn.cluster.small.size + len(turn.cluster.agents)

    def step(connection: Connection, n: int) -> None:
        node = service.node(service.size + n)
        connection.request(REGISTER, node)
        body = connection.request("/v1/catalog/nodes")
        require(node["Node"].encode() in body and body.count(b'"Node":') == before + n + 1, "the list lacks a node")

    figures = repeat(turn, step, service.size // 10)
    remove_added(turn, int(figures["step_count"]) + 1)
    return figures


def register(turn: Round) -> Figures:
    service, version = turn.cluster.large, new_version()

    def step(connection: Connection, n: int) -> None:
        connection.request(REGISTER, service.instance(service.size + n, version))

    figures = repeat(turn, step, turn.cluster.size // 2)
    added = int(figures["step_count"]) + 1
    require(turn.target.request(service.health).count(version.encode()) == added, "an instance was not registered")
    remove_added(turn, added)
    return figures


def transaction(turn: Round) -> Figures:
    version = new_version()

    def step(connection: Connection, n: int) -> None:
        connection.request("/v1/txn", [set_key(f"txn/{key}", f"{version}-{n}") for key in range(50)])

    figures = repeat(turn, step)
    last = base64.b64encode(value_of(f"{version}-{figures['step_count']}"))
    require(turn.target.request("/v1/kv/txn/?recurse").count(last) == 50, "a key lacks the last value")
    return figures


def large_value(turn: Round) -> Figures:
    filling = random.Random(new_version()).randbytes(100_000 - 10)

    def step(connection: Connection, n: int) -> None:
        connection.request("/v1/kv/large", b"%10d" % n + filling)

    figures = repeat(turn, step)
    require(turn.target.request("/v1/kv/large?raw") == b"%10d" % figures["step_count"] + filling, "the key lacks the last value")
    return figures
