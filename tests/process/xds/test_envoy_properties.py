"""Under random config entry changes, Envoy rejects nothing and fails no request on an untouched route.

PROPERTY_SEED and PROPERTY_STEPS choose another run.
"""

import contextlib
import json
import os
import threading

import pytest

from process.xds.test_api_gateway import PARENTS, rule, start_gateway
from process.xds.test_envoy_gateways import outside, rules
from process.xds.test_mesh_gateways import identity_token
from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.envoy_mesh import Web, xds_agent
from support.keep_alive import Issuer, KeepAlive
from support.mesh_traffic import HOST, api, echoes, entry, intentions, opened
from support.ports import free_port
from support.random_mesh_entries import CHANGING, RandomEntries
from support.sizes import size
from support.xds_client import streams_of

SEED = int(os.environ.get("PROPERTY_SEED", "1"))
STEPS = int(os.environ.get("PROPERTY_STEPS", size(30, 80)))


def apply(agent, kind, name, fields):
    """False: the servers refuse it, as they do a cycle or mixed protocols."""
    if fields is None:
        response = ask(agent, "DELETE", f"/v1/config/{kind}/{name}", ROOT)
    else:
        response = ask(agent, "PUT", "/v1/config", ROOT, {"Kind": kind, **({} if kind == "mesh" else {"Name": name}), **fields})
    print(kind, name, json.dumps(fields), "=>", response.text.strip())
    return response.status == 200


def start_proxies(agent, envoys):
    """Returns the upstream ports of `front`."""
    for name in ("steady", "a"):
        envoys.web(agent, name, token=identity_token(agent, name), Meta={"version": "v1"})
    for name in ("b", "c"):
        envoys.web(agent, name, start=False, Meta={"version": "v2"})
    for name in ("legacy", "x"):
        outside(envoys, agent, name, Web)
    envoys.service(agent, "db", hosted=True)
    start_gateway(agent, envoys)
    envoys.gateway(agent, "ingress", "ingress", identity_token(agent, "ingress"))
    envoys.gateway(agent, "terminating", "exit", token_for(agent, rules(write=["exit", "legacy", "x", "absent"]))["SecretID"])
    return envoys.service(agent, "front", [*CHANGING, "x", "steady", "legacy", "db"], identity_token(agent, "front")).to


def failed_requests(clients):
    return [(name, outcome) for name, client in clients.items() if (outcome := client.get()) != 200]


@contextlib.contextmanager
def traffic(clients):
    failures, done = [], threading.Event()

    def run():
        while not done.wait(0.002):
            failures.extend(failed_requests(clients))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        yield failures
    finally:
        done.set()
        thread.join()
    assert not failures


def has_converged(agent, envoys):
    streams = streams_of(agent)
    assert not {each["ProxyID"]: each["Rejections"] for each in streams if each["Rejections"]}
    return sum(each["InSync"] for each in streams) == len(envoys.admin_ports)


@pytest.mark.scaled
def test_random_changes_harm_no_other_route(agents, envoys, tmp_path):
    agent, envoys.drain_seconds = xds_agent(agents, config=DENY), 3600
    issuer = Issuer(agent, tmp_path, "p")
    unreachable = {"Remote": {"URI": f"http://{HOST}:{free_port()}/keys"}}
    entries = RandomEntries(SEED, [api(agent, "GET", "config/jwt-provider/p")["JSONWebKeySet"], unreachable])
    entry(agent, "service-defaults", "db", Protocol="tcp")
    intentions(agent, "*", dict.fromkeys(("front", "edge", "ingress"), "allow"))
    assert all(apply(agent, *make()) for make in entries.required)
    entry(agent, "http-route", "steady", Parents=PARENTS, Rules=[rule("/open", "steady"), rule("/jwt", "steady", JWT=issuer.required)])
    to = start_proxies(agent, envoys)
    routes = {
        "sidecar": (to["steady"],),
        "terminating": (to["legacy"],),
        "ingress": (entries.ingress, "/", {"Host": "steady.ingress.consul"}),
        "api": (entries.edge, "/open"),
        "api with JWT": (entries.edge, "/jwt", issuer.bearer),
    }
    # The idle ones are still on a replaced listener when all of an update has arrived.
    busy, idle = ({name: KeepAlive(*request) for name, request in routes.items()} for _ in range(2))
    wait_for(lambda: has_converged(agent, envoys) and not failed_requests(idle), seconds=60, every=0.1, what="all routes")
    applied = 0
    with opened(to["db"]) as connection, traffic(busy) as failures:
        for step in range(STEPS):
            applied += sum(apply(agent, *entries.next()) for _ in range(entries.pick(1, 1, 3)))
            wait_for(lambda: has_converged(agent, envoys), seconds=60, what=f"step {step} of seed {SEED}")
            assert not failed_requests(idle) + failures and echoes(connection), f"step {step} of seed {SEED}"
    assert applied > STEPS
