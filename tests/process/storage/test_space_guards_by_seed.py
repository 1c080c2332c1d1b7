"""Three servers on small volumes, against a model. GUARD_SEED and GUARD_RUNS choose the seeds.

1. Once writes pause, a volume holds at most 7 times the state, plus a third of its size.
2. Only growth is refused, and not before keys and values have a sixth of the volume. No snapshot fails for lack of space.
3. Freeing data ends a refusal within a minute. Deletes, renewals and health updates are never refused.
4. A follower that is a little behind gets no snapshot, and a slow one only a few.
5. A quota's usage equals the keys under it, which never exceed it.
6. Every server has every acknowledged write.

test_state_memory.py has the invariant of memory, which needs a larger state.
"""

import base64
import contextlib
import random
import signal
import threading

import pytest

from support.agent import wait_for
from support.datacenter import datacenter, voters
from support.seeded_faults import SEEDS, run_in_any_order
from support.volumes import MIB, RECOVERY_SECONDS, applied_index, needs_root, reason, set_operations, volume_use, volumes  # noqa: F401

pytestmark = [pytest.mark.safety, needs_root]

VOLUME = 48 * MIB
HISTORY_BYTES = MIB
SECONDS = 60
EXTERNAL = {"Node": "ext", "Address": "127.0.0.9", "Service": {"Service": "db"}}


class Cluster:
    def __init__(self, agents, volumes, seed):  # noqa: F811
        def start(*flags, **more):
            return agents(*flags, **more, data_dir=volumes(VOLUME // MIB) if "-server" in flags else None)

        autopilot = {"cleanup_dead_servers": False, "server_stabilization_time": "100ms"}
        self.dc = datacenter(start, autopilot, telemetry={"prometheus_retention_time": "1h", "disable_hostname": True})
        self.random, self.keys = random.Random(seed), {}
        self.must("PUT", f"/v1/kv-history/tracked?prefix=conf/&max-bytes={HISTORY_BYTES}")
        self.session = self.must("PUT", "/v1/session/create", {"TTL": "1h", "NodeChecks": []}).json()["ID"]
        self.report_health("passing")

    def request(self, method, path, body=None):
        """Retries what an election or load shedding has failed. A refusal for space or a quota is final."""

        def attempt():
            response = self.dc.client.request(method, path, body)
            return (response.status == 200 or reason(response) in ("disk_full", "quota_exceeded")) and response

        return wait_for(attempt, SECONDS, what=f"{method} {path}")

    def must(self, method, path, body=None):
        response = self.request(method, path, body)
        assert response.status == 200, f"{method} {path}: {response.text}"
        return response

    def write(self, values):
        """The refusal, if any."""
        if len(values) == 1:
            [(key, value)] = values.items()
            response = self.request("PUT", f"/v1/kv/{key}", value)
        else:
            response = self.request("PUT", "/v1/txn", set_operations(values))
        if response.status != 200:
            return response
        self.keys |= values
        return None

    def delete(self, prefix):
        self.must("DELETE", f"/v1/kv/{prefix}?recurse")
        self.keys = {key: value for key, value in self.keys.items() if not key.startswith(prefix)}

    def report_health(self, status):
        self.must("PUT", "/v1/catalog/register", EXTERNAL | {"Check": {"Name": "up", "ServiceID": "db", "Status": status}})

    def bytes_under(self, prefix=""):
        return sum(len(key) + len(value) for key, value in self.keys.items() if key.startswith(prefix))

    def overwrite(self, total, key=None, size=None):
        key, size = key or self.random.choice(["state", "conf/state"]), size or self.random.choice([100_000, 400_000])
        for _ in range(total // size):
            refusal = self.write({key: self.random.randbytes(size)})
            assert refusal is None, refusal.text

    def fill(self, prefix):
        size, per_write = self.random.choice([(900, 128), (20_000, 8), (100_000, 1), (400_000, 1)])
        for first in range(0, 2 * VOLUME // size, per_write):
            if refusal := self.write({f"{prefix}{first + n:06}": self.random.randbytes(size) for n in range(per_write)}):
                return refusal
        raise AssertionError("twice the volume was written")

    def metric(self, server, name):
        lines = server.get("/v1/agent/metrics?format=prometheus").text.splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(f"consul_{name} "))

    def installs(self, server):
        return self.metric(server, "raft_rpc_installSnapshot_count")

    def has_all(self, server):
        if max(map(applied_index, self.dc.servers.values())) > applied_index(server):
            return False
        response = server.get("/v1/kv/?recurse&stale")
        found = {each["Key"]: base64.b64decode(each["Value"]) for each in response.json()} if response.status == 200 else {}
        return response.status in (200, 404) and found == self.keys

    def disturb(self):
        """A kill, a restart, a leader change, or nothing."""
        server = self.dc.servers[self.random.choice(sorted(self.dc.servers))]
        event = self.random.choice(["kill", "restart", "transfer", None])
        print("  event:", event)
        if event == "transfer":
            self.must("POST", "/v1/operator/raft/transfer-leader")
        elif event:
            server.stop(signal.SIGKILL if event == "kill" else signal.SIGTERM, SECONDS)
            server.start()

    # -- Steps

    def one_key_is_overwritten(self):
        self.overwrite(VOLUME)
        self.disturb()
        self.overwrite(VOLUME // 2)

    def a_runaway_writer_fills_the_state(self):
        prefix = self.random.choice(["junk/", "conf/junk/"])
        self.overwrite(100_000, "state", 100_000)
        refusal = self.fill(prefix)
        assert reason(refusal) == "disk_full", refusal.text
        assert self.bytes_under() + HISTORY_BYTES + 400_000 > VOLUME / 6, "the refusal came early"
        self.disturb()
        self.overwrite(VOLUME // 4, "state", 100_000)
        self.must("PUT", f"/v1/session/renew/{self.session}")
        self.report_health(self.random.choice(["warning", "critical"]))
        self.disturb()
        self.delete(prefix)
        wait_for(lambda: self.write({"after": self.random.randbytes(100_000), "after/more": b"1"}) is None, RECOVERY_SECONDS)
        self.delete("after")

    def a_runaway_writer_has_a_quota(self):
        limit = self.random.randrange(MIB, 4 * MIB)
        self.must("PUT", f"/v1/kv-quota?prefix=tenant/&max-bytes={limit}")
        self.disturb()
        for folder in ("tenant/a/", "tenant/b/"):
            assert reason(self.fill(folder)) == "quota_exceeded"
            assert limit - 410_000 < self.bytes_under("tenant/") <= limit
            self.overwrite(MIB)
            self.disturb()
            self.check_usage()
            self.delete(folder)
        self.check_usage()

    def a_snapshot_is_restored(self):
        self.write({f"saved/{n}": self.random.randbytes(30_000) for n in range(8)})
        saved, keys = self.must("GET", "/v1/snapshot").body, dict(self.keys)
        self.overwrite(self.random.randrange(VOLUME // 2))
        self.delete("saved/")
        self.disturb()
        self.must("PUT", "/v1/snapshot", saved)
        self.keys = keys
        self.check_usage()

    def a_follower_is_a_little_behind(self):
        follower = self.dc.servers[self.dc.follower()]
        follower.stop(seconds=SECONDS)
        self.overwrite(MIB, "state", 100_000)
        follower.start()
        wait_for(lambda: self.has_all(follower), SECONDS, what="the follower's state")
        assert self.installs(follower) == 0

    def a_slow_follower_needs_a_snapshot(self):
        follower = self.dc.servers[self.dc.follower()]
        follower.kill()
        for n in range(15):
            assert self.write({f"bulk/{n}": self.random.randbytes(300_000)}) is None
        self.overwrite(VOLUME)
        follower.start()

        def has_caught_up_beside_writes():
            self.overwrite(20_000, "state", 20_000)
            return applied_index(follower) > applied_index(self.dc.servers[self.dc.leader()]) - 20

        with slowed(follower):
            wait_for(has_caught_up_beside_writes, SECONDS, what="the slow follower's recovery")
        assert 1 <= self.installs(follower) <= 3
        self.delete("bulk/")

    # -- Checks

    def check_usage(self):
        for quota in self.must("GET", "/v1/kv-quota").json():
            keys = [key for key in self.keys if key.startswith(quota["Prefix"])]
            assert (quota["Bytes"], quota["Keys"]) == (self.bytes_under(quota["Prefix"]), len(keys))

    def check(self):
        # The model's bytes, not the server's own figure, so that the bound holds against the live data.
        bound = 7 * (self.bytes_under() + HISTORY_BYTES + 400_000) + VOLUME / 3
        for name, server in self.dc.servers.items():
            wait_for(lambda server=server: self.has_all(server), SECONDS, every=0.1, what=f"every write at {name}")
            wait_for(lambda server=server: volume_use(server.data_dir) <= bound, RECOVERY_SECONDS, what=f"the bound at {name}")
            assert "failed to take a snapshot" not in server.log_text()
        wait_for(lambda: len(voters(self.dc.client)) == 3, SECONDS)


@contextlib.contextmanager
def slowed(server):
    """It runs for a fifth of the time."""
    done = threading.Event()

    def throttle():
        while not done.wait(0.03):
            server.process.send_signal(signal.SIGSTOP)
            done.wait(0.12)
            server.process.send_signal(signal.SIGCONT)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


@pytest.mark.parametrize("seed", SEEDS)
def test_disk_use_follows_the_data(agents, volumes, seed):  # noqa: F811
    cluster = Cluster(agents, volumes, seed)
    steps = [
        cluster.one_key_is_overwritten,
        cluster.a_runaway_writer_fills_the_state,
        cluster.a_runaway_writer_has_a_quota,
        cluster.a_snapshot_is_restored,
        cluster.a_follower_is_a_little_behind,
        cluster.a_slow_follower_needs_a_snapshot,
    ]
    run_in_any_order(cluster.random, steps, cluster.check)
