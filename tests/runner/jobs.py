"""A job is one command: an install, a build or a test suite. Each kind knows how to read its result."""

import dataclasses
import json
import os
import re
import subprocess
import sys
import tomllib
import xml.etree.ElementTree

from runner.paths import BUILD, PYTHON, ROOT, TESTS
from runner.processes import become_idle
from support.crash_reports import reporting_to
from support.isolation import isolated

RETRY_RULES = tomllib.loads((TESTS / "runner/retried_tests.toml").read_text())["retry"]
RETRIED_TESTS = {test: rule["cause"] for rule in RETRY_RULES for test in rule["tests"]}
AGENT_AND_PYTHON = ("build troupe", "prepare python")


@dataclasses.dataclass
class Result:
    passed: bool
    output: str
    seconds: float = 0
    cpu_seconds: float = 0
    passed_tests: int = 0
    failed_tests: int = 0
    skips: list = dataclasses.field(default_factory=list)  # (test, reason)
    causes: dict = dataclasses.field(default_factory=dict)  # a line for each failed test
    blocked_by: str = ""  # the failed job that kept this one from running
    retry: "Job | None" = None  # decides instead of this result
    flaky: list = dataclasses.field(default_factory=list)  # tests that passed only on a retry
    test_cpu: dict = dataclasses.field(default_factory=dict)  # seconds by test, children included


@dataclasses.dataclass(kw_only=True)
class Job:
    section: str
    arguments: list
    detail: str = ""
    slots: int = 1  # its share of the machine
    alone: bool = False  # runs at the end, while nothing else does
    idle: bool = False  # gets only spare CPU time
    live: bool = False  # prints as it runs
    needs: tuple = ()  # names of jobs that must pass first
    locks: tuple = ()  # jobs that share one do not overlap
    environment: dict = dataclasses.field(default_factory=dict)
    isolate: bool = True
    as_root: bool = False
    is_retry: bool = False

    @property
    def name(self):
        return f"{self.section} ({self.detail})" if self.detail else self.section

    def command(self, scratch):
        return self.arguments

    def read(self, result, status, scratch):
        """Completes the result from the output and from files in `scratch`."""

    def retry_if_listed(self, result, failed, **changes):
        if not self.is_retry and failed and all(test.removeprefix(f"{TESTS}/") in RETRIED_TESTS for test in failed):
            detail = f"{self.detail}, retry" if self.detail else "retry"
            result.retry = dataclasses.replace(self, detail=detail, alone=True, is_retry=True, **changes)

    def start(self, scratch):
        scratch.chmod(0o711)  # an agent may switch to another user
        command = [*(isolated(self.as_root) if self.isolate else []), *self.command(scratch)]
        # A file, not a pipe: a process that a test left behind would keep a pipe open.
        with open(scratch / "output", "wb") as output:
            streams = {} if self.live else {"stdout": output, "stderr": output}
            environment = {**os.environ, **reporting_to(scratch / "crashes"), **self.environment}
            setup = become_idle if self.idle else None
            return subprocess.Popen(command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, preexec_fn=setup, **streams)


@dataclasses.dataclass(kw_only=True)
class Pytest(Job):
    """`arguments` are files, folders or tests."""

    options: tuple = ()
    workers: int = 0
    timeout: int = 180
    needs: tuple = AGENT_AND_PYTHON
    python: str = str(PYTHON / "bin/python")

    def command(self, scratch):
        command = [self.python, "-m", "pytest", "-q", "-rfE", "-p", "no:cacheprovider", f"--timeout={self.timeout}"]
        if self.workers > 1:
            # One test at a time, so that no long file holds up the end.
            command += [f"-n{self.workers}", "--maxschedchunk=1"]
            command += ["--isolate-workers"] if self.isolate and isolated(self.as_root) else []
        return [*command, f"--results={scratch / 'results.json'}", *self.options, *self.arguments]

    def read(self, result, status, scratch):
        if not (scratch / "results.json").exists():
            result.passed = False
            return
        found = json.loads((scratch / "results.json").read_text())
        result.passed_tests, result.failed_tests, result.skips = found["passed"], len(found["failed"]), found["skips"]
        result.test_cpu = found.get("cpu", {})
        result.causes = found.get("causes", {})
        if self.is_retry:
            result.passed = result.passed and not result.skips
            result.flaky = self.arguments if result.passed else []
        elif status == 1 and not found["never_retry"]:
            self.retry_if_listed(result, found["failed"], arguments=found["failed"], workers=0)


@dataclasses.dataclass(kw_only=True)
class Ctest(Job):
    """`arguments` are options of ctest."""

    build: str = str(BUILD)

    def command(self, scratch):
        report = ["--output-junit", scratch / "ctest.xml", "--test-output-size-passed", str(2**30)]
        return ["ctest", "--test-dir", self.build, "--output-on-failure", "--no-tests=error", f"-j{self.slots}", *report, *self.arguments]

    def read(self, result, status, scratch):
        if not (scratch / "ctest.xml").exists():
            return
        for case in xml.etree.ElementTree.parse(scratch / "ctest.xml").iter("testcase"):
            # ctest takes a GoogleTest program for one test, whatever it skips.
            output, outcome = case.findtext("system-out") or "", case.get("status")
            skips = list(gtest_skips(output))
            if not skips and outcome in ("notrun", "disabled"):
                skips = [(case.get("name"), output.strip() or outcome)]
            result.skips += skips
            result.test_cpu |= printed_cpu_times(output)
            result.passed_tests += output.count("[       OK ]") or int(outcome == "run" and not skips)
            result.failed_tests += outcome == "fail"


def printed_cpu_times(output):
    return {test: float(seconds) for test, seconds in re.findall(r"^\[      CPU \] (\S+) (\S+) s$", output, re.M)}


def gtest_skips(output):
    for text in output.split("[ RUN      ]"):
        if test := re.search(r"^\[  SKIPPED \] ([^\s,]+).* \(\d+ ms\)$", text, re.M):
            reason = re.search(r": Skipped\n(.+)", text[: test.start()])
            yield test[1], reason[1] if reason else "no reason given"
    for test in re.findall(r"^\[ DISABLED \] (\S+)", output, re.M):
        yield test, "remove DISABLED_ from its name"


class GoTest(Job):
    """Prints what `go test -v` prints, or only the skipped tests and the totals."""

    def read(self, result, status, scratch):
        for test in re.findall(r"^\s*--- SKIP: (\S+)", result.output, re.M):
            # The reason is the last line that the test logged.
            logged = re.findall(rf"^=== \w+ +{re.escape(test)}\n(?: +\S+\.go:\d+: (.*)\n)+", result.output, re.M)
            result.skips.append((test, logged[-1] if logged else "no reason given"))
        if totals := re.search(r": (\d+) passed, (\d+) failed$", result.output, re.M):
            result.passed_tests, result.failed_tests = map(int, totals.groups())
        else:
            result.passed_tests, result.failed_tests = result.output.count("--- PASS: "), result.output.count("--- FAIL: ")


class OfficialTests(GoTest):
    """clients/official/run.py, which exits with 1 only if tests failed and no agent did."""

    def read(self, result, status, scratch):
        super().read(result, status, scratch)
        if self.is_retry and result.passed:
            result.flaky = self.arguments[self.arguments.index("--tests") + 1 :]
        elif status == 1:
            failed = re.findall(r"^failed: (\S+)$", result.output, re.M)
            self.retry_if_listed(result, failed, arguments=[*self.arguments, "--jobs=1", "--tests", *failed])


def say(text):
    sys.stdout.write(text if text.endswith("\n") else text + "\n")
    sys.stdout.flush()
