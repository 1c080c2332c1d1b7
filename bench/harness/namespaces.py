"""Network namespaces, and a link with a delay between two of them."""

import contextlib
import ctypes
import os
import pathlib
import subprocess
import sys

LONG_WIRE = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "long_wire.py"
CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


class Namespace:
    def __init__(self, address: str, ends: contextlib.ExitStack) -> None:
        if LIBC.unshare(CLONE_NEWNET) != 0:
            raise SystemExit(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}")
        self.network = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        ends.callback(os.close, self.network)
        self.address = address
        self.ip("link set lo up")

    def enter(self) -> None:
        """Sockets and processes that are made from now on are in its namespace."""
        if LIBC.setns(self.network, CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "entering a network namespace")

    def ip(self, arguments: str) -> None:
        self.enter()
        subprocess.run(["ip", *arguments.split()], check=True)


def connect(east: Namespace, west: Namespace, round_trip: float, ends: contextlib.ExitStack) -> None:
    paths = [f"/proc/{os.getpid()}/fd/{side.network}" for side in (east, west)]
    command = [sys.executable, str(LONG_WIRE), *paths, str(round_trip / 2)]
    wire = ends.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    if not wire.stdout or wire.stdout.readline() != b"ready\n":
        raise SystemExit("cannot join the namespaces")
    for side in (east, west):
        side.ip(f"address add {side.address}/24 dev far")
        side.ip("link set far up")
