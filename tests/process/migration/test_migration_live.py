"""Moves a live Consul datacenter to troupe by hand, the servers before the clients, as in 0.12.0. $CONSUL names Consul's binary."""

import collections
import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import subprocess
import threading
import time
import uuid

import pytest

from process.migration.test_consul_snapshots import openssl
from support import runbook
from support.access import DENY, ROOT, ask, run
from support.agent import BINARY, agent, wait_for
from support.dns import SERVFAIL, parse, query, udp_client
from support.envoy_mesh import ENVOY, EnvoyMesh, Web, call, fetch, grpc_ports
from support.mesh_traffic import HOST, Application, api, wait_for_ca
from support.ports import free_port

CONSUL = os.environ.get("CONSUL")
pytestmark = [pytest.mark.consul, pytest.mark.safety]
MIXED = "serves Consul's agents only with -serve-consul"


def eventually(condition, what):
    return wait_for(condition, seconds=60, every=0.1, what=what)


class Host(agent):
    """One configuration and data directory, run by either program."""

    def __init__(self, folder, name, config):
        self.name, self.home, self.config, self.process, self.environment = name, folder / name, config, None, None
        self.home.mkdir()
        self.data_dir, self.ports = self.home / "data", grpc_ports()
        config |= {"node_name": name, "data_dir": str(self.data_dir), "bind_addr": HOST, "ports": self.ports, "disable_update_check": True}

    def run(self, binary, *flags):
        (self.home / "agent.json").write_text(json.dumps(self.config))
        self.port = self.ports["http"]
        self.command = [binary, "agent", "-config-file", self.home / "agent.json", *flags]
        self.start(wait=False)

    def cli(self, binary, token, *words, exits=0):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"{HOST}:{self.port}", "CONSUL_HTTP_TOKEN": token}
        done = subprocess.run([binary, *words], env=environment, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == exits, done.stdout + done.stderr
        return done.stdout

    def keep_consul_data(self):
        shutil.copytree(self.data_dir, self.home / "data.consul")
        shutil.rmtree(self.data_dir / "raft", ignore_errors=True)

    def run_from(self, snapshot, *flags):
        self.keep_consul_data()
        self.run(BINARY, f"-bootstrap-snapshot={snapshot}", *flags)

    def return_consul_data(self):
        self.data_dir.rename(self.home / "data.troupe")
        (self.home / "data.consul").rename(self.data_dir)


@pytest.fixture
def hosts(tmp_path):
    made = []

    def make(name, config):
        made.append(Host(tmp_path, name, config))
        return made[-1]

    yield make
    for each in made:
        if each.process:
            each.kill()
            print(f"-- {each.name}", *each.log_text().splitlines()[-25:], sep="\n")


@pytest.fixture
def mesh(tmp_path):
    made = EnvoyMesh(tmp_path)
    yield made
    made.admin_ports.clear()  # Consul's configuration has deprecated fields, which close() refuses
    made.close()


def tls_of(folder):
    """(settings of a server, of a client with auto_encrypt), with certificates made by Consul."""
    for words in (["ca", "create"], ["cert", "create", "-server"]):
        subprocess.run([CONSUL, "tls", *words], cwd=folder, check=True, capture_output=True)
    rpc = {"ca_file": str(folder / "consul-agent-ca.pem"), "verify_outgoing": True, "verify_server_hostname": True}
    own = {
        "cert_file": str(folder / "dc1-server-consul-0.pem"),
        "key_file": str(folder / "dc1-server-consul-0-key.pem"),
        "verify_incoming": True,
    }
    return {"tls": {"internal_rpc": rpc | own}}, {"tls": {"internal_rpc": rpc}}


def stop_and_save(servers, token, after_step=lambda leader: None):
    """What `migrate save` automates. Returns the snapshot."""
    eventually(lambda: servers[0].cli(CONSUL, token, "operator", "raft", "list-peers").count(" true ") == 3, "three voters")
    (name,) = re.findall(r"^(\S+) .* leader ", servers[0].cli(CONSUL, token, "operator", "raft", "list-peers"), re.M)
    leader, first, second = sorted(servers, key=lambda each: each.name != name)
    environment = {"CONSUL_HTTP_ADDR": f"{HOST}:{leader.port}", "CONSUL_HTTP_TOKEN": token}
    confirm, save = "consul info", "consul snapshot save -stale consul.snap; consul info"

    first.kill()
    before = runbook.run(confirm, {"consul ": f"{CONSUL} "}, environment)
    assert "state = Leader" in before
    after_step(leader)
    second.kill()
    after_step(leader)
    after = runbook.run(save, {"consul ": f"{CONSUL} "}, environment, leader.home)
    assert re.search(r"last_log_term = \d+\n", before)[0] in after
    after_step(leader)
    leader.kill()
    return leader.home / "consul.snap"


class Traffic(threading.Thread):
    """Counts the statuses of requests on new connections, by phase."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port, self.done, self.phase = port, threading.Event(), "Consul"
        self.seen = collections.defaultdict(collections.Counter)
        self.start()

    def run(self):
        while not self.done.wait(0.02):
            phase = self.phase
            status, _, body = fetch(self.port, "/")
            self.seen[phase][status if status == 200 else f"{status} {body[:200]}"] += 1

    def begin(self, phase):
        self.phase = phase
        eventually(lambda: self.seen[phase][200] >= 10, f"traffic in the phase {phase}")


class Datacenter:
    """Three servers and two clients, with ACLs, TLS, auto_encrypt and gossip encryption."""

    def __init__(self, hosts, folder):
        server_tls, client_tls = tls_of(folder)
        self.folder, self.agent_token = folder, str(uuid.uuid4())
        common = {
            "encrypt": "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=",
            "retry_interval": "1s",
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_persistence": True, "tokens": {"agent": self.agent_token}},
        }
        server = {"server": True, "bootstrap_expect": 3, "auto_encrypt": {"allow_tls": True}, "performance": {"raft_multiplier": 3}}
        self.servers = [hosts(f"s{n}", common | server_tls | server | {"connect": {"enabled": True}}) for n in (1, 2, 3)]
        self.clients = [hosts(f"c{n}", common | client_tls | {"auto_encrypt": {"tls": True}}) for n in (1, 2)]
        for each in self.servers + self.clients:
            each.config["retry_join"] = [f"{HOST}:{one.ports['serf_lan']}" for one in self.servers]
        for each in self.clients:  # auto_encrypt dials its own server port
            each.ports["server"] = self.servers[0].ports["server"]
        self.first = self.servers[0]
        for each in self.servers:
            each.run(CONSUL)
        self.root = self.bootstrap()
        nodes = [{"NodeName": each.name, "Datacenter": "dc1"} for each in self.servers + self.clients]
        self.token(SecretID=self.agent_token, NodeIdentities=nodes)
        for each in self.clients:
            each.run(CONSUL)
        self.wait_until_whole()
        api(self.clients[1], "PUT", "agent/token/agent", {"Token": self.agent_token}, self.root)
        self.clients[1].config["acl"] = common["acl"] | {"tokens": {}}  # from now on, only the data directory has it

    def api(self, method, path, body=None):
        return api(self.first, method, path, body, self.root)

    def token(self, **fields):
        """Consul's clients cache a follower's "ACL not found"."""
        made = self.api("PUT", "acl/token", fields)
        for each in self.servers:
            path = f"/v1/acl/token/{made['AccessorID']}?stale"
            eventually(lambda each=each, path=path: ask(each, "GET", path, self.root).status == 200, "the token's replication")
        return made["SecretID"]

    def bootstrap(self):
        return eventually(lambda: (made := self.first.put("/v1/acl/bootstrap")).status == 200 and made.json()["SecretID"], "ACL bootstrap")

    def wait_until_whole(self, token=None):
        def is_whole(host):
            found = ask(host, "GET", "/v1/health/state/passing", token or self.root)
            return found.status == 200 and sum(each["CheckID"] == "serfHealth" for each in found.json()) == 5

        for host in self.servers + ([] if token else self.clients):
            eventually(lambda host=host: is_whole(host), f"five healthy nodes at {host.name}")

    def switch_servers(self, *flags):
        snapshot = stop_and_save(self.servers, self.root)
        for each in self.servers:
            each.run_from(snapshot, *flags)
        self.wait_until_whole(self.root)
        eventually(lambda: sum(each["Voter"] for each in self.api("GET", "operator/raft/configuration")["Servers"]) == 3, "three voters")
        print(self.first.cli(BINARY, self.root, "migrate", "verify", "-snapshot", snapshot))
        return snapshot

    def switch_client(self, client, binary, prepare):
        client.kill()
        prepare(client)
        client.run(binary)
        eventually(lambda: ask(client, "GET", "/v1/kv/lock", self.root).status == 200, f"{client.name} serving")


def start_instance(dc, mesh, host, name, upstreams=()):
    """With the default checks of a sidecar, Consul's bootstrap and Envoy's default drain time."""
    token = dc.token(ServiceIdentities=[{"ServiceName": name}])
    application = Application(f"{name}-{host.name}")
    application.RequestHandlerClass = Web
    mesh.applications.append(application)
    sidecar = {"Port": application.public, "Proxy": {"Upstreams": list(upstreams)}}
    service = {"Name": name, "ID": application.id, "Port": application.port, "Check": {"TTL": "1h"}, "Connect": {"SidecarService": sidecar}}
    api(host, "PUT", "agent/service/register", service, token)
    api(host, "PUT", f"agent/check/pass/service:{application.id}", token=token)
    admin = mesh.admin_ports[application.id] = free_port()
    flags = ["-sidecar-for", application.id, "-admin-bind", f"{HOST}:{admin}", "-grpc-addr", f"{HOST}:{host.ports['grpc']}"]
    bootstrap = host.cli(CONSUL, token, "connect", "envoy", "-bootstrap", *flags)
    with open(mesh.folder / f"{application.id}.log", "ab") as log:
        command = [ENVOY, "--config-yaml", bootstrap, "--concurrency", "1", "--disable-hot-restart", "-l", "error"]
        mesh.processes.append(subprocess.Popen(command, stdout=log, stderr=log))


@pytest.mark.timeout(600)
@pytest.mark.parametrize("protocol", ["http", "tcp"])
def test_a_datacenter_moves_and_returns_while_its_mesh_serves(hosts, mesh, tmp_path, protocol):
    dc = Datacenter(hosts, tmp_path)
    intentions = {"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "web", "Action": "allow"}]}
    dc.api("PUT", "config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": protocol}})
    dc.api("PUT", "config", intentions)
    port = free_port()
    for each in dc.clients:
        start_instance(dc, mesh, each, "api")
    start_instance(dc, mesh, dc.clients[0], "web", [{"DestinationName": "api", "LocalBindPort": port}])
    policy = dc.api("PUT", "acl/policy", {"Name": "lock", "Rules": 'key "lock" { policy = "write" } session "c1" { policy = "write" }'})
    holder = dc.token(Policies=[{"ID": policy["ID"]}])
    session = api(dc.clients[0], "PUT", "session/create", {"TTL": "300s"}, holder)["ID"]
    assert api(dc.clients[0], "PUT", f"kv/lock?acquire={session}", "held", holder)
    eventually(lambda: {call(port).app for _ in range(10)} == {"api-c1", "api-c2"}, "traffic under Consul")
    root = dc.api("GET", "connect/ca/roots")["ActiveRootID"]
    probe = "service:api-c1-sidecar-proxy:1"  # a TCP check
    eventually(lambda: any(each["CheckID"] == probe for each in dc.api("GET", "health/state/passing")), "the sidecar's check")
    probed = api(dc.clients[0], "PUT", "session/create", {"NodeChecks": ["serfHealth"], "ServiceChecks": [{"ID": probe}]}, holder)["ID"]

    def assert_working():
        dc.wait_until_whole()
        assert api(dc.clients[0], "GET", "kv/lock", token=holder)[0]["Session"] == session
        api(dc.clients[0], "PUT", f"session/renew/{session}", token=holder)
        assert ask(dc.clients[0], "GET", "/v1/kv/lock").status == 403
        assert dc.api("GET", "connect/ca/roots")["ActiveRootID"] == root

    def assert_envoys_obey():
        traffic.phase = "denied on purpose"
        dc.api("DELETE", "config/service-intentions/api")
        eventually(lambda: all(call(port).status != 200 for _ in range(10)), "the deny")
        dc.api("PUT", "config", intentions)
        eventually(lambda: all(call(port).status == 200 for _ in range(30)), "the allow")

    def switch_clients(binary, prepare):
        for host in dc.clients:
            traffic.begin(f"{host.name} to {os.path.basename(binary)}")
            updates = {name: mesh.stat(name, r"lds\.update_success") for name in mesh.admin_ports if name.endswith(host.name)}
            dc.switch_client(host, binary, prepare)
            eventually(lambda was=updates: all(mesh.stat(name, r"lds\.update_success") > was[name] for name in was), "Envoys reconnecting")
            eventually(lambda host=host: is_passing(host), f"the checks of {host.name}")
            eventually(lambda: {call(port).app for _ in range(10)} == {"api-c1", "api-c2"}, "traffic to both instances")

    def is_passing(host):
        # Consul registers a sidecar again, with a critical check, once it has merged the central configuration.
        proxies = [each["Proxy"] for each in dc.api("GET", f"catalog/node-services/{host.name}")["Services"] if each.get("Kind")]
        own = [each["Proxy"] for each in api(host, "GET", "agent/services", token=dc.root).values() if each.get("Kind")]
        if not all("protocol" in each.get("Config", {}) for each in proxies + own):
            return False
        checks = [*api(host, "GET", "agent/checks", token=dc.root).values(), *dc.api("GET", f"health/node/{host.name}")]
        return all(each["Status"] == "passing" for each in checks)

    for each in (dc.first, dc.clients[0]):
        print(each.cli(BINARY, dc.root, "migrate", "check", "-config-file", each.home / "agent.json"))
    traffic = Traffic(port)
    try:
        traffic.begin("servers")
        began = time.monotonic()
        snapshot = dc.switch_servers("-serve-consul")  # or the clients' instances would leave discovery
        print(f"servers switched in {time.monotonic() - began:.0f} s")
        switch_clients(BINARY, Host.keep_consul_data)
        assert_working()
        assert dc.api("GET", f"session/info/{probed}"), "the switch made a passing check critical"
        print(dc.first.cli(BINARY, dc.root, "migrate", "verify", "-snapshot", snapshot))
        assert_envoys_obey()
        assert not any(mesh.stat(name, "update_rejected") for name in mesh.admin_ports)

        traffic.begin("rollback")
        for each in dc.servers:
            each.kill()
        for each in dc.servers:
            each.return_consul_data()
            each.run(CONSUL)
        eventually(lambda: "delete seen-state" in ask(dc.clients[0], "GET", "/v1/kv/lock", holder).text, "the refusal of the older state")
        dc.wait_until_whole(dc.root)
        switch_clients(CONSUL, Host.return_consul_data)
        assert_working()
        assert_envoys_obey()
    finally:
        traffic.done.set()
        traffic.join()
        print("requests by status:", {phase: dict(counts) for phase, counts in traffic.seen.items()})
    assert all(set(counts) == {200} for phase, counts in traffic.seen.items() if phase != "denied on purpose")


@pytest.mark.parametrize("tls", [False, True])
def test_only_a_troupe_client_can_use_the_other_programs_servers(hosts, tmp_path, tls):
    settings, client_tls = tls_of(tmp_path) if tls else ({}, {})
    for server_binary, client_binary in ((CONSUL, BINARY), (BINARY, CONSUL)):
        name = os.path.basename(server_binary)
        enrollment = {"connect": {"enabled": True}, "auto_encrypt": {"allow_tls": tls}}
        server = hosts(f"{name}-server", settings | enrollment | {"server": True, "bootstrap": True})
        joining = {"retry_join": [f"{HOST}:{server.ports['serf_lan']}"], "retry_interval": "1s"}
        client = hosts(f"{name}-client", settings | joining)
        server.run(server_binary)
        client.run(client_binary)
        if server_binary == CONSUL:
            eventually(lambda client=client: client.put("/v1/kv/a", "1").status == 200, "a write")
        else:
            eventually(lambda server=server: MIXED in server.log_text(), "the log line")
        assert "non-TLS" not in (client if server_binary == CONSUL else server).log_text()
        if tls and server_binary == CONSUL:
            enrolling = hosts("enrolling", client_tls | joining | {"auto_encrypt": {"tls": True}})
            enrolling.ports["server"] = server.ports["server"]
            enrolling.run(BINARY)
            eventually(lambda enrolling=enrolling: enrolling.get("/v1/kv/a?raw").text == "1", "a read with auto_encrypt")
        server.kill()
        client.kill()


def test_a_rehearsal_with_the_production_configuration_leaves_consul_alone(hosts, tmp_path):
    consul = hosts("s1", {"server": True, "bootstrap": True})
    consul.run(CONSUL)
    eventually(lambda: consul.put("/v1/kv/a", "1").status == 200, "a write")
    # The leader registers the node without them. Added after the snapshot, they would be a difference for `verify`.
    eventually(lambda: any(node["TaggedAddresses"] for node in consul.get("/v1/catalog/nodes").json()), "the node's tagged addresses")
    consul.cli(CONSUL, "", "snapshot", "save", tmp_path / "consul.snap")
    spare = hosts("spare", {"server": True, "bootstrap_expect": 1, "retry_join": [f"{HOST}:{consul.ports['serf_lan']}"]})
    spare.run(BINARY, f"-drill={tmp_path / 'consul.snap'}", f"-http-port={spare.ports['http']}", "-dns-port=-1")
    eventually(lambda: spare.get("/v1/kv/a?raw").text == "1", "the copy")
    spare.cli(BINARY, "", "migrate", "verify", f"-consul-http-addr={HOST}:{consul.port}")
    spare.stop()
    assert len(consul.get("/v1/agent/members").json()) == 1

    spare.run(BINARY, f"-bootstrap-snapshot={tmp_path / 'consul.snap'}")
    assert spare.process.wait(40) == 1 and "-drill" in spare.log_text()
    eventually(lambda: len(consul.get("/v1/operator/raft/configuration").json()["Servers"]) == 1, "Consul's own servers")


def test_check_and_verify_read_a_running_consul(hosts, agents, tmp_path):
    consul = hosts("s1", DENY | {"server": True, "bootstrap": True, "peering": {"enabled": True}, "connect": {"enabled": True}})
    consul.ports["grpc_tls"] = free_port()
    consul.run(CONSUL)
    eventually(lambda: ask(consul, "POST", "/v1/peering/token", ROOT, {"PeerName": "other"}).status == 200, "a peering")
    api(
        consul, "PUT", "acl/auth-method", {"Name": "iam", "Type": "aws-iam", "Config": {"BoundIAMPrincipalARNs": ["arn:aws:iam::1:role/a"]}}
    )
    api(
        consul, "PUT", "catalog/register", {"Node": "far", "Address": HOST, "Service": {"Kind": "mesh-gateway", "Service": "gw", "Port": 1}}
    )
    found = json.loads(consul.cli(BINARY, ROOT, "migrate", "check", "-format=json", exits=2))["Findings"]
    assert {each["Topic"] for each in found if each["Severity"] == "blocker"} == {"auth-methods", "peering"}
    found = json.loads(consul.cli(BINARY, "", "migrate", "check", "-format=json", exits=2))["Findings"]
    assert {each["Topic"] for each in found if each["Severity"] == "unchecked"} == {"agent", "members", "snapshot"}

    server = wait_for_ca(agents(config=DENY))
    consul.cli(CONSUL, ROOT, "snapshot", "save", tmp_path / "consul.snap")
    assert run(server, "snapshot restore", tmp_path / "consul.snap").returncode == 0
    api(consul, "PUT", "kv/late", "x")
    text = run(server, "migrate verify", f"-consul-http-addr={HOST}:{consul.port}").stdout
    assert 'missing: key "late"' in text and "not imported: unsupported record type Peering" in text


class Probe(threading.Thread):
    """Repeats a request ten times a second. `attempt` returns "ok", "unavailable", or a description of a wrong response."""

    TIMEOUT = 1

    def __init__(self, attempt):
        super().__init__(daemon=True)
        self.attempt, self.done, self.samples = attempt, threading.Event(), []
        eventually(lambda: attempt() == "ok", "a probe's first success")
        self.start()

    def run(self):
        while not self.done.wait(0.1):
            began = time.monotonic()
            try:
                self.samples.append((began, self.attempt()))
            except (OSError, http.client.HTTPException):
                self.samples.append((began, "unavailable"))

    def wait_until_steady(self):
        known = len(self.samples)
        eventually(lambda: [outcome for _, outcome in self.samples[known:][-5:]] == ["ok"] * 5, "five successes in a row")

    def changes(self, since):
        firsts = (next(group) for _, group in itertools.groupby(self.samples, lambda each: each[1]))
        return ", ".join(f"{at - since:.1f} s {outcome}" for at, outcome in list(firsts)[1:])


class Site:
    """Three servers and a client of a federation with ACLs, and with default timing."""

    def __init__(self, hosts, name, tokens):
        acl = {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT}}
        common = {"datacenter": name, "primary_datacenter": "dc1", "retry_interval": "1s", "retry_interval_wan": "1s", "acl": acl}
        server = {"server": True, "bootstrap_expect": 3, "connect": {"enabled": True}, "acl": acl | {"tokens": acl["tokens"] | tokens}}
        self.name, self.written = name, []
        self.servers = [hosts(f"{name}-s{n}", common | server) for n in (1, 2, 3)]
        self.client = hosts(f"{name}-client", common | {"services": [{"name": "web", "port": 80, "token": ROOT}]})
        self.client.ports["dns"] = free_port()

    def start(self, primary):
        for each in self.servers:
            each.config["retry_join_wan"] = [f"{HOST}:{one.ports['serf_wan']}" for one in primary.servers]
        for each in (*self.servers, self.client):
            each.config["retry_join"] = [f"{HOST}:{one.ports['serf_lan']}" for one in self.servers]
            each.run(CONSUL)
        eventually(lambda: self.http("PUT", "kv/where", self.name) == "ok", f"{self.name} serving")
        eventually(lambda: ask(self.client, "GET", "/v1/agent/connect/ca/leaf/web", ROOT).status == 200, f"the CA of {self.name}")

    def wait_for_voters(self, host):
        def voters():
            found = ask(host, "GET", "/v1/operator/raft/configuration", ROOT)
            return found.status == 200 and sum(each["Voter"] for each in found.json()["Servers"])

        eventually(lambda: voters() == 3, f"three voters in {self.name}")

    def http(self, method, path, body=None):
        found = self.client.request(method, f"/v1/{path}", body, {"X-Consul-Token": ROOT}, Probe.TIMEOUT)
        return "ok" if found.status == 200 else "unavailable" if found.status >= 500 else f"{found.status} {found.text[:100]}"

    def dns(self, name):
        with udp_client(self.client.ports["dns"]) as client:
            client.settimeout(Probe.TIMEOUT)
            client.send(query(name))
            found = parse(client.recv(65535))
        return "ok" if found.answers else "unavailable" if found.code == SERVFAIL else f"no records, code {found.code}"

    def write(self):
        key = f"probe/{uuid.uuid4()}"
        outcome = self.http("PUT", f"kv/{key}", "x")
        if outcome == "ok":
            self.written.append(key)
        return outcome

    def probes(self, other):
        attempts = {
            "read": lambda: self.http("GET", "kv/where"),
            "write": self.write,
            "DNS": lambda: self.dns("web.service.consul"),
            "remote read": lambda: self.http("GET", f"kv/where?dc={other.name}"),
            "remote DNS": lambda: self.dns(f"web.service.{other.name}.consul"),
            "config write": lambda: self.http("PUT", "config", {"Kind": "service-defaults", "Name": self.name}),
        }
        return {f"{self.name} {name}": Probe(attempt) for name, attempt in attempts.items()}

    def move(self, steps):
        first, snapshot = self.servers[0], stop_and_save(self.servers, ROOT)
        steps[f"{self.name} stopped"] = time.monotonic()
        for each in self.servers:
            each.run_from(snapshot)
        eventually(lambda: ask(first, "GET", "/v1/kv/where", ROOT).status == 200, "the data")
        steps[f"{self.name} has a leader"] = time.monotonic()
        self.wait_for_voters(first)
        steps[f"{self.name} has three voters"] = time.monotonic()
        first.cli(BINARY, ROOT, "migrate", "verify", "-snapshot", snapshot)
        self.client.kill()
        self.client.keep_consul_data()
        self.client.run(BINARY)
        steps[f"{self.name} client started"] = time.monotonic()
        eventually(lambda: self.write() == "ok", "a write through the client")
        assert set(self.written) <= set(api(first, "GET", "kv/probe/?keys&consistent"))


def test_the_cut_over_keeps_every_acknowledged_write_and_lock(hosts):
    dc = Site(hosts, "dc1", {"initial_management": ROOT})
    dc.start(dc)
    eventually(lambda: api(dc.client, "GET", f"health/node/{dc.client.name}"), "the client's node")
    session = api(dc.client, "PUT", "session/create", {"TTL": "300s"})["ID"]
    writers, held = [Probe(dc.write) for _ in range(4)], []

    def acquire(leader):
        key = f"locks/{uuid.uuid4()}"
        with contextlib.suppress(TimeoutError):
            if leader.put(f"/v1/kv/{key}?acquire={session}", "x", headers={"X-Consul-Token": ROOT}, timeout=5).text == "true":
                held.append(key)

    try:
        snapshot = stop_and_save(dc.servers, ROOT, acquire)
    finally:
        for each in writers:
            each.done.set()
            each.join()
    for each in dc.servers:
        each.run_from(snapshot)
    dc.wait_for_voters(dc.servers[0])
    found = {each["Key"]: each.get("Session") for each in api(dc.servers[0], "GET", "kv/?recurse&consistent")}
    assert set(dc.written) <= set(found)
    assert {found.get(key) for key in held} == {session}


def replication_findings(host):
    found = json.loads(run(host, "migrate check", "-format=json").stdout)["Findings"]
    return [(each["Severity"], each["Subjects"]) for each in found if each["Topic"] == "token-replication"]


@pytest.mark.timeout(600)
def test_federated_datacenters_move_one_after_the_other(hosts, tmp_path):
    dc1, dc2 = Site(hosts, "dc1", {"initial_management": ROOT}), Site(hosts, "dc2", {"replication": ROOT})
    primary, secondary = dc1.servers[0], dc2.servers[0]
    dc1.start(dc1)
    api(primary, "PUT", "acl/policy", {"Name": "dns", "Rules": 'node_prefix "" { policy = "read" } service "web" { policy = "read" }'})
    api(primary, "PUT", "acl/token/00000000-0000-0000-0000-000000000002", {"Policies": [{"Name": "dns"}]})
    management = [{"Name": "global-management"}]
    uncached = api(primary, "PUT", "acl/token", {"Policies": management})["SecretID"]
    dc2.start(dc1)
    for each in (primary, dc2.client):
        assert replication_findings(each) == [("warning", ["dc2"])]
    for each in dc2.servers:
        each.config["acl"]["enable_token_replication"] = True
        each.kill()
        each.run(CONSUL)
        dc2.wait_for_voters(each)
    eventually(lambda: not replication_findings(primary), "token replication")
    local = api(secondary, "PUT", "acl/token", {"Local": True, "Policies": management})["SecretID"]
    (tmp_path / "root.pem").write_text(api(primary, "GET", "connect/ca/roots")["Roots"][0]["RootCert"])
    assert "Servers of dc1: 3 on Consul" in secondary.cli(BINARY, ROOT, "migrate", "check")

    probes, steps, began = dc1.probes(dc2) | dc2.probes(dc1), {}, time.monotonic()
    try:
        dc1.move(steps)
        eventually(lambda: ask(primary, "GET", "/v1/kv/where?dc=dc2&raw", ROOT).text == "dc2", "a read from Consul")
        assert ask(dc2.client, "GET", "/v1/kv/where", uncached).status == 200
        for site, kind in itertools.product(("dc1", "dc2"), ("read", "write", "DNS")):
            probes[f"{site} {kind}"].wait_until_steady()
        dc2.move(steps)
        for each in probes.values():
            each.wait_until_steady()
    finally:
        print(*(f"{step}: {at - began:.1f} s" for step, at in steps.items()), sep="\n")
        for name, each in probes.items():
            each.done.set()
            print(f"{name}: {each.changes(began)}")
    assert {outcome for each in probes.values() for _, outcome in each.samples} == {"ok", "unavailable"}

    assert ask(primary, "GET", "/v1/kv/where?dc=dc2&raw", ROOT).text == "dc2"
    assert ask(secondary, "GET", "/v1/kv/where", local).status == 200
    policy = api(primary, "PUT", "acl/policy", {"Name": "later"})["ID"]
    eventually(lambda: ask(secondary, "GET", f"/v1/acl/policy/{policy}", local).status == 200, "replication")
    (tmp_path / "leaf.pem").write_text(api(secondary, "GET", "agent/connect/ca/leaf/db")["CertPEM"])
    openssl("verify", "-CAfile", "root.pem", "-untrusted", "leaf.pem", "leaf.pem", folder=tmp_path)
