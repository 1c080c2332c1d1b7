#!/usr/bin/env python3
"""Finds keys of the configuration that do nothing and do not say so. A key either has an `effect` in
messages/agent/config.proto, by which the agent names it at its start, or is an alias, or code that acts on it reads it; and
 a test names it."""
import pathlib
import re
import sys

from report import report

ROOT = pathlib.Path(__file__).resolve().parents[2]
AGENT = ROOT / "deploy/agent"
# These only check settings or show them.
CARRIERS = ("agent_validate", "agent_flags", "agent_effects", "agent_changes", "agent_files", "debug_config",
            "effective_settings", "agent_warnings")


def keys_in_use():
    """("ports.http", whether it is an alias) of every key without an effect."""
    text = re.sub(r'"(\\.|[^"\\])*"|//.*', "", (ROOT / "messages/agent/config.proto").read_text())
    text = re.sub(r"field \{[^}]*\}", "", text)
    blocks = {name: re.findall(r"(?:optional|repeated)\s+([\w.]+)\s+(\w+)\s*=\s*\d+\s*(\[[^;]*\])?;|(map)<[^>]*>\s+(\w+)\s*=\s*\d+\s*(\[[^;]*\])?;",
                               body)
              for name, body in re.findall(r"^message (\w+) \{(.*?)^\}", text, re.M | re.S)}

    def below(block, path):
        for kind, name, options, _, map_name, map_options in blocks[block]:
            if "effect:" in (options or map_options):
                continue
            key = f"{path}{name or map_name}"
            if kind in blocks:
                yield from below(kind, key + ".")
            else:
                yield key, "alias_of:" in options

    return list(below("Config", ""))


def faults():
    code = "\n".join(file.read_text() for file in AGENT.glob("*/*.[ch]pp") if not file.name.startswith(CARRIERS))
    tests = "\n".join(file.read_text() for folder in ("process", "deploy", "gossip", "faults", "clients", "support", "under_consul")
                      for file in (ROOT / "tests" / folder).rglob("*")
                      if file.suffix in (".py", ".cpp") and "check_settings" not in file.name)
    tests = tests.replace("\\n", " ")
    for key, is_alias in keys_in_use():
        name = key.rsplit(".", 1)[-1]
        if not is_alias and not re.search(rf"(\.|->){name}_?\b|[{{(,]\s*{name}\b", code):
            yield f"messages/agent/config.proto: {key}: nobody reads it; say so by its effect"
        elif not re.search(rf"\b{name}\b|-{name.replace('_', '-')}\b", tests):
            yield f"messages/agent/config.proto: {key}: no test sets it"


if __name__ == "__main__":
    sys.exit(report(faults(), "every setting acts or says that it does not"))
