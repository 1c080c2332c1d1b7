"""Applications and their sidecars around real agents, to judge the mesh by what arrives."""

import collections
import contextlib
import os
import pathlib
import socket
import socketserver
import ssl
import subprocess
import threading

from support.access import ROOT, ask
from support.agent import BINARY, wait_for
from support.ports import free_port
from support.process_owner import end_processes

HOST = "127.0.0.1"


class _Greeter(socketserver.BaseRequestHandler):
    """Sends the application's ID and a newline, then echoes; "end" follows the client's half-close."""

    def handle(self):
        self.server.hits += 1
        with contextlib.suppress(OSError):
            self.request.sendall(self.server.id.encode() + b"\n")
            while data := self.request.recv(65536):
                self.request.sendall(data)
            self.request.sendall(b"end")


class Application(socketserver.ThreadingTCPServer):
    daemon_threads, block_on_close, allow_reuse_address, request_queue_size = True, False, True, 128

    def __init__(self, service_id, host=HOST):
        self.id, self.port, self.public, self.hits = service_id, free_port(), free_port(), 0
        self.to = {}  # local port by upstream name
        self.proxy = None
        super().__init__((host, self.port), _Greeter)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


def greeting(connection):
    """The ID of the application at the other end; None if the connection was closed."""
    line = b""
    with contextlib.suppress(OSError):
        while not line.endswith(b"\n") and (more := connection.recv(1)):
            line += more
    return line.decode().strip() or None


def caller_of(port):
    """Which application a new connection reaches; None if it is refused."""
    try:
        with socket.create_connection((HOST, port), 20) as connection:
            return greeting(connection)
    except OSError:
        return None


def spread(port, count=20):
    return collections.Counter(caller_of(port) for _ in range(count))


def served_by(port, *applications):
    wanted = {each.id for each in applications}
    wait_for(lambda: set(spread(port, 30)) == wanted, seconds=30, what=f"traffic to exactly {wanted}")


def refused(port, application):
    wait_for(lambda: set(spread(port, 5)) == {None}, seconds=30, what="a refusal")
    before = application.hits
    assert set(spread(port, 5)) == {None}
    assert application.hits == before, "the application received a refused connection"


def opened(port):
    """An open connection to an application."""

    def attempt():
        connection = socket.create_connection((HOST, port), 20)
        if greeting(connection):
            return connection
        connection.close()
        return None

    return wait_for(attempt, seconds=30, what="a connection through the mesh")


def echoes(connection):
    try:
        connection.sendall(b"x")
        return connection.recv(1) == b"x"
    except OSError:
        return False


def dial(port, identity=None):
    """TLS straight to a public listener: (the application's ID or None, the sidecar's certificate)."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if identity:
        context.load_cert_chain(identity)
    try:
        with context.wrap_socket(socket.create_connection((HOST, port), 20)) as connection:
            certificate = connection.getpeercert(True)
            return greeting(connection), certificate
    except OSError:
        return None, b""


@contextlib.contextmanager
def steady_traffic(port):
    """New connections for as long as it lasts. None of them may fail."""
    seen, done = collections.Counter(), threading.Event()

    def run():
        while not done.wait(0.01):
            seen[caller_of(port)] += 1

    def more():
        before = seen.total()
        wait_for(lambda: seen.total() >= before + 5, what="traffic")

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        more()
        yield more
        more()
    finally:
        done.set()
        thread.join()
    assert None not in seen, seen


def api(agent, method, path, body=None, token=ROOT):
    response = ask(agent, method, "/v1/" + path, token, body)
    assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
    return response.json() if response.body.strip() else None


def entry(agent, kind, name, **fields):
    api(agent, "PUT", "config", {"Kind": kind, "Name": name, **fields})


def intentions(agent, destination, sources):
    entry(agent, "service-intentions", destination, Sources=[{"Name": name, "Action": action} for name, action in sources.items()])


def set_health(agent, application, state):
    api(agent, "PUT", f"agent/check/{state}/service:{application.id}")


def wait_for_ca(agent):
    wait_for(lambda: (found := ask(agent, "GET", "/v1/connect/ca/roots", ROOT)).status == 200 and found.json()["Roots"], what="a CA root")
    wait_for(lambda: ask(agent, "GET", "/v1/agent/self", ROOT).status == 200, what="the management token")
    return agent


class Mesh:
    """Everything that it starts ends with close()."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.applications, self.processes = [], []

    def service(self, agent, name, to=(), token=ROOT, hosted=False, start=True, proxy=None, **fields):
        """An application with a TTL check and a sidecar. `to`: upstreams, as names or as API objects."""
        application = Application(fields.pop("ID", name))
        self.applications.append(application)
        upstreams = [{"LocalBindPort": free_port(), **({"DestinationName": each} if isinstance(each, str) else each)} for each in to]
        application.to = {each["DestinationName"]: each["LocalBindPort"] for each in upstreams}
        sidecar = {
            "Port": application.public,
            "Checks": [{"Name": "alias", "AliasService": application.id}],
            "Proxy": {"Upstreams": upstreams, **(proxy or {})},
            **({"Hosted": True} if hosted else {}),
        }
        definition = {"Name": name, "ID": application.id, "Address": HOST, "Port": application.port, **fields}
        definition |= {"Check": {"TTL": "1h", "Status": "passing"}, "Connect": {"SidecarService": sidecar}}
        api(agent, "PUT", "agent/service/register", definition, token)
        if start and not hosted:
            self.sidecar(agent, application, token)
        return application

    def sidecar(self, agent, application, token=ROOT):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"{HOST}:{agent.port}", "CONSUL_HTTP_TOKEN": token}
        with open(self.folder / f"{application.id}.log", "ab") as log:
            command = [BINARY, "connect", "proxy", "-sidecar-for", application.id]
            application.proxy = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        self.processes.append(application.proxy)

    def log_of(self, application):
        return (self.folder / f"{application.id}.log").read_text(errors="replace")

    def identity(self, agent, name):
        """A file with the certificate and key of a service."""
        leaf = api(agent, "GET", f"agent/connect/ca/leaf/{name}")
        path = self.folder / f"{name}.pem"
        path.write_text(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
        return path

    def close(self):
        end_processes(*self.processes)
        for application in self.applications:
            application.shutdown()
            application.server_close()
        for log in sorted(self.folder.glob("*.log")):
            print(f"-- {log.name}", *log.read_text(errors="replace").splitlines()[-20:], sep="\n")
