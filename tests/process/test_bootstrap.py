"""How a new cluster elects its first leader."""

import pytest

from support.agent import has_logged, wait_for
from support.problems import list_when


def start_server(agents, number, *flags, joins=None, **more):
    """The node IDs sort by `number`."""
    identity = f"-node=s{number}", f"-node-id=00000000-0000-4000-8000-00000000000{number}"
    join = [f"-retry-join=127.0.0.1:{joins.ports['serf_lan']}"] if joins else []
    server = agents("-server", *identity, *join, *flags, server=False, wait=False, **more)
    has_logged(server, "agent running!")
    return server


def wait_for_one_cluster(*servers):
    def is_formed():
        views = [each.get("/v1/operator/raft/configuration?stale").json()["Servers"] for each in servers]
        leaders = {each.get("/v1/status/leader").json() for each in servers}
        return len(leaders) == 1 and "" not in leaders and all(sum(one["Voter"] for one in view) == len(servers) for view in views)

    wait_for(lambda: all(each.has_leader() for each in servers) and is_formed(), 60, what="one cluster")


def test_only_the_server_with_the_highest_id_has_bootstrap_expect(agents):
    first = start_server(agents, 3, "-bootstrap-expect=3")
    wait_for_one_cluster(first, start_server(agents, 1, joins=first), start_server(agents, 2, joins=first))


def wait_for_reason(agent, reason, token=None):
    found = list_when(agent, lambda found: any(reason in each["Title"] for each in found["Problems"]), token=token)
    assert "recovery.md" not in str(found)
    return found["Problems"][0]


@pytest.mark.parametrize("has_acls", [False, True])
def test_the_status_and_the_log_say_why_a_cluster_has_not_formed(agents, has_acls):
    config = {"acl": {"enabled": has_acls, "default_policy": "deny"}}
    first = start_server(agents, 1, "-bootstrap-expect=3", config=config)
    client = agents(f"-retry-join=127.0.0.1:{first.ports['serf_lan']}", config=config, server=False, wait=False)
    for agent, token in ((first, None), (client, None), (first, "a-future-token")):
        found = wait_for_reason(agent, "has not formed: 1 of the 3 expected servers has joined", token)
        assert found["Kind"] == "no_leader" and "bootstrap_expect" in found["NextStep"]
        assert ("Joined: s1" in str(found)) != has_acls
    has_logged(first, "1 of the 3 expected servers has joined. Joined: s1")
    start_server(agents, 2, "-bootstrap-expect=5", joins=first, config=config)
    wait_for_reason(first, "different values of bootstrap_expect")


def test_a_new_server_beside_a_lost_quorum_does_not_call_the_cluster_new(agents):
    first = start_server(agents, 1, "-bootstrap-expect=2")
    second = start_server(agents, 2, joins=first)
    wait_for_one_cluster(first, second)
    second.kill()
    list_when(first, lambda found: "recovery.md#quorum-loss" in str(found))
    wait_for_reason(start_server(agents, 3, joins=first), "no leader has added it yet")
