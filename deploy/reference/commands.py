#!/usr/bin/env python3
"""Writes deploy/docs/reference/commands.md from the program's own help (`troupe help -format=json`)."""

import argparse
import difflib
import json
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable
from typing import Any

PAGE = pathlib.Path(__file__).resolve().parents[1] / "docs" / "reference" / "commands.md"
REGENERATE = "deploy/reference/commands.py build/deploy/agent/troupe"
INTRODUCTION = f"""# Command reference

<!-- Generated from the program's help. To update it, run: {REGENERATE} -->

`troupe COMMAND -h` and `man troupe` show the same text. The program also works under the name `consul`.

Write options as `-name=value`, `-name value` or `--name=value`. A boolean option takes no value, or `=false`. An option with
no stated default is off or unset. The exit code is 0 on success, 1 on an error and 127 for an unknown command, unless a
command says otherwise.

Options may follow arguments, up to a `--`. They must come first where an argument is free text: `DATA`, `PAYLOAD`, `COMMAND`,
`CHILD` or `HANDLER`. A command that writes refuses a surplus word, such as the rest of an unquoted value or the `false` of
`-name false`. Most listings warn of it and continue.

`troupe -autocomplete-install` sets up completion for bash, zsh and fish; `troupe -autocomplete-uninstall` removes it. Keys and
services come from the agent, which has one second to respond. Only names of ASCII letters, digits and `-_./:=@+,` are offered."""

Row = dict[str, Any]


def read_help(program: str) -> Row:
    # A fixed name and an empty environment keep the page independent of the caller.
    command = ["troupe", "help", "-format=json"]
    described: Row = json.loads(subprocess.run(command, executable=program, env={}, stdout=subprocess.PIPE, check=True).stdout)
    return described


def prose(text: str) -> str:
    """Escapes Markdown's special characters outside code spans."""
    parts = text.split("`")
    parts[::2] = [re.sub(r"[\\*<\[$]|(?<!\w)_", r"\\\g<0>", part) for part in parts[::2]]
    return "`".join(parts)


def anchor(title: str) -> str:
    return "#" + title.lower().replace(" ", "-")


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in rows]
    return "\n".join(["| " + " | ".join(header) + " |", "|---" * len(header) + "|", *lines]) if lines else ""


def option_row(flag: Row) -> list[str]:
    description, _, default = flag["Description"].partition(" Default: ")
    default = flag["Default"] or default.removesuffix(".")
    name = f"`-{flag['Name']}{'=VALUE' if flag['TakesValue'] else ''}`"
    return [name, f"`{default}`" if default and " " not in default else prose(default), prose(description)]


def option_tables(command: Row, section: str) -> list[str]:
    variables = [each for each in command["Environment"] if each["Section"] == section]
    return [
        table(["Option", "Default", "Description"], (option_row(flag) for flag in command["Flags"] if flag["Section"] == section)),
        table(["Environment variable", "Description"], ([f"`{each['Name']}`", prose(each["Description"])] for each in variables)),
    ]


def shared_sections(command: Row) -> list[str]:
    return sorted({flag["Section"] for flag in command["Flags"]} - {""})


def command_blocks(command: Row) -> list[str]:
    return [
        f"## {command['Name']}",
        f"Usage: `troupe {command['Name']} {command['Arguments']}".rstrip() + "`",
        prose(command["Description"]),
        f"```sh\n{command['Examples']}\n```",
        *option_tables(command, ""),
        *(f"Accepts the [{section}]({anchor(section)})." for section in shared_sections(command)),
    ]


def render(described: Row) -> str:
    commands = described["Commands"]
    index = ([f"[`{each['Name']}`]({anchor(each['Name'])})", prose(each["Synopsis"])] for each in commands)
    blocks = [INTRODUCTION, table(["Command", "Purpose"], index)]
    for section, command in {section: each for each in commands for section in shared_sections(each)}.items():
        blocks += [f"## {section}", *option_tables(command, section)]
    blocks += [
        "## Consul commands that are not implemented",
        "These commands and their subcommands print an explanation and exit with 1.",
        table(["Command", "Note"], ([f"`{each['Name']}`", prose(each["Description"])] for each in described["NotImplemented"])),
    ]
    for command in commands:
        blocks += command_blocks(command)
    return "\n\n".join(block for block in blocks if block) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("agent", help="path of the troupe program")
    parser.add_argument("--check", action="store_true", help="write nothing; exit with 1 if the page is out of date")
    given = parser.parse_args()
    expected = render(read_help(given.agent))
    if not given.check:
        PAGE.write_text(expected)
        return 0
    actual = PAGE.read_text() if PAGE.exists() else ""
    if actual == expected:
        return 0
    sys.stdout.writelines(difflib.unified_diff(actual.splitlines(True), expected.splitlines(True), PAGE.name, "the program's help"))
    print(f"{PAGE.name} is out of date. Run: {REGENERATE}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
