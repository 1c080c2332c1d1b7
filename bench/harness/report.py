"""The results of a run, as a JSON file and as Markdown."""

import dataclasses
import json
import pathlib
import statistics

from . import sweep_report
from .agents import BenchmarkError
from .formatting import number, table
from .sweep_report import Cost, SweepRow

UNITS = {"us": " us", "ms": " ms", "megabytes": " MB", "bytes": " B", "rate": " per s", "count": "", "wakeups": " per s"}


@dataclasses.dataclass(frozen=True)
class Result:
    table: str
    row: str
    column: str
    figure: str
    chart: str
    rounds: list[list[float]]  # troupe's, then the baseline's

    @property
    def values(self) -> list[float]:
        """Events are summed, since a median would hide a rare one."""
        return [sum(each) if self.figure.endswith("count") else statistics.median(each) for each in self.rounds]

    @property
    def ratio(self) -> float | None:
        """troupe's advantage."""
        if len(self.rounds) < 2 or not all(self.values):
            return None
        ours, theirs = self.values
        return ours / theirs if self.figure == "rate" else theirs / ours

    def cell(self) -> str:
        values = " / ".join(map(number, self.values)) + UNITS[self.figure.split("_")[-1]]
        return f"**{number(self.ratio)}** ({values})" if self.ratio else values


@dataclasses.dataclass
class Run:
    names: list[str]  # of the programs
    facts: dict[str, str]
    results: list[Result] = dataclasses.field(default_factory=list)
    failures: list[str] = dataclasses.field(default_factory=list)
    sweep: list[SweepRow] = dataclasses.field(default_factory=list)

    def save(self, file: pathlib.Path) -> None:
        file.write_text(json.dumps(dataclasses.asdict(self)).replace(' {"table"', '\n{"table"').replace(']], ["', ']],\n["') + "\n")

    @classmethod
    def load(cls, file: pathlib.Path) -> "Run":
        try:
            saved = json.loads(file.read_text())
            sweep = [SweepRow(request, nodes, [Cost(*each) for each in costs]) for request, nodes, costs in saved.get("sweep", [])]
            return cls(saved["names"], saved["facts"], [Result(**each) for each in saved["results"]], saved["failures"], sweep)
        except (ValueError, KeyError, TypeError) as error:
            raise BenchmarkError(f"{file} was not written by --save: {error!r}") from error

    def markdown(self) -> str:
        lines = [f"# {' beside '.join(self.names)}", "", "Printed by `bench/beside_consul`; see [the method](README.md#beside-consul).", ""]
        lines += [f"- **{name}:** {text}" for name, text in self.facts.items()]
        lines += [f"- **Failed:** {failure}" for failure in self.failures]
        if len(self.names) > 1:
            lines += ["", f"A cell is **troupe's advantage** ({' / '.join(self.names)}). Below 1, troupe is worse."]
        lines += sweep_report.markdown(self.sweep) if self.sweep else []
        tables: dict[str, dict[str, dict[str, str]]] = {}
        for each in self.results:
            tables.setdefault(each.table, {}).setdefault(each.row, {})[each.column] = each.cell()
        for title, rows in tables.items():
            lines += table(f"## {title}", list(next(iter(rows.values()))), {row: list(cells.values()) for row, cells in rows.items()})
        return "\n".join(lines)
