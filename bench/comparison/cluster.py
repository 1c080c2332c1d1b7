"""Starts servers of either program from the same configuration."""

import contextlib
import http.client
import json
import os
import pathlib
import socket
import ssl
import subprocess
import tempfile
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

HOST = "127.0.0.1"
KEYS = 1000
VALUE = "v" * 100
SERVICES = 10
INSTANCES = 10
START_TIMEOUT = 90
MANAGEMENT_TOKEN = str(uuid.uuid4())
CLIENT_TOKEN = str(uuid.uuid4())
CLIENT_RULES = """
key_prefix "bench/" { policy = "write" }
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
"""


class BenchmarkError(Exception):
    pass


@dataclass(frozen=True)
class Credentials:
    """Certificates and a gossip key, shared by both programs."""

    folder: pathlib.Path
    gossip_key: str
    client: ssl.SSLContext

    @classmethod
    def create(cls, consul: str, folder: pathlib.Path) -> "Credentials":
        for command in ["ca", "create"], ["cert", "create", "-server"]:
            subprocess.run([consul, "tls", *command], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        key = subprocess.check_output([consul, "keygen"], text=True).strip()
        return cls(folder, key, ssl.create_default_context(cafile=folder / "consul-agent-ca.pem"))

    def settings(self) -> dict[str, Any]:
        files = {"ca_file": "consul-agent-ca.pem", "cert_file": "dc1-server-consul-0.pem", "key_file": "dc1-server-consul-0-key.pem"}
        tokens = {"initial_management": MANAGEMENT_TOKEN, "agent": MANAGEMENT_TOKEN, "default": CLIENT_TOKEN}
        return {
            "encrypt": self.gossip_key,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "tls": {
                "defaults": {setting: str(self.folder / name) for setting, name in files.items()},
                "internal_rpc": {"verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True},
            },
        }


@dataclass
class Server:
    command: list[str]
    log: pathlib.Path
    ports: dict[str, int]
    tls: ssl.SSLContext | None
    process: subprocess.Popen[bytes] | None = None

    @property
    def api_port(self) -> int:
        return self.ports["https" if self.tls else "http"]

    def start(self) -> None:
        with self.log.open("ab") as output:
            self.process = subprocess.Popen(self.command, stdout=output, stderr=output)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None

    def connect(self, timeout: float = 30) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(HOST, self.api_port, timeout=timeout, context=self.tls)
        return http.client.HTTPConnection(HOST, self.api_port, timeout=timeout)

    def request(self, path: str, body: object = None, timeout: float = 30) -> bytes:
        with contextlib.closing(self.connect(timeout)) as connection:
            return exchange(connection, path, body, MANAGEMENT_TOKEN if self.tls else "")

    def proc(self, name: str) -> pathlib.Path:
        if not self.process:
            raise BenchmarkError("the server is not running")
        return pathlib.Path(f"/proc/{self.process.pid}/{name}")


def exchange(connection: http.client.HTTPConnection, path: str, body: object, token: str) -> bytes:
    """A GET, or with a body a PUT. Any status but 200 is an OSError."""
    text = body if body is None or isinstance(body, str) else json.dumps(body)
    connection.request("GET" if body is None else "PUT", path, text, {"X-Consul-Token": token} if token else {})
    response = connection.getresponse()
    content = response.read()
    if response.status != 200:
        raise OSError(f"{path}: HTTP {response.status} {content[:200]!r}")
    return content


@dataclass
class Cluster:
    program: str
    servers: list[Server]
    token: str  # for the load; empty without ACLs

    def cpu_seconds(self) -> float:
        """User and system time of all servers, including threads that have exited."""
        stats = [each.proc("stat").read_text().rsplit(") ", 1)[1].split() for each in self.servers]
        return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")

    def leader(self) -> Server:
        """Waits until every server is a voter, knows the leader, and can write."""
        deadline = time.monotonic() + START_TIMEOUT
        while time.monotonic() < deadline and all(each.process and each.process.poll() is None for each in self.servers):
            with contextlib.suppress(OSError, http.client.HTTPException):
                for each in self.servers:
                    each.request("/v1/kv/ready", VALUE)
                voters = [
                    each for each in json.loads(self.servers[0].request("/v1/operator/raft/configuration"))["Servers"] if each["Voter"]
                ]
                addresses = [each["Address"] for each in voters if each["Leader"]]
                if len(voters) == len(self.servers) and addresses:
                    return next(each for each in self.servers if addresses[0] == f"{HOST}:{each.ports['server']}")
            time.sleep(0.1)
        raise BenchmarkError(f"{self.program} exited or elected no leader:\n" + "".join(each.log.read_text() for each in self.servers))

    def fill(self) -> None:
        token = MANAGEMENT_TOKEN if self.token else ""
        with contextlib.closing(self.leader().connect()) as connection:
            if self.token:
                exchange(connection, "/v1/acl/policy", {"Name": "bench", "Rules": CLIENT_RULES}, token)
                exchange(connection, "/v1/acl/token", {"SecretID": self.token, "Policies": [{"Name": "bench"}]}, token)
            for key in range(KEYS):
                exchange(connection, f"/v1/kv/bench/{key}", VALUE, token)
            for number in range(SERVICES):
                exchange(connection, "/v1/agent/service/register", {"Name": f"service-{number}", "Port": 8080, "Tags": ["v1"]}, token)
            for number in range(INSTANCES):
                check = {"CheckID": "web", "Name": "web", "ServiceID": "web", "Status": "passing"}
                row = {
                    "Node": f"web-{number}",
                    "Address": f"10.0.0.{number + 1}",
                    "Service": {"Service": "web", "Port": 80},
                    "Check": check,
                }
                exchange(connection, "/v1/catalog/register", row, token)


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]


@contextlib.contextmanager
def run_cluster(program: str, size: int, parent: pathlib.Path, credentials: Credentials | None) -> Iterator[Cluster]:
    numbers = iter(free_ports(4 * size))
    ports = [{name: next(numbers) for name in ("https" if credentials else "http", "dns", "server", "serf_lan")} for _ in range(size)]
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        cluster = Cluster(program, [], CLIENT_TOKEN if credentials else "")
        for index, own in enumerate(ports):
            config = {
                "node_name": f"server-{index}",
                "server": True,
                "bootstrap_expect": size,
                "data_dir": str(folder / f"data-{index}"),
                "bind_addr": HOST,
                "client_addr": HOST,
                "ports": {"http": -1, "serf_wan": -1, "grpc": -1, "grpc_tls": -1, **own},
                "retry_join": [f"{HOST}:{other['serf_lan']}" for other in ports if other is not own],
                "retry_interval": "1s",
                "limits": {"http_max_conns_per_client": 10000},
                "performance": {"raft_multiplier": 1},
                "disable_update_check": True,
                "log_level": "error",
                **(credentials.settings() if credentials else {}),
            }
            file = folder / f"{index}.json"
            file.write_text(json.dumps(config))
            server = Server(
                [program, "agent", f"-config-file={file}"], folder / f"{index}.log", own, credentials.client if credentials else None
            )
            server.start()
            stack.callback(server.kill)  # the data is discarded, so a graceful leave would only take time
            cluster.servers.append(server)
        cluster.fill()
        yield cluster
