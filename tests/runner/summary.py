"""Prints each job's result, and at the end the times, the skips and the verdict."""

import collections
import fnmatch
import os
import shutil
import time
import tomllib

from runner.jobs import say
from runner.paths import TESTS

ALLOWED_SKIPS = TESTS / "runner/allowed_skips.toml"
COSTLIEST_TESTS = 25


def is_allowed(job, test, reason, rules):
    return any(
        fnmatch.fnmatch(job.name, rule.get("job", "*"))
        and any(fnmatch.fnmatch(test, pattern) for pattern in rule["tests"])
        and rule["reason"] in reason
        and not ("unless_installed" in rule and shutil.which(rule["unless_installed"]))
        for rule in rules
    )


def verdict(result):
    if result.blocked_by:
        return f"NOT RUN: {result.blocked_by} failed"
    return "passed" if result.passed else "needs a retry" if result.retry else "FAILED"


def minutes(seconds):
    return f"{round(seconds) // 60}:{round(seconds) % 60:02}"


class Summary:
    def __init__(self, strict=False):
        """If `strict`, a skip that is not allowed counts as a failure."""
        self.strict, self.rules = strict, tomllib.loads(ALLOWED_SKIPS.read_text())["skip"]
        self.began = time.monotonic()
        self.rows = []  # (start time, job, result)

    def add(self, job, result):
        if output := result.output.rstrip():
            say(f"== {job.name}\n{output}")
        say(f"== {job.name} {verdict(result)}, {result.seconds:.0f} s")
        self.rows.append((time.monotonic() - self.began - result.seconds, job, result))

    def print_times(self):
        rows = sorted((start, result.seconds, result.cpu_seconds, job.name, verdict(result)) for start, job, result in self.rows)
        rows.append((0, time.monotonic() - self.began, sum(os.times()[:4]), "total", ""))
        say(f"\n{'phase':36}{'start':>8}{'wall':>8}{'CPU':>8}")
        for *times, name, outcome in rows:
            say(f"{name:36}{''.join(minutes(each).rjust(8) for each in times)}  {outcome}".rstrip())

    def test_costs(self):
        """A line for each test function, with all its parameters; the costliest first."""
        costs = collections.Counter()
        for _, job, result in self.rows:
            for test, seconds in result.test_cpu.items():
                costs[f"{job.name}: {test.partition('[')[0]}"] += seconds
        return [f"{seconds:7.1f}  {test}" for test, seconds in costs.most_common() if seconds > 0]

    def print_skips(self):
        """Returns how many are not allowed."""
        by_reason, refused = {}, 0
        for _, job, result in self.rows:
            for test, reason in result.skips:
                is_refused = self.strict and not is_allowed(job, test, reason, self.rules)
                refused += is_refused
                by_reason.setdefault(reason, []).append(f"  {'NOT ALLOWED ' if is_refused else ''}{job.name}: {test}")
        for reason, tests in by_reason.items():
            say("\n".join([f"skipped: {reason}", *tests]))
        return refused

    def finish(self):
        """Prints the last lines and returns the exit status."""
        if costs := self.test_costs():
            say("\n".join(["\nCPU seconds of the costliest tests, children included", *costs[:COSTLIEST_TESTS]]))
        self.print_times()
        refused = self.print_skips()
        results = [result for *_, result in self.rows]
        if flaky := [test for result in results for test in result.flaky]:
            say("\n".join(["passed only on a retry:", *flaky]))
        failures = [(job, result) for _, job, result in self.rows if not result.passed and not result.retry]
        # A CI system may keep only the end of the log.
        for job, result in failures:
            for test, cause in result.causes.items():
                say(f"{job.name}: {test}: {cause}")
        causes = [job.name for job, result in failures if not result.blocked_by]
        if refused:
            causes.append(f"skips that tests/{ALLOWED_SKIPS.relative_to(TESTS)} does not list")
        if causes:
            say(f"failed: {', '.join(causes)}")
        passed = sum(result.passed_tests for result in results)
        failed = sum(result.failed_tests or 1 for _, result in failures) + refused
        say(f"{passed} passed, {failed} failed, {sum(len(result.skips) for result in results) - refused} skipped")
        return 1 if failed else 0
