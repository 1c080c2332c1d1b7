"""With default settings, a new cluster excludes a host that has lost power, and none that is short of CPU or was suspended."""

import concurrent.futures
import contextlib
import os
import random
import signal
import subprocess
import time

import pytest

from lifecycle import layouts, verdict
from lifecycle.exclusions import verdicts
from lifecycle.life import Life, read
from lifecycle.test_lives import home  # noqa: F401
from support.agent import BINARY

pytestmark = pytest.mark.safety

SECONDS = int(os.environ.get("LIFECYCLE_STARVED_SECONDS", "15"))
BUSY_LOOPS = int(os.environ.get("LIFECYCLE_BUSY_LOOPS", "2"))


def suspend_all(life):
    """As on a laptop or a paused hypervisor, whose guests do not all resume at the same instant."""
    chance = random.Random(1)
    for seconds in 0.5, 1, 3, 8:
        for host in life.hosts:
            host.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)  # the fault itself
        for host in chance.sample(life.hosts, len(life.hosts)):
            host.process.send_signal(signal.SIGCONT)
            time.sleep(chance.uniform(0, 0.02))
        life.event_time = time.monotonic()
        life.serves(f"a suspend of {seconds} s")


def throttle(life, host, until):
    """As a CPU quota does. If a loaded machine stretches a pause to near the timeout, the host did hang."""
    chance = random.Random(host.name)
    while time.monotonic() < until:
        began = time.time()
        host.process.send_signal(signal.SIGSTOP)
        time.sleep(chance.uniform(0.05, 0.3))
        host.process.send_signal(signal.SIGCONT)
        if time.time() - began > 0.6:
            life.outages.add(host, began)
        time.sleep(0.05)


def starve_all(life):
    """All agents share one core with busy loops, and each is throttled to about a fifth of the time."""
    core = str(max(os.sched_getaffinity(0)))
    for host in life.hosts:
        subprocess.run(["taskset", "--all-tasks", "--pid", "--cpu-list", core, str(host.process.pid)], check=True, capture_output=True)
    command = ["timeout", str(SECONDS), "taskset", "--cpu-list", core, "sha256sum", "/dev/zero"]
    until = time.monotonic() + SECONDS
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(len(life.hosts)) as threads:
        for _ in range(BUSY_LOOPS):
            stack.enter_context(subprocess.Popen(command, start_new_session=True))
        list(threads.map(lambda host: throttle(life, host, until), life.hosts))
    life.event_time = time.monotonic()
    life.serves("CPU starvation")


def observed(host):
    return next((each["Value"] for each in read(host, "/v1/agent/metrics")["Gauges"] if each["Name"].endswith("exclusion.observed")), 0)


@pytest.mark.parametrize("event", [suspend_all, starve_all])
def test_only_a_dead_host_is_excluded(event, home):  # noqa: F811
    def events(life):
        servers, clients = layouts.ansible(life, clients=4)
        life.boot(*servers, *clients)
        life.serves("the first boot")
        life.expect(lambda: all(observed(host) == 6 for host in life.hosts), "six observers for each host")
        event(life)
        life.power_off(clients[0])
        life.serves("a power loss")
        assert clients[0].name in {node for server in servers for _, node in verdicts(server)}

    outcome = Life(BINARY, home, verdict.Rules()).run(events)
    assert not outcome.obstacle
    assert not outcome.faults
