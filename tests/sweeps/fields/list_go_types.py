"""Writes go_types.jsonl: the JSON names and types of the Go structs that the write requests reach.

Usage, in tests/: python -m sweeps.fields.list_go_types CONSUL_SOURCE ITS_API_MODULE LATEST_API_MODULE
"""

import json
import pathlib
import re
import sys

from sweeps.fields.cases import GO_TYPES
from sweeps.fields.writes import WRITES

SCALARS = {
    r"string|types\.\w+": "string",
    r"bool": "boolean",
    r"u?int\d*|float\d+": "number",
    r"time\.Duration|ReadableDuration": "duration",
    r"time\.Time": "time",
    r"\[\]byte": "base64",
    r"interface\{\}|any|coordinate\.Coordinate": "any",
}


class Packages:
    """Relies on the layout that gofmt enforces."""

    def __init__(self, folders):
        self.structs = {}
        self.sources = {
            name: "".join(file.read_text() for file in sorted(folder.glob("*.go")) if not file.stem.endswith("_test"))
            for name, folder in folders.items()
        }

    def resolve(self, package, name):
        name = name.lstrip("*")
        for pattern, scalar in SCALARS.items():
            if re.fullmatch(pattern, name):
                return scalar
        if container := re.fullmatch(r"(map)?\[[\w.]*\](.+)", name):
            return self.resolve(package, container[2]) + ("{}" if container[1] else "[]")
        if "." in name:
            package, name = name.split(".")
        source, full_name = self.sources[package], f"{package}.{name}"
        if full_name not in self.structs:
            struct = re.search(rf"\ntype {name} struct(?:\{{\}}| \{{(.*?)\n\}})", source, re.DOTALL)
            if not struct:
                return self.resolve(package, re.search(rf"\ntype {name} (?:= )?(\S+)", source)[1])
            # A custom decoder declares further names in a local struct.
            decoder = re.search(rf"\*{name}\) UnmarshalJSON(?:(?!\n\}}).)*?struct \{{(.*?)\n\t\}}", source, re.DOTALL)
            self.structs[full_name] = {}
            self.structs[full_name] = self.fields(package, (decoder[1] if decoder else "") + (struct[1] or ""))
        return full_name

    def fields(self, package, declarations):
        found = {}
        for line in declarations.splitlines():
            declaration, _, tags = line.partition("//")[0].partition("`")
            words, tags = declaration.replace(",", " ").split(), dict(re.findall(r'(\w+):"([^",]*)', tags))
            if len(words) == 1 and words != ["*Alias"]:
                found |= self.structs[self.resolve(package, words[0])]
            for name in words[:-1]:
                if name[0].isupper() and tags.get("json") != "-":
                    keys = filter(None, [tags.get("json") or name, tags.get("alias")])
                    found |= dict.fromkeys(keys, self.resolve(package, words[-1]))
        return found


def main(consul, api, client):
    packages = Packages(
        {"agent": consul / "agent", "structs": consul / "agent/structs", "acl": consul / "acl", "api": api, "client": client}
    )
    for write in WRITES:
        for name in write.go_types.split():
            packages.resolve("", name.removesuffix("[]"))
    GO_TYPES.write_text("".join(json.dumps(row) + "\n" for row in sorted(packages.structs.items())))


if __name__ == "__main__":
    main(*map(pathlib.Path, sys.argv[1:]))
