"""Single sign-on against npm's oidc-provider, and against a provider that misbehaves."""

import contextlib
import glob
import json
import re
import subprocess
import urllib.error
import urllib.request

import pytest

from process.telemetry.test_audit_log import audit_to, lines_of
from support import oidc
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.identity_provider import identity_provider, signing_key
from support.kv_history import apply, changes, reason, track
from support.oidc import CLIENT_SECRET, authorized, begin, finish, log_in, method_for
from support.ports import free_port
from support.sites import site
from support.teams import TEAM, bind_groups, link, may_write, ready, secondary_of, server_with_template

pytestmark = pytest.mark.safety


def enable(agent, provider, **config):
    made(agent, "auth-method", **method_for(provider, **config))
    assert bind_groups(agent, "sso").status == 200
    return agent


def last_index(server):
    return ask(server, "GET", "/v1/acl/tokens", ROOT).headers["x-consul-index"]


def test_a_person_logs_in_at_a_client_and_is_named_everywhere(agents, providers, tmp_path):
    server, log = enable(server_with_template(agents), providers()), tmp_path / "audit.json"
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", config=DENY | audit_to(log), server=False)
    assert client.get("/v1/internal/ui/oidc-auth-methods").json() == [{"Name": "sso", "DisplayName": "Example ID"}]
    token = log_in(client, "alice", Meta={"host": "laptop"})
    assert (token["Description"], token["TemplatedPolicies"]) == ('alice@example.com via sso: {"host":"laptop"}', [link("pay")])
    assert token["ExpirationTime"] and not may_write(client, log_in(client, "bob"), "teams/pay/a")
    track(server, "teams/pay/")
    assert apply(client, "teams/pay/", {"teams/pay/limit": "1"}, token["SecretID"]).status == 200
    assert "alice@example.com" in json.dumps(changes(server, "teams/pay/"))
    assert "alice@example.com" in run(server, "timeline").stdout
    for path in ("/v1/kv-apply", "/v1/acl/oidc/callback"):
        line = wait_for(lambda path=path: [each for each in lines_of(log) if each["resource"]["path"] == path])[0]
        assert line["person"] == "alice@example.com"
    assert not [each for each in ("hush", token["SecretID"]) for text in (log.read_text(), server.log_text()) if each in text]
    assert ask(client, "POST", "/v1/acl/logout", token["SecretID"]).status == 200 and not may_write(server, token, "teams/pay/a")


def test_only_the_client_that_began_a_login_ends_it_and_nothing_is_written_before(agents, providers):
    server = enable(server_with_template(agents), providers())
    before = last_index(server)
    for uri in (oidc.CLI_CALLBACK + "/", oidc.CLI_CALLBACK + "?a", oidc.CLI_CALLBACK.upper(), ""):
        assert "is not among the AllowedRedirectURIs" in begin(server, uri).text
    assert "ClientNonce is required" in begin(server, ClientNonce="").text and begin(server, Meta={"a": "b" * 2000}).status == 400
    body, other = authorized(server, "alice"), authorized(server, "bob")
    payload, _, mac = body["State"].partition(".")
    for wrong in ({"ClientNonce": "yours"}, {"State": f"{payload}A.{mac}"}, {"State": payload}, {"State": ""}):
        assert "state is not valid" in finish(server, body | wrong).text, wrong
    assert "invalid_grant" in finish(server, body | {"Code": other["Code"]}).text  # by PKCE
    assert "-type=oidc" in server.request("POST", "/v1/acl/login", {"AuthMethod": "sso", "BearerToken": "a.b.c"}).text
    assert last_index(server) == before
    assert finish(server, body).status == 200 and "invalid_grant" in finish(server, body).text


def test_errors_name_the_cause(agents, providers):
    provider = providers()
    server = enable(server_with_template(agents), provider)
    refused = finish(server, authorized(server, "carol"))
    assert (refused.status, reason(refused)) == (403, "no_binding_rule")
    assert 'grants anything to carol@example.com; the provider has sent no claim "groups"' in refused.text
    made(server, "auth-method", **method_for(provider, OIDCClientSecret="wrong"))
    assert "invalid_client" in finish(server, authorized(server, "alice")).text
    made(server, "auth-method", **method_for(providers(skew_s=600)))
    assert re.search(r"the leader's clock is (59\d|60\d) s behind the provider's", finish(server, authorized(server, "alice")).text)
    for wrong, text in (
        (method_for(provider) | {"MaxTokenTTL": "0s"}, "requires MaxTokenTTL"),
        (method_for(provider, AllowedRedirectURIs=[]), "'AllowedRedirectURIs' must be set"),
        (method_for(provider, AllowedRedirectURIs=["javascript:a"]), "not an http or https URL"),
        (method_for(provider, OIDCDiscoveryURL="", JWKSURL=provider.url), "'OIDCDiscoveryURL', and no other"),
        (method_for(provider, OIDCClientSekret="a"), 'invalid key "OIDCClientSekret"'),
        (method_for(provider) | {"Name": "other", "Type": "jwt"}, 'need the type "oidc"'),
    ):
        assert text in ask(server, "PUT", "/v1/acl/auth-method", ROOT, wrong).text


def test_the_client_secret_needs_acl_write_and_survives_an_update(agents, providers):
    server = enable(server_with_template(agents), providers())
    reader = token_for(server, 'acl = "read"')["SecretID"]
    shown = [ask(server, "GET", "/v1/acl/auth-method/sso", each).json()["Config"]["OIDCClientSecret"] for each in (ROOT, reader, ROOT)]
    assert shown == [CLIENT_SECRET, "<hidden>", CLIENT_SECRET] and server.get("/v1/acl/auth-method/sso").status == 403
    assert run(server, "acl auth-method update", "-name=sso", "-max-token-ttl=2h").returncode == 0
    assert log_in(server, "alice")


def test_another_leader_finishes_a_login_and_an_outage_of_the_provider_ends_no_session(agents, providers):
    here, provider = site(agents, "dc1"), providers()
    servers = [here.server(expect=3, wait=False, config=DENY) for _ in range(3)]
    made(ready(servers[0]), "policy", Name="team", Rules=TEAM)
    enable(servers[0], provider)
    wait_for(
        lambda: sum(each["Voter"] for each in ask(servers[0], "GET", "/v1/operator/raft/configuration", ROOT).json()["Servers"]) == 3, 60
    )
    address = servers[0].get("/v1/status/leader").json()
    leader = next(each for each in servers if address.endswith(f":{each.ports['server']}"))
    body, late = authorized(leader, "alice"), authorized(leader, "bob")
    leader.kill()
    server = next(each for each in servers if each is not leader)
    wait_for(lambda: server.get("/v1/status/leader").json() not in ("", address), 60, what="another leader")
    token = finish(server, body).json()
    provider.close()
    failed = finish(server, late)
    assert failed.status == 500 and "the OIDC provider's token endpoint" in failed.text
    assert may_write(server, token, "teams/pay/a")


def test_a_login_in_a_secondary_gives_a_local_token(agents, providers):
    primary = server_with_template(agents, primary_datacenter="dc1")
    secondary = secondary_of(agents, primary, replicates_tokens=True)
    wait_for(lambda: ask(secondary, "GET", "/v1/acl/policy/name/team", ROOT).status == 200, 30)
    token = log_in(enable(secondary, providers()), "alice")
    assert token["Local"] and may_write(secondary, token, "teams/pay/a") and not may_write(primary, token, "teams/pay/a")


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_state_and_a_token_expire(agents, providers):
    server = enable(server_with_template(agents), providers())
    token, body = log_in(server, "alice"), authorized(server, "alice")
    server.kill()
    server.environment |= {
        "LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketime.so.1")[0],
        "FAKETIME": "+61m",
        "DONT_FAKE_MONOTONIC": "1",
    }
    server.start()
    assert "more than 10 minutes" in finish(ready(server), body).text and not may_write(server, token, "teams/pay/a")
    assert ask(server, "GET", "/v1/internal/ui/oidc-auth-methods", token["SecretID"]).status == 200


def test_the_command_waits_for_its_own_redirect(agents, providers, tmp_path):
    address, sink = f"127.0.0.1:{free_port()}", tmp_path / "token"
    server = enable(server_with_template(agents), providers(f"http://{address}/oidc/callback"))
    flags = ["-method=sso", "-type=oidc", f"-token-sink-file={sink}"]
    assert "loopback" in run(server, "login", *flags, "-oidc-callback-listen-addr=0.0.0.0:1").stderr
    command = [BINARY, "login", f"-http-addr=127.0.0.1:{server.port}", *flags, f"-oidc-callback-listen-addr={address}"]
    for name, text in (("nobody", "No such person"), ("alice", "Logged in as alice@example.com")):
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, env={}) as login, contextlib.ExitStack() as stack:
            stack.callback(login.kill)
            url = next(line.strip() for line in login.stderr if "http://" in line)
            with pytest.raises(urllib.error.HTTPError):
                urllib.request.urlopen(f"http://{address}/oidc/callback?state=other&code=a")
            urllib.request.urlopen(oidc.sign_in(url, name)).close()
            assert text in login.stderr.read() and login.wait() == (name != "alice") and sink.exists() == (name == "alice")
    assert may_write(server, {"SecretID": sink.read_text()}, "teams/pay/a")


def test_a_provider_that_misbehaves_gets_no_token(agents, tmp_path):
    key, strange = (signing_key(tmp_path / name, 2048) for name in ("key.pem", "strange.pem"))
    with contextlib.closing(identity_provider(tmp_path)) as provider:
        provider.redirect_uris, server = [oidc.CLI_CALLBACK], server_with_template(agents)
        provider.key_set(key.jwk())
        endpoints = {f"{name}_endpoint": f"{provider.url}/{name}" for name in ("authorization", "token", "userinfo")}

        def attempt(signer=key, document=None, **claims):
            discovery = {"issuer": provider.url, "jwks_uri": f"{provider.url}/keys"} | endpoints | (document or {})
            provider.serve("/.well-known/openid-configuration", discovery)
            made(server, "auth-method", **method_for(provider, OIDCDiscoveryCACert=provider.ca))
            if (begun := begin(server)).status != 200:
                return begun
            sent = oidc.parameters_of(begun.json()["AuthURL"])
            usual = {"iss": provider.url, "sub": "1", "aud": "troupe", "nonce": sent["nonce"], "name": "A\nB", "groups": ["pay"]}
            provider.serve("/token", {"id_token": signer.sign(**usual | claims), "access_token": "a"})
            return finish(server, {"AuthMethod": "sso", "State": sent["state"], "Code": "a", "ClientNonce": "mine"})

        enable(server, provider, OIDCDiscoveryCACert=provider.ca)
        description = attempt(email="boss@example.com", email_verified=False).json()["Description"]
        assert description.startswith("A") and "\n" not in description and "/userinfo" not in provider.paths
        provider.serve("/userinfo", {"sub": "2", "groups": ["pay"]})
        for wrong, text in (
            ({"signer": strange}, "no known key"),
            ({"alg": "none"}, "token"),
            ({"nonce": "other"}, "nonce of another login"),
            ({"aud": "other"}, "another client"),
            ({"aud": ["troupe", "other"], "azp": "other"}, "another client"),
            ({"iss": "https://other"}, "invalid issuer"),
            ({"exp": None}, "lacks the claim"),
            ({"groups": None}, "another subject"),
            ({"document": {"authorization_endpoint": "javascript:alert(1)"}}, "authorization_endpoint"),
            ({"document": {"token_endpoint": "http://127.0.0.1:1/"}}, "no HTTPS URL"),
        ):
            response = attempt(**wrong)
            assert response.status != 200 and text in response.text, (wrong, response.text)
        provider.serve("/userinfo", {}, 503)
        assert "user info endpoint responded with status 503" in attempt(groups=None).text
