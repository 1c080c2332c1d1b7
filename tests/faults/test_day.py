"""The catalog tells the truth all day long."""
import os

import pytest

from faults.day import DNS_PORT, day, tenant
from faults.judge import judge, waiter
from support.agent import wait_for

SECONDS = float(os.environ.get("DAY_SECONDS", "45"))
SEED = int(os.environ.get("DAY_SEED", "1"))
WRONG_S_MAX = 3


@pytest.mark.alone
def test_what_is_shown_is_what_is(start_datacenter):
    ports = {"dns": DNS_PORT, "grpc": -1, "grpc_tls": -1}
    datacenter = start_datacenter(servers=3, clients=33, disk_megabytes=64, ports=ports, dns_config={"allow_stale": False})
    clients = [node for node in datacenter.nodes if not node.is_server]
    observer, *asked = clients[:3]
    tenants = [tenant(node) for node in clients[3:]]
    for one in tenants:
        one.configure()
        one.ask("/v1/agent/reload")
        one.register("the start")
    watching = judge(observer, tenants)
    waiters = [waiter(node, service) for node in asked for service in ("web", "db") for _ in range(25)]
    for each in [watching, *waiters]:
        each.start()
    today = day(datacenter, tenants, SEED)
    try:
        today.live(SECONDS)
        watching.ended.wait(WRONG_S_MAX + 1)
    finally:
        for each in waiters:
            each.ended.set()
        watching.stop()
    print(f"seed {SEED}: {today.counts}, {watching.looks} looks, {sum(each.answers for each in waiters)} answers to who waited")
    print(watching.table())
    faults = [f"{what}: {seconds:.1f} s: {wrong}" for what, (seconds, wrong) in watching.longest.items() if seconds > WRONG_S_MAX]
    errors = [error for each in waiters for error in each.errors]
    faults += [f"{errors.count(error)} who waited: {error}" for error in set(errors)]
    assert not faults, "\n".join(faults)
    assert watching.looks > SECONDS and all(each.answers > 1 for each in waiters)


@pytest.mark.alone
def test_a_node_that_keeps_failing_returns_after_its_hold(start_datacenter):
    datacenter = start_datacenter(servers=1, clients=5, disk_megabytes=64, ports={"dns": DNS_PORT, "grpc": -1, "grpc_tls": -1})
    observer, *clients = (node for node in datacenter.nodes if not node.is_server)
    tenants = [tenant(node) for node in clients]
    for one in tenants:
        one.configure()
        one.ask("/v1/agent/reload")

    def passing():
        return len(observer.get("/v1/health/service/web?passing").json())

    def observed(node):
        return [each["Value"] for each in node.get("/v1/agent/metrics").json()["Gauges"] if each["Name"].endswith("exclusion.observed")]

    wait_for(lambda: passing() == 4 and all(observed(node) == [5] for node in datacenter.nodes), seconds=30, what="every observer")
    watching = judge(observer, tenants)
    watching.start()
    failing = tenants[0]
    try:
        for _ in range(3):
            failing.lose("pause")
            failing.node.pause()
            wait_for(lambda: passing() == 3, what="the exclusion")
            failing.node.go_on()
            failing.find("pause")
            wait_for(lambda: passing() == 4, seconds=20, what="the return")
    finally:
        watching.stop()
    assert watching.holds == {2, 4}
    assert all(seconds <= WRONG_S_MAX for seconds, _ in watching.longest.values()), watching.longest
