"""The HTTP operations as the program declares them: `troupe help -format=routes`. gateway/http/operation.hpp explains the fields."""

import collections
import json
import subprocess
from typing import Any

Operation = dict[str, Any]


class RouteTable:
    def __init__(self, printed: dict[str, Any]) -> None:
        self.sections: list[str] = printed["sections"]
        self.operations: list[Operation] = sorted(printed["operations"], key=lambda each: self.sections.index(each["section"]))
        self.rows: list[list[str]] = printed["definitions"]
        self.defined: dict[str, dict[str, tuple[str, str]]] = collections.defaultdict(dict)
        for kind, name, value, detail in self.rows:
            self.defined[kind][name] = value, detail

    @classmethod
    def of(cls, agent: str) -> "RouteTable":
        return cls(json.loads(subprocess.check_output([agent, "help", "-format=routes"])))

    def expand(self, names: str, column: int) -> list[str]:
        """Replaces each @group by its parameters (column 0) or its headers (1)."""
        found: list[str] = []
        for name in names.split():
            found += self.expand(self.defined["groups"][name[1:]][column], column) if name.startswith("@") else [name]
        return list(dict.fromkeys(found))

    def query_of(self, operation: Operation) -> list[str]:
        return self.expand(operation.get("query", ""), 0)

    def headers_of(self, operation: Operation) -> list[str]:
        groups = [name for name in operation.get("query", "").split() if name.startswith("@")]
        return self.expand(" ".join([*groups, operation.get("headers", "")]), 1)

    def problems(self) -> list[str]:
        """What the compiler cannot check."""
        keys = [f"{each['method']} {each['path']}" for each in self.operations]
        keys += [f"{kind}: {name}" + (f".{value}" if kind == "fields" else "") for kind, name, value, _ in self.rows]
        found = [f"{key} is declared twice" for key, count in collections.Counter(keys).items() if count > 1]
        for kind, names_of in ("parameters", self.query_of), ("headers", self.headers_of):
            used = {name.strip("!") for each in self.operations for name in names_of(each)}
            found += [f"{kind}: {name} is not defined" for name in sorted(used - set(self.defined[kind]))]
            found += [f"{kind}: {name} is not used" for name in sorted(set(self.defined[kind]) - used)]
        return found


def wire_name(parameter: str) -> str:
    return parameter.strip("!").partition("/")[0]
