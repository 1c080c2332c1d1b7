"""Behavior that Consul's release notes introduce between 1.15 and 1.22."""

import datetime
import json
import subprocess

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import BINARY, wait_for


def start_with_acls(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return agent


def test_datacenter_is_an_alias_of_dc(agents):
    agent = agents()
    for query in ("datacenter=other", "dc=&datacenter=other", "datacenter=dc1&dc=other"):
        response = agent.put(f"/v1/kv/key?{query}", "value")
        assert (response.status, response.text) == (500, "No path to datacenter"), query
    assert agent.get("/v1/kv/key").status == 404
    assert agent.put("/v1/kv/key?datacenter=dc1", "value").json() is True
    assert agent.get("/v1/kv/key?datacenter=other&dc=dc1").status == 200


def test_a_token_can_live_for_years(agents):
    agent = start_with_acls(agents)
    token = made(agent, "token", ExpirationTTL="87600h")
    created, expires = (datetime.datetime.fromisoformat(token[each][:19]) for each in ("CreateTime", "ExpirationTime"))
    assert abs(expires - created - datetime.timedelta(days=3650)) < datetime.timedelta(minutes=1)
    assert ask(agent, "GET", "/v1/acl/token/self", token["SecretID"]).status == 200
    assert made(agent, "token", ExpirationTime="2099-01-01T00:00:00Z")["ExpirationTime"] == "2099-01-01T00:00:00Z"
    # Either would overflow 64 bits of nanoseconds.
    for body, cause in (({"ExpirationTTL": "2562047h"}, "more than"), ({"ExpirationTime": "1680-01-01T00:00:00Z"}, "less than")):
        response = ask(agent, "PUT", "/v1/acl/token", ROOT, body)
        assert response.status == 500 and cause in response.text


@pytest.mark.parametrize("kind", ["token", "role"])
def test_repeated_identities_are_merged_in_the_order_given(agents, kind):
    def services(*rows):
        return [{"ServiceName": name} | ({"Datacenters": list(where)} if where else {}) for name, *where in rows]

    nodes = [{"NodeName": "n", "Datacenter": where} for where in ("dc2", "dc1")]
    templates = [{"TemplateName": "builtin/service", "TemplateVariables": {"Name": name}} for name in ("b", "a")]
    repeated = services(("web", "z", "b"), ("db", "x"), ("web", "b", "a"), ("db",), ("api",), ("api", "x"), ("db", "y"))
    body = {"Name": "twice", "ServiceIdentities": repeated, "NodeIdentities": nodes * 2, "TemplatedPolicies": templates * 2}
    agent = start_with_acls(agents)
    created = made(agent, kind, **body)
    updated = ask(agent, "PUT", f"/v1/acl/{kind}/{created.get('ID') or created['AccessorID']}", ROOT, body).json()
    for row in (created, updated):
        assert row["ServiceIdentities"] == services(("web", "z", "b", "a"), ("db",), ("api",))
        assert (row["NodeIdentities"], row["TemplatedPolicies"]) == (nodes, templates)


def test_splits_with_headers_may_share_a_destination(agents):
    agent = agents()
    assert agent.put("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "http"}).status == 200
    splitter = {"Kind": "service-splitter", "Name": "web"}
    for headers in ("RequestHeaders", "ResponseHeaders"):
        response = agent.put("/v1/config", splitter | {"Splits": [{"Weight": 90}, {"Weight": 10, headers: {"Set": {"x-canary": "1"}}}]})
        assert response.status == 200, response.text
        chain = agent.get("/v1/discovery-chain/web").json()["Chain"]
        assert [each["Weight"] for each in chain["Nodes"][chain["StartNode"]]["Splits"]] == [90, 10]
    assert "more than once" in agent.put("/v1/config", splitter | {"Splits": [{"Weight": 90}, {"Weight": 10, "Service": "web"}]}).text


def test_the_tokens_of_a_service_include_those_with_its_templated_policy(agents):
    agent = start_with_acls(agents)
    made(agent, "token", Description="identity", ServiceIdentities=[{"ServiceName": "web"}])
    for kind, name in (("service", "web"), ("service", "db"), ("node", "web")):
        policy = {"TemplateName": f"builtin/{kind}", "TemplateVariables": {"Name": name}}
        made(agent, "token", Description=f"{kind} {name}", TemplatedPolicies=[policy])
    tokens = ask(agent, "GET", "/v1/acl/tokens?servicename=web", ROOT).json()
    assert sorted(each["Description"] for each in tokens) == ["identity", "service web"]


def test_mesh_health_is_denied_without_service_read(agents):
    agent = start_with_acls(agents)
    secret = token_for(agent, 'service "web" { policy = "read" }')["SecretID"]
    for view in ("connect", "ingress"):
        for query in ("", "?cached", "?stale&index=1&wait=1ms"):
            assert ask(agent, "GET", f"/v1/health/{view}/db{query}", ROOT).json() == []
            assert ask(agent, "GET", f"/v1/health/{view}/web{query}", secret).json() == []
            response = ask(agent, "GET", f"/v1/health/{view}/db{query}", secret)
            assert response.status == 403 and "service:read" in response.text
    assert ask(agent, "GET", "/v1/health/service/db", secret).json() == []


def test_a_resolver_accepts_a_negative_request_timeout(agents):
    agent = agents()
    assert agent.put("/v1/config", {"Kind": "service-resolver", "Name": "web", "RequestTimeout": "-1s"}).status == 200
    (node,) = agent.get("/v1/discovery-chain/web").json()["Chain"]["Nodes"].values()
    assert node["Resolver"]["RequestTimeout"] == -(10**9)


def validate(directory, **settings):
    (directory / "agent.json").write_text(json.dumps({"data_dir": str(directory), "bind_addr": "127.0.0.1", **settings}))
    done = subprocess.run([BINARY, "validate", directory], capture_output=True, text=True, timeout=30, check=True)
    return done.stdout + done.stderr


def test_recent_settings_are_accepted_with_a_warning(tmp_path):
    ranges = {"virtual_ip_cidr_v4": "240.10.0.0/16", "virtual_ip_cidr_v6": "fd00::/64"}
    settings = {"raft_prevote_disabled": True, "federation_state_anti_entropy_sync_interval": "5s"}
    output = validate(tmp_path, connect=ranges, **settings)
    for key in (*ranges, *settings):
        assert f"{key}: has no effect" in output


def test_unprotected_script_checks_cause_a_warning(tmp_path):
    warning = "enable_script_checks: without ACLs"
    assert warning in validate(tmp_path, enable_script_checks=True)
    for protection in (DENY, {"http_config": {"allow_write_http_from": ["127.0.0.0/8"]}}):
        assert warning not in validate(tmp_path, enable_script_checks=True, **protection)
