"""With Envoy, a dead instance whose checks still pass fails no HTTP request, and none is delivered twice."""

import collections
import concurrent.futures
import socket
import ssl
import urllib.request

import grpc

from process.mesh.test_mesh_failures import drop_packets
from process.xds.test_envoy_intentions import own_token
from process.xds.test_mesh_gateways import identity_token
from support.agent import wait_for
from support.api_gateway import PARENTS, http_listener, http_mesh, rule, start_gateway
from support.envoy_mesh import Web, answered_with, call, reaches
from support.mesh_traffic import HOST, entry, intentions, set_health
from support.ports import free_port
from support.xds_client import in_sync

MARK = "x-troupe-undelivered"


class Failing(Web):
    """Receives the request, and then closes the connection or responds with 503 and the mark that it was given."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path not in ("/close", "/relay"):
            return self.do_GET()
        self.server.hits += 1
        self.close_connection = True
        if self.path == "/relay":
            self.wfile.write(f"HTTP/1.1 503 No\r\n{MARK}: {self.headers['mark']}\r\nConnection: close\r\n\r\n".encode())


def stop(application):
    application.shutdown()
    application.server_close()


def statuses(port, path="/", **headers):
    """Of more concurrent requests than Envoy retries by default."""
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        return collections.Counter(pool.map(lambda _: call(port, path, "POST", headers).status, range(64)))


def test_a_request_is_retried_only_if_no_application_has_received_it(agents, envoys):
    agent, edge = http_mesh(agents), free_port()
    intentions(agent, "back", {"front": "allow", "plain": "allow"})
    token = own_token(agent, "back")
    live, dead = (envoys.web(agent, "back", ID=name, handler=Failing, token=token) for name in ("live", "dead"))
    stop(dead)
    policies = {"/own": {"RetryOnStatusCodes": [429]}, "/connect": {"RetryOnConnectFailure": True}}
    routes = [{"Match": {"HTTP": {"PathExact": path}}, "Destination": each} for path, each in policies.items()]
    entry(agent, "service-router", "back", Routes=routes)
    entry(agent, "api-gateway", "edge", Listeners=[http_listener(edge)])
    entry(agent, "http-route", "all", Parents=PARENTS, Rules=[rule("/", "back")])
    start_gateway(agent, envoys)
    front = envoys.service(agent, "front", ["back"], identity_token(agent, "front")).to["back"]
    plain = envoys.service(agent, "plain", ["back"], hosted=True).to["back"]
    mark = wait_for(lambda: call(plain).headers.get(MARK), seconds=30, what="the dead instance's response to another caller")

    for port in (front, edge):
        reaches(port, live)
        answered_with(503, port, "/own")
        assert not any(MARK in call(port, "/own").headers for _ in range(4))
        assert {call(port, "/connect").status for _ in range(4)} == {200}
        for path, status in (("/", 200), ("/relay", 503), ("/close", 503)):
            live.hits = 0
            assert statuses(port, path, mark=mark) == {status: 64}
            assert live.hits == 64, path

    dead.proxy.kill()
    wait_for(lambda: envoys.stat("front", r"back\..*connect_fail") or not call(front, "/own"), seconds=30, what="a refused connection")
    assert statuses(front) == {200: 64}
    set_health(agent, dead, "fail")
    wait_for(lambda: envoys.stat("front", r"back\..*membership_healthy") == 1, seconds=30, what="the failed check")
    with urllib.request.urlopen(f"http://{HOST}:{front}", bytes(8 << 20), 20) as upload:  # more than the retry buffer
        assert upload.status == 200


def test_a_grpc_call_is_retried_and_may_exceed_the_retry_buffer(agents, envoys):
    methods = {"Echo": grpc.stream_unary_rpc_method_handler(lambda requests, _: b"".join(requests))}
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("test.Api", methods)])
    agent, ports = http_mesh(agents), {"live": server.add_insecure_port(f"{HOST}:0"), "dead": free_port()}
    server.start()
    entry(agent, "service-defaults", "back", Protocol="grpc")
    intentions(agent, "back", {"front": "allow"})
    token = own_token(agent, "back")
    _, dead = (envoys.service(agent, "back", ID=name, token=token, proxy={"LocalServicePort": port}) for name, port in ports.items())
    port = envoys.service(agent, "front", ["back"], identity_token(agent, "front")).to["back"]
    wait_for(lambda: all("LIVE" in envoys.admin(name, "/ready") for name in envoys.admin_ports), seconds=60, what="the proxies")
    wait_for(lambda: envoys.stat("front", r"back\..*membership_healthy") == 2, seconds=30, what="both instances")
    with grpc.insecure_channel(f"{HOST}:{port}") as channel:
        echo = channel.stream_unary("/test.Api/Echo")
        assert {echo(iter([b"a"]), 20, wait_for_ready=True) for _ in range(8)} == {b"a"}
        assert envoys.stat("dead", "local_app.upstream_cx_connect_fail") > 0
        set_health(agent, dead, "fail")
        wait_for(lambda: envoys.stat("front", r"back\..*membership_healthy") == 1, seconds=30, what="the failed check")
        assert len(echo(iter([bytes(4096)] * 768), 20)) == 3 << 20
    assert '"int_value": "30000"' in envoys.admin("front", "/config_dump?resource=dynamic_active_clusters")
    server.stop(0)


def test_unacknowledged_data_ends_a_connection(agents, envoys):
    agent = http_mesh(agents)
    entry(agent, "service-defaults", "back", Protocol="tcp")
    back, settings = envoys.service(agent, "back", start=False), {"Config": {"unacknowledged_timeout_ms": 500}}
    port = envoys.service(agent, "front", ["back"], identity_token(agent, "front"), proxy=settings).to["back"]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(envoys.identity(agent, "back"))
    wait_for(lambda: f":{back.public}::health_flags::healthy" in envoys.admin("front", "/clusters"), seconds=30, what="the instance")
    wait_for(lambda: "LIVE" in envoys.admin("front", "/ready"), seconds=30, what="the listener")
    in_sync(agent, "front-sidecar-proxy")
    with context.wrap_socket(socket.create_server((HOST, back.public)), server_side=True) as sidecar:
        sidecar.settimeout(20)
        with socket.create_connection((HOST, port), 20) as client, sidecar.accept()[0] as accepted:
            accepted.sendall(b"x")
            assert client.recv(1) == b"x"
            drop_packets(accepted)
            client.sendall(b"x")
            assert client.recv(1) == b""
