"""Skips for what the root of a user namespace cannot do."""

import os
import pathlib

import pytest

IS_ROOT = os.geteuid() == 0 and pathlib.Path("/proc/self/uid_map").read_text().split()[2] != "1"

needs_root = pytest.mark.skipif(not IS_ROOT, reason="namespaces and other users need root")


def require_tun():
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
        pytest.skip("a link with delay needs access to /dev/net/tun")
