"""discovery_max_stale makes catalog and health reads stale by default, up to a bound."""

from support.agent import wait_for
from support.datacenter import datacenter


def test_discovery_reads_are_stale_unless_the_request_chooses(agents):
    cluster = datacenter(agents, {"cleanup_dead_servers": False}, discovery_max_stale="1h")
    follower = cluster.servers[cluster.follower()]

    def mode(agent, path):
        return agent.get(path).headers.get("x-consul-effective-consistency")

    for agent in (follower, cluster.client):
        for path in ("/v1/catalog/nodes", "/v1/catalog/services?dc=dc1", "/v1/health/service/consul?passing"):
            assert mode(agent, path) == "stale", path
        assert mode(agent, "/v1/catalog/nodes?leader") == "leader"
        assert mode(agent, "/v1/catalog/nodes?consistent") == "consistent"
        assert agent.put("/v1/catalog/register", {"Node": "other", "Address": "127.0.0.9"}).status == 200

    strict = agents(
        "-node=strict",
        "-bind=127.0.0.5",
        f"-retry-join=127.0.0.1:{cluster.ports['serf_lan']}",
        server=False,
        config={"discovery_max_stale": "1ms", "performance": {"rpc_hold_timeout": "100ms"}},
    )
    wait_for(lambda: strict.get("/v1/catalog/nodes").status == 200)
    for server in cluster.servers.values():
        if server is not follower:
            server.kill()
    wait_for(lambda: strict.get("/v1/catalog/nodes?stale").status == 200, 30)
    wait_for(lambda: strict.get("/v1/catalog/nodes").status == 500, 30, what="the bound to be exceeded")
    assert follower.get("/v1/catalog/nodes").status == 200
