"""What was measured, and on which machine."""

import os
import pathlib
import platform
import re
import statistics
import subprocess
import tempfile
import time

from .agents import require


def name_of(program: str) -> str:
    """troupe reports a Consul version too, and its own as the revision."""
    output = subprocess.check_output([program, "version"], text=True)
    found = re.findall(r"(troupe)-(\S+)", output) or re.findall(r"(Consul) v(\S+)", output)
    require(found, f"{program} is neither troupe nor Consul")
    return " ".join(found[0])


def checkout_commit() -> str:
    command = ["git", "-C", str(pathlib.Path(__file__).parent), "describe", "--always", "--dirty", "--exclude=*"]
    try:
        return subprocess.check_output(command, text=True, stderr=subprocess.DEVNULL).strip()
    except (OSError, subprocess.CalledProcessError):
        return "unknown"


def sync_ms(folder: pathlib.Path) -> float:
    times = []
    with tempfile.TemporaryFile(dir=folder) as file:
        for _ in range(50):
            began = time.monotonic()
            os.pwrite(file.fileno(), os.urandom(4096), 0)
            os.fdatasync(file.fileno())
            times.append(time.monotonic() - began)
    return statistics.median(times) * 1e3


def machine(folder: pathlib.Path) -> str:
    models = re.findall(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text()) or [platform.machine()]
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return (
        f"{len(os.sched_getaffinity(0))} cores of {models[0]}, {memory:.0f} GiB, Linux {platform.release().split('-')[0]}, "
        f"{sync_ms(folder):.2f} ms to write and sync 4 KiB, load average {os.getloadavg()[0]:.1f} at the start"
    )
