"""The gRPC listeners: configuration, TLS, the protocol and its limits. tests/clients/go tests the services behind them."""

import contextlib
import json
import pathlib
import re
import resource
import select
import socket
import ssl
import stat
import struct
import subprocess

import grpc
import pytest

from support import http2_client as h2
from support.agent import BINARY, agent, has_logged, wait_for
from support.certificates import CA, certificate
from support.http2_client import Http2Client, frame, request, request_headers
from support.limits import counting, reached
from support.ports import free_port, ready_sockets
from support.sanitizers import TIMEOUT_FACTOR

FEATURES = "/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures"
WATCH_ROOTS = "/hashicorp.consul.connectca.ConnectCAService/WatchRoots"
LOCAL = "subjectAltName=DNS:server.dc1.consul,IP:127.0.0.1"
DIRECT = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]


def settings(ports, **more):
    """A port of None is left to its default."""
    ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, **{name: free_port() for name in ("http", "server", "serf_lan", "serf_wan")}, **ports}
    config = {"ports": {name: port for name, port in ports.items() if port is not None}, **more}
    return {"port": ports["http"], "config": {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}, **config}}


def wait_for_ca(node):
    wait_for(lambda: node.get("/v1/connect/ca/roots").json()["Roots"], what="the CA")
    return node


def call(target, credentials=None, body=b""):
    channel = grpc.secure_channel(target, credentials, DIRECT) if credentials else grpc.insecure_channel(target, DIRECT)
    with channel:
        try:
            return channel.unary_unary(FEATURES)(body, timeout=30) and "OK"
        except grpc.RpcError as error:
            return error.code().name


def credentials(root, client=None):
    own = (client.key.read_bytes(), client.file.read_bytes()) if client else ()
    return grpc.ssl_channel_credentials(root.file.read_bytes(), *own)


def gauge(node, name):
    return float(re.search(rf"^consul_grpc_server_{name} (\S+)$", node.get("/v1/agent/metrics?format=prometheus").text, re.M)[1])


def validate(folder, **config):
    (folder / "agent.json").write_text(json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": "/nowhere", **config}))
    return subprocess.run([BINARY, "validate", folder / "agent.json"], capture_output=True, text=True, check=False, timeout=60)


@pytest.fixture
def root(tmp_path):
    (tmp_path / "pki").mkdir()
    return certificate(tmp_path / "pki", "root", *CA)


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(agent(**settings({"grpc": free_port()}))) as started:
        yield wait_for_ca(started)


def test_listeners_are_reported_and_stop_gracefully(agents, root, tmp_path):
    plain, secure, path = free_port(), free_port(), tmp_path / "grpc.sock"
    addresses, tls = {"grpc": f"127.0.0.1 unix://{path}"}, {"defaults": root.issue("leaf", LOCAL).settings(root)}
    node = wait_for_ca(agents(**settings({"grpc": plain, "grpc_tls": secure}, addresses=addresses, tls=tls, unix_sockets={"mode": "0640"})))
    assert [call(f"127.0.0.1:{plain}"), call(f"unix://{path}"), call(f"127.0.0.1:{secure}", credentials(root))] == ["OK"] * 3
    assert call(f"127.0.0.1:{secure}") == "UNAVAILABLE"
    assert stat.S_IMODE(path.stat().st_mode) == 0o640
    assert has_logged(node, f"gRPC: {plain}, gRPC-TLS: {secure},")

    shown = node.get("/v1/agent/self").json()
    assert (shown["xDS"]["Port"], shown["xDS"]["Ports"]) == (secure, {"Plaintext": plain, "TLS": secure})
    assert shown["xDS"]["SupportedProxies"]["envoy"][0] == "1.40.2"
    expected = {"GRPCPort": plain, "GRPCAddrs": [f"tcp://127.0.0.1:{plain}", f"unix://{path}"], "GRPCTLSPort": secure}
    assert shown["DebugConfig"].items() >= {**expected, "GRPCTLSAddrs": [f"tcp://127.0.0.1:{secure}"], "ConnectEnabled": True}.items()
    assert shown["Member"]["Tags"].items() >= {"grpc_port": str(plain), "grpc_tls_port": str(secure)}.items()

    with Http2Client(plain) as client:
        client.send(request(1, WATCH_ROOTS))
        client.next(h2.DATA)
        assert node.stop() == 1  # a server does not leave on SIGTERM
        last = list(client.frames())
    assert [each.payload[4:] for each in last if each.kind == h2.GOAWAY] == [bytes(4)]
    assert [h2.decode_headers(each.payload)["grpc-status"] for each in last if each.kind == h2.HEADERS] == ["14"]
    assert not path.exists()


def test_mutual_tls_and_reload(agents, root, tmp_path):
    port, other = free_port(), certificate(root.folder.parent, "other", *CA)
    own, target = root.issue("leaf", LOCAL), f"127.0.0.1:{port}"
    tls = {"defaults": {"ca_file": str(root.file)}, "grpc": {**own.settings(root), "verify_incoming": True}}
    node = wait_for_ca(agents(**settings({"grpc_tls": port}, tls=tls, auto_reload_config=True)))
    client = root.issue("client")
    assert [call(target, credentials(root, each)) for each in (client, None, other.issue("stranger"))] == [
        "OK",
        "UNAVAILABLE",
        "UNAVAILABLE",
    ]

    # Envoy offers no ALPN protocol with Consul's bootstrap.
    context = ssl.create_default_context(cafile=root.file)
    context.load_cert_chain(client.file, client.key)
    with Http2Client(port, tls=context) as earlier:
        renewed = other.issue("leaf", LOCAL, key=own)
        own.file.write_text(renewed.file.read_text())
        wait_for(lambda: call(target, credentials(other, client)) == "OK", seconds=30, every=0.2, what="the new certificate")
        earlier.send(request(1, FEATURES))
        assert earlier.trailers()["grpc-status"] == "0"

    file = node.home / "agent.json"
    file.write_text(file.read_text().replace('"verify_incoming": true', '"verify_incoming": false'))
    assert node.put("/v1/agent/reload").status == 200
    assert call(target, credentials(other)) == "OK"
    own.file.write_text("damaged")
    assert node.put("/v1/agent/reload").status == 500
    assert call(target, credentials(other)) == "OK"


def test_a_client_enrolls_at_a_bracketed_join_address_without_a_port(agents, root):
    tls = {"defaults": {**root.issue("leaf", LOCAL).settings(root), "verify_outgoing": True}}
    server = wait_for_ca(agents("-bind=::1", **settings({}, tls=tls, auto_encrypt={"allow_tls": True})))
    more = {"tls": {"defaults": {"ca_file": str(root.file)}}, "auto_encrypt": {"tls": True}, "retry_join": ["[::1]"]}
    client = agents("-node=n2", "-bind=::1", server=False, wait=False, **settings({"server": server.ports["server"]}, **more))
    wait_for(lambda: client.get("/v1/agent/self").status == 200, 30, what="the start, which follows the enrollment")


def test_a_client_agent_presents_its_enrolled_certificate(agents, root):
    tls = {"defaults": {**root.issue("leaf", LOCAL).settings(root), "verify_outgoing": True}}
    server = wait_for_ca(agents(**settings({}, tls=tls, auto_encrypt={"allow_tls": True})))
    port, join = free_port(), [f"127.0.0.1:{server.ports['serf_lan']}"]
    more = {"tls": {"defaults": {"ca_file": str(root.file)}}, "auto_encrypt": {"tls": True}, "retry_join": join}
    agents("-node=n2", server=False, **settings({"grpc_tls": port, "server": server.ports["server"]}, **more))
    mesh_ca = server.get("/v1/connect/ca/roots").json()["Roots"][0]["RootCert"].encode()
    # Only servers have this method.
    wait_for(lambda: call(f"127.0.0.1:{port}", grpc.ssl_channel_credentials(mesh_ca)) == "UNIMPLEMENTED", what="the certificate")


def test_validate_explains_listeners_that_stay_closed_or_cannot_open(root, tmp_path):
    own = root.issue("leaf", LOCAL).settings(root)
    without_ca = {"cert_file": own["cert_file"], "key_file": own["key_file"], "verify_incoming": True}
    enrolled = {"auto_encrypt": {"tls": True}, "server": False, "ca_file": own["ca_file"]}
    for config, code, text in [
        ({}, 0, ""),
        ({"ports": {"grpc": 8502, "grpc_tls": -1}, "tls": {"defaults": own}}, 0, ""),
        ({"ports": {"grpc": 8502}, "tls": {"defaults": own}}, 0, "ports.grpc: not listening: gRPC has a certificate"),
        ({"ports": {"grpc_tls": 8503}}, 0, ""),
        ({"ports": {"grpc_tls": 8500}}, 0, "ports.grpc_tls: not listening: ports.grpc_tls (127.0.0.1:8500) conflicts"),
        ({"ports": {"grpc_tls": 8503}, "peering": {"enabled": False}}, 0, "ports.grpc_tls: not listening: TLS needs cert_file"),
        ({"ports": {"https": 8503}, "tls": {"defaults": own}}, 0, "conflicts with ports.https"),
        ({"tls": {"grpc": without_ca}}, 0, "not listening: verify_incoming needs a CA"),
        ({"tls": {"grpc": {**own, "key_file": str(root.key)}}}, 0, "ports.grpc_tls: not listening"),
        ({"ports": {"grpc_tls": 8503}, **enrolled}, 0, ""),
        ({"ports": {"grpc_tls": 8503}, "tls": {"grpc": {"use_auto_cert": False}}, **enrolled}, 0, "not listening: TLS needs cert_file"),
        ({"ports": {"grpc": 8502}, "tls": {"grpc": {"use_auto_cert": True}}, **enrolled}, 0, "gRPC has a certificate"),
        ({"performance": {"grpc_keepalive_interval": "10ms"}}, 0, "must be between 1s"),
        ({"ports": {"expose_min_port": 9, "expose_max_port": 8}}, 0, "are not a range of ports"),
        ({"ports": {"grpc_tls": 8503}, "tls": {"grpc": without_ca}}, 0, "not listening: verify_incoming needs a CA"),
        ({"ports": {"grpc_tls": 8503}, "tls": {"grpc": {**own, "key_file": str(root.key)}}}, 0, "key_file"),
        ({"ports": {"grpc": 8500}}, 0, "not listening: ports.grpc (127.0.0.1:8500) conflicts with ports.http"),
        ({"ports": {"grpc": 8502}, "addresses": {"grpc": "unix:///a", "http": "unix:///a"}}, 0, "conflicts with ports.http (unix:///a)"),
    ]:
        done = validate(tmp_path, **config)
        assert done.returncode == code and (text in done.stderr if text else "grpc" not in done.stderr), (config, done.stderr)


def test_the_default_port_is_optional_and_no_way_around_client_certificates(agents, root):
    address = f"127.85.3.{free_port() % 250 + 1}"  # port 8503 of 127.0.0.1 is not this test's
    more = {"tls": {"defaults": root.issue("leaf", f"subjectAltName=IP:{address}").settings(root), "https": {"verify_incoming": True}}}
    first, second = (agents(**settings({"grpc_tls": None}, addresses={"grpc_tls": address}, **more)) for _ in range(2))
    assert [call(f"{address}:8503", credentials(root, each)) for each in (root.issue("client"), None)] == ["OK", "UNAVAILABLE"]
    assert first.get("/v1/agent/self").json()["Member"]["Tags"]["grpc_tls_port"] == "8503"
    assert has_logged(second, "ports.grpc_tls: not listening")
    shown = second.get("/v1/agent/self").json()
    assert "xDS" not in shown and "grpc_tls_port" not in shown["Member"]["Tags"] and shown["DebugConfig"]["GRPCTLSPort"] == -1
    assert second.put("/v1/agent/reload").status == 200

    named = agents(**settings({"grpc_tls": 8503}, addresses={"grpc_tls": address}, **more))
    assert has_logged(named, f"ports.grpc_tls: not listening: cannot listen on {address}:8503")


def test_malformed_calls_get_a_status(node):
    empty = h2.message()
    cases = [
        (FEATURES, {"content-type": "application/grpc+proto", "grpc-timeout": "99999999H"}, empty, {"grpc-status": "0"}),
        ("/a%b/Ü", {}, empty, {"grpc-status": "12", "grpc-message": "unknown method /a%25b/%C3%9C"}),
        (FEATURES, {"content-type": "application/json"}, empty, {":status": "415", "grpc-status": "3"}),
        (FEATURES, {":method": "PUT"}, empty, {":status": "405"}),
        (FEATURES, {"grpc-encoding": "gzip"}, empty, {"grpc-status": "12", "grpc-accept-encoding": "identity"}),
        (FEATURES, {}, h2.message(flag=1), {"grpc-message": "compressed messages are not supported"}),
        (FEATURES, {"grpc-timeout": "1x"}, empty, {"grpc-status": "13"}),
        (WATCH_ROOTS, {"grpc-timeout": "50m"}, empty, {"grpc-status": "4"}),
        (FEATURES, {}, empty * 2, {"grpc-message": "this method takes one request message"}),
        (FEATURES, {}, b"", {"grpc-message": "the request has no message"}),
        (FEATURES, {}, empty[:3], {"grpc-message": "the request ends inside a message"}),
        (FEATURES, {}, h2.message(b"\xff"), {"grpc-message": "cannot parse the request message"}),
    ]
    with Http2Client(node.ports["grpc"]) as client:
        for number, (path, headers, data, expected) in enumerate(cases):
            client.send(request(2 * number + 1, path, headers, data))
            assert client.trailers().items() >= expected.items()
        client.send(request(101, FEATURES, {"x-consul-token": "a\x01b"}))
        assert next(each for each in client.frames() if each.stream == 101).kind == h2.RST_STREAM


def test_responses_wait_for_the_flow_control_window(node):
    with Http2Client(node.ports["grpc"], settings=struct.pack(">HI", 4, 7)) as client:
        client.send(request(1, WATCH_ROOTS))
        first = client.next(h2.DATA).payload
        assert len(first) == 7
        client.send(frame(h2.WINDOW_UPDATE, 0, 1, (60000).to_bytes(4)))
        rest = client.next(h2.DATA).payload
        assert len(first + rest) == 5 + int.from_bytes(first[1:5]) and b"BEGIN CERTIFICATE" in rest


def test_a_client_that_does_not_read_is_not_read_from(node):
    path, sent = "/" + "Z" * 2000, 0  # the response repeats it
    with Http2Client(node.ports["grpc"]) as client:
        while ready_sockets([client.socket], select.POLLOUT, 1):
            client.send(request_headers(2 * sent + 1, path, flags=h2.END_HEADERS | h2.END_STREAM))
            sent += 1
            assert sent < 50_000
        assert call(f"127.0.0.1:{node.ports['grpc']}") == "OK"
        assert [client.next(h2.HEADERS).stream for _ in range(sent)] == list(range(1, 2 * sent, 2))


def test_size_and_rate_limits(node):
    port = node.ports["grpc"]
    with counting(node) as grown:
        # An unknown field of bytes; the message has 4 MiB, four times the window.
        largest = b"\x0a\xfb\xff\xff\x01" + bytes((4 << 20) - 5)
        assert [call(f"127.0.0.1:{port}", body=each) for each in (largest, largest + b"\0")] == ["OK", "RESOURCE_EXHAUSTED"]
        with Http2Client(port) as client:
            client.send(request(1, FEATURES, {"padding": "a" * 17000}))
            assert client.trailers()["grpc-status"] == "8"
            client.send(b"".join(request(3 + 2 * n, WATCH_ROOTS) for n in range(101)))
            refused = next(each for each in client.frames() if each.kind == h2.RST_STREAM and each.stream > 1)
            assert (refused.stream, int.from_bytes(refused.payload)) == (203, h2.REFUSED_STREAM)
        with Http2Client(port) as client:
            client.send(request_headers(1, FEATURES, flags=0) + frame(h2.CONTINUATION, 0, 1) * 5)
            assert client.goaway_code() == h2.ENHANCE_YOUR_CALM
        with Http2Client(port) as client:
            client.send(
                b"".join(request_headers(n, WATCH_ROOTS) + frame(h2.RST_STREAM, 0, n, h2.CANCEL.to_bytes(4)) for n in range(1, 600, 2))
            )
            assert client.goaway_code() == h2.ENHANCE_YOUR_CALM
    assert grown == {f"grpc_{name}_max": 1 for name in ("message_bytes", "header_bytes", "streams", "continuations", "resets_burst")}
    wait_for(lambda: gauge(node, "connections") == gauge(node, "streams") == 0, what="the end of all connections")


def test_timeouts_spare_only_live_authorized_calls(agents, node):
    port = node.ports["grpc"]
    with socket.create_connection(("127.0.0.1", port), timeout=60) as silent, Http2Client(port) as client, counting(node) as grown:
        client.send(request(1, WATCH_ROOTS) + request_headers(3, FEATURES))

        performance = {"grpc_keepalive_interval": "1s", "grpc_keepalive_timeout": "3s", "raft_multiplier": 1}
        with Http2Client(agents(**settings({"grpc": free_port()}, performance=performance)).ports["grpc"]) as pinged:
            pinged.send(frame(h2.PING, 1, 0, pinged.next(h2.PING).payload))
            assert [each.kind for each in pinged.frames()] == [h2.PING]

        assert silent.recv(1) == b""
        assert "neither completed nor authorized" in client.trailers()["grpc-message"]
        wait_for(lambda: gauge(node, "streams") == 1, what="only the watch")
    assert grown == {"grpc_handshake_timeout": 1, "grpc_call_timeout": 1}


def test_connections_leave_half_of_the_descriptors(agents):
    node = agents(**settings({"grpc": free_port()}), under=("prlimit", "--nofile=400"))
    with contextlib.ExitStack() as clients:
        for _ in range(200):
            clients.enter_context(Http2Client(node.ports["grpc"])).next(h2.SETTINGS)
        assert call(f"127.0.0.1:{node.ports['grpc']}") == "UNAVAILABLE"
        assert reached(node)["grpc_connections_max"] >= 1
    wait_for(lambda: call(f"127.0.0.1:{node.ports['grpc']}") == "OK", what="a free connection")


def test_two_thousand_connections_from_one_address(node):
    def resident_kib():
        return int(re.search(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1])

    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    before = resident_kib()
    with contextlib.ExitStack() as clients:
        for _ in range(2000):
            client = clients.enter_context(Http2Client(node.ports["grpc"]))
            client.send(request(1, WATCH_ROOTS))
            client.next(h2.DATA)
        assert gauge(node, "streams") == 2000
        each = (resident_kib() - before) / 2000
        print(f"{each:.1f} KiB for each connection")
        assert each < 48 or TIMEOUT_FACTOR > 1
