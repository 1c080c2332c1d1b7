#!/usr/bin/env python3
"""Finds keys of the configuration that do nothing and do not say so. A key either has an `effect` in
messages/agent/config.proto, by which the agent names it at its start, or it reaches a member of agent_config that
something beside the configuration reads, and a test names it."""
import pathlib
import re
import sys

from report import report

ROOT = pathlib.Path(__file__).resolve().parents[2]
AGENT = ROOT / "deploy/agent"
# These only carry settings on, check them, or show them.
CARRIERS = ("agent_config", "agent_validate", "agent_flags", "agent_effects", "agent_changes", "agent_files",
            "effective_settings", "agent_warnings")
# Read within agent_config to make other settings, or how these came about.
MAKES_OTHERS = {"client", "config_paths", "config_format", "any_extension"}
# Of what this version lacks: judged or shown, and named as without effect.
NOT_THERE = {"https", "grpc", "grpc_tls"}


def keys_in_use():
    """("ports.http", "http") of every key without an effect."""
    text = re.sub(r"//.*", "", (ROOT / "messages/agent/config.proto").read_text())
    blocks = {name: re.findall(r"(?:optional|repeated)\s+([\w.]+)\s+(\w+)\s*=\s*\d+\s*(\[[^;]*\])?;|(map)<[^>]*>\s+(\w+)\s*=\s*\d+\s*(\[[^;]*\])?;",
                               body)
              for name, body in re.findall(r"^message (\w+) \{(.*?)^\}", text, re.M | re.S)}

    def below(block, path):
        for kind, name, options, _, map_name, map_options in blocks[block]:
            if "(effect)" in (options or map_options):
                continue
            key = f"{path}{name or map_name}"
            if kind in blocks:
                yield from below(kind, key + ".")
            else:
                yield key

    return list(below("Config", ""))


def members():
    """(struct, member) of everything that agent_config is made of."""
    text = re.sub(r"//.*", "", (AGENT / "config/agent_config.hpp").read_text())
    for struct, body in re.findall(r"^struct (\w+) \{(.*?)^\};", text, re.M | re.S):
        for member in re.findall(r"^  [\w:][\w:<>, ]* (\w+)(?:\{[^;]*\}| = [^;]*)?;", body, re.M):
            yield struct, member


def faults():
    code = "\n".join(file.read_text() for file in AGENT.glob("*/*.cpp") if not file.name.startswith(CARRIERS))
    code = re.sub(r"set\(shown,.*", "", code)
    for struct, member in members():
        if member not in MAKES_OTHERS | NOT_THERE and not re.search(rf"(\.|->){member}\b", code):
            yield f"deploy/agent/config/agent_config.hpp: {struct}::{member}: nobody acts on it"
    readers = [*AGENT.glob("config/agent_*.cpp"), ROOT / "messages/hcl/config_text.cpp"]
    config = "\n".join(file.read_text() for file in readers)
    tests = "\n".join(file.read_text() for folder in ("process", "deploy", "gossip", "faults", "clients", "support")
                      for file in (ROOT / "tests" / folder).rglob("*")
                      if file.suffix in (".py", ".cpp") and "check_settings" not in file.name)
    tests = tests.replace("\\n", " ")
    for key in keys_in_use():
        name = key.rsplit(".", 1)[-1]
        if not re.search(rf"\b(?:has_)?{name}_?(?:\(|_size\()", config):
            yield f"messages/agent/config.proto: {key}: nobody reads it; say so by its effect"
        elif not re.search(rf"\b{name}\b|-{name.replace('_', '-')}\b", tests):
            yield f"messages/agent/config.proto: {key}: no test sets it"


if __name__ == "__main__":
    sys.exit(report(faults(), "every setting acts or says that it does not"))
