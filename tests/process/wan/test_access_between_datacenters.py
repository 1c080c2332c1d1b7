"""Policies, roles and tokens of the primary datacenter, in another one."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from support.access import ROOT, ask, made, token_for
from support.agent import has_logged, wait_for
from support.sites import site, wan_address

pytestmark = pytest.mark.safety


def locked(primary, **more):
    tokens = {"initial_management": ROOT} if primary else {"replication": ROOT}
    return {"primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens, **more}}


@pytest.fixture
def two(agents):
    """The primary datacenter's server and the other one's, which has what the first has."""
    first, second = site(agents, "dc1"), site(agents, "dc2")
    there = first.server(config=locked(True))
    here = second.server(f"-retry-join-wan={wan_address(there)}", config=locked(False, enable_token_replication=True))
    wait_for(lambda: ask(here, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token in the other datacenter")
    wait_for(lambda: here.get("/v1/acl/replication").json()["ReplicatedIndex"], seconds=30, what="replication")
    return there, here


def test_what_is_written_on_either_side_counts_on_both(two):
    there, here = two
    token = token_for(here, 'key_prefix "" { policy = "read" }')
    assert ask(there, "GET", f"/v1/acl/token/{token['AccessorID']}", ROOT).json()["Local"] is False
    for agent in two:
        wait_for(lambda agent=agent: ask(agent, "GET", "/v1/kv/a", token["SecretID"]).status == 404, seconds=1, what="the token")
    policy = {"Name": "other", "Rules": 'key_prefix "" { policy = "write" }'}
    assert ask(here, "PUT", f"/v1/acl/policy/{token['Policies'][0]['ID']}", ROOT, policy).status == 200
    for agent in two:
        wait_for(lambda agent=agent: ask(agent, "PUT", "/v1/kv/a", token["SecretID"], "1").status == 200, seconds=1, what="the new rules")
    assert ask(there, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT).text == "true"
    wait_for(lambda: ask(here, "GET", "/v1/kv/a", token["SecretID"]).text == "ACL not found", seconds=1, what="the end of the token")
    state = here.get("/v1/acl/replication").json()
    assert (state["Enabled"], state["Running"], state["SourceDatacenter"], state["ReplicationType"]) == (True, True, "dc1", "tokens")
    assert state["ReplicatedTokenIndex"] > 0 and state["LastSuccess"] > "2020"
    assert there.get("/v1/acl/replication").json()["Enabled"] is False


def test_an_expiration_time_keeps_its_offset_in_updates_clones_and_replicas(two):
    there, here = two
    for time in ("2099-01-01T00:30:00.5+02:00", "2099-12-31T23:00:00-03:30", "2099-01-01T00:00:00Z"):
        token = made(there, "token", ExpirationTime=time, Description=time)
        path = f"/v1/acl/token/{token['AccessorID']}"
        for suffix, body in (("", token), ("", {"Description": time}), ("/clone", {})):
            assert ask(here, "PUT", path + suffix, ROOT, body).json()["ExpirationTime"] == time
        replicas = ask(here, "GET", "/v1/acl/tokens", ROOT).json()
        assert [each["ExpirationTime"] for each in replicas if each["Description"] == time] == [time] * 2


def test_a_local_token_stays_where_it_was_made(two):
    there, here = two
    local = made(here, "token", Local=True, Policies=[{"Name": "global-management"}])
    assert ask(here, "GET", "/v1/kv/a", local["SecretID"]).status == 404
    assert ask(there, "GET", "/v1/kv/a", local["SecretID"]).text == "ACL not found"
    made(there, "role", Name="brings-the-next-copy")
    wait_for(lambda: len(ask(here, "GET", "/v1/acl/roles", ROOT).json()) == 1, seconds=5, what="the copy")
    assert ask(here, "GET", "/v1/kv/a", local["SecretID"]).status == 404
    changed = ask(here, "PUT", f"/v1/acl/token/{local['AccessorID']}", ROOT, {**local, "Description": "still here"})
    assert (changed.status, changed.json()["Description"]) == (200, "still here")
    assert ask(here, "DELETE", f"/v1/acl/token/{local['AccessorID']}", ROOT).text == "true"
    assert ask(here, "GET", "/v1/kv/a", local["SecretID"]).text == "ACL not found"


@pytest.mark.long
def test_a_datacenter_that_is_cut_off_goes_on(agents):
    first, second = site(agents, "dc1"), site(agents, "dc2")
    there = first.server(config=locked(True))
    here = second.server(f"-retry-join-wan={wan_address(there)}", config=locked(False, down_policy="allow"))
    wait_for(lambda: ask(here, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
    token = token_for(there, 'key_prefix "" { policy = "read" }')["SecretID"]
    wait_for(lambda: ask(here, "GET", "/v1/kv/a", token).status == 404, seconds=5, what="the token")
    nobodys = "99999999-2222-3333-4444-555555555555"
    assert ask(here, "GET", "/v1/kv/a", nobodys).status == 403
    there.stop()
    assert ask(here, "GET", "/v1/kv/a", token).status == 404
    assert ask(here, "PUT", "/v1/kv/a", token, "1").status == 403
    wait_for(lambda: ask(here, "GET", "/v1/kv/a", nobodys).status == 404, seconds=60, what="what down_policy = allow lets in")
    assert ask(here, "PUT", "/v1/acl/policy", ROOT, {"Name": "x"}).status == 500


def test_without_a_token_that_may_nothing_is_copied_and_the_agent_says_so(agents):
    first, second = site(agents, "dc1"), site(agents, "dc2")
    there = first.server(config=locked(True))
    config = locked(False)
    del config["acl"]["tokens"]
    here = second.server(f"-retry-join-wan={wan_address(there)}", config=config)
    wait_for(lambda: "lacks permission" in here.get("/v1/acl/replication").json()["LastErrorMessage"], seconds=30, what="the reason")
    assert has_logged(here, 'token "replication"')
    # The federation runbook: the management token works before anything is replicated.
    assert ask(here, "PUT", "/v1/agent/token/replication", ROOT, {"Token": ROOT}).status == 200
    assert ask(here, "PUT", "/v1/kv/a", ROOT, "1").status == 200
    wait_for(lambda: here.get("/v1/acl/replication").json()["ReplicatedIndex"], seconds=30, what="replication")


def federation(agents, replication_rules, primary=None, secondary=None, **config):
    """The primary's server, and the secondary datacenter."""
    there = site(agents, "dc1").server(config=locked(True, **(primary or {})))
    wait_for(lambda: ask(there, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    tokens = {"replication": token_for(there, replication_rules)["SecretID"]}
    second = site(agents, "dc2")
    here = second.server(f"-retry-join-wan={wan_address(there)}", config={**locked(False, tokens=tokens, **(secondary or {})), **config})
    wait_for(lambda: here.get("/v1/acl/replication").json()["ReplicatedIndex"], seconds=30, what="replication")
    return there, second


def test_policy_only_replication_resolves_tokens_at_the_primary(agents):
    there, second = federation(agents, 'acl = "read"')
    here, client = second.servers[0], second.client()
    assert here.get("/v1/acl/replication").json()["ReplicationType"] == "policies"
    for agent in (here, client):
        for path, status in (("/v1/kv/a", 404), ("/v1/agent/self", 200), ("/v1/acl/token/self", 200)):
            token = token_for(there, 'key "a" { policy = "read" }\nagent_prefix "" { policy = "read" }')
            assert ask(agent, "GET", path, token["SecretID"]).status == status, path
            assert ask(agent, "GET", "/v1/kv/b", token["SecretID"]).status == 403
    assert token["SecretID"].encode() not in (here.data_dir / "state" / "data.mdb").read_bytes()

    admin = {"Local": True, "Policies": [{"Name": "global-management"}]}
    theirs, ours = made(there, "token", **admin), made(here, "token", **admin)
    assert ask(here, "GET", "/v1/kv/a", theirs["SecretID"]).text == "ACL not found"
    listed = {row["AccessorID"] for row in ask(client, "GET", "/v1/acl/tokens", ROOT).json()}
    assert {token["AccessorID"], ours["AccessorID"]} <= listed and theirs["AccessorID"] not in listed
    assert ask(client, "GET", f"/v1/acl/token/{token['AccessorID']}", ROOT).json() == token

    scoped = made(there, "policy", Name="dc1-only", Rules='key "a" { policy = "read" }', Datacenters=["dc1"])
    assert ask(here, "GET", "/v1/kv/a", made(there, "token", Policies=[{"ID": scoped["ID"]}])["SecretID"]).status == 403
    stored = made(there, "token", Policies=admin["Policies"])["SecretID"]
    assert ask(here, "POST", "/v1/query", ROOT, {"Name": "q", "Token": stored, "Service": {"Service": "consul"}}).status == 200
    assert len(client.get("/v1/query/q/execute").json()["Nodes"]) == 1

    with ThreadPoolExecutor() as pool:
        index = ask(client, "GET", "/v1/kv/a", token["SecretID"]).headers["x-consul-index"]
        blocked = pool.submit(ask, client, "GET", f"/v1/kv/a?index={index}&wait=20s", token["SecretID"])
        assert ask(here, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT).text == "true"
        assert blocked.result(10).status == 403
    wait_for(lambda: ask(client, "GET", "/v1/agent/self", token["SecretID"]).status == 403, what="revocation at the client")


def test_down_policy_deny_drops_resolved_tokens_without_the_primary(agents):
    there, second = federation(agents, 'acl = "read"', secondary={"down_policy": "deny", "token_ttl": "1s"})
    here = second.servers[0]
    assert ask(here, "GET", "/v1/kv/a", ROOT).status == 404
    there.kill()
    wait_for(lambda: ask(here, "GET", "/v1/kv/a", ROOT).status == 403, seconds=20, what="the denial")
    assert "primary datacenter is unreachable" in ask(here, "GET", "/v1/kv/a", ROOT).text


def test_kv_replication_needs_its_token_and_a_denial_keeps_the_replica(agents):
    replicate = [{"datacenter": "dc1", "prefix": "secret/"}]
    there, second = federation(agents, 'acl = "read"', primary={"allow_tokenless_agents": True}, replicate=replicate)
    here = second.servers[0]
    assert ask(there, "PUT", "/v1/kv/secret/a", ROOT, "1").status == 200
    wait_for(lambda: ask(here, "GET", "/v1/kv/secret/a", ROOT).status == 200, what="tokenless replication")
    assert {("dc2-s1.dc2", "secret/")} == {(row["Agent"], row["Name"]) for row in ask(there, "GET", "/v1/acl/refusals", ROOT).json()}

    assert ask(there, "PUT", "/v1/acl/tokenless-agents", ROOT, {"Allowed": False}).status == 200
    assert ask(there, "PUT", "/v1/kv/secret/b", ROOT, "2").status == 200
    wait_for(lambda: "lacks permission 'key:read' on \"secret/\"" in here.log_text(), what="the denial")
    assert ask(here, "GET", "/v1/kv/secret/?keys", ROOT).json() == ["secret/a"]
    token = token_for(there, 'acl = "read"\nkey_prefix "secret/" { policy = "read" }')["SecretID"]
    assert ask(here, "PUT", "/v1/agent/token/replication", ROOT, {"Token": token}).status == 200
    wait_for(lambda: ask(here, "GET", "/v1/kv/secret/b", ROOT).status == 200, seconds=30, what="replication with the token")


def test_a_deletion_right_after_an_update_reaches_a_secondarys_client(agents):
    there, second = federation(agents, 'acl = "read"')
    client = second.client()
    token = made(there, "token")
    path = f"/v1/acl/token/{token['AccessorID']}"

    def status():
        return ask(client, "GET", "/v1/agent/self", token["SecretID"]).status

    assert status() == 403
    assert ask(there, "PUT", path, ROOT, {"Policies": [{"Name": "global-management"}]}).status == 200
    wait_for(lambda: status() == 200, every=0.001, what="the grant")
    assert ask(there, "DELETE", path, ROOT).status == 200
    wait_for(lambda: status() == 403, what="the revocation")
