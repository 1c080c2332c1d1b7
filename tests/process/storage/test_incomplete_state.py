"""What a server serves after a crash, and while it refetches its data."""

import pytest

from support import dns
from support.access import DENY, ROOT, ask, token_for
from support.agent import has_logged, wait_for
from support.datacenter import datacenter
from support.ports import free_port
from support.recovery import replace_in_place

pytestmark = pytest.mark.safety

RECOVERY = "99999999-2222-3333-4444-555555555555"
HOLD = {"rpc_hold_timeout": "300ms", "raft_multiplier": 2}


class WithDns(datacenter):
    def add(self, *arguments, **options):
        self.ports["dns"] = free_port()
        agent = super().add(*arguments, **options)
        agent.dns_port = self.ports["dns"]
        if options.get("wait", True):
            wait_for(lambda: agent.get("/v1/operator/raft/configuration").status == 200, what="the management token")
        return agent


def write(agent, path, body):
    wait_for(lambda: agent.put(path, body).status == 200, what=path)


def set_intention(agent, action):
    write(agent, "/v1/config", {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "api", "Action": action}]})


def register_db(agent):
    write(agent, "/v1/catalog/register", {"Node": "host", "Address": "10.0.0.9", "Service": {"Service": "db"}})


def trust_domain(agent):
    return wait_for(lambda: (roots := agent.get("/v1/connect/ca/roots")).status == 200 and roots.json()["TrustDomain"])


def view(agent, domain, token=None):
    """What the agent claims to know: outages are left out."""
    body = {"Target": "web", "ClientCertURI": f"spiffe://{domain}/ns/default/dc/dc1/svc/api"}
    seen = {}
    if (response := ask(agent, "POST", "/v1/agent/connect/authorize", body=body)).status < 500:
        seen["authorized"] = response.json()["Authorized"]
    if (response := agent.get("/v1/catalog/service/db?cached")).status < 500:
        seen["cached"] = len(response.json())
    if (response := dns.resolve(agent.dns_port, "db.service.consul")).code != dns.SERVFAIL:
        seen["dns"] = len(response.answers)
    if (response := ask(agent, "GET", "/v1/kv/secret?stale", token)).status < 500:
        seen["key"] = response.status
    if token and (response := ask(agent, "PUT", "/v1/agent/service/register", token, {"Name": "other"})).status < 500:
        seen["register"] = response.status
    return seen


def start_alone(server):
    server.start(wait=False)
    wait_for(lambda: server.get("/v1/status/leader").text == '""', what="the listener")
    wait_for(lambda: dns.resolve(server.dns_port, "0a000009.addr.dc1.consul"), what="the DNS listener")


def test_nothing_revoked_returns_with_the_first_server_after_a_crash(agents):
    acl = DENY["acl"] | {"tokens": {"initial_management": ROOT, "default": ROOT, "agent_recovery": RECOVERY}}
    snapshots = {"raft_snapshot_threshold": 80, "raft_snapshot_interval": "100ms"}
    three = WithDns(agents, {"cleanup_dead_servers": False}, acl=acl, performance=HOLD, **snapshots)
    client, server = three.client, three.servers["s1"]
    domain = trust_domain(client)
    token = token_for(client, 'key "secret" { policy = "read" } service "other" { policy = "write" }')
    secret = token["SecretID"]
    set_intention(client, "allow")
    wait_for(lambda: client.put("/v1/kv/secret", "x") and list(server.data_dir.glob("snapshots/*.snapshot")), every=0, what="a snapshot")
    wait_for(lambda: view(client, domain, secret) == {"authorized": True, "cached": 0, "dns": 0, "key": 200, "register": 200})
    assert ask(client, "DELETE", f"/v1/acl/token/{token['AccessorID']}").status == 200
    set_intention(client, "deny")
    register_db(client)
    discovery = {"authorized": False, "cached": 1, "dns": 1}
    truth = discovery | {"key": 403, "register": 403}
    wait_for(lambda: view(client, domain, secret) == view(server, domain, secret) == truth, what="the revocations")
    for each in three.servers.values():
        each.kill()

    start_alone(server)
    assert server.get("/v1/kv/secret?stale&max_stale=2s").status == 500
    wait_for(lambda: client.get("/v1/kv/secret?stale").status == 200, what="a connection to the server")
    for agent in (server, client):
        assert discovery.items() <= view(agent, domain, secret).items() <= truth.items()

    # Without its commit mark, it has only the snapshot.
    server.kill()
    (server.data_dir / "state.trusted").unlink()
    start_alone(server)
    assert view(server, domain, secret) == {}
    assert view(client, domain, secret).items() <= truth.items()
    assert [ask(server, "GET", "/v1/agent/self", each).status for each in (RECOVERY, ROOT)] == [200, 500]
    assert len(server.get("/v1/status/peers").json()) == 3
    three.servers["s2"].start()
    wait_for(lambda: view(server, domain, secret) == truth, what="a complete state")


def test_a_server_that_refetches_serves_nothing_from_its_empty_state(agents):
    three = WithDns(agents, {"cleanup_dead_servers": False}, performance=HOLD)
    client, server = three.client, three.servers[three.follower()]
    domain = trust_domain(client)
    write(client, "/v1/kv/first", "<intact>")
    for number in range(30):
        write(client, f"/v1/kv/large/{number}", "x" * 500_000)
    write(client, "/v1/kv/secret", "x")
    set_intention(client, "deny")
    register_db(client)
    truth = {"authorized": False, "cached": 1, "dns": 1, "key": 200}
    wait_for(lambda: view(server, domain) == truth)
    server.kill()
    replace_in_place(server.data_dir / "log/000000000001.segment", b"<intact>", b"<broken>")
    server.start(wait=False)
    wait_for(lambda: server.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"] != "0", every=0, what="the first entries")

    def has_caught_up():
        seen = view(server, domain)
        assert seen.items() <= truth.items()
        return seen == truth

    wait_for(has_caught_up, 30, every=0, what="the refetch")
    assert has_logged(server, "does not vote until")


def test_a_new_server_applies_the_default_policy_until_it_joins(agents):
    config = {"acl": {"enabled": True, "default_policy": "allow"}, "performance": HOLD}
    server = agents("-server", "-bootstrap-expect=3", config=config, server=False, wait=False)
    wait_for(lambda: server.get("/v1/agent/self").status == 200)
    assert server.get("/v1/kv/key?stale").status == 500
    assert ask(server, "GET", "/v1/agent/self", ROOT).status == 500
