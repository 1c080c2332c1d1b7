"""Traffic between the proxies of troupe's and Consul's clients, with the tokens that suffice under Consul."""

import contextlib
import pathlib
import socket
import time

import pytest

from support.access import ROOT, ask
from support.agent import BINARY
from support.envoy_mesh import EnvoyMesh, answered_with, reaches
from support.mesh_traffic import HOST, Mesh, caller_of, dial, echoes, entry, greeting, intentions, refused
from support.ports import free_port
from support.transparent import greeted, leads_to, redirected_port, unmeshed, virtual_ip
from under_consul.cluster import CONSUL, REFUSAL, eventually
from under_consul.switch import repeating, switch_servers

pytestmark = pytest.mark.consul
outbound_port = pytest.fixture(redirected_port, name="outbound_port")


@pytest.fixture
def envoys(tmp_path):
    with contextlib.closing(EnvoyMesh(tmp_path)) as mesh:
        yield mesh


def identity(cluster, *names):
    return cluster.token(ServiceIdentities=[{"ServiceName": name} for name in names])


def service(envoys, cluster, host, name, proxy_kind="envoy", **more):
    token = identity(cluster, name)
    application = envoys.service(host, name, token=token, start=False, hosted=proxy_kind == "hosted", **more)
    application.token = token
    if proxy_kind == "builtin":
        Mesh.sidecar(envoys, host, application, token)
    elif proxy_kind == "envoy":
        envoys.envoy(host, name, "-sidecar-for", name, token=token, binary=host.binary)
    if host.binary == CONSUL:  # it sends fields that this Envoy has deprecated
        del envoys.admin_ports[name]
    return application


def connects(port, application):
    eventually(lambda: caller_of(port) == application.id, f"traffic to {application.id}")


def is_echoed(port):
    """Envoy, as Consul configures it, applies intentions only at the caller's first byte."""
    with socket.create_connection((HOST, port), 20) as connection:
        return greeting(connection) and echoes(connection)


def test_sidecars_on_mixed_hosts(clusters, envoys):
    cluster = clusters(servers=3)
    ours, theirs = cluster.client("c1").run(BINARY), cluster.client("c2").run(CONSUL)
    own = [service(envoys, cluster, ours, kind, kind, to=["old"]) for kind in ("envoy", "builtin", "hosted")]
    old = service(envoys, cluster, theirs, "old", to=[each.id for each in own])
    paths = [(old.to[each.id], each) for each in own] + [(each.to["old"], old) for each in own]
    intentions(ours, "*", {"*": "allow"})
    for path in paths:
        connects(*path)

    def all_talk():
        assert [caller_of(port) for port, _ in paths] == [each.id for _, each in paths]
        return True

    def certificates():
        return {dial(each.public, caller)[1] for each in [*own, old]}

    caller = envoys.identity(cluster.servers[0], "probe")
    before = certificates()
    cluster.api("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
    eventually(lambda: all_talk() and not certificates() & {*before, b""}, "leaves of the new root")
    cluster.leader().kill()
    eventually(lambda: all_talk() and ask(ours, "PUT", "/v1/kv/a", ROOT).status == 200, "a new leader")
    all_talk()

    for each in own:
        intentions(ours, each.id, {"*": "deny"})
        denied = time.monotonic()
        eventually(lambda each=each: caller_of(old.to[each.id]) is None, "the deny")
        print(f"the deny took {(took := time.monotonic() - denied):.2f} s at {each.id}")
        assert took < 2, "it must come by a blocking query, not by a poll"
    intentions(ours, old.id, {"*": "deny"})
    for each in own:
        refused(old.to[each.id], each)
        eventually(lambda each=each: not is_echoed(each.to["old"]), "a refusal by Consul's proxy")


def test_traffic_between_datacenters_continues_while_servers_switch(clusters, envoys):
    dc1 = clusters()
    dc2 = clusters(servers=3, primary=dc1)
    first, second = (each.client().run(BINARY) for each in (dc1, dc2))
    for name, datacenter in (("db", "dc1"), ("api", "dc2")):
        entry(first, "service-resolver", name, Redirect={"Datacenter": datacenter})
    db = service(envoys, dc1, first, "db", to=["api"])
    api = service(envoys, dc2, second, "api", to=["db"])
    web = service(envoys, dc2, second, "web", "builtin", to=["api"])
    paths = [(db.to["api"], api), (api.to["db"], db), (web.to["api"], api)]
    intentions(first, "*", {"*": "allow"})
    for _ in range(2):
        for path in paths:
            connects(*path)
        with repeating(lambda: tuple(caller_of(port) for port, _ in paths)) as calls:
            switch_servers(dc2)
            second.wait_for_leader()
        assert {result for _, result in calls} == {("api", "db", "api")}
        intentions(first, "api", {"web": "deny"})
        refused(web.to["api"], api)
        first.api("DELETE", "config/service-intentions/api")
        second.api("PUT", "agent/service/maintenance/api-sidecar-proxy?enable=true")
        eventually(lambda: caller_of(db.to["api"]) is None, "the end of the endpoint in dc1")
        second.api("PUT", "agent/service/maintenance/api-sidecar-proxy?enable=false")


def test_the_default_policy_denies_and_a_revoked_token_ends(clusters, envoys):
    ttl, slack = 2, 15
    cluster = clusters()
    ours = cluster.client(config={"acl": {"token_ttl": f"{ttl}s"}}).run(BINARY)
    db = service(envoys, cluster, ours, "db", "builtin")
    web = service(envoys, cluster, ours, "web", to=["db"])
    intentions(ours, "db", {"web": "allow"})
    connects(web.to["db"], db)
    ours.api("DELETE", "config/service-intentions/db")
    refused(web.to["db"], db)
    intentions(ours, "db", {"web": "allow"})
    connects(web.to["db"], db)

    for application, has_ended in (
        (web, lambda: envoys.stat("web", "control_plane.connected_state") == 0),
        (db, lambda: caller_of(web.to["db"]) is None),
    ):
        cluster.api("DELETE", "acl/token/" + cluster.api("GET", "acl/token/self", token=application.token)["AccessorID"])
        revoked = time.monotonic()
        eventually(has_ended, "the revocation")
        assert time.monotonic() - revoked < ttl + slack


def test_ingress_gateway_and_request_rules(clusters, envoys):
    cluster = clusters()
    ours, port, secure = cluster.client().run(BINARY), free_port(), free_port()
    web = envoys.web(ours, "web", token=identity(cluster, "web"))
    db = service(envoys, cluster, cluster.client("c2").run(CONSUL), "db")
    entry(ours, "service-defaults", "web", Protocol="http")
    listeners = [
        {"Port": port, "Protocol": "http", "Services": [{"Name": "*"}]},
        {"Port": secure, "TLS": {"Enabled": True}, "Services": [{"Name": "db"}]},
    ]
    entry(ours, "ingress-gateway", "in", Listeners=listeners)
    entry(ours, "service-intentions", "web", Sources=[{"Name": "in", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/a"}}]}])
    intentions(ours, "db", {"in": "allow"})
    envoys.gateway(ours, "ingress", "in", identity(cluster, "in"))
    host = {"Host": "web.ingress.consul"}
    reaches(port, web, "/a", headers=host)
    answered_with(403, port, "/b", headers=host)
    eventually(lambda: dial(secure)[0] == db.id, "traffic with TLS")


def test_transparent_proxy_and_terminating_gateway(clusters, envoys, outbound_port):
    cluster = clusters()
    ours, theirs = cluster.client().run(BINARY), cluster.client("c2").run(CONSUL)
    legacy, queue = unmeshed(envoys, "legacy"), unmeshed(envoys, "queue")
    ours.api("PUT", "catalog/register", {"Node": "outside", "Address": HOST, "Service": {"Service": "legacy", "Port": legacy.port}})
    ours.api("PUT", "config", {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}})
    entry(ours, "service-defaults", "queue", Destination={"Addresses": [HOST], "Port": queue.port})
    entry(ours, "service-defaults", "front", Mode="transparent", TransparentProxy={"OutboundListenerPort": outbound_port})
    entry(ours, "terminating-gateway", "exit", Services=[{"Name": "legacy"}, {"Name": "queue"}])
    rules = "".join(f'service "{name}" {{ policy = "write" }}\n' for name in ("exit", "legacy", "queue"))
    envoys.gateway(ours, "terminating", "exit", cluster.token(rules + 'node_prefix "" { policy = "read" }'))
    service(envoys, cluster, ours, "front")
    db = service(envoys, cluster, theirs, "db", to=["legacy"])
    intentions(ours, "legacy", {"*": "allow"})
    connects(db.to["legacy"], legacy)
    linked = cluster.api("GET", "catalog/service/exit")[0]["ServiceTaggedAddresses"]["consul-virtual:legacy"]["Address"]
    for application, *address in ((legacy, linked, 80), (db, virtual_ip(ours, "db"), 80), (queue, HOST, queue.port)):
        intentions(ours, application.id, {"front": "allow"})
        leads_to(application, greeted, *address)
        intentions(ours, application.id, {"front": "deny"})
        leads_to(None, greeted, *address)
    refused(db.to["legacy"], legacy)


def test_mesh_gateways(clusters, envoys):
    east = clusters()
    west = clusters(primary=east)
    near, far = east.client().run(BINARY), west.client().run(BINARY)
    entry(far, "proxy-defaults", "global", MeshGateway={"Mode": "local"})
    assert (
        far.api("GET", "config/proxy-defaults/global?primary")["ModifyIndex"]
        == east.api("GET", "config/proxy-defaults/global")["ModifyIndex"]
    )
    intentions(far, "db", {"web": "allow"})
    envoys.gateway(near, "mesh", "east", identity(west, "east"))
    envoys.gateway(far, "mesh", "west", identity(west, "west"))
    web = service(envoys, west, near, "web", to=[{"DestinationName": "db", "Datacenter": "dc2"}])
    subsets = {name: {"Filter": f"Service.Meta.version == {name}"} for name in ("v1", "v2")}
    for name in subsets:
        db = service(envoys, west, far, "db", "hosted", ID=name, Meta={"version": name})
        entry(far, "service-resolver", "db", Subsets=subsets, DefaultSubset=name)
        eventually(lambda db=db: {caller_of(web.to["db"]) for _ in range(10)} == {db.id}, f"traffic to {name} alone")
    assert envoys.stat("east", r"^cluster\.dc2\..*upstream_cx_total") > 0
    assert envoys.stat("west", r"^cluster\.v2\.db\..*upstream_cx_total") > 0


def test_proxies_that_need_peering_say_so(clusters, envoys):
    cluster = clusters(config={"ports": {"grpc_tls": free_port()}})
    ours = cluster.client().run(BINARY)
    cluster.api("POST", "peering/token", {"PeerName": "west"})
    entry(ours, "exported-services", "default", Services=[{"Name": "db", "Consumers": [{"Peer": "west"}]}])
    intentions(ours, "*", {"*": "allow"})
    db, cache = (service(envoys, cluster, ours, name, "hosted") for name in ("db", "cache"))
    web = service(envoys, cluster, ours, "web", to=["db", {"DestinationName": "cache", "DestinationPeer": "west"}])
    envoys.gateway(ours, "mesh", "edge", identity(cluster, "edge"))
    connects(web.to["db"], db)
    refused(web.to["cache"], cache)
    for what in ("cluster peering", "cluster peering for the exported service db", "a mesh gateway with cluster peering"):
        eventually(lambda what=what: f"cannot use {what}: {REFUSAL}" in ours.log_text(), what)


@pytest.fixture
def newer_consul(tmp_path):
    """A copy of Consul in which three fields have names that no version has."""
    program, path = pathlib.Path(CONSUL).read_bytes(), tmp_path / "consul"
    for name in (b"PathRegex", b"SanitizeXForwardedClientCert", b"MaxInboundConnections"):
        program = program.replace(name, name[:-1] + b"z")
    path.write_bytes(program)
    path.chmod(0o755)
    yield str(path)
    path.unlink()


@pytest.mark.parametrize("proxy_kind", ["envoy", "hosted"])
def test_an_unknown_field_closes_a_running_proxy(clusters, envoys, newer_consul, proxy_kind):
    cluster = clusters(binary=newer_consul)
    ours, server = cluster.client().run(BINARY), cluster.servers[0]
    entry(ours, "proxy-defaults", "global", Config={"protocol": "http"})
    intentions(ours, "*", {"web": "allow"})
    db = service(envoys, cluster, ours, "db", proxy_kind, proxy={"Config": {"protocol": "tcp"}})
    caller = envoys.identity(server, "web")
    rule = {"Name": "other", "Permissions": [{"Action": "deny", "HTTP": {"PathRegez": "/a"}}]}
    leads_to(db, lambda: dial(db.public, caller)[0])
    for written, field in (
        ({"Kind": "service-intentions", "Name": "db", "Sources": [rule]}, "PathRegez"),
        ({"Kind": "mesh", "HTTP": {"SanitizeXForwardedClientCerz": True}}, "ClientCerz"),
        ({"Kind": "service-defaults", "Name": "db", "MaxInboundConnectionz": 1}, "Connectionz"),
    ):
        path = f"config/{written['Kind']}/{written.get('Name', 'mesh')}"
        server.api("PUT", "config", written)
        leads_to(None, lambda: dial(db.public, caller)[0])
        read = ask(ours, "GET", f"/v1/{path}", ROOT)
        assert read.status == 403 and field in read.text
        eventually(lambda field=field: field in ours.log_text(), "a warning")
        ours.api("DELETE", path)
        leads_to(db, lambda: dial(db.public, caller)[0])
        ours.kill()  # the next agent has no earlier configuration to close
        server.api("PUT", "config", written)
        ours.run(BINARY)
        leads_to(None, lambda: dial(db.public, caller)[0])
        ours.api("DELETE", path)
        leads_to(db, lambda: dial(db.public, caller)[0])
