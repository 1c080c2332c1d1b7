"""The rows of the sweep, and the tables that summarize them."""

import statistics
from collections.abc import Iterable
from typing import NamedTuple

from .formatting import number, table

WORST_ROWS = 12
GROWTH_MAX = 2
SAME_SIZE = 1.5  # indexes and names get longer
POLLED = ["agent/self", "agent/checks", "agent/metrics", "status/leader", "acl/policies", "catalog/nodes?node-meta=rack:rack-1"]


class Cost(NamedTuple):
    cpu_us: float
    status: int  # of HTTP or DNS
    size: int  # of the response


class SweepRow(NamedTuple):
    request: str
    nodes: int
    costs: list[Cost]  # troupe's, then the baseline's

    @property
    def is_compared(self) -> bool:
        return len(self.costs) == 2 and self.costs[0].status == self.costs[1].status and self.costs[0].cpu_us > 0

    @property
    def ratio(self) -> float:
        return self.costs[1].cpu_us / self.costs[0].cpu_us

    def cell(self) -> str:
        values = " / ".join(number(each.cpu_us) for each in self.costs) + " us"
        return f"**{number(self.ratio)}** ({values})" if self.is_compared else values


def worst_first(rows: Iterable[SweepRow]) -> list[SweepRow]:
    return sorted((row for row in rows if row.is_compared), key=lambda row: row.ratio)


def median_ratio(rows: Iterable[SweepRow]) -> float:
    return statistics.median(row.ratio for row in worst_first(rows))


def grows_without_its_result(usual: Cost, large: Cost) -> bool:
    return large.size <= SAME_SIZE * usual.size and large.cpu_us > GROWTH_MAX * usual.cpu_us


def markdown(rows: list[SweepRow]) -> list[str]:
    sizes = [rows[::2], rows[1::2]]
    columns = [f"{each[0].nodes:,} nodes" for each in sizes]
    pairs = {pair[0].request: pair for pair in zip(*sizes, strict=True)}

    def listing(title: str, requests: Iterable[str]) -> list[str]:
        cells = {f"`{request}`": [row.cell() for row in pairs[request]] for request in requests}
        return table(f"### {title}", columns, cells) if cells else []

    summary = {"Requests": [str(len(each)) for each in sizes]}
    if all(map(worst_first, sizes)):
        summary["Compared: the baseline has it, with the same status"] = [str(len(worst_first(each))) for each in sizes]
        summary["Median advantage in server CPU"] = [f"**{number(median_ratio(each))}**" for each in sizes]
        summary["Requests below 1"] = [str(sum(row.ratio < 1 for row in worst_first(each))) for each in sizes]
    worst = worst_first(rows) or sorted(rows, key=lambda row: -row.costs[0].cpu_us)
    growing = [request for request, (usual, large) in pairs.items() if grows_without_its_result(usual.costs[0], large.costs[0])]
    return [
        *table("## Every route and kind of DNS query", columns, summary),
        *listing("What tools poll", (request for path in POLLED if (request := f"GET /v1/{path}") in pairs)),
        *listing("The worst requests", list(dict.fromkeys(row.request for row in worst))[:WORST_ROWS]),
        *listing("Over twice the cost at ten times the data, for a result of the same size", growing),
    ]
