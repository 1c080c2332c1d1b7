"""Clients that work all through an upgrade. A request may fail while a node restarts; a successful response must be right."""

import base64
import http.client
import itertools
import subprocess
import threading

from support.access import ROOT, ask
from support.command import looked_up
from upgrade.cluster import eventually, read, write

PAUSE_SECONDS = 0.02
LOCK = "/v1/kv/lock"


class Load:
    def __init__(self, cluster):
        self.cluster, self.nodes = cluster, list(cluster.nodes.values())
        self.keys, self.services, self.agent_services, self.entries = {}, set(), set(), set()
        self.errors, self.stopped, self.watched = [], threading.Event(), 0
        # The default session ends with its node's serfHealth, which a slow restart would fail by design.
        self.session = write(cluster.client, "/v1/session/create", {"NodeChecks": [], "TTL": "30s"})["ID"]
        assert write(cluster.client, f"{LOCK}?acquire={self.session}", "held") is True
        write(cluster.client, "/v1/kv/counter", "0")
        write(cluster.client, "/v1/catalog/register", {"Node": "db", "Address": "192.0.2.1", "Service": {"Service": "db"}})
        steps = [self.put_key, self.register, self.register_at_agent, self.put_entry, self.hold_lock, self.count, self.watch, self.resolve]
        self.successes = {step.__name__: 0 for step in steps}
        self.threads = [threading.Thread(target=self.repeat, args=(step,), daemon=True) for step in steps]
        for thread in self.threads:
            thread.start()

    def repeat(self, step):
        for n in itertools.count(1):
            if self.stopped.wait(PAUSE_SECONDS):
                return
            try:
                self.successes[step.__name__] += bool(step(self.nodes[n % len(self.nodes)], n))
            except (OSError, http.client.HTTPException):
                pass
            except Exception as error:
                self.errors.append(f"{step.__name__}: {error!r}")

    def wait_for_progress(self):
        goals = {name: count + 2 * len(self.nodes) for name, count in self.successes.items()}

        def check():
            assert self.errors or not (stalled := [name for name in goals if self.successes[name] < goals[name]]), stalled

        eventually(check, "progress of every client")
        assert not self.errors, self.errors[:10]

    def stop(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    # Each step returns whether it succeeded.

    def put_key(self, node, n):
        if done := ask(node, "PUT", f"/v1/kv/load/{n}", ROOT, str(n)).text.strip() == "true":
            self.keys[f"load/{n}"] = str(n)
        return done

    def register(self, node, n):
        service = {"ID": f"web-{n}", "Service": "web", "Meta": {"a": "1", "b": str(n)}}
        body = {"Node": f"external-{n % 5}", "Address": "192.0.2.2", "Service": service}
        if done := ask(node, "PUT", "/v1/catalog/register", ROOT, body).status == 200:
            self.services.add(service["ID"])
        return done

    def register_at_agent(self, node, n):
        self.stopped.wait(10 * PAUSE_SECONDS)
        if done := ask(node, "PUT", "/v1/agent/service/register", ROOT, {"ID": f"api-{n}", "Name": "api"}).status == 200:
            self.agent_services.add(f"api-{n}")
        return done

    def put_entry(self, node, n):
        entry = {"Kind": "service-resolver", "Name": f"s{n}", "ConnectTimeout": "5s"}
        if done := ask(node, "PUT", "/v1/config", ROOT, entry).text.strip() == "true":
            self.entries.add(f"s{n}")
        return done

    def hold_lock(self, node, n):
        assert ask(node, "PUT", f"/v1/session/renew/{self.session}", ROOT).status != 404, "the session is lost"
        response = ask(node, "GET", f"{LOCK}?consistent", ROOT)
        assert response.status != 404, "the lock's key is lost"
        if response.status == 200:
            self.check_lock(response.json())
        return response.status == 200

    def check_lock(self, rows):
        assert (rows[0].get("Session"), rows[0]["LockIndex"]) == (self.session, 1), f"the lock is lost: {rows}"

    def count(self, node, n):
        return ask(node, "PUT", "/v1/kv/counter", ROOT, str(n)).status == 200

    def watch(self, node, n):
        index = self.watched
        response = ask(node, "GET", f"/v1/kv/counter?consistent&index={index}&wait=2s", ROOT)
        assert response.status != 404, "the watched key is lost"
        if response.status != 200:
            return False
        self.watched = int(response.headers["x-consul-index"])
        assert self.watched >= index, f"the index went back from {index} to {self.watched}"
        return self.watched > index

    def resolve(self, node, n):
        self.stopped.wait(5 * PAUSE_SECONDS)
        try:
            addresses = looked_up(node, "+time=1", "+tries=1", "db.service.consul")
        except subprocess.CalledProcessError:
            return False
        assert addresses in ([], ["192.0.2.1"]), addresses
        return bool(addresses)

    def check_nothing_is_lost(self, node):
        """In this node's own copy of the state."""
        keys = {row["Key"]: base64.b64decode(row["Value"]).decode() for row in read(node, "/v1/kv/load/?recurse&stale")}
        assert not (lost := self.keys.items() - keys.items()), f"lost keys: {sorted(lost)}"
        for service, acknowledged in (("web", self.services), ("api", self.agent_services)):
            found = {row["ServiceID"] for row in read(node, f"/v1/catalog/service/{service}?stale")}
            assert not (lost := acknowledged - found), f"lost services: {sorted(lost)}"
        found = {row["Name"] for row in read(node, "/v1/config/service-resolver?stale")}
        assert not (lost := self.entries - found), f"lost config entries: {sorted(lost)}"
        self.check_lock(read(node, f"{LOCK}?stale"))
        assert looked_up(node, "db.service.consul") == ["192.0.2.1"]
