"""The CLI's help, the man page and the generated command reference."""

import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

import pytest

from support.agent import BINARY

ROOT = pathlib.Path(__file__).resolve().parents[3]
# Every command and group of Consul CE 1.22.7.
CONSUL_COMMANDS = (ROOT / "tests/process/inputs/consul_commands.txt").read_text().splitlines()
PARAPHRASES = re.compile(
    r"\b(seal(s|ed)?|(?<!certificate )authority|who|whoever|nobody|somebody|everybody|asks?|asked|answers?|tells?|told|says"
    r"|looks? after|looked after|(is|are) good|for (good|ever)|ends?|ended|news|folders?|kept|web page|one's own|rights"
    r"|(?<!gossip )pool|patience|pass(es|ed)? on)\b",
    re.IGNORECASE,
)


def run(*words, **environment):
    return subprocess.run(
        ["troupe", *words], executable=BINARY, env={**os.environ, **environment}, capture_output=True, text=True, timeout=30, check=False
    )


def one_line(text):
    return " ".join(text.split())


@pytest.fixture(scope="module")
def commands():
    return {each["Name"]: each for each in json.loads(run("help", "-format=json").stdout)["Commands"]}


@pytest.fixture(scope="module")
def pages(commands):
    """The -h output of every command and group, and of the program itself."""
    names = {" ".join(name.split()[:count]) for name in commands for count in range(4)}
    results = {name: run(*name.split(), "-h") for name in names}
    assert {name: each.stderr for name, each in results.items() if each.returncode or each.stderr} == {}
    return {name: each.stdout for name, each in results.items()}


def calls_in(example, commands):
    """(command, flag names) for each call of the program in a shell line."""
    for call in re.findall(r"(?:^|&& |\$\()troupe ((?:(?! && | \| ).)*)", example):
        words = shlex.split(call)
        name = next(name for count in (3, 2, 1) if (name := " ".join(words[:count])) in commands)
        yield name, {word[1:].split("=")[0] for word in words if re.match(r"-\w", word)}


def test_every_help_has_examples_whose_flags_exist(commands, pages):
    for name, page in pages.items():
        calls = [call for line in re.findall(r"^  \$ (.*)$", page, re.M) for call in calls_in(line, commands)]
        assert any(called.startswith(name) for called, _ in calls) or f"$(troupe {name})" in page, name
        for called, flags in calls:
            assert flags <= {flag["Name"] for flag in commands[called]["Flags"]}, f"an example of `{name}`"


def test_help_uses_standard_terms(pages):
    texts = {**pages, "man": run("help", "-format=man").stdout}
    for script in ("run", "demo", "package", "image"):
        texts[script] = subprocess.run([ROOT / "deploy" / script, "--help"], stdout=subprocess.PIPE, text=True, check=True).stdout
        assert "usage:" in texts[script].lower()
    assert {name: found[0] for name, text in texts.items() if (found := PARAPHRASES.search(one_line(text)))} == {}


def test_help_shows_defaults_and_environment_variables(commands, pages):
    for name, flag, default in (
        ("agent", "http-port", "8500"),
        ("agent", "default-query-time", "5m0s"),
        ("lock", "shell", "true"),
        ("lock", "n", "1"),
        ("snapshot agent", "keep", "30"),
        ("kv get", "http-addr", "127.0.0.1:8500"),
    ):
        [text] = re.findall(rf"^  -{flag}(?:=<value>)?\n(.*?)\n\n", pages[name], re.M | re.S)
        assert one_line(text).endswith(f" Default: {default}")
    for name, command in commands.items():
        calls_an_agent = "http-addr" in {flag["Name"] for flag in command["Flags"]}
        for variable in ("CONSUL_HTTP_ADDR", "CONSUL_HTTP_TOKEN", "CONSUL_CACERT"):
            assert (f"\n  {variable} " in pages[name]) == calls_an_agent, name


@pytest.mark.safety
def test_help_never_shows_values_from_the_environment(commands):
    environment = {each["Name"]: "hunter2" for command in commands.values() for each in command["Environment"]}
    assert {"CONSUL_HTTP_TOKEN", "AWS_SECRET_ACCESS_KEY"} <= environment.keys()
    assert "hunter2" not in run("help", "-format=json", **environment).stdout


def test_an_agent_flag_without_effect_says_so(commands):
    settings = (ROOT / "messages/agent/config.proto").read_text()
    without_effect = set(re.findall(r"(\w+) = \d+\s+\[.*NO_EFFECT", settings))
    assert "segment" in without_effect
    for flag in commands["agent"]["Flags"]:
        if key := re.search(r"Config key: (?:\w+\.)*(\w+)\.", flag["Description"]):
            assert ("has no effect" in flag["Description"]) == (key[1] in without_effect), flag["Name"]


def test_every_consul_command_exists_or_says_that_it_is_not_implemented(pages):
    missing = [name for name in CONSUL_COMMANDS if name not in pages]
    assert "troubleshoot ports" in missing
    for name in missing:
        done = run(*name.split(), "-name=web")
        assert (done.returncode, done.stdout) == (1, ""), name
        assert re.match(r"Error: Consul's \"[a-z -]+\" command is not implemented\.\n\w", done.stderr), name
    assert run("help", "resource").stderr == run("resource", "-h").stderr == run("resource").stderr
    assert run("resources").returncode == 127


def test_the_man_page_has_every_command_flag_default_and_variable(commands):
    page = run("help", "-format=man").stdout.replace("\\-", "-")
    for name, command in commands.items():
        assert f"\n.SS troupe {name} {command['Arguments']}\n{command['Description']}\n" in page
        for each in command["Flags"] + command["Environment"]:
            default = f" Default: {each['Default']}" if each.get("Default") else ""
            assert f"{each['Description']}{default}\n" in page, (name, each["Name"])


def test_the_command_reference_is_up_to_date():
    generator = [sys.executable, ROOT / "deploy/reference/commands.py", BINARY, "--check"]
    done = subprocess.run(generator, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
