#!/usr/bin/env python3
"""Writes deploy/docs/reference/commands.md from the program's own help (`troupe help -format=json`), with each option once."""

import argparse
import difflib
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import settings
from markdown_table import table

PAGE = pathlib.Path(__file__).resolve().parents[1] / "docs" / "reference" / "commands.md"
REGENERATE = "deploy/reference/commands.py build/deploy/agent/troupe"
INTRODUCTION = f"""# Command reference

<!-- Generated from the program's help. To update it, run: {REGENERATE} -->

`troupe COMMAND -h` and `man troupe` show the same text. The program also works under the name `consul`.

Every command takes the [HTTP API options](#http-api-options), unless it says otherwise. It lists its other shared options with links to
their descriptions. A command without a usage line takes no arguments other than its options.

Write options as `-name=value`, `-name value` or `--name=value`. A boolean option takes no value, or `=false`. An option with
no stated default is off or unset. The exit code is 0 on success, 1 on an error and 127 for an unknown command, unless a
command says otherwise.

Options may follow arguments, up to a `--`. They must come first where an argument is free text: `DATA`, `PAYLOAD`, `COMMAND`,
`CHILD` or `HANDLER`. A command that writes refuses a surplus word, such as the rest of an unquoted value or the `false` of
`-name false`. Most listings warn of it and continue.

`troupe -autocomplete-install` sets up completion for bash, zsh and fish; `troupe -autocomplete-uninstall` removes it. Keys and
services come from the agent, which has one second to respond. Only names of ASCII letters, digits and `-_./:=@+,` are offered."""

SHARED = "Shared options"
# For the other meanings of a name, such as -format.
SHARED_TABLES = [SHARED, "More shared options", "Other shared options"]
HTTP_API = "HTTP API Options"
# An option of fewer commands reads better at the first of them, as with a pair of `create` and `update`.
SHARED_FROM = 4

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
    return "#" + title.lower().replace(",", "").replace(" ", "-")


class Option(NamedTuple):
    """A row of a table. Two commands share an option only if all of this is equal."""

    name: str
    takes_value: bool
    default: str
    description: str


def options_of(command: Row, section: str = "") -> list[Option]:
    options = []
    for flag in command["Flags"]:
        if flag["Section"] == section:
            description, _, default = flag["Description"].partition(" Default: ")
            options.append(Option(flag["Name"], flag["TakesValue"], flag["Default"] or default.removesuffix("."), description))
    return options


def without_markup(text: str) -> str:
    return re.sub(r"\[(.*?)\]\(.*?\)", r"\1", text).replace("`", "")


def description_cell(description: str, declared: Row) -> str:
    """Links to the settings reference where the agent's option would repeat it."""
    own, _, key = description.removesuffix(".").rpartition(" Config key: ")
    setting = declared.get(key, {})
    repeated = without_markup(setting.get("Description", ""))
    if not repeated or not own.startswith(repeated) or setting["Effect"] != "used":
        return prose(description)
    return f"Sets [`{key}`](settings.md{anchor(setting['Section'])}).{prose(own.removeprefix(repeated))}"


def option_table(options: Iterable[Option], declared: Row) -> str:
    """Options that differ only in name share a row."""
    names: dict[tuple[str, str], list[str]] = {}
    for name, takes_value, default, description in options:
        cells = f"`{default}`" if default and " " not in default else prose(default), description_cell(description, declared)
        names.setdefault(cells, []).append(f"`-{name}{'=VALUE' if takes_value else ''}`")
    return table(["Option", "Default", "Description"], ([", ".join(each), *cells] for cells, each in names.items()))


def variable_table(command: Row, section: str = "") -> str:
    rows = ([f"`{each['Name']}`", prose(each["Description"])] for each in command["Environment"] if each["Section"] == section)
    return table(["Environment variable", "Description"], rows)


def sections_of(command: Row) -> list[str]:
    return sorted({flag["Section"] for flag in command["Flags"]} - {""})


def group_title(names: list[str]) -> str:
    """The heading of the options that these commands share."""
    group = os.path.commonprefix([f"{name} " for name in names]).rpartition(" ")[0]
    return f"Shared {group} options" if group else SHARED


def homes_of(commands: list[Row]) -> dict[Option, str]:
    """The heading under which each option stands: a shared table, or else the first command of the one group that takes it.

    No heading has two options of one name, so a link leads to one meaning. The more common meaning gets the shared table.
    """
    takers: dict[Option, list[str]] = {}
    for command in commands:
        for option in options_of(command):
            takers.setdefault(option, []).append(command["Name"])
    homes, taken = {}, set()
    for option, names in sorted(takers.items(), key=lambda each: -len(each[1])):
        title = group_title(names)
        if title == SHARED:
            homes[option] = next(each for each in SHARED_TABLES if (each, option.name) not in taken)
        else:
            homes[option] = title if len(names) >= SHARED_FROM and (title, option.name) not in taken else names[0]
        taken.add((homes[option], option.name))
    return homes


def shared_line(command: Row, homes: dict[Option, str]) -> str:
    links = [f"[`-{each.name}`]({anchor(homes[each])})" for each in options_of(command) if homes[each] != command["Name"]]
    links += [f"[{section.removesuffix(' Options')}]({anchor(section)})" for section in sections_of(command) if section != HTTP_API]
    sentences = [
        f"Shared options: {', '.join(links)}." if links else "",
        "" if HTTP_API in sections_of(command) else "No HTTP API options.",
    ]
    return " ".join(filter(None, sentences))


def command_blocks(command: Row, homes: dict[Option, str], declared: Row) -> list[str]:
    call = f"troupe {command['Name']}"
    return [
        f"## {command['Name']}",
        f"Usage: `{call} {command['Arguments']}`" if command["Arguments"] not in ("", "[options]") else "",
        prose(command["Description"]),
        f"```sh\n{command['Examples']}\n```" if command["Examples"] != call else "",
        option_table((each for each in options_of(command) if homes[each] == command["Name"]), declared),
        shared_line(command, homes),
        variable_table(command),
    ]


def index_rows(commands: list[Row]) -> Iterator[list[str]]:
    """A group has one row, since a subcommand's description says what its synopsis would."""
    for group, grouped in itertools.groupby(commands, lambda each: each["Name"].split()[0]):
        members = list(grouped)
        if len(members) > 1:
            yield [f"`{group}`", ", ".join(f"[`{each['Name'].removeprefix(f'{group} ')}`]({anchor(each['Name'])})" for each in members)]
        else:
            yield [f"[`{members[0]['Name']}`]({anchor(members[0]['Name'])})", prose(members[0]["Synopsis"])]


def render(described: Row, declared: Row) -> str:
    commands = described["Commands"]
    homes = homes_of(commands)
    blocks = [INTRODUCTION, table(["Command", "Purpose or subcommands"], index_rows(commands))]
    for section, command in {section: each for each in commands for section in sections_of(each)}.items():
        blocks += [f"## {section}", option_table(options_of(command, section), declared), variable_table(command, section)]
    for title in sorted(
        set(homes.values()) - {each["Name"] for each in commands}, key=lambda title: (title != SHARED, title not in SHARED_TABLES, title)
    ):
        blocks += [f"## {title}", option_table(sorted(option for option, home in homes.items() if home == title), declared)]
    blocks += [
        "## Consul commands that are not implemented",
        "These commands and their subcommands print an explanation and exit with 1.",
        table(["Command", "Note"], ([f"`{each['Name']}`", prose(each["Description"])] for each in described["NotImplemented"])),
    ]
    for command in commands:
        blocks += command_blocks(command, homes, declared)
    return "\n\n".join(block for block in blocks if block) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("agent", help="path of the troupe program")
    parser.add_argument("--check", action="store_true", help="write nothing; exit with 1 if the page is out of date")
    given = parser.parse_args()
    declared = settings.report(str(pathlib.Path(given.agent).resolve()), settings.MINIMAL)
    expected = render(read_help(given.agent), declared)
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
