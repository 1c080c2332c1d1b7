"""Why a token may not, who would be refused, and the way back in for whoever has lost all tokens."""

import re
import uuid

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import has_logged, wait_for

pytestmark = pytest.mark.safety


@pytest.fixture
def server(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return agent


def test_why_a_token_may_do_something_or_not(server):
    rules = 'key_prefix "app/" { policy = "read" } acl = "read"'
    token = token_for(server, rules)
    secret, policy = token["SecretID"], token["Policies"][0]["Name"]
    denied = run(server, "acl why", "key:write", "app/db", token=secret)
    assert denied.returncode == 1
    assert denied.stdout == (
        "Denied\n"
        '  Decided by: key_prefix "app/" { policy = "read" }\n'
        f"  In policy:  {policy}\n"
        '  To allow it: key "app/db" { policy = "write" }\n'
    )
    assert run(server, "acl why", "operator:read", token=secret).stdout.endswith('To allow it: operator = "read"\n')
    allowed = run(server, "acl why", "key:read", "app/db", token=secret)
    assert (allowed.returncode, allowed.stdout.splitlines()[0]) == (0, "Allowed")
    assert 'resource "kye" is unknown' in run(server, "acl why", "kye:read", token=secret).stderr
    # What would have to be added does it.
    added = re.search(r"To allow it: (.*)", denied.stdout).group(1)
    ask(server, "PUT", f"/v1/acl/policy/{token['Policies'][0]['ID']}", ROOT, {"Name": policy, "Rules": f"{rules}\n{added}"})
    assert run(server, "acl why", "key:write", "app/db", token=secret).returncode == 0


def test_a_refusal_names_the_rule_to_whoever_may_read_policies(server):
    rules = 'key_prefix "" { policy = "read" }'
    may_not, may = token_for(server, rules)["SecretID"], token_for(server, rules + 'acl = "read"')["SecretID"]
    for secret, told in ((may_not, False), (may, True)):
        answer = ask(server, "PUT", "/v1/kv/a%22%7d%c3%a9", secret, "1")
        assert answer.status == 403
        assert "\n" not in answer.text
        assert ("x-troupe-acl-reason" in answer.headers) is told
    assert 'to allow it, add: key "a\\"}é" { policy = "write" }' in answer.headers["x-troupe-acl-reason"].encode("latin-1").decode()


def test_access_control_tried_out_before_it_is_in_force(agents):
    config = {"acl": {"enabled": True, "default_policy": "deny", "enforce": False, "tokens": {"initial_management": ROOT}}}
    agent = agents(config=config)
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{agent.ports['serf_lan']}", server=False, config=config)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    token = token_for(agent, 'key_prefix "app/" { policy = "write" }')
    assert ask(agent, "PUT", "/v1/kv/app/a", token["SecretID"], "1").text == "true"
    for _ in range(2):
        assert ask(client, "PUT", "/v1/kv/other", token["SecretID"], "1").text == "true"
    assert agent.get("/v1/kv/other?raw").text == "1"
    assert ask(client, "GET", "/v1/agent/self", str(uuid.uuid4())).status == 200
    # Whoever could read or make a token now would have it when access control is in force.
    for agent_asked in (agent, client):
        for shown in (None, token["SecretID"], str(uuid.uuid4())):
            assert ask(agent_asked, "GET", "/v1/acl/tokens", shown).status == 403
            assert ask(agent_asked, "PUT", "/v1/acl/token", shown, {"Policies": [{"Name": "global-management"}]}).status == 403
    lines = [line.split(maxsplit=3) for line in run(client, "acl refused").stdout.splitlines()]
    assert [token["AccessorID"], "key:write", "2", "other"] in lines
    assert not [line for line in lines if line[-1].startswith("app/")]
    assert any("key:read" in line for line in lines), "who showed no token"
    assert has_logged(agent, f'token {token["AccessorID"]} would be denied key:write on "other"')


def test_the_way_back_in_for_whoever_has_lost_all_tokens(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny"}})
    agent.wait_for_leader()
    wait_for(lambda: agent.put("/v1/acl/bootstrap").status == 200, what="the first token")
    refused = agent.put("/v1/acl/bootstrap")
    index = re.search(r"\(reset index: (\d+)\)", refused.text).group(1)
    reset = agent.data_dir / "acl-bootstrap-reset"
    reset.write_text("1")
    assert agent.put("/v1/acl/bootstrap").status == 403
    reset.write_text(index + "\r\n")
    assert agent.put("/v1/acl/bootstrap").json()["SecretID"]
    assert not reset.exists()
    assert agent.put("/v1/acl/bootstrap").status == 403


def test_a_prepared_query_shows_what_its_own_token_may_see(server):
    ask(server, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web", "Port": 80})
    reads = token_for(server, 'service "web" { policy = "read" } node_prefix "" { policy = "read" }')["SecretID"]
    asks = made(server, "token")["SecretID"]
    for name, token in (("by-asker", ""), ("by-own", reads)):
        query = {"Name": name, "Token": token, "Service": {"Service": "web"}}
        assert ask(server, "POST", "/v1/query", ROOT, query).status == 200

    def found(name):
        return len(ask(server, "GET", f"/v1/query/{name}/execute", asks).json()["Nodes"])

    wait_for(lambda: found("by-own") == 1, what="the service by the query's token")
    assert found("by-asker") == 0
    assert reads not in ask(server, "GET", "/v1/query/by-own/execute", asks).text
