"""No transaction's memory grows with the state: whatever replaces or deletes it fits into twice the heap that the server runs with."""

import contextlib
import pathlib
import re
import threading

import pytest

from faults.container_limits import Limits
from support.agent import wait_for
from support.sanitizers import COUNTS_COVERAGE
from support.sizes import size
from support.volumes import MIB, applied_index, set_operations

pytestmark = [
    pytest.mark.scaled,
    pytest.mark.no_sanitizer("measures memory"),
    pytest.mark.skipif(COUNTS_COVERAGE, reason="measures memory"),
]

KEYS = size(200_000, 1_000_000)
SECONDS = 120
# What reference/sizing.md gives for a server with 1,000,000 keys of 500 bytes.
MEMORY_CAP = 256 * MIB


def heap(agent):
    return int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{agent.process.pid}/status").read_text())[1]) << 10


@contextlib.contextmanager
def heap_below(agent, limit, doing):
    done, seen = threading.Event(), []

    def sample():
        while not done.wait(0.005):
            seen.append(heap(agent))

    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    peak = max([*seen, heap(agent)])
    print(f"{doing}: {peak / MIB:.0f} MiB of {limit / MIB:.0f}")
    assert peak <= limit, doing


def has_last_key(agent):
    return agent.get(f"/v1/kv/app/{KEYS - 1:07}?stale").status == 200


def test_a_crash_an_install_a_restore_and_a_delete_fit_into_twice_the_heap(agents, request):
    limits = Limits(MEMORY_CAP)
    request.addfinalizer(limits.close)
    snapshots = {"raft_snapshot_threshold": 500, "raft_snapshot_interval": "100ms", "raft_trailing_logs": 10}
    server = agents(config=snapshots)
    request.addfinalizer(server.kill)  # before its cgroup is removed
    for first in range(0, KEYS, 125):
        assert server.put("/v1/txn", set_operations({f"app/{n:07}": bytes(500) for n in range(first, first + 125)})).status == 200
    limit = 2 * heap(server)
    wait_for(lambda: any(server.data_dir.glob("snapshots/*.snapshot")), SECONDS, what="a Raft snapshot")

    server.kill()
    command = server.command
    if limits.cgroups:  # an rlimit would count the allocator's reservations
        server.command = limits.command(*command)
    server.start(wait=False)
    with heap_below(server, limit, "a start after a crash"):
        wait_for(lambda: server.has_leader() and has_last_key(server), SECONDS)
    server.stop(seconds=SECONDS)
    server.command = command
    server.start(wait=False)
    wait_for(server.has_leader, SECONDS)

    joining = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
    replica = agents("-node=n2", "-server", "-read-replica", joining, server=False, wait=False)
    with heap_below(replica, limit, "a snapshot install"):
        wait_for(lambda: applied_index(replica) >= applied_index(server), SECONDS)
    assert has_last_key(replica) and any(replica.data_dir.glob("snapshots/*.snapshot"))
    replica.kill()

    saved = server.get("/v1/snapshot", timeout=SECONDS).body
    with heap_below(server, limit, "a restore"):
        assert server.put("/v1/snapshot", saved, timeout=SECONDS).status == 200
    assert has_last_key(server)

    assert server.put("/v1/kv-history/tracked?prefix=app/").status == 200
    with heap_below(server, limit, "a delete"):
        assert server.request("DELETE", "/v1/kv/app/?recurse").text == "true"
    assert server.get("/v1/kv/app/?keys").status == 404
