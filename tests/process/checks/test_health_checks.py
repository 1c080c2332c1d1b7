"""Checks of a real agent: what they look at are small servers of the test, on loopback."""
import base64
import os
import shutil
import socket
import socketserver
import subprocess
import threading
from concurrent import futures

import grpc
import pytest

from support.agent import wait_for
from support.ports import free_port


class answering(socketserver.ThreadingTCPServer):
    """Answers a request with what the test has for its target, byte for byte, and closes."""
    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, answers):
        super().__init__(("127.0.0.1", 0), None)
        self.answers = answers
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        head = b""
        while b"\r\n\r\n" not in head:
            piece = request.recv(4096)
            if not piece:
                return
            head += piece
        answer = self.answers[head.split()[1].decode()]
        request.sendall(answer(head) if callable(answer) else answer)


@pytest.fixture
def server():
    started = []

    def start(answers):
        started.append(answering(answers))
        return started[-1]

    yield start
    for each in started:
        each.shutdown()
        each.server_close()


def register(agent, name, **check):
    if "AliasService" not in check and "AliasNode" not in check:
        check = {"Interval": "1s", **check}
    answer = agent.put("/v1/agent/service/register", {"Name": name, "Port": 80, "Check": {"CheckID": name, **check}})
    assert answer.status == 200, answer.text


def state(agent, name):
    """(status, output) once the check has run."""
    check = agent.get("/v1/agent/checks").json()[name]
    return check["Output"] and (check["Status"], check["Output"])


def wait_for_state(agent, name, expected):
    wait_for(lambda: state(agent, name) == expected, what=f"{name} as {expected}")


def names_served(agent):
    """How many addresses DNS and HTTP give out for `front`."""
    by_http = agent.get("/v1/health/service/front?passing").json()
    by_dns = subprocess.run(["dig", "@127.0.0.1", "-p", str(agent.ports["dns"]), "+short", "front.service.consul"],
                            stdout=subprocess.PIPE, check=True, timeout=20, text=True).stdout.split()
    return len(by_http), len(by_dns)


@pytest.mark.skipif(shutil.which("dig") is None, reason="dig is not installed")
def test_an_alias_of_what_is_not_there_is_critical(agents):
    port = free_port()
    ports = {"http": port, "dns": free_port(), "server": free_port(), "serf_lan": free_port(),
             "serf_wan": free_port(), "grpc": -1, "grpc_tls": -1}
    agent = agents(config={"ports": ports}, port=port)
    register(agent, "front", AliasService="back")
    missing = ("critical", "Service back could not be found on node n1")
    wait_for_state(agent, "front", missing)
    wait_for(lambda: agent.get("/v1/health/service/front").json(), what="front in the catalog")
    assert names_served(agent) == (0, 0)
    assert agent.put("/v1/agent/service/register", {"Name": "back"}).status == 200
    wait_for(lambda: names_served(agent) == (1, 1), what="front among the healthy")
    assert agent.put("/v1/agent/service/deregister/back").status == 200
    wait_for_state(agent, "front", missing)
    wait_for(lambda: names_served(agent) == (0, 0), what="the end of front")


def test_an_alias_follows_what_another_node_has(agents):
    agent = agents()
    register(agent, "of-service", AliasNode="far", AliasService="db")
    register(agent, "of-node", AliasNode="far")
    wait_for_state(agent, "of-service", ("critical", "Service db could not be found on node far"))
    wait_for_state(agent, "of-node", ("critical", "Node far could not be found"))
    far = {"Node": "far", "Address": "127.0.0.9"}
    assert agent.put("/v1/catalog/register", {**far, "Service": {"Service": "db"}}).text == "true"
    for name in ("of-service", "of-node"):
        wait_for_state(agent, name, ("passing", "No checks found."))
    assert agent.put("/v1/catalog/deregister", {"Node": "far", "ServiceID": "db"}).text == "true"
    wait_for_state(agent, "of-service", ("critical", "Service db could not be found on node far"))
    assert agent.put("/v1/catalog/deregister", {"Node": "far"}).text == "true"
    wait_for_state(agent, "of-node", ("critical", "Node far could not be found"))


def test_http_checks_judge_as_consuls_do(agents, server):
    secret = base64.b64encode(b"me:secret")
    web = server({
        "/hint": b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\nhint",
        "/newline": b"HTTP/1.1 200 OK\nContent-Length: 7\n\nnewline",
        "/reason": b"HTTP/1.1 200\r\n\r\nreason",
        "/user": lambda head: b"HTTP/1.1 %s\r\n\r\n" % (b"200 OK" if b"Basic " + secret in head else b"401 No"),
        "/twice": b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nno",
    })
    proxy = server({"http://web.example/": b"HTTP/1.1 200 OK\r\n\r\nproxy"})
    agent = agents(environment={"http_proxy": f"http://{proxy.address}", "HTTP_PROXY": "", "NO_PROXY": "", "no_proxy": ""})
    at = f"http://{web.address}"
    expected = {
        "hint": ("passing", f"HTTP GET {at}/hint: 200 OK Output: hint"),
        "newline": ("passing", f"HTTP GET {at}/newline: 200 OK Output: newline"),
        "reason": ("passing", f"HTTP GET {at}/reason: 200 Output: reason"),
        "user": ("passing", f"HTTP GET http://me:***@{web.address}/user: 200 OK Output: "),
        "twice": ("critical", f'Get "{at}/twice": net/http: HTTP/1.x transport connection broken: http: message cannot contain multiple Content-Length headers; '
                              'got "1" and "2"'),
        "proxy": ("passing", "HTTP GET http://web.example/: 200 OK Output: proxy"),
    }
    for name in expected:
        register(agent, name, HTTP=f"{at}/{name}")
    register(agent, "user", HTTP=f"http://me:secret@{web.address}/user")
    register(agent, "proxy", HTTP="http://web.example/")
    for name, seen in expected.items():
        wait_for_state(agent, name, seen)
    assert "secret" not in agent.log_text()


@pytest.mark.skipif(os.geteuid() != 0 or shutil.which("unshare") is None, reason="a namespace needs root")
def test_a_silent_name_server_holds_up_no_other_check(agents, server, tmp_path):
    """The agent's own resolv.conf names a server that takes every question and answers none."""
    silent = socket.socket(type=socket.SOCK_DGRAM)
    address = f"127.53.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"  # of this test process alone
    silent.bind((address, 53))
    (tmp_path / "resolv.conf").write_text(f"nameserver {address}\noptions timeout:5 attempts:2\n")
    inside = f'mount --bind {tmp_path}/resolv.conf /etc/resolv.conf && exec "$@"'
    agent = agents(under=["unshare", "--mount", "sh", "-c", inside, "sh"])
    for i in range(8):
        register(agent, f"silent{i}", TCP=f"silent{i}.example:80", Timeout="500ms")
    for i in range(8):
        wait_for(lambda: state(agent, f"silent{i}"), what="the end of a check of a silent name")
    web = server({"/": b"HTTP/1.1 200 OK\r\n\r\n"})
    port = web.address.split(":")[1]
    for i in range(4):
        register(agent, f"well{i}", HTTP=f"http://localhost:{port}/", Timeout="2s")
    for i in range(4):
        wait_for_state(agent, f"well{i}", ("passing", f"HTTP GET http://localhost:{port}/: 200 OK Output: "))
    agent.stop(seconds=5)  # lookups under way do not hold it up
    silent.close()


def test_the_log_tells_once_that_a_check_turned(agents):
    agent = agents("-node=n1")
    agent.put("/v1/agent/check/register", {"Name": "own", "TTL": "1h"})
    for verdict in ("pass", "pass", "warn", "fail", "fail", "pass"):
        assert agent.put(f"/v1/agent/check/{verdict}/own?note={verdict}").status == 200
    agent.put("/v1/agent/maintenance?enable=true")
    agent.put("/v1/agent/maintenance?enable=false")
    wait_for(lambda: "agent: Node left maintenance mode" in agent.log_text(), what="the last line")
    said = [line.split(" ", 1)[1] for line in agent.log_text().splitlines() if "Check is now" in line or "maintenance mode" in line]
    assert said == ["[INFO]  agent: Check is now passing: check=own", "[WARN]  agent: Check is now warning: check=own",
                    "[WARN]  agent: Check is now critical: check=own", "[INFO]  agent: Check is now passing: check=own",
                    "[INFO]  agent: Node entered maintenance mode", "[INFO]  agent: Node left maintenance mode"]


def test_the_log_tells_of_a_check_that_never_passed(agents, closed_port):
    agent = agents("-node=n1")
    register(agent, "web", TCP=f"127.0.0.1:{closed_port}")
    wait_for(lambda: "[WARN]  agent: Check is now critical: check=web" in agent.log_text(), what="the line")


def test_http2_servers_are_pinged_sealed_or_not(agents, tmp_path):
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=x",
                    "-keyout", key, "-out", certificate], check=True, capture_output=True)
    pinged = grpc.server(futures.ThreadPoolExecutor(1))
    plain = pinged.add_insecure_port("127.0.0.1:0")
    sealed = pinged.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([(key.read_bytes(), certificate.read_bytes())]))
    pinged.start()
    agent = agents()
    register(agent, "plain", H2PING=f"127.0.0.1:{plain}", H2PingUseTLS=False)
    register(agent, "sealed", H2PING=f"127.0.0.1:{sealed}", TLSSkipVerify=True)
    register(agent, "unknown", H2PING=f"127.0.0.1:{sealed}")
    for name in ("plain", "sealed"):
        assert wait_for(lambda name=name: state(agent, name), what="a result") == ("passing", "HTTP2 ping was successful")
    assert wait_for(lambda: state(agent, "unknown"), what="a result")[0] == "critical"
    pinged.stop(0).wait()
    wait_for(lambda: state(agent, "plain")[0] == "critical", what="the end of the server")
