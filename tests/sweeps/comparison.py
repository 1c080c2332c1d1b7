"""Compares what a sweep observed with Consul's recording. Observations are {case: {aspect: JSON value}}."""

import json
import os
import re
import tomllib

import pytest

ABSENT = "<absent>"
REMOVED = "<removed>"  # among changes, an absent aspect is an unchanged one
SHOWN = 200


def flatten(value, path):
    """One aspect for each leaf, so that a listed difference excuses no more than it names."""
    if not isinstance(value, dict | list) or not value:
        return {path: value}
    children = value.items() if isinstance(value, dict) else enumerate(value)
    return {aspect: leaf for key, child in children for aspect, leaf in flatten(child, f"{path}.{key}").items()}


def changes(before, after, missing=REMOVED):
    """The aspects of `after` that differ from `before`. A recording of changes reports a constant difference once."""
    return {
        key: after.get(key, missing) for key in sorted(before.keys() | after.keys()) if before.get(key, ABSENT) != after.get(key, ABSENT)
    }


def mismatches(recorded, observed):
    """(case, aspect, recorded value, observed value)"""
    return [
        (case, aspect, recorded[case].get(aspect, ABSENT), value)
        for case in observed
        for aspect, value in changes(recorded[case], observed[case], ABSENT).items()
    ]


def matches(pattern, text):
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), text, re.DOTALL)


def explaining_patterns(difference, case, aspect, consul, troupe):
    if difference.get("consul", consul) != consul or difference.get("troupe", troupe) != troupe:
        return set()
    cases = {pattern for pattern in difference["cases"] if matches(pattern, case)}
    aspects = {pattern for pattern in difference["aspects"] if matches(pattern, aspect)}
    return cases | aspects if cases and aspects else set()


def fail_on(found, stale=()):
    lines = [f"{case}: {aspect}: recorded {json.dumps(old)}, observed {json.dumps(new)}" for case, aspect, old, new in found]
    if lines or stale:
        title = f"{len(lines)} unexplained differences in {len({each[0] for each in found})} cases, {len(stale)} unused patterns"
        pytest.fail("\n".join([title, *(lines if os.environ.get("SHOW_ALL") else lines[:SHOWN]), *stale]), pytrace=False)


class Sweep:
    def __init__(self, folder):
        self.recording = folder / "consul.jsonl"
        self.differences = tomllib.loads((folder / "differences.toml").read_text()).get("difference", [])

    def recorded(self, cases):
        recorded = dict(json.loads(line) for line in self.recording.read_text().splitlines())
        odd = sorted(recorded.keys() ^ cases)
        assert not odd, f"these cases were added or removed since the recording (see tests/sweeps/README.md): {odd}"
        return recorded

    def check_troupe(self, observed):
        unexplained, used = [], [set() for _ in self.differences]
        for mismatch in mismatches(self.recorded(observed.keys()), json.loads(json.dumps(observed))):
            patterns = [explaining_patterns(difference, *mismatch) for difference in self.differences]
            used = [old | new for old, new in zip(used, patterns, strict=True)]
            if not any(patterns):
                unexplained.append(mismatch)
        assert all(difference["reason"].strip() for difference in self.differences)
        stale = [
            f"unused pattern {pattern!r} of: {difference['reason']}"
            for difference, patterns in zip(self.differences, used, strict=True)
            for pattern in sorted({*difference["cases"], *difference["aspects"]} - patterns)
        ]
        fail_on(unexplained, stale)

    def check_consul(self, observed):
        if os.environ.get("RECORD"):
            self.recording.write_text("".join(json.dumps(row, sort_keys=True) + "\n" for row in sorted(observed.items())))
        fail_on(mismatches(self.recorded(observed.keys()), json.loads(json.dumps(observed))))
