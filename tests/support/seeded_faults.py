"""What the seeded tests of mesh guards and of discovery share. GUARD_SEED and GUARD_RUNS choose the seeds."""

import contextlib
import itertools
import json
import os
import subprocess

import pytest

from faults.namespaces import network

MARKS = itertools.count(1)
FIRST_SEED = int(os.environ.get("GUARD_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("GUARD_RUNS", "1")))


@pytest.fixture
def own_network():
    """The test runs in a namespace that has only loopback. List it before the fixtures that start processes."""
    if os.geteuid() != 0:
        pytest.skip("namespaces need root")
    with contextlib.closing(network()) as inside, inside.entered():
        yield inside


@contextlib.contextmanager
def dropping(inside, *matches):
    """Both directions of each connection that has a matching packet."""
    mark = next(MARKS)  # those of an earlier cut stay on their connections
    marks = "".join(f"{each} ct mark set {mark};" for each in matches)
    drop = f"type filter hook input priority 0; ct mark {mark} drop;"
    chains = f"chain sent {{ type filter hook output priority 0; {marks} }}; chain received {{ {drop} }};"
    inside.run("nft", "-f", "-", input=f"table ip cut {{ {chains} }}")
    try:
        yield
    finally:
        inside.run("nft", "delete table ip cut")


def on_host(number):
    """Starts an agent that binds 127.0.0.NUMBER. Its connections come from 127.0.0.1, so its group tells them apart."""
    return ("setpriv", f"--regid={number}", "--clear-groups")


def cut_off(inside, number, server):
    """From all agents, but not from its own API's clients or its checks' targets."""
    own, ports = f"meta skgid {number}", f"{{ {server.ports['server']}, {server.ports['serf_lan']} }}"
    return dropping(
        inside, f"ip saddr 127.0.0.{number}", f"ip daddr 127.0.0.{number}", f"{own} ip daddr != 127.0.0.1", f"{own} tcp dport {ports}"
    )


def losing_connections_to(inside, *ports):
    """As when a NAT forgets them: neither end is notified, and new connections work."""
    listed = subprocess.run(inside.command("ss", "-Htn", "state", "established"), capture_output=True, text=True, check=True).stdout
    pairs = [[int(end.rpartition(":")[2]) for end in line.split()[2:4]] for line in listed.splitlines()]
    return dropping(inside, *(f"tcp sport {source} tcp dport {target}" for source, target in pairs if {source, target} & set(ports)))


def configure(agent, **settings):
    file = agent.home / "agent.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | settings))


def run_in_any_order(random, steps, after_each):
    """GUARD_STEP=NAME runs only the steps of that name."""
    for step in random.sample(steps, len(steps)):
        if os.environ.get("GUARD_STEP", step.__name__) == step.__name__:
            print("step:", step.__name__)
            step()
            after_each()
