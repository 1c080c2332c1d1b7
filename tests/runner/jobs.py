"""A job is one test command. Each kind knows how to read its result."""

import dataclasses
import json
import os
import re
import subprocess
import sys
import time
import xml.etree.ElementTree

from runner.paths import BUILD, PYTHON, ROOT
from support.isolation import isolated

# More failures than this are no accident.
RETRIED_TESTS_MAX = 3


@dataclasses.dataclass
class Result:
    passed: bool
    output: str
    seconds: float = 0
    skipped: int = 0
    retry: "Job | None" = None  # decides instead of this result
    flaky: list = dataclasses.field(default_factory=list)  # tests that passed only on a retry


@dataclasses.dataclass(kw_only=True)
class Job:
    section: str
    arguments: list
    detail: str = ""
    slots: int = 1  # its share of the machine
    alone: bool = False
    needs: tuple = ()  # arguments of runner/prepare
    environment: dict = dataclasses.field(default_factory=dict)
    isolate: bool = True
    as_root: bool = False

    @property
    def name(self):
        return f"{self.section} ({self.detail})" if self.detail else self.section

    def command(self, scratch):
        return self.arguments

    def read(self, result, status, scratch):
        """Completes the result from the output and from files in `scratch`."""

    def run(self, scratch):
        began = time.monotonic()
        command = [*(isolated(self.as_root) if self.isolate else []), *self.command(scratch)]
        # A file, not a pipe: a process that a test left behind would keep a pipe open.
        with open(scratch / "output", "wb") as output:
            environment = {**os.environ, **self.environment}
            status = subprocess.call(command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        result = Result(status == 0, (scratch / "output").read_text(errors="replace"), time.monotonic() - began)
        self.read(result, status, scratch)
        return result


@dataclasses.dataclass(kw_only=True)
class Pytest(Job):
    """`arguments` are files, folders or tests."""

    options: tuple = ()
    workers: int = 0
    timeout: int = 180
    needs: tuple = ("python",)
    python: str = str(PYTHON / "bin/python")
    is_retry: bool = False

    def command(self, scratch):
        command = [self.python, "-m", "pytest", "-q", "-rfEs", "-p", "no:cacheprovider", f"--timeout={self.timeout}"]
        if self.workers > 1:
            # One test at a time, so that no long file holds up the end.
            command += [f"-n{self.workers}", "--maxschedchunk=1", "--durations=10"]
            command += ["--isolate-workers"] if self.isolate and isolated(self.as_root) else []
        return [*command, f"--results={scratch / 'results.json'}", *self.options, *self.arguments]

    def read(self, result, status, scratch):
        if not (scratch / "results.json").exists():
            result.passed = False
            return
        found = json.loads((scratch / "results.json").read_text())
        result.skipped = found["skipped"]
        if self.is_retry:
            result.passed = result.passed and not result.skipped
            result.flaky = self.arguments if result.passed else []
        elif found["never_retry"]:
            result.output += "".join(f"never retried: {test}\n" for test in found["never_retry"])
        elif status == 1 and 0 < len(found["failed"]) <= RETRIED_TESTS_MAX:
            detail = f"{self.detail}, retry" if self.detail else "retry"
            result.retry = dataclasses.replace(self, arguments=found["failed"], detail=detail, workers=0, alone=True, is_retry=True)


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
            inside = re.findall(r"^\[  SKIPPED \] (\S+).* \(\d+ ms\)$", case.findtext("system-out") or "", re.M)
            result.output += "".join(f"SKIPPED {test}\n" for test in inside)
            result.skipped += len(inside) or int(case.get("status") in ("notrun", "disabled"))


class GoTest(Job):
    """Prints what `go test -v` prints."""

    def read(self, result, status, scratch):
        result.skipped = len(re.findall(r"^\s*--- SKIP: ", result.output, re.M))
        result.flaky = re.findall(r"^passed when tried again: (.*)", result.output, re.M)


def say(text):
    sys.stdout.write(text if text.endswith("\n") else text + "\n")
    sys.stdout.flush()
