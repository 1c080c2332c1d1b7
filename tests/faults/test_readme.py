"""The commands of the root's README, run as they stand there by somebody who follows it from top to bottom."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

import pytest

from faults import namespaces
from support.agent import BINARY, wait_for
from support.failures import has_failed

README = pathlib.Path(__file__).resolve().parents[2] / "README.md"

# Lines that other tests run, or that need what is not here; each still has to stand in README.
NOT_RUN = {
    "apt install ./troupe_": "tests/package installs the package",
    "deploy/run": "it builds",
    "tests/run": "that is us",
    "troupe join 10.0.0.7:7946": "tests/gossip has a serf agent",
    "mv /opt/consul/raft": "there is no Consul here",
    "troupe force-leave web-3": "nobody has failed",
    "curl -N": "it has no end",
    "troupe timeline -follow": "nor has this",
}
# So long nobody waits in a test.
SHORTER = {"wait=5m": "wait=1s"}

# A failed request fails the line, and a name that is not found too.
AS_CHECKED = """
set -e
curl() { command curl -sS --fail-with-body "$@"; }
dig() { command dig +tries=1 "$@" | tee /dev/stderr | grep -q 'status: NOERROR'; }
"""


def blocks(heading):
    """The indented blocks of a section, each a list of commands with their continued lines joined."""
    section = re.search(rf"^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", README.read_text(), re.M | re.S).group(1)
    found = re.findall(r"(?:^(?: {4}.*)?\n)+", section, re.M)
    texts = ["\n".join(line[4:] for line in block.strip("\n").split("\n")) for block in found if block.strip()]
    return [text for text in texts if text.strip()]


def commands(text):
    joined = re.sub(r"\\\n\s*", "", text)
    return [line for line in joined.split("\n") if line.strip()]


class machine:
    """A computer with an address, a name, and a disk of its own for /var/lib/troupe."""

    def __init__(self, wires, home, address):
        self.address, self.home = address, home / address
        self.home.mkdir()
        (self.home / "data").mkdir()
        (self.home / "bin").mkdir()
        for name in ("troupe", "consul"):
            (self.home / "bin" / name).symlink_to(BINARY)
        self.network = namespaces.network()
        wires.connect("p" + address.replace(".", "-"), self.network, address)
        self.network.run("ip", "route", "add", "10.0.0.0/8", "dev", "eth0")
        self.agent = self.web = None

    def shell(self, text):
        """A command that runs `text` here."""
        name = "host-" + self.address.replace(".", "-")
        prepared = (
            f"hostname {name} && mkdir -p /var/lib/troupe && mount --bind {self.home}/data /var/lib/troupe && cd {self.home} && {text}"
        )
        return self.network.command("unshare", "--mount", "--uts", "setpriv", "--pdeathsig", "KILL", "bash", "-c", prepared)

    def environment(self):
        return {**os.environ, "PATH": f"{self.home}/bin:{os.environ['PATH']}"}

    def start(self, command):
        with open(self.home / "log", "ab") as log:
            self.agent = subprocess.Popen(self.shell("exec " + command), stdout=log, stderr=log, env=self.environment())

    def serve(self, port):
        """Answers the checks of README's service."""
        self.web = subprocess.Popen(
            self.network.command(
                "setpriv", "--pdeathsig", "KILL", sys.executable, "-m", "http.server", port, "--directory", self.home / "data"
            ),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def run(self, text, check=True):
        done = subprocess.run(
            self.shell(text), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, env=self.environment(), check=False
        )
        assert done.returncode == 0 or not check, f"{text}\n{done.stdout}\n" + (self.home / "log").read_text()[-3000:]
        return done.stdout

    def has_leader(self):
        return self.run("curl -sf localhost:8500/v1/status/leader", check=False).strip('"\n') != ""

    def close(self):
        for each in filter(None, (self.agent, self.web)):
            each.kill()
            each.wait()
        self.network.close()


@pytest.fixture
def machines(scratch, request):
    """machines(address) gives one; all are joined by a wire."""
    home = pathlib.Path(tempfile.mkdtemp(dir=scratch))
    wires, made = namespaces.switch(), {}

    def at(address):
        if address not in made:
            made[address] = machine(wires, home, address)
        return made[address]

    yield at
    for each in made.values():
        if has_failed(request.node) and each.agent:
            print(f"-- {each.address}", *(each.home / "log").read_text().splitlines()[-25:], sep="\n")
        each.close()
    wires.close()


def follow(on, text):
    """Types a block's lines one after the other, in one shell."""
    lines = [line for line in commands(text) if not any(line.startswith(start) for start in NOT_RUN)]
    script = "\n".join(lines)
    for longer, shorter in SHORTER.items():
        script = script.replace(longer, shorter)
    return on.run(AS_CHECKED + script) if lines else ""


def test_what_is_not_run_stands_there():
    text = README.read_text()
    for start in NOT_RUN:
        assert "\n    " + start in text, start


def test_a_first_service(machines):
    here = machines("10.0.0.1")
    here.start("troupe agent -dev")
    wait_for(here.has_leader, what="a leader")
    here.serve(8080)
    for text in blocks("A first service"):
        if text.startswith("dig "):
            wait_for(lambda: "web1" in here.run("curl -sS 'localhost:8500/v1/health/service/web?passing'"), what="a passing check")
        if not text.startswith("import consul"):
            follow(here, text)
            continue
        (here.home / "register.py").write_text(text)
        if here.run(f"{sys.executable} -c 'import consul' && echo there", check=False).endswith("there\n"):
            here.run(f"{sys.executable} register.py")


def start_as_told(machines, text, network):
    """Three servers by the line of README, each with its own -bind; then any other agents of the block."""
    line = commands(text)[0]
    for number in (1, 2, 3):
        address = f"{network}.{number}"
        machines(address).start(re.sub(r"-bind \S+", f"-bind {address}", line))
    for number in (1, 2, 3):
        wait_for(machines(f"{network}.{number}").has_leader, seconds=30, what=f"a leader at {network}.{number}")


def test_servers_clients_and_another_datacenter(machines):
    servers, client, operating = blocks("Three servers and their clients")
    start_as_told(machines, servers, "10.0.0")
    at_client = machines("10.0.0.9")
    at_client.start(commands(client)[0])
    wait_for(at_client.has_leader, seconds=30, what="a leader for the client")
    follow(at_client, operating)
    [looking_back] = blocks("What happened, and when")
    assert "server host-10-0-0-1: voter" in follow(at_client, looking_back)

    another, asking, _ = blocks("Several datacenters")  # the last one is configuration
    start_as_told(machines, another, "10.1.0")
    wait_for(lambda: "dc2" in at_client.run("troupe catalog datacenters"), seconds=30, what="the other datacenter")
    there = machines("10.1.0.1")
    there.run("""curl -sS -X PUT localhost:8500/v1/agent/service/register -d '{"Name": "web", "Port": 80}'""")
    wait_for(lambda: "web" in there.run("curl -sS localhost:8500/v1/catalog/services"), what="the service")
    assert '"web"' in follow(at_client, asking)
    assert "host-10-1-0-3.dc2" in machines("10.0.0.1").run("troupe members -wan")


def test_the_pool(machines):
    [block] = blocks("The pool")
    making_a_key, starting, *operating = commands(block)
    assert making_a_key == "KEY=$(troupe keygen)"
    here = machines("10.0.0.1")
    key = here.run("troupe keygen").strip()
    here.start(starting.replace('"$KEY"', key).replace("-data-dir D", "-data-dir /var/lib/troupe"))
    wait_for(here.has_leader, what="a leader")
    new = here.run("troupe keygen").strip()
    said = follow(here, "\n".join(operating).replace("NEW", new).replace('"$KEY"', key))
    assert "Removing gossip encryption key" in said


def test_snapshots(machines):
    saving = blocks("Snapshots")[0]
    here = machines("10.0.0.1")
    here.start("troupe agent -dev")
    wait_for(here.has_leader, what="a leader")
    assert "Restored snapshot" in follow(here, saving)


@pytest.mark.safety
def test_who_may_do_what(machines):
    settings, text = blocks("ACLs")
    first, *more = commands(text)
    here = machines("10.0.0.1")
    (here.home / "acl.hcl").write_text(settings)
    here.start("troupe agent -server -bootstrap -bind 10.0.0.1 -data-dir /var/lib/troupe -config-file acl.hcl")
    wait_for(here.has_leader, what="a leader")
    secret = re.search(r"^SecretID: +(\S+)$", here.run(first), re.M).group(1)
    why = "set +e\n" + more.pop().replace("SECRET", secret) + "\ntrue"
    follow(here, f"export CONSUL_HTTP_TOKEN={secret}\n" + "\n".join(more))
    assert "Allowed" in here.run(why)


def test_a_datacenter_sealed_from_the_start(machines):
    [first], [further] = (commands(text) for text in blocks("Sealed connections")[:2])
    started = "troupe agent -config-dir=etc -data-dir=/var/lib/troupe"
    here, there = machines("10.0.0.1"), machines("10.0.0.2")
    said = here.run(first + " -config-dir=etc")
    here.start(started)
    there.run(further.split("eyJ")[0] + "-config-dir=etc " + said.split()[-1])
    there.start(started)
    token = re.search(r"CONSUL_HTTP_TOKEN\):\n +(\S+)", said)[1]
    asked = f"CONSUL_HTTP_TOKEN={token} troupe operator raft list-peers"
    wait_for(lambda: "10.0.0.2:8300" in there.run(asked, check=False), seconds=30, what="another server")
    assert there.run(f"CONSUL_HTTP_TOKEN={token} troupe secure token").startswith("troupe secure join eyJ")


def test_sealed_connections(machines):
    text, services = blocks("Sealed connections")[2:]
    making, settings = text.split("\n\n", 1)
    here = machines("10.0.0.1")
    follow(here, making)
    (here.home / "tls.hcl").write_text(settings)
    here.start("troupe agent -server -bootstrap -bind 10.0.0.1 -data-dir /var/lib/troupe -config-file tls.hcl")
    wait_for(here.has_leader, what="a leader")
    follow(here, "troupe tls cert create -cli")
    (here.home / "ca.json").write_text(re.search(r"# ({.*})$", services, re.M).group(1))
    wait_for(lambda: "BEGIN" in here.run("curl -s localhost:8500/v1/connect/ca/roots"), what="the authority")
    assert "Configuration updated!" in follow(here, services)
    given = "CONSUL_HTTP_ADDR=https://127.0.0.1:8501 CONSUL_CACERT=consul-agent-ca.pem "
    given += "CONSUL_CLIENT_CERT=dc1-cli-consul-0.pem CONSUL_CLIENT_KEY=dc1-cli-consul-0-key.pem"
    assert "host-10-0-0-1" in here.run(f"{given} troupe members")
