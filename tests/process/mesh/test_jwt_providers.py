"""The jwt-provider config entry, and the intentions that name it."""

import base64

from support.access import DENY, ROOT, ask, run, token_for
from support.mesh_traffic import api, entry, wait_for_ca

PEM = "-----BEGIN CERTIFICATE-----\nYQ==\n-----END CERTIFICATE-----\n"
IN_A_FILE = {"Local": {"Filename": "keys.json"}}
HCL = """
kind = "jwt-provider"
name = "okta"
issuer = "https://okta.example"
json_web_key_set {
  remote {
    uri = "https://okta.example/keys"
    request_timeout_ms = 500
    cache_duration = "30m"
    use_sni = true
    retry_policy {
      num_retries = 2
      retry_policy_back_off { base_interval = "2s" }
    }
    jwks_cluster { tls_certificates { trusted_ca { inline_bytes = "%s" } } }
  }
}
locations = [{ header { name = "X-Token" value_prefix = "Bearer " } }, { query_param { name = "token" } }]
forwarding { header_name = "x-claims" pad_forward_payload_header = true }
cache_config { size = 10 }
"""


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def requiring(provider):
    return {
        "Kind": "service-intentions",
        "Name": "db",
        "JWT": {"Providers": [{"Name": provider}]},
        "Sources": [{"Name": "web", "Action": "allow"}],
    }


def remote(uri="https://keys.example", **more):
    return {"JSONWebKeySet": {"Remote": {"URI": uri, **more}}}


def test_providers_are_validated_protected_and_kept_while_in_use(agents):
    bootstrap = [requiring("first"), {"Kind": "jwt-provider", "Name": "first", "JSONWebKeySet": IN_A_FILE}]
    agent = wait_for_ca(agents(config={**DENY, "config_entries": {"bootstrap": bootstrap}}))

    def refusal(method, path, body=None):
        response = ask(agent, method, "/v1/" + path, ROOT, body)
        assert response.status == 500, body
        return response.text

    written = run(agent, "config write", "-", input=HCL % encoded(PEM))
    assert written.returncode == 0, written.stderr
    stored = api(agent, "GET", "config/jwt-provider/okta")
    assert stored["ClockSkewSeconds"] == 30
    assert stored["Locations"] == [{"Header": {"Name": "X-Token", "ValuePrefix": "Bearer "}}, {"QueryParam": {"Name": "token"}}]
    keys = stored["JSONWebKeySet"]["Remote"]
    assert (keys["CacheDuration"], keys["RetryPolicy"]["RetryPolicyBackOff"]) == (1800 * 10**9, {"BaseInterval": 2 * 10**9})
    assert keys["JWKSCluster"]["TLSCertificates"]["TrustedCA"] == {"InlineBytes": encoded(PEM)}
    api(agent, "PUT", "config", stored)
    assert api(agent, "GET", "config/jwt-provider/okta") == stored

    for fields, why in [
        ({}, "JSONWebKeySet is required"),
        ({"JSONWebKeySet": {**IN_A_FILE, "Remote": {"URI": "http://a"}}}, "exactly one of Local and Remote"),
        ({"JSONWebKeySet": {"Local": {"JWKS": "{}"}}}, "base64"),
        ({"JSONWebKeySet": {"Local": {"JWKS": encoded('{"keys": []}')}}}, "a key that verifies"),
        (remote("ftp://keys.example"), "http or https URL"),
        (remote("https://keys.example:65536"), "http or https URL"),
        (remote(JWKSCluster={"DiscoveryType": "EDS"}), "DiscoveryType"),
        (remote("http://a", JWKSCluster={"TLSCertificates": {"TrustedCA": {"Filename": "ca"}}}), "needs an https URI"),
        (remote(JWKSCluster={"TLSCertificates": {"CaCertificateProviderInstance": {"InstanceName": "a"}}}), "use TrustedCA"),
        (remote(JWKSCluster={"TLSCertificates": {"TrustedCA": {"InlineString": "text"}}}), "PEM certificate"),
        (remote(RetryPolicy={"RetryPolicyBackOff": {"MaxInterval": "10ms"}}), "MaxInterval"),
        ({**remote(), "Locations": [{"Header": {"Name": "a b"}}]}, "Locations[0].Header.Name"),
        ({**remote(), "Locations": [{"Cookie": {"Name": "a"}, "QueryParam": {"Name": "a"}}]}, "exactly one of Header"),
        ({**remote(), "Forwarding": {"PadForwardPayloadHeader": True}}, "Forwarding.HeaderName"),
        ({**remote(), "ClockSkewSeconds": -1}, "ClockSkewSeconds"),
    ]:
        assert why in refusal("PUT", "config", {"Kind": "jwt-provider", "Name": "bad", **fields})

    for rules, may_read in [
        ('service "db" { policy = "write" }', True),
        ('mesh = "read"', True),
        ('service "db" { policy = "read" }', False),
    ]:
        token = token_for(agent, rules)["SecretID"]
        assert ask(agent, "GET", "/v1/config/jwt-provider/okta", token).status == (200 if may_read else 403)
        assert len(ask(agent, "GET", "/v1/config/jwt-provider", token).json()) == (2 if may_read else 0)
        assert ask(agent, "PUT", "/v1/config", token, stored).status == 403

    # A connection has no token, and editing one intention keeps the entry's requirement.
    assert run(agent, "intention create", "api", "db").returncode == 0
    assert api(agent, "GET", "connect/intentions/check?source=api&destination=db") == {"Allowed": False}
    assert "Provider does not exist. Provider Name: other" in refusal("PUT", "config", requiring("other"))
    assert 'referenced by service-intentions "db"' in refusal("DELETE", "config/jwt-provider/FIRST")
    entry(agent, "service-defaults", "db", Protocol="http")
    permission = {"Action": "allow", "HTTP": {"PathPrefix": "/"}, "JWT": {"Providers": [{"Name": "Okta"}]}}
    entry(agent, "service-intentions", "db", Sources=[{"Name": "web", "Permissions": [permission]}])
    api(agent, "DELETE", "config/jwt-provider/first")
    assert "referenced by" in refusal("DELETE", "config/jwt-provider/okta")
