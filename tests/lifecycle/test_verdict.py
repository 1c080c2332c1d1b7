import pytest

from lifecycle import verdict
from lifecycle.fixed import LIVES
from lifecycle.verdict import Outcome, Rules

STEP = "1. a reboot"
SERVES, STUCK = Outcome({STEP: 5}), Outcome({STEP: None}, "no leader")
ALLOWS_TOO_MUCH = Outcome({STEP: 5}, faults=["a deleted token works"])
EXCEPTION = {STEP: {"hosts": ["client-1"]}}


def test_the_limit_is_consuls_time_and_the_tolerance():
    assert Rules(SERVES).limit(STEP) == 5 + verdict.TOLERANCE_SECONDS
    assert Rules(STUCK).limit(STEP) == Rules().limit(STEP) == verdict.LIMIT_SECONDS


@pytest.mark.parametrize(
    "rules, troupe, violation",
    [
        (Rules(SERVES), SERVES, None),
        (Rules(SERVES), STUCK, "does not serve within 50 s (Consul: 5 s): no leader"),
        (Rules(), STUCK, "does not serve within 180 s: no leader"),
        (Rules(ALLOWS_TOO_MUCH), ALLOWS_TOO_MUCH, "a deleted token works"),
        (Rules(Outcome({"1. another event": 5})), SERVES, "record Consul again"),
        (Rules(ALLOWS_TOO_MUCH, EXCEPTION), STUCK, None),
        (Rules(ALLOWS_TOO_MUCH, EXCEPTION), SERVES, "the exception does not apply"),
        (Rules(SERVES, EXCEPTION), STUCK, "the exception does not apply"),
        (Rules(STUCK, EXCEPTION), STUCK, "the exception does not apply"),
    ],
)
def test_violations(rules, troupe, violation):
    assert [violation in found for found in rules.violations(troupe)] == ([True] if violation else [])


def test_every_exception_and_recording_has_its_life():
    assert all(each["life"] in LIVES and each["protects"] for each in verdict.EXCEPTIONS)
    assert {name for name in verdict.recorded() if not name.startswith("seed_")} == set(LIVES)
