#!/usr/bin/env python3
"""Checks that a new limit, command, config entry field, error reason, feature level or condition recompiles under a quarter
of the agent:  check_rebuilds.py BUILD

The measure is source bytes, by the dependencies that the compiler wrote when it built the agent.
"""

import collections
import functools
import os
import pathlib
import subprocess
import sys

from build_units import ROOT, compiled_units
from report import report

SHARE_MAX = 0.25
OFTEN_EDITED = [
    "messages/limits/*.hpp",
    "messages/config_entry/kinds/*.proto",
    "messages/*/reasons.hpp",
    "messages/*/*_feature.hpp",
    "messages/cluster/latest_feature_level.hpp",
    "actors/**/condition_kinds.hpp",
]


def ninja_tool(build, *words):
    # -n keeps ninja from writing its logs, which a running build may have open.
    return subprocess.run(["ninja", "-n", "-t", *words], cwd=build, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def recompiled_shares(build):
    """For each header, the share of the agent that depends on it."""
    resolved = functools.cache(lambda name: os.path.realpath(build / name))
    of_agent = set(ninja_tool(build, "inputs", "troupe"))
    sizes = {unit.output: sum(file.stat().st_size for file in unit.sources) for unit in compiled_units(build) if unit.output in of_agent}
    users, output = collections.defaultdict(set), None
    for line in ninja_tool(build, "deps", *sizes):
        if line.startswith(" "):
            users[resolved(line.strip())].add(output)
        elif line:
            output = line.split(": ")[0]
    total = sum(sizes.values())
    return {header: sum(total if each.endswith(".gch") else sizes[each] for each in outputs) / total for header, outputs in users.items()}


def faults(build):
    shares = recompiled_shares(build)
    protos = [ROOT / "messages/command.proto", ROOT / "messages/config_entry/config_entry.proto"]
    for file in [*protos, *(each for pattern in OFTEN_EDITED for each in ROOT.glob(pattern))]:
        name = file.relative_to(ROOT)
        share = shares.get(str(build / name.with_suffix(".pb.h") if file.suffix == ".proto" else file))
        if share is None:
            yield f"{name}: no compiled file includes it; is the agent built?"
        elif share >= SHARE_MAX:
            yield f"{name}: a change recompiles {min(share, 1):.0%} of the agent: keep it out of widely included headers, or split it"


if __name__ == "__main__":
    sys.exit(report(faults(pathlib.Path(sys.argv[1]).resolve()), "routine changes recompile under a quarter of the agent"))
