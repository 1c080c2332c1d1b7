"""The last release's own process tests, unchanged, against the new agent."""

import dataclasses
import json
import tomllib

from runner.jobs import AGENT_AND_PYTHON, Pytest
from runner.paths import BUILD, TESTS

TREE = BUILD / "previous"
KNOWN_FAILURES = TESTS / "runner/previous_failures.toml"


def known_failures():
    """Each test's entry, as a line of text."""
    listed = tomllib.loads(KNOWN_FAILURES.read_text())
    kinds = {"corrected": "a corrected result", "internals": "a test of internals"}
    return {test: f"{kinds[kind]}: {entry['reason']}" for kind, entries in listed.items() for entry in entries for test in entry["tests"]}


@dataclasses.dataclass(kw_only=True)
class PreviousTests(Pytest):
    """Passes if every failure is listed."""

    known: dict

    def read(self, result, status, scratch):
        super().read(result, status, scratch)
        if status != 1 or not result.failed_tests:
            return
        failed = [test.removeprefix(f"{TREE}/tests/") for test in json.loads((scratch / "results.json").read_text())["failed"]]
        unlisted = f"NOT LISTED in tests/{KNOWN_FAILURES.relative_to(TESTS)}"
        result.output += "".join(f"{test}: {self.known.get(test, unlisted)}\n" for test in failed)
        result.failed_tests = sum(test not in self.known for test in failed)
        result.passed = not result.failed_tests


def previous_jobs(slots):
    needs = (*AGENT_AND_PYTHON, "build test_programs", "prepare seaweedfs", "prepare kubernetes", "prepare previous")
    common = {"section": "previous", "arguments": [TREE / "tests/process"], "known": known_failures(), "needs": needs, "timeout": 300}
    return [
        PreviousTests(**common, options=("-m", "not alone"), workers=slots // 2, alone=True),
        PreviousTests(**common, detail="alone", options=("-m", "alone"), alone=True),
    ]
