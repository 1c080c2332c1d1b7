"""API gateways: their config entries and status, and what real Envoy does with them."""

import base64
import collections
import concurrent.futures
import json
import socket
import ssl
import threading
import time

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.api_gateway import PARENTS, http_mesh, reasons, rule, start_gateway
from support.certificates import certificate
from support.envoy_mesh import Web, answered_with, call, reaches, xds_agent
from support.identity_provider import signing_key
from support.mesh_traffic import HOST, api, caller_of, echoes, entry, greeting, intentions, wait_for_ca
from support.ports import free_port
from support.replication import wait_for_state
from support.sites import site, wan_address


def write(agent, hcl):
    done = run(agent, "config write", "-", input=hcl)
    assert done.returncode == 0, done.stderr


def pair_for(tmp_path, host, **more):
    (tmp_path / "pki").mkdir(exist_ok=True)
    return certificate(tmp_path / "pki", host, f"subjectAltName=DNS:{host}", **more)


def write_pair(agent, name, pair):
    text = f"Certificate = <<EOF\n{pair.file.read_text()}EOF\nPrivateKey = <<EOF\n{pair.key.read_text()}EOF\n"
    write(agent, f'Kind = "inline-certificate"\nName = "{name}"\n{text}')


def test_status_follows_other_entries_and_is_never_stored(agents):
    agent = xds_agent(agents, config=DENY)
    entry(agent, "http-route", "site", Parents=PARENTS, Rules=[rule("/", "web")])
    assert reasons(agent, "http-route/site") == ["InvalidDiscoveryChain", "GatewayNotFound"]
    listeners = [{"Name": "web", "Port": 1, "Protocol": "http"}, {"Name": "raw", "Port": 2}]
    route = {"Parents": PARENTS, "Services": [{"Name": "db"}]}
    entry(agent, "tcp-route", "one", **route)

    def wakes(path, change, expected):
        def blocked():
            gauges = api(agent, "GET", "agent/metrics")["Gauges"]
            return sum(each["Value"] for each in gauges if each["Name"].endswith("rpc.queries_blocking"))

        index = ask(agent, "GET", f"/v1/config/{path}", ROOT).headers["x-consul-index"]
        many = 20  # more than the agent's own queries, which come and go
        with concurrent.futures.ThreadPoolExecutor(many) as pool:
            began = time.monotonic()
            waiting = [pool.submit(api, agent, "GET", f"config/{path}?index={index}&wait=25s") for _ in range(many)]
            wait_for(lambda: blocked() >= many, what="the blocking queries")
            change()
            assert {each.result()["Status"]["Conditions"][-1]["Reason"] for each in waiting} == {expected}
            assert time.monotonic() - began < 25

    wakes("http-route/site", lambda: entry(agent, "api-gateway", "edge", Listeners=listeners), "FailedToBind")
    wakes("http-route/site", lambda: entry(agent, "service-defaults", "web", Protocol="grpc"), "Bound")
    wakes("api-gateway/edge", lambda: entry(agent, "tcp-route", "two", **route), "RouteConflict")
    wakes("tcp-route/one", lambda: entry(agent, "tcp-route", "two", **{**route, "Parents": [{"Name": "other"}]}), "Bound")

    paths = ("api-gateway/edge", "http-route/site", "tcp-route/one")
    read = [api(agent, "GET", f"config/{path}") for path in paths]
    for each in read:
        api(agent, "PUT", "config", each)
    assert [api(agent, "GET", f"config/{path}") for path in paths] == read, "writing back what was read changes nothing"

    snapshot = ask(agent, "GET", "/v1/snapshot", ROOT).body
    api(agent, "DELETE", "config/api-gateway/edge")
    assert reasons(agent, "tcp-route/one") == ["Accepted", "GatewayNotFound"]
    assert ask(agent, "PUT", "/v1/snapshot", ROOT, snapshot).status == 200
    agent.kill()
    agent.start()
    wait_for_ca(agent)
    assert [api(agent, "GET", f"config/{path}") for path in paths] == read


def test_private_keys_are_checked_and_hidden(agents, tmp_path):
    agent = xds_agent(agents, "-log-level=trace", config=DENY)
    pair, other, weak = (pair_for(tmp_path, "a.test", key=key) for key in ("ec", "ec", "rsa:1024"))
    pem, key = pair.file.read_text(), pair.key.read_text()
    secret = key.splitlines()[1]
    for shown, private, why in (
        (other.file.read_text(), key, "does not match"),
        (weak.file.read_text(), weak.key.read_text(), "at least 2048 bits"),
        (pem + key, key, "belongs in PrivateKey only"),
        (pem, key[:-60], "failed to parse private key"),
        (pem, [key, key], "PrivateKey"),
    ):
        refused = ask(
            agent, "PUT", "/v1/config", ROOT, {"Kind": "inline-certificate", "Name": "a", "Certificate": shown, "PrivateKey": private}
        )
        assert refused.status >= 400 and why in refused.text and secret not in refused.text, refused.text
    write_pair(agent, "a", pair)

    def read(rules, path):
        return ask(agent, "GET", f"/v1/config/inline-certificate{path}", token_for(agent, rules)["SecretID"])

    assert read('mesh = "write"', "/a").json()["PrivateKey"] == key
    assert read('service_prefix "" { policy = "write" }', "/a").status == 403
    assert [read('mesh = "read"', "/a").json()[field] for field in ("Certificate", "PrivateKey")] == [pem, "<hidden>"]
    assert [each["PrivateKey"] for each in read('operator = "read"', "").json()] == ["<hidden>"]
    guess = "?filter=PrivateKey+contains+BEGIN"
    assert (len(read('mesh = "write"', guess).json()), len(read('mesh = "read"', guess).json())) == (1, 0)
    assert secret not in agent.log_text()


def test_replication_copies_keys_but_no_status(agents, tmp_path):
    primary = wait_for_ca(site(agents, "dc1").server(config={"primary_datacenter": "dc1", **DENY}))
    pair = pair_for(tmp_path, "a.test")
    write_pair(primary, "a", pair)
    entry(primary, "api-gateway", "edge", Listeners=[{"Name": "raw", "Port": 1, "TLS": {"Certificates": [{"Name": "a"}]}}])
    entry(primary, "tcp-route", "db", Parents=PARENTS, Services=[{"Name": "db"}])
    reader = token_for(primary, 'mesh = "read" service_prefix "" { policy = "read" intentions = "read" }')["SecretID"]
    config = {"primary_datacenter": "dc1", "acl": {**DENY["acl"], "tokens": {"replication": reader}}}
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=config)
    wait_for(lambda: "some config entries are hidden" in secondary.log_text(), seconds=40, what="a refusal to copy a hidden key")
    wait_for(lambda: ask(secondary, "PUT", "/v1/agent/token/replication", ROOT, {"Token": ROOT}).status == 200, what="a new token")
    wait_for_state(secondary, "ok", ["config-entries"])
    assert api(secondary, "GET", "config/inline-certificate/a")["PrivateKey"] == pair.key.read_text()
    assert reasons(secondary, "tcp-route/db") == ["Accepted", "Bound"]
    written = api(secondary, "GET", "config/tcp-route/db")["ModifyIndex"]
    api(primary, "DELETE", "config/api-gateway/edge")
    wait_for(lambda: reasons(secondary, "tcp-route/db") == ["Accepted", "GatewayNotFound"], seconds=30, what="the delete")
    assert api(secondary, "GET", "config/tcp-route/db")["ModifyIndex"] == written


class Moody(Web):
    """Never responds under /hang, and fails every other request under /flaky."""

    def status(self):
        if self.path == "/hang":
            threading.Event().wait(60)
        return 503 if self.path == "/flaky" and self.server.hits % 2 else 200


ROUTE = """
Kind = "http-route"
Name = "shop"
Hostnames = ["shop.test"]
Parents = [{ Kind = "api-gateway", Name = "edge", SectionName = "web" }]
Rules = [
  { Matches = [{ Path = { Match = "prefix", Value = "/api" } }]
    Filters = {
      URLRewrite = { Path = "/v1/" }
      Headers = [{ Add = { "x-early" = "1" }, Set = { "x-level" = "rule" } }, { Remove = ["x-early", "x-secret"] }]
    }
    ResponseFilters = { Headers = [{ Set = { "x-served" = "100%" } }] }
    Services = [{ Name = "a", Filters = { Headers = [{ Set = { "x-level" = "service" } }] } }] },
  { Matches = [{ Path = { Match = "prefix", Value = "/api/long" } }, { Path = { Match = "exact", Value = "/api" } },
               { Path = { Match = "regex", Value = "/api/[0-9]+" } },
               { Path = { Match = "prefix", Value = "/api" }, Method = "POST" },
               { Path = { Match = "prefix", Value = "/api" }, Headers = [{ Match = "suffix", Name = "x-to", Value = "b" }] },
               { Path = { Match = "prefix", Value = "/api" }, Query = [{ Match = "present", Name = "b" }] }]
    Services = [{ Name = "b" }] },
  { Matches = [{ Path = { Match = "exact", Value = "/split" } }]
    Services = [{ Name = "a", Weight = 2, Filters = { URLRewrite = { Path = "/first" } } },
                { Name = "b", Filters = { URLRewrite = { Path = "/second" } } },
                { Name = "b", Filters = { URLRewrite = { Path = "/third" } } }] },
  { Matches = [{ Path = { Match = "prefix", Value = "/chain" } }], Services = [{ Name = "virtual" }] },
  { Matches = [{ Path = { Match = "exact", Value = "/flaky" } }, { Path = { Match = "exact", Value = "/hang" } }]
    Filters = { RetryFilter = { NumRetries = 2, RetryOnStatusCodes = [503] }, TimeoutFilter = { RequestTimeout = "2s" } }
    Services = [{ Name = "a" }] },
]
"""


def test_http_routing(agents, envoys):
    agent, port = http_mesh(agents), free_port()
    a, b = envoys.web(agent, "a", handler=Moody), envoys.web(agent, "b")
    entry(agent, "service-splitter", "virtual", Splits=[{"Weight": 50, "Service": "a"}, {"Weight": 50, "Service": "b"}])
    to_b = {"Match": {"HTTP": {"PathPrefix": "/chain/b/"}}, "Destination": {"Service": "b", "PrefixRewrite": "/routed/"}}
    entry(agent, "service-router", "virtual", Routes=[to_b])
    write(
        agent,
        f'Kind = "api-gateway"\nName = "edge"\nListeners = [{{ Name = "web", Port = {port}, Protocol = "http", MaxRequestHeadersKB = 8 }}]',
    )
    write(agent, ROUTE)
    entry(agent, "http-route", "wild", Parents=PARENTS, Hostnames=["*.test"], Rules=[rule("/", "b"), rule("/api/x/y", "b")])
    entry(agent, "http-route", "newer", Parents=PARENTS, Hostnames=["*.test"], Rules=[rule("/", "a")])
    start_gateway(agent, envoys)
    shop = {"Host": f"Shop.test:{port}"}

    reaches(port, b, "/elsewhere", headers=shop)
    reply = reaches(port, a, "/api/x/y?q=1", headers={**shop, "x-secret": "1", "x-forwarded-client-cert": "URI=forged"})
    assert (reply.path, reply.received["x-level"], reply.headers["x-served"]) == ("/v1/x/y?q=1", "service", "100%")
    assert not {"x-early", "x-secret"} & set(reply.received) and "forged" not in str(reply.received)
    for path in ("/api", "/api/long/er", "/api/42", "/api/x?b", "/api../x", "/api/../x"):
        assert call(port, path, headers=shop).app == "b", path
    assert call(port, "/api/x", "POST", shop).app == call(port, "/api/x", headers={**shop, "x-to": "ab"}).app == "b"
    assert call(port, "/api/x", headers={"Host": "other.test"}).app == "b"
    assert call(port, "/api/x", headers={"Host": "elsewhere"}).status == 404
    assert call(port, "/", headers={**shop, "x-large": "x" * 10_000}).status == 431

    shares = collections.Counter(call(port, "/split", headers=shop)[2:4] for _ in range(400))
    assert set(shares) == {("a", "/first"), ("b", "/second"), ("b", "/third")}
    assert 140 < shares["a", "/first"] < 260 and 50 < shares["b", "/third"] < 150, shares
    assert {call(port, "/chain", headers=shop).app for _ in range(40)} == {"a", "b"}
    assert {call(port, "/chain/b/x?q", headers=shop)[2:4] for _ in range(10)} == {("b", "/routed/x?q")}
    assert {call(port, "/flaky", headers=shop).status for _ in range(4)} == {200}
    assert call(port, "/hang", headers=shop).status == 504

    api(agent, "DELETE", "config/http-route/wild")
    reaches(port, a, "/elsewhere", headers=shop)


def connect(port, host, ciphers="DEFAULT"):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ciphers(ciphers)
    return context.wrap_socket(socket.create_connection((HOST, port), 20), server_hostname=host)


def presents(port, host, pair):
    wanted = ssl.PEM_cert_to_DER_cert(pair.file.read_text())

    def attempt():
        try:
            with connect(port, host) as connection:
                return connection.getpeercert(True) == wanted and greeting(connection)
        except OSError:
            return False

    wait_for(attempt, seconds=30, what=f"the certificate of {host}")


def test_tcp_listeners_and_certificates(agents, envoys, tmp_path):
    agent, plain, secure = xds_agent(agents, config=DENY), free_port(), free_port()
    envoys.service(agent, "db")
    intentions(agent, "db", {"edge": "allow"})
    inline, on_disk = pair_for(tmp_path, "a.test"), pair_for(tmp_path, "b.test")
    entry(agent, "file-system-certificate", "b", Certificate=str(on_disk.file), PrivateKey=str(on_disk.key))
    certificates = [{"Name": "a"}, {"Kind": "file-system-certificate", "Name": "b"}]
    tls = {"Certificates": certificates, "MaxVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"]}
    entry(agent, "api-gateway", "edge", Listeners=[{"Name": "plain", "Port": plain}, {"Name": "secure", "Port": secure, "TLS": tls}])
    write(agent, 'Kind = "tcp-route"\nName = "db"\nServices = [{ Name = "db" }]\nParents = [{ Kind = "api-gateway", Name = "edge" }]')
    start_gateway(agent, envoys)
    wait_for(lambda: caller_of(plain) == "db", seconds=30, what="the plaintext listener")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((HOST, secure), 20)
    assert reasons(agent, "api-gateway/edge")[:3] == ["InvalidCertificates", "ResolvedRefs", "InvalidCertificateRef"]
    wait_for(lambda: "is not served: inline-certificate" in agent.log_text(), what="a warning")

    write_pair(agent, "a", inline)
    presents(secure, "b.test", on_disk)
    presents(secure, "unknown.test", inline)
    with pytest.raises(ssl.SSLError):
        connect(secure, "a.test", ciphers="ECDHE-ECDSA-AES128-GCM-SHA256")
    with connect(secure, "a.test") as kept:
        assert (greeting(kept), kept.version()) == ("db", "TLSv1.2")
        next_inline, next_on_disk = pair_for(tmp_path, "c.test"), pair_for(tmp_path, "b.test")
        write_pair(agent, "a", next_inline)
        presents(secure, "c.test", next_inline)
        next_on_disk.key.replace(on_disk.key)
        next_on_disk.file.replace(on_disk.file)
        presents(secure, "b.test", on_disk)
        assert echoes(kept)
        assert envoys.admin("edge", "/stats?filter=listener_manager.listener_modified").split() == [
            "listener_manager.listener_modified:",
            "0",
        ]

    api(agent, "DELETE", "config/inline-certificate/a")
    wait_for(lambda: f":{secure}" not in envoys.admin("edge", "/listeners"), what="the listener's removal")
    agent.kill()
    agent.start()
    wait_for_ca(agent)
    write_pair(agent, "a", inline)
    presents(secure, "a.test", inline)
    assert inline.key.read_text().splitlines()[1] not in agent.log_text()


def test_jwt_defaults_overrides_and_route_filters(agents, envoys, tmp_path):
    agent, mixed, strict = http_mesh(agents), free_port(), free_port()
    web, key = envoys.web(agent, "web"), signing_key(tmp_path / "jwt.key", "P-256")

    def needs(**claims):
        return {"Providers": [{"Name": "idp", "VerifyClaims": [{"Path": [name], "Value": value} for name, value in claims.items()]}]}

    def status(port, path, **claims):
        return call(port, path, headers={"Authorization": "Bearer " + key.sign("ES256", iss="idp", **claims)} if claims else {}).status

    policies = {"Default": {"JWT": needs(role="user")}, "Override": {"JWT": needs(team="blue")}}
    listeners = [{"Name": "mixed", "Port": mixed, "Protocol": "http"}, {"Name": "strict", "Port": strict, "Protocol": "http", **policies}]
    entry(agent, "api-gateway", "edge", Listeners=listeners)
    entry(agent, "http-route", "open", Parents=PARENTS, Rules=[rule("/", "web")])
    entry(agent, "http-route", "admin", Parents=PARENTS, Rules=[rule("/admin/", "web", JWT=needs(role="admin", team="red"))])
    start_gateway(agent, envoys)
    reaches(mixed, web)
    assert (status(mixed, "/admin/x"), status(strict, "/")) == (500, 0), "without its provider nothing is open"
    assert reasons(agent, "http-route/admin") == ["Accepted", "JWTProvidersNotFound"]

    key_set = base64.b64encode(json.dumps({"keys": [key.jwk(alg="ES256")]}).encode()).decode()
    entry(agent, "jwt-provider", "idp", Issuer="idp", JSONWebKeySet={"Local": {"JWKS": key_set}})
    wait_for(
        lambda: status(mixed, "/admin/x", role="admin", team="red") == status(strict, "/", role="user", team="blue") == 200, seconds=30
    )
    answered_with(307, mixed, "/admin%2Fx")
    assert status(mixed, "/") == status(strict, "/admin/x", role="admin", team="blue") == 200
    before = web.hits
    denied = [status(mixed, path) for path in ("/admin/x", "//admin/x", "/x/../admin/x", "/%61dmin/x")]
    denied += [status(mixed, "/admin/x", role="user", team="red"), status(strict, "/"), status(strict, "/", role="user", team="red")]
    denied += [status(strict, "/", role="admin", team="blue"), status(strict, "/admin/x", role="admin", team="red")]
    assert denied == [401] * 4 + [403, 401, 403, 403, 403] and web.hits == before
    assert status(strict, "/", role="user", team="blue", exp=1) == 401
    assert call(strict).headers["www-authenticate"].startswith("Bearer")
