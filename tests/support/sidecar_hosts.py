"""The processes that run an agent's hosted sidecars. They outlive the agent."""

import contextlib
import os
import pathlib
import select
import signal


def is_host(pid, data_dir):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().endswith(f"\0sidecar-host\0-data-dir={data_dir}\0".encode())
    except OSError:
        return False


def hosts_of(data_dir):
    return {int(each.stem) for each in pathlib.Path(data_dir).glob("sidecars/*.sock") if is_host(each.stem, data_dir)}


def kill_hosts(data_dir):
    """Returns once their ports are free."""
    for pid in hosts_of(data_dir):
        with contextlib.suppress(ProcessLookupError), open(os.pidfd_open(pid), "rb", buffering=0) as process:
            os.kill(pid, signal.SIGKILL)
            exited = select.poll()
            exited.register(process, select.POLLIN)
            exited.poll()
