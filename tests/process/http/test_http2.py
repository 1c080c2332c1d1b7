"""HTTP/2 on the HTTPS API. tests/conformance compares its responses with Consul's, and tests/clients/go has Go's client."""

import contextlib
import gzip
import json
import random
import re
import socket
import ssl
import subprocess

import pytest

from support import http2_client as h2
from support.agent import agent, wait_for
from support.certificates import authority
from support.http2_client import ApiClient, frame
from support.limits import counting
from support.ports import free_port

ROOT = "0f1e2d3c-0000-4000-8000-000000000001"
LEADER = "/v1/status/leader"
BATCH = 30  # more blocking queries than a server has of its own
LARGE = random.Random(1).randbytes(500_000)


def blocking(node, path="/v1/kv/absent"):
    return f"{path}?index=" + node.get("/v1/kv/absent").headers["x-consul-index"]


def settings(ca, **more):
    ports = {"dns": -1, "grpc_tls": -1, **{name: free_port() for name in ("http", "https", "grpc", "server", "serf_lan", "serf_wan")}}
    telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
    return {"port": ports["http"], "config": {"ports": ports, "tls": {"https": ca.sign()}, "telemetry": telemetry, **more}}


@pytest.fixture(scope="module")
def ca(tmp_path_factory):
    return authority(tmp_path_factory.mktemp("pki"))


@pytest.fixture(scope="module")
def node(ca):
    more = {
        "acl": {"enabled": True, "default_policy": "allow", "tokens": {"initial_management": ROOT}},
        "audit": {"enabled": True, "sink": {"main": {"path": str(ca.folder / "audit.json")}}},
        "http_config": {"response_headers": {"X-Extra": "a: b ", "Connection": "keep-alive"}},
    }
    with contextlib.closing(agent(**settings(ca, **more))) as started:
        wait_for(lambda: started.put("/v1/kv/large", LARGE, headers={"X-Consul-Token": ROOT}).status == 200, what="the token")
        yield started


@pytest.fixture
def client(node, ca):
    with ApiClient(node.ports["https"], ca.file) as connected:
        yield connected


def wait_for_blocking_queries(node, count):
    def waiting():
        return float(re.search(r"^consul_rpc_queries_blocking (\S+)$", node.get("/v1/agent/metrics?format=prometheus").text, re.M)[1])

    wait_for(lambda: count <= waiting() < count + BATCH, every=0.1, what=f"{count} blocking queries")


@pytest.mark.parametrize(
    ("offered", "tls12_cipher", "chosen"),
    [
        (["http/1.1", "h2"], None, "h2"),
        (["http/1.1"], None, "http/1.1"),
        (["other"], None, None),
        (["h2", "http/1.1"], "ECDHE-ECDSA-AES128-GCM-SHA256", "h2"),
        (["h2", "http/1.1"], "ECDHE-ECDSA-AES128-SHA", "http/1.1"),
    ],
)
def test_alpn(node, ca, offered, tls12_cipher, chosen):
    context = h2.offering(ca.file, *offered)
    if tls12_cipher:
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(tls12_cipher)
    with context.wrap_socket(socket.create_connection(("127.0.0.1", node.ports["https"])), server_hostname="127.0.0.1") as connection:
        assert connection.selected_alpn_protocol() == chosen


def test_grpc_accepts_an_empty_authority(node):
    method = "/hashicorp.consul.dataplane.DataplaneService/GetSupportedDataplaneFeatures"
    with h2.Http2Client(node.ports["grpc"]) as client:
        client.send(h2.request(1, method, {":authority": "", "x-consul-token": ROOT}))
        assert next(each for each in client.frames() if each.stream == 1).kind == h2.HEADERS
        assert client.trailers()["grpc-status"] == "0"


def test_headers(client):
    tokens = [{}, {"x-consul-token": ROOT + " "}, {"authorization": "Bearer " + ROOT}]
    assert [client.call("GET", "/v1/acl/tokens", headers=each).status for each in tokens] == [403, 200, 200]
    assert client.call("GET", LEADER, headers={"x-consul-token": "a\x01b"}) == h2.PROTOCOL_ERROR
    packed = client.call("GET", "/v1/agent/self", headers={"accept-encoding": "gzip"})
    assert json.loads(gzip.decompress(packed.body))["Config"]["NodeName"] == "n1"
    assert packed.headers["x-extra"] == "a: b" and "connection" not in packed.headers
    head = client.call("HEAD", "/")
    assert (head.body, int(head.headers["content-length"])) == (b"", len(client.call("GET", "/").body))


def test_only_complete_bodies_are_written(client):
    path = "/v1/kv/body"
    stream = client.start("PUT", path, {"expect": "100-continue"}, h2.END_HEADERS)
    assert h2.decode_headers(client.next(h2.HEADERS).payload) == {":status": "100"}
    client.send_body(stream, b"whole", flags=0)
    client.send(h2.header_frames(stream, {"x-consul-token": "trailers are ignored"}, h2.END_HEADERS | h2.END_STREAM))
    assert client.response(stream).status == 200

    for body in (None, b"abc", b"abcde"):
        assert client.call("PUT", path, body, {"content-length": "4"}) == h2.PROTOCOL_ERROR
    stream = client.start("PUT", path, flags=h2.END_HEADERS)
    client.send_body(stream, b"part", flags=0)
    client.cancel(stream)
    stream = client.start("PUT", path, flags=h2.END_HEADERS)
    client.send_body(stream, bytes(513 << 10), flags=0)
    assert client.response(stream).status == 413
    assert client.call("GET", path + "?raw&consistent").body == b"whole"


def test_a_reset_or_disconnect_cancels_the_query_and_is_audited(node, ca, client):
    def statuses():
        lines = [json.loads(each) for each in (ca.folder / "audit.json").read_text().split("\n")[:-1]]
        return [each["status"] for each in lines if each["resource"]["path"] == path and each["source"] == source]

    # A key of its own: a connection to the HTTP port can have the same source port.
    path, source = "/v1/kv/audited", f"127.0.0.1:{client.socket.getsockname()[1]}"
    assert client.call("GET", path).status == 404
    streams = [client.start("GET", blocking(node, path)) for _ in range(2 * BATCH)]
    wait_for_blocking_queries(node, 2 * BATCH)
    for stream in streams[::2]:
        client.cancel(stream)
    wait_for_blocking_queries(node, BATCH)
    client.socket.close()
    wait_for_blocking_queries(node, 0)
    wait_for(lambda: statuses() == [404] + [0] * len(streams), what="the audit log")


@pytest.mark.parametrize("path", ["/v1/agent/monitor?loglevel=debug", "/v1/kv/?keys&stream"])
def test_endless_responses(node, client, path):
    stream = client.start("GET", path)
    assert h2.decode_headers(client.next(h2.HEADERS).payload)[":status"] == "200"
    for number in range(3):
        key = f"event-{len(path)}-{number}"
        node.put(f"/v1/kv/{key}", "a")
        assert any(key.encode() in each.payload for each in client.frames())
    client.cancel(stream)
    assert client.call("GET", LEADER).status == 200


def test_an_unread_response_holds_up_no_other(node, ca):
    with ApiClient(node.ports["https"], ca.file, window=100) as client:
        stream = client.start("GET", "/v1/kv/large?raw")
        assert client.next(h2.DATA).payload == LARGE[:100]
        assert client.call("GET", LEADER).status == 200
        client.send(frame(h2.WINDOW_UPDATE, 0, stream, (len(LARGE) - 100).to_bytes(4)))
        assert client.response(stream).body == LARGE[100:]


def test_limits(node, ca, client):
    with counting(node) as grown:
        assert [client.call("GET", LEADER, headers={"a": "a" * size, "b": "b" * size}).status for size in (32000, 33000)] == [200, 431]
        restores = [client.start("PUT", "/v1/snapshot", {"x-consul-token": ROOT}, h2.END_HEADERS) for _ in range(3)]
        assert client.response(restores[-1]).status == 429
        client.cancel(restores[-1])
        for _ in range(247):
            client.start("PUT", "/v1/kv/unfinished", flags=h2.END_HEADERS)
        assert client.call("GET", LEADER).status == 200
        for _ in range(2):
            client.start("GET", blocking(node))
        assert client.goaway_code() == h2.PROTOCOL_ERROR
        with ApiClient(node.ports["https"], ca.file) as other:
            other.send(frame(h2.CONTINUATION, 0, other.start("GET", LEADER, flags=0)) * 8)
            assert other.goaway_code() == h2.ENHANCE_YOUR_CALM
        with ApiClient(node.ports["https"], ca.file) as other:
            upload = other.start("PUT", "/v1/kv/survivor", flags=h2.END_HEADERS)
            other.send(b"".join(h2.request_headers(n, LEADER) + frame(h2.RST_STREAM, 0, n, bytes(4)) for n in range(3, 1900, 2)))
            assert other.goaway_code() == h2.ENHANCE_YOUR_CALM
            other.send_body(upload, b"a")
            assert other.response(upload).status == 200
    assert grown == {"request_header_bytes_max": 1} | {
        f"http2_{name}_max": 1 for name in ("restores", "streams", "continuations", "resets_burst")
    }


def test_curl_saves_and_restores_a_snapshot(node, ca, tmp_path):
    def curl(path, *flags, token=ROOT):
        command = ["curl", "-sS", "--noproxy", "*", "--cacert", ca.file, "-H", f"X-Consul-Token: {token}", "-o", tmp_path / "body", *flags]
        url = f"https://127.0.0.1:{node.ports['https']}{path}"
        return subprocess.check_output([*command, "-w", "%{http_version} %{http_code}", url], text=True, timeout=60)

    for number in range(6):
        node.put(f"/v1/kv/copy/{number}", random.Random(number).randbytes(len(LARGE)))
    assert curl("/v1/snapshot") == "2 200"
    saved = (tmp_path / "body").rename(tmp_path / "saved")
    assert saved.stat().st_size > 2 << 20, "several windows, and several writes to the disk"
    node.put("/v1/kv/large", "changed")
    assert curl("/v1/kv/large", "-T", saved) == "2 413"
    assert curl("/v1/snapshot", "-T", saved, token="unknown") == "2 403"
    assert curl("/v1/snapshot", "-T", saved) == "2 200"
    assert node.get("/v1/kv/large?raw").body == LARGE


def test_timeouts_spare_blocking_queries(agents, ca):
    node = agents(**settings(ca, http_config=dict.fromkeys(("read_header_timeout", "read_timeout", "write_timeout", "idle_timeout"), "1s")))
    with counting(node) as grown, contextlib.ExitStack() as stack:
        waiting, idle, headers, body, unread = (
            stack.enter_context(ApiClient(node.ports["https"], ca.file, window)) for window in (999, 0, 0, 0, 0)
        )
        waiting.start("GET", blocking(node) + "&wait=3s")
        refused = waiting.start("PUT", "/v1/kv/a", {"content-length": "999999"}, h2.END_HEADERS)
        assert waiting.response(refused).status == 413
        headers.start("GET", LEADER, flags=0)
        body.start("PUT", "/v1/kv/a", flags=h2.END_HEADERS)
        unread.start("GET", LEADER)
        assert idle.goaway_code() == 0 and not list(idle.frames())
        assert h2.HEADERS not in [each.kind for each in headers.frames()]
        assert body.response(1) == unread.response(1) == h2.CANCEL
        assert waiting.response(1).status == 404
        assert waiting.response(refused) == 0, "the client is told to stop sending"
    assert grown == {"request_header_timeout": 1, "request_body_timeout": 1, "kv_value_bytes_max": 1}


def test_reload_and_shutdown_keep_open_responses(agents, ca, tmp_path):
    node, renewed = agents(**settings(ca)), authority(tmp_path)
    node.put("/v1/kv/a", "value")
    with ApiClient(node.ports["https"], ca.file, window=0) as client:
        owed = client.start("GET", "/v1/kv/a?raw")
        client.next(h2.HEADERS)
        file = node.home / "agent.json"
        file.write_text(json.dumps(json.loads(file.read_text()) | {"tls": {"https": renewed.sign()}}))
        assert node.put("/v1/agent/reload").status == 200
        with ApiClient(node.ports["https"], renewed.file) as later:
            for _ in range(BATCH):
                later.start("GET", blocking(node))
            wait_for_blocking_queries(node, BATCH)
            node.process.terminate()
            assert client.goaway_code() == 0
            client.send(frame(h2.WINDOW_UPDATE, 0, owed, (5).to_bytes(4)))
            assert client.response(owed).body == b"value"
            assert later.response(1) == h2.CANCEL
        assert node.process.wait(60) == 1  # a server does not leave on SIGTERM


def test_a_client_without_a_certificate_can_send_its_request_and_read_the_alert(ca):
    with contextlib.closing(agent(**settings(ca, verify_incoming_https=True))) as strict:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols(["h2"])
        with context.wrap_socket(socket.create_connection(("127.0.0.1", strict.ports["https"]), 10)) as client:
            wait_for(lambda: "did not return a certificate" in strict.log_text(), what="the rejection")
            for part in (b"PRI * HTTP/2.0\r\n", b"\r\nSM\r\n", b"\r\n"):
                client.sendall(part)
            with pytest.raises(ssl.SSLError, match="CERTIFICATE_REQUIRED"):
                client.recv(1)
