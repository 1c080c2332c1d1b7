"""The keys and service instances that the loads work on."""

import base64
import itertools
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from .agents import Agent

KEYS = 1000
TAGGED = 20  # instances that share a tag
OPERATIONS_PER_TRANSACTION = 63
VERSIONS = itertools.count(1)


def new_version() -> str:
    """A text that no response has contained yet."""
    return f"v{next(VERSIONS):09}"


def value_of(version: str) -> bytes:
    return version.encode().ljust(100, b"v")


def set_key(key: str, version: str = "") -> object:
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value_of(version)).decode()}}


def transact(agent: Agent, operations: Iterable[object]) -> None:
    remaining = iter(operations)
    with agent.connect() as connection:
        while batch := list(itertools.islice(remaining, OPERATIONS_PER_TRANSACTION)):
            connection.request("/v1/txn", batch)


def count_instances(response: bytes) -> int:
    return response.count(b'"Checks":')


@dataclass(frozen=True)
class Service:
    """Each instance has its own node, two tags, metadata and a check."""

    name: str
    size: int

    @property
    def health(self) -> str:
        return f"/v1/health/service/{self.name}"

    def pick(self) -> int:
        """Spreads changes over the list."""
        return next(VERSIONS) * 7919 % self.size

    def node(self, n: int) -> dict[str, str]:
        return {"Node": f"{self.name}-node-{n}", "Address": f"10.{n >> 16}.{n >> 8 & 255}.{n & 255}"}

    def instance(self, n: int, version: str = "v000000000", status: str = "passing") -> dict[str, Any]:
        node, name = self.node(n), f"{self.name}-{n}"
        details = {"Port": 8080, "Tags": ["http", f"group-{n // TAGGED}"], "Meta": {"shard": str(n), "version": version}}
        check = {"Node": node["Node"], "CheckID": name, "Name": "alive", "ServiceID": name, "Status": status, "Output": "200 OK"}
        return {**node, "Service": {"ID": name, "Service": self.name, **details}, "Check": check}

    def operations(self) -> Iterable[object]:
        for n in range(self.size):
            row = self.instance(n)
            yield {"Node": {"Verb": "set", "Node": self.node(n)}}
            yield {"Service": {"Verb": "set", "Node": row["Node"], "Service": row["Service"]}}
            yield {"Check": {"Verb": "set", "Check": row["Check"]}}
