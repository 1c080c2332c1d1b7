"""Invariant 5: the problem list names each lasting fault, is not empty while requests fail, and is empty after healing."""

import contextlib
import itertools
import shutil

from faults.chaos.api import RECOVERY_SECONDS, Api, summary
from faults.chaos.checks import SERVERS, Verdict
from faults.chaos.workers import Worker
from support.agent import wait_for
from support.problems import PATH, list_when, problem

LASTING_SECONDS = 9
PROBE_SECONDS = 15
PROBE_GAP_SECONDS = 5  # after a longer one, nothing says that it kept failing
INTENDED_IDS = ("service_check/retiring/", "rollback//restore")


def is_intended(found):
    """The clients of invariant 2 are denied on purpose, and fail instances. The notice of a restore lasts an hour."""
    return (found["Kind"] == "traffic" and found["Title"].endswith("are denied")) or found["ID"] in INTENDED_IDS


def watchers(node, history):
    lists, reads, is_served = Api(node, 5), Api(node), True

    def read(api=reads):
        nonlocal is_served
        start, response = history.now(), api.get("/v1/kv/items/0")
        is_served = response.status in (200, 404)
        history.record("default read", start, node.label, value=is_served, detail=summary(response))

    def poll():
        start, response = history.now(), lists.get(PATH)
        if response.status != 200:
            return
        # A datacenter may be unfinalized for the whole run, which must not count as the report of a failure.
        found = [each for each in response.json()["Problems"] if each["Title"] != "The upgrade is not finalized"]
        listed = {(each["Kind"], each.get("Subject")) for each in found if not is_intended(each)}
        history.record("problems", start, node.label, "server" if node.is_server else "client", value=listed)

        if not listed and not is_served:  # the periodic reads may miss the time between two outages
            read(lists)

    return Worker(poll, 0.5 if node.is_server else 1.5), Worker(read, 1.5)


def wait_until_listed(node, kind, **fields):
    with contextlib.closing(Api(node, 10)) as api:
        return problem(api, kind, **fields)


def wait_until_empty(topology):
    def is_empty(found):
        # A share of failed connections describes the whole last minute.
        return all(is_intended(each) or (each["Kind"], each["Severity"]) == ("traffic", "warning") for each in found["Problems"])

    for node in topology.nodes:  # the next step of damaged_data
        shutil.rmtree(node.disk / "data/damaged", ignore_errors=True)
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
    faults, lists = history.of("fault"), [each for each in history.of("problems") if each.via != "client"]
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


def failures_are_admitted(history):
    verdict = Verdict(5, "while an agent's requests keep failing, it lists a problem")
    lists = history.grouped("problems", "node")
    for (node,), reads in history.grouped("default read", "node").items():
        verdict.judged[node] = len(lists[node,])
        for failed in (list(series) for succeeded, series in itertools.groupby(reads, lambda each: each.value) if not succeeded):
            during = [each for each in lists[node,] if failed[0].start + LASTING_SECONDS < each.start and each.end < failed[-1].start]
            verdict.report(f"{node} lists no problem", [each for each in during if not each.value], failed[0], failed[-1])
    return verdict


def has_failed(probe):
    return probe.value is None or probe.value is False


def wait_for_probes(history):
    """Each must succeed after an episode. Otherwise two outages could pass for one, in whose middle the status was rightly OK."""

    def failing():
        latest = {(each.node, each.via, each.subject): each for each in history.events if each.kind in ("lookup", "traffic")}
        return {probe for probe, event in latest.items() if has_failed(event)}

    pending = failing()
    wait_for(lambda: pending.intersection_update(failing()) or not pending, RECOVERY_SECONDS, 0.1, pending)


def failing_series(probes):
    series = []
    for each in probes:
        if series and (not has_failed(each) or each.start - series[-1].end > PROBE_GAP_SECONDS):
            yield series
            series = []
        if has_failed(each):
            series.append(each)
    if series:
        yield series


def failed_probes_are_listed(history):
    verdict = Verdict(5, f"if any probe has failed for {PROBE_SECONDS} s, its agent's status is not OK")
    lists = history.grouped("problems", "node")
    resumes = history.grouped("resume", "node")
    for kind in ("lookup", "traffic", "request", "renewal"):
        for (node, via, _), probes in history.grouped(kind, "node", "via", "subject").items():
            verdict.judged[node] += len(probes)
            for failed in failing_series(probes):
                during = [each for each in lists[node,] if failed[0].start + PROBE_SECONDS < each.start and each.end < failed[-1].start]
                # A paused or killed process sees no failure, and gives no status either.
                during = [each for each in during if not any(0 < each.end - up.start < PROBE_SECONDS for up in resumes[node,])]
                verdict.report(f"{node} is OK while {kind} {via} fails", [each for each in during if not each.value], failed[0], failed[-1])
    return verdict


CHECKS = faults_are_listed, failures_are_admitted, failed_probes_are_listed
