"""Autoscaling groups whose hosts start from the image and the launch templates in the manual's autoscaling.md."""

import itertools
import pathlib
import re
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from threading import Event

from faults.reader import Reader, sections
from lifecycle.hosts import SERVICE, Host
from lifecycle.life import Life, read
from lifecycle.traffic import NO_RESPONSE, Traffic
from lifecycle.verdict import Rules
from support.agent import answer

GUIDE = "autoscaling.md"
# Only clients run it, so their replacements outnumber its instances.
CLIENT_SERVICE = "app"
STATUS_SECONDS = 1
HOSTS_FILE_BYTES = 2048
# Its threads never exit, because that would kill the agents that they have started.
LAUNCHERS = ThreadPoolExecutor(10)


def guide_blocks(heading: str) -> list[str]:
    return [text for _, text in sections(GUIDE)[heading]]


class Instance(Host):
    """A host of the manual's reader, with the interface of a life's host. It boots only once."""

    def __init__(self, group: "Datacenter", address: str, server: bool) -> None:
        self.group, self.reader, self.machine = group, group.reader, group.reader.host(address)
        self.name, self.address, self.network, self.log = self.machine.name, address, self.machine.network, self.machine.root / "log"
        self.flags, self.settings = [], {"server": server, "acl": {}}
        self.process, self.credential = None, ""
        (self.machine.root / "etc/hosts").unlink()
        (self.machine.root / "etc/hosts").symlink_to(group.hosts_file)
        self.machine.environment["RESOLV_MULTI"] = "on"
        names = [SERVICE] if server else [SERVICE, CLIENT_SERVICE]
        (self.machine.config / "services.hcl").write_text("".join(f'services {{ name = "{name}" }}\n' for name in names))

    def write(self, block: str) -> None:
        """Writes a block of the guide to the file that its first line names."""
        (self.machine.config / re.match(r"# /etc/troupe/(\S+)", block)[1]).write_text(block)

    def type(self, block: str) -> None:
        """Runs commands with the management token."""
        self.machine.environment["CONSUL_HTTP_TOKEN"] = self.reader.values["MANAGEMENT_TOKEN"]
        self.reader.type(block, self.address)

    def run_template(self) -> None:
        [script] = guide_blocks("Start the agent")
        try:
            self.reader.type(script.replace("CREDENTIAL", self.credential), self.address)
        except TimeoutError:
            raise AssertionError(f"{self.name} does not join: {self.machine.log().splitlines()[-1:]}") from None

    def boot(self) -> None:
        """Takes over the agent that a guide's commands have started."""
        self.process = self.machine.service

    def cut_power(self) -> None:
        self.reader.switch.network.run("ip", "link", "delete", self.machine.port)
        self.machine.power_off()

    def close(self) -> None:
        self.process = None

    def request(self, method: str, path: str, body: object = None, **options: float) -> answer:
        return super().request(method, path, body, token=self.reader.values["MANAGEMENT_TOKEN"], **options)


def launch(datacenters: Iterable["Datacenter"], servers: int, clients: int) -> None:
    """Starts that many hosts in each datacenter, all at once."""
    hosts = [each.create(server) for each in datacenters for server in [True] * servers + [False] * clients]
    list(LAUNCHERS.map(Instance.run_template, hosts))
    for host in hosts:
        host.group.boot(host)


class StatusWatch(Traffic):
    """Polls every host's status. It is no part of the writer, whose stalled write would hide a critical one."""

    def __init__(self) -> None:
        super().__init__()
        self.watched = set()

    def run(self, host: Host, stop: Event) -> None:
        while not stop.wait(STATUS_SECONDS):
            try:
                status = read(host, "/v1/status/problems")
            except NO_RESPONSE:
                continue
            self.watched.add(host)
            if status["Status"] == "critical":
                critical = [each for each in status["Problems"] if each["Severity"] == "critical"]
                causes = "; ".join(f"{each['Title']} since {each.get('Since')}: {each.get('Detail')}" for each in critical)
                self.breaches.add(f"the status at {host.name} is critical: {causes}")


class Datacenter(Life):
    """A server group and a client group. `network` is the first three octets of their addresses."""

    def __init__(self, reader: Reader, name: str, network: str, hosts_file: pathlib.Path) -> None:
        super().__init__(None, reader.directory, Rules(), reader.switch)
        self.reader, self.name, self.hosts_file = reader, name, hosts_file
        self.addresses = (f"{network}.{number}" for number in itertools.count(10))
        self.status, self.other, self.credentials = StatusWatch(), None, None
        self.hosts.append(Instance(self, f"{network}.1", server=True))

    def members(self, server: bool) -> list[Instance]:
        """Oldest first."""
        return [host for host in self.running() if host.is_server == server]

    def write_template(self, host: Instance, block: str) -> None:
        host.write(block.replace("dc1", self.name).replace("servers.primary.", "servers.dc1."))

    def create(self, server: bool) -> Instance:
        host = Instance(self, next(self.addresses), server)
        self.hosts.append(host)
        for block in guide_blocks("The image") + guide_blocks("Servers" if server else "Clients"):
            self.write_template(host, block)
        self.credentials.provide(self, host)
        return host

    def boot(self, *hosts: Instance) -> None:
        super().boot(*hosts)
        for host in hosts:
            self.status.start(host)
        self.publish_servers()

    def power_off(self, *hosts: Instance) -> None:
        super().power_off(*hosts)
        for host in hosts:
            self.status.stop(host)
        self.publish_servers()

    def publish_servers(self) -> None:
        """The DNS names of both server groups. One write of a fixed size, so that no lookup finds the file empty."""
        lines = [f"{host.address} servers.{each.name}.example.com\n" for each in (self, self.other) for host in each.members(server=True)]
        with self.hosts_file.open("r+") as file:
            file.write("".join(["127.0.0.1 localhost\n", *lines]).ljust(HOSTS_FILE_BYTES, "\n"))

    def obstacles(self, hosts: list[Instance]) -> Iterator[str]:
        yield from super().obstacles(hosts)
        expected = {
            "consul.service.consul": self.members(server=True),
            f"{CLIENT_SERVICE}.service.consul": self.members(server=False),
            f"{SERVICE}.service.{self.other.name}.consul": self.other.running(),
        }
        try:
            for host in hosts:
                if len(peers := read(host, "/v1/status/peers")) != len(self.members(server=True)):
                    yield f"{host.name} has the Raft peers {peers}"
                for name, instances in expected.items():
                    if wrong := host.resolve(name) ^ {each.address for each in instances}:
                        yield f"DNS at {host.name} is wrong about {sorted(wrong)} in {name}"
                if (response := host.request("PUT", f"/v1/kv/from/{host.name}?dc={self.other.name}", "")).status != 200:
                    yield f"{host.name} cannot write to {self.other.name}: {response.text}"
                if host not in self.status.watched:
                    yield f"{host.name} has reported no status"
        except NO_RESPONSE as error:
            yield f"a request to {host.name} fails: {error}"
