"""deploy/docs/reference/commands.md loses nothing of the help, although it describes each shared option only once."""

import collections
import json
import re
import subprocess

import pytest

from support.agent import BINARY
from support.markdown import named_rows, sections
from support.source_files import ROOT

PAGE = (ROOT / "deploy/docs/reference/commands.md").read_text()
SETTINGS = (ROOT / "deploy/docs/reference/settings.md").read_text()


@pytest.fixture(scope="module")
def commands():
    printed = subprocess.run(["troupe", "help", "-format=json"], executable=BINARY, env={}, stdout=subprocess.PIPE, timeout=30, check=True)
    return json.loads(printed.stdout)["Commands"]


def plain(text):
    return re.sub(r"\\(.)|`", r"\1", re.sub(r"(?<!\\)\[([^]]*)\]\([^)]*\)", r"\1", text))


def as_in_help(row):
    """Follows the link of an agent's option to its setting."""
    text = row["Description"]
    if link := re.fullmatch(r"Sets \[`(.*?)`\]\(settings\.md#(.*?)\)\.(.*)", text):
        key, anchor, rest = link.groups()
        setting = dict(named_rows(sections(SETTINGS)[anchor]))[key]["Description"]
        without_bounds = re.sub(r" (At least|At most|From \w+ to) \w+\.$", "", setting)
        text = f"{without_bounds}{rest} Config key: {key}."
    return plain(text), plain(row.get("Default", ""))


def found_from(section, by_anchor):
    """The options and variables that a reader finds. A link with an option's name leads to that row, any other to all rows."""
    rows = list(named_rows(section))
    if "No HTTP API options." not in section:
        rows += named_rows(by_anchor["http-api-options"])
    for line in re.findall(r"(?m)^Shared options: .*", section):
        for label, anchor in re.findall(r"\[(.*?)\]\(#(.*?)\)", line):
            rows += [(name, row) for name, row in named_rows(by_anchor[anchor]) if label[0] != "`" or name.split("=")[0] == plain(label)]
    return collections.Counter((name, *as_in_help(row)) for name, row in rows)


def in_help(command):
    rows = [(each["Name"], plain_help(each["Description"]), "") for each in command["Environment"]]
    for flag in command["Flags"]:
        description, _, default = plain_help(flag["Description"]).partition(" Default: ")
        rows.append((f"-{flag['Name']}{'=VALUE' * flag['TakesValue']}", description, flag["Default"] or default.removesuffix(".")))
    return collections.Counter(rows)


def plain_help(text):
    return text.replace("`", "")


def differences(page, commands):
    """(command, name) for each option or variable that is missing, surplus, ambiguous or described otherwise."""
    by_anchor, found = sections(page), set()
    for command in commands:
        shown, wanted = found_from(by_anchor[command["Name"].replace(" ", "-")], by_anchor), in_help(command)
        found |= {(command["Name"], name) for name, _, _ in (shown - wanted) + (wanted - shown)}
    return found


def test_each_command_leads_to_exactly_its_options_and_variables(commands):
    assert len(commands) > 150
    assert differences(PAGE, commands) == set()


@pytest.mark.parametrize(
    ("old", "new", "difference"),
    [
        ("| `-exact` |", "| `-exactly` |", ("kv put", "-exact")),
        ("Also show the hash", "Show the hash", ("acl role list", "-meta")),
        (
            "| `pretty` | Output format: pretty or json. |",
            "| `json` | Output format: pretty or json. |",
            ("acl role list", "-format=VALUE"),
        ),
        ("[`-format`](#more-shared-options)", "[`-format`](#shared-options)", ("logout", "-format=VALUE")),
        ("## kv put\n", "## kv put\nNo HTTP API options.\n", ("kv put", "CONSUL_HTTP_ADDR")),
        ("No HTTP API options.", "", ("keygen", "-token=VALUE")),
        ("| `-meta` |", "| `-meta` | Another meaning. |\n| `-meta` |", ("acl role list", "-meta")),
        ("Shared options: ", "Shared options: [`-exact`](#shared-kv-options), ", ("members", "-exact")),
        ("Sets [`serf_lan`]", "Sets [`serf_wan`]", ("agent", "-serf-lan-bind=VALUE")),
    ],
)
def test_a_lost_wrong_or_ambiguous_option_is_found(commands, old, new, difference):
    assert difference in differences(PAGE.replace(old, new), commands)


def test_no_option_is_described_twice():
    rows = collections.Counter((name, *as_in_help(row)) for name, row in named_rows(PAGE) if name.startswith("-"))
    assert [row for row, count in rows.items() if count > 1] == []


def test_each_command_is_in_the_index_and_has_its_description_arguments_and_examples(commands):
    by_anchor, index = sections(PAGE), PAGE.partition("\n## ")[0]
    for command in commands:
        anchor, call = command["Name"].replace(" ", "-"), f"troupe {command['Name']}"
        section = by_anchor[anchor]
        assert f"](#{anchor})" in index
        assert plain_help(command["Description"]) in plain(section), call
        assert command["Arguments"] in ("", "[options]") or f"`{call} {command['Arguments']}`" in section
        assert command["Examples"] == call or f"```sh\n{command['Examples']}\n```" in section
