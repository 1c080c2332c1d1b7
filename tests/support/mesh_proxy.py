"""Built-in proxies in processes of their own. The test itself plays the application at both ends."""

import contextlib
import itertools
import os
import re
import socket
import ssl
import subprocess
import urllib.error
import urllib.request

from support.agent import BINARY, wait_for
from support.ports import free_port
from support.process_owner import end_processes
from support.sanitizers import TIMEOUT_FACTOR
from support.usage import anonymous_bytes

HOST = "127.0.0.1"
TIMEOUT = 10 * TIMEOUT_FACTOR
_numbers = itertools.count()


def unique(name):
    return f"{name}{next(_numbers)}"


def is_reset(connection):
    """Reads what is left; whether a reset ends it."""
    try:
        while connection.recv(65536):
            pass
    except ConnectionResetError:
        return True
    return False


def read_to_end(connection):
    return b"".join(iter(lambda: connection.recv(1 << 20), b""))


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


def register_gateway(mesh, id, **config):
    """Without a check, so it is healthy at once."""
    port = free_port()
    body = {"Kind": "mesh-gateway", "Name": "mesh-gateway", "ID": id, "Address": HOST, "Port": port, "Proxy": {"Config": config}}
    mesh.put("/v1/agent/service/register", {**body, "TaggedAddresses": {"wan": {"Address": HOST, "Port": port}}})
    return port


def passes(sender, receiver):
    sender.sendall(b"x")
    return receiver.recv(1) == b"x"


class proxy:
    def __init__(self, agent, folder, *flags, under=(), environment=None, metrics_port=None):
        self.metrics_port = metrics_port or free_port()
        self.log_file = folder / unique("log")
        own = [] if metrics_port else [f"-metrics-addr={HOST}:{self.metrics_port}"]
        command = [*under, BINARY, "connect", "proxy", f"-http-addr={HOST}:{agent.port}", *own, *flags]
        with self.log_file.open("wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env={**os.environ, **(environment or {})})

    def log(self):
        return self.log_file.read_text()

    def wait_for_log(self, text):
        wait_for(lambda: text in self.log(), what=f"{text!r} in the log")

    def get(self, path):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{HOST}:{self.metrics_port}{path}", timeout=TIMEOUT
            ) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def ready(self):
        wait_for(lambda: self.get("/ready")[0] == 200, what="a ready proxy")
        return self

    def metric(self, name, **labels):
        """The sum of the series that have these labels."""
        rows = re.findall(rf"^consul_mesh_proxy_{name}{{(.*)}} (\S+)$", self.get("/metrics")[1], re.M)
        return sum(float(value) for has, value in rows if all(f'{key}="{text}"' in has for key, text in labels.items()))

    def wait_for_metric(self, name, value, **labels):
        wait_for(lambda: self.metric(name, **labels) == value, what=f"{name} {labels} = {value}")

    def memory(self):
        return anonymous_bytes(self.process.pid)


class service:
    """An application's listener, and the registration of its proxy, which has no check and so is healthy at once."""

    def __init__(self, mesh, name=None, upstreams=(), **settings):
        self.mesh, self.name, self.id = mesh, name or unique("service"), unique("proxy")
        self.port, self.proxy = free_port(), None
        self.listener = mesh.keep(socket.create_server((HOST, 0), backlog=512))
        self.listener.settimeout(TIMEOUT)
        self.settings = {
            "DestinationServiceName": self.name,
            "DestinationServiceID": self.name,
            "LocalServicePort": self.listener.getsockname()[1],
            "Upstreams": list(upstreams),
        }
        self.register(**settings)

    def register(self, **settings):
        self.settings.update(settings)
        body = {"Kind": "connect-proxy", "Name": self.name + "-proxy", "ID": self.id, "Address": HOST, "Port": self.port}
        self.mesh.put("/v1/agent/service/register", {**body, "Proxy": self.settings})
        path = "/v1/health/connect/" + self.name
        wait_for(lambda: self.id in [row["Service"]["ID"] for row in self.mesh.get(path)], what="the catalog entry")

    def start(self, *flags, **more):
        self.proxy = self.mesh.proxy("-proxy-id=" + self.id, *flags, **more).ready()
        return self

    def accept(self):
        connection = self.mesh.keep(self.listener.accept()[0])
        connection.settimeout(TIMEOUT)
        return connection

    def was_dialled(self):
        self.listener.setblocking(False)
        try:
            return bool(self.accept())
        except BlockingIOError:
            return False
        finally:
            self.listener.settimeout(TIMEOUT)


class mesh:
    """What one test starts and opens."""

    def __init__(self, agent, folder, token=""):
        self.agent, self.folder, self.headers = agent, folder, {"X-Consul-Token": token}
        self.proxies, self.resources = [], contextlib.ExitStack()

    def keep(self, resource):
        return self.resources.enter_context(resource)

    def get(self, path):
        return wait_for(lambda: (found := self.agent.get(path, headers=self.headers)).status == 200 and found, what=path).json()

    def put(self, path, body=None):
        done = self.agent.put(path, body, headers=self.headers)
        assert done.status == 200, done.text
        return done

    def intentions(self, destination, **actions):
        sources = [{"Name": name, "Action": action} for name, action in actions.items()]
        self.put("/v1/config", {"Kind": "service-intentions", "Name": destination.name, "Sources": sources})

    def proxy(self, *flags, **more):
        self.proxies.append(proxy(self.agent, self.folder, *flags, **more))
        return self.proxies[-1]

    def service(self, *more, **settings):
        return service(self, *more, **settings)

    def caller(self, destination, *flags, upstream=None, **settings):
        """A running service whose `upstream_port` leads to the destination."""
        port = free_port()
        made = self.service(upstreams=[{"DestinationName": destination.name, "LocalBindPort": port, **(upstream or {})}], **settings)
        made.upstream_port = port
        return made.start(*flags)

    def dial(self, port):
        return self.keep(socket.create_connection((HOST, port), TIMEOUT))

    def connect(self, caller, destination):
        """Both ends of a connection through both proxies."""
        return self.dial(caller.upstream_port), destination.accept()

    def tls_context(self, name=None, certificate=None):
        """Of a Connect-native client with this service's leaf, with this certificate, or with none."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(cadata="".join(root["RootCert"] for root in self.get("/v1/connect/ca/roots")["Roots"]))
        if name:
            leaf, file = self.get("/v1/agent/connect/ca/leaf/" + name), self.folder / unique("leaf")
            file.write_text(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
            context.load_cert_chain(file)
        if certificate:
            context.load_cert_chain(certificate.file, certificate.key)
        return context

    def dial_tls(self, destination, context, session=None):
        return self.keep(context.wrap_socket(self.dial(destination.port), session=session))

    def is_refused(self, destination, context, session=None):
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            assert self.dial_tls(destination, context, session).recv(1) == b""
        return not destination.was_dialled()

    def close(self):
        self.resources.close()
        end_processes(*(each.process for each in self.proxies))
