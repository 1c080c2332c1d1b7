import sys

import pytest

from runner import jobs
from runner.jobs import Pytest
from runner.paths import TESTS
from runner.schedule import Schedule
from runner.summary import Summary


@pytest.fixture
def suite(tmp_path):
    """suite(source) is a job that runs it as a test file."""
    (tmp_path / "pytest.ini").write_text((TESTS / "pytest.ini").read_text())

    def make(source, kind=Pytest, environment=None, **more):
        (tmp_path / "test_it.py").write_text("import os, pytest, subprocess\n" + source)
        environment = {"PYTHONPATH": str(TESTS), **(environment or {})}
        return kind(section="it", arguments=[tmp_path / "test_it.py"], python=sys.executable, needs=(), environment=environment, **more)

    return make


@pytest.fixture
def run(capsys, tmp_path):
    """run(jobs...) returns the exit status and the lines of output."""

    def run(*jobs, slots=4, allowed=None):
        summary = Summary(strict=allowed is not None)
        summary.rules = allowed
        Schedule(jobs, slots, summary, tmp_path).run()
        return summary.finish(), capsys.readouterr().out.splitlines()

    return run


@pytest.fixture
def listed(monkeypatch, tmp_path):
    """The suite's test_a and test_b may be retried."""
    monkeypatch.setattr(jobs, "RETRIED_TESTS", {f"{tmp_path}/test_it.py::test_{name}": "a cause" for name in "ab"})
