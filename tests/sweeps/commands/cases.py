"""Generates command lines from our command table and samples.toml."""

import pathlib
import shlex
import tomllib

from sweeps.commands.inventory import command_table

SAMPLES = tomllib.loads(pathlib.Path(__file__).with_name("samples.toml").read_text())
# Each command passes these on to its own requests. The other HTTP flags only configure the connection.
PER_REQUEST = {"datacenter": "-datacenter=dc2", "stale": "-stale", "token": "-token=sample"}


def samples_of(command):
    """A command inherits from its groups: "acl token read" from "acl token", "acl" and ""."""
    words, merged = command.split(), {}
    for length in range(len(words) + 1):
        for key, value in SAMPLES.get(" ".join(words[:length]), {}).items():
            merged[key] = merged.get(key, {}) | value if isinstance(value, dict) else value
    return merged


def flag_lines(command, flag, samples):
    name = flag["Name"]
    base = shlex.split(samples["with"].get(name, samples["base"]))
    rest = [word for word in base if word.partition("=")[0] != f"-{name}"]
    if flag["TakesValue"]:
        assert name in samples["values"], f"samples.toml has neither a value nor a reason for {command} -{name}"
        variants = [[f"-{name}={value}"] for value in samples["values"][name]]
        if len(variants) > 1 and "repeat" in flag["Description"]:
            variants.append(variants[0] + variants[1])
        if samples["empty_values"] and not samples["valid_only"] and name != "format":
            variants.append([f"-{name}="])
    else:
        variants = [[f"-{name}=false" if flag["Default"] == "true" else f"-{name}"]]
    if not samples["valid_only"]:
        variants.append([])
    return [base if variant and sorted(variant + rest) == sorted(base) else variant + rest for variant in variants]


def command_lines(command, consul_flags):
    """The arguments of each case, the base first. Leading NAME=VALUE words are environment variables."""
    row, samples = command_table()[command], samples_of(command)
    if "skip" in samples:
        return []
    base = shlex.split(samples["base"])
    lines = [base, *map(shlex.split, samples["more"])]
    if not samples["valid_only"] and not row["Arguments"].endswith("[options]"):
        lines.append([word for word in base if word.startswith("-")])
        lines += [] if "..." in row["Arguments"] else [[*base, "extra"]]
    for flag in row["Flags"]:
        if flag["Name"] not in consul_flags or flag["Name"] in samples["skip_flags"]:
            continue
        if not flag["Section"] or samples["connection_flags"]:
            lines += flag_lines(command, flag, samples)
    if "http-addr" in consul_flags and "http-addr" not in samples["skip_flags"]:
        lines.append(["-http-addr=$failing", *(word for name, word in PER_REQUEST.items() if name in consul_flags), *base])
    return list(dict.fromkeys(map(tuple, lines)))
