"""Envoy as a mesh gateway between federated datacenters and between peers, with least-privilege tokens."""

import collections
import contextlib
import json
import socket
import ssl

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.certificates import CA, certificate
from support.envoy_mesh import answered_with, call, grpc_ports, reaches, xds_agent
from support.mesh_traffic import (
    HOST,
    Application,
    api,
    dial,
    echoes,
    entry,
    greeting,
    intentions,
    opened,
    refused,
    served_by,
    set_health,
    steady_traffic,
)
from support.peering import export, peer
from support.ports import free_port

pytestmark = pytest.mark.safety

WAN_HOST = "127.0.0.2"
AS_ROOT = {"X-Consul-Token": ROOT}
Gateway = collections.namedtuple("Gateway", "name agent lan wan")


def identity_token(primary, service, *agents):
    return known(made(primary, "token", ServiceIdentities=[{"ServiceName": service}])["SecretID"], *agents)


def known(token, *agents):
    for agent in agents:
        wait_for(lambda agent=agent: ask(agent, "GET", "/v1/acl/token/self", token).status == 200, seconds=30, what="the token")
    return token


def start_gateway(envoys, agent, name, primary=None):
    """It listens on a LAN and on a WAN address, and has a TTL check."""
    rules = f'service "{name}" {{ policy = "write" }} service_prefix "" {{ policy = "read" }} node_prefix "" {{ policy = "read" }}'
    token = known(token_for(primary or agent, rules + ' mesh = "write"')["SecretID"], agent)
    gateway = Gateway(name, agent, free_port(), free_port())
    fields = {
        "Port": gateway.lan,
        "TaggedAddresses": {"wan": {"Address": WAN_HOST, "Port": gateway.wan}},
        "Proxy": {"Config": {"envoy_gateway_bind_addresses": {"wan": {"Address": WAN_HOST, "Port": gateway.wan}}}},
        "Check": {"TTL": "1h", "Status": "passing"},
    }
    envoys.gateway(agent, "mesh", name, token, **fields)
    return gateway


def connections(envoys, gateway):
    """How many it has accepted, on its LAN and on its WAN address."""
    return [envoys.stat(gateway.name, rf"^listener\..*_{port}\.downstream_cx_total") for port in (gateway.lan, gateway.wan)]


def hops(envoys, port, application, *gateways):
    """The addresses of the gateways through which the traffic reaches the application."""
    served_by(port, application)
    before = [connections(envoys, each) for each in gateways]
    served_by(port, application)
    return [
        f"{gateway.name}/{side}"
        for gateway, old in zip(gateways, before, strict=True)
        for side, was, now in zip(("lan", "wan"), old, connections(envoys, gateway), strict=True)
        if now > was
    ]


def responds_to(port, server_name):
    """Whether the gateway passes a ClientHello with this SNI on to anything that responds."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname=server_name).do_handshake()
    with contextlib.suppress(ConnectionError), socket.create_connection((HOST, port), 20) as connection:
        connection.sendall(outgoing.read())
        return connection.recv(1) != b""
    return False


def trust_domain(agent):
    return api(agent, "GET", "connect/ca/roots")["TrustDomain"]


def query_record(name, **more):
    upstream = {"DestinationType": "prepared_query", "DestinationName": name, **more}
    return {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "front", "Upstreams": [upstream]}}


def upstreams_of(agent, record=None, proxy_id=None):
    method, path = ("POST", "/v1/agent/connect/proxy") if record else ("GET", f"/v1/agent/connect/proxy/{proxy_id}")
    return wait_for(lambda: (found := ask(agent, method, path, ROOT, record)).status == 200 and found.json(), seconds=30)["Upstreams"]


def gateway_ports(agent, record=None, proxy_id=None):
    """The ports of each upstream's healthy endpoints."""
    return {
        upstream["Name"]: [each["Port"] for target in upstream["Targets"].values() for each in target["Endpoints"] if each["Healthy"]]
        for upstream in upstreams_of(agent, record, proxy_id)
    }


def federation(agents):
    """A server and a client agent in dc1, and a server in dc2."""
    ports, acl = grpc_ports(), {"enabled": True, "default_policy": "deny"}
    one = xds_agent(agents, config={"primary_datacenter": "dc1", **DENY}, ports=ports)
    secondary = {"primary_datacenter": "dc1", "acl": acl | {"enable_token_replication": True, "tokens": {"replication": ROOT}}}
    two = xds_agent(agents, "-datacenter=dc2", f"-retry-join-wan={HOST}:{ports['serf_wan']}", config=secondary)
    settings = {"primary_datacenter": "dc1", "acl": acl | {"tokens": {"agent": ROOT}}}
    return one, xds_agent(agents, "-node=client", f"-retry-join={HOST}:{ports['serf_lan']}", config=settings, server=False), two


def test_between_datacenters(agents, envoys):
    one, client, two = federation(agents)
    intentions(one, "*", {"front": "allow"})
    near, far = start_gateway(envoys, client, "near", one), start_gateway(envoys, two, "far", one)
    back, db = envoys.service(two, "back", hosted=True), envoys.service(one, "db", hosted=True)
    spare, old = (envoys.service(two, "db", ID=name, Meta={"age": name}, hosted=True) for name in ("spare", "old"))
    subsets = {"spare": {"Filter": "Service.Meta.age == spare"}}
    failover = {"*": {"Targets": [{"Datacenter": "dc2", "ServiceSubset": "spare"}]}}
    entry(one, "service-resolver", "db", Subsets=subsets, Failover=failover)
    entry(one, "proxy-defaults", "global", MeshGateway={"Mode": "local"})
    for mode in ("remote", "none"):
        entry(one, "service-resolver", mode, Redirect={"Service": "back", "Datacenter": "dc2"})
    upstreams = [{"DestinationName": "back", "Datacenter": "dc2"}, "db"]
    upstreams += [{"DestinationName": mode, "MeshGateway": {"Mode": mode}} for mode in ("remote", "none")]
    token = identity_token(one, "front", client, two)
    front = envoys.service(client, "front", upstreams, token)

    assert hops(envoys, front.to["back"], back, near, far) == ["near/lan", "far/wan"]
    assert hops(envoys, front.to["remote"], back, near, far) == ["far/wan"]
    assert hops(envoys, front.to["none"], back, near, far) == []
    assert hops(envoys, front.to["db"], db, near, far) == []
    report = run(client, "troubleshoot proxy", "-proxy-id=front-sidecar-proxy", token=ROOT).stdout
    assert "back in dc2 has 1 healthy of 1 local mesh gateways" in report and "All checks passed" in report, report

    api(one, "POST", "query", {"Name": "any", "Service": {"Service": "back", "Failover": {"Datacenters": ["dc2"]}}})
    assert gateway_ports(client, query_record("any", MeshGateway={"Mode": "remote"})) == {"prepared_query:any": [far.wan]}
    entry(one, "ingress-gateway", "edge", Listeners=[{"Port": 1, "Services": [{"Name": "remote"}]}])
    api(client, "PUT", "agent/service/register", {"Kind": "ingress-gateway", "Name": "edge", "Port": 1})
    assert gateway_ports(client, proxy_id="edge") == {"remote": [near.lan]}

    with opened(front.to["back"]) as lasting:
        set_health(one, db, "fail")
        assert hops(envoys, front.to["db"], spare, near, far) == ["near/lan", "far/wan"]
        set_health(two, spare, "fail")
        refused(front.to["db"], old)
        set_health(one, db, "pass")
        served_by(front.to["db"], db)
        domain = trust_domain(one)
        envoys.service(two, "new", hosted=True)
        wait_for(lambda: responds_to(near.lan, f"new.default.dc2.internal.{domain}"), seconds=30, what="a route to a new service")
        api(two, "PUT", "agent/service/deregister/new")
        wait_for(lambda: "new.default" not in envoys.admin("far", "/clusters"), seconds=30, what="its removal")
        assert echoes(lasting)
    assert envoys.stat("far", r"cluster_modified") == 0
    for name in ("local_agent", f"dc2.internal.{domain}", f"back.default.dc1.internal.{domain}", f"back.default.dc3.internal.{domain}"):
        assert not responds_to(near.lan, name), name

    hosted = {"Kind": "mesh-gateway", "Name": "hosted", "Address": HOST, "Port": free_port(), "Proxy": {"Config": {"hosted": True}}}
    api(one, "PUT", "agent/service/register", hosted)
    wait_for(lambda: responds_to(hosted["Port"], f"back.default.dc2.internal.{domain}"), seconds=30, what="the built-in gateway")
    for agent, name in ((one, "hosted"), (client, "near")):
        assert "All checks passed" in (report := run(agent, "troubleshoot proxy", f"-proxy-id={name}").stdout), report

    # Without a gateway nothing goes directly.
    api(two, "PUT", "agent/check/fail/service:far")
    for name in ("back", "remote"):
        refused(front.to[name], back)
    api(two, "PUT", "agent/check/pass/service:far")
    served_by(front.to["back"], back)

    two.close()  # with its hosted sidecars
    wait_for(lambda: ask(one, "GET", "/v1/catalog/nodes?dc=dc2", ROOT).status != 200, seconds=30, what="the outage")
    envoys.service(one, "late", hosted=True)
    wait_for(lambda: responds_to(near.lan, f"late.default.dc1.internal.{domain}"), seconds=30, what="a route during the outage")
    assert f"dc2.internal.{domain}::{WAN_HOST}:{far.wan}::health_flags::healthy" in envoys.admin("near", "/clusters")


def peers(agents, **settings):
    """`settings`: by the cluster's name."""
    east, west = (
        xds_agent(agents, f"-datacenter={name}", config=DENY | settings.get(name, {}), ports=grpc_ports(grpc_tls=free_port()))
        for name in ("east", "west")
    )
    peer(east, west, "east", "west", AS_ROOT)
    return east, west


def sources(agent, destination, *rules):
    entry(agent, "service-intentions", destination, Sources=[{"Name": name, "Peer": of, "Action": action} for name, of, action in rules])


def rotate(agent):
    before = api(agent, "GET", "connect/ca/roots")["ActiveRootID"]
    api(agent, "PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
    wait_for(lambda: api(agent, "GET", "connect/ca/roots")["ActiveRootID"] != before, what="a new root")


def leaf_serial(envoys, application):
    return json.loads(envoys.admin(application.id, "/certs"))["certificates"][0]["cert_chain"][0]["serial_number"]


def imported(name, mode=""):
    return {"DestinationName": name, "DestinationPeer": "west", "MeshGateway": {"Mode": mode}}


def test_between_peers(agents, envoys):
    east, west = peers(agents)
    near, far = start_gateway(envoys, east, "near"), start_gateway(envoys, west, "far")
    back = envoys.service(west, "back", token=identity_token(west, "back"))
    entry(west, "service-resolver", "alias", Redirect={"Service": "back"})
    outside = Application("outside")
    envoys.applications.append(outside)
    api(west, "PUT", "agent/service/register", {"Name": "outside", "Address": HOST, "Port": outside.port})
    entry(west, "terminating-gateway", "exit", Services=[{"Name": "outside"}])
    envoys.gateway(west, "terminating", "exit")
    export(west, "east", "back", "alias", "outside", headers=AS_ROOT)
    sources(west, "*", ("front", "east", "allow"))
    db = envoys.service(east, "db", hosted=True)
    intentions(east, "db", {"front": "allow"})
    entry(east, "service-resolver", "db", Failover={"*": {"Targets": [{"Peer": "west", "Service": "back"}]}})
    upstreams = [imported("back"), imported("alias", "local"), imported("outside"), "db", {"DestinationName": "x", "DestinationPeer": "no"}]
    front = envoys.service(east, "front", upstreams, identity_token(east, "front"))

    port = front.to["back"]
    assert hops(envoys, port, back, near, far) == ["far/wan"]
    assert hops(envoys, front.to["alias"], back, near, far) == ["near/lan", "far/wan"]
    served_by(front.to["outside"], outside)
    assert f"back.default.west.external.{trust_domain(west)}::" in envoys.admin("front", "/clusters")
    report = run(east, "troubleshoot proxy", "-proxy-id=front-sidecar-proxy", "-upstream=back").stdout
    assert "back of peer west has 1 healthy of 1 remote mesh gateways" in report and "All checks passed" in report, report
    api(east, "POST", "query", {"Name": "any", "Service": {"Service": "back", "Failover": {"Targets": [{"Peer": "west"}]}}})
    assert gateway_ports(east, query_record("any")) == {"prepared_query:any": [far.wan]}
    implied = upstreams_of(east, {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "front", "Mode": "transparent"}})
    virtual = api(east, "GET", "health/connect/back?peer=west")[0]["Service"]["TaggedAddresses"]["consul-virtual"]["Address"]
    assert {each["Name"]: each["VirtualAddresses"] for each in implied}["back?peer=west"] == [virtual]
    served_by(front.to["db"], db)
    set_health(east, db, "fail")
    served_by(front.to["db"], back)
    set_health(east, db, "pass")
    served_by(front.to["db"], db)

    with opened(port) as lasting, steady_traffic(port) as more:
        for agent, application in ((east, front), (west, back)):
            old = leaf_serial(envoys, application)
            rotate(agent)
            wait_for(lambda a=application, old=old: leaf_serial(envoys, a) != old, seconds=60, every=0.2, what="a new leaf")
            more()
        assert echoes(lasting)
    assert envoys.stat("back", r"listener_(modified|removed|in_place_updated)") == 0

    # A source without Peer is about local services only.
    sources(west, "back", ("front", "", "allow"), ("*", "", "allow"), ("*", "east", "deny"))
    refused(port, back)
    sources(west, "back", ("front", "", "deny"), ("front", "east", "allow"), ("*", "east", "deny"))
    served_by(port, back)
    sources(west, "outside", ("front", "east", "deny"))
    refused(front.to["outside"], outside)
    as_front = envoys.identity(east, "front")
    assert dial(back.public, as_front)[0] == "back"
    export(west, "east", "outside", headers=AS_ROOT)
    refused(port, back)
    wait_for(lambda: dial(back.public, as_front)[0] is None, seconds=30, what="the end of the trust")


def request_as(port, identity, headers=""):
    """The status of a request straight to a public listener; None if the handshake fails."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(identity.file, identity.key)
    with contextlib.suppress(OSError), context.wrap_socket(socket.create_connection((HOST, port), 20)) as connection:
        connection.sendall(f"GET /public HTTP/1.1\r\nHost: web\r\n{headers}\r\n".encode())
        line = greeting(connection)
        return line and int(line.split()[1])
    return None


def test_a_peer_speaks_only_for_its_own_services(agents, envoys, tmp_path):
    (tmp_path / "pki").mkdir()
    cluster_id = "11111111-2222-3333-4444-555555555555"
    root = certificate(tmp_path / "pki", "east", *CA, f"subjectAltName=URI:spiffe://{cluster_id}.consul")
    own_ca = {"cluster_id": cluster_id, "private_key": root.key.read_text(), "root_cert": root.file.read_text()}
    east, west = peers(agents, east={"connect": {"ca_config": own_ca}}, west={"default_intention_policy": "allow"})
    start_gateway(envoys, west, "far")
    entry(west, "service-defaults", "web", Protocol="http")
    web = envoys.web(west, "web")
    export(west, "east", "web", headers=AS_ROOT)
    front = envoys.service(east, "front", [imported("web")])
    port = front.to["web"]
    reply = reaches(port, web, "/private")  # by default
    wait_for(lambda: "http.upstream_peered.web.default.west" in envoys.admin("front", "/stats"), what="the peer's protocol")
    theirs, ours = (f"spiffe://{trust_domain(agent)}/ns/default/dc/{dc}/svc/" for agent, dc in ((east, "east"), (west, "west")))
    assert f"URI={theirs}front" in reply.received["x-forwarded-client-cert"]

    permissions = [{"Action": "allow", "HTTP": {"PathPrefix": "/public"}}, {"Action": "deny", "HTTP": {"PathPrefix": "/"}}]
    rules = [{"Name": "front", "Peer": "east", "Permissions": permissions}, {"Name": "*", "Peer": "east", "Action": "deny"}]
    entry(west, "service-intentions", "web", Sources=[*rules, {"Name": "admin", "Action": "allow"}])
    answered_with(403, port, "/private")
    assert call(port, "/public").app == "web"

    def signed(*names):
        return root.issue("leaf", "keyUsage=digitalSignature", "subjectAltName=" + ",".join(names))

    assert request_as(web.public, signed(f"URI:{theirs}front")) == 200
    assert request_as(web.public, signed(f"URI:{ours}admin")) is None
    assert request_as(web.public, signed(f"URI:{ours}admin", f"URI:{theirs}front")) is None
    assert request_as(web.public, signed(f"URI:{theirs}other", f"URI:{ours}admin")) == 403
    assert request_as(web.public, signed(f"URI:{theirs}other", f"DNS:{ours}admin")) == 403
    assert request_as(web.public, signed(f"URI:{theirs}admin"), f"x-forwarded-client-cert: URI={ours}admin\r\n") == 403
