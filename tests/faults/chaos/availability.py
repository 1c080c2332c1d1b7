"""The clients for invariant 4. They run only while a datacenter has a single fault, which it must tolerate."""

import contextlib
import functools

from faults.chaos.api import Api, retry, summary
from faults.chaos.workers import Worker, running

HEALTH = "/v1/operator/autopilot/health"
SESSION_TTL = "4s"  # it expires after twice that: later than requests must succeed again, but before the fault ends


def tolerance_in(response):
    return response.json()["FailureTolerance"] if response.status in (200, 429) else None


def wait_for_redundancy(servers):
    for server in servers:
        retry([server], "GET", "/v1/kv/items/0")
    retry(servers, "GET", HEALTH, until=lambda response: tolerance_in(response) == 1)


def succeeded(response):
    return response.status == 200


def session_exists(response):
    return {200: True, 404: False}.get(response.status)


@contextlib.contextmanager
def observing(run, faulty, fault):
    datacenter = run.topology.datacenters[fault.datacenter]
    clients = [node for node in datacenter.nodes if not node.is_server]
    wait_for_redundancy(datacenter.servers)
    is_planned = fault.kind == "rolling_restart"
    is_partial = fault.kind == "partial_partition"
    # A write that is already at a hung server waits for it, so clients give up and send new requests.
    timeout, period = (15, 0.02) if is_planned else (3, 0.3)
    workers, renewals = [], {}

    def probe(api, node, kind, via, method, path, value_of):
        start = run.history.now()
        response = api.request(method, path)
        run.history.record(kind, start, node.label, via, fault.datacenter, value_of(response), summary(response))

    def repeat(node, *request, every=period):
        api = connections.enter_context(contextlib.closing(Api(node, timeout)))
        workers.append(Worker(functools.partial(probe, api, node, *request), every))

    with contextlib.ExitStack() as connections:
        for node in clients if is_planned else [node for node in datacenter.nodes if node is not faulty or is_partial]:
            repeat(node, "request", "write", "PUT", "/v1/kv/available", succeeded)
            repeat(node, "request", "read", "GET", "/v1/kv/items/0", succeeded)
            if node.is_server and not is_partial:
                repeat(node, "tolerance", "", "GET", HEALTH, tolerance_in)
        for node in clients:
            renewals[node] = "/v1/session/renew/" + retry([node], "PUT", "/v1/session/create", {"TTL": SESSION_TTL}).json()["ID"]
            repeat(node, "renewal", "", "PUT", renewals[node], session_exists, every=0.5)
        with running(workers):
            yield
            for node, path in renewals.items():
                response = retry([node], "PUT", path, until=lambda response: session_exists(response) is not None)
                run.history.record("renewal", run.history.now(), node.label, "", fault.datacenter, session_exists(response))
    run.errors += [worker.failure for worker in workers if worker.failure]
