"""The built-in proxy behind `connect redirect-traffic`, in a network namespace that the test creates."""

import concurrent.futures
import contextlib
import json
import os
import socket
import subprocess
import threading

import pytest

from support.access import DENY, ROOT, made
from support.agent import BINARY, wait_for
from support.command import command
from support.envoy_mesh import Web, fetch, grpc_ports, xds_agent
from support.mesh_proxy import listens, read_to_end
from support.mesh_traffic import HOST, api, echoes, entry, greeting, intentions, served_by, wait_for_ca
from support.peering import export, peer, server
from support.ports import free_port
from support.transparent import PEER, POD, PROXY_UID, builtin, leads_to, linked_networks, path_with, serve_tls, unmeshed, virtual_ip

pytestmark = [pytest.mark.safety, pytest.mark.skipif(os.geteuid() != 0, reason="namespaces and other users need root")]

REACHABLE = {"addresses": {"http": f"{HOST} {PEER}", "dns": PEER}}
SECOND, NOWHERE = "10.9.0.3", "10.9.0.99"  # another address of the agent's host, and nobody's
STATUS_PORT = 9000


class Pod:
    """The service `front` and its sidecar, in a namespace of their own."""

    def __init__(self, network, mesh):
        self.network, self.mesh, self.path = network, mesh, path_with(mesh.folder / "bin", ["nft"])
        with network.entered():
            self.application = unmeshed(mesh, "front", Web, "0.0.0.0")

    def start(self, agent, token=ROOT, proxy=None, **fields):
        sidecar = {"Port": self.application.public, "Proxy": {"Mode": "transparent", **(proxy or {})}}
        service = {"Name": "front", "Address": POD, "Port": self.application.port, "Connect": {"SidecarService": sidecar}, **fields}
        api(agent, "PUT", "agent/service/register", service, token)
        self.redirect(agent, PROXY_UID)
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"{PEER}:{agent.port}", "CONSUL_HTTP_TOKEN": token}
        flags = ["-sidecar-for=front", "-transparent", "-access-log=stdout", f"-metrics-addr={HOST}:{STATUS_PORT}"]
        with open(BINARY, "rb") as program, open(self.mesh.folder / "front.log", "ab") as log:
            # By descriptor, since that user may not be able to reach the file.
            words = self.network.command("setpriv", f"--reuid={PROXY_UID}", f"/dev/fd/{program.fileno()}", "connect", "proxy", *flags)
            self.mesh.processes.append(subprocess.Popen(words, pass_fds=[program.fileno()], stdout=log, stderr=log, env=environment))
        wait_for(lambda: self.status("/ready")[0] == 200, seconds=30, what="the proxy")

    def redirect(self, agent, user):
        flags = [f"-netns={self.network.path}", f"-proxy-uid={user}", "-proxy-id=front-sidecar-proxy"]
        done = command(agent, "connect", "redirect-traffic", *flags, PATH=self.path, CONSUL_HTTP_TOKEN=ROOT)
        assert done.returncode == 0, done.stderr

    def status(self, path):
        with self.network.entered():
            return fetch(STATUS_PORT, path)

    def connect(self, address, port):
        with self.network.entered():
            return socket.create_connection((address, port), 20)

    def greeted(self, address, port, wrap=lambda connection: connection):
        with contextlib.suppress(OSError), wrap(self.connect(address, port)) as connection:
            return greeting(connection)
        return None

    def logs(self, text):
        wait_for(lambda: text in self.mesh.log_of(self.application), seconds=30, what=text)


@pytest.fixture
def pod(envoys):
    """The test itself runs in the namespace of the agent's host."""
    with linked_networks() as (own, host), host.entered():
        host.run("ip", "address", "add", f"{SECOND}/24", "dev", "eth0")
        yield Pod(own, envoys)


def mesh_destinations_only(agent):
    api(agent, "PUT", "config", {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}})


def sending(data):
    def send(connection):
        connection.sendall(data)
        return connection

    return send


def test_an_application_dials_a_virtual_name(pod, agents, envoys):
    agent = xds_agent(agents, config=DENY | REACHABLE, ports=grpc_ports(dns=53))
    token = made(agent, "token", ServiceIdentities=[{"ServiceName": "front"}])["SecretID"]
    api(agent, "PUT", "agent/token/dns", {"Token": token})
    db, cache, late = (builtin(envoys, agent, name, Address=PEER) for name in ("db", "cache", "late"))
    for name in ("db", "cache"):
        intentions(agent, name, {"front": "allow"})
    upstream = {"DestinationName": "cache", "LocalBindPort": 6379, "Config": {"limits": {"max_connections": 1}}}
    pod.start(agent, token, {"Upstreams": [upstream]})

    address = wait_for(lambda: pod.network.run("dig", f"@{PEER}", "+short", "db.virtual.consul").strip(), what="the name")
    leads_to(db, pod.greeted, address, 5432)
    findings = api(agent, "GET", "internal/ui/proxy-diagnosis/front-sidecar-proxy")
    assert "Every setting has an effect" in [each["Text"] for each in findings], findings
    assert pod.greeted(virtual_ip(agent, "late"), 80) is None
    pod.logs("no upstream has this virtual IP")
    intentions(agent, "late", {"front": "allow"})
    leads_to(late, pod.greeted, virtual_ip(agent, "late"), 80)
    api(agent, "PUT", "internal/service-virtual-ip", {"Service": "db", "ManualVIPs": [SECOND]})
    leads_to(db, pod.greeted, SECOND, 1)

    def held(*where):
        connection = pod.connect(*where)
        return connection if greeting(connection) else connection.close()

    leads_to(cache, pod.greeted, virtual_ip(agent, "cache"), 80)
    with wait_for(lambda: held(HOST, 6379)):
        assert pod.greeted(virtual_ip(agent, "cache"), 80) is None, "both ways count against one limit"
    with held(address, 80) as lasting:
        second = builtin(envoys, agent, "db", ID="db2", Address=PEER)
        leads_to(second, pod.greeted, address, 80)
        entry(agent, "service-defaults", "front", UpstreamConfig={"Overrides": [{"Name": "db", "Limits": {"MaxConnections": 1}}]})
        leads_to(None, pod.greeted, address, 80)
        assert echoes(lasting)
        intentions(agent, "db", {"front": "deny"})
        wait_for(lambda: not echoes(lasting), seconds=30, what="the end of a denied connection")


def test_passthrough_and_direct_addresses(pod, agents, envoys):
    agent = xds_agent(agents, config=REACHABLE)
    direct = builtin(envoys, agent, "direct", Address=SECOND, proxy={"TransparentProxy": {"DialedDirectly": True}})
    internet = unmeshed(envoys, "internet", host="0.0.0.0")
    pod.start(agent)
    address = virtual_ip(agent, "direct")
    leads_to(direct, pod.greeted, address, 80)
    leads_to(direct, pod.greeted, SECOND, direct.public)

    def check_routes():
        assert pod.greeted(address, 80) == pod.greeted(SECOND, direct.public) == "direct"
        assert pod.greeted(SECOND, internet.port) is None, "plaintext to an address of the mesh"
        assert pod.greeted(PEER, internet.port) == "internet"

    def check_until(done):
        while not done.wait(0.01):
            check_routes()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        traffic = pool.submit(check_until, done := threading.Event())
        try:
            agent.stop()
            agent.start()
            late = builtin(envoys, agent, "late", Address=PEER)
            leads_to(late, pod.greeted, virtual_ip(agent, "late"), 80)
        finally:
            done.set()
        traffic.result()

    with pod.connect(PEER, internet.port) as half:
        half.shutdown(socket.SHUT_WR)
        assert read_to_end(half) == b"internet\nend"
    assert pod.greeted(PEER, free_port()) is None
    assert pod.greeted(HOST, 15001) is None
    pod.logs("it was not redirected")

    with pod.connect(PEER, internet.port) as outside, pod.connect(address, 80) as inside:
        assert (greeting(outside), greeting(inside)) == ("internet", "direct")
        mesh_destinations_only(agent)
        wait_for(lambda: not echoes(outside), seconds=30, what="the end of the passthrough")
        assert echoes(inside) and pod.greeted(PEER, internet.port) is None
    pod.logs("it is outside the mesh, and MeshDestinationsOnly is set")


def test_rules_for_the_wrong_user_make_no_loop(pod, agents, envoys):
    agent = xds_agent(agents, config=REACHABLE)
    direct = builtin(envoys, agent, "direct", Address=SECOND, proxy={"TransparentProxy": {"DialedDirectly": True}})
    pod.start(agent)
    leads_to(direct, pod.greeted, SECOND, direct.public)
    pod.redirect(agent, PROXY_UID + 1)
    for address in (PEER, SECOND):
        assert pod.greeted(address, 81) is None
        pod.logs(f'"server_address":"{address}:81","outcome":"loop"')
        assert envoys.log_of(pod.application).count(f'"{address}:81"') <= 2


def test_an_imported_service(pod, agents, envoys):
    east, west = wait_for_ca(server(agents, "east", **REACHABLE)), wait_for_ca(server(agents, "west"))
    peer(east, west)
    gateway = {"Kind": "mesh-gateway", "Name": "far", "Address": PEER, "Port": 8443, "Proxy": {"Config": {"hosted": True}}}
    api(west, "PUT", "agent/service/register", gateway)
    far, near = builtin(envoys, west, "db", ID="far-db"), builtin(envoys, east, "db", Address=PEER)
    pod.start(east)
    export(west, "east", "db")
    [imported] = wait_for(lambda: api(east, "GET", "health/connect/db?peer=west"), seconds=30, what="the import")
    address = imported["Service"]["TaggedAddresses"]["consul-virtual"]["Address"]
    leads_to(far, pod.greeted, address, 80)
    leads_to(near, pod.greeted, virtual_ip(east, "db"), 80)
    with pod.connect(address, 80) as lasting:
        assert greeting(lasting) == far.id
        west.pause()  # so that only the caller's proxy can end it
        api(east, "DELETE", "peering/west")
        wait_for(lambda: not echoes(lasting), seconds=30, what="the end of the peer's connection")
    west.kill()


def test_destinations_behind_a_terminating_gateway(pod, agents, envoys, tmp_path):
    agent = xds_agent(agents, config=REACHABLE)
    queue, vault, shared, site = (unmeshed(envoys, name, host="0.0.0.0") for name in ("queue", "vault", "shared", "site"))
    rest, tls = unmeshed(envoys, "rest", Web, PEER), serve_tls(vault, tmp_path / "pki")
    for application, protocol, address in (
        (queue, "tcp", PEER),
        (rest, "http", PEER),
        (vault, "tcp", "localhost"),
        (shared, "tcp", "localhost"),
        (site, "http", "localhost"),
    ):
        entry(agent, "service-defaults", application.id, Protocol=protocol, Destination={"Addresses": [address], "Port": application.port})
    entry(agent, "terminating-gateway", "exit", Services=[{"Name": "*"}])
    envoys.gateway(agent, "terminating", "exit", Address=PEER)
    pod.start(agent)
    request = sending(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")

    with pod.connect(PEER, shared.port) as silent, sending(b"early\n")(pod.connect(PEER, shared.port)) as plain:
        assert [greeting(plain), greeting(plain)] == ["shared", "early"], "inspected bytes are passed on"
        leads_to(vault, pod.greeted, NOWHERE, vault.port, tls)
        assert pod.greeted(PEER, site.port, request) is None and site.hits == 0
        pod.logs("a destination on this port is matched by the Host header, which needs Envoy")
        assert greeting(silent) == "shared", "a server that speaks first is reached after the timeout"
    # From here on, what arrives has come through the gateway.
    mesh_destinations_only(agent)
    leads_to(None, pod.greeted, SECOND, queue.port)
    leads_to(queue, pod.greeted, PEER, queue.port)
    wait_for(lambda: pod.greeted(PEER, rest.port, request) == "HTTP/1.1 200 OK", seconds=30, what="HTTP to an IP address")


def test_health_checks_reach_only_their_path(pod, agents, envoys):
    agent = xds_agent(agents, f"-advertise={PEER}", "-bind=0.0.0.0", config=REACHABLE)
    port = pod.application.port
    paths = [
        {"Path": "/metrics", "LocalPathPort": port, "ListenerPort": 9001},
        {"Path": "/down", "LocalPathPort": 81, "ListenerPort": 9002},
        {"Path": "/grpc", "LocalPathPort": port, "ListenerPort": 9003, "Protocol": "http2"},
    ]
    pod.start(agent, proxy={"Expose": {"Checks": True, "Paths": paths}}, Check={"HTTP": f"http://{POD}:{port}/health", "Interval": "1s"})

    def check():
        return api(agent, "GET", "agent/checks")["service:front"]

    def responses(port, *paths, source=SECOND):
        with socket.create_connection((POD, port), 20, (source, 0)) as connection:
            connection.sendall("".join(f"GET {path} HTTP/1.1\r\nHost: front\r\n\r\n" for path in paths).encode())
            return read_to_end(connection)

    seen = []
    pod.application.RequestHandlerClass = type("Recorder", (Web,), {"status": lambda self: seen.append(self.path) or 200})
    wait_for(lambda: "/health" in seen and check()["Status"] == "passing", seconds=30, what="a check under redirection")
    assert responses(check()["ExposedPort"], "/admin", source=PEER).startswith(b"HTTP/1.1 404")
    assert responses(check()["ExposedPort"], "/health").startswith(b"HTTP/1.1 403")
    assert json.loads(responses(9001, "/metrics?a=1", "/admin").split(b"\r\n\r\n", 1)[1])["path"] == "/metrics?a=1"
    assert responses(9002, "/down").startswith(b"HTTP/1.1 503")
    with contextlib.suppress(ConnectionError):
        responses(port, "/admin")
    assert set(seen) == {"/health", "/metrics?a=1"}
    pod.logs('the path "/grpc" is not exposed: HTTP/2 and gRPC need Envoy')


def test_sidecars_that_share_a_namespace_take_no_redirected_traffic(pod, agents, envoys):
    agent = xds_agent(agents, config=REACHABLE)
    entry(agent, "proxy-defaults", "global", Mode="transparent")
    db = builtin(envoys, agent, "db")
    served_by(envoys.service(agent, "hosted", ["db"], hosted=True).to["db"], db)
    status = free_port()
    web = builtin(envoys, agent, "web", to=["db"], proxy={"Config": {"envoy_prometheus_bind_addr": f"{HOST}:{status}"}})
    served_by(web.to["db"], db)
    wait_for(lambda: fetch(status, "/ready")[0] == 200 and "connect proxy -transparent" in envoys.log_of(web), what="a warning")
    assert not listens(15001)

    pod.start(agent, proxy={"Mode": "", "TransparentProxy": {"OutboundListenerPort": 15002}})
    internet = unmeshed(envoys, "internet", host=PEER)
    assert pod.greeted(PEER, internet.port) == "internet"
    entry(agent, "proxy-defaults", "global", Mode="direct")
    wait_for(lambda: b"-transparent needs a sidecar whose Mode is transparent" in pod.status("/ready")[2], what="a refusal")
    assert pod.greeted(PEER, internet.port) is None
