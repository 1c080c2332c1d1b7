"""Invariant 5: the problem list names each lasting fault, and is empty after healing."""

import contextlib

from faults.chaos.api import RECOVERY_SECONDS, Api
from faults.chaos.checks import SERVERS, Verdict
from faults.chaos.workers import Worker
from support.problems import PATH, list_when, problem

LASTING_SECONDS = 9


def watcher(node, history):
    def poll():
        start = history.now()
        with contextlib.closing(Api(node, 5)) as api:
            response = api.get(PATH)
        if response.status == 200:
            history.record(
                "problems", start, node.label, value={(each["Kind"], each.get("Subject")) for each in response.json()["Problems"]}
            )

    return Worker(poll, 0.5)


def wait_until_listed(node, kind, **fields):
    with contextlib.closing(Api(node, 10)) as api:
        return problem(api, kind, **fields)


def wait_until_empty(topology):
    def is_empty(found):  # the clients of invariant 2 are denied on purpose
        return all(each["Kind"] == "traffic" and each["Title"].endswith("are denied") for each in found["Problems"])

    for node in topology.nodes:
        with contextlib.closing(Api(node, 10)) as api:
            list_when(api, is_empty, "?dc=*", token=None, seconds=RECOVERY_SECONDS)


def cause_of(fault, node):
    """None if the fault need not be listed: it harms nothing, or gossip may take longer to detect it."""
    if fault.kind in ("cut_wan", "partial_restart", "pause_servers"):
        return "datacenter", fault.datacenter
    if fault.kind == "stall_disk" and fault.is_single:  # with other faults, it may get nothing to write
        return "slow_disk", node
    is_cut_off = fault.kind in ("kill", "pause", "cut_from_servers", "one_way_partition") or fault.variant in ("all", "one server")
    return ("server_unreachable", node) if is_cut_off and not fault.target.startswith("client") else None


def faults_are_listed(history):
    verdict = Verdict(5, "each lasting fault is listed with its cause")
    faults, lists = history.of("fault"), history.of("problems")
    for event in faults:
        fault = event.value
        cause = cause_of(fault, event.node.split("/")[1])
        others = [each.value for each in faults if each is not event and each.start < event.end and event.start < each.end]
        stopped = sum(len(other.processes()) for other in others if not fault.is_single)
        if not cause or fault.seconds < LASTING_SECONDS or stopped > (0 if fault.variant == "one server" else 1):
            continue
        during = [each for each in lists if event.start < each.end < event.end + 1]
        verdict.judged["lists"] += len(during)
        witnesses = {each.node for each in during if cause in each.value} - {event.node}
        if len(witnesses) < (SERVERS - 1 if fault.is_single else 1):
            verdict.report(f"{cause} was listed only by {sorted(witnesses)}", [event], *during[-6:])
    return verdict
