"""A real agent that crashes, exits or hangs fails the run, whatever its test has noticed."""

import sys
import textwrap

import pytest

from runner.jobs import Job
from runner.paths import TESTS

SUITE = """
import signal
from process.conftest import agents, pytest_runtest_makereport
from support import process_owner
from support.agent import BINARY, wait_for
from support.process_owner import exits_on
from support.sidecar_hosts import hosts_of
{marker}
def test_a(agents, tmp_path):
    one = agents()
    wait_for(lambda: "agent running" in one.log_text())  # a leader may be elected before that
    pid = one.process.pid
{body}
"""
CRASH = "exits_on(pid, signal.SIGSEGV)"
EXIT = "exits_on(pid, signal.SIGKILL)"
HOST_CRASH = """
one.put("/v1/agent/service/register", {"Name": "web", "Port": 80, "Connect": {"SidecarService": {"Hosted": True}}})
exits_on(*wait_for(lambda: hosts_of(one.data_dir), 30), signal.SIGSEGV)
"""
# A server that leaves waits for this long.
HANG = """
one.kill()
process_owner.EXIT_SECONDS = 1
agents(config={"skip_leave_on_interrupt": False, "performance": {"leave_drain_time": "40s"}})
"""
KILL_AFTER_TIMEOUT = """
one.pause()
with pytest.raises(subprocess.TimeoutExpired):
    one.stop(seconds=0.1)
one.kill()
"""


def source(body, marker=""):
    return SUITE.format(marker=marker and f"@pytest.mark.{marker}", body=textwrap.indent(body, "    "))


@pytest.mark.parametrize(
    "body, marker, expected",
    [
        pytest.param(f"{CRASH}; assert agents().put('/v1/kv/a').json()", "", ["crashed with SIGSEGV", "  #0 "], id="unnoticed crash"),
        pytest.param(f"{CRASH}; one.get('/')", "", ["crashed with SIGSEGV", "Consul agent running!"], id="crash that fails the test"),
        pytest.param(f"{CRASH}; one.process.wait(); one.start()", "xfail", ["crashed with SIGSEGV"], id="crash before a restart"),
        pytest.param(EXIT, "crashes", ["did not request", "Consul agent running!"], id="exit"),
        pytest.param(f"{EXIT}; one.kill(); one.start()", "", ["did not request"], id="exit before a kill"),
        pytest.param(HOST_CRASH, "", ["sidecar host terminated by signal SIGSEGV"], id="crash of a grandchild"),
        pytest.param("subprocess.run('ulimit -c 0; kill -ABRT $$', shell=True)", "", ["crashed with SIGABRT"], id="crash of a command"),
        pytest.param(HANG, "", ["did not exit within 1 s", "node::leave"], id="hung shutdown"),
        pytest.param(KILL_AFTER_TIMEOUT, "", ["its shutdown took too long"], id="hung shutdown that the test ends"),
    ],
)
def test_a_fault_fails_the_run_and_is_not_retried(suite, run, listed, body, marker, expected):
    status, lines = run(suite(source(body, marker)))
    output = "\n".join(lines)
    assert (status, lines[-1]) == (1, "0 passed, 1 failed, 0 skipped"), output
    assert "-- it (retry) started" not in lines and all(text in output for text in expected), output


def test_requested_exits_are_no_faults(suite, run):
    body = """
one.kill(); one.start(); one.stop(); one.kill(); one.start()
one.process.expect_exit(); exits_on(one.process.pid, signal.SIGKILL)
assert agents("-typo", wait=False).process.wait() == 1
agents().pause()
"""
    on_purpose = "@pytest.mark.crashes\ndef test_b(agents): agents().stop(signal.SIGSEGV, 30)\ndef test_c(): pass"
    status, lines = run(suite(source(body) + on_purpose, workers=2))
    assert (status, lines[-1]) == (0, "3 passed, 0 failed, 0 skipped"), lines


def test_a_crash_fails_a_job_that_is_not_pytest(run):
    script = "import signal; from support.agent import agent; one = agent(); one.stop(signal.SIGSEGV, 30); one.close()"
    status, lines = run(Job(section="other", arguments=[sys.executable, "-c", script], environment={"PYTHONPATH": str(TESTS)}))
    assert status == 1 and "==> agent terminated by signal SIGSEGV" in lines
