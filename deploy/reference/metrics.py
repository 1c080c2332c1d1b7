#!/usr/bin/env python3
"""Generates deploy/docs/reference/metrics.md.

Names, types and meanings come from the calls that create metrics; units and labels from metrics.toml. Fails if the
source has a metric that the table lacks, or the other way round.
"""

import argparse
import dataclasses
import pathlib
import re
import sys
import tomllib
from collections.abc import Iterator
from typing import Any

import markdown_table

ROOT = pathlib.Path(__file__).resolve().parents[2]
TABLE = pathlib.Path(__file__).with_name("metrics.toml")
OUTPUT = ROOT / "deploy/docs/reference/metrics.md"
FOLDERS = ("actors", "deploy/agent", "gateway", "messages", "storage")
UNIT_WORDS = {"ms": "milliseconds", "s": "seconds"}

STRING = r'"(?:[^"\\\n]|\\.)*"'
REGISTRY_CALL = r"(?:\.|->)(counter|gauge|sample)\("
# By file: a function of its own that creates a gauge, and the position of the name, which the help text follows.
WRAPPERS = {
    "state_gauges.cpp": (r"make_gauge\((?=metrics_?,)", 2),
    "host_gauges.cpp": (r'(?<![.\w])set\((?=\s*")', 0),
    "replicator_actor.cpp": (r'(?<![.\w])gauge\((?=\s*")', 0),
}


@dataclasses.dataclass(frozen=True)
class Metric:
    name: str
    kind: str
    meaning: str


def arguments_at(source: str, start: int) -> list[str]:
    found, depth = [], 0
    for token in re.compile(STRING + r"|[(){},]").finditer(source, start):
        depth += (token[0] in ("(", "{")) - (token[0] in (")", "}"))
        if depth < 0 or (depth == 0 and token[0] == ","):
            found.append(source[start : token.start()].strip())
            start = token.end()
        if depth < 0:
            break
    return found


def literals(text: str) -> list[str]:
    return [each[1:-1].replace('\\"', '"') for each in re.findall(STRING, text)]


def help_text(argument: str, source: str) -> str:
    constant = re.search(rf"\b{re.escape(argument)} =((?:\s*{STRING})+);", source)
    return "".join(literals(constant[1] if constant else argument))


def names_of(file: str, argument: str, source: str) -> list[str]:
    """The metrics that a name argument stands for; none if it cannot be read."""
    first = [*literals(argument), ""][0]
    if file == "proxy_metrics.cpp":
        directions = ["inbound.", "upstream.", "gateway."] if re.match(r"named\(|name\(path_of\(", argument) else [""]
        never = ("inbound.failed_attempts", "gateway.handshakes")
        return [f"mesh.proxy.{direction}{first}" for direction in directions if direction + first not in never]
    if file == "replicator_actor.cpp":
        return [f"leader.replication.KIND{first}"]
    if file == "raft_metrics.cpp" and not first:
        return re.findall(r'AclWrite::k\w+, "([\w.]+)"', source)
    if file == "gossip_metrics.cpp" and argument.startswith("instances("):
        return re.findall(r'metric_name instances\([^{]*\{\s*return \{"([\w.]+)"', source)
    if file == "local_registry_actor_acl.cpp" and argument == "series":
        return [f"acl.blocked.{kind}.{operation}" for kind in ("service", "check") for operation in ("registration", "deregistration")]
    return [first] if re.fullmatch(r"[\w-]+(\.[\w-]+)*", first) else []


def calls_in(file: str, source: str) -> Iterator[tuple[str, str, str]]:
    """(type, name argument, help argument)"""
    if file == "forwarded_metrics.cpp":  # it repeats the metrics of another process
        return
    for call in re.finditer(REGISTRY_CALL, source):
        arguments = arguments_at(source, call.end())
        # A wrapper passes its parameter on; its callers are read below.
        if len(arguments) == 2 and not (file in WRAPPERS and arguments[1] == "help"):
            yield call[1], arguments[0], arguments[1]
    if file in WRAPPERS:
        pattern, position = WRAPPERS[file]
        for call in re.finditer(pattern, source):
            arguments = arguments_at(source, call.end())
            yield "gauge", arguments[position], arguments[position + 1]
    if file == "process_report.cpp":
        for call in re.finditer(r"\badd\(out,", source):
            name, kind, meaning = arguments_at(source, call.end())[:3]
            yield literals(kind)[0], name, meaning


def metrics_in_source() -> dict[str, Metric]:
    found: dict[str, Metric] = {}
    for path in sorted(path for folder in FOLDERS for path in (ROOT / folder).rglob("*.[ch]pp")):
        source = re.sub(r"(?m)^\s*//.*", "", path.read_text())
        for kind, argument, help_argument in calls_in(path.name, source):
            names, meaning = names_of(path.name, argument, source), help_text(help_argument, source)
            if not names or not meaning:
                sys.exit(f"{path.relative_to(ROOT)}: cannot read the name or help text of the metric {argument}: use string literals")
            found |= {name: Metric(name, kind, meaning) for name in names}
    return found


def described(table: dict[str, Any]) -> dict[str, list[str]]:
    """{name: [unit, labels, note]}"""
    return {name: [*row, "", ""][:3] for section in table["sections"].values() for name, row in section.items() if name != "about"}


def disagreements(metrics: dict[str, Metric], table: dict[str, Any]) -> list[str]:
    rows = described(table)
    missing = [f"{name} has no description" for name in sorted(set(metrics) - set(rows))]
    return missing + [f"{name} is not a metric" for name in sorted(set(rows) - set(metrics))]


def cells_of(metric: Metric, unit: str, labels: str, note: str) -> tuple[str, ...]:
    """The help text also names the unit, which has its own column here."""
    meaning = re.sub(rf", in {re.escape(UNIT_WORDS.get(unit, unit))}(?=\.)", "", metric.meaning)
    return metric.kind, unit, ", ".join(f"`{label}`" for label in labels.split()), f"{meaning} {note}".strip()


def page(metrics: dict[str, Metric], table: dict[str, Any]) -> str:
    rows = described(table)
    lines = ["# Metric reference", "", "<!-- Generated by deploy/reference/metrics.py. Do not edit. -->", "", table["introduction"].strip()]
    for title, section in table["sections"].items():
        lines += ["", f"## {title}", "", *([section["about"].strip(), ""] if "about" in section else [])]
        # Metrics that differ only in name share a row.
        names: dict[tuple[str, ...], list[str]] = {}
        for name in sorted(set(section) - {"about"}, key=str.lower):
            names.setdefault(cells_of(metrics[name], *rows[name]), []).append(f"`{name}`")
        header = ["Name", "Type", "Unit", "Labels", "Meaning"]
        lines.append(markdown_table.table(header, ([", ".join(each), *cells] for cells, each in names.items())))
    return "\n".join(lines) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("agent", nargs="?", help="accepted like the other generators; this one reads only the source")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the page is out of date")
    is_check = parser.parse_args().check
    table, metrics = tomllib.loads(TABLE.read_text()), metrics_in_source()
    if problems := disagreements(metrics, table):
        print(*(f"{TABLE.relative_to(ROOT)}: {problem}" for problem in problems), sep="\n", file=sys.stderr)
        return 1
    text = page(metrics, table)
    if not is_check:
        OUTPUT.write_text(text)
    elif not OUTPUT.exists() or OUTPUT.read_text() != text:
        print(f"{OUTPUT.relative_to(ROOT)} is out of date: run deploy/reference/metrics.py", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
