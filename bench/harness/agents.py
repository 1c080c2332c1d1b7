"""Starts an agent of troupe or Consul, sends it requests, and reads what it costs."""

import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import resource
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

HOST = "127.0.0.1"
TIMEOUT = 120
METRICS = {"prometheus_retention_time": "1h", "disable_hostname": True}
PORT_NUMBERS = itertools.count(os.getpid() * 200)
T = TypeVar("T")


class BenchmarkError(Exception):
    pass


FAILURES = (BenchmarkError, OSError, http.client.HTTPException, subprocess.CalledProcessError)


def require(condition: object, problem: str) -> None:
    if not condition:
        raise BenchmarkError(problem)


@contextlib.contextmanager
def benchmark() -> Iterator[contextlib.ExitStack]:
    """The scope of a script's agents, which also end on SIGTERM. A failure ends the script with its message."""
    open_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (open_files, open_files))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    try:
        with contextlib.ExitStack() as stack:
            yield stack
    except FAILURES as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


def scratch_folder(stack: contextlib.ExitStack, parent: pathlib.Path | None = None) -> pathlib.Path:
    return pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-bench-", dir=parent))).absolute()


def free_port() -> int:
    """Below the ephemeral range, so that no outgoing connection takes it before the agent does."""
    for number in itertools.islice(PORT_NUMBERS, 20_000):
        with contextlib.suppress(OSError), socket.create_server((HOST, 10_000 + number % 20_000)) as probe:
            return int(probe.getsockname()[1])
    raise BenchmarkError(f"no free port on {HOST}")


def wait_for(attempt: Callable[[], T | None], what: str, pause: float = 0.02) -> T:
    """Repeats until the result is true. A failed request counts as false."""
    deadline, cause = time.monotonic() + TIMEOUT, ""
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except (OSError, http.client.HTTPException) as error:
            cause = f": {error}"
        time.sleep(pause)
    raise BenchmarkError(f"timed out waiting for {what}{cause}")


def cpu_seconds(process: subprocess.Popen[bytes]) -> float:
    """User and system time of all threads, from the clock that clock_getcpuclockid(3) names. /proc counts in steps of 10 ms."""
    return time.clock_gettime(~process.pid << 3 | 2)


def wakeups(process: subprocess.Popen[bytes]) -> int:
    """How often its threads have gone to sleep. Those that have ended no longer count."""
    total = 0
    for thread in pathlib.Path(f"/proc/{process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            total += int(re.findall(r"\nvoluntary_ctxt_switches:\s+(\d+)", (thread / "status").read_text())[0])
    return total


def memory_bytes(process: subprocess.Popen[bytes], field: str) -> int:
    return int(re.findall(rf"{field}:\s+(\d+) kB", pathlib.Path(f"/proc/{process.pid}/status").read_text())[0]) * 1024


class Connection(contextlib.AbstractContextManager["Connection"]):
    """A keep-alive connection. Any status but 200 is an OSError."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None, token: str = "") -> None:
        self.http = http.client.HTTPSConnection(HOST, port, context=tls) if tls else http.client.HTTPConnection(HOST, port)
        self.http.timeout = TIMEOUT
        self.headers = {"X-Consul-Token": token} if token else {}
        self.path = ""
        self.index = 0  # of the last response

    def __exit__(self, *_: object) -> None:
        self.http.close()

    def send(self, path: str, body: object = None, method: str = "") -> None:
        """By default a GET, or with a body a PUT."""
        self.path = path
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        if self.http.sock is None:
            self.http.connect()
        # http.client writes head and body separately, which would wake the agent once or twice at random.
        self.http.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        self.http.request(method or ("GET" if body is None else "PUT"), path, data, self.headers)
        self.http.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)

    def receive(self) -> bytes:
        response = self.http.getresponse()
        content = response.read()
        if response.status != 200:
            raise OSError(f"{self.path}: HTTP {response.status} {content[:200]!r}")
        self.index = int(response.headers.get("X-Consul-Index", 0))
        return content

    def request(self, path: str, body: object = None, method: str = "") -> bytes:
        self.send(path, body, method)
        return self.receive()


class Agent:
    """Starts at once, by default as the only server of its datacenter. `settings` are those of a configuration file."""

    def __init__(self, program: str, stack: contextlib.ExitStack, parent: pathlib.Path | None = None, **settings: Any) -> None:
        self.program, self.folder = program, scratch_folder(stack, parent)
        self.tls = ssl.create_default_context(cafile=settings["tls"]["defaults"]["ca_file"]) if "tls" in settings else None
        self.token = settings.get("acl", {}).get("tokens", {}).get("agent", "")
        api = "https" if self.tls else "http"
        self.ports: dict[str, int] = dict.fromkeys(("http", "serf_wan", "grpc", "grpc_tls"), -1)
        self.ports |= {name: free_port() for name in (api, "dns", "server", "serf_lan")} | settings.pop("ports", {})
        self.port = self.ports[api]
        defaults = {
            "node_name": f"agent-{self.port}",
            "server": True,
            "bootstrap_expect": int(settings.get("server", True)),
            "data_dir": str(self.folder / "data"),
            "bind_addr": HOST,
            "client_addr": HOST,
            "ports": self.ports,
            "retry_interval": "1s",
            "retry_interval_wan": "1s",
            "limits": {"http_max_conns_per_client": resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 100, "https_handshake_timeout": "1m"},
            "disable_update_check": True,
            "log_level": "error",
        }
        (self.folder / "agent.json").write_text(json.dumps(defaults | settings))
        self.start()
        stack.callback(self.kill)  # the data is discarded, so a graceful leave would only take time

    def start(self) -> None:
        self.started = time.monotonic()
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen([self.program, "agent", f"-config-file={self.folder}/agent.json"], stdout=log, stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def address(self, port: str) -> str:
        return f"{HOST}:{self.ports[port]}"

    def connect(self, token: str = "") -> Connection:
        if self.process.poll() is not None:
            raise BenchmarkError(f"{self.program} has exited:\n{(self.folder / 'log').read_text()[-2000:]}")
        return Connection(self.port, self.tls, token or self.token)

    def request(self, path: str, body: object = None, method: str = "") -> bytes:
        with self.connect() as connection:
            return connection.request(path, body, method)

    def json(self, path: str, body: object = None, method: str = "") -> Any:
        return json.loads(self.request(path, body, method))

    def metric(self, name: str) -> float:
        """Needs `telemetry=METRICS`."""
        found = re.search(rf"^consul_{name} (\S+)", self.request("/v1/agent/metrics?format=prometheus").decode(), re.MULTILINE)
        return float(found[1]) if found else 0

    def wait_for_write(self, query: str = "") -> None:
        wait_for(lambda: self.request(f"/v1/kv/ready{query}", b"1"), f"{self.program} to accept a write", 0.005)

    def wait_for_ca(self) -> None:
        wait_for(lambda: b"RootCert" in self.request("/v1/connect/ca/roots"), f"the CA of {self.program}")
