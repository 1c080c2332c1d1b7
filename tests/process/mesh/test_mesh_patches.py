"""A change to one instance of a large service reaches built-in proxies and DNS as that change alone."""

import contextlib
import random
import re
import socket
import ssl

import pytest

from support.access import DENY, ROOT, made, token_for
from support.agent import agent, wait_for
from support.dns import parse, query, udp_client
from support.mesh_proxy import HOST, mesh, unique
from support.mesh_traffic import api, wait_for_ca
from support.ports import free_port, ports_of_its_own
from support.prefix_proxy import PrefixProxy

INSTANCES = 900
KINDS = ["mesh-gateway", "connect-proxy"]


def address(number):
    return f"127.100.{100 + number // 100}.{100 + number % 100}"


def instance(number, healthy, port=20000, host=None):
    service = {"ID": f"i{number}", "Service": "db", "Address": host or address(number), "Port": port, "Connect": {"Native": True}}
    check = {"Node": "far", "CheckID": f"c{number}", "Name": "c", "ServiceID": f"i{number}", "Status": "passing" if healthy else "critical"}
    return [{"Service": {"Verb": "set", "Node": "far", "Service": service}}, {"Check": {"Verb": "set", "Check": check}}]


class Cluster:
    """Between tests, no instance of db is healthy."""

    def __init__(self, ends):
        self.ends, self.healthy = ends, {}
        self.server = self.start(telemetry={"prometheus_retention_time": "1h", "disable_hostname": True})
        join = f"-retry-join={HOST}:{self.server.ports['serf_lan']}"
        self.client = self.start("-node=client", join)
        self.caching = self.start("-node=caching", join, dns_config={"use_cache": True})
        api(self.server, "PUT", "catalog/register", {"Node": "far", "Address": HOST})
        for first in range(0, INSTANCES, 30):
            api(self.server, "PUT", "txn", [op for number in range(first, first + 30) for op in instance(number, False)])

    def start(self, *flags, **config):
        ports = ports_of_its_own()
        acl = {**DENY["acl"], "tokens": {"default": ROOT, **({} if flags else DENY["acl"]["tokens"])}}
        started = agent(*flags, server=not flags, port=ports["http"], config={"ports": ports, "acl": acl, **config})
        self.ends.callback(started.close)
        return wait_for_ca(started)

    def set(self, number, healthy, **where):
        api(self.server, "PUT", "txn", instance(number, healthy, **where))
        self.healthy[number] = healthy

    def change(self, rng):
        number = rng.choice([1, 2, 450, INSTANCES - 1, INSTANCES, INSTANCES + 1])
        if self.healthy.get(number) and rng.random() < 0.5:
            api(self.server, "PUT", "catalog/deregister", {"Node": "far", "ServiceID": f"i{number}"})
            self.healthy[number] = False
        else:
            self.set(number, not self.healthy.get(number))

    def addresses(self):
        return {address(number) for number, healthy in self.healthy.items() if healthy}

    def sent(self, name, form):
        text = self.server.get("/v1/agent/metrics?format=prometheus").text
        return sum(map(float, re.findall(rf'^consul_rpc_lists_{name}{{.*form="{form}".*}} (\S+)', text, re.M)))

    @contextlib.contextmanager
    def only_small_deltas(self):
        def counts():
            return self.sent("sent", "full"), self.sent("sent", "delta"), self.sent("sent_bytes", "delta")

        before = counts()
        yield
        full, deltas, size = (now - then for now, then in zip(counts(), before, strict=True))
        # A watch begins with a full list.
        assert deltas > full and size < 2000 * deltas

    def register(self, kind):
        """The proxy's ID, and the port that leads to db."""
        id, port = unique("proxy"), free_port()
        upstreams = [{"DestinationName": "db", "LocalBindPort": port}]
        sidecar = {"Port": free_port(), "Proxy": {"DestinationServiceName": "web", "LocalServicePort": free_port(), "Upstreams": upstreams}}
        body = {"Kind": kind, "Name": id, "Address": HOST, "Port": port, **(sidecar if kind == "connect-proxy" else {})}
        api(self.client, "PUT", "agent/service/register", body)
        wait_for(lambda: api(self.server, "GET", f"catalog/service/{id}"))
        return id, port


@pytest.fixture(scope="module")
def shared():
    with contextlib.ExitStack() as ends:
        yield Cluster(ends)


@pytest.fixture
def cluster(shared):
    yield shared
    for number in shared.healthy:
        shared.set(number, False)


def targets_in(config, upstream=0):
    return (config.get("MeshGateway") or config["Upstreams"][upstream])["Targets"]


def healthy_in(config):
    targets = [each for each in targets_in(config).values() if each["Service"] == "db"]
    return {each["Address"] for target in targets for each in target["Endpoints"] or [] if each["Healthy"]}


def catch_up(cluster, id, config, wanted, token=ROOT):
    while healthy_in(config) != wanted:
        update = api(cluster.client, "GET", f"agent/connect/proxy/{id}?patch=true&wait=20s&version={config['Version']}", token=token)
        assert update["Patch"]["Since"] == config["Version"] != update["Version"]
        config["Version"] = update["Version"]
        for change in update["Patch"]["Changes"]:
            endpoints = targets_in(config, change["Upstream"])[change["Target"]]["Endpoints"]
            endpoints[change["At"] : change["At"] + change["Removed"]] = change["Added"] or []


@pytest.mark.parametrize("kind", KINDS)
def test_patches_add_up_to_the_full_configuration(cluster, kind):
    id, rng = cluster.register(kind)[0], random.Random(63)
    path = f"agent/connect/proxy/{id}"
    config = api(cluster.client, "GET", path + "?patch=true")
    first = config["Version"]
    with cluster.only_small_deltas():
        for _ in range(20):
            cluster.change(rng)
            catch_up(cluster, id, config, cluster.addresses())
    # A proxy that takes no patches, and one from before the agent's restart.
    for parameters in f"version={first}", f"patch=true&version=f{first}":
        assert api(cluster.client, "GET", f"{path}?{parameters}") == config
    other = token_for(cluster.server, 'service_prefix "" { policy = "write" }\nnode_prefix "" { policy = "read" }')["SecretID"]
    assert targets_in(api(cluster.client, "GET", f"{path}?patch=true&version={first}", token=other)) == targets_in(config)


@pytest.mark.safety
@pytest.mark.parametrize("kind", KINDS)
def test_a_lost_permission_removes_the_endpoints(cluster, kind):
    path = f"agent/connect/proxy/{cluster.register(kind)[0]}?patch=true"
    rules = 'service_prefix "" { policy = "write" }\nnode_prefix "" { policy = "read" }\n'
    policy = made(cluster.server, "policy", Name=unique("policy"), Rules=rules)
    token = made(cluster.server, "token", Policies=[{"ID": policy["ID"]}])["SecretID"]
    cluster.set(0, True)
    config = api(cluster.client, "GET", path, token=token)
    assert healthy_in(config) == {address(0)}
    api(cluster.server, "PUT", f"acl/policy/{policy['ID']}", {"Name": policy["Name"], "Rules": rules + 'node "far" { policy = "deny" }'})
    cluster.set(1, True)
    wait_for(
        lambda: (
            "Patch" not in (now := api(cluster.client, "GET", f"{path}&version={config['Version']}", token=token)) and not healthy_in(now)
        )
    )


class Recorder:
    """Between a proxy and its agent."""

    def __init__(self, to):
        self.to, self.sizes, self.garbles, self.errors = to, [], False, []

    def request(self, method, path, *more, **options):
        response = self.to.request(method, "/v1" + path, *more, **options)
        self.sizes.append(len(response.body))
        if self.errors:
            response.status = self.errors.pop()
        if self.garbles:
            response.body = re.sub(rb'"Since":".', b'"Since":"x', response.body)
        return response


def reaches(port, name, listener):
    """Whether a new connection makes the proxy dial the listener."""
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), hello, server_hostname=name).do_handshake()
    with socket.create_connection((HOST, port)) as connection:
        connection.sendall(hello.read())
        listener.settimeout(0.1)
        listener.accept()[0].close()
    return True


@pytest.mark.parametrize("kind", KINDS)
def test_a_proxy_follows_small_patches_and_recovers_from_a_missed_or_wrong_one(cluster, kind, tmp_path):
    id, port = cluster.register(kind)
    name = "db.default.dc1.internal." + api(cluster.server, "GET", "connect/ca/roots")["TrustDomain"]
    recorder = Recorder(cluster.client)
    with contextlib.closing(PrefixProxy(recorder, "/v1")) as relay, contextlib.closing(mesh(cluster.client, tmp_path)) as run:
        proxy = run.proxy(f"-proxy-id={id}", f"-http-addr={HOST}:{relay.server_port}").ready()

        def largest_response_for_a_move():
            recorder.sizes.clear()
            listener = run.keep(socket.create_server((HOST, 0)))
            cluster.set(0, True, host=HOST, port=listener.getsockname()[1])
            wait_for(lambda: reaches(port, name, listener))
            return max(recorder.sizes)

        for _ in range(3):
            assert largest_response_for_a_move() < 1000
        for status in 503, 403:
            recorder.errors.append(status)
            assert largest_response_for_a_move() > 50 * INSTANCES
            proxy.ready().wait_for_metric("config_current", 1)
        recorder.garbles = True
        assert largest_response_for_a_move() > 50 * INSTANCES


@pytest.mark.parametrize("through", ["server", "client", "caching"])
def test_dns_follows_each_change(cluster, through):
    port, rng = getattr(cluster, through).ports["dns"], random.Random(63)
    cluster.set(0, True)
    # One socket, so that one I/O thread serves all queries.
    with udp_client(port) as client, cluster.only_small_deltas():

        def served():
            client.send(query("db.service.consul", udp_bytes=1200))
            return {each.value for each in parse(client.recv(1200)).answers}

        for _ in range(20):
            cluster.change(rng)
            wait_for(lambda: served() == cluster.addresses())
