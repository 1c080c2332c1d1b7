"""The clients for invariant 1: registers and write-once keys at every node, and contenders for two locks in each datacenter."""

import functools
import random

from faults.chaos.api import Api, summary
from faults.chaos.checks import Verdict
from faults.chaos.discovery import EXTERNAL_NODE
from faults.chaos.workers import Worker
from faults.workload import KEYS, workload

# Only its owner ends such a session, so that the check needs no timing.
SESSION = {"Node": EXTERNAL_NODE["Node"], "NodeChecks": [], "LockDelay": "1ms"}
TTL_SECONDS = 3


def operate(client):
    client.random.choice([client.read, client.read_consistent, client.write, client.swap, client.append])(client.random.choice(KEYS))


def contend(history, node, datacenter):
    """Yields between steps. Each attempt has a new session, so that a delayed request cannot affect a later one."""
    api = Api(node)

    def until_response(method, path, body=None):
        while (response := api.request(method, f"/v1/{path}dc={datacenter}", body)).status not in (200, 404):
            yield
        return response

    while True:
        session = (yield from until_response("PUT", "session/create?", SESSION)).json()["ID"]
        start = history.now()
        response = api.request("PUT", f"/v1/kv/lock?acquire={session}&dc={datacenter}")
        if response.status == 200 and response.json():
            history.record("acquire", start, node.label, "", datacenter, session)
            for _ in range(2):  # an outage prolongs this
                yield
                start = history.now()
                response = yield from until_response("GET", "kv/lock?consistent&")
                holder = response.json()[0].get("Session") if response.status == 200 else None
                history.record("hold", start, node.label, "", datacenter, holder == session, f"{holder} {summary(response)}")
            history.record("release", history.now(), node.label, "", datacenter, session)
        yield from until_response("PUT", f"session/destroy/{session}?")
        yield


def contend_with_expiry(history, node):
    """With a TTL, and sometimes the node's health check. The lock counts as held until a read last confirms it."""
    api, lock = Api(node), f"{node.datacenter}, with a TTL,"
    while True:
        yield
        created, checks = history.now(), random.choice([[], ["serfHealth"]])
        response = api.request("PUT", "/v1/session/create", {"TTL": f"{TTL_SECONDS}s", "NodeChecks": checks, "LockDelay": "1ms"})
        if response.status != 200:
            continue
        session = response.json()["ID"]
        if api.request("PUT", f"/v1/kv/lease?acquire={session}").text.strip() != "true":
            continue
        history.record("acquire", created, node.label, "", lock, session)
        history.record("release", history.now(), node.label, "", lock, session)
        yield
        start, response = history.now(), api.get("/v1/kv/lease?consistent")
        if response.status == 200 and response.json()[0].get("Session") == session:
            history.record("release", start, node.label, "", lock, session)
        elif response.status in (200, 404) and not checks and history.now() < created + TTL_SECONDS:
            history.record("hold", start, node.label, "", lock, False, "before its TTL")
        if random.random() < 0.8:  # the others must expire, or there are too few acquisitions
            api.request("PUT", f"/v1/session/destroy/{session}")


class Writes:
    def __init__(self, topology, history, seed):
        self.topology, self.history = topology, history
        self.loads = {name: workload(each.nodes, seed, clients_a_node=1) for name, each in topology.datacenters.items()}

    def workers(self):
        for name, load in self.loads.items():
            for client in load.clients:
                yield Worker(functools.partial(operate, client), 1, client.node, writes=True)
            for node in load.nodes[-2:]:
                yield Worker(contend_with_expiry(self.history, node).__next__, 1.5, node, writes=True)
            for node in self.topology.clients:
                yield Worker(contend(self.history, node, name).__next__, 1.5, node, writes=True)

    def verdict(self):
        """Reads the final values, so the faults must have ended."""
        verdict = Verdict(1, "no acknowledged write is lost")
        for name, load in self.loads.items():
            verdict.judged[name] = load.count("answered")
            verdict.violations += [(f"unexpected response in {name}", each.surprises[:5]) for each in load.clients if each.surprises]
            for key in KEYS:
                load.clients[0].read_consistent(key)
            for check, argument in ((load.check_acknowledged, load.nodes), (load.check_linearizable, self.topology.home / name)):
                try:
                    check(argument)
                except AssertionError as failure:
                    verdict.violations.append((f"in {name}", str(failure).splitlines()))
        return verdict
