"""A datacenter of real processes: a network namespace for every node, all joined by one switch."""
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys

from support.access import ROOT
from support.agent import BINARY, QUICK_STOP, STOP_SIGNAL, answer, pause, wait_for
from support.process_owner import end_processes
from support.recovery import wait_for_own_state

from faults import namespaces
from faults.privileges import require_tun

BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or pathlib.Path(__file__).resolve().parents[2] / "build")
SLOW_DISK = BUILD / "tests" / "faults" / "slow_disk.so"
SHIFTED_CLOCK = BUILD / "tests" / "faults" / "shifted_clock.so"
LONG_WIRE = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "long_wire.py"
HTTP_PORT = 8500
# Nobody may do anything without a token, which whoever shows none is given: what goes on between the
# nodes has to be allowed by itself.
LOCKED = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "default": ROOT}}


def preloading(*libraries):
    """The variables that preload them. LD_PRELOAD gets only their names, because it splits a path at its spaces."""
    folders = [*(str(each.parent) for each in libraries), os.environ.get("LD_LIBRARY_PATH")]
    return {"LD_PRELOAD": ":".join(each.name for each in libraries), "LD_LIBRARY_PATH": ":".join(filter(None, folders))}


def share_number(path, number):
    """In place, because a running agent has mapped the file (shared_number.hpp)."""
    path.touch()
    with open(path, "r+b") as file:
        file.write(struct.pack("=i", number))


class local_connection(http.client.HTTPConnection):
    """To the agent of a node by the loopback of its namespace: whatever happens to the network, it is there."""

    def __init__(self, network, timeout):
        super().__init__("127.0.0.1", HTTP_PORT, timeout=timeout)
        self.network = network

    def connect(self):
        with self.network.entered():
            self.sock = socket.create_connection((self.host, self.port), self.timeout)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


class node:
    """One agent and its namespace, its data in a file system of its own."""

    def __init__(self, name, address, home, settings, disk_megabytes, clock_ahead=0, sealing=None):
        self.sealing = sealing  # a folder of configuration
        self.name, self.address, self.home = name, address, home
        (home / "log").touch()
        self.label = name  # in failure messages
        self.is_server = settings.get("server", False)
        self.network = namespaces.network()
        self.disk = home / "disk"
        namespaces.mount_memory(self.disk, disk_megabytes)
        self.delay, self.clock = home / "delay", home / "clock"
        self.slow_disk(0)
        self.shift_clock(clock_ahead)
        (home / "agent.json").write_text(json.dumps(
            {"node_name": name, "data_dir": str(self.disk / "data"), "bind_addr": address, "log_level": "debug",
             "ports": {"dns": -1, "grpc": -1, "grpc_tls": -1}, **QUICK_STOP, **settings}))
        self.binary, self.process = BINARY, None
        self.is_running = False

    def configure(self, **settings):
        """For its next start."""
        file = self.home / "agent.json"
        file.write_text(json.dumps(json.loads(file.read_text()) | settings))

    # -- the process

    def start(self):
        # The loader would only warn, and the faults that they inject would not happen.
        assert SLOW_DISK.exists() and SHIFTED_CLOCK.exists(), f"the libraries in {SLOW_DISK.parent} are not built"
        with open(self.home / "log", "ab") as log:
            # Whoever kills the test kills its agents. Linux shares the CPU by session, so in a common one a compiler would starve them all.
            self.process = subprocess.Popen(
                self.network.command("setpriv", "--pdeathsig", "KILL", self.binary, "agent",
                                     *([f"-config-dir={self.sealing}"] if self.sealing else []),
                                     "-config-file", self.home / "agent.json"),
                stdout=log, stderr=log, stdin=subprocess.DEVNULL, start_new_session=True,
                env={**os.environ, **preloading(SLOW_DISK, SHIFTED_CLOCK), "SLOW_DISK": str(self.delay),
                     "CLOCK_AHEAD": str(self.clock)})
        self.process.stop_signal = STOP_SIGNAL
        self.is_running = True

    def kill(self):
        self.is_running = False
        self.process.kill()
        self.process.wait()

    def expect_end(self, seconds):
        """It is to end by itself: its exit code."""
        self.is_running = False
        return self.process.wait(seconds)

    def pause(self):
        pause(self.process)

    def go_on(self):
        self.process.send_signal(signal.SIGCONT)

    def shift_clock(self, seconds_ahead):
        share_number(self.clock, seconds_ahead)

    def died(self):
        """Whether it ended though nobody asked it to."""
        return self.is_running and self.process.poll() is not None

    # -- the network

    def limit_bandwidth(self, megabits):
        """Of all that this node sends, per second."""
        self.network.run("tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", f"{megabits}mbit", "burst", "256kb", "latency", "10ms")

    # -- the disk

    def slow_disk(self, milliseconds):
        """What each wait for the disk takes longer, from now on."""
        share_number(self.delay, milliseconds * 1000)

    def fill_disk(self, but_bytes=0):
        with open(self.disk / "ballast", "wb", buffering=0) as file:
            block = bytes(1 << 16)
            try:
                while True:
                    file.write(block)
            except OSError:
                file.truncate(file.tell() - but_bytes)

    def free_disk(self):
        (self.disk / "ballast").unlink()

    def wipe(self):
        """Whoever began the datacenter comes back as one who joins it, as everybody else does."""
        shutil.rmtree(self.disk / "data")
        if self.sealing and self.sealing.name == "first":
            self.sealing = self.sealing.parent / "further"

    # -- what it says

    def connection(self, timeout):
        return local_connection(self.network, timeout)

    def get(self, path, timeout=5):
        connection = self.connection(timeout)
        try:
            connection.request("GET", path)
            return answer(connection.getresponse())
        finally:
            connection.close()

    def put(self, path, body, timeout=5):
        connection = self.connection(timeout)
        try:
            connection.request("PUT", path, body=json.dumps(body))
            return answer(connection.getresponse())
        finally:
            connection.close()

    def log_text(self):
        return (self.home / "log").read_text(errors="replace")

    def proc(self, name):
        return (pathlib.Path("/proc") / str(self.process.pid) / name).read_text()

    def kilobytes(self, field):
        """A field of /proc/PID/status."""
        (line,) = [line for line in self.proc("status").splitlines() if line.startswith(field + ":")]
        return int(line.split()[1])

    def descriptors(self):
        """Beyond one for each segment of the log, whose number depends on how fast the load wrote. A deleted segment counts."""
        targets = []
        for entry in os.scandir(f"/proc/{self.process.pid}/fd"):
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                targets.append(os.readlink(entry))
        return len(targets) - len({target for target in targets if target.endswith(".segment")})

    def close(self):
        self.is_running = False
        end_processes(self.process)
        namespaces.unmount(self.disk)
        self.network.close()


def sealed(home, address):
    """What `troupe secure` writes for the first server at that address, and for all that join it."""

    def run(*words):
        return subprocess.run([BINARY, "secure", *words], capture_output=True, text=True, check=True).stdout

    token = run(f"-config-dir={home / 'first'}", f"-bind={address}", "-uses=1000").split()[-1]
    run("join", "-server", f"-config-dir={home / 'further'}", f"-bind={address}", token)
    return home / "first", home / "further"


class datacenter:
    """Three servers and two client agents, once start() has waited until all know all. Sealed as an operator would have
    it, unless the test is about something else."""

    def __init__(self, home, servers=3, clients=2, disk_megabytes=512, net="10.77.0", clocks_ahead=(0,), is_sealed=True, **more):
        # So many seconds, node by node and then again from the first.
        self.switch = namespaces.switch()
        self.home, self.nodes, self.net = home, [], net
        addresses = [f"{net}.{n + 1}" for n in range(servers + clients)]
        common = {"retry_join": addresses[:servers], "retry_interval": "1s", "acl": LOCKED, **more}
        first, further = sealed(home, addresses[0]) if is_sealed else (None, None)
        if is_sealed:
            common["auto_config"] = {"server_addresses": addresses[:servers]}
        for n, address in enumerate(addresses):
            name = f"server-{n + 1}" if n < servers else f"client-{n + 1 - servers}"
            (home / name).mkdir(parents=True)
            settings = {**common, "server": n < servers}
            if n < servers and not is_sealed:
                settings["bootstrap_expect"] = servers
            ahead = clocks_ahead[n % len(clocks_ahead)]
            self.nodes.append(node(name, address, home / name, settings, disk_megabytes, ahead, further if n else first))
            self.switch.connect(name, self.nodes[-1].network, address)
            # What is not of this datacenter leaves by the switch, if there is a way: see line.
            self.nodes[-1].network.run("ip", "route", "add", "default", "via", f"{net}.254")
        self.switch.network.run("ip", "address", "add", f"{net}.254/24", "dev", "bridge")
        self.switch.network.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")

    def start(self):
        for each in self.nodes:
            each.start()
        self.wait_until_whole()
        for each in self.nodes:
            assert each.put("/v1/agent/service/register", {"Name": f"on-{each.name}", "Port": 80}).status == 200
        self.wait_until_whole()

    @property
    def servers(self):
        return [each for each in self.nodes if each.is_server]

    def running(self):
        return [each for each in self.nodes if each.is_running]

    def leader(self, asked=None, but_not=None):
        """The node that `asked` (default: any that answers) takes for the leader."""

        def find():
            for each in [asked] if asked else self.running():
                try:
                    at = each.get("/v1/status/leader", timeout=1).json().rpartition(":")[0]
                except (OSError, http.client.HTTPException, ValueError):
                    continue
                for server in self.servers:
                    if server.address == at and server is not but_not:
                        return server
            return None

        return wait_for(find, seconds=20, what="a leader")

    def term(self):
        """Of Raft: it grows with every election."""
        return int(self.leader().get("/v1/agent/self").json()["Stats"]["raft"]["term"])

    def followers(self):
        leader = self.leader()
        return [each for each in self.servers if each is not leader]

    def serf_health(self, asked, of):
        """The status of serfHealth of one node in the catalog as another reads it."""
        checks = asked.get(f"/v1/health/node/{of.name}").json()
        return next((check["Status"] for check in checks if check["CheckID"] == "serfHealth"), None)

    def what_is_missing(self, each):
        """Why a running node does not see the datacenter as it is; empty if it does."""
        wanted = {other.name for other in self.running()}
        answer = each.get("/v1/catalog/nodes")
        if answer.status != 200:
            return f"{each.name} answers {answer.text}"
        nodes = {entry["Node"] for entry in answer.json()}
        if not wanted <= nodes:
            return f"{each.name} does not know {sorted(wanted - nodes)}"
        health = {check["Node"]: check["Status"] for check in each.get("/v1/health/state/any").json()
                  if check["CheckID"] == "serfHealth"}
        ill = {name: health.get(name) for name in wanted if health.get(name) != "passing"}
        return f"{each.name} has serfHealth {ill}" if ill else ""

    def wait_until_whole(self, seconds=30):
        """Every running node reads a catalog in which all running nodes are and are healthy."""
        missing = {}

        def is_whole():
            for each in self.running():
                assert not each.died(), f"{each.name} ended by itself"
                missing[each.name] = f"{each.name} does not answer"
                missing[each.name] = self.what_is_missing(each)
            return not any(missing.values())

        try:
            wait_for(is_whole, seconds=seconds, every=0.1)
        except AssertionError as late:
            raise AssertionError(f"not whole after {seconds} s: {missing}") from late

    def wait_for_serf_health(self, of, status, seconds=25):
        """Until all other running nodes read this status of serfHealth."""
        others = [each for each in self.running() if each is not of]
        wait_for(lambda: all(self.serf_health(each, of) == status for each in others), seconds=seconds, every=0.1,
                 what=f"{of.name} {status} in the catalog")

    def wait_until_servers_agree(self, seconds=10):
        """Every server's own copy of the data is the same."""

        def copies():
            paths = ("/v1/kv/?recurse&stale", "/v1/catalog/nodes?stale", "/v1/health/state/any?stale")
            return [[each.get(path).body for path in paths] for each in self.servers]

        for server in self.servers:
            wait_for_own_state(server, lambda: len(set(map(tuple, copies()))) == 1, seconds, "the same data on every server")

    def close(self):
        for each in self.nodes:
            each.slow_disk(0)
        end_processes(*(each.process for each in self.nodes))
        for each in self.nodes:
            each.close()
        self.switch.close()


class line:
    """Between two datacenters: so many milliseconds long, and some of what travels on it is lost."""

    def __init__(self, one, other, milliseconds=0, loss_percent=0):
        require_tun()
        self.ends = [(one, other), (other, one)]
        paths = [each.switch.network.path for each in (one, other)]
        self.process = subprocess.Popen([sys.executable, LONG_WIRE, *paths, str(milliseconds), f"--loss={loss_percent}"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True)
        assert self.process.stdout.readline() == "ready\n"
        self.heal()

    def heal(self):
        for here, there in self.ends:
            here.switch.network.run("nft", "flush", "ruleset")
            here.switch.heal()
            here.switch.network.run("ip", "link", "set", "far", "up")
            here.switch.network.run("ip", "route", "replace", f"{there.net}.0/24", "dev", "far")

    def set_length(self, milliseconds):
        print(milliseconds, file=self.process.stdin, flush=True)

    def cut(self):
        """Silently: nobody is told that there is no way."""
        for here, _ in self.ends:
            self._drop(here)

    def cut_from(self, here):
        """Nothing of it arrives at the other one any more."""
        self._drop(here)

    def _drop(self, here):
        here.switch.network.run("nft", "add table ip line; add chain ip line out { type filter hook forward priority 0; }; "
                                "add rule ip line out oifname far drop")

    def close(self):
        self.process.stdin.close()
        self.process.wait()
