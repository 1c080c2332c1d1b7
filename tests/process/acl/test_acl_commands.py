"""The `acl` commands and the rule language, against a real agent."""

import json
import subprocess
import time

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.tokens import signed

pytestmark = pytest.mark.safety

READ_KEYS = 'key_prefix "" { policy = "read" }'


@pytest.fixture
def server(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return agent


def output(server, command, *flags):
    result = run(server, command, *flags)
    assert (result.returncode, result.stderr) == (0, "")
    return result.stdout


def row(server, command, *flags):
    return json.loads(output(server, command, "-format=json", *flags))


def error(server, command, *flags):
    result = run(server, command, *flags)
    assert (result.returncode, result.stdout) == (1, "")
    return result.stderr


def names(links):
    return [each["Name"] for each in links]


def test_rules_are_enforced_in_any_spelling_or_refused(server, tmp_path):
    for rules in (
        READ_KEYS + ' Key_Prefix "s/" { Policy = "DENY" }',
        '{"key_prefix":{"s/":{"policy":"deny"}},"key_prefix":{"":{"policy":"read"}}}',
    ):
        token = token_for(server, rules)
        assert [ask(server, "GET", f"/v1/kv/{key}", token["SecretID"]).status for key in ("s/x", "x")] == [403, 404]
        [policy] = names(token["Policies"])
        for result in (run(server, "acl policy list"), run(server, "acl policy read", f"-name={policy}", "-format=json")):
            assert result.returncode == 0 and f'Warning: policy "{policy}": At 1:' in result.stderr
    misspelt = error(server, "acl policy create", "-name=p", '-rules=key_prefx "" { policy = "deny" }')
    assert 'At 1:1: Unknown resource "key_prefx"; did you mean "key_prefix"?' in misspelt
    file = tmp_path / "rules.hcl"
    file.write_text(READ_KEYS, encoding="utf-16")
    assert row(server, "acl policy create", "-name=p", f"-rules=@{file}")["Rules"] == READ_KEYS


def test_permission_checks_for_unknown_and_recovery_tokens(server):
    question = json.dumps([{"Resource": "key", "Access": "READ"}])
    assert ask(server, "POST", "/v1/internal/acl/authorize", ROOT, question).json()[0]["Allow"]
    assert not ask(server, "POST", "/v1/internal/acl/authorize", None, question).json()[0]["Allow"]
    assert ask(server, "POST", "/v1/internal/acl/authorize", "unknown", question).status == 403
    assert server.get("/v1/acl/why?resource=key&access=read&token=unknown").status == 403
    output(server, "acl set-agent-token", "recovery", "rescue")
    assert not ask(server, "POST", "/v1/internal/acl/authorize", "rescue", question).json()[0]["Allow"]
    assert server.get("/v1/acl/why?resource=agent&name=n1&access=write&token=rescue").json()["Allowed"]


def test_id_prefixes_and_built_in_names(server):
    policy = made(server, "policy", Name="p", Description="d", Rules=READ_KEYS, Datacenters=["dc1"])["ID"][:8]
    output(server, "acl token update", "-id", "anonymous", "-policy-name", "p")
    assert server.get("/v1/kv/x").status == 404
    assert row(server, "acl policy read", f"-id={policy}")["Name"] == "p"
    role = row(server, "acl role create", "-name=r", f"-policy-id={policy}", "-policy-id=global-management")
    assert names(role["Policies"]) == ["p", "global-management"]
    token = row(server, "acl token create", f"-role-id={role['ID'][:8]}")["AccessorID"]
    assert names(row(server, "acl token clone", f"-id={token[:8]}")["Roles"]) == ["r"]
    assert token in output(server, "acl token delete", f"-id={token[:8]}")
    assert "no token ID starts with" in error(server, "acl token read", f"-id={token[:8]}")
    assert "is not unique" in error(server, "acl policy delete", "-id=0000")
    assert "ID is empty" in error(server, "acl token create", "-policy-id=")
    assert "Unknown format" in error(server, "acl token list", "-format=yaml")
    cleared = row(server, "acl policy update", f"-id={policy}", "-no-merge", '-rules=acl = "read"')
    assert (cleared["Name"], cleared["Description"], cleared["Rules"], cleared.get("Datacenters")) == ("p", "", 'acl = "read"', None)


def test_token_update_and_expanded_read(server):
    made(server, "policy", Name="a", Rules=READ_KEYS)
    made(server, "policy", Name="b", Rules='operator = "read"')
    made(server, "role", Name="r", Policies=[{"Name": "b"}], NodeIdentities=[{"NodeName": "n9", "Datacenter": "dc1"}])
    token = row(server, "acl token create", "-name=old", "-policy-name=a", "-role-name=r", "-service-identity=web")
    which = f"-accessor-id={token['AccessorID']}"
    token = row(server, "acl token update", which, "-merge-service-identities", "-service-identity=web:dc1")
    assert (token["Name"], token["ServiceIdentities"]) == ("old", [{"ServiceName": "web", "Datacenters": ["dc1"]}])
    expanded = output(server, "acl token read", which, "-expanded")
    for part in (READ_KEYS, 'operator = "read"', "web (Datacenters: dc1)", '"web-sidecar-proxy"', 'node "n9"', "Default Policy: deny"):
        assert part in expanded
    token = row(server, "acl token update", which, "-name=new", "-merge-policies", "-policy-name=b")
    assert (token["Name"], names(token["Policies"]), names(token["Roles"])) == ("new", ["a", "b"], ["r"])
    token = row(server, "acl token update", which, "-merge-roles", "-policy-name=b")
    assert (names(token["Policies"]), names(token["Roles"]), token.get("ServiceIdentities")) == (["b"], ["r"], None)


def test_templated_policies(server, tmp_path):
    two, one, wrong = (tmp_path / name for name in ("two.hcl", "one.json", "wrong.hcl"))
    two.write_text('TemplatedPolicy "builtin/service" { Name = "web" }\nTemplatedPolicy "builtin/dns" {}\n')
    one.write_text('{"TemplatedPolicy": {"builtin/node": [{"name": "n9"}]}}')
    wrong.write_text('TemplatedPolicy "builtin/service" {\n  Nme = "web"\n}')
    for kind, key in (("token", "AccessorID"), ("role", "ID")):
        holder = row(server, f"acl {kind} create", "-name=x", "-policy-name=global-management", f"-templated-policy-file={two}")
        for flags, expected in (
            ([f"-append-templated-policy-file={one}"], ["web", None, "n9"]),
            (["-replace-templated-policy=builtin/service", "-var=name:db"], ["db"]),
            (["-append-templated-policy=builtin/dns"], ["db", None]),
            (["-append-templated-policy=builtin/dns"], ["db", None]),
            ([f"-replace-templated-policy-file={one}"], ["n9"]),
        ):
            holder = row(server, f"acl {kind} update", f"-id={holder[key]}", *flags)
            assert [each.get("TemplateVariables", {}).get("Name") for each in holder["TemplatedPolicies"]] == expected
            assert names(holder["Policies"]) == ["global-management"]
    assert 'node "n9"' in output(server, "acl templated-policy preview", f"-file={one}")
    assert "got 2" in error(server, "acl templated-policy preview", f"-file={two}")
    assert "wrong.hcl: At 2:3: expected" in error(server, "acl token create", f"-templated-policy-file={wrong}")
    assert "invalid -var" in error(server, "acl templated-policy preview", "-name=builtin/node", "-var=name=n9")
    assert "Schema:" in output(server, "acl templated-policy read", "-name=builtin/node", "-meta")


def test_auth_methods_binding_rules_and_login(server, tmp_path):
    key = tmp_path / "key.pem"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    public = subprocess.run(["openssl", "pkey", "-in", key, "-pubout"], check=True, capture_output=True, text=True).stdout
    config = json.dumps({"JWTValidationPubKeys": [public], "BoundAudiences": ["ci"]})
    for name in ("one", "two"):
        assert "Create Index:" in output(server, "acl auth-method create", f"-name={name}", "-type=jwt", f"-config={config}", "-meta")
        assert "Create Index:" in output(server, "acl binding-rule create", f"-method={name}", f"-bind-name={name}", "-meta")
    assert "not a JSON object" in error(server, "acl auth-method update", "-name=one", "-config={", "-meta")
    [rule] = row(server, "acl binding-rule list", "-method=two")
    which = f"-id={rule['ID'][:8]}"
    output(server, "acl binding-rule update", which, "-no-merge", "-bind-name=db", "-meta")
    assert row(server, "acl binding-rule read", which)["BindName"] == "db"
    assert rule["ID"] in output(server, "acl binding-rule delete", which)

    bearer, sink = tmp_path / "jwt", tmp_path / "token"
    bearer.write_text(signed(key, aud="ci", iat=int(time.time()), exp=int(time.time()) + 600))
    login = ("login", "-method=one", f"-bearer-token-file={bearer}", f"-token-sink-file={sink}")
    for flag in ("-aws-auto-bearer-token", "-aws-region=eu-west-1", "-type=aws-iam"):
        assert '"aws-iam" is not supported' in error(server, *login, flag)
    output(server, *login, "-type=jwt")
    assert ask(server, "GET", "/v1/acl/token/self", sink.read_text()).json()["AuthMethod"] == "one"
