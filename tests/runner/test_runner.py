"""The rules of tests/run, with small test suites that fail on purpose."""

import os
import pathlib
import subprocess
import sys

import pytest

from runner.jobs import Ctest, GoTest, Job, Pytest
from runner.paths import TESTS
from runner.sanitize import SANITIZERS, SanitizedPytest
from runner.schedule import Summary, run_jobs
from support.isolation import isolated

FAILS_ONCE = """
{marker}
def test_{name}():
    with open(__file__ + ".{name}", "a") as runs:
        is_first = runs.tell() == 0
        runs.write("x")
    assert not is_first
"""


@pytest.fixture
def suite(tmp_path):
    """suite(source) is a job that runs it as a test file."""
    (tmp_path / "pytest.ini").write_text((TESTS / "pytest.ini").read_text())

    def make(source, kind=Pytest, environment=None, **more):
        (tmp_path / "test_it.py").write_text("import os, pytest, subprocess\n" + source)
        environment = {"PYTHONPATH": str(TESTS), **(environment or {})}
        return kind(section="it", arguments=[tmp_path / "test_it.py"], python=sys.executable, environment=environment, **more)

    return make


@pytest.fixture
def run(capsys):
    """run(jobs...) returns the exit status and the lines of output."""

    def run(*jobs, slots=4):
        summary = Summary()
        run_jobs(jobs, slots, summary)
        return summary.finish(), capsys.readouterr().out.splitlines()

    return run


def runs(folder, name):
    return len((folder / f"test_it.py.{name}").read_text())


@pytest.mark.parametrize("workers", [0, 2])
def test_an_ordinary_failure_is_retried_and_named(suite, run, tmp_path, workers):
    status, lines = run(suite(FAILS_ONCE.format(marker="", name="a"), workers=workers))
    assert (status, runs(tmp_path, "a")) == (0, 2)
    assert lines[-2:] == [f"{tmp_path}/test_it.py::test_a", "everything passed; 0 skipped"]


@pytest.mark.parametrize("marker, workers", [("@pytest.mark.safety", 0), ("pytestmark = pytest.mark.safety", 2)])
def test_a_safety_failure_is_never_retried(suite, run, tmp_path, marker, workers):
    status, lines = run(suite(FAILS_ONCE.format(marker="", name="a") + FAILS_ONCE.format(marker=marker, name="b"), workers=workers))
    assert (status, runs(tmp_path, "b"), lines[-1]) == (1, 1, "failed: it; 0 skipped")


def test_many_failures_are_not_retried(suite, run, tmp_path):
    status, _ = run(suite("".join(FAILS_ONCE.format(marker="", name=name) for name in "abcd")))
    assert (status, runs(tmp_path, "a")) == (1, 1)


@pytest.mark.parametrize("source", ["def test_a(): assert False", "def test_a(): os._exit(1)", "syntax error", ""])
def test_a_lasting_failure_a_crash_and_an_empty_suite_fail(suite, run, source):
    assert run(suite(source))[0] == 1


def test_the_last_line_counts_the_skipped_tests_of_every_kind(suite, run, tmp_path):
    gtest = ["[  SKIPPED ] s.a (0 ms)", "[  SKIPPED ] s.b (1 ms)", "[  SKIPPED ] 2 tests, listed below:", "[  SKIPPED ] s.a"]
    (tmp_path / "gtest").write_text("\n".join(["padding"] * 1000 + gtest))
    (tmp_path / "CTestTestfile.cmake").write_text(
        "add_test(program cat gtest)\nadd_test(whole false)\nset_tests_properties(whole PROPERTIES SKIP_RETURN_CODE 1)\n"
    )
    ctest = Ctest(section="unit", arguments=[], build=str(tmp_path))
    go = GoTest(section="go", arguments=["echo", "    --- SKIP: TestA/b (0.00s)"])
    status, lines = run(suite("def test_a(): pytest.skip()"), ctest, go)
    assert (status, lines[-1]) == (0, "everything passed; 5 skipped")


def test_jobs_overlap_unless_they_run_alone(run, tmp_path):
    os.mkfifo(fifo := tmp_path / "fifo")

    def shell(script, **more):
        return Job(section="it", arguments=["timeout", "30", "sh", "-c", script], **more)

    last = shell(f"test -e {tmp_path}/written && test -e {tmp_path}/read", alone=True)
    assert run(last, shell(f"echo >{fifo}; touch {tmp_path}/written"), shell(f"cat {fifo}; touch {tmp_path}/read"))[0] == 0


@pytest.mark.skipif(not isolated(), reason="no network namespaces here")
def test_each_worker_has_a_network_of_its_own_with_only_loopback(suite, run, tmp_path):
    source = """
import socket
@pytest.mark.parametrize("n", range(4))
def test_it(n, worker_id):
    assert subprocess.check_output(["ip", "route"]) == b""
    with socket.create_server(("127.0.0.1", 0)) as server:
        socket.create_connection(server.getsockname()).close()
    open(f"{__file__}.{worker_id}", "w").write(os.readlink("/proc/thread-self/ns/net"))
"""
    assert run(suite(source, workers=2))[0] == 0
    networks = {file.read_text() for file in tmp_path.glob("test_it.py.gw*")}
    assert len(networks - {os.readlink("/proc/self/ns/net")}) == 2


@pytest.mark.parametrize(
    "kind, defect, report",
    [
        ("address", "none", None),
        ("address", "free", "heap-use-after-free"),
        ("address", "overflow", "signed-integer-overflow"),
        ("thread", "none", None),
        ("thread", "race", "data race"),
    ],
)
def test_a_sanitizer_report_fails_the_run_though_the_test_passed(suite, run, tmp_path, kind, defect, report):
    program = tmp_path / "defects"
    subprocess.run(["gcc", f"-fsanitize={SANITIZERS[kind]}", pathlib.Path(__file__).with_name("defects.c"), "-o", program], check=True)
    source = f"""
def test_a():
    assert subprocess.run(["setarch", "-R", "{program}", "{defect}"]).returncode == 0 or {bool(report)}
@pytest.mark.no_sanitizer("measures memory")
def test_b(): assert False
"""
    status, lines = run(suite(source, SanitizedPytest, {"TROUPE_SANITIZER": kind}, reports=tmp_path / "reports"))
    assert any(line.startswith("1 passed, 1 skipped") for line in lines)
    assert status == bool(report)
    assert not report or report in "\n".join(lines)
