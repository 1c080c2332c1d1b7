"""The built-in mesh gateway, and built-in sidecars that reach other datacenters and peers through it."""

import contextlib
import hashlib
import json
import os
import re
import signal
import socket
import ssl
import struct
import subprocess
import uuid

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.certificates import CA, certificate
from support.failures import has_failed
from support.held_response import HeldResponse
from support.mesh_proxy import HOST, TIMEOUT, is_reset, listens, passes, read_to_end, register_gateway
from support.mesh_proxy import mesh as new_mesh
from support.mesh_traffic import wait_for_ca
from support.peering import export, own_ports, peer, read, wait_for_state
from support.peering import server as start_server
from support.ports import free_port
from support.sites import site, wan_address

GATEWAY_RULES = """
mesh = "read"
service "mesh-gateway" { policy = "write" }
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
"""


@pytest.fixture(scope="module")
def federation():
    with contextlib.ExitStack() as ends:

        def start(*flags, **more):
            started = start_agent(*flags, **more)
            ends.callback(started.close)
            return started

        config = {"primary_datacenter": "dc1", "telemetry": {"prometheus_retention_time": "1h"}}
        one = wait_for_ca(site(start, "dc1").server(config=config))
        two = wait_for_ca(site(start, "dc2").server(f"-retry-join-wan={wan_address(one)}", config=config))
        wait_for(
            lambda: len({each.get("/v1/agent/connect/ca/roots").json()["TrustDomain"] for each in (one, two)}) == 1,
            seconds=60,
            what="the primary's trust domain in dc2",
        )
        yield one, two


@pytest.fixture
def meshes(request, tmp_path):
    made = []

    def make(agent, token=""):
        made.append(new_mesh(agent, tmp_path, token))
        return made[-1]

    yield make
    for each in made:
        if has_failed(request.node):
            print(*(proxy.log() for proxy in each.proxies), sep="\n")
        each.close()
        for id in each.get("/v1/agent/services"):
            each.put("/v1/agent/service/deregister/" + id)


@pytest.fixture
def datacenters(federation, meshes):
    return [meshes(each) for each in federation]


def start_gateway(mesh, *flags):
    lan, wan = free_port(), free_port()
    gateway = mesh.proxy("-gateway=mesh", "-register", f"-address={HOST}:{lan}", f"-wan-address={HOST}:{wan}", *flags).ready()
    gateway.lan, gateway.wan = lan, wan
    return gateway


def attempt(mesh, caller, *destinations):
    """(the destination that a new connection reaches, the caller's end, the other end); None if it is closed."""
    try:
        near = mesh.dial(caller.upstream_port)
    except ConnectionResetError:  # the reset can arrive before connect() returns
        return None

    def outcome():
        for each in destinations:
            with contextlib.suppress(BlockingIOError):
                each.listener.setblocking(False)
                return each, near, each.accept()
        near.setblocking(False)
        with contextlib.suppress(ConnectionResetError):
            near.recv(1)  # raises while it is open
        return "closed"

    found = wait_for(outcome, every=0.005, what="a connection or a refusal")
    near.settimeout(TIMEOUT)
    for each in destinations:
        each.listener.settimeout(TIMEOUT)
    return None if found == "closed" else found


def reach(mesh, caller, destination, *others):
    """Both ends, once connections lead to this destination."""

    def arrives():
        found = attempt(mesh, caller, destination, *others)
        return found and found[0] is destination and found[1:]

    return wait_for(arrives, seconds=30, every=0.1, what=f"a connection to {destination.id}")


def client_hello(name):
    context, sent = ssl.create_default_context(), ssl.MemoryBIO()
    context.check_hostname = False
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), sent, server_hostname=name).do_handshake()
    return sent.read()


def trust_domain(mesh):
    return mesh.get("/v1/connect/ca/roots")["TrustDomain"]


def server_name(mesh, service, datacenter):
    return f"{service}.default.{datacenter}.internal.{trust_domain(mesh)}"


def is_turned_away(mesh, port, sent):
    """Whether it is reset without a response."""
    try:
        connection = mesh.dial(port)
        connection.sendall(sent)
        connection.recv(1)
    except ConnectionResetError:
        return True
    return False


def routed_names(mesh, id):
    return [route["SNI"] for route in mesh.get("/v1/agent/connect/proxy/" + id)["MeshGateway"]["Routes"]]


def upstream_in_dc2(mode):
    return {"Datacenter": "dc2", "MeshGateway": {"Mode": mode}}


def test_a_signal_during_registration_still_deregisters(datacenters):
    mesh = datacenters[0]
    with HeldResponse(mesh.agent, "/service/register") as response:
        gateway = mesh.proxy(response.flag, "-gateway=mesh", "-register", f"-address={HOST}:{free_port()}")
        response.wait()
        gateway.process.terminate()
        with pytest.raises(subprocess.TimeoutExpired):
            gateway.process.wait(0.5)
        response.release()
        assert gateway.process.wait(TIMEOUT) == 0
    assert mesh.get("/v1/agent/services") == {}


def test_a_bad_start_names_its_cause_and_registers_nothing(datacenters):
    mesh = datacenters[0]
    sidecar = mesh.service()
    for flags, why in [
        (["-gateway=ingress"], "-gateway must be mesh"),
        (["-gateway=mesh"], "No mesh-gateway is registered"),
        (["-gateway=mesh", "-proxy-id=" + sidecar.id], "is registered as connect-proxy"),
        (["-gateway=mesh", "-upstream=db:1"], "cannot be used with -gateway"),
        (["-gateway=mesh", f"-bind-address=a={HOST}:1"], "need -register"),
        (["-service=a", "-wan-address=:1"], "need -gateway=mesh"),
        (["-gateway=mesh", "-register", "-address=:70000"], "Error parsing address"),
        (["-gateway=mesh", "-register", f"-bind-address={HOST}:1"], "must be name=IP:port"),
    ]:
        refused = mesh.proxy(*flags)
        assert refused.process.wait(TIMEOUT) == 1 and why in refused.log(), flags
    assert list(mesh.get("/v1/agent/services")) == [sidecar.id]


def test_each_mode_takes_its_own_way_and_relays_like_a_sidecar(datacenters):
    one, two = datacenters
    near, far = start_gateway(one), start_gateway(two, "-access-log=stdout", "-drain-timeout=60s")
    back = two.service().start()
    for mode, expected in ("none", [0, 0]), ("remote", [0, 1]), ("local", [1, 2]):
        front = one.caller(back, upstream=upstream_in_dc2(mode))
        client, server = reach(one, front, back)
        assert [each.metric("gateway_connections") for each in (near, far)] == expected, mode

    # A receiver that takes nothing stops the sender, and then gets all, and the end of that direction alone.
    data, before = os.urandom(1 << 20), far.memory()
    client.settimeout(0.5)
    sent = 0
    with pytest.raises(TimeoutError):
        while sent < 1 << 30:
            sent += client.send(data[sent % len(data) :])
    assert far.memory() - before < 4 << 20
    client.settimeout(TIMEOUT)
    client.shutdown(socket.SHUT_WR)
    assert read_to_end(server) == (data * (sent // len(data) + 1))[:sent]
    server.sendall(b"reply")
    server.close()
    assert read_to_end(client) == b"reply"
    far.wait_for_log('"outcome":"closed"')
    (line,) = (json.loads(each) for each in far.log().splitlines() if '"outcome":"closed"' in each)
    assert (line["direction"], line["route"]) == ("gateway", server_name(two, back.name, "dc2")) and line["received_bytes"] > sent

    client, server = one.connect(front, back)
    server.sendall(b"last words")
    server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    server.close()
    assert client.recv(100) == b"last words" and is_reset(client)

    # An open connection outlives its route, the gateway's registration, and SIGTERM.
    client, server = one.connect(front, back)
    two.put("/v1/agent/service/deregister/" + back.id)
    wait_for(lambda: is_turned_away(two, far.wan, client_hello(line["route"])), what="the end of the route")
    two.put("/v1/agent/service/deregister/mesh-gateway")
    wait_for(lambda: far.log().count("registered the service mesh-gateway") == 2, what="a new registration")
    far.ready().process.terminate()
    wait_for(lambda: not listens(far.wan) and "mesh-gateway" not in two.get("/v1/agent/services"), what="the drain")
    assert passes(client, server) and passes(server, client)
    far.process.terminate()
    assert far.process.wait(TIMEOUT) == 0 and is_reset(client)


def test_it_fails_over_past_gateways_and_instances_that_accept_and_close(datacenters):
    one, two = datacenters
    local = one.service().start()
    remote = two.service(local.name).start()
    two.service(local.name)  # its sidecar does not run
    full = two.service(local.name, Config={"max_inbound_connections": 1}).start()
    assert passes(two.dial_tls(full, two.tls_context("other")), full.accept())
    register_gateway(two, "hosted", hosted=True)
    register_gateway(two, "full", max_inbound_connections=1)
    busy = two.proxy("-gateway=mesh", "-proxy-id=full").ready()
    one.put("/v1/config", {"Kind": "service-resolver", "Name": local.name, "Failover": {"*": {"Datacenters": ["dc2"]}}})
    front = one.caller(local, upstream={"MeshGateway": {"Mode": "remote"}})
    reach(one, front, local, remote)

    one.put(f"/v1/agent/service/maintenance/{local.id}?enable=true")
    reach(one, front, remote, local)
    wait_for(lambda: attempt(one, front, remote) and busy.metric("gateway_failures", cause="limit"), what="a full gateway")
    assert all(passes(*one.connect(front, remote)) for _ in range(10))
    wait_for(lambda: "consul_mesh_proxy_gateway_failed_attempts{" in two.agent.get("/v1/agent/metrics?format=prometheus").text)
    assert full.proxy.metric("inbound_failures", cause="limit")
    one.put(f"/v1/agent/service/maintenance/{local.id}?enable=false")
    reach(one, front, local, remote)


@pytest.mark.safety
def test_only_a_client_hello_with_a_route_gets_through(datacenters):
    mesh = datacenters[0]
    back = mesh.service()
    sidecar = mesh.keep(socket.create_server((HOST, back.port)))
    sidecar.settimeout(TIMEOUT)
    # The other datacenter's gateway has, by mistake, a second address of this one.
    second = {"Address": HOST, "Port": register_gateway(datacenters[1], "misplaced")}
    port = register_gateway(mesh, "gateway", handshake_timeout_ms=2000, envoy_gateway_bind_addresses={"second": second})
    name = server_name(mesh, back.name, "dc1")
    wait_for(lambda: len(routed_names(mesh, "gateway")) == 2, what="both routes")
    gateway = mesh.proxy("-gateway=mesh").ready()
    silent, slow = mesh.dial(port), mesh.dial(port)
    slow.sendall(client_hello(name)[:-1])
    for sent in b"GET / HTTP/1.1\r\n\r\n", b"\x16\x03\x01\x00\x04\x01\xff\xff\xff", client_hello(None), client_hello("x" + name):
        assert is_turned_away(mesh, port, sent), sent
    wait_for(
        lambda: (
            is_turned_away(mesh, port, client_hello(server_name(mesh, "db", "dc2"))) and gateway.metric("gateway_failures", cause="loop")
        ),
        what="the loop",
    )
    assert is_reset(silent) and is_reset(slow)
    assert [gateway.metric("gateway_failures", cause=each) for each in ("handshake", "no_route", "handshake_timeout")] == [2, 2, 1]

    message = client_hello(name.upper())[5:]
    hello = b"".join(b"\x16\x03\x01" + struct.pack(">H", len(part)) + part for part in (message[:2], message[2:150], message[150:]))
    client = mesh.dial(port)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for at in range(0, len(hello), 50):
        client.sendall(hello[at : at + 50])
    server = mesh.keep(sidecar.accept()[0])  # the first that reaches it
    assert server.recv(len(hello), socket.MSG_WAITALL) == hello and passes(server, client)
    server.shutdown(socket.SHUT_WR)
    assert read_to_end(client) == b"" and passes(client, server)

    limits = {"Kind": "service-defaults", "Name": "mesh-gateway", "UpstreamConfig": {"Defaults": {"Limits": {"MaxConnections": 1}}}}
    mesh.put("/v1/config", limits)
    mesh.resources.callback(mesh.agent.request, "DELETE", "/v1/config/service-defaults/mesh-gateway")
    sidecar.close()
    wait_for(lambda: is_turned_away(mesh, port, hello) and gateway.metric("gateway_failures", cause="limit"), what="the limit")
    client.close()
    before = gateway.metric("gateway_failures", cause="connect")
    wait_for(lambda: is_turned_away(mesh, port, hello) and gateway.metric("gateway_failures", cause="connect") > before, what="room")


def spiffe_id(mesh, name):
    return f"spiffe://{trust_domain(mesh)}/ns/default/dc/{mesh.agent.datacenter}/svc/{name}"


def rotate_under_traffic(mesh, service, connects):
    """No connection fails until the service's proxy has a leaf of the new root."""

    def serials():
        return set(re.findall(r"loaded certificate (\S+)", service.proxy.log()))

    def has_new_leaf():
        is_loaded = serials() > before
        assert connects()
        return is_loaded

    before = serials()
    settings = {"PrivateKeyType": "ec", "PrivateKeyBits": 384, "LeafCertTTL": "72h", "IntermediateCertTTL": "8760h"}
    mesh.put("/v1/connect/ca/configuration", {"Provider": "consul", "Config": settings})
    wait_for(has_new_leaf, seconds=60, what="a new leaf")


@pytest.mark.safety
def test_a_peer_gets_in_only_as_itself_and_while_the_service_is_exported(agents, meshes, tmp_path):
    roots = {name: certificate(tmp_path, name, *CA) for name in ("east", "west")}

    def cluster(name, token="", **config):
        ca = {"root_cert": roots[name].file.read_text(), "private_key": roots[name].key.read_text()}
        return meshes(wait_for_ca(start_server(agents, name, connect={"enabled": True, "ca_config": ca}, **config)), token)

    def identity(name):
        return "-token=" + west.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}).json()["SecretID"]

    def allow(*sources):
        rules = [{"Action": "allow", **each} for each in sources]
        west.put("/v1/config", {"Kind": "service-intentions", "Name": back.name, "Sources": rules})

    def authorized(uri):
        body = {"Target": back.name, "ClientCertURI": uri}
        return ask(west.agent, "POST", "/v1/agent/connect/authorize", ROOT, body).json()["Authorized"]

    def signed(by, uri):
        return west.tls_context(certificate=roots[by].issue("leaf", "subjectAltName=URI:" + uri).followed_by(roots[by]))

    east, west = cluster("east"), cluster("west", ROOT, **DENY)
    peer(east.agent, west.agent, headers=west.headers)
    back = west.service(Config={"audit_connections": True})
    back.start(identity(back.name))
    start_gateway(west, "-token=" + token_for(west.agent, GATEWAY_RULES)["SecretID"])
    front = east.caller(back, upstream={"DestinationPeer": "west"})
    as_peer, as_local = spiffe_id(east, front.name), spiffe_id(west, front.name)
    peer_source, local_sources = {"Name": front.name, "Peer": "east"}, [{"Name": front.name}, {"Name": "*"}]

    allow(peer_source, *local_sources)
    assert west.is_refused(back, signed("east", as_peer)) and not authorized(as_peer), "not exported yet"
    export(west.agent, "east", back.name, headers=west.headers)
    client, server = reach(east, front, back)
    wait_for(lambda: authorized(as_peer), what="the allow")
    for by, uri in ("east", as_peer), ("west", as_local):
        assert passes(west.dial_tls(back, signed(by, uri)), back.accept())
    for by, uri in ("east", as_local), ("west", as_peer):
        assert west.is_refused(back, signed(by, uri)), (by, uri)

    # The CLI reads a peer's source, and edits only the local one of that name.
    source = "peer:east/" + front.name
    assert run(west.agent, "intention create", "-replace", "-deny", front.name, back.name).returncode == 0
    assert [run(west.agent, "intention check", each, back.name).stdout for each in (source, front.name)] == ["Allowed\n", "Denied\n"]
    assert run(west.agent, "intention delete", front.name, back.name).returncode == 0
    for verb in "create", "delete":
        assert "config entry" in run(west.agent, "intention " + verb, source, back.name).stderr
    for words in ("intention get", source, back.name), ("intention list",), ("intention match", back.name):
        assert source in run(west.agent, *words).stdout
    observed = "/v1/connect/intentions/observed?filter=Allowed==true"
    wait_for(lambda: {row["Source"] for row in west.get(observed)} == {source, front.name}, what="both sources")

    allow(*local_sources)
    assert is_reset(client) and is_reset(server) and not attempt(east, front, back)
    wait_for(lambda: not authorized(as_peer), what="the deny")
    assert run(west.agent, "intention check", source, back.name).stdout == "Denied\n"
    (suggestion,) = run(west.agent, "intention suggest").stdout.splitlines()
    assert suggestion.startswith(f"# {source} => {back.name} was allowed")

    allow({"Name": "*", "Peer": "east"})
    client, server = reach(east, front, back)
    for cluster_mesh, service in (east, front), (west, back):
        rotate_under_traffic(cluster_mesh, service, lambda: attempt(east, front, back))
    assert passes(client, server)

    export(west.agent, "east", "another", headers=west.headers)
    assert is_reset(client) and west.is_refused(back, signed("east", as_peer))


@pytest.mark.safety
def test_each_hop_ends_the_connections_of_a_withdrawn_export_or_peering(agents, meshes):
    """`kept` and `dropped` have no sidecar, so only a gateway can end their connections."""
    east, west = (meshes(wait_for_ca(start_server(agents, name))) for name in ("east", "west"))
    back, kept, dropped = west.service().start(), west.service(), west.service()
    far = register_gateway(west, "far")
    export(west.agent, "east", back.name, kept.name, dropped.name)
    peer(east.agent, west.agent)
    near = register_gateway(east, "near")
    wait_for(lambda: len(routed_names(east, "near")) == 3, what="the imports")
    exporting, _ = (each.proxy("-gateway=mesh").ready() for each in (west, east))
    of_sidecar = reach(east, east.caller(back, upstream={"DestinationPeer": "west"}), back)

    def hello(service):
        return client_hello(f"{service.name}.default.default.east.external.{trust_domain(west)}")

    def connect(port, service):
        with socket.create_server((HOST, service.port)) as listener:
            listener.settimeout(TIMEOUT)
            client = east.dial(port)
            client.sendall(hello(service))
            server = west.keep(listener.accept()[0])
        assert passes(server, client)
        return server, client

    of_importer, of_exporter = connect(near, kept), connect(far, dropped)
    west.put("/v1/agent/service/deregister/" + kept.id)
    wait_for(lambda: is_turned_away(west, far, hello(kept)) and exporting.metric("gateway_failures", cause="no_route"))
    export(west.agent, "east", back.name, kept.name)
    assert is_reset(of_exporter[1]) and passes(*of_importer) and passes(*of_sidecar)

    west.agent.kill()  # so only the importer hears of it
    assert east.agent.request("DELETE", "/v1/peering/west").status == 200
    assert is_reset(of_importer[1]) and is_reset(of_sidecar[0])
    west.agent.start()


def test_only_the_end_of_a_peering_ends_the_connections_to_a_peer(agents, meshes):
    ports = own_ports()
    server, west = wait_for_ca(start_server(agents, "east", ports=ports)), meshes(wait_for_ca(start_server(agents, "west")))
    east = meshes(agents("-datacenter=east", "-node=client", f"-retry-join={HOST}:{ports['serf_lan']}", server=False))
    back, local = west.service().start(), east.service().start()
    export(west.agent, "east", back.name)
    peer(server, west.agent)
    for mesh in west, east:
        register_gateway(mesh, "gateway")
        gateway = mesh.proxy("-gateway=mesh").ready()
    resolver = {"Kind": "service-resolver", "Name": local.name}
    east.put("/v1/config", resolver | {"Redirect": {"Service": back.name, "Peer": "west"}})
    front = east.caller(local, upstream={"MeshGateway": {"Mode": "local"}})
    ends = reach(east, front, back, local)

    for each in server, east.agent:
        each.kill()
    for each in front.proxy, gateway:
        each.wait_for_metric("config_current", 0)
    east.agent.start(wait=False)
    east.get("/v1/agent/self")
    server.start()
    wait_for(lambda: all(each.metric("config_current") for each in (front.proxy, gateway)), seconds=90, what="the new configuration")
    assert passes(*ends)

    west.put(f"/v1/agent/service/maintenance/{back.id}?enable=true")
    wait_for(lambda: not attempt(east, front, back), seconds=30, what="the critical instance")
    east.put("/v1/config", resolver)
    reach(east, front, local)
    assert passes(*ends)

    gateway.process.send_signal(signal.SIGSTOP)  # so only the sidecar can end it
    assert server.request("DELETE", "/v1/peering/west").status == 200
    assert is_reset(ends[0])


def with_root(root, **more):
    return {"enabled": True, "ca_config": {"root_cert": root.file.read_text(), "private_key": root.key.read_text(), **more}}


def presenting(mesh, root, uri):
    return mesh.tls_context(certificate=root.issue("leaf", "subjectAltName=URI:" + uri).followed_by(root))


@pytest.mark.safety
def test_a_peer_with_the_same_cluster_id_gets_discovery_only(agents, meshes, tmp_path):
    cluster_id = str(uuid.uuid4())
    roots = {name: certificate(tmp_path, name, *CA) for name in ("east", "west")}
    east, west = (
        meshes(wait_for_ca(start_server(agents, name, connect=with_root(root, cluster_id=cluster_id)))) for name, root in roots.items()
    )
    back = west.service()
    west.put("/v1/agent/service/register", {"Name": back.name, "Port": 80})
    register_gateway(west, "gateway")
    export(west.agent, "east", back.name)
    peer(east.agent, west.agent)
    assert east.get(f"/v1/health/service/{back.name}?peer=west") and not east.get(f"/v1/health/connect/{back.name}?peer=west")
    for mesh, name in (east, "west"), (west, "east"):
        assert "mesh traffic between the clusters is refused" in read(mesh.agent, name)["StreamStatus"]["Problem"]

    back.start()
    assert passes(west.dial_tls(back, presenting(west, roots["west"], spiffe_id(west, "web"))), back.accept())
    substitute = "substitute-" + hashlib.sha256(f"server.east.peering.{cluster_id}.consul".encode()).hexdigest()[:32]
    for uri in spiffe_id(east, "web"), spiffe_id(west, "web"), spiffe_id(east, "web").replace(cluster_id, substitute):
        assert west.is_refused(back, presenting(west, roots["east"], uri)), uri
    assert routed_names(west, "gateway") == [server_name(west, back.name, "west")]


@pytest.mark.safety
def test_disabling_peering_withdraws_trust_and_routes_until_it_is_enabled_again(agents, meshes, tmp_path):
    root = certificate(tmp_path, "east", *CA)
    east = meshes(wait_for_ca(start_server(agents, "east", connect=with_root(root))))
    west = meshes(wait_for_ca(start_server(agents, "west")))
    back = west.service()
    register_gateway(west, "gateway")
    export(west.agent, "east", back.name)
    peer(east.agent, west.agent)
    back.start()
    from_east = presenting(west, root, spiffe_id(east, "web"))
    client, server = west.dial_tls(back, from_east), back.accept()
    assert passes(client, server)

    def is_routed():
        return any(".external." in each for each in routed_names(west, "gateway"))

    wait_for(is_routed, what="the exported SNI")
    enabled = west.agent.command
    west.agent.kill()
    west.agent.command = [*enabled, "-hcl", "peering { enabled = false }"]
    west.agent.start()
    server.settimeout(3 * TIMEOUT)
    assert is_reset(server) and west.is_refused(back, from_east)
    wait_for(lambda: not is_routed(), what="the end of the route")

    west.agent.kill()
    west.agent.command = enabled
    west.agent.start()
    wait_for_state(west.agent, "east", "ACTIVE")
    wait_for(is_routed, what="the exported SNI")
    body = {"Target": back.name, "ClientCertURI": spiffe_id(east, "web")}
    wait_for(lambda: west.agent.request("POST", "/v1/agent/connect/authorize", body).json()["Authorized"], what="the trust")
