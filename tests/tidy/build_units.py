"""The translation units of a configured build folder, and the source files in each."""

import dataclasses
import json
import pathlib
import re
import shlex

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclasses.dataclass
class CompiledUnit:
    target: str
    output: str  # relative to the build folder
    command: list
    sources: list  # without generated code


def compiled_units(build):
    build = build.resolve()
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file, command = pathlib.Path(entry["file"]).resolve(), shlex.split(entry["command"])
        output = command[command.index("-o") + 1]
        if file.is_relative_to(build / "unity"):
            sources = [ROOT / name for name in re.findall(r"#include <(.*\.cpp)>", file.read_text())]
        else:
            sources = [] if file.is_relative_to(build) else [file]
        yield CompiledUnit(re.search(r"CMakeFiles/([^/]+)\.dir/", output)[1], output, command, sources)
