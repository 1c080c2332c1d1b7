"""Signals reach every process of a user's program, and `lock` holds its lock until the last one has exited."""

import contextlib
import os
import pathlib
import pty
import select
import shlex
import signal
import subprocess
import sys

import pytest

from support.agent import BINARY, agent, wait_for

# Records the signals that it gets, and exits only when the file `go` exists.
WORKER = """
import os, signal, sys, time
name = sys.argv[1]
def record(number, _):
    with open(name + ".signals", "a") as file:
        print(number, file=file)
for each in ("SIGHUP", "SIGINT", "SIGTERM", "SIGQUIT", "SIGUSR1", "SIGUSR2"):
    signal.signal(getattr(signal, each), record)
if name == "group":
    os.setpgid(0, 0)
if name == "daemon":
    os.setsid()
with open(name + ".pid", "w") as file:
    print(os.getpid(), file=file)
while not os.path.exists("go"):
    time.sleep(0.02)
"""
FORWARDED = [signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2]
TERMINATING = [signal.SIGINT, signal.SIGTERM]
STDIN_MODES = ["-pass-stdin=false", "-pass-stdin=true"]


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def wait_for_catalog(server):
    wait_for(lambda: "serfHealth" in server.get("/v1/health/node/n1").text, what="the node's check")


@pytest.fixture(scope="module")
def server():
    started = agent("-log-level=debug", config={"disable_remote_exec": False})
    try:
        wait_for_catalog(started)
        yield started
    finally:
        started.close()


class job:
    """One CLI process, with its own directory, session and lock prefix."""

    def __init__(self, server, directory):
        self.server, self.directory, self.prefix = server, directory, f"{directory.parent.name}/{directory.name}"
        self.environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}", "SHELL": "/bin/sh"}
        self.process = None
        directory.mkdir()
        (directory / "worker.py").write_text(WORKER)

    def start(self, *words, under=()):
        with open(self.directory / "output", "w") as output:
            self.process = subprocess.Popen(
                # The test run itself may ignore signals, as under nohup.
                ["env", "--default-signal", *under, BINARY, *words],
                env=self.environment,
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        return self

    def lock(self, script, *flags, under=()):
        return self.start("lock", *flags, self.prefix, "echo $$ >shell.pid; " + script, under=under)

    def read(self, name):
        file = self.directory / name
        return file.read_text() if file.exists() else ""

    def pid(self, name):
        return int(wait_for(lambda: self.read(name + ".pid"), seconds=30, what=f"the process {name}"))

    def signals(self, name):
        return [int(each) for each in self.read(name + ".signals").split()]

    def holder(self):
        found = self.server.get(f"/v1/kv/{self.prefix}/.lock")
        return found.json()[0].get("Session") if found.status == 200 else None

    def assert_locked_after_the_shell(self):
        shell = self.pid("shell")
        wait_for(lambda: not is_running(shell), what="the shell's exit")
        rival = subprocess.run(
            [BINARY, "lock", "-timeout=300ms", self.prefix, "true"], env=self.environment, capture_output=True, check=False
        )
        assert b"timeout during lock acquisition" in rival.stderr
        assert self.holder() and self.process.poll() is None

    def finish(self):
        (self.directory / "go").touch()
        return self.process.wait(60) if self.process else None


@pytest.fixture
def jobs(server, tmp_path):
    made = []

    def make():
        made.append(job(server, tmp_path / str(len(made))))
        return made[-1]

    yield make
    for each in made:
        each.finish()


def worker(name):
    return f"{shlex.quote(sys.executable)} -S worker.py {name}"


# The last command keeps the shell from replacing itself with a worker.
THREE_WORKERS = f"ulimit -c 0; {worker('background')} & {worker('group')} & {worker('foreground')}; true"
NAMES = ["background", "group", "foreground"]


@pytest.mark.safety
@pytest.mark.parametrize("mode", STDIN_MODES)
@pytest.mark.parametrize("number", FORWARDED)
def test_lock_forwards_a_signal_to_the_whole_job_and_keeps_the_lock(jobs, mode, number):
    one = jobs().lock(THREE_WORKERS, mode)
    pids = [one.pid(name) for name in NAMES]
    one.process.send_signal(number)
    wait_for(lambda: all(one.signals(name) for name in NAMES), what="the signal in every worker")
    one.assert_locked_after_the_shell()
    assert one.finish() == 0
    assert [one.signals(name) for name in NAMES] == [[number]] * 3
    assert not any(map(is_running, pids)) and one.holder() is None


@pytest.mark.safety
def test_lock_kills_a_job_that_ignores_the_signal_or_the_loss_of_the_lock(jobs, server):
    """The cases run side by side, since each waits for the grace period."""
    cases = [(jobs().lock(THREE_WORKERS, mode, "-child-exit-code"), number) for mode in STDIN_MODES for number in [*TERMINATING, None]]
    pids = {one: [one.pid(name) for name in NAMES] for one, _ in cases}
    for one, number in cases:
        if number:
            one.process.send_signal(number)
        else:
            server.put(f"/v1/session/destroy/{one.holder()}")

    def all_have_exited():
        for one, number in cases:
            assert not number or one.holder() or not any(map(is_running, pids[one])), "released while the job runs"
        return all(one.process.poll() is not None for one, _ in cases)

    wait_for(all_have_exited, seconds=60, every=0.1, what="the exit of every lock command")
    for one, number in cases:
        assert one.process.returncode == (0 if number else 2), one.read("output")
        assert [one.signals(name) for name in NAMES] == [[number or signal.SIGTERM]] * 3
        assert not any(map(is_running, pids[one])) and one.holder() is None


@pytest.mark.safety
def test_lock_renews_its_session_until_background_processes_have_exited(jobs, server):
    cases = [jobs().lock(f"{worker(name)} & exit 3", mode, "-child-exit-code") for mode in STDIN_MODES for name in ("background", "group")]
    for one in cases:
        one.assert_locked_after_the_shell()
    for one in cases:
        renewal = f"/v1/session/renew/{one.holder()}"
        wait_for(lambda renewal=renewal: renewal in server.log_text(), seconds=30, every=0.2, what="a renewal")
        assert one.process.poll() is None
        assert (one.finish(), one.read("output"), one.holder()) == (2, "Error running handler: exit status 3\n", None)


@pytest.mark.parametrize("mode", STDIN_MODES)
def test_a_daemon_and_an_inherited_child_are_not_part_of_the_job(jobs, mode):
    one = jobs().lock(f"{worker('daemon')} &", mode, under=["sh", "-c", f'{worker("inherited")} & exec "$@"', "sh"])
    assert one.process.wait(60) == 0
    assert is_running(one.pid("daemon")) and is_running(one.pid("inherited"))


def test_nohup_protects_the_jobs_of_lock_and_watch(jobs):
    script = f"exec {worker('foreground')}"
    for one in (jobs().lock(script, under=["nohup"]), jobs().start("watch", "-type=nodes", script, under=["nohup"])):
        one.pid("foreground")
        one.process.send_signal(signal.SIGHUP)
        one.process.terminate()
        assert wait_for(lambda one=one: one.signals("foreground"), what="a signal") == [signal.SIGTERM]
        assert one.finish() == 0


class terminal:
    """A shell script on a pseudo-terminal."""

    def __init__(self, one, script):
        self.shown = ""
        self.pid, self.master = pty.fork()
        if self.pid == 0:
            os.chdir(one.directory)
            os.execve("/bin/sh", ["sh", "-c", script, BINARY, one.prefix], one.environment)

    def expect(self, text):
        readable = select.poll()
        readable.register(self.master, select.POLLIN)
        while text not in self.shown:
            assert readable.poll(30_000), f"no {text!r} in {self.shown!r}"
            self.shown += os.read(self.master, 4096).decode()

    def type(self, keys):
        os.write(self.master, keys.encode())

    def close(self):
        os.killpg(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        os.close(self.master)


@pytest.mark.parametrize(("mode", "source"), [("-pass-stdin=true", ""), ("-pass-stdin=false", "</dev/tty")])
def test_a_job_reads_the_terminal_and_ctrl_z_does_not_suspend_it(jobs, mode, source):
    child = f"read a {source}; echo first=$a; read b {source}; echo second=$b"
    # With job control, as in an interactive shell: an orphaned process group cannot be suspended.
    inner = f'"$0" lock {mode} "$1" {shlex.quote(child)}; read c; echo third=$c'
    with contextlib.closing(terminal(jobs(), f'set -m; sh -c {shlex.quote("trap : TSTP; " + inner)} "$0" "$1"; echo status=$?')) as on:
        on.type("one\n")
        on.expect("first=one")
        on.type("\x1a")
        on.expect("^Z")
        on.type("two\n")
        on.expect("second=two")
        on.type("three\n")
        on.expect("third=three")
        on.expect("status=0")


@pytest.mark.parametrize("mode", STDIN_MODES)
def test_ctrl_c_reaches_each_process_once(jobs, mode):
    one = jobs()
    with contextlib.closing(terminal(one, f'exec "$0" lock -verbose {mode} "$1" {shlex.quote(THREE_WORKERS)}')) as on:
        for name in NAMES:
            one.pid(name)
        on.type("\x03")
        on.expect("Shutdown triggered")
        wait_for(lambda: all(one.signals(name) for name in NAMES), what="the signal in every worker")
        one.finish()
        on.expect("Cleanup succeeded")
    assert [one.signals(name) for name in NAMES] == [[signal.SIGINT]] * 3


def test_watch_signals_its_handlers_process_group_and_then_kills_it(jobs):
    names = ["background", "foreground"]
    script = f"ulimit -c 0; {worker('background')} & {worker('foreground')}; true"
    cases = [(jobs().start("watch", "-type=nodes", script), number) for number in FORWARDED + TERMINATING]
    pids = [one.pid(name) for one, _ in cases for name in names]
    for one, number in cases:
        one.process.send_signal(number)
    for one, number in cases:
        assert one.process.wait(60) == (0 if number in TERMINATING else 128 + number)
        assert [one.signals(name) for name in names] == [[number]] * 2
    wait_for(lambda: not any(map(is_running, pids)), what="the exit of every worker")


def test_the_agent_kills_the_process_groups_of_watch_handlers_and_exec_jobs(jobs, agents):
    handler, remote = jobs(), jobs()
    script = f"{worker('background')} & {worker('foreground')}; true"
    watch = {"type": "nodes", "args": ["sh", "-c", f"cd {handler.directory}; {script}"]}
    own = agents(config={"disable_remote_exec": False, "watches": [watch]})
    wait_for_catalog(own)
    remote.start("exec", f"-http-addr=127.0.0.1:{own.port}", "-wait=30s", f"cd {remote.directory}; {script}")
    pids = [one.pid(name) for one in (handler, remote) for name in ("background", "foreground")]
    own.process.terminate()
    wait_for(lambda: not any(map(is_running, pids)), seconds=30, what="the exit of every worker")
