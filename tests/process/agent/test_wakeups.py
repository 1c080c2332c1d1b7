"""Thread wakeups are most of the cost of an idle agent and of a lone request. Their numbers vary less than CPU times."""

import contextlib
import importlib
import pathlib
import time

import pytest

from support.agent import BINARY, wait_for
from support.sanitizers import SANITIZER

BENCH = pathlib.Path(__file__).resolve().parents[3] / "bench"
SANITIZER_WAKEUPS = 10 if SANITIZER == "thread" else 0  # a second, of TSan's own thread


@pytest.fixture(scope="module")
def harness():
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(BENCH)
        importlib.import_module("harness.lone")
        yield importlib.import_module("harness")


@contextlib.contextmanager
def started(harness, folder, **more):
    setup = harness.cluster.Setup(clients=1, tls=True, acl=True, raft_multiplier=5, services=1, **more)
    with contextlib.ExitStack() as stack:
        yield harness.cluster.Cluster([str(BINARY)], setup, 20, folder, stack)


@pytest.fixture(scope="module")
def cluster(harness, tmp_path_factory):
    with started(harness, tmp_path_factory.mktemp("wakeups")) as made:
        yield made


def expect_a_quiet_window(harness, cluster, most):
    samples, most = [], most + SANITIZER_WAKEUPS

    def has_had_a_quiet_window():
        samples.append((time.monotonic(), harness.agents.wakeups(cluster.client().process)))
        now, count = samples[-1]
        return any(now - then >= 5 and 0 < count - before <= most * (now - then) for then, before in samples)

    wait_for(has_had_a_quiet_window, seconds=40, every=0.5, what=f"5 s with at most {most} wakeups a second")


def test_an_idle_client_wakes_at_most_12_times_a_second_without_exclusion(harness, tmp_path):
    with started(harness, tmp_path, excludes_nodes=False) as cluster:
        expect_a_quiet_window(harness, cluster, 12)


def test_exclusion_adds_at_most_three_wakeups_for_each_probe_round(harness, cluster):
    """Its timer, a request and a response. A round lasts at least 270 ms."""
    expect_a_quiet_window(harness, cluster, 12 + 3 / 0.27)


@pytest.mark.alone
@pytest.mark.parametrize("kind", ["kv_get", "health", "dns", "renewal"])
@pytest.mark.parametrize(("target", "most"), [("leader", 1), ("client", 3)])
def test_a_lone_request_wakes_one_thread_for_each_message_on_the_network(harness, cluster, kind, target, most):
    """A sample also counts the timers that fire during it. Under load it lasts so long that most samples have one."""
    turn = harness.measuring.Round(cluster, getattr(cluster, target)(), 0.3)
    wait_for(lambda: harness.lone.wakeups_of(turn, getattr(harness.lone, kind)) <= most, what=f"a median of {most} wakeups")
