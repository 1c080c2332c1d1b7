"""A real agent in a process of its own, for tests: free ports, a data directory that outlives it."""
import http.client
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

from support.ports import free_port
from support.process_owner import end_detached, end_processes
from support.sanitizers import IS_INSTRUMENTED, TIMEOUT_FACTOR
from support.sealing import IS_WANTED, sealing
from support.sidecar_hosts import hosts_of

BINARY = os.environ.get("TROUPE") or str(
    pathlib.Path(__file__).resolve().parents[2] / "build" / "deploy" / "agent" / "troupe")
# At teardown a client shuts down without leaving, which would take seconds. The instrumented runs cover that too.
QUICK_STOP = {"skip_leave_on_interrupt": True}
STOP_SIGNAL = signal.SIGTERM if IS_INSTRUMENTED else signal.SIGINT


def wait_for(condition, seconds=10.0, every=0.02, what="the condition"):
    """The first truthy value of condition(); an assertion if there is none in time."""
    seconds *= TIMEOUT_FACTOR
    deadline = time.monotonic() + seconds
    while True:
        try:
            value = condition()
        except (OSError, http.client.HTTPException):
            value = None
        if value:
            return value
        assert time.monotonic() < deadline, f"{what} did not come true within {seconds} s"
        waited = time.monotonic() - (deadline - seconds)
        time.sleep(max(every, min(waited / 20, 5 * every)))  # polls cost CPU, so a long wait makes fewer


def has_logged(program, text):
    """Waits for it: a line may follow the event that a test has seen, and another thread writes it."""
    return wait_for(lambda: text in program.log_text(), what=f"{text!r} in the log")


def pause(process):
    """Returns once every thread has stopped. Until the kernel has scheduled one to take the signal, the others keep serving."""
    process.send_signal(signal.SIGSTOP)
    if process.returncode is None:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)


class answer:
    def __init__(self, response):
        self.status = response.status
        self.headers = {name.lower(): value for name, value in response.getheaders()}
        self.body = response.read()

    @property
    def text(self):
        return self.body.decode()

    def json(self):
        return json.loads(self.body)


class agent:
    """agent(...) starts; close() ends it; kill() is kill -9; start() again is a restart."""

    is_new_cluster = False

    def __init__(self, *flags, config=None, data_dir=None, server=True, environment=None, port=None, wait=True,
                 under=(), binary=BINARY):
        self.port = port or free_port()
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="troupe-test-"))
        self.data_dir = pathlib.Path(data_dir) if data_dir else self.home / "data"
        settings = {"ports": {"http": self.port, "dns": -1, "server": free_port(), "serf_lan": free_port(),
                              "serf_wan": free_port(), "grpc": -1, "grpc_tls": -1}}
        if not server and "-server" not in flags:
            settings.update(QUICK_STOP)
        settings.update(config or {})
        self.ports = settings["ports"]
        folder = sealing(BINARY, self.home / "sealed", settings, flags, server) if IS_WANTED else None
        (self.home / "agent.json").write_text(json.dumps(settings))
        # `under`: a program that becomes the agent.
        self.command = [*under, binary, "agent", "-node=n1", "-bind=127.0.0.1", "-data-dir", str(self.data_dir),
                        *(["-config-dir", str(folder)] if folder else []),
                        "-config-file", str(self.home / "agent.json"), *flags]
        if server:
            self.command += ["-server", "-bootstrap-expect=1"]
        self.environment = {**os.environ, **(environment or {})}
        self.process = None
        has_state = self.data_dir.exists() or any(word in str(each) for each in flags for word in ("snapshot", "drill"))
        self.is_new_cluster = server and binary == BINARY and not has_state and "bootstrap_snapshot" not in settings
        self.start(wait)

    def start(self, wait=True):
        self.log = open(self.home / "log", "ab")
        begin = self.log.tell()
        self.process = subprocess.Popen(self.command, stdout=self.log, stderr=self.log, env=self.environment)
        self.process.stop_signal = STOP_SIGNAL
        if wait:
            self.wait_for_leader()
            wait_for(lambda: self.has_logged_its_start(begin), what="the end of the startup messages")

    def has_logged_its_start(self, begin):
        """The API serves before the banner and the warnings are written. A higher log level hides the line after them."""
        text = (self.home / "log").read_bytes()[begin:]
        return b"agent running!" in text or b"[INFO]" not in text

    def has_registered_itself(self):
        """As in Consul, that follows the election, and a session needs it. The log needs no token, and counts as no request."""
        text = self.log_text()
        return "timeline: member " in text or "[INFO]" not in text

    def wait_for_leader(self):
        wait_for(self.has_leader, what="a leader")
        if self.is_new_cluster:
            wait_for(self.has_registered_itself, what="its node in the catalog")

    def has_leader(self):
        assert self.process.poll() is None, "the agent ended:\n" + self.log_text()
        found = self.get("/v1/status/leader")
        return found.status == 200 and len(found.text) > 2

    def log_text(self):
        return (self.home / "log").read_text(errors="replace")

    def request(self, method, path, body=None, headers=None, timeout=30 * TIMEOUT_FACTOR):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)
        try:
            if isinstance(body, (dict, list)):
                body = json.dumps(body)
            connection.request(method, path, body=body, headers=headers or {})
            return answer(connection.getresponse())
        finally:
            connection.close()

    def get(self, path, **more):
        return self.request("GET", path, **more)

    def put(self, path, body=None, **more):
        return self.request("PUT", path, body=body, **more)

    def pause(self):
        pause(self.process)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self, how=signal.SIGTERM, seconds=10):
        """Ends the agent by a signal; its exit code."""
        self.process.send_signal(how)
        return self.process.wait(seconds * TIMEOUT_FACTOR)

    def close(self):
        end_processes(self.process)
        for host in hosts_of(self.data_dir):
            end_detached(host)
        shutil.rmtree(self.home, ignore_errors=True)
