"""troupe's servers with serve_consul, and this test in the place of Consul's client. test_serve_clients.py has the real one."""

import contextlib
import struct

import pytest
from gossip.pool import serf_member

from acl_matrix.tokens import fixed_id
from support.access import ROOT, ask
from support.agent import BINARY, wait_for
from support.certificates import authority, openssl
from support.problems import all_clear, problem, without
from under_consul.caller import ADDRESS, call, call_without_certificate, client_tags, connected, dial, read_exactly
from under_consul.cluster import GOSSIP_KEY, TIMEOUT, eventually
from under_consul.stand_in import SNAPSHOT, pack, read_values, unpacker

pytestmark = pytest.mark.safety
SERVE = {"serve_consul": True}
GRPC = b"\x08"


def start(clusters, servers=1, config=SERVE, **features):
    dc = clusters(servers, config, BINARY, **features)
    for each in dc.servers:
        each.authority = dc.authority
    return dc


@pytest.fixture(scope="module")
def dc(module_clusters):
    return start(module_clusters)


@contextlib.contextmanager
def gossiping(dc, name="c1"):
    """A member that makes no call by itself."""
    with contextlib.closing(serf_member(name, ADDRESS, tags=client_tags(name), key=GOSSIP_KEY)) as member:
        member.run("join", dc.running()[0].address())
        yield member


def checks_of(dc, node="c1"):
    found = ask(dc.running()[0], "GET", f"/v1/health/node/{node}", ROOT)
    return {each["CheckID"]: each for each in found.json()} if found.status == 200 else {}


def is_healthy(dc):
    return {name: each["Status"] for name, each in checks_of(dc).items()} == {"serfHealth": "passing"}


def retry_until_marked(dc, certificate):
    """A server that has just started reports no rejection."""

    def is_marked():
        assert all(call(each, certificate, "Status.Ping", ADDRESS) is None for each in dc.servers)
        return "_agent_rejected" in checks_of(dc)

    wait_for(is_marked, TIMEOUT, 0.5, "the check")


def make_csr(folder, uri):
    key = folder / "agent.key"
    names = f"subjectAltName=URI:spiffe://dummy.consul/{uri},DNS:localhost,DNS:extra.example,IP:127.0.0.1,IP:192.0.2.7"
    key_type = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
    return openssl("req", "-new", *key_type, "-subj", "/CN=agent", "-keyout", key, "-addext", names).decode(), key


def enroll(dc, folder, node):
    """The settings of its certificate, and the response."""
    csr, key = make_csr(folder, f"agent/client/dc/dc1/id/{node}")
    token = dc.token(NodeIdentities=[{"NodeName": node, "Datacenter": "dc1"}])
    error, signed = call_without_certificate(dc.servers[0], "AutoEncrypt.Sign", CSR=csr, Token=token)
    assert error == ""
    (folder / "agent.pem").write_text(signed["IssuedCert"]["CertPEM"])
    return {"cert_file": folder / "agent.pem", "key_file": key}, signed


def resolve(server, certificate, secret):
    """The rules that a client gets for a token, and the ID of their policy."""
    stale = {"Token": secret, "AllowStale": True}
    error, found = call(server, certificate, "ACL.TokenRead", TokenID=secret, TokenIDType="secret", **stale)
    assert error == "" and found["Token"]["SecretID"] == secret
    (link,) = found["Token"]["Policies"]
    (policy,) = call(server, certificate, "ACL.PolicyResolve", PolicyIDs=[link["ID"]], **stale)[1]["Policies"]
    assert (policy["ID"], policy["Datacenters"]) == (link["ID"], ["dc1"])
    return policy["Rules"], policy["ID"]


def test_a_client_has_its_tokens_permissions_and_no_node_identity(dc, tmp_path):
    server, (certificate, signed) = dc.servers[0], enroll(dc, tmp_path, "own")
    assert signed["ManualCARoots"] == [dc.authority.file.read_text()] and signed["VerifyServerHostname"]
    roots = server.api("GET", "agent/connect/ca/roots")
    assert signed["ConnectCARoots"]["Roots"][0]["SigningKeyID"] == roots["Roots"][0]["SigningKeyID"]
    names = openssl("x509", "-in", certificate["cert_file"], "-noout", "-ext", "subjectAltName").decode()
    assert all(each in names for each in (f"{roots['TrustDomain']}/agent/client/dc/dc1/id/own", "extra.example", "192.0.2.7"))
    node, csr = {"Node": "own", "Address": "127.0.0.1"}, make_csr(tmp_path / "..", "agent/client/dc/dc1/id/own")[0]
    assert "Permission denied" in call(server, certificate, "Catalog.Register", **node)[0]
    assert "node:write" in call(server, certificate, "ConnectCA.Sign", CSR=csr)[0]
    assert call(server, certificate, "Catalog.Register", Token=ROOT, **node)[0] == ""
    renewed = call(server, certificate, "ConnectCA.Sign", CSR=csr, Token=ROOT)[1]
    assert renewed["ModifyIndex"] > signed["IssuedCert"]["ModifyIndex"]
    assert call(server, certificate, "Catalog.ListDatacenters") == ("", ["dc1"])
    coordinate = {"Node": "own", "Coord": {"Vec": [0.1] * 8, "Error": 1.0, "Height": 0.1}}
    assert "Permission denied" in call(server, certificate, "Coordinate.Update", **coordinate)[0]
    assert call(server, certificate, "Coordinate.Update", Token=ROOT, **coordinate)[0] == ""


def test_without_a_certificate_it_may_only_request_its_own(dc, tmp_path):
    server = dc.servers[0]
    assert call(server, {}, "Status.Ping") is None and call(server, None, "Status.Ping") is None
    own = make_csr(tmp_path, "agent/client/dc/dc1/id/new")[0]
    for method, arguments, expected in [
        ("KVS.Get", {"Key": "a", "Token": ROOT}, "may only call AutoEncrypt.Sign"),
        ("ConnectCA.Sign", {"CSR": own, "Token": ROOT}, "may only call AutoEncrypt.Sign"),
        ("AutoConfig.InitialConfiguration", {}, "in place of auto_config"),
        ("AutoEncrypt.Sign", {"CSR": own}, "node:write"),
        ("AutoEncrypt.Sign", {"CSR": "text", "Token": ROOT}, "not valid PEM"),
        ("AutoEncrypt.Sign", {"CSR": make_csr(tmp_path, "agent/server/dc/dc1")[0], "Token": ROOT}, "do not serve"),
        ("AutoEncrypt.Sign", {"CSR": make_csr(tmp_path, "agent/client/dc/dc2/id/new")[0], "Token": ROOT}, "do not serve"),
        ("AutoEncrypt.Sign", {"CSR": make_csr(tmp_path, "ns/default/dc/dc1/svc/web")[0], "Token": ROOT}, "do not serve"),
    ]:
        assert expected in call_without_certificate(server, method, **arguments)[0], method


def test_a_token_resolves_to_one_policy_that_leaves_nothing_to_the_clients_default(dc):
    server, certificate = dc.servers[0], dc.authority.sign("client")
    policy = dc.api("PUT", "acl/policy", {"Name": "odd", "Rules": 'key_prefix "" { policy = "Read" } key "a" { policy = "Deny" }'})
    elsewhere = dc.api("PUT", "acl/policy", {"Name": "elsewhere", "Rules": 'operator = "write"', "Datacenters": ["dc2"]})
    role = dc.api("PUT", "acl/role", {"Name": "dns", "TemplatedPolicies": [{"TemplateName": "builtin/dns"}]})
    secret = dc.token(Policies=[{"ID": policy["ID"]}, {"ID": elsewhere["ID"]}], Roles=[{"ID": role["ID"]}])
    rules, first_id = resolve(server, certificate, secret)
    levels = {"agent": "deny", "event": "deny", "key": "read", "node": "read", "query": "read", "service": "read", "session": "deny"}
    expected = [f'{name}_prefix "" {{ policy = "{level}" }}' for name, level in levels.items()]
    assert sorted(rules.splitlines()) == sorted([*expected, 'key "a" { policy = "deny" }', 'keyring = "deny"', 'operator = "deny"'])
    own = call(server, certificate, "ACL.TokenRead", TokenID=secret, TokenIDType="secret", Token=secret)[1]["Token"]
    assert own["Roles"][0]["Name"] == "dns"

    dc.api("PUT", f"acl/policy/{policy['ID']}", {"Name": "odd", "Rules": ""})
    assert resolve(server, certificate, secret)[1] != first_id
    for method, ids in [("ACL.PolicyResolve", first_id), ("ACL.PolicyResolve", policy["ID"]), ("ACL.RoleResolve", role["ID"])]:
        assert "Permission denied" in call(server, certificate, method, PolicyIDs=[ids], RoleIDs=[ids], Token=secret)[0]
    unknown = {"TokenID": fixed_id("none"), "TokenIDType": "secret", "Token": fixed_id("none")}
    assert "ACL not found" in call(server, certificate, "ACL.TokenRead", AllowStale=True, **unknown)[0]
    assert "Token" not in call(server, certificate, "ACL.TokenRead", **unknown)[1]
    assert "do not serve" in call(server, certificate, "ACL.TokenRead", **unknown | {"Token": ROOT})[0]


def test_a_failed_lookup_is_no_error_that_would_leave_the_decision_to_the_client(clusters):
    dc = start(clusters)
    server, certificate = dc.servers[0], dc.authority.sign("client")
    policy = resolve(server, certificate, ROOT)[1]
    server.config["limits"] = {"request_limits": {"mode": "enforcing", "read_rate": 0.001}}
    server.run(BINARY, wait=False)
    eventually(lambda: "rate limit" in (call(server, certificate, "KVS.Get", Key="a", Token=ROOT) or [""])[0], "the limit")
    lookup = {"Token": ROOT, "AllowStale": True}
    roles = set()
    for _ in range(2):
        error, found = call(server, certificate, "ACL.TokenRead", TokenID=ROOT, TokenIDType="secret", **lookup)
        assert error == "" and set(found["Token"]) == {"SecretID", "Roles"}
        roles |= {each["ID"] for each in found["Token"]["Roles"]}
    assert len(roles) == 2
    assert "Permission denied" in call(server, certificate, "ACL.RoleResolve", RoleIDs=list(roles), **lookup)[0]
    assert "Permission denied" in call(server, certificate, "ACL.PolicyResolve", PolicyIDs=[policy], **lookup)[0]


def test_of_two_clients_at_one_address_only_the_one_that_syncs_returns_to_health(clusters):
    dc = start(clusters)
    certificate = dc.authority.sign("client")
    with contextlib.ExitStack() as stack:
        for node in ("c1", "c2"):
            with gossiping(dc, node) as member:
                eventually(lambda node=node: checks_of(dc, node), "its node")
                member.kill()
        for node in ("c1", "c2"):
            eventually(lambda node=node: checks_of(dc, node)["serfHealth"]["Status"] == "critical", "its failure")
            stack.enter_context(gossiping(dc, node))
            rows = eventually(lambda node=node: (now := checks_of(dc, node))["serfHealth"]["Status"] == "passing" and now, "its return")
            assert rows["_agent_rejected"]["CreateIndex"] == rows["serfHealth"]["ModifyIndex"]
        # Only the second is a full sync.
        others = stack.enter_context(connected(dc.servers[0], certificate, "Catalog.NodeServiceList", Node="c2"))
        own = stack.enter_context(connected(dc.servers[0], certificate, "Catalog.NodeServiceList", Node="c1", MaxStaleDuration=2 * 10**9))
        eventually(lambda: others() and own() and is_healthy(dc), "the check's removal")
        assert "_agent_rejected" in checks_of(dc, "c2")


def http2_frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def read_http2_until(reader, kind):
    while (head := read_exactly(reader, 9))[3] != kind:
        read_exactly(reader, int.from_bytes(head[:3], "big"))
    return read_exactly(reader, int.from_bytes(head[:3], "big"))


def test_the_status_names_a_client_that_calls_what_is_not_served(clusters):
    dc = start(clusters)
    server, certificate = dc.servers[0], dc.authority.sign("client")
    headers, settings, ping = 1, 4, 6
    with gossiping(dc), dial(server, certificate, ADDRESS) as grpc, grpc.makefile("rb", buffering=0) as reader:
        grpc.sendall(GRPC + b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(settings, 0, 0))
        eventually(lambda: is_healthy(dc), "the client's node")
        for _ in range(3):  # longer than the servers need to report, and than a handshake may take
            grpc.sendall(http2_frame(ping, 1, 0, read_http2_until(reader, ping)))
        assert all_clear(server, seconds=1)
        fields = {":method": "POST", ":scheme": "http", ":authority": "a", ":path": "/subscribe.StateChangeSubscription/Subscribe"}
        block = b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(text)]) + text.encode() for name, text in fields.items())
        grpc.sendall(http2_frame(headers, 5, 1, block))
        assert read_http2_until(reader, headers)
        assert "needs use_streaming_backend = false" in problem(server, "consul_client", Node="c1", Severity="warning")["Title"]

        assert "sidecars and gateways" in call(server, certificate, "ConfigEntry.ResolveServiceConfig", ADDRESS)[0]
        assert call(server, certificate, "Odd\x1b[2J", ADDRESS)[0]
        with dial(server, certificate, ADDRESS) as snapshot:
            snapshot.sendall(SNAPSHOT + pack({"Op": 1}) + b"x" * 3_000_000)
            assert "do not serve snapshots" in next(unpacker(read_values(snapshot, 1)[0]))["Error"]
        problem(server, "consul_client", Detail="Not served: ConfigEntry.ResolveServiceConfig, an invalid method, snapshots, streaming")
        assert is_healthy(dc)


def test_a_client_is_never_healthy_while_no_server_serves_it(clusters):
    dc = start(clusters, 3, {})
    certificate = dc.authority.sign("client")
    with gossiping(dc):
        rows = eventually(lambda: checks_of(dc), "the client's node")
        assert rows["serfHealth"]["Status"] == "passing" and rows["_agent_rejected"]["Status"] == "critical"
        assert rows["_agent_rejected"]["CreateIndex"] == rows["serfHealth"]["CreateIndex"]
        assert "serve_consul" in problem(dc.servers[0], "agent_rejected", Node="c1", Severity="critical")["Detail"]
        session = dc.api("PUT", "session/create", {"Node": "c1"})["ID"]

        follower = next(each for each in dc.servers if each is not dc.leader())
        follower.run(BINARY, "-serve-consul")
        with connected(follower, certificate) as is_open:
            for other in dc.servers:
                assert other is follower or call(other, certificate, "Status.Ping", ADDRESS) is None
            eventually(lambda: is_open() and is_healthy(dc), "the check's removal")
        without(dc.servers[0], "agent_rejected")

        follower.run(BINARY)
        eventually(lambda: "_agent_rejected" in checks_of(dc), "the check's return")
        assert dc.api("GET", f"session/info/{session}")


def test_a_client_is_critical_once_every_server_rejects_its_certificate_and_heals_on_troupe(clusters, tmp_path):
    dc = start(clusters, 3)
    wrong = authority(tmp_path / "other").sign("client")
    with gossiping(dc) as member:
        eventually(lambda: is_healthy(dc), "the client's node")
        # The last server's report of this call shows that the leader has had the time to conclude.
        assert all(call(each, wrong, "Status.Ping", ADDRESS) is None for each in dc.servers)
        call(dc.servers[2], dc.authority.sign("client"), "No.Method", ADDRESS)
        problem(dc.servers[0], "consul_client")
        assert is_healthy(dc)
        retry_until_marked(dc, wrong)
        assert "TLS handshake failed" in problem(dc.servers[0], "agent_rejected", Node="c1", Severity="critical")["Detail"]

        written = checks_of(dc)["_agent_rejected"]
        dc.leader().run(BINARY)
        assert checks_of(dc)["_agent_rejected"] == written
        member.kill()
        own = {"bind_addr": ADDRESS, "node_id": fixed_id("c1"), "ports": {"serf_lan": member.port}}
        dc.client("c1", own).run(BINARY)
        eventually(lambda: is_healthy(dc), "the check's removal")
        all_clear(dc.servers[0])


def test_a_new_server_forgets_whom_it_has_rejected_before_it_knew_the_roots(clusters, tmp_path):
    wrong = authority(tmp_path / "other").sign("client")
    dc = start(clusters)
    server = dc.servers[0].run(BINARY, wait=False)
    eventually(lambda: call(server, dc.authority.sign("client"), "Status.Ping"), "the RPC port")
    assert call(server, wrong, "Status.Ping", ADDRESS) is None
    with gossiping(dc):
        # It names the client without a connection that would clear the rejection.
        with dial(server, dc.authority.sign("client"), ADDRESS) as snapshot:
            snapshot.sendall(SNAPSHOT)
            problem(server, "consul_client")
        assert is_healthy(dc)


def test_a_revoked_client_loses_its_connection_and_its_health(clusters, tmp_path):
    dc = start(clusters)
    server, (certificate, _) = dc.servers[0], enroll(dc, tmp_path, "c1")
    with gossiping(dc), connected(server, certificate) as is_open:
        eventually(lambda: is_open() and is_healthy(dc), "the client's node")
        assert server.cli(BINARY, "acl", "node", "revoke", "c1").returncode == 0
        eventually(lambda: not is_open(), "the connection's end")
        retry_until_marked(dc, certificate)
        csr = make_csr(tmp_path / "..", "agent/client/dc/dc1/id/c1")[0]
        assert "revoked" in call_without_certificate(server, "AutoEncrypt.Sign", CSR=csr, Token=ROOT)[0]
        assert "revoked" in problem(server, "agent_rejected", Node="c1", Severity="critical")["Detail"]
        assert server.cli(BINARY, "acl", "node", "reinstate", "c1").returncode == 0
        with connected(server, certificate) as is_open_again:
            eventually(lambda: is_open_again() and is_healthy(dc), "the check's removal")
