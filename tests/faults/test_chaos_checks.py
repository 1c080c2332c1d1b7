"""The chaos run's checks on small histories, and its schedules."""

import itertools

import pytest

from faults.chaos import checks, injection, problems
from faults.chaos.history import Event, History
from faults.chaos.schedule import KINDS, OPERATIONS, Fault, episodes


def event(kind, start, value, node="a", via="", subject="x", takes=0.1):
    return Event(kind, start, start + takes, node, via, subject, value)


def violates(check, *events):
    return bool(check(History(events)).violations)


def reach(start, end, leader="one"):
    return [event("reach", half / 2, leader, takes=0) for half in range(2 * start, 2 * end)]


REVOKED = event("revoke", 1, True)
THREE_ITEMS = [event("stored", 1, 3, server) for server in ("s1", "s2", "s3")]


@pytest.mark.parametrize(
    ("later", "expected"),
    [
        ([event("acquire", 2, "second")], True),
        ([event("acquire", 2, "second"), event("release", 3, "first")], True),
        ([event("acquire", 2, "second", takes=2), event("release", 3, "first")], False),
        ([event("acquire", 2, "second", subject="another lock")], False),
        ([event("hold", 2, True)], False),
        ([event("hold", 2, False)], True),
    ],
)
def test_a_lock_is_held_until_its_release_is_sent(later, expected):
    assert violates(checks.locks_are_exclusive, event("acquire", 1, "first"), *later) == expected


@pytest.mark.parametrize(
    ("accesses", "expected"),
    [
        ([event("access", 2, False), event("access", 3, None), event("access", 4, True)], True),
        ([event("access", 2, True), event("access", 3, False)], False),
        ([event("access", 2, None), event("access", 3, True)], False),
        ([event("access", 2, False, takes=2), event("access", 3, True)], False),
        ([event("access", 2, False), event("access", 3, True, node="b")], False),
    ],
)
def test_access_after_a_denial_at_the_same_node_is_a_violation(accesses, expected):
    assert violates(checks.revocations_last, REVOKED, *accesses) == expected


@pytest.mark.parametrize(
    ("samples", "access", "expected"),
    [
        (reach(0, 20), event("access", 7, True), True),
        (reach(0, 20), event("access", 7, None), False),
        (reach(0, 20), event("access", 6, True, takes=5), False),
        (reach(0, 4) + reach(4, 10, None) + reach(10, 20), event("access", 14, True), False),
        (reach(0, 4) + reach(4, 10, None) + reach(10, 20), event("access", 16, True), True),
        (reach(0, 5) + reach(5, 20, "another"), event("access", 9, True), False),
        (reach(0, 2) + reach(10, 20), event("access", 12, True), False),
    ],
)
def test_the_bound_counts_while_a_leader_is_reachable(samples, access, expected):
    assert violates(checks.revocations_arrive, REVOKED, *samples, access) == expected


def test_a_denial_before_the_revocation_is_a_violation():
    assert violates(checks.grants_hold, REVOKED, event("access", 0, False))
    assert violates(checks.grants_hold, event("access", 0, False))
    assert not violates(checks.grants_hold, REVOKED, event("access", 0, None), event("access", 0.5, False, takes=1))


@pytest.mark.parametrize(
    ("lookups", "expected"),
    [
        ([event("lookup", 0, 0, via="DNS")], True),
        ([*THREE_ITEMS, event("lookup", 2, 2)], True),
        ([*THREE_ITEMS, event("lookup", 2, None), event("lookup", 3, 3)], False),
        ([*THREE_ITEMS, event("lookup", 0, 2, takes=5)], False),
        ([*THREE_ITEMS[:2], event("lookup", 2, 2)], False),
        ([*THREE_ITEMS[:2], event("lookup", 1, 3, "s3"), event("lookup", 2, 2, "s3")], False),  # s3 forwarded the first
        ([*THREE_ITEMS, event("lookup", 2, 2, via="DNS")], False),
        ([*THREE_ITEMS, event("lookup", 2, 3, via="DNS"), event("lookup", 3, 2, via="DNS")], True),
    ],
)
def test_a_lookup_may_fail_but_not_omit_an_item(lookups, expected):
    assert violates(checks.nothing_is_absent, *lookups) == expected


def test_only_an_unhealthy_destination_excuses_a_failed_connection():
    unhealthy = event("unhealthy", 1, True, takes=2)
    assert not violates(checks.traffic_continues, unhealthy, event("traffic", 2, False), event("traffic", 4, True))
    assert violates(checks.traffic_continues, unhealthy, event("traffic", 4, False))
    assert violates(checks.traffic_continues, unhealthy, event("traffic", 2, False, subject="another service"))


@pytest.mark.parametrize(
    ("check", "observed", "expected"),
    [
        (checks.requests_recover, event("request", 5, False, takes=3), False),
        (checks.requests_recover, event("request", 7, False), True),
        (checks.requests_recover, event("request", 7, False, subject="another datacenter"), False),
        (checks.tolerance_is_true, event("tolerance", 7, 0), False),
        (checks.tolerance_is_true, event("tolerance", 7, 1), True),
        (checks.tolerance_is_true, event("tolerance", 10, 1, takes=2), False),
        (checks.sessions_live, event("renewal", 2, None), False),
        (checks.sessions_live, event("renewal", 2, False), True),
        (checks.restarts_fail_nothing, event("request", 20, False), True),
        (checks.restarts_fail_nothing, event("request", 30, False), False),
    ],
)
def test_availability_is_judged_while_a_single_fault_lasts(check, observed, expected):
    assert violates(check, event("single fault", 1, "kill", takes=10), event("rolling restart", 20, None, takes=5), observed) == expected


@pytest.mark.parametrize("check", checks.CHECKS)
def test_unknown_outcomes_are_no_evidence(check):
    history = History([REVOKED, *reach(0, 20), *(event(kind, start, None) for kind in ("access", "lookup") for start in range(20))])
    assert checks.lacks_evidence(check(history), at_least=1)


def test_a_seed_determines_the_schedule():
    assert episodes(1, 180) == episodes(1, 180) != episodes(2, 180)
    assert episodes(1, 60) == episodes(1, 180)[:5]


def test_three_minutes_have_every_kind_of_fault_and_no_conflict():
    assert all(callable(getattr(injection, kind)) for kind in KINDS)
    for seed in range(30):
        schedule = episodes(seed, 180)
        assert {fault.kind for episode in schedule for fault in episode} - {*OPERATIONS} == {*KINDS, "rolling_restart", "partial_partition"}
        assert not any(one.processes() & other.processes() for episode in schedule for one, other in itertools.combinations(episode, 2))


def test_every_other_server_must_name_a_single_fault():
    fault = event("fault", 0, Fault("stall_disk", "dc1", "leader", 60_000, 0, 11, is_single=True), "dc1/s1", takes=11)
    right, also_right = (event("problems", 8, {("slow_disk", "s1")}, node) for node in ("dc1/s2", "dc1/s3"))
    assert not violates(problems.faults_are_listed, fault, right, also_right)
    assert violates(problems.faults_are_listed, fault, right, event("problems", 8, {("server_unreachable", "s1")}, "dc1/s3"))


def test_eleven_consecutive_seeds_have_every_operation():
    drawn = {(fault.kind, fault.variant) for seed in range(11) for episode in episodes(seed, 120) for fault in episode}
    assert drawn >= {(kind, variant) for kind, variants in OPERATIONS.items() for variant in variants}


@pytest.mark.parametrize(("at", "listed", "expected"), [(5, [], False), (12, [], True), (12, ["no_leader"], False), (19, [], False)])
def test_an_agent_whose_reads_keep_failing_must_list_a_problem(at, listed, expected):
    reads = [event("default read", start, start > 16) for start in range(0, 24, 2)]
    assert violates(problems.failures_are_admitted, *reads, event("problems", at, listed)) == expected


@pytest.mark.parametrize(("kind", "good", "bad"), [("lookup", 0, None), ("traffic", True, False)])
@pytest.mark.parametrize(("at", "listed", "expected"), [(14, [], False), (17, [], True), (17, ["dns"], False), (23, [], False)])
def test_an_agent_with_any_failing_probe_must_list_a_problem(kind, good, bad, at, listed, expected):
    probes = [event(kind, start, good if start > 20 else bad) for start in range(0, 30, 2)]
    assert violates(problems.failed_probes_are_listed, *probes, event("problems", at, listed)) == expected


@pytest.mark.parametrize(("at", "expected"), [(32, False), (46, True)])
def test_failing_probes_count_from_a_restart(at, expected):
    probes = [event("lookup", start, None) for start in range(0, 50, 2)]
    assert violates(problems.failed_probes_are_listed, *probes, event("resume", 30, None), event("problems", at, [])) == expected
