"""Crash reports. crashing_program has the product's handler, and the bugs that the product lacks."""

import contextlib
import os
import pathlib
import re
import resource
import stat
import subprocess
from signal import SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGKILL, SIGQUIT, SIGSEGV, SIGSYS, SIGTRAP, SIGXCPU

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, wait_for
from support.old_kernel import UNDER_OLD_KERNEL
from support.sidecar_hosts import hosts_of

BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or pathlib.Path(__file__).resolve().parents[3] / "build")
END = "==> end of the crash report\n"
THROWN = r"Uncaught exception: {}\n(?s:.*)thrown at:\n(?s:.*) faults::{}\n"
# sudo sets a hard limit of 0, which root in a container cannot raise.
CORE_MAX = 4096 if resource.getrlimit(resource.RLIMIT_CORE)[1] else 0
needs_core_limit = pytest.mark.skipif(CORE_MAX == 0, reason="the hard core limit is 0")

pytestmark = [pytest.mark.crashes, pytest.mark.no_sanitizer("the sanitizer reports the crash")]


def crash(directory, fault, thread="main", stderr=subprocess.PIPE, under=()):
    command = [*under, BUILD / "tests/crashing_program", fault, thread, directory]
    return subprocess.run(command, stderr=stderr, text=True, timeout=60, check=False)


def saved(directory):
    (file,) = directory.glob("crashes/*")
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    return file.read_text()


@pytest.mark.parametrize("thread", ["main", "masked", "actor"])
@pytest.mark.parametrize(
    ("fault", "signal", "detail"),
    [
        ("null_write", SIGSEGV, r"Fault address: 0x0 (?s:.*)#0 \S+ faults::null_write"),
        ("null_call", SIGSEGV, r"#0 \S+ faults::null_call\n  #1 "),
        ("overflow", SIGSEGV, r"#63 \S+ faults::overflow"),
        ("smashed_stack", SIGSEGV, r"#1 \S+ faults::smashed_stack"),
        ("in_malloc", SIGSEGV, r"#0 \S+ malloc\n"),
        ("no_descriptors", SIGSEGV, r"#0 \S+ faults::no_descriptors"),
        ("two_threads", SIGSEGV, r"#0 \S+ faults::two_threads"),
        ("invariant", SIGABRT, r"broken invariant at .+crashing_program.cpp:\d+ (?s:.*) faults::invariant"),
        ("assertion", SIGABRT, r"Assertion '.*' failed(?s:.*) faults::assertion"),
        ("exception", SIGABRT, THROWN.format("std::runtime_error", "exception")),
        ("library_exception", SIGABRT, THROWN.format("std::out_of_range", "library_exception")),
    ],
)
def test_a_report_names_the_function(tmp_path, thread, fault, signal, detail):
    ended = crash(tmp_path, fault, thread)
    assert ended.returncode == -signal, ended.stderr
    report = saved(tmp_path)
    assert re.search(detail, report), report
    assert report.endswith(END) and ended.stderr.endswith(report) and ended.stderr.count("terminated by") == 1
    assert "a secret" not in ended.stderr and "41414141" not in report


def test_an_old_kernel_saves_a_report_when_no_descriptor_is_free(tmp_path):
    crash(tmp_path, "no_descriptors", under=UNDER_OLD_KERNEL)
    assert "faults::no_descriptors" in saved(tmp_path)


def test_a_system_error_shows_its_code_and_not_its_text(tmp_path):
    printed = crash(tmp_path, "system_error").stderr
    assert "cannot continue: No space left on device\n" in printed and "a secret" not in printed


@pytest.mark.parametrize("reader", ["stalled", "gone"])
def test_a_crash_does_not_wait_for_standard_error(tmp_path, reader):
    ends = os.pipe2(os.O_NONBLOCK)
    with open(ends[0]) as output, open(ends[1], "w") as stderr:
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(ends[1], b"x" * 4096)
        os.set_blocking(ends[1], True)
        if reader == "gone":
            output.close()
        fault, signal = ("null_write", SIGSEGV) if reader == "gone" else ("invariant", SIGABRT)
        assert crash(tmp_path, fault, stderr=stderr).returncode == -signal
    assert f"faults::{fault}" in saved(tmp_path)


def test_a_deadlocked_handler_is_killed(tmp_path):
    ended = crash(tmp_path, "locked_loader")
    assert ended.returncode == -SIGKILL and "Build ID" in ended.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may create a PID namespace")
@pytest.mark.parametrize(("fault", "signal"), [("null_write", SIGSEGV), ("locked_loader", SIGKILL)])
def test_the_first_process_of_a_container_ends_too(tmp_path, fault, signal):
    assert crash(tmp_path, fault, under=["unshare", "--pid", "--kill-child", "--mount-proc"]).returncode == 128 + signal


def test_a_report_that_cannot_be_saved_is_still_printed(tmp_path):
    (tmp_path / "crashes").touch()
    assert re.search(END + "==> cannot save the report as .*: Not a directory", crash(tmp_path, "null_write").stderr)


def test_sigquit_and_the_profile_show_every_thread(agents):
    server = agents(config={"enable_debug": True})
    tasks = f"/proc/{server.process.pid}/task"
    before = set(os.listdir(tasks))
    wait_for(lambda: "troupe::agent::signals::" in server.get("/debug/pprof/goroutine").text, what="the main thread's stack")
    profiled = set(re.findall(r"\((\d+)\), ran for .*\n#\t#0 ", server.get("/debug/pprof/goroutine").text))
    lasting = before & set(os.listdir(tasks))
    assert len(lasting) > 3 and lasting <= profiled
    assert server.stop(SIGQUIT, seconds=30) == -SIGQUIT
    report = saved(server.data_dir)
    assert lasting <= set(re.findall(r"^Thread (\d+) .*\n  #0 ", report, re.M)), report
    assert f"Sent by: PID {os.getpid()}\n" in report and "caf::" in report


def test_each_crash_is_logged_once_and_five_are_kept_for_debug(agents, tmp_path):
    server = agents(config=DENY)
    signals = [SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGTRAP, SIGSYS, SIGABRT, SIGXCPU]
    for each in signals:
        assert server.stop(each, seconds=30) == -each
        server.start()
        wait_for(lambda each=each: re.search(f"an earlier process crashed.*{each.name}", server.log_text()), what="the log line")
    assert server.log_text().count("an earlier process crashed") == len(signals)
    assert len(list(server.data_dir.glob("crashes/*"))) == 5
    assert len({each.name.split("-")[0] for each in server.data_dir.glob("crashes/*")}) == 5, "no PID decides the order"

    wait_for(lambda: ask(server, "GET", "/v1/acl/tokens", ROOT).status == 200, what="ACLs")
    rules = 'agent "n1" { policy = "read" }\n'
    denied, allowed = (token_for(server, rules + more)["SecretID"] for more in ("", 'operator = "read"'))
    capture = ("debug", "-capture=crashes", "-archive=false")
    assert re.search("crashes could not be captured.*403", run(server, *capture, f"-output={tmp_path}/no", token=denied).stderr)
    assert run(server, *capture, f"-output={tmp_path}/yes", token=allowed).stderr == ""
    reports = (tmp_path / "yes/crashes.txt").read_text()
    assert re.findall(r"terminated by signal (\w+)", reports) == [each.name for each in reversed(signals[-5:])]
    assert ROOT not in reports


def test_the_sidecar_host_reports_to_its_agent(agents):
    server = agents(config={"services": [{"name": "web", "port": 80, "connect": {"sidecar_service": {"hosted": True}}}]})
    (host,) = wait_for(lambda: hosts_of(server.data_dir), seconds=30, what="the sidecar host")
    os.kill(host, SIGSEGV)
    wait_for(lambda: "sidecar host terminated by signal SIGSEGV" in server.log_text(), seconds=30, what="the log line")
    wait_for(lambda: "run_sidecar_host" in server.get("/v1/agent/crashes").text, what="the report")


def test_the_proxy_reports_on_standard_error(agents):
    command = [BINARY, "connect", "proxy", "-service=web", f"-http-addr=127.0.0.1:{agents().port}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as proxy:
        proxy.stdout.readline()
        core_limit = resource.prlimit(proxy.pid, resource.RLIMIT_CORE)[0]
        proxy.send_signal(SIGSEGV)
        report = proxy.communicate(timeout=30)[1]
    assert "proxy terminated by signal SIGSEGV" in report and "run_connect_proxy" in report and core_limit == min(1, CORE_MAX)


@needs_core_limit
def test_no_core_is_dumped_where_the_limit_does_not_prevent_it(agents):
    """As with a piped dump under a hard limit of 0. The pipe is a setting of the whole machine, so the test raises the limit."""
    server = agents()
    resource.prlimit(server.process.pid, resource.RLIMIT_CORE, (CORE_MAX, CORE_MAX))
    server.process.send_signal(SIGSEGV)
    assert os.waitid(os.P_PID, server.process.pid, os.WEXITED | os.WNOWAIT).si_code == os.CLD_KILLED
    assert server.stop() == -SIGSEGV


@needs_core_limit
def test_core_dumps_are_opt_in(agents):
    server = agents(environment={"TROUPE_CORE_DUMPS": "true"}, under=["prlimit", "--core=0:4096"])
    assert resource.prlimit(server.process.pid, resource.RLIMIT_CORE) == (4096, 4096)


def test_an_invalid_core_dump_setting_is_refused(agents):
    refused = agents(environment={"TROUPE_CORE_DUMPS": "maybe"}, wait=False)
    assert refused.process.wait(30) == 1 and "TROUPE_CORE_DUMPS must be true or false, not maybe" in refused.log_text()
