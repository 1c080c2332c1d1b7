"""Every route and DNS, with every token, at a server and a client, responds as Consul does or as differences.txt says."""

import collections
import contextlib
import os

import pytest

from acl_matrix import table
from acl_matrix.cluster import Agent
from acl_matrix.observe import CASES, observe
from acl_matrix.outcome import http_outcome
from acl_matrix.routes import HOLDERS, JUDGED_TOKENS, declared_routes, derived_case, operations_without, route_of
from acl_matrix.seed import create_tokens
from support.agent import BINARY

pytestmark = pytest.mark.safety

RECORDED = table.parse(table.RECORDED.read_text())
DIFFERENCES = table.parse(table.DIFFERENCES.read_text())
EXPECTED = table.merge(RECORDED + DIFFERENCES)


def test_every_case_has_a_route():
    routes = declared_routes()
    assert {route_of(case, routes) for case in CASES if not case.is_dns} <= routes


def test_an_operation_without_a_case_requires_what_its_row_says():
    # Without the cases of these reads, so that the test always has operations to judge.
    operations = operations_without([case for case in CASES if not case.name.startswith("GET /v1/operator/autopilot/")])
    assert len(operations) >= 3
    assert [each["path"] for each in operations if each.get("acl") not in HOLDERS] == [], "write a case for these: see README.md"
    with contextlib.closing(Agent(BINARY, "s1")) as server:
        server.wait_for_leader()
        create_tokens(server)
        for each in operations:
            outcomes = {token: http_outcome(server, derived_case(each), token, {}) for token in JUDGED_TOKENS}
            assert {token for token, outcome in outcomes.items() if not outcome.startswith("403")} == HOLDERS[each["acl"]], (each, outcomes)


def test_every_cell_has_an_expected_value():
    assert sorted(table.merge(RECORDED)) == sorted(case.name for case in CASES if case.in_consul), "run record.py"
    assert sorted(EXPECTED) == sorted(case.name for case in CASES)
    assert [name for name, row in EXPECTED.items() if set(row) != set(table.COLUMNS)] == []


def test_every_difference_has_one_reason():
    assert [block.cases for block in DIFFERENCES if not (block.comment.strip() and block.row)] == []
    cells = collections.Counter((name, column) for block in DIFFERENCES for name in block.cases for column in block.row)
    assert [cell for cell, count in cells.items() if count > 1] == []


def test_no_difference_is_stale():
    recorded = table.merge(RECORDED)
    same = {name: dict(row.items() & recorded.get(name, {}).items()) for name, row in table.merge(DIFFERENCES).items()}
    stale = table.format_table({name: row for name, row in same.items() if row})
    assert not stale, f"Consul responds the same:\n{stale}"


def test_responses_are_as_expected():
    compare(observe(BINARY, CASES), EXPECTED)


@pytest.mark.consul
def test_consul_responds_as_recorded():
    compare(observe(os.environ["CONSUL"], [case for case in CASES if case.in_consul]), table.merge(RECORDED))


def compare(observed, expected):
    rows = {name: table.mismatches(expected.get(name, {}), row) for name, row in observed.items()}
    if wrong := {name: row for name, row in rows.items() if row}:
        pytest.fail(f"{len(wrong)} of {len(rows)} requests differ:\n\n{table.format_table(wrong)}", pytrace=False)
