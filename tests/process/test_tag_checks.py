"""set_tags. plugged/test_postgres_promotion.py has the real database."""

import socket

import pytest

from support.access import run
from support.agent import wait_for
from support.mesh_traffic import api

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
