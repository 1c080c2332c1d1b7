"""A file system that can be frozen, as for a volume snapshot."""

import contextlib
import subprocess

import pytest

from faults import namespaces


@contextlib.contextmanager
def ext4_disk(node):
    """A file system in memory cannot be frozen."""
    image = node.home / "image"
    try:
        for command in (["mkfs.ext4", "-q", image, "1G"], ["mount", "-o", "loop", image, node.disk]):
            subprocess.run(command, check=True, capture_output=True)
    except (OSError, subprocess.CalledProcessError) as error:
        pytest.skip(f"cannot mount a loop device: {error}")
    try:
        yield
    finally:
        namespaces.unmount(node.disk)


@contextlib.contextmanager
def frozen(disk):
    """The shell thaws it even if the test is killed; no signal ends a process that waits for a frozen file system."""
    script = 'trap "" PIPE TERM; fsfreeze -f "$0" && { echo frozen; read end; fsfreeze -u "$0"; }'
    with subprocess.Popen(["sh", "-c", script, disk], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True) as shell:
        assert shell.stdout.readline() == b"frozen\n"
        yield
