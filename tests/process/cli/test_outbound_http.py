"""What the CLI and watch handlers send, and how they treat broken responses, proxies and TLS."""

import contextlib
import gzip
import os
import selectors
import socket
import socketserver
import ssl
import subprocess
import threading

import pytest

from support.agent import BINARY, wait_for
from support.certificates import CA, certificate

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]"
HOOK = "hooks.test"


@pytest.fixture
def root(tmp_path):
    (tmp_path / "pki").mkdir()
    return certificate(tmp_path / "pki", "root", *CA)


def relay(client, port):
    # select() cannot take the descriptors above 1023 that a long run reaches.
    with socket.create_connection(("127.0.0.1", port)) as server, selectors.DefaultSelector() as readable:
        readable.register(client, selectors.EVENT_READ)
        readable.register(server, selectors.EVENT_READ)
        client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
        while True:
            source = readable.select()[0][0].fileobj
            if not (data := source.recv(65536)):
                return
            (server if source is client else client).sendall(data)


@contextlib.contextmanager
def serving(*responses, shown=None, tunnel_to=None):
    """Yields (port, requests). Sends the responses in turn and repeats the last; None waits for the client to close."""
    requests = []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    if shown:
        context.load_cert_chain(shown.file, shown.key)

    class handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), context.wrap_socket(self.request, server_side=True) if shown else self.request as client:
                with client.makefile("rb") as stream:
                    line, *fields = iter(lambda: stream.readline().decode().strip(), "")
                    headers = [tuple(field.split(": ", 1)) for field in fields]
                    requests.append((line, headers, stream.read(int(dict(headers).get("Content-Length", 0)))))
                if tunnel_to:
                    relay(client, tunnel_to)
                elif (response := responses[min(len(requests), len(responses)) - 1]) is None:
                    client.recv(1)
                else:
                    client.sendall(response)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1], requests
        finally:
            server.shutdown()


def cli(port, command, *words, **variables):
    line = [BINARY, *command.split(), f"-http-addr=127.0.0.1:{port}", *words]
    return subprocess.run(line, capture_output=True, text=True, timeout=60, env={**os.environ, **variables})


def watching(agents, url, **settings):
    watch = {"type": "key", "key": "a", "handler_type": "http", "http_handler_config": {"path": url, **settings}}
    return agents("-log-level=debug", config={"watches": [watch]})


def logs(agent, text):
    wait_for(lambda: text in agent.log_text(), seconds=30, what=text)


def test_the_cli_sends_only_its_own_headers_and_uses_no_proxy():
    with serving(OK) as (proxy, proxied), serving(OK) as (port, requests):
        address = f"http://127.0.0.1:{proxy}"
        cli(port, "kv put", "-token=t", "-exact", "a/../b c", "x", http_proxy=address, all_proxy=address)
    [(line, headers, body)] = requests
    assert (line, body, proxied) == ("PUT /v1/kv/%7F?exact-name=a%2F..%2Fb%20c HTTP/1.1", b"x", [])
    assert sorted(dict(headers)) == ["Content-Length", "Host", "User-Agent", "X-Consul-Token"]


@pytest.mark.parametrize("response, error", [(b"", ": EOF"), (OK[:17], ": unexpected EOF"), (OK[:-1], ": unexpected EOF")])
def test_the_cli_fails_on_a_truncated_response(response, error, tmp_path):
    with serving(response) as (port, _):
        for done in (cli(port, "kv get", "a"), cli(port, "snapshot save", str(tmp_path / "saved"))):
            assert done.returncode == 1 and done.stderr.strip().endswith(error), done.stderr


def test_the_cli_names_a_server_without_tls():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        line = [BINARY, "kv", "get", f"-http-addr=https://127.0.0.1:{listener.getsockname()[1]}", "a"]
        with subprocess.Popen(line, stderr=subprocess.PIPE, text=True) as command, listener.accept()[0] as client:
            client.sendall(OK)
            assert "tls: first record does not look like a TLS handshake" in command.communicate(timeout=60)[1]


def test_a_handler_follows_redirects_on_its_host_only(agents):
    def to(status, location):
        return f"HTTP/1.1 {status} Moved\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n".encode()

    with serving(to(307, "/b"), to(302, "c"), to(301, "http://localhost/d")) as (port, requests):
        agent = watching(agents, f"http://me:secret@127.0.0.1:{port}/a", header={"X-Own": ["1", "2"], "Host": ["front"]})
        logs(agent, f"HTTP POST http://127.0.0.1:{port}: 301 Moved")
    assert [(line.split()[:2], bool(body)) for line, _, body in requests] == [
        (["POST", "/a"], True),
        (["POST", "/b"], True),
        (["GET", "/c"], False),
    ]
    assert {("X-Own", "1"), ("X-Own", "2"), ("Host", "front"), ("Authorization", "Basic bWU6c2VjcmV0")} <= set(requests[2][1])


def test_a_handler_times_out_and_its_output_is_decompressed(agents):
    with serving(None, b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n" + gzip.compress(b"thanks")) as (port, _):
        agent = watching(agents, f"http://127.0.0.1:{port}/", timeout="2s")
        logs(agent, "context deadline exceeded")
        agent.put("/v1/kv/a", "1")
        logs(agent, "200 OK Output: thanks")


def test_an_agent_stops_while_a_handler_waits(agents):
    with serving(None) as (port, requests):
        agent = watching(agents, f"http://127.0.0.1:{port}/", timeout="1h")
        wait_for(lambda: requests, what="the request")
        agent.process.terminate()
        assert agent.process.wait(30) >= 0


@pytest.mark.parametrize("skips, outcome", [(False, "certificate signed by unknown authority"), (True, "200 OK Output: []")])
def test_a_handler_verifies_its_server_unless_told_not_to(agents, root, skips, outcome):
    with serving(OK, shown=root.issue("leaf", "subjectAltName=IP:127.0.0.1")) as (port, requests):
        logs(watching(agents, f"https://127.0.0.1:{port}/", tls_skip_verify=skips), outcome)
    assert bool(requests) == skips


@pytest.mark.parametrize(
    "proxy_name, server_name, outcome",
    [
        (None, f"DNS:{HOOK}", "200 OK Output: []"),
        ("IP:127.0.0.1", f"DNS:{HOOK}", "200 OK Output: []"),
        ("IP:127.0.0.1", "IP:127.0.0.1", f"wanted to match {HOOK}"),
        (f"DNS:{HOOK}", f"DNS:{HOOK}", "doesn't contain any IP SANs"),
    ],
)
def test_a_handler_verifies_both_proxy_and_server(agents, root, monkeypatch, proxy_name, server_name, outcome):
    of_proxy = proxy_name and root.issue("proxy", f"subjectAltName={proxy_name}")
    with serving(OK, shown=root.issue("leaf", f"subjectAltName={server_name}")) as (port, requests):
        with serving(shown=of_proxy, tunnel_to=port) as (proxy, tunnels):
            monkeypatch.setenv("SSL_CERT_FILE", str(root.file))
            monkeypatch.setenv("HTTPS_PROXY", f"{'https' if of_proxy else 'http'}://me:secret@127.0.0.1:{proxy}")
            monkeypatch.setenv("NO_PROXY", "other.test")
            logs(watching(agents, f"https://{HOOK}/"), outcome)
    assert bool(requests) == outcome.startswith("200")
    assert all(("Proxy-Authorization", "Basic bWU6c2VjcmV0") in headers for _, headers, _ in tunnels)


def test_a_snapshot_is_restored_from_a_pipe_and_not_from_a_directory(agents, tmp_path):
    agent = agents()
    agent.put("/v1/kv/a", "saved")
    saved = agent.get("/v1/snapshot").body
    agent.put("/v1/kv/a", "later")
    restore = [BINARY, "snapshot", "restore", f"-http-addr=127.0.0.1:{agent.port}"]
    refused = subprocess.run([*restore, tmp_path], capture_output=True, timeout=30, check=False)
    assert refused.returncode == 1 and b"is a directory" in refused.stderr
    subprocess.run([*restore, "/dev/stdin"], input=saved, timeout=60, check=True)
    assert agent.get("/v1/kv/a?raw").text == "saved"
