"""`connect redirect-traffic`, only ever applied to network namespaces that the tests create."""

import contextlib
import ctypes
import os
import socket
import subprocess
import threading

import pytest

from support.agent import BINARY, wait_for
from support.command import command
from support.envoy_mesh import ENVOY, fetch, grpc_ports
from support.mesh_traffic import api, greeting, wait_for_ca
from support.transparent import PEER, PEER6, POD, POD6, PROGRAMS, PROXY_UID, linked_networks, path_with

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="namespaces and other users need root")


@pytest.fixture
def networks():
    with linked_networks() as both:
        yield both


@contextlib.contextmanager
def greeters(side, names):
    """Listeners on all addresses, by port. Each sends its name."""

    def serve(listener, name):
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    connection.sendall(name.encode() + b"\n")

    with side.entered():
        listeners = [socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True) for port in names]
    for listener, name in zip(listeners, names.values(), strict=True):
        threading.Thread(target=serve, args=(listener, name), daemon=True).start()
    yield
    for listener in listeners:
        listener.shutdown(socket.SHUT_RDWR)
        listener.close()


def reached(side, host, port, uid=0):
    set_owner = ctypes.CDLL(None).setfsuid  # of this thread's new sockets
    with side.entered():
        set_owner(uid)
        connection = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
        set_owner(0)
    with connection, contextlib.suppress(OSError):
        connection.settimeout(10)
        connection.connect((host, port))
        return greeting(connection)
    return None


@pytest.mark.parametrize("backend", PROGRAMS)
def test_connections_go_where_the_flags_say(networks, tmp_path, backend):
    pod, peer = networks
    path = path_with(tmp_path / "bin", PROGRAMS[backend])

    def redirect(*flags, path=path):
        words = [BINARY, "connect", "redirect-traffic", f"-netns={pod.path}", f"-proxy-uid={PROXY_UID}", "-proxy-inbound-port=20000"]
        return subprocess.run(peer.command("env", f"PATH={path}", *words, *flags), capture_output=True, text=True, timeout=60, check=False)

    def rules():
        listed = pod.run(*([f"{path}/nft", "list", "ruleset"] if backend == "nft" else [f"{path}/iptables-save"]))
        return [line for line in listed.splitlines() if not line.startswith(("#", ":"))]

    inside = {20000: "inbound", 15001: "outbound", 80: "app", 8081: "app", 8600: "dns"}
    with greeters(pod, inside), greeters(peer, {80: "peer", 5432: "peer", 53: "resolver"}):
        flags = ["-exclude-inbound-port=8080:8089", "-exclude-outbound-port=5432", "-exclude-uid=77", "-consul-dns-port=8600"]
        assert redirect(*flags).stdout == "Successfully applied traffic redirection rules\n"
        for own, other, loopback in ((POD, PEER, "127.0.0.1"), (POD6, PEER6, "::1")):
            assert [reached(peer, own, port) for port in (80, 8081)] == ["inbound", "app"]
            assert [reached(pod, other, 80, uid) for uid in (0, PROXY_UID, 77)] == ["outbound", "peer", "peer"]
            assert [reached(pod, other, 5432), reached(pod, loopback, 80)] == ["peer", "app"]
        assert reached(pod, "127.0.0.1", 53) == "dns"
        assert reached(peer, PEER, 80) == "peer", "the caller's namespace was changed"

        before = rules()
        assert redirect(*flags).returncode == 0 and rules() == before
        for wrong in ("-exclude-uid=1 -j ACCEPT", "-exclude-outbound-port=65536", "-exclude-outbound-cidr=10.0.0.0/33"):
            done = redirect(wrong)
            assert done.returncode == 1 and wrong.split("=")[0] in done.stderr and rules() == before
        if backend == "iptables":
            done = redirect(path=path_with(tmp_path / "ipv4", PROGRAMS[backend][:2]))
            assert done.returncode == 1 and "IPv6 traffic would bypass" in done.stderr and rules() == before

        assert redirect("-exclude-outbound-cidr=fd09::5/64", f"-consul-dns-ip={PEER}").returncode == 0
        assert [reached(peer, POD, 8081), reached(pod, PEER, 5432), reached(pod, PEER6, 80)] == ["inbound", "outbound", "peer"]
        assert reached(pod, "10.9.0.53", 53) == "resolver"
        with peer.entered(), socket.socket(type=socket.SOCK_DGRAM) as resolver:
            resolver.bind((PEER, 53))
            resolver.settimeout(10)
            with pod.entered(), socket.socket(type=socket.SOCK_DGRAM) as client:
                client.sendto(b"query", ("10.9.0.53", 53))
            assert resolver.recv(100) == b"query"
    assert "neither iptables-restore nor nft" in redirect(path="/nonexistent").stderr


def test_envoy_under_its_own_user_carries_an_applications_traffic(networks, agents, envoys, tmp_path):
    pod, peer = networks
    path = path_with(tmp_path / "bin", PROGRAMS["nft"])
    with peer.entered(), open(ENVOY, "rb") as program, os.fdopen(os.memfd_create("bootstrap"), "w") as config:
        ports = grpc_ports()
        agent = wait_for_ca(agents(config={"ports": ports, "addresses": {"grpc": PEER}}, port=ports["http"]))
        back = envoys.service(agent, "back", hosted=True, Address=PEER)
        settings = {"Mode": "transparent", "Config": {"envoy_ready_bind_addr": "0.0.0.0:9000"}}
        sidecar = {"Port": 20000, "Proxy": settings}
        api(agent, "PUT", "agent/service/register", {"Name": "front", "Address": POD, "Port": 80, "Connect": {"SidecarService": sidecar}})
        config.write(command(agent, "connect", "envoy", "-bootstrap", "-sidecar-for=front").stdout)
        config.flush()
        # By descriptor, since that user may not be able to reach the files.
        words = [f"/dev/fd/{program.fileno()}", "-c", f"/dev/fd/{config.fileno()}", "--concurrency", "1", "--disable-hot-restart"]
        as_proxy = pod.command("setpriv", f"--reuid={PROXY_UID}", *words, "-l", "warn")
        envoys.processes.append(subprocess.Popen(as_proxy, pass_fds=(program.fileno(), config.fileno())))
        flags = [f"-netns={pod.path}", f"-proxy-uid={PROXY_UID}", "-proxy-id=front-sidecar-proxy"]
        done = command(agent, "connect", "redirect-traffic", *flags, PATH=path)
        assert done.returncode == 0, done.stderr
        virtual = api(agent, "GET", "catalog/connect/back")[0]["ServiceTaggedAddresses"]["consul-virtual"]["Address"]
        wait_for(lambda: reached(pod, virtual, 80) == back.id, seconds=30, what="traffic to the virtual address")
        with socket.create_connection((POD, 9000), 10) as connection:
            connection.sendall(b"GET /ready HTTP/1.1\r\nHost: a\r\n\r\n")
            assert b"server: envoy" in connection.recv(1000)
        with greeters(pod, {80: "front"}), socket.create_connection((POD, 80), 10) as connection:
            connection.sendall(b"no TLS\n")
            assert greeting(connection) != "front", "the application is reachable without mTLS"
        with pod.entered():
            assert fetch(19000, "/ready")[0] == 200
            found = subprocess.run(
                [BINARY, "troubleshoot", "proxy", f"-upstream-ip={virtual}"], capture_output=True, text=True, check=False
            )
        assert found.returncode == 0 and "has 1 healthy of 1 endpoints" in found.stdout, found.stdout


@pytest.mark.parametrize("backend", PROGRAMS)
def test_a_running_proxy_keeps_its_connection_to_the_agent(networks, tmp_path, backend):
    pod, peer = networks
    with peer.entered():
        listener = socket.create_server((PEER, 8500))
    with pod.entered():
        proxy = socket.create_connection((PEER, 8500), 10)
    with listener, proxy, listener.accept()[0] as agent:
        words = [BINARY, "connect", "redirect-traffic", f"-netns={pod.path}", "-proxy-uid=0", "-proxy-inbound-port=20000"]
        peer.run("env", f"PATH={path_with(tmp_path / 'bin', PROGRAMS[backend])}", *words)
        agent.sendall(b"deny")
        assert proxy.recv(4) == b"deny"
