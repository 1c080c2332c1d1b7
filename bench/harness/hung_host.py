"""Measures how long a hung host stays in DNS, with real agents on loopback: three servers, and clients that each have an instance.

troupe runs with its defaults, and with exclude_unresponsive_nodes off. The clusters run side by side and take turns.
"""

import argparse
import contextlib
import json
import random
import shutil
import signal
import socket
import statistics
import struct
import subprocess
import time
from typing import Any

from . import provenance
from .agents import HOST, Agent, benchmark, cpu_seconds, require, scratch_folder, wait_for

SERVERS = 3
QUERY = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + b"\3web\7service\6consul\0" + struct.pack("!2H", 1, 1)
POLL_SECONDS = 0.01
MEDIAN_SAMPLES = 6  # as in gossip_scale/statistics.hpp


class Pool:
    def __init__(self, name: str, program: str, size: int, stack: contextlib.ExitStack, **settings: Any) -> None:
        self.name = name
        self.agents: list[Agent] = []
        self.clients: dict[str, Agent] = {}  # by the address of the instance
        self.out: list[float] = []
        self.back: list[float] = []
        for number in range(size):
            address = f"192.0.2.{number}"
            client = {"server": False, "service": {"name": "web", "address": address}}
            role: dict[str, Any] = {"bootstrap_expect": SERVERS} if number < SERVERS else client
            seeds = [each.address("serf_lan") for each in self.agents[:SERVERS]]
            self.agents.append(Agent(program, stack, retry_join=seeds, **role, **settings))
            wait_for(lambda: self.agents[-1].request("/v1/agent/members"), f"an agent of {name}")
            if number >= SERVERS:
                self.clients[address] = self.agents[-1]
        self.wait_for_answer(set(self.clients))

    def resolve(self) -> set[str]:
        """Over TCP, which has all instances."""
        with socket.create_connection((HOST, self.agents[0].ports["dns"]), 5) as connection, connection.makefile("rb") as stream:
            connection.sendall(struct.pack("!H", len(QUERY)) + QUERY)
            response = stream.read(int.from_bytes(stream.read(2), "big"))
        return {address for address in self.clients if b"\0\4" + socket.inet_aton(address) in response}

    def wait_for_answer(self, expected: set[str]) -> float:
        began = time.monotonic()
        wait_for(lambda: self.resolve() == expected, f"{self.name} to resolve {sorted(expected)}", POLL_SECONDS)
        return time.monotonic() - began

    def hang(self, turn: int) -> None:
        address, client = list(self.clients.items())[turn % len(self.clients)]
        time.sleep(random.uniform(1, 2))  # at no particular point of the probe schedule
        require(self.resolve() == set(self.clients), f"{self.name} has dropped a healthy instance")
        client.process.send_signal(signal.SIGSTOP)
        self.out.append(self.wait_for_answer(set(self.clients) - {address}))
        client.process.send_signal(signal.SIGCONT)
        self.back.append(self.wait_for_answer(set(self.clients)))

    def client_cpu_seconds(self) -> float:
        return statistics.mean(cpu_seconds(each.process) for each in self.clients.values())


def simulated_median(options: argparse.Namespace, stack: contextlib.ExitStack, flag: str, column: str) -> float:
    file = scratch_folder(stack) / "runs.json"
    flags = [f"-members={options.agents}", flag, "-crashes=1", "-duration=30s", "-runs=100", f"-json={file}"]
    subprocess.run([options.simulator, "simulate", *flags], check=True, stdout=subprocess.DEVNULL)
    return statistics.median(float(run[column]) for run in json.loads(file.read_text()))


def median_text(seconds: list[float]) -> str:
    if len(seconds) < MEDIAN_SAMPLES:
        return f"{max(seconds):.2f} s*"
    return f"{statistics.median(seconds):.2f} s"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="gossip_scale live", description=__doc__, add_help=False)
    parser.add_argument("-h", "-help", "--help", action="help", help="show this help")
    parser.add_argument("-agents", type=int, nargs="?", const=8, default=8, help="pool size, from 5 to 100 (8)")
    parser.add_argument("-pauses", type=int, default=15, help="faults in each cluster (15)")
    parser.add_argument("-consul", metavar="PATH", help="also measure this Consul")
    for flag in "-troupe", "-simulator":
        parser.add_argument(flag, required=True, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not SERVERS + 2 <= options.agents <= 100 or options.pauses < 1:
        parser.error("-agents must be from 5 to 100, and -pauses at least 1")
    for program in options.troupe, options.simulator, options.consul:
        if program is not None and not shutil.which(program):
            parser.error(f"cannot find the program {program}")
    return options


def main() -> None:
    options = parse_options()
    with benchmark() as stack:
        ours = provenance.name_of(options.troupe)
        pools = [
            Pool(f"{ours}, by default", options.troupe, options.agents, stack),
            Pool(f"{ours}, exclusion off", options.troupe, options.agents, stack, exclude_unresponsive_nodes=False),
        ]
        models = [("-exclusion", "exclusion_median_s"), ("-settings=lan", "full_dissemination_median_s")]
        if options.consul:
            pools.append(Pool(provenance.name_of(options.consul), options.consul, options.agents, stack))
            models.append(("-settings=consul", "full_dissemination_median_s"))
        simulated = [simulated_median(options, stack, *model) for model in models]
        began, cpu_before = time.monotonic(), [pool.client_cpu_seconds() for pool in pools]
        for turn in range(options.pauses):
            for pool in pools:
                pool.hang(turn)
        print(
            f"| {options.agents} agents, {options.pauses} faults | Out of DNS, median | Range | Simulated | Back, median | CPU per client |"
        )
        print("|---|---|---|---|---|---|")
        for pool, before, predicted in zip(pools, cpu_before, simulated, strict=True):
            cpu = (pool.client_cpu_seconds() - before) / (time.monotonic() - began)
            out = f"{median_text(pool.out)} | {min(pool.out):.2f} to {max(pool.out):.2f} s | {predicted:.2f} s"
            print(f"| {pool.name} | {out} | {median_text(pool.back)} | {100 * cpu:.3f} % |")
        if options.pauses < MEDIAN_SAMPLES:
            print(f"\n* the maximum, because a median needs {MEDIAN_SAMPLES} samples; raise -pauses")


if __name__ == "__main__":
    main()
