"""How a new cluster elects its first leader."""

from support.agent import has_logged, wait_for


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
