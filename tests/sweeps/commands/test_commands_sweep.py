"""Every command and flag that troupe and Consul share has the same exit code, effect and output. See README.md."""

import collections
import concurrent.futures
import json
import os
import pathlib

import pytest

from support.agent import BINARY
from sweeps.commands.cases import command_lines, samples_of
from sweeps.commands.inventory import command_table, consul_inventory, troupe_inventory
from sweeps.commands.outcome import aspects_of
from sweeps.commands.runner import Credentials, Runner
from sweeps.comparison import Sweep, changes, flatten

SWEEP = Sweep(pathlib.Path(__file__).parent)
INVENTORY = "commands and flags"
pytestmark = [pytest.mark.long, pytest.mark.timeout(1200), pytest.mark.no_sanitizer("starts the program more than 1,000 times")]


def observe_command(runner, command, lines):
    samples = samples_of(command)
    found = [aspects_of(runner.run(command, words), samples) for words in lines]
    assert not found or not found[0]["exit"] or samples["base_fails"], f"the base case of {command} fails, so its flags are not tested"
    if samples["relative"]:
        found[1:] = [each if each["exit"] else changes(found[0], each) | {"exit": each["exit"]} for each in found[1:]]
    return {" ".join([command, *(word or "''" for word in words)]): each for words, each in zip(lines, found, strict=True)}


def observe(binary, consul_flags, folder):
    credentials, groups, observed = Credentials(folder), collections.defaultdict(dict), {}
    for command in command_table():
        if flags := [key.partition(".")[2] for key in consul_flags if key.partition(".")[0] == command]:
            groups[command.split()[0]][command] = command_lines(command, flags)

    def observe_group(commands):
        with Runner(binary, credentials) as runner:
            for command, lines in commands.items():
                observed.update(observe_command(runner, command, lines))

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(observe_group, groups.values()))
    return observed


def inventory_aspects(inventory):
    return {key: leaf for command, flags in inventory.items() for key, leaf in flatten(flags, command).items()}


def test_troupe_matches_the_recording(tmp_path):
    consul_flags = dict(map(json.loads, SWEEP.recording.read_text().splitlines()))[INVENTORY]
    SWEEP.check_troupe(observe(BINARY, consul_flags, tmp_path) | {INVENTORY: inventory_aspects(troupe_inventory())})


@pytest.mark.consul
def test_consul_matches_the_recording(tmp_path):
    consul_flags = inventory_aspects(consul_inventory(os.environ["CONSUL"]))
    SWEEP.check_consul(observe(os.environ["CONSUL"], consul_flags, tmp_path) | {INVENTORY: consul_flags})
