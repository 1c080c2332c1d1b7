"""Consul's own client under troupe's servers, with TLS, ACLs and auto_encrypt."""

import itertools
import socket
import ssl
import time

import pytest

from support.access import ROOT, ask
from support.agent import BINARY, has_logged, wait_for
from support.certificates import authority, openssl
from support.dns import parse, query, udp_client
from support.identity_provider import signing_key
from support.ports import free_port
from support.problems import all_clear, problem
from under_consul.cluster import CONSUL, TIMEOUT, eventually

pytestmark = [pytest.mark.consul, pytest.mark.safety]
SERVE = {"serve_consul": True}
SHORT_TTLS = {"token_ttl": "100ms", "policy_ttl": "100ms", "role_ttl": "100ms"}
addresses = (f"127.0.1.{n}" for n in itertools.count(1))


def client(dc, name, acl=None, **config):
    """Not yet running. It has an address of its own, by which the servers tell Consul's clients apart."""
    own = {"bind_addr": next(addresses), "use_streaming_backend": False, "acl": SHORT_TTLS | (acl or {})}
    return dc.client(name, own | config)


def status(host, method, path, token=ROOT, body=None):
    return ask(host, method, f"/v1/{path}", token, body).status


def passing(host, service):
    return [each["Node"]["Node"] for each in host.api("GET", f"health/service/{service}?passing")]


def register(host, service):
    host.api("PUT", "agent/service/register", {"Name": service, "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}})


@pytest.fixture(scope="module")
def dc(module_clusters):
    return module_clusters(3, SERVE, BINARY)


@pytest.fixture(scope="module")
def consul(dc):
    return client(dc, "c1", {"default_policy": "allow"}).run(CONSUL)


def test_it_registers_checks_and_resolves(dc, consul):
    server = dc.servers[0]
    register(consul, "web")
    eventually(lambda: passing(server, "web") == ["c1"], "the instance")
    consul.api("PUT", "agent/token/default", {"Token": dc.token(TemplatedPolicies=[{"TemplateName": "builtin/dns"}])})
    consul.api("POST", "query", {"Name": "near", "Service": {"Service": "web", "Near": "_agent"}})
    with udp_client(consul.ports["dns"]) as dns:
        for name in ("web.service.consul", "near.query.consul", "c1.node.consul"):
            dns.send(query(name))
            assert [each.value for each in parse(dns.recv(4096)).answers] == [consul.config["bind_addr"]], name
    consul.api("PUT", "agent/token/default", {"Token": ""})
    index = ask(consul, "GET", "/v1/health/service/web", ROOT).headers["x-consul-index"]
    with consul.watch("health/service/web?passing", index) as watch:
        consul.api("PUT", "agent/check/fail/service:web")
        assert watch.getresponse().read().strip() == b"[]"
    server.api("PUT", "catalog/register", {"Node": "c1", "SkipNodeUpdate": True, "Service": {"Service": "stray"}})
    consul.api("PUT", "agent/service/deregister/web")
    eventually(lambda: not server.api("GET", "catalog/node/c1")["Services"], "anti-entropy")
    assert consul.api("GET", "catalog/datacenters") == ["dc1"] and consul.api("GET", "coordinate/datacenters")
    eventually(lambda: status(server, "GET", "coordinate/node/c1") == 200, "its coordinate")
    all_clear(server)
    assert "RPC failed" not in consul.log_text()


def test_keys_locks_and_events(dc, consul):
    server = dc.servers[0]
    done = consul.cli(CONSUL, "lock", "job", f"{CONSUL} kv put job/done 1")
    assert done.returncode == 0 and server.api("GET", "kv/job/done?raw") == b"1", done.stderr
    assert consul.api("PUT", "txn", [{"KV": {"Verb": "delete", "Key": "job/done"}}]) and status(consul, "GET", "kv/job/done") == 404
    consul.api("PUT", "event/fire/deploy", "1")
    eventually(lambda: all(each.api("GET", "event/list?name=deploy") for each in (server, consul)), "the event")
    assert status(consul, "PUT", "kv/a", "", "1") == 403


def test_login_and_logout(dc, consul, tmp_path):
    key = signing_key(tmp_path / "jwt.key", "P-256")
    dc.api("PUT", "acl/auth-method", {"Name": "jwt", "Type": "jwt", "Config": {"JWTValidationPubKeys": [key.pem]}})
    dc.api("PUT", "acl/binding-rule", {"AuthMethod": "jwt", "BindType": "service", "BindName": "app"})
    assert status(consul, "POST", "acl/login", "", {"AuthMethod": "jwt", "BearerToken": "a.b.c"}) != 200
    token = consul.api("POST", "acl/login", {"AuthMethod": "jwt", "BearerToken": key.sign("ES256", exp=2**32), "Meta": {"a": "b"}}, "")
    secret = token["SecretID"]
    assert token["Local"] and consul.api("GET", "acl/token/self", token=secret)["ServiceIdentities"] == [{"ServiceName": "app"}]
    eventually(lambda: status(consul, "PUT", "agent/service/register", secret, {"Name": "app"}) == 200, "a registration")
    assert status(consul, "PUT", "agent/service/register", secret, {"Name": "other"}) == 403
    consul.api("PUT", "agent/service/deregister/app")
    assert status(consul, "POST", "acl/logout", dc.token()) == 403
    assert consul.api("POST", "acl/logout", token=secret)
    eventually(lambda: "ACL not found" in ask(consul, "GET", "/v1/agent/services", secret).text, "the token's end")


NAMED = ("agent", "event", "key", "node", "query", "service", "session", "intention")
QUESTIONS = [
    *({"Resource": each, "Access": access} for each in ("acl", "keyring", "operator", "mesh", "peering") for access in ("read", "write")),
    *(
        {"Resource": each, "Segment": name, "Access": access}
        for each in NAMED
        for name in ("web", "web-sidecar-proxy", "web2", "db", "é", "${a}", "*")
        for access in (("read", "list", "write") if each == "key" else ("read", "write"))
    ),
]
POLICIES = [
    [],
    ['key "web" { policy = "Deny" }', 'key "web" { policy = "write" } key_prefix "" { policy = "LIST" }'],
    ['key_prefix "web" { policy = "write" } key "web2" { policy = "read" }', 'key_prefix "web" { policy = "list" }'],
    ['service_prefix "" { policy = "write" }', 'service "web" { policy = "read" intentions = "Write" } service "db" { policy = "deny" }'],
    ['service "web" { policy = "deny" }', 'service "web" { policy = "read" intentions = "write" }'],
    ['service_prefix "web" { policy = "write" intentions = "deny" }', 'service "web" { policy = "read" }'],
    ['operator = "write"', 'mesh = "Read"'],
    ['operator = "read" peering = "write" keyring = "write" acl = "read"'],
    ['{"node": {"é": {"policy": "write"}}, "session_prefix": {"w": {"policy": "read"}}, "event": {"${a}": {"policy": "write"}}}'],
    ['Agent_Prefix "" { Policy = "read" } query "db" { policy = "write" }'],
]
TEMPLATES = ["builtin/service", "builtin/node", "builtin/api-gateway", "builtin/dns", "builtin/nomad-server", "builtin/nomad-client"]


def decisions(host, secret):
    batches = (QUESTIONS[at : at + 64] for at in range(0, len(QUESTIONS), 64))
    found = (each for batch in batches for each in host.api("POST", "internal/acl/authorize", batch, secret))
    return {(each["Resource"], each.get("Segment", ""), each["Access"]) for each in found if each["Allow"]}


def odd_tokens(dc):
    def policy(rules, **more):
        return {"ID": dc.primary.api("PUT", "acl/policy", {"Name": f"p-{time.monotonic_ns()}", "Rules": rules} | more)["ID"]}

    def template(name):
        return {"TemplateName": name} | ({"TemplateVariables": {"Name": "web"}} if name in TEMPLATES[:3] else {})

    role = dc.primary.api("PUT", "acl/role", {"Name": f"r-{time.monotonic_ns()}", "TemplatedPolicies": [template("builtin/node")]})
    scoped = [policy(f'key_prefix "{name}" {{ policy = "write" }}', Datacenters=[there]) for name, there in (("web", "dc1"), ("db", "dc2"))]
    shapes = [
        *({"Policies": [policy(each) for each in texts]} for texts in POLICIES),
        *({"TemplatedPolicies": [template(each)]} for each in TEMPLATES),
        {"Roles": [{"ID": role["ID"]}], "Policies": scoped, "ServiceIdentities": [{"ServiceName": "db", "Datacenters": ["dc2"]}]},
    ]
    return ["", ROOT, *(dc.token(**each) for each in shapes)]


def test_it_decides_as_troupes_client_does_though_its_own_default_is_allow(dc, consul):
    troupe = dc.client("t1").run(BINARY)
    for number, secret in enumerate(odd_tokens(dc)):
        assert not sorted(decisions(consul, secret) ^ decisions(troupe, secret)), number


def test_it_denies_what_the_servers_cannot_resolve_though_its_own_default_is_allow(clusters):
    dc = clusters(1, SERVE, BINARY)
    server, consul = dc.servers[0], client(dc, "c1", {"default_policy": "allow"}).run(CONSUL)
    assert [status(consul, "GET", "agent/self", each) for each in (ROOT, "\xff", "x" * 100_000)] == [200, 403, 403]
    secret, reader = dc.token(), dc.token('agent_prefix "" { policy = "read" }')
    server.config["limits"] = {"request_limits": {"mode": "enforcing", "read_rate": 2}}
    server.run(BINARY)
    eventually(lambda: status(consul, "GET", "agent/self", reader) == 200, "its new connection")
    refusals = [ask(consul, "GET", "/v1/agent/self", each) for n in range(100) for each in (secret, f"unknown-{n}")]
    assert {each.status for each in refusals} == {403}
    assert "Permission denied" in {each.text for each in refusals}, "no lookup has met the limit"
    wait_for(lambda: status(consul, "GET", "agent/self", reader) == 200, TIMEOUT, 2, "a lookup within the limit")


def test_it_follows_a_changed_policy_and_an_expired_token(dc, consul):
    policy = dc.api("PUT", "acl/policy", {"Name": "changing", "Rules": 'agent_prefix "" { policy = "read" }'})
    secret = dc.token(Policies=[{"ID": policy["ID"]}], ExpirationTTL="1m")
    for rules, expected in ((policy["Rules"], 200), ("", 403), (policy["Rules"], 200)):
        dc.api("PUT", f"acl/policy/{policy['ID']}", {"Name": "changing", "Rules": rules})
        eventually(lambda expected=expected: status(consul, "GET", "agent/self", secret) == expected, f"status {expected}")
    eventually(lambda: "ACL not found" in ask(consul, "GET", "/v1/agent/self", secret).text, "the token's expiry")


def test_a_secondary_serves_it_with_certificate_files_and_its_own_local_tokens(clusters):
    dc1 = clusters(1, SERVE, BINARY, auto_encrypt=False)
    dc2 = clusters(1, SERVE | {"acl": {"enable_token_replication": False}}, BINARY, primary=dc1)
    consul, troupe = client(dc2, "c1").run(CONSUL), dc2.client("t1").run(BINARY)
    register(consul, "web")
    eventually(lambda: passing(dc2.servers[0], "web") == ["c1"], "the instance")
    assert consul.api("PUT", "kv/a?dc=dc1", "1") and consul.api("GET", "catalog/datacenters") == ["dc2", "dc1"]
    for number, secret in enumerate(odd_tokens(dc2)[-3:]):
        eventually(lambda secret=secret: decisions(consul, secret) == decisions(troupe, secret) != set(), f"token {number}")
    local = {"Local": True, "Policies": [{"Name": "global-management"}]}
    secrets = [each.api("PUT", "acl/token", local)["SecretID"] for each in (dc1, dc2)]
    assert [status(consul, "GET", "agent/self", each) for each in secrets] == [403, 200]


def served_certificate(host):
    with socket.create_connection(("127.0.0.1", host.ports["https"]), TIMEOUT) as plain:
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(plain) as connection:
            return ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True))


def test_it_renews_its_certificate_for_a_new_root(clusters):
    dc = clusters(1, SERVE, BINARY)
    # Without a CA file it trusts what the server sends.
    unverified = {"internal_rpc": {"ca_file": "", "verify_outgoing": False, "verify_server_hostname": False}}
    server, consul = dc.servers[0], client(dc, "c1", ports={"https": free_port()}, tls=unverified).run(CONSUL)

    def has_active_issuer():
        (root,) = (each for each in server.api("GET", "agent/connect/ca/roots")["Roots"] if each["Active"])
        issuer = openssl("x509", "-noout", "-ext", "authorityKeyIdentifier", input=served_certificate(consul).encode())
        return root["SigningKeyID"] in issuer.decode().lower()

    assert has_active_issuer()
    first = served_certificate(consul)
    server.api("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
    eventually(lambda: served_certificate(consul) != first and has_active_issuer(), "the renewal")
    server.run(BINARY)
    eventually(lambda: status(consul, "PUT", "kv/a", body="1") == 200, "a connection with the new certificate")
    all_clear(server)


def test_what_is_not_served_says_so(clusters):
    dc = clusters(1, SERVE, BINARY)
    server, consul = dc.servers[0], client(dc, "c1", use_streaming_backend=True).run(CONSUL)
    assert "use_streaming_backend = false" in ask(consul, "GET", "/v1/health/service/consul?cached", ROOT).text
    assert "needs use_streaming_backend = false" in problem(server, "consul_client", Node="c1")["Title"]
    sidecar = {"Name": "web", "Port": 80, "Connect": {"SidecarService": {}}}
    for method, path, body, expected in [
        ("PUT", "agent/service/register", sidecar, "sidecars and gateways need a troupe agent"),
        ("PUT", "agent/service/register", {"Name": "mesh", "Kind": "mesh-gateway", "Port": 81}, "sidecars and gateways"),
        ("GET", "agent/connect/ca/leaf/web", None, "sidecars and gateways"),
        ("GET", "snapshot", None, "do not serve snapshots"),
        ("PUT", "snapshot", b"x" * 3_000_000, "do not serve snapshots"),
        ("GET", "acl/tokens", None, "send the request to a troupe agent"),
        ("GET", "peerings", None, "send the request to a troupe agent"),
    ]:
        assert expected in ask(consul, method, f"/v1/{path}", ROOT, body).text, path
    automatic = {"enabled": True, "intro_token": "a.b.c", "server_addresses": [server.address("server")]}
    waiting = client(dc, "c2", auto_encrypt={"tls": False}, auto_config=automatic).run(CONSUL, wait=False)
    eventually(lambda: has_logged(waiting, "in place of auto_config"), "the error")


def test_a_host_that_returns_with_consul_is_healthy_only_while_it_is_served(clusters, tmp_path):
    dc = clusters(1, SERVE, BINARY, auto_encrypt=False)
    server, consul = dc.servers[0], client(dc, "c1").run(CONSUL)
    register(consul, "web")
    eventually(lambda: passing(server, "web") == ["c1"], "the instance")
    session = consul.api("PUT", "session/create", {})["ID"]

    server.config["serve_consul"] = False
    server.run(BINARY)
    assert "serve_consul" in problem(server, "agent_rejected", Node="c1", Severity="critical")["Detail"]
    assert passing(server, "web") == [] and server.cli(BINARY, "status").returncode == 2
    server.run(BINARY, "-serve-consul-wan")
    eventually(lambda: passing(server, "web") == ["c1"], "the instance's return")
    assert consul.api("GET", f"session/info/{session}")

    own = consul.config["tls"]["internal_rpc"]
    right, wrong = dict(own), authority(tmp_path / "other").sign("client")
    own.update(cert_file=wrong["cert_file"], key_file=wrong["key_file"])
    consul.run(CONSUL, wait=False)
    problem(server, "agent_rejected", Node="c1", Severity="critical")
    assert passing(server, "web") == []
    own.update(right)
    consul.run(CONSUL).api("PUT", "agent/check/pass/service:web")
    eventually(lambda: passing(server, "web") == ["c1"], "the instance's return")
    all_clear(server)


def test_at_a_shared_address_only_the_rejected_client_leaves_discovery(clusters, tmp_path):
    dc = clusters(1, SERVE, BINARY, auto_encrypt=False)
    server, wrong = dc.servers[0], authority(tmp_path / "other").sign("client")
    quiet, restarted, returned = (
        client(dc, name, bind_addr="127.0.0.1", disable_coordinates=True).run(CONSUL) for name in ("c1", "c2", "c3")
    )
    for each in (quiet, restarted, returned):
        register(each, "web")
    eventually(lambda: len(passing(server, "web")) == 3, "the instances")
    returned.kill()
    eventually(lambda: server.api("GET", "health/state/critical?filter=CheckID==serfHealth"), "its failure")
    right = dict(returned.config["tls"]["internal_rpc"])
    for each in (restarted, returned):
        each.config["tls"]["internal_rpc"].update(cert_file=wrong["cert_file"], key_file=wrong["key_file"])
        each.run(CONSUL, wait=False)

    def has_only_the_quiet_one():
        found = passing(server, "web")
        assert "c1" in found and "c3" not in found
        return found == ["c1"]

    wait_for(has_only_the_quiet_one, 240, 0.2, "the restarted client's check")
    returned.config["tls"]["internal_rpc"].update(right)
    returned.run(CONSUL).api("PUT", "agent/check/pass/service:web")
    eventually(lambda: passing(server, "web") == ["c1", "c3"], "the instance's return")
