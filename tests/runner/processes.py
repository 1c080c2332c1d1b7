"""The priority and the cleanup of the runner's child processes."""

import contextlib
import ctypes
import os
import pathlib
import signal
import time

PR_SET_CHILD_SUBREAPER = 36
CLEANUP_SECONDS = 10


def become_idle():
    """From now on, this process gets only the CPU time that others leave."""
    # With sched_autogroup, a priority counts only within a session, and tests start sessions of their own.
    os.setsid()
    with contextlib.suppress(OSError):
        while True:
            # The kernel accepts ten unprivileged writes a second.
            with contextlib.suppress(BlockingIOError):
                pathlib.Path("/proc/self/autogroup").write_text("19")
                break
    os.nice(19)
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


def descendants():
    children = {}
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            parent = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]
            children.setdefault(int(parent), []).append(int(pid))
    found = [os.getpid()]
    for pid in found:
        found += children.get(pid, [])
    return found[1:]


def signal_descendants(number):
    for pid in descendants():
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.kill(pid, number)


def stop_descendants():
    """SIGINT comes first, so that pytest tears down its fixtures and ninja removes partial outputs."""
    signal_descendants(signal.SIGINT)
    deadline = time.monotonic() + CLEANUP_SECONDS
    with contextlib.suppress(ChildProcessError):  # none is left
        while True:
            if time.monotonic() > deadline:
                signal_descendants(signal.SIGKILL)
            if not os.waitpid(-1, os.WNOHANG)[0]:
                time.sleep(0.05)


@contextlib.contextmanager
def supervised():
    """No process outlives the block, not even a daemon. SIGTERM and SIGHUP act like Ctrl-C."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signals = [signal.SIGINT, signal.SIGTERM]
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # as under nohup
        signals.append(signal.SIGHUP)
    for number in signals:
        signal.signal(number, signal.default_int_handler)
    try:
        yield
    finally:
        for number in signals:
            signal.signal(number, signal.SIG_IGN)
        stop_descendants()
