"""Auth method configuration, JWT validation, binding rules, and requests to identity providers."""

import concurrent.futures
import functools
import json
import pathlib
import subprocess
import time
import uuid

import pytest

from support.access import DENY, ROOT, ask, made
from support.agent import BINARY, agent, wait_for
from support.identity_provider import identity_provider, openssl, signing_key

pytestmark = pytest.mark.safety

RELEASES = pathlib.Path(__file__).resolve().parents[2] / "data" / "releases"
REVIEWS = "/apis/authentication.k8s.io/v1/tokenreviews"
MAPPINGS = {"ClaimMappings": {"/k8s.io~1pod/ns": "ns", "sub": "sub", "/l/1": "second"}, "ListClaimMappings": {"groups": "groups"}}


def wait_for_acls(server):
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return server


@pytest.fixture(scope="module")
def server():
    started = agent(config=DENY)
    try:
        yield wait_for_acls(started)
    finally:
        started.close()


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    folder = tmp_path_factory.mktemp("keys")
    return functools.cache(lambda kind: signing_key(folder / str(kind), kind))


@pytest.fixture
def key(keys):
    return keys(2048)


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    started = identity_provider(tmp_path_factory.mktemp("provider"))
    yield started
    started.close()


def static(key, **more):
    return {"JWTValidationPubKeys": [key.pem], **more}


def log_in(server, name, bearer):
    """The bound services, or the status and error."""
    response = server.request("POST", "/v1/acl/login", {"AuthMethod": name, "BearerToken": bearer})
    if response.status != 200:
        return f"{response.status} {response.text}"
    return "bound " + ",".join(each["ServiceName"] for each in response.json()["ServiceIdentities"])


class method:
    def __init__(self, server, config, kind="jwt", **rule):
        self.server, self.name = server, str(uuid.uuid4())
        made(server, "auth-method", Name=self.name, Type=kind, Config=config)
        response = self.add_rule(**rule)
        assert response.status == 200, response.text

    def add_rule(self, **rule):
        body = {"AuthMethod": self.name, "BindType": "service", "BindName": "web", **rule}
        return ask(self.server, "PUT", "/v1/acl/binding-rule", ROOT, body)

    def update(self, config):
        assert ask(self.server, "PUT", f"/v1/acl/auth-method/{self.name}", ROOT, {"Type": "jwt", "Config": config}).status == 200

    def log_in(self, bearer):
        return log_in(self.server, self.name, bearer)


def refusal(server, config, kind="jwt", **more):
    response = ask(server, "PUT", "/v1/acl/auth-method", ROOT, {"Name": "refused", "Type": kind, "Config": config, **more})
    assert response.status == 500
    return response.text


@pytest.mark.parametrize("spell", [str.lower, str.upper])
def test_creating_a_method_again_updates_it_and_keeps_its_rules_and_tokens(server, key, spell):
    name = method(server, static(key)).name
    before = ask(server, "GET", f"/v1/acl/auth-method/{name}", ROOT).json()
    token = server.request("POST", "/v1/acl/login", {"AuthMethod": name, "BearerToken": key.sign()}).json()["SecretID"]

    after = made(server, "auth-method", Name=spell(name), Type="jwt", Config=static(key, BoundIssuer="us"))
    assert (after["Name"], after["CreateIndex"]) == (name, before["CreateIndex"])
    assert log_in(server, name, key.sign(iss="us")) == "bound web"
    assert log_in(server, name, key.sign(iss="them")) != "bound web"
    assert ask(server, "GET", "/v1/acl/token/self", token).status == 200

    assert ask(server, "DELETE", f"/v1/acl/auth-method/{spell(name)}", ROOT).status == 200
    assert ask(server, "GET", "/v1/acl/token/self", token).status == 403
    assert ask(server, "GET", f"/v1/acl/binding-rules?authmethod={name}", ROOT).json() == []


def test_creating_a_method_again_cannot_change_its_type(server, key, provider):
    config = {"Host": "https://127.0.0.1:1", "CACert": provider.ca, "ServiceAccountJWT": key.sign()}
    assert 'already exists with Type "jwt"' in refusal(server, config, "kubernetes", Name=method(server, static(key)).name)


def test_an_update_without_a_type_is_validated_by_the_stored_one(server, key):
    path = f"/v1/acl/auth-method/{method(server, static(key)).name}"
    assert ask(server, "PUT", path, ROOT, {"Config": static(key, BoundIssuer="us")}).json()["Type"] == "jwt"
    assert "Invalid Auth Method" in ask(server, "PUT", path, ROOT, {"Config": {}}).text
    assert ask(server, "GET", path, ROOT).json()["Config"]["BoundIssuer"] == "us"
    assert "cannot find auth method" in ask(server, "PUT", path + "-missing", ROOT, {"Config": static(key)}).text


def test_overlapping_rules_bind_an_identity_once(server, key):
    twice = method(server, static(key))
    for kind in ("service", "node", "node"):
        assert twice.add_rule(BindType=kind).status == 200
    token = server.request("POST", "/v1/acl/login", {"AuthMethod": twice.name, "BearerToken": key.sign()}).json()
    assert token["ServiceIdentities"] == [{"ServiceName": "web"}]
    assert token["NodeIdentities"] == [{"NodeName": "web", "Datacenter": "dc1"}]


def test_concurrent_creations_of_a_method_all_succeed(server, key):
    names = [f"concurrent-{each // 8}" for each in range(64)]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        created = pool.map(lambda name: made(server, "auth-method", Name=name, Type="jwt", Config=static(key)), names)
        assert len({each["CreateIndex"] for each in created}) == len(set(names))


@pytest.mark.parametrize(
    ("config", "cause"),
    [
        ({"bound_issuer": "us"}, "bound_issuer"),
        ({"BoundAudience": []}, "BoundAudience"),
        ({"BoundIssuer": ["us"]}, "BoundIssuer"),
        ({"BoundIssuer": "us", "boundissuer": ""}, "boundissuer"),
        ({"BoundAudiences": {"a": "b"}}, "BoundAudiences"),
        ({"JWTValidationPubKeys": ["junk"]}, "JWTValidationPubKeys[0]"),
        ({"JWTSupportedAlgs": ["HS256"]}, "Invalid supported algorithm"),
        ({"ClaimMappings": "sub"}, "ClaimMappings"),
        ({"ClaimMappings": {"/a~2": "x"}}, "JSON Pointer"),
        ({"ListClaimMappings": {"a": "x", "b": "x"}}, "multiple mappings"),
        ({"ClockSkewLeeway": "soon"}, "ClockSkewLeeway"),
        ({"ExpirationLeeway": 1e30}, "ExpirationLeeway"),
        ({"JWKSCACert": "x"}, "should not be set unless"),
        ({"JWKSURL": "https://127.0.0.1/"}, "exactly one of"),
        ({"JWTValidationPubKeys": None, "JWKSURL": "keys.json"}, "error checking JWKSURL"),
        ({"JWTValidationPubKeys": [], "JWKSURL": "https://127.0.0.1/", "JWKSCACert": "x"}, "error checking JWKSCACert"),
    ],
)
def test_invalid_config_is_refused(server, key, config, cause):
    assert cause in refusal(server, static(key, **config))


def test_weak_keys_and_unknown_localities_are_refused(server, key, keys):
    assert "TokenLocality" in refusal(server, static(key), TokenLocality="everywhere")
    assert "2048" in refusal(server, static(keys(1024)))


@pytest.mark.parametrize(
    ("config", "claims", "outcome"),
    [
        ({"BoundAudiences": "us"}, {"aud": ["other", "us"]}, "bound web"),
        ({"BoundAudiences": "us"}, {"aud": "other"}, "does not match any bound audience"),
        ({"boundaudiences": ["us"]}, {}, "does not match any bound audience"),
        ({}, {"aud": "other"}, "no audiences are bound"),
        ({"boundIssuer": "us"}, {"iss": "us"}, "bound web"),
        ({"boundIssuer": "us"}, {"iss": "other"}, "(iss)"),
        ({"ListClaimMappings": {}, "ClaimMappings": None, "JWKSURL": ""}, {}, "bound web"),
        ({"ClockSkewLeeway": 0}, {"iat": 30}, "bound web"),
        ({"ClockSkewLeeway": -1}, {"iat": 30}, "(iat)"),
        ({"ClockSkewLeeway": "5m"}, {"exp": -200}, "bound web"),
        ({}, {"exp": -90}, "(exp)"),
        ({}, {"nbf": 90}, "(nbf)"),
        ({}, {"nbf": "later"}, "not a number"),
        ({}, {"iat": None, "exp": 9000}, "(nbf)"),
        ({"NotBeforeLeeway": "9000000000000"}, {"iat": None, "exp": 9000}, "bound web"),
        ({}, {"iat": -300, "exp": None}, "(exp)"),
        ({}, {"iat": -300, "nbf": -10, "exp": None}, "bound web"),
        ({"ExpirationLeeway": 400e9}, {"iat": -300, "exp": None}, "bound web"),
        ({}, {"iat": None, "exp": None}, "no issue time"),
        ({"JWTSupportedAlgs": "ES256"}, {}, "unexpected algorithm"),
    ],
)
def test_restrictions_are_enforced(server, key, config, claims, outcome):
    claims = {name: int(time.time()) + value if isinstance(value, int) else value for name, value in claims.items()}
    assert outcome in method(server, {"JwtValidationPubkeys": [key.pem], **config}).log_in(key.sign(**claims))


@pytest.mark.parametrize(
    ("kind", "alg"),
    [
        *((2048, f"{family}{bits}") for family in ("RS", "PS") for bits in (256, 384, 512)),
        ("P-256", "ES256"),
        ("P-384", "ES384"),
        ("P-521", "ES512"),
        ("Ed25519", "EdDSA"),
    ],
)
def test_every_algorithm_with_every_form_of_key(server, provider, keys, kind, alg):
    key = keys(kind)
    certificate = openssl("req", "-x509", "-key", key.path, "-subj", "/CN=signer").decode()
    token, other = key.sign(alg), key.sign(alg, sub="other")
    for config in (static(key), {"JWTValidationPubKeys": [keys("P-256").pem, certificate]}, provider.key_set(key.jwk())):
        created = method(server, config)
        assert created.log_in(token + "\n") == "bound web"
        for signature in (other.split(".")[2], "", "AAAA", "A" * 86, "A" * 4000):
            assert created.log_in(f"{token.rpartition('.')[0]}.{signature}").startswith("500")


def test_malformed_tokens_cause_no_fetch(server, provider, key):
    created = method(server, provider.key_set(key.jwk()))
    provider.paths.clear()
    for token, cause in [
        ("x", "three parts"),
        ("..", "header"),
        ("x" * 200_000, "exceeds"),
        (key.sign("none"), "unexpected algorithm"),
        (key.sign("HS256"), "unexpected algorithm"),
        (key.sign(header={"crit": ["b64"]}), "crit"),
        (key.sign(payload='{"aud": "a", "aud": "b"}'), "unique keys"),
        (key.sign(payload='{"a":' * 500 + "1" + "}" * 500), "too deeply"),
    ]:
        assert cause in created.log_in(token)
    assert not provider.paths


def test_unusable_keys_of_a_set_are_skipped(server, provider, key, keys):
    unusable = [7, {"kty": "oct", "k": "AA"}, key.jwk(n="AA"), key.jwk(n="!"), keys("P-256").jwk(x="AA"), keys("P-256").jwk(crv="?")]
    unusable += [keys("Ed25519").jwk(x=""), key.jwk(use="enc"), key.jwk(key_ops=["encrypt"]), key.jwk(alg="PS256"), key.jwk(kid="2")]
    token = key.sign(header={"kid": "1"})
    assert "no known key" in method(server, provider.key_set(*unusable)).log_in(token)
    assert method(server, provider.key_set(*unusable, key.jwk(n=key.jwk()["n"] + "=="))).log_in(token) == "bound web"


@pytest.mark.parametrize(
    ("rule", "claims", "outcome"),
    [
        ({"Selector": "value.ns != dev"}, {"k8s.io/pod": {"ns": "dev"}}, "403"),
        ({"Selector": "value.ns == dev", "BindName": "a-${value.ns}-b"}, {"k8s.io/pod": {"ns": "dev"}}, "bound a-dev-b"),
        ({"BindName": "${ value.second }"}, {"l": ["a", "Shop"]}, "bound shop"),
        ({"BindName": "${value.sub}"}, {"sub": 2**53 + 1}, f"bound {2**53 + 1}"),
        ({"BindName": "${value.sub}"}, {"sub": 2**70}, "error converting claim"),
        ({"BindName": "${value.sub}"}, {"sub": True, "unmapped": 2**70}, "bound true"),
        ({"BindName": "${value.sub}"}, {"sub": "a b"}, "invalid"),
        ({"Selector": "value.sub != guest"}, {"sub": ["guest"]}, "error converting claim"),
        ({"Selector": "sub in value and value.sub != guest"}, {}, "403"),
        ({"Selector": '"sub" not in value'}, {}, "bound web"),
        ({"Selector": 'value.sub matches "^a"'}, {"sub": "alice"}, "bound web"),
        ({"Selector": 'value.sub matches "^a"'}, {}, "403"),
        ({"Selector": "ops in list.groups"}, {"groups": ["dev", "ops"]}, "bound web"),
        ({"Selector": "ops in list.groups"}, {"groups": "ops"}, "bound web"),
        ({"Selector": "ops in list.groups"}, {"groups": ["devops"]}, "403"),
        ({"Selector": "ops in list.groups"}, {}, "403"),
        ({"Selector": "ops not in list.groups"}, {"groups": ["dev", "ops"]}, "403"),
        ({"Selector": "ops not in list.groups"}, {"groups": [["ops"]]}, "500"),
        ({"Selector": "list.groups is empty"}, {"groups": [""]}, "bound web"),
    ],
)
def test_claims_select_and_name(server, key, rule, claims, outcome):
    assert outcome in method(server, static(key, **MAPPINGS), **rule).log_in(key.sign(**claims))


@pytest.mark.parametrize(
    ("rule", "cause"),
    [
        ({"BindName": "a${value.zz}"}, "value.zz"),
        ({"BindName": "${list.groups}"}, "list.groups"),
        ({"BindName": "a${value.sub"}, "invalid BindName"),
        ({"BindName": "Web"}, "invalid BindName"),
        ({"BindType": "role", "BindName": "a b"}, "invalid BindName"),
        ({"BindType": "templated-policy", "BindName": "builtin/zonk"}, "builtin/zonk"),
        ({"BindType": "templated-policy", "BindName": "builtin/service"}, "BindVars.Name"),
        ({"BindType": "templated-policy", "BindName": "builtin/service", "BindVars": {"Name": "${value.zz}"}}, "value.zz"),
        ({"Selector": "serviceaccount.name != a"}, "serviceaccount"),
        ({"Selector": "value.sub == a or value.zz != guest"}, '"zz"'),
        ({"Selector": "guest not in list.sub"}, "ListClaimMappings"),
        ({"Selector": "list.groups == a"}, "Invalid match operator"),
    ],
)
def test_binding_rules_are_checked_against_their_method(server, key, rule, cause):
    response = method(server, static(key, **MAPPINGS)).add_rule(**rule)
    assert response.status == 500
    assert cause in response.text


def test_removing_a_mapping_does_not_widen_a_rule(server, key):
    created = method(server, static(key, **MAPPINGS), Selector="value.sub != guest")
    created.update(static(key))
    assert created.log_in(key.sign(sub="guest")).startswith("403")


def test_keys_are_cached_and_refetched_at_a_limited_rate(server, provider, key):
    discovery = "/.well-known/openid-configuration"
    provider.serve(discovery, {"issuer": provider.url, "jwks_uri": provider.key_set(key.jwk(kid="old"))["JWKSURL"]})
    config = {"OIDCDiscoveryURL": provider.url, "OIDCDiscoveryCACert": provider.ca}
    created = method(server, config)
    old, new = (key.sign(header={"kid": kid}, iss=provider.url, aud="any") for kid in ("old", "new"))
    provider.paths.clear()
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        assert set(pool.map(created.log_in, [old] * 20)) == {"bound web"}
    assert provider.paths == [discovery, "/keys"]
    provider.key_set(key.jwk(kid="new"))
    began = time.monotonic()
    assert created.log_in(new) == "bound web"
    assert all("no known key" in created.log_in(old) for _ in range(10))
    assert len(provider.paths) <= 3 + (time.monotonic() - began) // 5
    provider.key_set()
    created.update(config)
    assert "no known key" in created.log_in(new)


@pytest.mark.parametrize("status", [503, 200])
def test_cached_keys_outlast_an_outage(server, provider, key, status):
    created = method(server, provider.key_set(key.jwk(kid="1")))
    assert created.log_in(key.sign()) == "bound web"
    provider.serve("/keys", b"<h1>maintenance \xff</h1>", status)
    assert created.log_in(key.sign(header={"kid": "2"})).startswith("500")
    assert created.log_in(key.sign()) == "bound web"


def test_redirects_and_responses_are_bounded(server, provider, key):
    config = {**provider.key_set(key.jwk()), "JWKSURL": f"{provider.url}/moved"}
    provider.serve("/large", {"keys": [], "padding": "x" * 2**20})
    plain = provider.url.replace("https", "http")
    for location, outcome in {"/keys": "bound web", "/moved": "too many", plain: "https to http", "": "Location", "/large": "MiB"}.items():
        provider.serve("/moved", b"", 302, Location=location)
        assert outcome in method(server, config).log_in(key.sign())


def test_kubernetes_config_retries_and_errors(server, provider, key, closed_port):
    token = key.sign()
    config = {"host": provider.url, "CaCert": provider.ca, "serviceAccountJwt": token + "\n"}
    assert "Namespaces" in refusal(server, {**config, "Namespaces": ["prod"]}, "kubernetes")
    assert "CACert" in refusal(server, {**config, "CaCert": "junk"}, "kubernetes")
    assert "ServiceAccountJWT" in refusal(server, {**config, "serviceAccountJwt": "a\r\nb"}, "kubernetes")
    created = method(server, config, "kubernetes", BindName="${serviceaccount.name}")
    assert created.add_rule(Selector="value.a != b").status == 500
    review = {"status": {"authenticated": True, "user": {"username": "system:serviceaccount:prod:shop"}}}
    provider.responses[REVIEWS] = [(429, {"Retry-After": 1}, {}), (307, {"Location": REVIEWS}, {}), (201, {}, review)]
    provider.serve("/api/v1/namespaces/prod/serviceaccounts/shop", {})
    began = time.monotonic()
    assert created.log_in(token) == "bound shop"
    assert time.monotonic() - began >= 1
    for response, cause in [
        ((403, {}, {"kind": "Status", "message": "cannot create tokenreviews"}), "cannot create tokenreviews"),
        ((429, {"Retry-After": 3600}, {}), "status 429"),
        ((503, {"Retry-After": 0}, {}), "status 503"),
        ((307, {"Location": f"https://127.0.0.1:{closed_port}/"}, {}), "credentials"),
    ]:
        provider.responses[REVIEWS] = [response]
        assert cause in created.log_in(token)


@pytest.mark.parametrize(
    ("setting", "cause"),
    [
        ('List_Claim_Mappings { groups = "g" }\nclaim_assertions = ["\\"${node}\\" in list.g"]', None),
        ('bound_audience = ["a"]', "bound_audience is not known"),
        ('bound_issuer = ["a"]', '"bound_issuer" must be a string'),
        ('jwt_supported_algs = ["zonk"]', "zonk"),
        ('claim_assertions = "value.node == a"', "must be a list"),
        ('claim_assertions = ["value.zz != a"]', 'no claim to "zz"'),
        ('claim_assertions = ["value.node == ${zonk}"]', "unknown variable"),
        ('server_claim_assertions = ["value.zz != a"]', 'server_claim_assertions: "value.zz != a" is invalid'),
    ],
)
def test_auto_config_is_validated_with_the_configuration(tmp_path, key, setting, cause):
    rules = f'jwt_validation_pub_keys = [{json.dumps(key.pem)}]\nclaim_mappings {{ sub = "node" }}\n{setting}'
    file = tmp_path / "server.hcl"
    file.write_text(
        f'server = true\nbind_addr = "127.0.0.1"\ndata_dir = "{tmp_path}"\n'
        f"auto_config {{ authorization {{ enabled = true\nstatic {{\n{rules}\n}} }} }}"
    )
    done = subprocess.run([BINARY, "validate", file], capture_output=True, text=True, check=False)
    assert done.returncode == (1 if cause else 0), done.stderr
    assert (cause or "is valid") in done.stdout + done.stderr


def test_methods_stored_by_0_10_0_load_and_fail_closed(agents):
    """0.10.0 wrote the snapshot, and accepted the JWT (aud "us", sub "guest") with each of its methods."""
    server = wait_for_acls(agents(config=DENY))
    assert ask(server, "PUT", "/v1/snapshot", ROOT, (RELEASES / "auth_methods_0.10.0.snap").read_bytes()).status == 200
    server.stop()
    server.start()
    token = (RELEASES / "auth_methods_0.10.0.jwt").read_text()
    assert log_in(server, "valid", token) == log_in(server, "one-junk-key", token) == "bound web"
    assert "bound_issuer" in log_in(server, "unknown-key", token)
    assert "(iss)" in log_in(server, "other-case", token)
    assert log_in(server, "unmapped-rule", token).startswith("403")
    for warning in ("refuses all logins", "has an unusable setting", "grants nothing"):
        wait_for(lambda text=warning: text in server.log_text(), what=warning)
    stored = ask(server, "GET", "/v1/acl/auth-method/unknown-key", ROOT).json()
    del stored["Config"]["bound_issuer"]
    assert ask(server, "PUT", "/v1/acl/auth-method/unknown-key", ROOT, stored).status == 200
    assert log_in(server, "unknown-key", token) == "bound web"
