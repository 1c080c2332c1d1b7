"""set_tags. plugged/test_postgres_promotion.py has the real database."""

import signal
import socket

import pytest

from support import dns
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.mesh_traffic import api
from support.ports import free_port
from support.problems import all_clear, problem

ROLE = {"CheckID": "role", "TTL": "1h", "SetTags": ["primary"]}


def register(agent, check=ROLE, **fields):
    api(agent, "PUT", "agent/service/register", {"Name": "db", "Port": 5432, "Tags": ["pg"], "Check": check, **fields})


def expect(agent, tags, path="service/db"):
    wait_for(lambda: [row["Service"]["Tags"] for row in api(agent, "GET", f"health/{path}?passing")] == [tags], what=f"{tags} and passing")


def test_tags_follow_the_check_and_health_does_not(agents):
    agent = agents()
    register(agent, Connect={"SidecarService": {"Checks": [{"AliasService": "db"}]}})
    expect(agent, ["pg"])
    for status, tags in (("pass", ["pg", "primary"]), ("warn", ["pg"]), ("pass", ["pg", "primary"]), ("fail", ["pg"])):
        api(agent, "PUT", f"agent/check/{status}/role?note=why")
        expect(agent, tags)
        expect(agent, tags, "connect/db")
        assert api(agent, "GET", "agent/health/service/id/db")["Service"]["Tags"] == tags
    assert api(agent, "GET", "agent/checks")["role"]["Output"] == "Tags not set (critical): why"
    api(agent, "PUT", "agent/check/pass/role")
    api(agent, "PUT", "agent/check/deregister/role")
    expect(agent, ["pg"])


def test_a_tag_never_becomes_permanent(agents):
    agent = agents()
    register(agent)
    api(agent, "PUT", "agent/check/pass/role")
    api(agent, "PUT", "agent/service/update/db", {"AddTags": ["blue"]})
    agent.kill()
    agent.start()
    expect(agent, ["pg", "blue", "primary"])
    api(agent, "PUT", "agent/check/deregister/role")
    expect(agent, ["pg", "blue"])
    register(agent, Tags=["pg", "PRIMARY"])
    expect(agent, ["pg"])
    assert api(agent, "GET", "agent/checks")["role"]["Output"] == "Tags not set (critical): no result yet"
    api(agent, "PUT", "agent/check/deregister/role")
    agent.kill()
    agent.start()
    assert api(agent, "GET", "agent/service/db")["Tags"] == ["pg"]


def test_a_check_that_withholds_a_tag_of_the_configuration_is_not_removed(agents):
    agent = agents(config={"service": {"name": "db", "tags": ["primary"], "check": {"id": "role", "ttl": "1h", "set_tags": ["primary"]}}})
    response = agent.put("/v1/agent/check/deregister/role", "")
    assert response.status == 409 and 'would have the tag "primary"' in response.text
    expect(agent, [])


@pytest.mark.parametrize(("value", "tags"), [("", []), ("=true", []), ("=false", ["primary"])])
def test_replacing_the_checks_removes_their_tags(agents, value, tags):
    agent = agents()
    register(agent, ROLE | {"Status": "passing"})
    api(agent, "PUT", f"agent/service/register?replace-existing-checks{value}", {"Name": "db"})
    assert api(agent, "GET", "agent/service/db")["Tags"] == tags


def test_a_restart_does_not_promote_a_demoted_instance(agents):
    agent = agents()
    register(agent)
    api(agent, "PUT", "agent/check/pass/role")
    api(agent, "PUT", "agent/check/fail/role?note=why")
    agent.kill()
    agent.start()
    assert api(agent, "GET", "agent/checks")["role"]["Output"] == "Tags not set (critical): why"
    expect(agent, ["pg"])


@pytest.mark.parametrize("had_failed", [False, True])
def test_a_restart_keeps_the_tag_unless_the_node_had_failed(agents, had_failed):
    gossip = {"gossip_lan": {"probe_interval": "300ms", "probe_timeout": "200ms", "suspicion_mult": 4 if had_failed else 300}}
    server = agents(config=gossip)
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=gossip)
    with socket.create_server(("127.0.0.1", 0)) as target:  # responds once, so the restarted agent gets no result
        target.settimeout(30)
        register(client, {"HTTP": f"http://127.0.0.1:{target.getsockname()[1]}", "Interval": "1s", "Timeout": "5m", "SetTags": ["primary"]})
        with target.accept()[0] as connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        expect(server, ["pg", "primary"])
        client.kill()
        if had_failed:
            wait_for(lambda: not api(server, "GET", "health/service/db?passing"), 60, what="the failed node")
        client.start()
        api(client, "PUT", "agent/service/update/db", {"AddTags": ["back"]})
        expect(server, ["pg", "back"] if had_failed else ["pg", "back", "primary"])


def test_invalid_definitions_are_refused_with_the_cause(agents):
    agent = agents()
    done = run(agent, "services register", "-name=db", f"-tag-check=primary=http://127.0.0.1:{agent.port}/v1/status/leader")
    assert done.returncode == 0, done.stderr
    expect(agent, ["primary"])
    assert "tag=http" in run(agent, "services register", "-name=db", "-tag-check=primary").stderr
    for kind, body, cause in (
        ("check", ROLE, "needs a service"),
        ("service", {"Check": {**ROLE, "SetTags": [""]}}, "1 to 255 bytes"),
        ("service", {"Check": {**ROLE, "SetTags": list("abcdefghijklmnopq")}}, "at most 16"),
        ("service", {"Check": {**ROLE, "DeregisterCriticalServiceAfter": "1m"}}, "cannot be combined"),
        ("service", {"ID": "new", "Check": ROLE, "EnableTagOverride": True}, "EnableTagOverride"),
        ("service", {"EnableTagOverride": True}, "EnableTagOverride"),
    ):
        response = agent.put(f"/v1/agent/{kind}/register", {"Name": "db", **body})
        assert response.status == 400 and cause in response.text, body


@pytest.mark.parametrize("initial", [{}, {"Status": "passing"}], ids=["report", "initial status"])
@pytest.mark.parametrize("how", ["crash", "pause"])
def test_a_failed_primary_needs_a_new_report(agents, how, initial):
    gossip = {"gossip_lan": {"probe_interval": "300ms", "probe_timeout": "200ms"}}
    server = agents(config=gossip)
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=gossip)
    register(client, ROLE | initial, Connect={"SidecarService": {"Checks": [{"AliasService": "db"}]}})

    def is_promoted():
        api(client, "PUT", "agent/check/pass/role")
        return api(server, "GET", "health/connect/db?passing&tag=primary")

    wait_for(is_promoted, 60)
    client.kill() if how == "crash" else client.pause()
    wait_for(lambda: not api(server, "GET", "catalog/connect/db?tag=primary"), 60, what="the tag's removal")
    assert "tag primary of db on c1: set -> unset" in run(server, "timeline", "-kind=tag", "-service=db").stdout
    client.start() if how == "crash" else client.process.send_signal(signal.SIGCONT)
    api(client, "PUT", "agent/service/update/db", {"AddTags": ["back"]})
    (row,) = wait_for(lambda: api(server, "GET", "health/service/db?passing&tag=back"), 60, what="its return")
    assert row["Service"]["Tags"] == ["pg", "back"]
    wait_for(lambda: api(client, "GET", "agent/service/db")["Tags"] == ["pg", "back"], 30)
    wait_for(is_promoted, 60)


def test_changes_are_in_the_timeline_and_a_tag_without_a_holder_is_a_problem(agents):
    agent = agents()
    register(agent)
    problem(agent, "tag_unheld", Severity="warning")
    api(agent, "PUT", "agent/check/pass/role")
    all_clear(agent)
    api(agent, "PUT", "agent/check/fail/role")
    problem(agent, "tag_unheld", Severity="critical", Title="No healthy instance of db has the tag primary")
    agent.kill()
    agent.start()
    problem(agent, "tag_unheld", Severity="critical")
    api(agent, "PUT", "agent/check/deregister/role")
    all_clear(agent)
    assert [each["Now"] for each in api(agent, "GET", "timeline?kind=tag")] == ["unset", "set", "unset", "removed"]


def test_only_its_check_changes_a_tag(agents):
    agent = agents()
    register(agent, ROLE | {"SetTags": ["lead"]}, Tags=["lead"])
    api(agent, "PUT", "agent/check/register", {"ID": "role", "Name": "role", "ServiceID": "db", "TTL": "1h", "SetTags": ["leader"]})
    assert api(agent, "GET", "agent/service/db")["Tags"] == []
    for change in ("AddTags", "RemoveTags"):
        response = agent.put("/v1/agent/service/update/db", {change: ["Leader"]})
        assert response.status == 409 and 'follows the check "role"' in response.text


def test_stale_dns_omits_a_primary_that_is_known_to_be_demoted(agents):
    server, port = agents(), free_port()
    client = agents("-node=c1", f"-dns-port={port}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    api(server, "POST", "query", {"Name": "writer", "Service": {"Service": "db", "Tags": ["primary"]}})

    def resolved(name):
        return {each.value for each in dns.resolve(port, f"{name}.consul").answers}

    register(client, ROLE | {"Status": "passing"}, Address="192.0.2.2")
    for name in ("primary.db.service", "writer.query", "pg.db.service"):
        wait_for(lambda name=name: resolved(name) == {"192.0.2.2"}, what=name)
    api(client, "PUT", "agent/check/fail/role")
    expect(server, ["pg"])
    register(server, ROLE | {"Status": "passing"}, Address="192.0.2.1")
    wait_for(lambda: len(resolved("db.service")) == 2)
    server.kill()
    wait_for(lambda: resolved("pg.db.service") == {"192.0.2.2"}, 30, what="a stale answer for a tag that it has kept")
    for name in ("primary.db.service", "writer.query"):
        wait_for(lambda name=name: dns.resolve(port, f"{name}.consul").code == dns.SERVFAIL, 30, what=f"no answer for {name}")


def test_a_primary_keeps_its_tag_with_a_minimal_or_deleted_agent_token(agents):
    gossip = {"gossip_lan": {"suspicion_mult": 300}}
    server = agents(config=DENY | gossip)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    token = token_for(server, 'node "c1" { policy = "write" }')
    config = gossip | {"acl": {"enabled": True, "tokens": {"agent": token["SecretID"]}}}
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config)
    wait_for(lambda: api(server, "GET", "health/node/c1"))
    register(client)
    api(client, "PUT", "agent/check/pass/role")
    expect(server, ["pg", "primary"])
    client.kill()
    client.start()
    api(client, "PUT", "agent/service/update/db", {"AddTags": ["back"]})
    expect(server, ["pg", "back", "primary"])
    assert "set" not in [each["Was"] for each in api(server, "GET", "timeline?kind=tag")]

    api(server, "DELETE", f"acl/token/{token['AccessorID']}")
    wait_for(lambda: "failed to read the catalog" in client.log_text(), 30)
    # As the leader does when the node fails.
    api(server, "PUT", "catalog/register", {"Node": "c1", "SkipNodeUpdate": True, "Service": {"Service": "db"}})
    wait_for(lambda: api(client, "PUT", "agent/check/pass/role") or api(server, "GET", "catalog/service/db?tag=primary"), 30, every=0.2)
