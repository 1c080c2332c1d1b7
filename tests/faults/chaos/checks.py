"""The invariants, as pure functions of a history. Apart from the two deadlines, they use only the order of events."""

import bisect
import collections
import dataclasses
import itertools
import math

REVOCATION_SECONDS = 5
FAILOVER_SECONDS = 5
SAMPLE_SECONDS = 0.5  # between "reach" events, on average
CACHED = ("DNS", "cached watch", "watch of all datacenters", "import")
SERVERS = 3


@dataclasses.dataclass
class Verdict:
    invariant: int
    claim: str
    violations: list = dataclasses.field(default_factory=list)  # (description, the offending events)
    judged: collections.Counter = dataclasses.field(default_factory=collections.Counter)  # events that could have offended, by source

    def report(self, description, offending, *context):
        if offending:
            shown = offending if len(offending) <= 3 else [*offending[:2], offending[-1]]
            self.violations.append((f"{description} ({len(offending)} times)", [*context, *shown]))


def locks_are_exclusive(history):
    """A client holds a lock from the response to its acquisition until it sends the release."""
    verdict = Verdict(1, "no lock has two holders")
    released = {event.value: event.start for event in history.of("release")}
    for (lock,), acquisitions in history.grouped("acquire", "subject").items():
        verdict.judged[lock] = len(acquisitions)
        for first in acquisitions:
            others = [other for other in acquisitions if first.end < other.end < released.get(first.value, math.inf)]
            verdict.report(f"the lock in {lock} was acquired while {first.node} held it", others, first)
    verdict.report("a holder lost its lock", [event for event in history.of("hold") if not event.value])
    return verdict


def revocations_last(history):
    verdict = Verdict(2, "nothing revoked comes back")
    revoked = {event.subject: event for event in history.of("revoke")}
    for (node, via, grant), events in history.grouped("access", "node", "via", "subject").items():
        if grant.startswith("instance"):  # two stale reads of the catalog have no order
            continue
        seen = next((event for event in events if event.value is False and grant in revoked and event.end > revoked[grant].start), None)
        later = [event for event in events if seen and event.start > seen.end and event.value is not None]
        verdict.judged[f"{node} {via}"] += len(later)
        verdict.report(f"{grant} works again at {node}", [event for event in later if event.value], revoked.get(grant), seen)
    return verdict


def deadline(samples, since):
    """The sample at which a node has reached the same leaders for long enough. A stall of the test itself does not count."""
    elapsed = 0
    for before, sample in itertools.pairwise(samples[bisect.bisect_left(samples, since, key=lambda event: event.start) :]):
        elapsed = elapsed + min(sample.start - before.start, 2 * SAMPLE_SECONDS) if sample.value and sample.value == before.value else 0
        if elapsed >= REVOCATION_SECONDS:
            return sample
    return None


def revocations_arrive(history):
    verdict = Verdict(2, f"a revocation arrives within {REVOCATION_SECONDS} s")
    revoked = {event.subject: event for event in history.of("revoke")}
    samples = history.grouped("reach", "node")
    for (node, via, grant), events in history.grouped("access", "node", "via", "subject").items():
        due = grant in revoked and deadline(samples[node,], revoked[grant].end)
        known = [event for event in events if due and event.end > revoked[grant].start and event.value is not None]
        verdict.judged[f"{node} {via}"] += bool(known)
        late = [event for event in known if event.value and event.start > due.end]
        verdict.report(f"{grant} still works at {node}", late, revoked.get(grant), due)
    return verdict


def grants_hold(history):
    verdict = Verdict(3, "a token, intention or instance works until it is revoked")
    revoked = {event.subject: event.start for event in history.of("revoke")}
    for (node, via), events in history.grouped("access", "node", "via").items():
        valid = [event for event in events if event.end < revoked.get(event.subject, math.inf) and event.value is not None]
        verdict.judged[f"{node} {via}"] = len(valid)
        verdict.report(f"{node} denied access", [event for event in valid if not event.value])
    return verdict


def items_on_all_servers(history, datacenter):
    """(time, count), both rising. The first item is there from the start."""
    shown, steps = collections.Counter(), [(-math.inf, 1)]
    for event in sorted(history.grouped("stored", "subject")[datacenter,], key=lambda event: event.end):
        shown[event.node] = max(shown[event.node], event.value)
        if len(shown) == SERVERS and min(shown.values()) > steps[-1][1]:
            steps.append((event.end, min(shown.values())))
    return steps


def nothing_is_absent(history):
    """Even a stale read must have the items that every server has stored before. A cache must have those that it has shown, too."""
    verdict = Verdict(3, "no healthy instance or existing key is reported absent")
    existing = {name: items_on_all_servers(history, name) for (name,) in history.grouped("lookup", "subject")}
    for name, steps in existing.items():
        verdict.judged[f"items on all servers of {name}"] = steps[-1][1]
    for (node, via, name), events in history.grouped("lookup", "node", "via", "subject").items():
        known, shown, offending = [event for event in events if event.value is not None], 1, []
        for event in known:
            count = max(count for since, count in existing[name] if since < event.start)
            expected = min(count, shown) if via in CACHED else count
            if event.value < expected:
                offending.append(event._replace(detail=f"of {expected} items; {event.detail}"))
            shown = max(shown, event.value)
        verdict.judged[f"{node} {via}"] = len(known)
        verdict.report(f"items of {name} are missing at {node}", offending)
    return verdict


def traffic_continues(history):
    """Only a fault of the destination's own agent excuses a failure, because it can make the instance unhealthy."""
    verdict = Verdict(3, "traffic between healthy instances continues")
    unhealthy = history.grouped("unhealthy", "subject")
    for (node, service), events in history.grouped("traffic", "node", "subject").items():
        due = [event for event in events if not any(event.start < span.end and span.start < event.end for span in unhealthy[service,])]
        verdict.judged[f"{node} to {service}"] = len(due)
        verdict.report(f"{node} did not reach {service}", [event for event in due if not event.value])
    return verdict


def during(history, span_kind, kind, after=0):
    """Each span with the events of its datacenter that began in it, and no earlier than `after` seconds."""
    events = history.grouped(kind, "subject")
    for span in history.of(span_kind):
        yield span, [event for event in events[span.subject,] if span.start + after <= event.start < span.end]


def requests_recover(history):
    verdict = Verdict(4, f"with one fault, requests at agents that reach a quorum succeed within {FAILOVER_SECONDS} s")
    for fault, requests in during(history, "single fault", "request", FAILOVER_SECONDS):
        verdict.judged[str(fault)] = len(requests)
        verdict.report("requests still fail", [event for event in requests if not event.value], fault)
    return verdict


def tolerance_is_true(history):
    """It is 1 before each single fault, which requests_recover() puts to the test."""
    verdict = Verdict(4, "the reported failure tolerance is true")
    for fault, reports in during(history, "single fault", "tolerance", FAILOVER_SECONDS):
        if fault.value in ("fill_disk", "partial_partition"):  # that server may still replicate and vote
            continue
        known = [event for event in reports if event.value is not None and event.end < fault.end]
        verdict.judged[str(fault)] = len(known)
        verdict.report("it counts a faulty server", [event for event in known if event.value > 0], fault)
    return verdict


def sessions_live(history):
    verdict = Verdict(4, "a renewed session lives")
    known = [event for event in history.of("renewal") if event.value is not None]
    verdict.judged["renewals"] = len(known)
    verdict.report("a session ended", [event for event in known if not event.value])
    return verdict


def restarts_fail_nothing(history):
    verdict = Verdict(4, "a rolling restart fails no request at a client agent")
    for restart, requests in during(history, "rolling restart", "request"):
        verdict.judged[str(restart)] = len(requests)
        verdict.report("requests failed", [event for event in requests if not event.value], restart)
    return verdict


CHECKS = (
    *(locks_are_exclusive, revocations_last, revocations_arrive, grants_hold, nothing_is_absent, traffic_continues),
    *(requests_recover, tolerance_is_true, sessions_live, restarts_fail_nothing),
)


def lacks_evidence(verdict, at_least):
    """The sources of which a check judged too few events to pass."""
    return {source: count for source, count in (verdict.judged or {"any source": 0}).items() if count < at_least}
