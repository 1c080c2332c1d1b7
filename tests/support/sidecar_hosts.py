"""The processes that run an agent's hosted sidecars. They outlive the agent."""

import pathlib
import signal

from support.process_owner import exits_on


def is_host(pid, data_dir):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().endswith(f"\0sidecar-host\0-data-dir={data_dir}\0".encode())
    except OSError:
        return False


def hosts_of(data_dir, mounted_at=None):
    return {int(each.stem) for each in pathlib.Path(data_dir).glob("sidecars/*.sock") if is_host(each.stem, mounted_at or data_dir)}


def kill_hosts(data_dir, mounted_at=None):
    """Returns once their ports are free."""
    for pid in hosts_of(data_dir, mounted_at):
        exits_on(pid, signal.SIGKILL)
