"""The commands and flags of each program: {command: {flag: whether it takes a value}}."""

import functools
import json
import re
import subprocess

from support.agent import BINARY


def output_of(*command):
    return subprocess.run(command, env={}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


@functools.cache
def command_table():
    commands = json.loads(output_of(BINARY, "help", "-format=json"))["Commands"]
    return {each["Name"]: each for each in commands if each["Name"] != "agent"}


def troupe_inventory():
    return {name: {flag["Name"]: flag["TakesValue"] for flag in each["Flags"]} for name, each in command_table().items()}


def consul_inventory(binary, *words):
    listing = re.split(r"Subcommands:|Available commands are:", output_of(binary, *words, "-h"))[1:]
    children = set(re.findall(r"^    ([a-z][\w-]+)  ", "".join(listing), re.MULTILINE)) - {"agent"}
    found = {name: flags for child in children for name, flags in consul_inventory(binary, *words, child).items()}
    # The usage error lists every flag; the help leaves some out.
    flags = re.findall(r"^  -([\w-]+)( \S)?", output_of(binary, *words, "-unknown"), re.MULTILINE)
    if flags or not children:
        found[" ".join(words)] = {name: bool(value) for name, value in flags}
    return found
