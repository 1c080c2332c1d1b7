"""What tests do differently under `tests/run --sanitize` and `tests/coverage/run`."""

import contextlib
import os
import pathlib
import select
import signal

SANITIZER = os.environ.get("TROUPE_SANITIZER")
IS_SANITIZED = bool(SANITIZER)
COUNTS_COVERAGE = bool(os.environ.get("TROUPE_COVERAGE"))
TIMEOUT_FACTOR = 4 if IS_SANITIZED else 1
# Agent settings for requests that parse megabytes, which TSan slows down 20 to 50 times.
LONG_DEADLINE = {"performance": {"rpc_hold_timeout": "60s"}} if IS_SANITIZED else {}
# For a process that gets an environment of its own: its reports must reach the same folder.
SANITIZER_OPTIONS = {name: os.environ[name] for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS") if name in os.environ}
# An agent gives up its shutdown after 45 seconds, and then skips the leak check.
EXIT_SECONDS = 40


def exits_on(pid, *signals, seconds=None):
    with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(pid), "rb", buffering=0) as process:
        for each in signals:
            signal.pidfd_send_signal(process.fileno(), each)
        exited = select.poll()
        exited.register(process, select.POLLIN)
        return bool(exited.poll(seconds and seconds * 1000))
    return True


def stop_if_instrumented(pid):
    """Only a normal exit checks for leaks and writes coverage. A sanitized process that does not exit is reported like a leak."""
    if not (IS_SANITIZED or COUNTS_COVERAGE):
        return
    # A later SIGCONT could cancel the stop that LeakSanitizer waits for.
    if not exits_on(pid, signal.SIGCONT, signal.SIGTERM, seconds=EXIT_SECONDS) and IS_SANITIZED:
        report = pathlib.Path(os.environ["SANITIZER_REPORTS"], f"shutdown.{pid}")
        report.write_text(f"no exit within {EXIT_SECONDS} s of SIGTERM, in {os.environ.get('PYTEST_CURRENT_TEST')}\n")


def end_process(process):
    """For the teardown of a fixture."""
    if process.poll() is None:
        stop_if_instrumented(process.pid)
        process.kill()
        process.wait()
