"""Logins by the word of others, who are asked: a Kubernetes API server, a server of keys, an OIDC provider."""

import json
import subprocess
import time

import pytest

from support.access import ROOT, ask, made
from support.agent import wait_for
from support.outside import jwks, outside
from support.tokens import signed

pytestmark = pytest.mark.safety


@pytest.fixture
def other(tmp_path):
    made_here = outside(tmp_path)
    yield made_here
    made_here.close()


@pytest.fixture
def agent(agents):
    one = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}})
    wait_for(lambda: ask(one, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    made(one, "policy", Name="reader", Rules='key_prefix "" { policy = "read" }')
    return one


def log_in(agent, method, bearer):
    return agent.request("POST", "/v1/acl/login", {"AuthMethod": method, "BearerToken": bearer})


def test_a_service_account_of_kubernetes(agent, other):
    config = {"Host": other.url, "CACert": other.certificate.read_text(), "ServiceAccountJWT": "the-agents-own"}
    made(agent, "auth-method", Name="k8s", Type="kubernetes", Config=config)
    rule = {"AuthMethod": "k8s", "BindType": "service", "BindName": "${serviceaccount.name}"}
    made(agent, "binding-rule", Selector="serviceaccount.namespace==prod", **rule)

    def review(body):
        user = {"pod-of-web": "prod:web", "pod-of-test": "test:web"}.get(json.loads(body)["spec"]["token"])
        if not user:
            return {"status": {"authenticated": False}}
        return {"status": {"authenticated": True, "user": {"username": f"system:serviceaccount:{user}", "uid": "u1"}}}

    other.answers["POST", "/apis/authentication.k8s.io/v1/tokenreviews"] = review
    named = {"metadata": {"annotations": {"consul.hashicorp.com/service-name": "shop"}}}
    other.answers["GET", "/api/v1/namespaces/prod/serviceaccounts/web"] = named
    other.answers["GET", "/api/v1/namespaces/test/serviceaccounts/web"] = {"metadata": {}}
    token = log_in(agent, "k8s", "pod-of-web")
    assert token.status == 200, token.text
    assert [each["ServiceName"] for each in token.json()["ServiceIdentities"]] == ["shop"]
    assert all(asked[2] == "Bearer the-agents-own" for asked in other.asked)
    assert ask(agent, "PUT", "/v1/agent/service/register", token.json()["SecretID"], {"Name": "shop"}).status == 200
    assert (log_in(agent, "k8s", "pod-of-test").status, log_in(agent, "k8s", "nobody").status) == (403, 403)
    other.close()
    assert log_in(agent, "k8s", "pod-of-web").status == 500
    assert "the-agents-own" not in agent.log_text()


@pytest.mark.parametrize("source", ["JWKSURL", "OIDCDiscoveryURL"])
def test_keys_that_others_keep(agent, other, tmp_path, source):
    key, strange = tmp_path / "key.pem", tmp_path / "strange.pem"
    for each in (key, strange):
        subprocess.run(["openssl", "genrsa", "-out", each, "2048"], check=True, capture_output=True)
    other.answers["GET", "/keys"] = jwks(key)
    other.answers["GET", "/.well-known/openid-configuration"] = {"issuer": other.url, "jwks_uri": f"{other.url}/keys"}
    given = {"JWKSURL": f"{other.url}/keys", "JWKSCACert": other.certificate.read_text()}
    if source != "JWKSURL":
        given = {"OIDCDiscoveryURL": other.url, "OIDCDiscoveryCACert": other.certificate.read_text()}
    made(agent, "auth-method", Name="ci", Type="jwt", Config={**given, "ClaimMappings": {"sub": "user"}})
    made(agent, "binding-rule", AuthMethod="ci", BindType="policy", BindName="reader", Selector="value.user==alice")
    now = int(time.time())
    claims = {"iss": other.url, "sub": "alice", "iat": now, "exp": now + 60}
    token = log_in(agent, "ci", signed(key, **claims))
    assert token.status == 200, token.text
    assert ask(agent, "GET", "/v1/kv/a", token.json()["SecretID"]).status == 404
    assert "no known key" in log_in(agent, "ci", signed(strange, **claims)).text
    if source != "JWKSURL":
        assert "invalid issuer" in log_in(agent, "ci", signed(key, **{**claims, "iss": "https://other"})).text
