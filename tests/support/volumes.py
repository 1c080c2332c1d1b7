"""Small volumes for data directories, and writers that fill them. VOLUME_FS=ext4 uses loop devices instead of tmpfs."""

import base64
import contextlib
import os
import subprocess

import pytest

from support.agent import wait_for

MIB = 1 << 20
RECOVERY_SECONDS = 60
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="a small file system needs root")


@pytest.fixture
def volumes(tmp_path):
    """volumes(megabytes) mounts one, and returns a data directory on it."""
    mounted = []

    def mount(megabytes):
        folder = tmp_path / f"volume{len(mounted)}"
        folder.mkdir()
        if os.environ.get("VOLUME_FS") == "ext4":
            image = folder.with_suffix(".img")
            subprocess.run(["mkfs.ext4", "-q", "-b", "4096", image, f"{megabytes}M"], check=True, capture_output=True)
            subprocess.run(["mount", "-o", "loop", image, folder], check=True)
        else:
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "tmpfs", folder], check=True)
        mounted.append(folder)
        return folder / "data"

    yield mount
    for folder in mounted:
        subprocess.run(["umount", "-l", folder], check=True)


def disk_use(folder):
    """As du counts it."""
    total = 0
    for file in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += file.stat().st_blocks * 512
    return total


def volume_use(data_dir):
    """Also of files without a name: the reserve, and any that is deleted but still open."""
    volume = os.statvfs(data_dir)
    return (volume.f_blocks - volume.f_bfree) * volume.f_frsize


def applied_index(server):
    """A stale read cannot tell: a server that is far behind forwards it."""
    return int(server.get("/v1/agent/self").json()["Stats"]["raft"]["applied_index"])


def reason(response):
    return response.headers.get("x-troupe-error-reason")


def set_operations(values):
    return [{"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value).decode()}} for key, value in values.items()]


def fill(agent, prefix, size, keys_max=100_000):
    """Writes new keys until one is refused: their number, and the refusal."""
    for count in range(keys_max):
        if (response := agent.put(f"/v1/kv/{prefix}{count}", os.urandom(size))).status != 200:
            return count, response
    raise AssertionError(f"{keys_max} keys were not refused")


def writes_resume(agent, key="after"):
    wait_for(lambda: agent.put(f"/v1/kv/{key}", "x" * 50_000).status == 200, RECOVERY_SECONDS, what="a write after data was freed")
