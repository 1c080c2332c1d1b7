"""Every setting and agent flag, compared with Consul."""

import json
import os
import pathlib
import re

import pytest

from support.agent import BINARY
from support.isolation import isolated
from sweeps.comparison import Sweep, explaining_patterns, fail_on, mismatches
from sweeps.settings.cases import generate
from sweeps.settings.names import consul_names, troupe_flags, troupe_settings
from sweeps.settings.observe import observe
from sweeps.settings.samples import UNREPORTED

SWEEP = Sweep(pathlib.Path(__file__).parent)
pytestmark = [pytest.mark.long, pytest.mark.timeout(1500), pytest.mark.skipif(not isolated(), reason="no network namespaces here")]


def recording():
    return dict(map(json.loads, SWEEP.recording.read_text().splitlines()))


def check_subset(cases, pattern, folder):
    chosen = {name for name in cases if re.search(pattern, name)}
    assert chosen, f"no case matches {pattern}"
    needed = chosen | {cases[name].baseline for name in chosen}
    observed = observe(BINARY, {name: cases[name] for name in needed if name}, folder, threads=6)
    found = mismatches(recording(), {name: observed[name] for name in sorted(chosen)})
    fail_on([each for each in found if not any(explaining_patterns(difference, *each) for difference in SWEEP.differences)])


def test_troupe_matches_the_recording(tmp_path):
    settings, flags = troupe_settings(), troupe_flags(BINARY)
    cases = generate(settings, flags, recording()["names"])
    if pattern := os.environ.get("CASES"):
        check_subset(cases, pattern, tmp_path)
    else:
        SWEEP.check_troupe(observe(BINARY, cases, tmp_path, threads=6) | {"names": dict.fromkeys(settings | flags, True)})


@pytest.mark.consul
def test_consul_matches_the_recording(tmp_path):
    consul, settings = os.environ["CONSUL"], troupe_settings()
    names = consul_names(consul, settings, tmp_path)
    # Consul spends most of each case waiting for its election.
    observed = observe(consul, generate(settings, troupe_flags(BINARY), names), tmp_path, threads=20)
    SWEEP.check_consul(observed | {"names": dict.fromkeys(names, True)})


def test_no_sample_is_the_default():
    assert not [name for name, changed in recording().items() if not changed and not re.fullmatch(f"baseline .*|{UNREPORTED}", name)]
