"""The owner of every process that a test starts. The pytest plugin installs it as subprocess.Popen, so no suite can bypass it.

A fault is a crash of any process, or a daemon's unrequested exit, hung shutdown or alarming log. A test requests an exit by
signalling the process while it runs, or by waiting for it.
"""

import contextlib
import os
import pathlib
import re
import select
import signal
import subprocess
import threading
import time

from support.crash_reports import ALARMS
from support.sanitizers import IS_INSTRUMENTED

# The commands that run until they are stopped, also behind a wrapper or in a shell line.
DAEMON = re.compile(r"(troupe|consul|/fd/\d+)'? (agent|connect proxy|sync kubernetes|snapshot agent)\b")
CRASH_SIGNALS = {signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP, signal.SIGSYS}
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT}
# An agent gives up its shutdown after 45 seconds.
EXIT_SECONDS = 40
LOG_LINES = 60

_owned = set()
_faults = []  # of processes that are not children
_lock = threading.Lock()


class OwnedProcess(subprocess.Popen):
    stop_signal = signal.SIGTERM  # at teardown

    def __init__(self, args, *more, **options):
        self.line = " ".join(map(os.fsdecode, args if isinstance(args, list | tuple) else [args]))
        self.is_daemon = bool(DAEMON.search(self.line))
        self.is_exit_expected = self.was_found_dead = self.is_overdue = self.has_hung = False
        self.stop_deadline = None
        # An injected exception is logged like a real one.
        self.checks_log = "FAULTY_CALLS" not in (options.get("env") or {})
        self.log = reopened(options.get("stderr"), options.get("stdout")) if self.is_daemon else None
        super().__init__(args, *more, **options)
        with _lock:
            _owned.add(self)

    def expect_exit(self):
        """It may exit by itself from now on, though it may not crash."""
        self.is_exit_expected = True

    def send_signal(self, number):
        if self.poll() is not None:
            # Or the wait() that usually follows would pass for an expected exit.
            self.was_found_dead |= not self.is_exit_expected
        elif number in STOP_SIGNALS | {signal.SIGKILL}:
            self.expect_exit()
            self.stop_deadline = self.stop_deadline or time.monotonic() + EXIT_SECONDS
        super().send_signal(number)

    def wait(self, timeout=None):
        try:
            status = super().wait(timeout)
        except subprocess.TimeoutExpired:
            self.is_overdue = self.is_daemon and bool(self.stop_deadline)
            raise
        self.expect_exit()
        return status

    def fault(self, may_crash):
        """Once it has ended: what went wrong, with its log."""
        text = ""
        if self.log:
            with self.log:
                text = self.log.read()
        alarm = ALARMS.search(text) if self.checks_log else None
        if self.has_hung:
            cause = f"did not exit within {EXIT_SECONDS} s of the signal to stop"
        elif self.is_overdue and self.returncode == -signal.SIGKILL:
            cause = "was killed because its shutdown took too long"
        elif -self.returncode in CRASH_SIGNALS:
            cause = not may_crash and f"crashed with {signal.Signals(-self.returncode).name}"
        elif self.is_daemon and (self.was_found_dead or not self.is_exit_expected):
            cause = f"exited with status {self.returncode}, which the test did not request by a signal, wait() or expect_exit()"
        else:
            cause = alarm and not may_crash and f"logged {alarm[0].strip()!r}"
        if not cause:
            return None
        at = text.rfind("\n", 0, alarm.start()) + 1 if alarm else len(text)
        lines = text[:at].splitlines()[-LOG_LINES:] + text[at:].splitlines()[:LOG_LINES]
        return "\n".join([f"process {self.pid} {cause}: {self.line[:1000]}", *lines])


def reopened(*streams):
    """The first that is a file, for reading from its present end. It stays readable after the test has deleted it."""
    for stream in streams:
        if hasattr(stream, "fileno") and (path := pathlib.Path(f"/proc/self/fd/{stream.fileno()}")).is_file():
            file = path.open(errors="replace")
            file.seek(0, os.SEEK_END)
            return file
    return None


def exits_on(pid, *signals, seconds=None):
    with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(pid), "rb", buffering=0) as process:
        for each in signals:
            signal.pidfd_send_signal(process.fileno(), each)
        exited = select.poll()
        exited.register(process, select.POLLIN)
        return bool(exited.poll(seconds and seconds * 1000))
    return True


def end_hung(pid):
    """SIGQUIT makes troupe report the stack of every thread."""
    exits_on(pid, signal.SIGQUIT, seconds=10) or exits_on(pid, signal.SIGKILL)


def end_processes(*processes):
    """The one teardown. Daemons shut down normally, since that can crash or hang too, and only that checks for leaks."""
    running = [each for each in processes if each and each.poll() is None]
    graceful = [each for each in running if isinstance(each, OwnedProcess) and (each.is_daemon or IS_INSTRUMENTED)]
    for each in graceful:
        each.send_signal(signal.SIGCONT)  # first: a later one could cancel the stop that LeakSanitizer waits for
        if not each.stop_deadline:  # a second signal would force the exit
            each.send_signal(each.stop_signal)
    for each in graceful:
        if each.poll() is None and not exits_on(each.pid, seconds=max(1, each.stop_deadline - time.monotonic())):
            each.has_hung = True
            end_hung(each.pid)
    for each in running:
        each.kill()
        each.wait()


def end_detached(pid):
    """The same for a daemon that another process has started."""
    if not exits_on(pid, signal.SIGCONT, signal.SIGTERM, seconds=EXIT_SECONDS):
        _faults.append(f"process {pid} did not exit within {EXIT_SECONDS} s of the signal to stop")
        end_hung(pid)


def end_remaining_daemons():
    end_processes(*(each for each in list(_owned) if each.is_daemon))


def take_faults(may_crash=False):
    """Those since the last call."""
    with _lock:
        ended = [each for each in _owned if each.poll() is not None]
        _owned.difference_update(ended)
    found = [*_faults, *filter(None, (each.fault(may_crash) for each in ended))]
    _faults.clear()
    return found
