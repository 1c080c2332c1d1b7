"""The operator's own policy templates: a value stays data."""

import json
import random
import subprocess

import pytest

from support.access import DENY, ROOT, ask, made, run
from support.agent import BINARY, wait_for
from support.identity_provider import signing_key
from support.teams import TEAM, bind_groups, link, may_write, ready, secondary_of, server_with_template

pytestmark = pytest.mark.safety


@pytest.fixture
def server(agents):
    return server_with_template(agents)


def refusal(agent, kind, **row):
    response = ask(agent, "PUT", f"/v1/acl/{kind}", ROOT, row)
    assert response.status == 500, response.text
    return response.text


def policy_path(server, name="team"):
    return "/v1/acl/policy/" + ask(server, "GET", f"/v1/acl/policy/name/{name}", ROOT).json()["ID"]


def test_a_token_or_role_gets_its_teams_names_at_any_agent(agents, server):
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    made(server, "role", Name="payers", TemplatedPolicies=[link("pay")])
    for token in (made(server, "token", TemplatedPolicies=[link("pay")]), made(server, "token", Roles=[{"Name": "payers"}])):
        keys = ("teams/pay/a", "teams/pay/private/a", "teams/payroll/a", "teams/${name}/a")
        assert [may_write(client, token, each) for each in keys] == [True, False, False, False]
        register = [ask(client, "PUT", "/v1/agent/service/register", token["SecretID"], {"Name": each}) for each in ("pay-a", "payroll-a")]
        assert [each.status for each in register] == [200, 403]
    why = run(client, "acl why", "key:write", "teams/pay/a", token=token["SecretID"]).stdout
    assert 'key_prefix "teams/pay/"' in why and "team of pay" in why
    assert ask(server, "PUT", policy_path(server), ROOT, {"Name": "team", "Rules": TEAM.replace("teams/", "moved/")}).status == 200
    wait_for(lambda: ask(client, "GET", "/v1/agent/services", token["SecretID"]).json() and may_write(client, token, "moved/pay/a"))
    assert not may_write(client, token, "teams/pay/a")


def test_what_could_reach_other_names_is_refused(server):
    for name in ("${name}", "teams/${name}", "a${name}/", "${name}a/", "${name}${name}/"):
        assert "needs a separator" in refusal(server, "policy", Name="wide", Rules=f'key_prefix "{name}" {{ policy = "write" }}'), name
    assert "builtin/" in refusal(server, "policy", Name="builtin/team", Rules=TEAM)
    assert "only variable" in refusal(server, "policy", Name="typo", Rules=TEAM + 'key "${team}" { policy = "deny" }')
    assert "has no value" in refusal(server, "token", TemplatedPolicies=[link("")])
    assert "-templated-policy-file" in run(server, "acl token create", "-templated-policy=team", "-var=name:a", "-var=name:b").stderr
    for value in ("a/b", "A", '" { policy = "write" } key_prefix "', "${name}"):
        assert "lowercase letters" in refusal(server, "token", TemplatedPolicies=[link(value)]), value
    assert 'must not contain "-"' in refusal(server, "role", Name="r", TemplatedPolicies=[link("pay-eu")])
    made(server, "policy", Name="two", Rules='key_prefix "${name}/" { policy = "write" } key_prefix "old/${name}/" { policy = "read" }')
    assert "other values" in refusal(server, "token", TemplatedPolicies=[link("old", "two")])
    assert "is a template" in refusal(server, "token", Policies=[{"Name": "team"}])
    assert "no such ACL templated policy" in refusal(server, "token", TemplatedPolicies=[link("pay", "taem")])
    assert "has no ${name}" in refusal(server, "token", TemplatedPolicies=[link("pay", "global-management")])
    assert len(ask(server, "GET", "/v1/acl/tokens", ROOT).json()) == 2


def test_no_two_values_share_a_name_by_seed(server):
    draw = random.Random(1)
    shapes = ["${name}", "${name}-", "${name}_x", "x-${name}", "x/${name}/", "${name}.", "${name}-x"]
    values = ["x", "a", "aa", "a-x", "x-a", "a_x", "a-a", "a_a"]
    compared = 0
    for number in range(40):
        rules = [(draw.choice(shapes), draw.choice(["key", "key_prefix"])) for _ in range(2)]
        text = "".join(f'{kind} "{name}" {{ policy = "write" }}\n' for name, kind in rules)
        if ask(server, "PUT", "/v1/acl/policy", ROOT, {"Name": f"t{number}", "Rules": text}).status != 200:
            continue
        tokens = {each: ask(server, "PUT", "/v1/acl/token", ROOT, {"TemplatedPolicies": [link(each, f"t{number}")]}) for each in values}
        tokens = {value: response.json() for value, response in tokens.items() if response.status == 200}
        for value, token in tokens.items():
            owners = [each for each in tokens for _ in rules]
            asked = [
                {"Resource": "key", "Segment": name.replace("${name}", each), "Access": "write"} for each in tokens for name, _ in rules
            ]
            found = ask(server, "POST", "/v1/internal/acl/authorize", token["SecretID"], asked).json()
            assert [each["Allow"] for each in found] == [each == value for each in owners], (text, value)
            compared += 1
    assert compared > 20


def test_a_link_follows_a_rename_and_ends_with_its_template(server):
    token = made(server, "token", TemplatedPolicies=[link("pay")])
    path, own = policy_path(server), f"/v1/acl/token/{token['AccessorID']}"
    assert ask(server, "PUT", path, ROOT, {"Name": "squad", "Rules": TEAM}).status == 200
    made(server, "policy", Name="team", Rules='key_prefix "other/${name}/" { policy = "write" }')
    read = ask(server, "GET", own, ROOT).json()
    assert read["TemplatedPolicies"] == [link("pay", "squad")] and ask(server, "PUT", own, ROOT, read).status == 200
    assert len(ask(server, "GET", f"/v1/acl/tokens?policy={path.rpartition('/')[2]}", ROOT).json()) == 1
    assert may_write(server, token, "teams/pay/a") and not may_write(server, token, "other/pay/a")
    assert ask(server, "DELETE", path, ROOT).status == 200
    assert not may_write(server, token, "teams/pay/a") and "TemplatedPolicies" not in ask(server, "GET", own, ROOT).json()


def test_a_template_without_a_value_grants_nothing_and_its_denials_refuse_the_token(server):
    made(server, "policy", Name="all", Rules='key_prefix "" { policy = "write" } key "exact" { policy = "write" }')
    made(server, "policy", Name="later", Rules="")
    alone, both = (made(server, "token", Policies=[{"Name": each} for each in names]) for names in (["later"], ["later", "all"]))
    path, granting = policy_path(server, "later"), 'key "open" { policy = "write" } key "${name}" { policy = "write" }'
    assert ask(server, "PUT", path, ROOT, {"Name": "later", "Rules": granting}).status == 200
    assert not may_write(server, alone, "open") and may_write(server, both, "open")
    assert ask(server, "PUT", path, ROOT, {"Name": "later", "Rules": TEAM}).status == 200
    assert not may_write(server, both, "exact")
    assert "without a valid value" in run(server, "acl why", "key:write", "exact", token=both["SecretID"]).stdout


def test_an_escaped_variable_stays_literal(server):
    made(server, "policy", Name="literal", Rules='key "\\u0024{name}" { policy = "write" }')
    assert may_write(server, made(server, "token", Policies=[{"Name": "literal"}]), "${name}")


def test_each_usable_group_of_a_login_is_a_value(server, tmp_path):
    key = signing_key(tmp_path / "key.pem", "P-256")
    config = {"JWTValidationPubKeys": [key.pem], "ListClaimMappings": {"groups": "groups"}, "ClaimMappings": {"kind": "kind"}}
    made(server, "auth-method", Name="ci", Type="jwt", Config=config)

    def log_in(**claims):
        return server.request("POST", "/v1/acl/login", {"AuthMethod": "ci", "BearerToken": key.sign("ES256", **claims)})

    assert bind_groups(server, "ci").status == 200
    groups = ["Pay", "shop", "pay-eu", "../x", 'a" { policy = "write" }', "Domain Users"]
    assert log_in(groups=groups).json()["TemplatedPolicies"] == [link("pay"), link("shop")]
    assert log_in(groups=groups[2:]).status == log_in().status == 403
    rule = {"AuthMethod": "ci", "BindType": "templated-policy", "BindVars": {"Name": "a"}}
    assert "not a valid templated-policy name" in refusal(server, "binding-rule", BindName="taem", **rule)
    assert "unknown variable" in refusal(server, "binding-rule", AuthMethod="ci", BindType="role", BindName="${list.groups}")
    made(server, "binding-rule", BindName="${value.kind}", **rule)
    assert "no such ACL templated policy" in log_in(groups=groups, kind="team").text


@pytest.mark.parametrize("replicates_tokens", [True, False])
def test_a_secondary_decides_alike_and_honors_the_scopes(agents, replicates_tokens):
    primary = server_with_template(agents, primary_datacenter="dc1")
    secondary = secondary_of(agents, primary, replicates_tokens)
    token = made(primary, "token", TemplatedPolicies=[link("pay"), link("shop", Datacenters=["dc1"])])
    wait_for(lambda: may_write(secondary, token, "teams/pay/a"), 30)
    assert not may_write(secondary, token, "teams/pay/private/a") and not may_write(secondary, token, "teams/shop/a")
    assert may_write(primary, token, "teams/shop/a")
    wait_for(lambda: ask(secondary, "GET", "/v1/acl/policy/name/team", ROOT).status == 200, 30)
    local = made(secondary, "token", Local=True, TemplatedPolicies=[link("far")])
    assert may_write(secondary, local, "teams/far/a")
    assert ask(primary, "PUT", policy_path(primary), ROOT, {"Name": "team", "Rules": TEAM, "Datacenters": ["dc1"]}).status == 200
    wait_for(lambda: not may_write(secondary, token, "teams/pay/a") and not may_write(secondary, local, "teams/far/a"), 60)


def test_an_export_to_consul_has_the_expansion_and_never_widens(agents, server, tmp_path):
    token = made(server, "token", TemplatedPolicies=[link("pay"), link("shop", Datacenters=["dc2"])])
    saved, exported = tmp_path / "saved.snap", tmp_path / "exported.snap"

    def export(*flags):
        saved.write_bytes(ask(server, "GET", "/v1/snapshot", ROOT).body)
        words = [BINARY, "migrate", "export", "-consul-version=1.22", f"-output={exported}", *flags, saved]
        return subprocess.run(words, capture_output=True, text=True, check=False)

    assert "one policy for each value" in export().stdout and not exported.exists()
    assert export("-accept-loss").returncode == 0
    other = agents(f"-bootstrap-snapshot={exported}", config=DENY)
    keys = ("teams/pay/a", "teams/pay/private/a", "teams/shop/a", "teams/${name}/a")
    assert [may_write(ready(other), token, each) for each in keys] == [True, False, False, False]
    assert "${name}" not in json.dumps(ask(other, "GET", f"/v1/acl/token/{token['AccessorID']}?expanded", ROOT).json())

    exported.unlink()
    made(server, "policy", Name="later", Rules="")
    made(server, "token", Policies=[{"Name": "later"}])
    assert ask(server, "PUT", policy_path(server, "later"), ROOT, {"Name": "later", "Rules": TEAM}).status == 200
    assert "Consul would not refuse them" in export("-accept-loss").stdout and not exported.exists()
