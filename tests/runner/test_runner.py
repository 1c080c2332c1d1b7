"""The rules of tests/run, with small test suites that fail on purpose."""

import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

from runner import main, previous, sections
from runner.jobs import RETRIED_TESTS, Ctest, GoTest, Job, OfficialTests
from runner.main import chosen_jobs, parse_options, real_consul
from runner.paths import TESTS
from runner.prerequisites import with_prerequisites
from runner.sanitize import SANITIZERS, SanitizedPytest
from runner.summary import Summary
from support.isolation import isolated
from upgrade.old_release import RELEASES

FAILS_ONCE = """
{marker}
def test_{name}():
    with open(__file__ + ".{name}", "a") as runs:
        is_first = runs.tell() == 0
        runs.write("x")
    assert not is_first
"""


def shell(name, script="true", **more):
    return Job(section=name, arguments=["timeout", "30", "sh", "-c", script], **more)


def events(lines):
    """+NAME for each start and -NAME for each end."""
    return " ".join(("+" if line.endswith(" started") else "-") + line.split()[1] for line in lines if line.endswith((" started", " s")))


def runs(folder, name):
    return len((folder / f"test_it.py.{name}").read_text())


@pytest.mark.parametrize("workers", [0, 2])
def test_a_listed_failure_is_retried_and_named(suite, run, listed, tmp_path, workers):
    status, lines = run(suite(FAILS_ONCE.format(marker="", name="a"), workers=workers))
    assert (status, runs(tmp_path, "a")) == (0, 2)
    assert lines[-2:] == [f"{tmp_path}/test_it.py::test_a", "1 passed, 0 failed, 0 skipped"]


@pytest.mark.parametrize("marker, workers", [("@pytest.mark.safety", 0), ("pytestmark = pytest.mark.safety", 2)])
def test_a_safety_failure_is_never_retried(suite, run, listed, tmp_path, marker, workers):
    status, lines = run(suite(FAILS_ONCE.format(marker="", name="a") + FAILS_ONCE.format(marker=marker, name="b"), workers=workers))
    assert (status, runs(tmp_path, "b"), lines[-1]) == (1, 1, "0 passed, 2 failed, 0 skipped")


@pytest.mark.parametrize("workers", [0, 2])
def test_the_last_lines_name_a_failed_test_and_its_cause(suite, run, workers):
    _, lines = run(suite(FAILS_ONCE.format(marker="", name="c"), workers=workers))
    assert lines[-3].endswith("test_it.py::test_c: assert not True")


@pytest.mark.parametrize("names", ["c", "abcd"])
def test_an_unlisted_failure_is_not_retried(suite, run, listed, tmp_path, names):
    status, _ = run(suite("".join(FAILS_ONCE.format(marker="", name=name) for name in names)))
    assert (status, {runs(tmp_path, name) for name in names}) == (1, {1})


@pytest.mark.parametrize("test, code, status", [("LockOneShot", 1, 0), ("LockOneShot", 3, 1), ("ACLBootstrap", 1, 1)])
def test_the_official_client_follows_the_same_list(run, test, code, status):
    script = f'[ "$2" = api.TestAPI_{test} ] || {{ echo "failed: api.TestAPI_{test}"; exit {code}; }}'
    assert run(OfficialTests(section="official", arguments=["sh", "-c", script]))[0] == status


def test_the_retry_list_is_short_and_names_real_tests():
    official = (TESTS / "clients/official/must_pass.txt").read_text().split()
    assert len(RETRIED_TESTS) <= 15
    for test, cause in RETRIED_TESTS.items():
        file, _, name = test.partition("[")[0].partition("::")
        assert cause and "ACL" not in test
        assert test in official or f"def {name}(" in (TESTS / file).read_text()


@pytest.mark.parametrize("known, more, status", [("ab", "", 0), ("a", "", 1), ("ab", "syntax error", 1)])
def test_only_listed_tests_of_the_last_release_may_fail(suite, run, tmp_path, known, more, status):
    known = {f"{tmp_path}/test_it.py::test_{name}": "corrected" for name in known}
    assert run(suite(f"def test_a(): assert 0\ndef test_b(): assert 0\n{more}", previous.PreviousTests, known=known))[0] == status


def test_no_test_of_the_part_consul_may_be_skipped(suite, run):
    job = suite("@pytest.mark.consul\ndef test_a(): pass", environment={"CONSUL": ""})
    job.section = "consul"
    status, lines = run(job, allowed=Summary().rules)
    assert status == 1 and "  NOT ALLOWED consul: test_it.py::test_a" in lines


@pytest.mark.parametrize("version, is_real", [("Consul v1.14.11", True), ("Consul v1.22.7 Revision troupe-0.12.0", False), ("", False)])
def test_troupe_does_not_pass_for_consul(monkeypatch, tmp_path, version, is_real):
    (tmp_path / "consul").write_text(f"#!/bin/sh\necho {version}")
    (tmp_path / "consul").chmod(0o755)
    monkeypatch.setenv("CONSUL", str(tmp_path / "consul"))
    assert bool(real_consul()) == is_real


@pytest.mark.parametrize("source", ["def test_a(): assert False", "def test_a(): os._exit(1)", "syntax error", ""])
def test_a_lasting_failure_a_crash_and_an_empty_suite_fail(suite, run, listed, source):
    assert run(suite(source))[0] == 1


def test_skips_of_every_kind_are_listed_with_their_reasons(suite, run, tmp_path):
    gtest = ["[ RUN      ] s.a", "a.cpp:1: Skipped", "be root", "[  SKIPPED ] s.a (0 ms)", "[ DISABLED ] s.DISABLED_b", "[  SKIPPED ] s.a"]
    (tmp_path / "gtest").write_text("\n".join(["[       OK ] s.c (0 ms)"] * 1000 + gtest))
    (tmp_path / "CTestTestfile.cmake").write_text(
        "add_test(program cat gtest)\nadd_test(whole false)\nset_tests_properties(whole PROPERTIES SKIP_RETURN_CODE 1)\n"
    )
    ctest = Ctest(section="unit", arguments=[], build=str(tmp_path))
    go_output = "=== RUN   TestA/b\n    a.go:1: hello\n    a.go:2: use Linux\n--- PASS: TestA (0.00s)\n    --- SKIP: TestA/b (0.00s)"
    go = GoTest(section="go", arguments=["echo", go_output])
    status, lines = run(suite("def test_a(): pytest.skip('set X')", workers=2), ctest, go)
    assert (status, lines[-1]) == (0, "1001 passed, 0 failed, 5 skipped")
    for reason, test in {"be root": "unit: s.a", "use Linux": "go: TestA/b", "set X": "it: test_it.py::test_a"}.items():
        assert lines[lines.index(f"skipped: {reason}") + 1] == f"  {test}"


@pytest.mark.parametrize(
    "change, is_allowed",
    [
        ({}, True),
        ({"tests": ["*::test_b"]}, False),
        ({"reason": "set Y"}, False),
        ({"job": "other"}, False),
        ({"unless_installed": "sh"}, False),
        ({"unless_installed": "no-such-program"}, True),
    ],
)
def test_a_strict_run_accepts_only_listed_skips(suite, run, change, is_allowed):
    status, lines = run(suite("def test_a(): pytest.skip('set X')"), allowed=[{"tests": ["*::test_a"], "reason": "set X", **change}])
    assert (status == 0) == is_allowed
    assert ("  NOT ALLOWED it: test_it.py::test_a" not in lines) == is_allowed


@pytest.mark.parametrize(
    "first, second, order",
    [
        ({}, {}, "+a +b"),
        ({"needs": ("b",)}, {}, "+b -b +a"),
        ({"locks": ("apt",)}, {"locks": ("apt",)}, "+a -a +b"),
        ({"slots": 3}, {"slots": 2}, "+a -a +b"),
        ({"slots": 9}, {"slots": 0}, "+a +b"),
        ({"alone": True}, {"slots": 0, "idle": True}, "+b -b +a"),
        ({"alone": True}, {"alone": True}, "+a -a +b"),
    ],
)
def test_jobs_overlap_unless_a_rule_forbids_it(run, first, second, order):
    assert events(run(shell("a", **first), shell("b", **second))[1]).startswith(order)


def test_a_small_job_does_not_overtake_a_large_one(run):
    assert events(run(shell("a"), shell("b", slots=4), shell("c"))[1]) == "+a -a +b -b +c -c"


def test_a_retry_waits_for_all_other_jobs(suite, run, listed):
    _, lines = run(suite(FAILS_ONCE.format(marker="", name="a"), slots=4), shell("b"))
    assert events(lines) == "+it -it +b -b +it -it"


@pytest.mark.parametrize("program", ["false", "no-such-program"])
def test_a_failed_build_fails_only_its_dependents(run, program):
    build = Job(section="build", arguments=[program], isolate=False)
    status, lines = run(build, shell("a", needs=("build",)), shell("b", needs=("a",)), shell("c"))
    assert (status, lines[-2:]) == (1, ["failed: build", "0 passed, 3 failed, 0 skipped"])
    assert "== b NOT RUN: build failed, 0 s" in lines
    assert "+c" in events(lines) and "+a" not in events(lines)


def test_the_table_has_the_cpu_time_of_a_jobs_children(run):
    _, lines = run(shell("busy", "python3 -c 'import time\nwhile time.process_time() < 0.6: pass'"))
    assert [line.split()[3:] for line in lines if line.startswith("busy")] == [["0:01", "passed"]]


def test_a_test_is_charged_for_its_children_also_while_they_run(suite, run):
    source = """
BUSY = ["python3", "-c", "import sys, time\\nwhile time.process_time() < 0.6: pass\\nprint(flush=True)\\nsys.stdin.read()"]
@pytest.fixture(scope="module")
def server():
    with subprocess.Popen(BUSY, stdin=-1, stdout=-1) as process:
        yield process.stdout.readline()
def test_running(server): pass
def test_ended(server): subprocess.run(BUSY, input=b"")
def test_cheap(server): pass
"""
    costs = {line.split("::")[1]: float(line.split()[0]) for line in run(suite(source))[1] if " it: " in line}
    assert min(costs["test_running"], costs["test_ended"]) >= 0.5 > costs.get("test_cheap", 0)


def test_jobs_may_open_more_files_than_debians_default():
    source = """
from runner import jobs, main
raise SystemExit(main.run([jobs.Job(section="a", arguments=["bash", "-c", "test $(ulimit -n) = 4096"])], 1, False))
"""
    subprocess.run(["prlimit", "--nofile=1024:4096", sys.executable, "-c", source], cwd=TESTS, check=True)


def test_an_idle_job_has_the_lowest_priority(run):
    script = "chrt -p $$ | grep SCHED_IDLE && ! grep -sv 'nice 19' /proc/self/autogroup"
    assert run(shell("a", script, idle=True))[0] == 0


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupt_leaves_no_process(number):
    source = """
from runner import jobs, main, processes
processes.CLEANUP_SECONDS = 0
daemon = 'trap "" INT TERM; echo $$; exec tail -f /dev/null'
command = ["sh", "-c", 'setsid -f sh -c "$0"; exec tail -f /dev/null', daemon]
raise SystemExit(main.run([jobs.Job(section="a", arguments=command, live=True)], 1, False))
"""
    with subprocess.Popen([sys.executable, "-c", source], cwd=TESTS, stdout=subprocess.PIPE) as runner:
        daemon = next(int(line) for line in runner.stdout if line.strip().isdigit())
        runner.send_signal(number)
        assert runner.wait(30) == 130
    assert not os.path.exists(f"/proc/{daemon}")


@pytest.mark.parametrize(
    "arguments, builds, strict",
    [
        ("", "troupe test_programs unit_tests", False),
        ("--quick", "troupe unit_tests", False),
        ("--only acl", "troupe", False),
        ("--only runner", "troupe", False),
        ("--only upgrade --skip upgrade-0.10.0", f"{' '.join(list(RELEASES)[1:])} troupe", False),
        ("--sanitize thread", "test_programs sanitize-thread instrumented CAF", False),
        ("--ci", "troupe test_programs unit_tests sanitized_tests all", True),
        ("--ci --no-build", "", True),
        ("--release previous consul full-size", "troupe test_programs unit_tests sanitized_tests", True),
        (
            "--release --skip full-size",
            f"{' '.join(RELEASES)} troupe test_programs sanitize-address sanitize-thread instrumented CAF",
            True,
        ),
        ("--release debian13", "", True),
        ("--release arm64", "troupe", True),
    ],
)
def test_only_what_is_needed_is_built(monkeypatch, arguments, builds, strict):
    monkeypatch.setenv("TROUPE", "troupe")
    _, options = parse_options(arguments.split())
    jobs = with_prerequisites(chosen_jobs(options), options.no_build)
    names = [job.name for job in jobs]
    assert " ".join(name.removeprefix("build ") for name in names if name.startswith("build ")) == builds
    assert all(need in names for job in jobs for need in job.needs)
    assert options.strict == strict


@pytest.mark.skipif(not isolated(), reason="no network namespaces here")
@pytest.mark.parametrize("arguments", ["", "--ci", "--quick", "--no-build", "--only acl", "--release", "--release soak", "--sanitize"])
def test_a_run_first_says_how_long_it_takes(monkeypatch, capsys, arguments):
    said_before = []
    monkeypatch.setattr(os, "environ", {**os.environ})
    monkeypatch.setattr(sys, "argv", ["tests/run", *arguments.split()])
    monkeypatch.setattr(main, "real_consul", lambda: "consul")
    monkeypatch.setattr(main, "run", lambda *_: said_before.append(capsys.readouterr().out))
    main.main()
    [said] = said_before
    assert re.match(r"On 2 cores this takes [a-z ]+\d+ (minutes|hours)", said)
    assert ("tests/run --quick" in said) == (arguments != "--quick")
    assert ("the first time" in said) == (arguments != "--no-build")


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
        ("address", "leak", "detected memory leaks"),
        ("address", "abort", "ABRT"),
        ("address", "hang", "did not exit within"),
        ("thread", "none", None),
        ("thread", "race", "data race"),
    ],
)
def test_a_sanitizer_report_fails_the_run_though_the_test_passed(suite, run, tmp_path, kind, defect, report):
    program = tmp_path / "defects"
    subprocess.run(["gcc", f"-fsanitize={SANITIZERS[kind]}", pathlib.Path(__file__).with_name("defects.c"), "-o", program], check=True)
    source = f"""
from support import process_owner
def test_a():
    process = subprocess.Popen(["setarch", "-R", "{program}", "{defect}"], stdout=subprocess.PIPE)
    process.stdout.readline()
    if {defect == "hang"}:
        process_owner.EXIT_SECONDS = 0.1
    process_owner.end_processes(process)
    assert process.returncode == 0 or {bool(report)}
@pytest.mark.no_sanitizer("measures memory")
def test_b(): assert False
"""
    status, lines = run(suite(source, SanitizedPytest, {"TROUPE_SANITIZER": kind}, reports=tmp_path / "reports"))
    assert any(line.startswith("1 passed, 1 skipped") for line in lines)
    assert status == bool(report)
    assert not report or report in "\n".join(lines)


@pytest.mark.parametrize("cores", [1, 2, 7])
def test_the_simulation_jobs_run_each_seed_once(monkeypatch, cores):
    monkeypatch.setattr(sections, "CORES", cores)
    ranges = [job.arguments[-1].removeprefix("--seeds=").split("..") for job in sections.simulation_jobs(2)]
    assert len(ranges) == cores
    assert [seed for first, last in ranges for seed in range(int(first), int(last) + 1)] == list(range(10000, 15000))
    runs = [map(int, job.arguments[-2:]) for job in sections.request_simulation_jobs(2)]
    assert [seed for first, count in runs for seed in range(first, first + count)] == list(range(4000, 6000))
