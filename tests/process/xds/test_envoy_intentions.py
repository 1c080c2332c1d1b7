"""Envoy enforces intentions: on connections, on requests and with JWTs."""

import base64
import json
import socket
import time

import pytest

from support.access import DENY, ROOT, token_for
from support.agent import wait_for
from support.envoy_mesh import answered_with, call, reaches, xds_agent
from support.identity_provider import identity_provider, signing_key
from support.mesh_traffic import HOST, api, dial, echoes, entry, intentions, opened, refused, served_by

pytestmark = pytest.mark.safety


def own_token(agent, name):
    """The least that a sidecar without upstreams needs."""
    return token_for(agent, f'service "{name}" {{ policy = "write" }} service "{name}-sidecar-proxy" {{ policy = "write" }}')["SecretID"]


def listener_changes(envoys, name):
    return envoys.admin(name, "/stats?filter=listener_manager.listener_(modified|in_place_updated|removed)")


def http_pair(agent, envoys, token=ROOT):
    """The application `back`, and the port at which `front` reaches it."""
    entry(agent, "service-defaults", "back", Protocol="http")
    back = envoys.web(agent, "back", token=token)
    return back, envoys.web(agent, "front", to=["back"]).to["back"]


def permit(agent, *permissions, **more):
    entry(agent, "service-intentions", "back", Sources=[{"Name": "front", "Permissions": permissions}], **more)


def allow(jwt=None, **http):
    return {"Action": "allow", "HTTP": http, "JWT": jwt}


def deny(**http):
    return {"Action": "deny", "HTTP": http}


def statuses(port, *paths, **more):
    return [call(port, path, **more).status for path in paths]


def test_connections_follow_intentions_and_stay_for_the_drain_time(agents, envoys):
    agent, envoys.drain_seconds = xds_agent(agents, config=DENY), 600
    db = envoys.service(agent, "db", token=own_token(agent, "db"))
    port = envoys.service(agent, "web", to=["db"]).to["db"]
    callers = {name: envoys.identity(agent, name) for name in ("web", "Web", "web2", "we", "api")}

    def admitted(*names):
        # The application speaks first and the caller sends nothing, which RBAC alone lets pass.
        wait_for(
            lambda: {name for name, files in callers.items() if dial(db.public, files)[0]} == set(names), seconds=30, what=f"only {names}"
        )

    intentions(agent, "*", {"api": "allow"})
    admitted("api")
    refused(port, db)
    intentions(agent, "db", {"web": "allow"})
    admitted("api", "web")
    served_by(port, db)
    # The application is dialled after the handshake; data and a half-close before that are kept.
    for sent in (b"", b"early" * 5000):
        with socket.create_connection((HOST, port), 20) as hasty:
            hasty.sendall(sent)
            hasty.shutdown(socket.SHUT_WR)
            assert hasty.makefile("rb").read() == b"db\n" + sent + b"end"
    with opened(port) as connection:
        intentions(agent, "db", {"web": "allow", "*": "deny"})
        admitted("web")
        intentions(agent, "db", {"web2": "deny", "*": "allow"})
        admitted("web", "Web", "we", "api")
        assert echoes(connection)

        # A requirement that a TCP listener cannot check denies.
        entry(agent, "jwt-provider", "okta", JSONWebKeySet={"Local": {"Filename": "unused.json"}})
        entry(agent, "service-intentions", "db", JWT={"Providers": [{"Name": "okta"}]}, Sources=[{"Name": "web", "Action": "allow"}])
        intentions(agent, "*", {"*": "allow"})
        admitted("web2", "we", "api")
        refused(port, db)
        assert echoes(connection)


def test_the_first_permission_decides_about_the_normalized_request(agents, envoys):
    agent = xds_agent(agents)
    back, port = http_pair(agent, envoys)
    reaches(port, back, "/admin")
    before = listener_changes(envoys, "back")
    permit(
        agent,
        allow(PathExact="/admin/health", Methods=["GET", "HEAD"]),
        deny(PathPrefix="/admin"),
        deny(PathRegex="/v[0-9]+/secret"),
        deny(Header=[{"Name": "X-Role", "Contains": "guest", "IgnoreCase": True}]),
        deny(PathPrefix="/team", Header=[{"Name": "x-team", "Exact": "a", "Invert": True}]),
        deny(Header=[{"Name": "x-debug", "Present": True}]),
    )
    answered_with(403, port, "/admin")
    assert listener_changes(envoys, "back") == before
    assert statuses(port, "/admin/health", "/admin/health?x=1", "/other", "/v1/secret/more") == [200] * 4
    assert statuses(port, "/x/../admin", "/./admin", "/%61dmin", "/x/%2e%2e/admin", "/v12/secret?x", "/team") == [403] * 6
    assert call(port, "/admin/health", "POST").status == 403
    for headers, status in [({"x-team": "a"}, 200), ({"x-team": "b"}, 403), ({"x-team": "a", "x-role": "staff,GUEST"}, 403)]:
        assert call(port, "/team", headers=headers).status == status, headers
    assert call(port, headers={"x-debug": ""}).status == 403

    def normalize(**settings):
        api(agent, "PUT", "config", {"Kind": "mesh", "HTTP": {"Incoming": {"RequestNormalization": settings}}})

    assert statuses(port, "//admin", "/x/..%2Fadmin", headers={"x_role": "guest"}) == [200, 200]
    normalize(MergeSlashes=True, PathWithEscapedSlashesAction="UNESCAPE_AND_FORWARD", HeadersWithUnderscoresAction="REJECT_REQUEST")
    answered_with(403, port, "//admin")
    answered_with(403, port, "/x/..%2Fadmin")
    answered_with(400, port, headers={"x_role": "guest"})
    normalize(InsecureDisablePathNormalization=True)
    assert reaches(port, back, "/x/../admin").path == "/x/../admin"
    intentions(agent, "back", {"*": "deny"})
    answered_with(403, port, "/other")


def test_tokens_are_verified_by_the_provider_that_an_intention_names(agents, envoys, tmp_path):
    agent = xds_agent(agents, config=DENY)
    back, port = http_pair(agent, envoys, own_token(agent, "back"))
    key, other_key = (signing_key(tmp_path / name, "P-256") for name in ("key", "other"))

    def provider(name, keys, **more):
        entry(agent, "jwt-provider", name, Issuer="issuer", JSONWebKeySet=keys, **more)

    def local(signer):
        return {"Local": {"JWKS": base64.b64encode(json.dumps({"keys": [signer.jwk()]}).encode()).decode()}}

    def token(signer=key, **claims):
        return signer.sign("ES256", **{"iss": "issuer", "aud": "back", **claims})

    def bearer(*signer, **claims):
        return {"Authorization": "Bearer " + token(*signer, **claims)}

    def of(name, *claims):
        return {"Providers": [{"Name": name, "VerifyClaims": [{"Path": path.split("."), "Value": value} for path, value in claims]}]}

    intentions(agent, "back", {"front": "allow"})
    reaches(port, back)
    forwarding = {"HeaderName": "x-claims"}
    provider("main", local(key), Audiences=["back"], Forwarding=forwarding, CacheConfig={"Size": 10})
    entry(agent, "service-intentions", "back", JWT=of("main"), Sources=[{"Name": "front", "Action": "allow"}])
    answered_with(401, port)
    before = listener_changes(envoys, "back")
    assert call(port).headers["www-authenticate"] == 'Bearer realm="mesh"'
    received = reaches(port, back, headers={**bearer(sub="ann"), "x-claims": "forged"}).received
    assert "authorization" not in received
    assert json.loads(base64.urlsafe_b64decode(received["x-claims"] + "=="))["sub"] == "ann"
    assert call(port, "/?access_token=" + token()).status == 200
    for wrong in (
        bearer(other_key),
        bearer(iss="else"),
        bearer(aud="else"),
        bearer(exp=int(time.time()) - 45),
        {"Authorization": "Bearer x"},
    ):
        reply = call(port, headers=wrong)
        assert reply.status == 401 and 'error="invalid_token"' in reply.headers["www-authenticate"], wrong

    permit(
        agent,
        deny(PathPrefix="/never"),
        allow(of("main", ("verified", True), ("locked", "false")), PathPrefix="/admin/users"),
        allow(of("main"), PathRegex="/v[0-9]", Methods=["PUT"]),
        allow(PathPrefix="/"),
    )
    reaches(port, back)
    answered_with(403, port, "/never")
    spellings = ("/admin/users", "//admin/users", "/admin//users", "/admin%2fusers", "/x/..%2Fadmin%5Cusers")
    assert statuses(port, *spellings) == [401] * 5
    assert statuses(port, *spellings, headers=bearer(verified=True, locked=False)) == [200] * 5
    assert statuses(port, *spellings, headers=bearer(verified=False, locked=False)) == [403] * 5
    assert call(port, "/admin/users", headers=bearer(verified=True)).status == 403
    assert call(port, "//v1", "PUT").status == 401
    assert call(port, "/open//a%2Fb").path == "/open//a%2Fb"

    # All have one issuer. `twin` accepts the tokens of `main` too, `other` has another key.
    provider("twin", local(key))
    provider("other", local(other_key), Forwarding=forwarding)
    provider(
        "placed", local(key), Locations=[{"Header": {"Name": "x-token", "ValuePrefix": "T ", "Forward": True}}, {"Cookie": {"Name": "c"}}]
    )
    admin = of("main", ("perms.role", "admin"))
    permit(
        agent,
        allow(admin, PathPrefix="/admin"),
        *(allow(of(name), PathPrefix=f"/{name}") for name in ("twin", "other", "placed")),
        allow(PathPrefix="/"),
    )
    answered_with(401, port, "/placed")
    assert "x-claims" not in reaches(port, back, headers={"x-claims": "forged"}).received
    reaches(port, back, "/other", headers=bearer(other_key))
    paths = ("/admin", "/twin", "/other", "/placed")
    assert statuses(port, *paths) == [401] * 4
    assert statuses(port, *paths, headers=bearer(perms={"role": "admin"})) == [200, 200, 401, 401]
    assert statuses(port, *paths, headers=bearer(other_key, perms={"role": "admin"})) == [401, 401, 200, 401]
    assert call(port, "/admin", headers=bearer(perms={"role": "user"}, role="admin")).status == 403
    received = call(port, "/admin", headers=bearer(perms={"role": ["user", "admin"]})).received
    assert "x-claims" in received and "authorization" not in received
    assert "x-token" in call(port, "/placed", headers={"x-token": "T " + token()}).received
    assert call(port, "/placed", headers={"Cookie": "c=" + token()}).status == 200

    server = identity_provider(tmp_path)
    try:
        server.serve("/keys", {"keys": [other_key.jwk()]})

        def remote(url, ca):
            retries = {"NumRetries": 1, "RetryPolicyBackOff": {"BaseInterval": "10ms"}}
            return {
                "Remote": {
                    "URI": url + "/keys",
                    "RetryPolicy": retries,
                    "JWKSCluster": {"TLSCertificates": {"TrustedCA": {"InlineString": ca}}},
                }
            }

        provider("stranger", remote(server.url, api(agent, "GET", "connect/ca/roots")["Roots"][0]["RootCert"]))
        provider("misnamed", remote(server.url.replace("127.0.0.1", "localhost"), server.ca))
        provider("remote", remote(server.url, server.ca))
        permit(agent, *(allow(of(name), PathPrefix=f"/{name}") for name in ("remote", "stranger", "misnamed")))
        answered_with(403, port)
        reaches(port, back, "/remote", headers=bearer(other_key))

        def has_failed_to_verify(name, cause):  # Envoy also responds with 401 while the provider's cluster is warming
            assert statuses(port, "/stranger", "/misnamed", headers=bearer(other_key)) == [401, 401]
            return int(envoys.admin("back", f"/stats?filter=jwks_cluster_{name}.ssl.fail_verify_{cause}").split()[1]) > 0

        wait_for(lambda: has_failed_to_verify("stranger", "error") and has_failed_to_verify("misnamed", "san"), what="both TLS errors")
        provider("remote", local(key))
        answered_with(401, port, "/remote", headers=bearer(other_key))
        reaches(port, back, "/remote", headers=bearer())
    finally:
        server.close()
    assert listener_changes(envoys, "back") == before


def test_a_key_file_that_envoy_lacks_delays_no_deny(agents, envoys, tmp_path):
    agent = xds_agent(agents)
    back, port = http_pair(agent, envoys)
    envoys.expects_rejection = True
    reaches(port, back)
    entry(agent, "jwt-provider", "lost", JSONWebKeySet={"Local": {"Filename": str(tmp_path / "missing.json")}})
    permit(agent, allow({"Providers": [{"Name": "lost"}]}, PathPrefix="/token"))
    answered_with(401, port, "/token")
    wait_for(lambda: "missing.json" in envoys.log_of(back), what="Envoy's rejection")
    reaches(port, back)
    permit(agent, allow({"Providers": [{"Name": "lost"}]}, PathPrefix="/token"), deny(PathPrefix="/"))
    answered_with(403, port)
