#!/usr/bin/env python3
"""Writes deploy/docs/reference/settings.md from `troupe validate -show-settings`, which reports the declarations in config.proto."""

import argparse
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Any

from markdown_table import table

HERE = pathlib.Path(__file__).resolve().parent
PAGE = HERE.parent / "docs/reference/settings.md"
COMMAND = "deploy/reference/settings.py build/deploy/agent/troupe"
Settings = dict[str, Any]

INTRODUCTION = f"""# Settings

<!-- Generated from messages/agent/config.proto by `{COMMAND}`. -->

Every key of the agent's [configuration files](../agent.md#configuration). `a.b` is the key `b` in the block `a`, and `a[]` is a block
that can be repeated. A duration is a string such as `"1m30s"`. A secret can be
[read from a file or an environment variable](../agent.md#secrets). "Reload" marks what a [reload](../agent.md#reload) applies; everything
else needs a restart. The defaults are those without `-dev`. A blank default is empty. A row with several names describes
each of those settings.

`troupe validate -show-settings /etc/troupe` prints the values in effect for your configuration.
"""

DEFINITIONS = {"services[]": "Service definitions", "checks[]": "Check definitions"}
# The least that is valid on any host.
MINIMAL: Settings = {"data_dir": "data", "advertise_addr": "127.0.0.1"}
# Repeated blocks have defaults only once there is one.
BLOCKS: Settings = {"replicate": [{"datacenter": "other"}], "audit": {"enabled": True, "sink": {"a": {"path": "audit"}}}}
# Lets any other TLS setting be valid. These names have the lowest precedence.
TLS_FILES: Settings = {"ca_file": "a", "cert_file": "a", "key_file": "a"}
# Valid values that are not the default, by a pattern of the key.
SAMPLES: Settings = {
    r"_addr|^addresses|^serf_.an$": "127.0.0.2",
    r"policy$": "deny",
    r"min_version": "TLSv1_3",
    r"cipher_suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    r"content_path": "/sample/",
}
SAMPLES_BY_TYPE: Settings = {"bool": True, "duration": "7s", "list of strings": ["127.0.0.2"], "block": {"name": "sample", "ttl": "1s"}}


class Drift(Exception):
    """A declaration contradicts the agent."""


def nested(key: str, value: Any) -> Settings:
    block, dot, rest = key.partition(".")
    return {block: nested(rest, value) if dot else value}


def report(agent: str, *configs: Settings) -> Settings:
    """What the agent makes of these files."""
    with tempfile.TemporaryDirectory() as folder:
        for number, config in enumerate(configs):
            pathlib.Path(folder, f"{number}.json").write_text(json.dumps(config))
        # Without the environment, which can change defaults.
        done = subprocess.run([agent, "validate", "-show-settings", "."], cwd=folder, env={}, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Drift(f"{configs}: {done.stderr}")
    settings: Settings = json.loads(done.stdout)
    return settings


class Reference:
    def __init__(self, agent: str) -> None:
        self.agent = agent
        self.client = report(agent, MINIMAL)
        self.blocks = report(agent, MINIMAL, BLOCKS)

    def check_passes_on(self, source: str, target: str) -> None:
        """Setting `source` must change `target` to the same value."""
        kind = self.client[source]["Type"]
        sample = next((value for pattern, value in SAMPLES.items() if kind == "string" and re.search(pattern, source)), None)
        sample = sample or SAMPLES_BY_TYPE.get(kind, "sample")
        if source == "service":
            sample = {"name": "sample"}
        base = {"data_dir": "data", "bind_addr": "127.0.0.1", "acl": {"enabled": True}, **TLS_FILES}
        shown = report(self.agent, base, nested(source, sample))[target]
        expected = "hidden" if shown["Secret"] else ["sample"] if kind == "block" else sample
        if shown["Value"] != expected:
            raise Drift(f"{target} does not take its value from {source}")

    def default(self, key: str) -> str:
        if text := self.client[key].get("Default"):
            if source := re.fullmatch("as `(.*)`", text):
                self.check_passes_on(source[1], key)
            return str(text)
        value = (self.blocks if "[]" in key else self.client)[key]["Value"]
        if value in (None, "", [], {}):
            return ""
        if self.client[key]["Type"] == "duration":
            value = re.sub(r"(?<=h)0m$", "", re.sub(r"(?<=m)0s$", "", value))
        return f"`{json.dumps(value)}`"

    def kind(self, key: str) -> str:
        return "secret" if self.client[key]["Secret"] else str(self.client[key]["Type"])

    def reloads(self, key: str) -> str:
        return "yes" if self.client[key]["Reloadable"] else ""

    def description(self, key: str) -> str:
        setting = self.client[key]
        if "Description" not in setting:
            raise Drift(f"{key} has no `about` in config.proto")
        low, high = setting.get("Min"), setting.get("Max")
        bounds = f" From {low} to {high}." if low and high else f" At least {low}." if low else f" At most {high}." if high else ""
        return f"{setting['Description']}{bounds}"

    def page(self) -> str:
        aliases, without_effect = [], []
        described: dict[str, list[tuple[str, str]]] = {}
        for key, setting in sorted(self.client.items(), key=lambda row: row[0].split(".")[0] in DEFINITIONS):
            if "AliasOf" in setting:
                aliases.append((key, setting["AliasOf"]))
            elif setting["Effect"] != "used":
                without_effect.append((key, self.description(key)))
            else:
                described.setdefault(DEFINITIONS.get(key.split(".")[0], setting["Section"]), []).append((key, self.description(key)))
        parts = [INTRODUCTION]
        for title, rows in described.items():
            if title.endswith("definitions"):
                cells = [[f"`{key.partition('.')[2]}`", self.kind(key), text] for key, text in rows]
                parts.append(section(title, "The keys of each block. A reload applies them.", ["Key", "Type", "Description"], cells))
            else:
                cells = [[f"`{key}`", self.kind(key), self.default(key), self.reloads(key), text] for key, text in rows]
                parts.append(section(title, "", ["Setting", "Type", "Default", "Reload", "Description"], folded(cells)))
        for alias, target in aliases:
            self.check_passes_on(alias, target)
        note = "The setting on the right takes precedence, and lists are combined. `acl_datacenter` also enables ACLs."
        cells = [[f"`{key}`", self.kind(key), self.reloads(key), f"`{target}`"] for key, target in aliases]
        parts.append(section("Other names", note, ["Setting", "Type", "Reload", "Stands for"], cells))
        note = "These are accepted so that Consul's files can be used unchanged. Most cause a warning when they are set."
        cells = [[f"`{key}`", self.kind(key), "yes" if self.client[key]["Effect"] == "none" else "", text] for key, text in without_effect]
        parts.append(section("Settings without effect", note, ["Setting", "Type", "Warning", "Purpose in Consul"], folded(cells)))
        return "\n".join(parts)


def folded(rows: list[list[str]]) -> list[list[str]]:
    """Gives each description once. Its settings follow each other, and share a row if they differ only in name.

    That applies to neighbors, and to the same key in several blocks. Other settings are equal only by chance.
    """
    families: dict[tuple[str, str], dict[tuple[str, ...], list[str]]] = {}
    family = ("", "")
    for name, *cells, description in rows:
        if description != family[1]:
            family = (name.rpartition(".")[2], description)
        families.setdefault(family, {}).setdefault(tuple(cells), []).append(name)
    return [
        [", ".join(names), *cells, "The same." if number else description]
        for (_, description), variants in families.items()
        for number, (cells, names) in enumerate(variants.items())
    ]


def section(title: str, note: str, head: list[str], rows: list[list[str]]) -> str:
    return "\n\n".join(filter(None, [f"## {title}", note, table(head, rows)])) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("agent", type=pathlib.Path, help="path of the troupe binary")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the page is out of date")
    options = parser.parse_args()
    try:
        page = Reference(str(options.agent.resolve())).page()
    except Drift as error:
        print(f"{error}\nCorrect that, then run: {COMMAND}", file=sys.stderr)
        return 1
    if not options.check:
        PAGE.write_text(page)
    elif PAGE.read_text() != page:
        print(f"deploy/docs/reference/settings.md is out of date. Run: {COMMAND}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
