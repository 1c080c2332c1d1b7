"""A service whose failures have a planted cause."""

from collections.abc import Iterable
from typing import Any

from support.access import ask

VERSION_PATTERN = "9 of 10 failing instances have `version=2.1`; 1 of 50 healthy ones does"
ALL = range(60)
FAILING = [*range(9), 30]


def set_instances(agent: Any, token: str, numbers: Iterable[int], status: str) -> None:
    """Those below 10 run version 2.1."""
    for i in numbers:
        service = {"ID": f"web-{i}", "Service": "web", "Port": 80, "Meta": {"version": "2.1" if i < 10 else "2.0"}}
        output = f"dial tcp 10.0.0.{i}:80: refused"
        check = {"CheckID": "http", "Name": "http", "ServiceID": f"web-{i}", "Status": status, "Output": output}
        body = {"Node": f"host-{i:02}", "Address": f"10.0.0.{i}", "Service": service, "Check": check}
        assert ask(agent, "PUT", "/v1/catalog/register", token, body).status == 200
