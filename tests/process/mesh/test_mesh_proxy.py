"""`troupe connect proxy`: its flags, and what it does to single connections. Routing is in test_mesh_traffic.py."""

import concurrent.futures
import json
import os
import signal
import socket
import ssl
import stat
import struct
import subprocess
import time

import pytest

from support.agent import BINARY, wait_for
from support.agent import agent as start_agent
from support.certificates import CA, DAY, certificate
from support.failures import has_failed
from support.mesh_proxy import HOST, TIMEOUT, is_reset, listens, passes, read_to_end, unique
from support.mesh_proxy import mesh as new_mesh
from support.ports import free_port

ROOT_TOKEN = "11111111-2222-3333-4444-555555555555"


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    return certificate(tmp_path_factory.mktemp("pki"), "root", *CA)


@pytest.fixture(scope="module")
def shared_agent(root):
    ca = {"root_cert": root.file.read_text(), "private_key": root.key.read_text()}
    agent = start_agent(config={"connect": {"enabled": True, "ca_config": ca}})
    yield agent
    agent.close()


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


@pytest.fixture
def mesh(meshes, shared_agent):
    return meshes(shared_agent)


@pytest.fixture
def pair(mesh):
    back = mesh.service().start()
    return mesh.caller(back), back


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


def is_turned_away(mesh, port):
    try:
        return mesh.dial(port).recv(1) == b""
    except ConnectionResetError:
        return True


def service_uri(mesh, name):
    return f"spiffe://{mesh.get('/v1/connect/ca/roots')['TrustDomain']}/ns/default/dc/dc1/svc/{name}"


# -- the command line -----------------------------------------------------------------


@pytest.mark.parametrize(
    "flags, why",
    [
        ([], "-service or -proxy-id must be specified"),
        (["-service=a", "word"], 'unexpected argument "word"'),
        (["-service=a", "-upstream=db"], "Upstream value should be name:addr"),
        (["-service=a", "-upstream=db:70000"], "Upstream value should be name:addr"),
        (["-service=a", "-upstream=db.x:1"], "Upstream type must be"),
        (["-service=a", "-listen=:1"], "-service-addr must be specified with -listen"),
        (["-service=a", "-listen=1", "-service-addr=:1"], "-listen must be host:port"),
        (["-service=a", "-register"], "-register may only be specified with -service and -listen"),
        (["-service=a", "-metrics-addr=x"], "-metrics-addr must be host:port"),
        (["-service=a", "-log-level=loud"], "-log-level must be"),
        (["-service=a", "-drain-timeout=-1s"], "-drain-timeout must not be negative"),
        (["-service=a", "-access-log=missing/log"], "cannot open -access-log"),
        (["-service=a", "-token-file=missing"], "Error loading token file"),
        (["-sidecar-for=nobody"], "No sidecar proxy registered for nobody"),
        (["-proxy-id=nobody"], "404"),
    ],
)
def test_a_bad_start_names_its_cause(shared_agent, tmp_path, flags, why):
    command = [BINARY, "connect", "proxy", f"-http-addr={HOST}:{shared_agent.port}", *flags]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=TIMEOUT, check=False)
    assert done.returncode == 1 and why in done.stderr


def test_the_environment_names_the_proxy(mesh):
    back = mesh.service()
    found = mesh.proxy(environment={"CONNECT_SIDECAR_FOR": back.name}).ready()
    assert f"Proxy ID: {back.id}\n" in found.log() and listens(back.port)
    second = mesh.service(back.name)
    ambiguous = mesh.proxy("-sidecar-for=" + back.name)
    assert ambiguous.process.wait(TIMEOUT) == 1 and "More than one sidecar proxy" in ambiguous.log()
    logged = mesh.proxy("-log-json", "-pprof-addr=:1", environment={"CONNECT_PROXY_ID": second.id}).ready()
    assert listens(second.port)
    assert any("-pprof-addr has no effect" in json.loads(line)["@message"] for line in logged.log().splitlines())


def test_flags_alone_make_a_pair_and_register_one(mesh):
    name, public, upstream = unique("db"), free_port(), free_port()
    application = mesh.keep(socket.create_server((HOST, 0)))
    application.settimeout(TIMEOUT)
    local = f"-service-addr=localhost:{application.getsockname()[1]}"
    back = mesh.proxy("-service=" + name, f"-listen=:{public}", local, "-register", "-register-id=7").ready()
    wait_for(lambda: mesh.get(f"/v1/health/connect/{name}?passing"), what="the registration")
    assert mesh.get(f"/v1/agent/service/{name}-proxy-7")["Port"] == public
    mesh.proxy("-service=web", f"-upstream={name}:{upstream}").ready()
    assert passes(mesh.dial(upstream), mesh.keep(application.accept()[0]))
    back.process.terminate()
    wait_for(lambda: f"{name}-proxy-7" not in mesh.get("/v1/agent/services"), what="the deregistration")


# -- streams --------------------------------------------------------------------------


def test_each_direction_ends_on_its_own(mesh, pair):
    for first in (0, 1):
        ends = mesh.connect(*pair)
        one, other = ends[first], ends[1 - first]
        one.sendall(b"request")
        one.shutdown(socket.SHUT_WR)
        assert read_to_end(other) == b"request"
        other.sendall(b"response")
        other.close()
        assert read_to_end(one) == b"response"
    pair[0].proxy.wait_for_metric("upstream_active", 0)
    pair[1].proxy.wait_for_metric("inbound_active", 0)


def test_a_reset_arrives_as_a_reset_after_the_data(mesh, pair):
    for first in (0, 1):
        ends = mesh.connect(*pair)
        ends[first].sendall(b"last words")
        reset(ends[first])
        assert ends[1 - first].recv(100) == b"last words" and is_reset(ends[1 - first])


def test_a_stream_without_close_notify_is_no_clean_end(mesh):
    back, context = mesh.service().start(), mesh.tls_context("native")
    client = mesh.dial_tls(back, context)
    server = back.accept()
    assert passes(server, client) and passes(client, server)
    client.close()
    assert is_reset(server)


@pytest.mark.no_sanitizer("measures memory")
def test_a_slow_reader_holds_the_sender_back(mesh, pair):
    client, server = mesh.connect(*pair)
    before = [each.proxy.memory() for each in pair]
    block, sent = os.urandom(1 << 20), 0
    client.settimeout(0.5)
    with pytest.raises(TimeoutError):
        while sent < 256 << 20:
            sent += client.send(block[sent % len(block) :])
    assert all(each.proxy.memory() - start < 4 << 20 for each, start in zip(pair, before, strict=True))
    assert passes(server, client) and passes(*mesh.connect(*pair))
    client.shutdown(socket.SHUT_WR)
    assert read_to_end(server) == (block * (sent // len(block) + 1))[:sent]


def test_both_directions_carry_large_streams_at_once(mesh, pair):
    ends, data = mesh.connect(*pair), [os.urandom(16 << 20) for _ in range(2)]

    def send(index):
        ends[index].sendall(data[index])
        ends[index].shutdown(socket.SHUT_WR)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        sending = pool.map(send, (0, 1))
        assert list(pool.map(read_to_end, reversed(ends))) == data
        list(sending)


def test_unix_sockets_at_both_ends(mesh, tmp_path_factory):
    folder = tmp_path_factory.mktemp("unix")
    application = mesh.keep(socket.create_server(str(folder / "app"), family=socket.AF_UNIX))
    application.settimeout(TIMEOUT)
    socket.create_server(str(folder / "up"), family=socket.AF_UNIX).close()  # as a killed proxy leaves it
    back = mesh.service(LocalServicePort=0, LocalServiceSocketPath=str(folder / "app")).start()
    upstream = {"DestinationName": back.name, "LocalBindSocketPath": str(folder / "up"), "LocalBindSocketMode": "0640"}
    front = mesh.service(upstreams=[upstream]).start("-drain-timeout=0s")
    assert stat.S_IMODE((folder / "up").stat().st_mode) == 0o640
    client = mesh.keep(socket.socket(socket.AF_UNIX))
    client.settimeout(TIMEOUT)
    client.connect(str(folder / "up"))
    server = mesh.keep(application.accept()[0])
    assert passes(client, server) and passes(server, client)
    front.proxy.process.terminate()
    assert front.proxy.process.wait(TIMEOUT) == 0 and not (folder / "up").exists()


# -- handshakes and intentions --------------------------------------------------------


def test_bad_handshakes_affect_no_other_connection(mesh):
    back = mesh.service(Config={"handshake_timeout_ms": 1000}).start("-access-log=stdout")
    front = mesh.caller(back)
    mesh.dial(back.port).close()
    assert passes(*mesh.connect(front, back))
    assert "handshake" not in back.proxy.log(), "a TCP health check was logged"
    silent, slow, began = mesh.dial(back.port), mesh.dial(back.port), time.monotonic()
    slow.sendall(b"\x16\x03\x01")
    for _ in range(50):
        garbled = mesh.dial(back.port)
        garbled.sendall(b"GET / HTTP/1.1\r\n\r\n")
        assert is_reset(garbled)
    assert passes(*mesh.connect(front, back))
    assert is_reset(silent) and is_reset(slow)
    assert back.proxy.metric("inbound_failures", cause="handshake") == 50
    assert back.proxy.metric("inbound_failures", cause="handshake_timeout") == 1
    assert 1 <= back.proxy.log().count("TLS handshake with") <= time.monotonic() - began + 2


@pytest.mark.safety
def test_only_a_service_certificate_of_this_mesh_gets_in(mesh, root, tmp_path):
    back, uri = mesh.service().start(), service_uri(mesh, "web")
    domain = uri.split("/")[2]

    def named(*uris, issuer=root, **more):
        return issuer.issue("leaf", "subjectAltName=" + ",".join("URI:" + each for each in uris), **more)

    refused = {
        "none": None,
        "another CA": named(uri, issuer=certificate(tmp_path, "other", *CA)),
        "no URI": root.issue("leaf", "subjectAltName=DNS:web"),
        "two URIs": named(uri, service_uri(mesh, "other")),
        "an agent": named(f"spiffe://{domain}/agent/client/dc/dc1/id/n1"),
        "a server": named(f"spiffe://{domain}/agent/server/dc/dc1"),
        "another trust domain": named(uri.replace(domain, "other.consul")),
        "expired": named(uri, valid=(-DAY, -60)),
        "signed by a leaf": (lambda leaf: named(uri, issuer=leaf).followed_by(leaf))(named(uri)),
    }
    for name, each in refused.items():
        assert mesh.is_refused(back, mesh.tls_context(certificate=each)), name
    middle = root.issue("middle", *CA)
    client = mesh.dial_tls(back, mesh.tls_context(certificate=named(uri, issuer=middle).followed_by(middle)))
    assert passes(client, back.accept())


def resumable(mesh, back, context):
    """A session that has been resumed once."""
    session = None
    for is_second in (False, True):
        client = mesh.dial_tls(back, context, session)
        assert passes(back.accept(), client) and client.session_reused == is_second
        session = session or client.session
    return session


@pytest.mark.safety
@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_resumption_does_not_bypass_an_intention(mesh, version):
    back, context = mesh.service().start(), mesh.tls_context("web")
    context.maximum_version = version
    session = resumable(mesh, back, context)
    mesh.intentions(back, web="deny")
    back.proxy.wait_for_metric("inbound_active", 0)
    assert mesh.is_refused(back, context, session)
    assert back.proxy.metric("inbound_handshakes", resumed="true") == 2


@pytest.mark.safety
@pytest.mark.no_sanitizer("needs two handshakes within seconds")
def test_resumption_does_not_outlive_the_certificate(mesh, root):
    back = mesh.service().start()
    leaf = root.issue("leaf", "subjectAltName=URI:" + service_uri(mesh, "web"), valid=(-60, 6))
    context = mesh.tls_context(certificate=leaf)
    session = resumable(mesh, back, context)
    wait_for(lambda: time.time() > leaf.ends.timestamp() + 1, what="the expiry")
    assert mesh.is_refused(back, context, session)


@pytest.mark.safety
def test_it_resumes_only_with_its_own_kind(mesh, pair, root):
    """Go servers check intentions in a callback that a resumed handshake skips."""
    for _ in range(3):
        assert passes(*reversed(mesh.connect(*pair)))
    assert pair[0].proxy.metric("upstream_handshakes", resumed="true") == 2
    native, names = mesh.service(), []
    leaf = root.issue("leaf", "subjectAltName=URI:" + service_uri(mesh, native.name))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(leaf.file, leaf.key)
    context.sni_callback = lambda _connection, name, _context: names.append(name)
    listener, front = mesh.keep(socket.create_server((HOST, native.port))), mesh.caller(native)
    listener.settimeout(TIMEOUT)
    for _ in range(3):
        client = mesh.dial(front.upstream_port)
        server = mesh.keep(context.wrap_socket(listener.accept()[0], server_side=True))
        assert passes(server, client) and not server.session_reused
    assert names[0].startswith(native.name + ".default.dc1.internal.")


@pytest.mark.safety
def test_a_new_deny_closes_only_the_connections_that_it_forbids(mesh, pair):
    front, back = pair
    forbidden = mesh.connect(front, back)
    bystander = mesh.dial_tls(back, mesh.tls_context("bystander")), back.accept()
    mesh.intentions(back, **{front.name: "deny"})
    assert all(map(is_reset, forbidden)) and passes(*bystander)
    assert is_turned_away(mesh, front.upstream_port) and not back.was_dialled()
    assert back.proxy.metric("inbound_denied", source=front.name) == 2
    back.proxy.wait_for_log(f"the intention {front.name} => {back.name} denies it")
    front.proxy.wait_for_log("an intention may deny it")


@pytest.mark.safety
def test_an_l7_intention_denies(mesh):
    back = mesh.service()
    mesh.put("/v1/config", {"Kind": "service-defaults", "Name": back.name, "Protocol": "http"})
    source = {"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}
    mesh.put("/v1/config", {"Kind": "service-intentions", "Name": back.name, "Sources": [source]})
    assert mesh.is_refused(back.start(), mesh.tls_context("web"))
    back.proxy.wait_for_log("L7 rules, which need Envoy")


def test_audit_mode_reports_open_and_denied_connections(mesh, pair):
    front, back = pair
    mesh.intentions(back, stranger="deny")
    ends = mesh.connect(front, back)

    def observed():
        rows = mesh.get("/v1/connect/intentions/observed")
        return {(row["Source"], row["Allowed"], row["SourceDatacenter"]) for row in rows if row["Destination"] == back.name}

    assert observed() == set()
    back.register(Config={"audit_connections": True})
    wait_for(lambda: observed() == {(front.name, True, "dc1")}, what="the open connection")
    assert mesh.is_refused(back, mesh.tls_context("stranger"))
    wait_for(lambda: ("stranger", False, "dc1") in observed(), what="the denied connection")
    assert passes(*ends)


# -- limits, timeouts, retries --------------------------------------------------------


def test_both_connection_limits(mesh):
    back = mesh.service(Config={"max_inbound_connections": 2}).start()
    front = mesh.caller(back, upstream={"Config": {"limits": {"max_connections": 1}}})
    context = mesh.tls_context("native")
    mesh.dial(back.port)  # unauthenticated, so it takes no place
    first = mesh.connect(front, back)
    assert is_turned_away(mesh, front.upstream_port) and front.proxy.metric("upstream_failures", cause="limit") == 1
    assert passes(mesh.dial_tls(back, context), back.accept())
    assert mesh.is_refused(back, context) and back.proxy.metric("inbound_failures", cause="limit") == 1
    for end in first:
        end.close()
    front.proxy.wait_for_metric("upstream_active", 0)
    back.proxy.wait_for_metric("inbound_active", 1)
    assert passes(*mesh.connect(front, back))


def test_a_mistyped_limit_closes_the_listener_until_it_is_corrected(mesh):
    back = mesh.service().start()
    back.register(Config={"max_inbound_connections": "ten", "idle_timeout_ms": "5s"})
    back.proxy.wait_for_log("Config.idle_timeout_ms must be a whole number")
    status, why = back.proxy.get("/ready")
    assert status == 503 and "Config.max_inbound_connections must be" in why and not listens(back.port)
    back.register(Config={"max_inbound_connections": "10"})
    assert back.proxy.ready() and listens(back.port)


def test_the_idle_timeout_spares_a_connection_in_use(mesh):
    back = mesh.service(Config={"idle_timeout_ms": 1500}).start()
    front = mesh.caller(back)
    busy, idle = mesh.connect(front, back), mesh.connect(front, back)
    wait_for(lambda: passes(*busy) and back.proxy.metric("inbound_active") == 1, what="the timeout")
    assert all(map(is_reset, idle)) and passes(*busy)


def test_a_local_service_that_is_down_or_stalled(mesh):
    stalled = mesh.keep(socket.create_server((HOST, 0), backlog=0))
    mesh.dial(stalled.getsockname()[1])  # fills the backlog
    back = mesh.service(LocalServicePort=stalled.getsockname()[1], Config={"local_connect_timeout_ms": 100}).start("-access-log=stdout")
    context = mesh.tls_context("web")
    assert mesh.is_refused(back, context)
    back.proxy.wait_for_log('"outcome":"local_connect","detail":"timeout"')
    stalled.close()
    assert mesh.is_refused(back, context)
    back.proxy.wait_for_log('"outcome":"local_connect","detail":"connection refused"')


def test_failed_endpoints_are_retried_elsewhere_and_ejected(mesh):
    back = mesh.service().start()
    mesh.service(back.name)  # nothing listens
    mesh.keep(socket.create_server((HOST, mesh.service(back.name).port)))  # never answers the handshake
    impostor = mesh.service().start()
    stale = mesh.service(back.name)
    stale.port = impostor.port
    stale.register()
    wait_for(lambda: impostor.port in [row["Service"]["Port"] for row in mesh.get("/v1/health/connect/" + back.name)])
    front = mesh.caller(back, upstream={"Config": {"connect_timeout_ms": 1000}})
    for _ in range(12):
        assert passes(*mesh.connect(front, back))
    assert 3 <= front.proxy.metric("upstream_failed_attempts") <= 6 and front.proxy.metric("upstream_failures") == 0
    assert not impostor.was_dialled()


def test_a_target_that_cannot_be_reached_fails_over(mesh):
    dead, spare = mesh.service(), mesh.service().start()
    mesh.put("/v1/config", {"Kind": "service-resolver", "Name": dead.name, "Failover": {"*": {"Service": spare.name}}})
    assert passes(*mesh.connect(mesh.caller(dead), spare))


def test_it_outlasts_its_descriptor_limit(mesh):
    back = mesh.service().start(under=["prlimit", "--nofile=100"])
    context = mesh.tls_context("web")
    for _ in range(150):
        mesh.dial(back.port)
    ends = []
    with pytest.raises(OSError):
        for _ in range(100):
            ends.append((mesh.dial_tls(back, context), back.accept()))
    assert len(ends) == 26 and all(passes(*each) for each in ends)
    back.proxy.wait_for_log("the open file limit allows only 26 connections")
    reset(ends[0][1])
    back.proxy.wait_for_metric("inbound_active", 25)
    assert passes(mesh.dial_tls(back, context), back.accept())


# -- operation ------------------------------------------------------------------------


def test_listeners_follow_the_registration_and_retry_a_bind(mesh, pair):
    front, back = pair
    ends, before = mesh.connect(front, back), front.upstream_port
    front.upstream_port = free_port()
    with socket.create_server((HOST, front.upstream_port)):
        front.register(Upstreams=[{"DestinationName": back.name, "LocalBindPort": front.upstream_port}])
        front.proxy.wait_for_log("address already in use; retrying")
        assert front.proxy.get("/ready")[0] == 503 and not listens(before)
    front.proxy.ready()
    assert passes(*mesh.connect(front, back)) and passes(*ends)


@pytest.mark.parametrize("ending", ["closed", "timeout", "second signal"])
def test_sigterm_drains(mesh, ending):
    back = mesh.service().start("-drain-timeout=" + ("100ms" if ending == "timeout" else "1h"))
    ends = mesh.connect(mesh.caller(back), back)
    back.proxy.process.terminate()
    wait_for(lambda: not listens(back.port), what="the listener to close")
    if ending != "timeout":
        assert passes(*ends) and back.proxy.get("/ready") == (503, "draining\n")
    if ending == "closed":
        for end in ends:
            end.close()
    if ending == "second signal":
        back.proxy.process.send_signal(signal.SIGINT)
    assert back.proxy.process.wait(TIMEOUT) == 0
    assert ending == "closed" or all(map(is_reset, ends))


def test_a_stopping_application_can_still_call_its_upstreams(mesh):
    back = mesh.service().start()
    front = mesh.caller(back, "-drain-timeout=1h")
    request = mesh.dial_tls(front, mesh.tls_context("web")), front.accept()
    front.proxy.process.terminate()
    wait_for(lambda: not listens(front.port), what="the public listener to close")
    front.register(Config={"idle_timeout_ms": "soon"})
    front.proxy.wait_for_log("idle_timeout_ms must be")
    call = mesh.connect(front, back)
    assert passes(*call) and not listens(front.port) and front.proxy.get("/ready") == (503, "draining\n")
    for end in request + call:
        end.close()
    assert front.proxy.process.wait(TIMEOUT) == 0


def test_a_service_without_a_port_has_a_healthy_sidecar(mesh):
    back, name, public, upstream = mesh.service().start(), unique("job"), free_port(), free_port()
    sidecar = {"Port": public, "Proxy": {"Upstreams": [{"DestinationName": back.name, "LocalBindPort": upstream}]}}
    mesh.put("/v1/agent/service/register", {"Name": name, "Connect": {"SidecarService": sidecar}})
    proxy = mesh.proxy("-sidecar-for=" + name).ready()
    assert passes(mesh.dial(upstream), back.accept())
    mesh.keep(mesh.tls_context("web").wrap_socket(mesh.dial(public)))
    proxy.wait_for_log("the service has no port")
    wait_for(lambda: mesh.get(f"/v1/health/connect/{name}?passing"), seconds=30, what="its checks")


def test_metrics_and_the_access_log_describe_a_connection(mesh, tmp_path):
    file, port = tmp_path / "access.log", free_port()
    logs = {"Enabled": True, "Type": "file", "Path": str(file)}
    back = mesh.service(AccessLogs=logs, Config={"envoy_prometheus_bind_addr": f"{HOST}:{port}"}).start(metrics_port=port)
    front = mesh.caller(back)

    def exchange():
        client, server = mesh.connect(front, back)
        client.sendall(b"12345")
        client.shutdown(socket.SHUT_WR)
        assert read_to_end(server) == b"12345"
        server.sendall(b"123")
        server.close()
        return json.loads(wait_for(file.read_text, what="an access log line"))

    line = exchange()
    wanted = {"service": back.name, "source": front.name, "direction": "inbound", "outcome": "closed", "received_bytes": 5, "sent_bytes": 3}
    assert {key: line[key] for key in wanted} == wanted
    for name, inbound, outbound in [("connections", 1, 1), ("received_bytes", 5, 3), ("sent_bytes", 3, 5), ("active", 0, 0)]:
        back.proxy.wait_for_metric("inbound_" + name, inbound, service=back.name, source=front.name, proxy=back.id)
        front.proxy.wait_for_metric("upstream_" + name, outbound, service=front.name, upstream=back.name)
    assert abs(back.proxy.metric("certificate_expiry_seconds") - time.time() - 3 * DAY) < 3600
    assert back.proxy.get("/other")[0] == 404
    file.rename(tmp_path / "rotated.log")
    assert exchange()["outcome"] == "closed"


def test_a_blocked_access_log_does_not_stall_traffic(mesh, tmp_path):
    os.mkfifo(tmp_path / "unread")
    back = mesh.service().start(f"-access-log={tmp_path / 'unread'}")
    front = mesh.caller(back)
    for _ in range(3):
        ends = mesh.connect(front, back)
        assert passes(*ends)
        reset(ends[0])
        back.proxy.wait_for_metric("inbound_active", 0)
    back.proxy.process.terminate()
    assert back.proxy.process.wait(TIMEOUT) == 0


def test_it_serves_without_its_agent_and_may_start_before_it(meshes, agents):
    mesh = meshes(agents())
    back = mesh.service().start()
    front, late = mesh.caller(back), mesh.service()
    mesh.agent.kill()
    back.proxy.wait_for_metric("config_current", 0)
    waiting = mesh.proxy("-sidecar-for=" + late.name)
    waiting.wait_for_log("failed to get the configuration")
    assert waiting.get("/ready")[0] == 503 and passes(*mesh.connect(front, back))
    assert back.proxy.log().count("failed to get the configuration") == 1
    mesh.agent.start()
    back.proxy.wait_for_metric("config_current", 1)
    assert waiting.ready() and listens(late.port)


@pytest.mark.safety
def test_a_revoked_token_suspends_it_until_the_file_has_another(meshes, agents, tmp_path):
    tokens = {"initial_management": ROOT_TOKEN, "agent": ROOT_TOKEN}
    mesh = meshes(agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": tokens}}), ROOT_TOKEN)
    mesh.get("/v1/acl/token/self")
    back, file = mesh.service(), tmp_path / "token"

    def write_token(name):
        token = mesh.put("/v1/acl/token", {"ServiceIdentities": [{"ServiceName": name}]}).json()
        (tmp_path / "next").write_text(token["SecretID"])
        (tmp_path / "next").rename(file)
        return token

    write_token("other")
    refused = mesh.proxy("-proxy-id=" + back.id, f"-token-file={file}")
    assert refused.process.wait(TIMEOUT) == 1 and "403" in refused.log()
    token = write_token(back.name)
    back.start(f"-token-file={file}")
    assert mesh.agent.request("DELETE", "/v1/acl/token/" + token["AccessorID"], headers=mesh.headers).status == 200
    back.proxy.wait_for_log("refusing new connections")
    assert not listens(back.port) and back.proxy.metric("config_current") == 0
    write_token(back.name)
    assert back.proxy.ready() and listens(back.port)
    assert token["SecretID"] not in back.proxy.log() and "PRIVATE KEY" not in back.proxy.log()
