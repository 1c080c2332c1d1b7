"""The translation units that clang-tidy checks: their flags and the files that they read."""

import dataclasses
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
SCANNER = "clang-scan-deps-22"
# Only what changes the parsed code is passed on: Clang rejects many of GCC's tuning and hardening flags.
FLAGS_WITH_A_VALUE = {"-isystem", "-iquote", "-include"}
FLAG_PREFIXES = ("-D", "-U", "-I", "-std=", "-O", "-pthread")


@dataclasses.dataclass
class Unit:
    file: pathlib.Path
    flags: list
    inputs: list = dataclasses.field(default_factory=list)  # the file and all that it includes
    checked_headers: list = dataclasses.field(default_factory=list)


def parser_flags(command):
    flags, words = [], iter(shlex.split(command))
    for word in words:
        if word in FLAGS_WITH_A_VALUE:
            flags += [word, next(words)]
        elif word.startswith(FLAG_PREFIXES):
            flags.append(word)
    return flags


def configure(build):
    """The flags of every source file, from a configuration without unity builds. Generated headers are those of `build`."""
    folder = build / "tidy"
    subprocess.run(["cmake", "-S", ROOT, "-B", folder, "-G", "Ninja", "-DPRECOMPILE=OFF"], check=True, stdout=subprocess.DEVNULL)
    flags = {}
    for entry in json.loads((folder / "compile_commands.json").read_text()):
        if not (file := pathlib.Path(entry["file"])).is_relative_to(folder):
            flags.setdefault(file, parser_flags(entry["command"].replace(str(folder), str(build))))
    return flags


def unit_of(file, flags):
    """A header, or a file that this configuration does not build, gets the flags of its nearest neighbor."""
    nearest = file if file in flags else max(sorted(flags), key=lambda other: len(os.path.commonprefix([other, file])))
    return Unit(file, [*flags[nearest], "-w", "-x", "c++-header" if file.suffix == ".hpp" else "c++"])


def write_database(folder, units):
    entries = [
        {"directory": str(ROOT), "file": str(unit.file), "arguments": ["/usr/bin/clang++-22", *unit.flags, "-c", str(unit.file)]}
        for unit in units
    ]
    (folder / "compile_commands.json").write_text(json.dumps(entries))
    return folder / "compile_commands.json"


def find_inputs(units, jobs):
    if not units:
        return
    with tempfile.TemporaryDirectory() as folder:
        command = [SCANNER, f"-compilation-database={write_database(pathlib.Path(folder), units)}", "-j", str(jobs)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stderr}\ncannot resolve the includes; generated headers need a build first")
    # One Makefile rule a line: "target: source header...".
    rules = [shlex.split(line.split(": ", 1)[1]) for line in done.stdout.replace("\\\n", " ").splitlines() if line]
    inputs = {rule[0]: sorted({os.path.normpath(name) for name in rule}) for rule in rules}
    for unit in units:
        unit.inputs = [pathlib.Path(name) for name in inputs[str(unit.file)]]


def translation_units(files, flags, jobs):
    """One for each .cpp file, and one for each header that none of those includes."""
    headers = {file for file in files if file.suffix == ".hpp"}
    sources = [unit_of(file, flags) for file in files if file not in headers]
    find_inputs(sources, jobs)
    uncovered = [unit_of(file, flags) for file in sorted(headers.difference(*(unit.inputs for unit in sources)))]
    find_inputs(uncovered, jobs)
    for unit in sources + uncovered:
        unit.checked_headers = sorted(headers.intersection(unit.inputs))
    return sources + uncovered
