"""One dead instance fails no caller, although its checks still pass."""

import concurrent.futures
import contextlib
import ctypes
import os
import socket
import ssl
import struct

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import agent as start_agent
from support.agent import wait_for
from support.envoy_mesh import grpc_ports, xds_agent
from support.mesh_proxy import HOST, TIMEOUT, is_reset, listens, passes, read_to_end, register_gateway, unique
from support.mesh_proxy import mesh as new_mesh
from support.mesh_traffic import Application, caller_of, intentions, spread
from support.ports import free_port

SO_ATTACH_FILTER = 26
MODES = ["none", "remote", "local"]  # through no, one and two gateways
DISCOVERY = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
REPLICATION = 'acl = "write" operator = "write" service_prefix "" { policy = "read" intentions = "read" }'


class restricted_mesh(new_mesh):
    """Each proxy is registered and runs with a token for its own service only. Callers are named "web"."""

    def __init__(self, agent, folder):
        super().__init__(agent, folder, ROOT)
        self.tokens = {}

    def put(self, path, body=None):
        if path != "/v1/agent/service/register":
            return super().put(path, body)
        service = body["Proxy"].get("DestinationServiceName")
        role = f'service "{service}" {{ policy = "write" }}' if service else 'mesh = "write"'
        rules = f'service "{body["Name"]}" {{ policy = "write" }} {role} {DISCOVERY}'
        token = self.tokens[body["ID"]] = token_for(self.agent, rules)["SecretID"]
        return wait_for(lambda: ask(self.agent, "PUT", path, token, body).status == 200, seconds=30, what="the registration")

    def proxy(self, *flags):
        return super().proxy(*flags, environment={"CONSUL_HTTP_TOKEN": self.tokens[flags[-1].removeprefix("-proxy-id=")]})

    def service(self, name=None, upstreams=(), **settings):
        return super().service(name or ("web" if upstreams else None), upstreams, **settings)


@pytest.fixture(scope="module")
def federation():
    with contextlib.ExitStack() as ends:

        def start(*flags, **more):
            return ends.enter_context(contextlib.closing(start_agent(*flags, **more)))

        ports, config = grpc_ports(), {"primary_datacenter": "dc1", **DENY}
        one = xds_agent(start, config=config, ports=ports)
        intentions(one, "*", {"web": "allow", "patient": "allow"})
        tokens = {"replication": token_for(one, REPLICATION)["SecretID"]}
        config["acl"] = {**DENY["acl"], "enable_token_replication": True, "tokens": tokens}
        two = xds_agent(start, "-datacenter=dc2", f"-retry-join-wan={HOST}:{ports['serf_wan']}", config=config)
        wait_for(lambda: len({each.get("/v1/connect/ca/roots").json()["TrustDomain"] for each in (one, two)}) == 1, seconds=60)
        wait_for(lambda: ask(two, "GET", "/v1/config/service-intentions/*", ROOT).status == 200, seconds=60)
        yield one, two


def mesh_of(agent, folder):
    with contextlib.closing(restricted_mesh(agent, folder)) as made:
        yield made
    print(*(proxy.log() for proxy in made.proxies), sep="\n")
    for id in made.get("/v1/agent/services"):
        made.put("/v1/agent/service/deregister/" + id)
    wait_for(lambda: list(made.get("/v1/catalog/services")) == ["consul"], what="an empty catalog")


@pytest.fixture
def near(federation, tmp_path):
    yield from mesh_of(federation[0], tmp_path)


@pytest.fixture
def far(federation, tmp_path):
    yield from mesh_of(federation[1], tmp_path)


def drop_packets(to):
    """Its kernel no longer responds, as if the host were gone."""
    return_zero = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))
    to.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(return_zero)))


def black_hole(mesh, port):
    drop_packets(mesh.keep(socket.create_server((HOST, port))))


def live(mesh, name=None):
    """An instance whose application says "live" and then echoes."""
    application = mesh.keep(Application("live"))
    mesh.resources.callback(application.shutdown)
    return mesh.service(name, LocalServicePort=application.port).start()


def down(mesh, name=None):
    """A sidecar without its application."""
    return mesh.service(name, LocalServicePort=free_port()).start()


def wait_for_endpoint(mesh, proxy_id, port):
    wait_for(lambda: f"'Port': {port}, 'Weight': 1, 'Healthy': True" in str(mesh.get("/v1/agent/connect/proxy/" + proxy_id)), seconds=30)


def path_to(back, near, mode, **config):
    """The upstream's port, and the proxies on the way, from the caller's on."""
    hops, port, next_port = [], free_port(), back.port
    for mesh in [back.mesh, near][: MODES.index(mode)]:
        id = unique("gateway")
        own_port = register_gateway(mesh, id)
        wait_for_endpoint(mesh, id, next_port)
        hops.insert(0, mesh.proxy("-gateway=mesh", "-proxy-id=" + id).ready())
        next_port = own_port
    front = near.service(upstreams=[upstream_to(back, port, mode, **config)])
    wait_for_endpoint(near, front.id, next_port)
    return port, [front.start().proxy, *hops]


def upstream_to(back, port, mode, **config):
    return {"DestinationName": back.name, "Datacenter": "dc2", "LocalBindPort": port, "MeshGateway": {"Mode": mode}, "Config": config}


def at_once(count, call):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return set(pool.map(lambda _: call(), range(count)))


def echo_of(port, data):
    with socket.create_connection((HOST, port), TIMEOUT) as client, concurrent.futures.ThreadPoolExecutor(1) as pool:
        received = pool.submit(read_to_end, client)
        client.sendall(data)
        client.shutdown(socket.SHUT_WR)
        return received.result()


@pytest.mark.parametrize("mode", MODES[1:])
def test_gateways_retry_within_the_timeout_of_the_caller(near, far, mode):
    back = live(far)
    black_hole(far, far.service(back.name).port)
    if mode == "local":
        black_hole(far, register_gateway(far, "dead"))
    port, (caller, *gateways) = path_to(back, near, mode)
    assert at_once(24, lambda: caller_of(port)) == {"live"}
    assert caller.metric("upstream_failed_attempts") == 0 and all(each.metric("gateway_failed_attempts") for each in gateways)


@pytest.mark.safety
def test_a_hurried_caller_ejects_nothing_at_a_gateway(near, far):
    back = live(far)
    black_hole(far, far.service(back.name).port)
    port, (_, gateway) = path_to(back, near, "remote", connect_timeout_ms=2000)
    assert spread(port, 6) == {"live": 6} and gateway.metric("gateway_failed_attempts") >= 3


def test_one_connection_probes_an_ejected_instance(near, far):
    back = live(far)
    silent = far.keep(socket.create_server((HOST, far.service(back.name).port)))
    silent.settimeout(TIMEOUT)
    port, (caller,) = path_to(back, near, "none", connect_timeout_ms=600_000, passive_health_check={"base_ejection_time": "1ms"})
    for _ in range(2):
        near.dial(port)
    silent.accept()[0].close()
    caller.wait_for_metric("upstream_connections", 2)
    silent.setblocking(False)
    far.keep(wait_for(lambda: near.dial(port) and silent.accept(), what="the probe")[0])
    assert spread(port, 6) == {"live": 6}


def test_a_central_passive_health_check_applies(near, far):
    back = live(far)
    down(far, back.name)
    name, port, check = "patient", free_port(), {"MaxFailures": 3, "BaseEjectionTime": "1h"}
    near.put("/v1/config", {"Kind": "service-defaults", "Name": name, "UpstreamConfig": {"Defaults": {"PassiveHealthCheck": check}}})
    front = near.service(name, [upstream_to(back, port, "none")]).start()
    assert spread(port, 20) == {"live": 20} and front.proxy.metric("upstream_failed_attempts") == 3


@pytest.mark.safety
@pytest.mark.parametrize("version", ["TLSv1_2", "TLSv1_3"])
def test_what_an_unreachable_application_missed_arrives_elsewhere_once(near, far, version):
    near.put("/v1/config", {"Kind": "mesh", "TLS": {"Outgoing": {"TLSMaxVersion": version}}})
    near.resources.callback(ask, near.agent, "DELETE", "/v1/config/mesh/mesh", ROOT)
    back = live(far)
    stopped, stalled = down(far, back.name), far.service(back.name, Config={"local_connect_timeout_ms": 50}).start()
    drop_packets(stalled.listener)
    port, (caller,) = path_to(back, near, "none", passive_health_check={"max_ejection_percent": 0})
    sizes = [0, 1, 10_000, 1 << 20] * 6
    for data in map(os.urandom, sorted(sizes)):
        assert echo_of(port, data) == b"live\n" + data + b"end"
    assert all(each.proxy.metric("inbound_handshakes", resumed="true") for each in (stopped, stalled))
    assert caller.metric("upstream_sent_bytes") == sum(sizes)
    caller.wait_for_metric("upstream_active", 0)


@pytest.mark.parametrize("mode", MODES)
def test_a_stopped_application_is_ejected(near, far, mode):
    back = live(far)
    stopped = down(far, back.name)
    port, _ = path_to(back, near, mode)
    assert at_once(60, lambda: caller_of(port)) == {"live"}
    assert 1 <= stopped.proxy.metric("inbound_connections") < 15


@pytest.mark.parametrize("mode", MODES)
def test_the_only_application_is_reached_as_soon_as_it_is_back(near, far, mode):
    back = down(far)
    port, _ = path_to(back, near, mode)
    with pytest.raises(ConnectionResetError):
        near.dial(port).recv(1)
    back.listener = far.keep(socket.create_server((HOST, back.settings["LocalServicePort"])))
    back.listener.settimeout(TIMEOUT)
    assert passes(near.dial(port), back.accept())


@pytest.mark.parametrize("mode", MODES[:2])
def test_a_stopped_application_fails_over(near, far, mode):
    back, spare = down(far), live(near)
    failover = {"*": {"Targets": [{"Service": spare.name, "Datacenter": "dc1"}]}}
    near.put("/v1/config", {"Kind": "service-resolver", "Name": back.name, "Failover": failover})
    port, _ = path_to(back, near, mode)
    assert echo_of(port, b"x") == b"live\nxend"


@pytest.mark.safety
def test_nothing_is_repeated_that_an_application_may_have_received(near):
    back, spare = near.service().start(), near.service().start()
    near.put("/v1/config", {"Kind": "service-resolver", "Name": back.name, "Failover": {"*": {"Service": spare.name}}})
    front = near.caller(back)
    for loses_sidecar in (False, True):
        client, server = near.connect(front, back)
        client.sendall(b"pay")
        assert server.recv(1) == b"p"
        (back.proxy.process.kill if loses_sidecar else server.close)()
        assert is_reset(client) and not spare.was_dialled()


def test_unacknowledged_data_ends_a_connection_but_a_slow_reader_does_not(near):
    back = near.service()
    front = near.caller(back, Config={"unacknowledged_timeout_ms": 1000})
    leaf, file = near.get("/v1/agent/connect/ca/leaf/" + back.name), near.folder / "leaf"
    file.write_text(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    back.listener = near.keep(context.wrap_socket(socket.create_server((HOST, back.port)), server_side=True))
    back.listener.settimeout(TIMEOUT)
    (writer, slow), (client, dead) = near.connect(front, back), near.connect(front, back)
    writer.settimeout(2)
    sent = 0
    with pytest.raises(TimeoutError):
        while True:
            sent += writer.send(bytes(1 << 20))
    drop_packets(dead)
    client.sendall(b"x")
    assert is_reset(client)
    writer.shutdown(socket.SHUT_WR)
    assert len(read_to_end(slow)) == sent


@pytest.mark.parametrize("role", ["sidecar", "gateway"])
def test_envoy_retries_a_connection_at_another_instance(near, far, envoys, role):
    back, port = live(far), free_port()
    black_hole(far, far.service(back.name).port)
    if role == "sidecar":
        front = near.service(upstreams=[upstream_to(back, port, "none", connect_timeout_ms=2000)])
        envoys.envoy(near.agent, role, "-proxy-id", front.id, token=near.tokens[front.id])
        awaited = front.port
    else:
        awaited = register_gateway(far, "envoy")
        envoys.envoy(far.agent, role, "-gateway=mesh", "-proxy-id=envoy", token=far.tokens["envoy"])
        near.service(upstreams=[upstream_to(back, port, "remote")]).start()
    wait_for(lambda: listens(awaited) and caller_of(port), seconds=60, what="Envoy")
    assert spread(port, 2) == {"live": 2} and envoys.stat(role, "upstream_cx_connect_timeout")
