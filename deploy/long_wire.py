#!/usr/bin/env python3
"""Joins two network namespaces by a line that is so many milliseconds long: deploy/long_wire.py A B MS [--loss PERCENT]

A and B are paths of namespaces, as /run/netns/name. Each gets a device `far`; whoever starts this gives it an address and
routes, and may take it down and up again. Says `ready` once both are there, and ends with its standard input.
A line there sets another length in milliseconds. Packets keep their order.
"""

import argparse
import collections
import ctypes
import fcntl
import os
import random
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN, IFF_NO_PI = 0x0001, 0x1000
CLONE_NEWNET = 0x40000000
PACKET_BYTES_MAX = 65536


def device_in(namespace: str) -> int:
    """The other end of a new device `far` in that namespace."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open(namespace) as other:
        if libc.setns(other.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"entering {namespace}")
    end = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH", b"far", IFF_TUN | IFF_NO_PI))
    return end


def carry(ends: list[int], seconds: float, loss: float) -> None:
    under_way: collections.deque[tuple[float, int, bytes]] = collections.deque()
    asked = sys.stdin.fileno()
    while True:
        left = max(under_way[0][0] - time.monotonic(), 0) if under_way else None
        for end in select.select([*ends, asked], [], [], left)[0]:
            if end == asked:
                if not (line := os.read(asked, 64)):
                    return
                seconds = float(line.split()[-1]) / 1000
                continue
            packet = os.read(end, PACKET_BYTES_MAX)
            if random.random() >= loss:
                under_way.append((time.monotonic() + seconds, ends[1 - ends.index(end)], packet))
        while under_way and under_way[0][0] <= time.monotonic():
            _, to, packet = under_way.popleft()
            try:
                os.write(to, packet)
            except OSError:
                pass  # that end is down: the packet is lost


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("a")
    parser.add_argument("b")
    parser.add_argument("ms", type=float)
    parser.add_argument("--loss", type=float, default=0, metavar="PERCENT")
    given = parser.parse_args()
    ends = [device_in(given.a), device_in(given.b)]
    print("ready", flush=True)
    carry(ends, given.ms / 1000, given.loss / 100)


if __name__ == "__main__":
    main()
