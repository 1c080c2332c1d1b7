"""A secondary datacenter whose servers run different releases."""

import time

import pytest

from process.wan.test_read_your_writes import WAIT_LIMIT, leader_and_follower, primary, secondary_of  # noqa: F401
from support.access import ROOT, ask, made
from support.agent import BINARY, wait_for
from support.config_entries import call, read
from support.teams import TEAM, link, may_write
from support.upgrades import refusal
from upgrade.cluster import eventually
from upgrade.old_release import old_agent
from upgrade.test_mixed_mesh import switch

pytestmark = pytest.mark.safety

EXPIRES = "2099-01-01T00:00:00+02:00"


def test_writes_return_and_both_releases_store_the_same_tokens(agents, primary):  # noqa: F811
    servers = secondary_of(agents, primary, servers=3, binary=str(old_agent("0.13.0"))).servers
    old, new, _ = leader_and_follower(servers)
    switch(new, BINARY)
    wait_for(lambda: ask(new, "GET", "/v1/catalog/nodes?dc=dc1", ROOT).status == 200, seconds=30, what="the primary")

    began = time.monotonic()
    tokens = [made(new, "token", ExpirationTime=EXPIRES, Local=local)["AccessorID"] for local in (False, True)]
    assert time.monotonic() - began < WAIT_LIMIT
    for each in tokens:
        call(new, "PUT", f"acl/token/{each}/clone", {})
    wait_for(lambda: [each.get("ExpirationTime") for each in read(new, "acl/tokens")].count(EXPIRES) == 4, what="the replicas")
    call(new, "PUT", f"acl/token/{tokens[1]}", {"Description": "updated", "Local": True})
    hashes = [{each["AccessorID"]: each["Hash"] for each in read(server, "acl/tokens")} for server in (old, new)]
    assert hashes[0] == hashes[1]


def test_a_policy_template_waits_for_the_upgrade_of_a_secondary(agents, primary):  # noqa: F811
    (secondary,) = secondary_of(agents, primary, servers=1, binary=str(old_agent("0.13.0"))).servers
    wait_for(lambda: ask(primary, "GET", "/v1/catalog/nodes?dc=dc2", ROOT).status == 200, seconds=30, what="the secondary")
    assert "dc2-s1.dc2" in refusal(primary, "/v1/acl/policy", "servers_not_upgraded", {"Name": "team", "Rules": TEAM})
    switch(secondary, BINARY)
    eventually(lambda: made(primary, "policy", Name="team", Rules=TEAM), "the write")
    token = made(primary, "token", TemplatedPolicies=[link("pay")])
    wait_for(lambda: may_write(secondary, token, "teams/pay/a"), seconds=30, what="the replica")
    assert not may_write(secondary, token, "teams/shop/a") and not may_write(secondary, token, "teams/${name}/a")
