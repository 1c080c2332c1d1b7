"""Invariant 6: when history goes back, every watch returns, caches forget, and agents register again."""

import contextlib
import itertools
import threading
import time

from faults.chaos.api import RECOVERY_SECONDS, Api, retry
from faults.chaos.discovery import EXTERNAL_NODE
from support.agent import wait_for

_numbers = itertools.count()


class Watch(threading.Thread):
    """Ends once its row has come and gone. Its wait outlasts the run, so that a stuck query shows."""

    def __init__(self, node, path):
        super().__init__(daemon=True, name=f"{node.label} {path}")
        self.api, self.path, self.has_seen = Api(node, 700), path, False
        self.start()

    def run(self):
        index, deadline = 0, time.monotonic() + 4 * RECOVERY_SECONDS
        with contextlib.closing(self.api):
            while time.monotonic() < deadline:
                response = self.api.get(f"{self.path}&index={index}&wait=10m")
                if response.status not in (200, 404):
                    time.sleep(0.2)
                    continue
                index, is_there = response.headers["x-consul-index"], response.status == 200 and bool(response.json())
                if self.has_seen and not is_there:
                    return
                self.has_seen = is_there


@contextlib.contextmanager
def losing_writes(run, servers, they_return=True):
    """Writes through these servers what the body is to undo."""
    name, datacenter = f"lost-{next(_numbers)}", servers[0].datacenter
    for _ in range(200):
        retry(servers, "PUT", f"/v1/kv/{name}", {"at": time.monotonic()}, timeout=30)
    retry(servers, "PUT", "/v1/catalog/register", {**EXTERNAL_NODE, "Service": {"Service": name}}, timeout=30)
    paths = [f"kv/{name}?", f"kv/{name}?consistent", f"health/service/{name}?stale", f"catalog/service/{name}?cached"]
    watchers = run.topology.clients + (servers if they_return else [])
    watches = [Watch(node, f"/v1/{path}&dc={datacenter}") for node in watchers for path in paths]
    clients = [node for node in run.topology.clients if node.datacenter == datacenter]

    def wait_for_instances(count):
        retry(clients, "GET", "/v1/catalog/service/late", until=lambda got: got.status == 200 and len(got.json()) == count)

    for node in clients:
        retry([node], "PUT", "/v1/agent/service/register", {"Name": "late"}, timeout=10)
    wait_for_instances(len(clients))
    wait_for(lambda: all(watch.has_seen for watch in watches), RECOVERY_SECONDS, 0.1, "the watches to see the writes")
    yield
    for watch in watches:
        watch.join(RECOVERY_SECONDS / 3)
        assert not watch.is_alive(), f"{watch.name} still holds a lost write"
    wait_for_instances(len(clients))
    for node in clients:
        retry([node], "PUT", "/v1/agent/service/deregister/late", timeout=10, until=lambda got: got.status in (200, 404))
    wait_for_instances(0)
