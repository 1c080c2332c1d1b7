"""Autoscaling groups replace every host of two secured datacenters three times, and no operator helps."""

import pathlib
import tempfile

import pytest

from faults.reader import Reader, sections
from lifecycle.groups import LAUNCHERS, Datacenter, guide_blocks, launch
from lifecycle.life import Ended, read
from lifecycle.logs import keep_logs
from support.identity_provider import identity_provider, signing_key
from support.process_owner import EXIT_SECONDS

GROUP_SIZE, GENERATIONS = 3, 3
ISSUER_ADDRESS = "10.0.0.250"

pytestmark = [pytest.mark.safety, pytest.mark.long, pytest.mark.filterwarnings("error::pytest.PytestUnhandledThreadExceptionWarning")]


class JoinTokens:
    """Created once, while a datacenter has only its first server."""

    def __init__(self, reader):
        self.reader, self.tokens = reader, {}

    def before_start(self, datacenter):
        pass

    def after_start(self, datacenter):
        [commands] = guide_blocks("A join token")
        self.reader.type(commands, datacenter.hosts[0].address)
        self.tokens[datacenter] = {False: self.reader.values["CLIENT_TOKEN"], True: self.reader.values["SERVER_TOKEN"]}

    def provide(self, datacenter, host):
        host.credential = self.tokens[datacenter][host.is_server]

    def next_generation(self):
        pass

    def close(self):
        pass


class PlatformJwts:
    """The platform signs a JWT for each host, and has a new signing key in each generation."""

    def __init__(self, reader):
        self.reader, self.ca = reader, None
        self.issuer_block, self.save_ca, self.ca_block = guide_blocks("The platform's JWT")
        with reader.host(ISSUER_ADDRESS).network.entered():
            self.issuer = identity_provider(reader.directory, ISSUER_ADDRESS)
        self.next_generation()

    def trust_issuer(self, datacenter, host):
        datacenter.write_template(host, self.issuer_block.replace("https://issuer.example.com/keys", f"{self.issuer.url}/keys"))
        host.machine.environment["SSL_CERT_FILE"] = str(self.issuer.certificate)

    def before_start(self, datacenter):
        self.trust_issuer(datacenter, datacenter.hosts[0])

    def after_start(self, datacenter):
        if not self.ca:
            self.reader.type(self.save_ca)
            self.ca = (self.reader.host().home / "ca.pem").read_text()

    def provide(self, datacenter, host):
        if host.is_server:
            self.trust_issuer(datacenter, host)
        host.write(self.ca_block)
        (host.machine.config / "ca.pem").write_text(self.ca)
        claims = {"account": "example", "group": "servers" if host.is_server else "clients", "hostname": host.name}
        host.credential = self.key.sign("ES256", iss="https://issuer.example.com", aud=f"troupe-{datacenter.name}", **claims)

    def next_generation(self):
        self.key = signing_key(self.reader.directory / "issuer.key", "P-256")
        self.issuer.key_set(self.key.jwk())

    def close(self):
        self.issuer.close()


@pytest.fixture
def datacenters(scratch, credentials):
    with tempfile.TemporaryDirectory(dir=scratch) as folder:
        reader, hosts_file = Reader(pathlib.Path(folder)), pathlib.Path(folder) / "hosts"
        hosts_file.write_text("127.0.0.1 localhost\n")
        dc1, dc2 = Datacenter(reader, "dc1", "10.0.0", hosts_file), Datacenter(reader, "dc2", "10.1.0", hosts_file)
        dc1.other, dc2.other = dc2, dc1
        dc1.credentials = dc2.credentials = credentials(reader)
        yield dc1, dc2
        for each in (dc1, dc2):
            each.power_off(*each.running())
        dc1.credentials.close()
        reader.close()


def serve(datacenters, event):
    for each in datacenters:
        try:
            each.serves(f"{each.name}: {event}")
        except Ended:
            raise AssertionError(f"{each.name} does not serve after {event}: {each.outcome.obstacle}") from None


def set_up(dc1, dc2):
    """All that an operator ever does."""
    reader, credentials = dc1.reader, dc1.credentials
    for each in (dc1, dc2):
        credentials.before_start(each)
    reader.follow("production.md", "Start the first server")
    reader.type("troupe catalog services  # => consul")
    (_, federate), (_, join), *_ = sections("multi-datacenter.md")["Federate with troupe secure"]
    reader.type(federate)
    reader.type(join, dc2.hosts[0].address)
    for each in (dc1, dc2):
        credentials.after_start(each)
        each.boot(each.hosts[0])
    launch((dc1, dc2), servers=GROUP_SIZE - 1, clients=GROUP_SIZE)
    serve((dc1, dc2), "the groups start")


def oldest(datacenter):
    return datacenter.members(server=True)[0], datacenter.members(server=False)[0]


def replace_after_power_loss(datacenters):
    for each in datacenters:
        each.power_off(*oldest(each))
    launch(datacenters, servers=1, clients=1)
    serve(datacenters, "a server and a client lose power, and are replaced")


def replace_with_a_leave(datacenters):
    launch(datacenters, servers=1, clients=1)
    [launch_hook] = guide_blocks("Replace hosts")
    for each in datacenters:
        each.members(server=True)[-1].type(launch_hook)
    leaving = [(each, host) for each in datacenters for host in oldest(each)]
    for each, host in leaving:
        each.status.stop(host)
        host.process.terminate()
    for each, host in leaving:
        assert host.process.wait(EXIT_SECONDS) == 0, f"{host.name} did not leave"
        each.power_off(host)
    serve(datacenters, "a server and a client are replaced, and leave")


def assert_replicates(dc1, dc2, name):
    """The secondary forwards the write to the primary, and reads its own replica."""
    client = dc2.members(server=False)[-1]
    dc2.put(client, "/v1/config", {"Kind": "service-defaults", "Name": name})
    dc2.put(client, "/v1/acl/policy", {"Name": name})
    for each in (dc1, dc2):
        for path in (f"/v1/config/service-defaults/{name}", f"/v1/acl/policy/name/{name}"):
            each.expect(lambda each=each, path=path: each.running()[-1].get(path).status == 200, f"{path} in {each.name}")


@pytest.mark.parametrize("credentials", [JoinTokens, PlatformJwts])
def test_every_host_is_replaced_three_times(datacenters):
    dc1, dc2 = datacenters
    try:
        set_up(dc1, dc2)
        for generation in range(GENERATIONS):
            before = {*dc1.running(), *dc2.running()}
            dc1.credentials.next_generation()
            for step in range(GROUP_SIZE):
                (replace_with_a_leave if (generation + step) % 2 else replace_after_power_loss)(datacenters)
            assert not before & {*dc1.running(), *dc2.running()}
            assert_replicates(dc1, dc2, f"generation-{generation}")
        faults = [f"{each.name}: {fault}" for each in datacenters for fault in (*each.outcome.faults, *sorted(each.status.breaches))]
        assert not faults, "\n".join(faults)
        for each in datacenters:
            each.running()[-1].type("troupe status  # => OK: no problems")
    except Exception:
        keep_logs("autoscaling", dc1.home)
        raise


@pytest.mark.parametrize("credentials", [JoinTokens])
def test_all_servers_of_a_group_restart_and_no_client_fails(datacenters):
    dc1, dc2 = datacenters

    def client_health():
        return [read(host, f"/v1/health/node/{host.name}") for host in dc2.members(server=False)]

    try:
        set_up(dc1, dc2)
        replace_after_power_loss(datacenters)  # the first server is not from the template
        before, servers = client_health(), dc2.members(server=True)
        list(LAUNCHERS.map(lambda host: host.machine.systemctl("stop", blocks=True), servers))
        list(LAUNCHERS.map(lambda host: host.machine.systemctl("start", blocks=True), servers))
        for host in servers:
            host.boot()
        serve(datacenters, "all servers of dc2 restart")
        assert client_health() == before
        assert not dc2.outcome.faults
    except Exception:
        keep_logs("autoscaling-restart", dc1.home)
        raise
