"""An agent's threads do not follow the cores of a large host."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from faults.cluster import BUILD, preloading
from faults.container_limits import Limits
from support.agent import wait_for
from support.usage import threads

pytestmark = pytest.mark.no_sanitizer("uses LD_PRELOAD")

KEYS = 200


def with_cores(count):
    return {**preloading(BUILD / "tests/faults/many_cores.so"), "CORES": str(count)}


def peak_threads(agent, cores):
    """During parallel writes and large reads, which start the workers."""
    assert agent.get("/v1/agent/self").json()["Stats"]["runtime"]["cpu_count"] == str(cores)

    def write(number):
        assert agent.put(f"/v1/kv/app/{number}", "x" * 4000).text == "true"

    def read(number):
        write(number)
        # A busy machine may shed a read.
        found = wait_for(lambda: (got := agent.get("/v1/kv/app/?recurse")).status not in (429, 503) and got, 120, what="the keys")
        assert found.body.count(b'"Key":') == KEYS
        return threads(agent.process.pid)

    with ThreadPoolExecutor(32) as pool:
        list(pool.map(write, range(KEYS)))
        return max(pool.map(read, range(KEYS)))


@pytest.fixture
def limits():
    with contextlib.closing(Limits(memory=16 << 30, tasks=100)) as limits:
        yield limits


def test_a_server_with_128_cores_runs_within_100_tasks(limits, agents):
    server = agents(environment=with_cores(128), under=limits.command())
    assert peak_threads(server, 128) < 100


def test_a_client_with_192_cores_has_under_40_threads(agents):
    join = f"-retry-join=127.0.0.1:{agents().ports['serf_lan']}"
    client = agents("-node=c1", join, server=False, environment=with_cores(192))
    assert peak_threads(client, 192) < 40
