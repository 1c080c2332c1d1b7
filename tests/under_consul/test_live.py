"""A troupe client under real Consul servers: watches, locks, failures of servers, and what it refuses."""

import concurrent.futures
import contextlib
import resource
import signal
import subprocess
import threading
import uuid

import pytest

from support import dns
from support.access import ROOT, ask
from support.agent import BINARY
from support.certificates import authority
from under_consul.cluster import CONSUL, REFUSAL, TIMEOUT, eventually

pytestmark = [pytest.mark.consul, pytest.mark.safety]

WEB = {"Node": "ext", "Address": "127.0.9.1", "Service": {"Service": "web", "Port": 80}}
JWT = {"Providers": [{"Name": "idp"}]}
INTENTIONS = {"Kind": "service-intentions", "Name": "new", "Sources": [{"Name": "web", "Action": "allow"}]}
NEW_NODE = {"Node": "new", "Address": "127.0.9.2"}


@pytest.fixture(scope="module")
def cluster(module_clusters):
    return module_clusters(config={"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}})


@pytest.fixture(scope="module")
def client(cluster):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    return cluster.client(config={"limits": {"http_max_conns_per_client": 3000}}).run(BINARY)


def index_of(host, path):
    return ask(host, "GET", f"/v1/{path}", ROOT).headers["x-consul-index"]


def blocking_queries(cluster):
    lines = cluster.api("GET", "agent/metrics?format=prometheus").decode().splitlines()
    return sum(float(line.split()[1]) for line in lines if line.startswith("consul_rpc_queries_blocking "))


def test_2000_watches_and_a_large_value_share_one_connection(cluster, client):
    keys, value = [f"many/{n}" for n in range(2000)], bytes(range(256)) * 2048
    for first in range(0, len(keys), 50):
        cluster.api("PUT", "txn", [{"KV": {"Verb": "set", "Key": key}} for key in keys[first : first + 50]])
    index = index_of(client, "kv/many/?keys")
    with contextlib.ExitStack() as stack:
        watches = [stack.enter_context(client.watch(f"kv/{key}?raw", index)) for key in keys]
        eventually(lambda: blocking_queries(cluster) >= len(keys), "the watches at the server")
        assert client.api("PUT", f"kv/{keys[0]}", value)
        assert watches[0].getresponse().read() == value
        sockets = subprocess.check_output(["ss", "-Htnp", "state", "established", "dst", cluster.servers[0].address("server")], text=True)
        assert sockets.count(f"pid={client.process.pid},") == 1
        client.api("DELETE", "kv/many/?recurse")
        assert {each.getresponse().status for each in watches[1:]} == {404}


@pytest.mark.parametrize(
    "path",
    [
        "health/service/web?passing",
        "health/service/web?cached",
        "catalog/services?",
        "catalog/service/web?stale",
        "catalog/node/ext?",
    ],
)
def test_a_blocking_query_returns_the_next_change(cluster, client, path):
    def register():
        tag = uuid.uuid4().hex
        cluster.api("PUT", "catalog/register", WEB | {"Service": WEB["Service"] | {"Tags": [tag]}})
        return tag

    first = register()
    eventually(lambda: first in str(client.api("GET", path)), "the first tag")
    index = index_of(client, path)
    assert index_of(client, f"{path}&index={index}&wait=100ms") == index
    with client.watch(path, index) as waiting:
        assert register() in waiting.getresponse().read().decode()


def test_events_arrive_in_both_directions(cluster, client):
    for sender, receiver in ((client, cluster), (cluster, client)):
        fired = sender.api("PUT", f"event/fire/from-{sender.name}?node=.1", "payload")

        def received(receiver=receiver, fired=fired):
            return [(each["ID"], each["Payload"], each["NodeFilter"]) for each in receiver.api("GET", f"event/list?name={fired['Name']}")]

        assert eventually(received, "the event") == [(fired["ID"], fired["Payload"], ".1")]


@pytest.mark.parametrize(
    "path, body",
    [
        ("kv/new?ttl=30s", "x"),
        ("txn", [{"KV": {"Verb": "set", "Key": "new"}}, {"KV": {"Verb": "set", "Key": "new/a", "TTL": "30s"}}]),
        ("config", INTENTIONS | {"JWT": JWT}),
        (
            "config",
            INTENTIONS | {"Sources": [{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}, "JWT": JWT}]}]},
        ),
        ("config", {"Kind": "jwt-provider", "Name": "new", "JSONWebKeySet": {"Local": {"JWKS": "e30="}}}),
        ("config", {"Kind": "service-defaults", "Name": "new", "MutualTLSMode": "strict"}),
        ("config", {"Kind": "service-defaults", "Name": "new", "RateLimits": {"InstanceLevel": {"RequestsPerSecond": 1}}}),
        ("acl/role", {"Name": "new", "TemplatedPolicies": [{"TemplateName": "builtin/dns"}]}),
        ("catalog/register", NEW_NODE | {"Service": {"Service": "new", "Locality": {"Region": "a"}}}),
        ("catalog/register", NEW_NODE | {"Service": {"Service": "new", "Ports": [{"Name": "a", "Port": 1, "Default": True}]}}),
    ],
)
def test_a_field_that_consul_lacks_is_refused(cluster, client, path, body):
    response = ask(client, "PUT", f"/v1/{path}", ROOT, body)
    assert response.status >= 400 and REFUSAL in response.text, response.text
    for stored in ("kv/?keys", "config/service-intentions", "config/service-defaults", "acl/roles", "catalog/nodes"):
        assert '"new' not in ask(cluster.servers[0], "GET", f"/v1/{stored}", ROOT).text


def test_writers_a_lock_and_a_watch_outlast_leader_changes(clusters):
    cluster = clusters(servers=3)
    client = cluster.client(config={"performance": {"rpc_hold_timeout": "25s"}}).run(BINARY)
    holder, rival = (client.api("PUT", "session/create", {"TTL": "600s"})["ID"] for _ in range(2))
    assert client.api("PUT", f"kv/lock?acquire={holder}")
    done, written = threading.Event(), []

    def write():
        while not done.wait(0.02):
            key = f"written/{uuid.uuid4()}"
            response = ask(client, "PUT", f"/v1/kv/{key}?cas=0", ROOT)
            if response.status < 500:
                assert response.json() is True, "a write was repeated"
                written.append(key)

    def wait_for_writes():
        known = len(written)
        eventually(lambda: len(written) > known + 20, "more writes")

    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        stack.callback(done.set)
        writers = [pool.submit(write) for _ in range(4)]
        for value in (b"1", b"2", b"3"):
            waiting = stack.enter_context(client.watch("kv/lock?raw", index_of(client, "kv/lock")))
            wait_for_writes()
            leader = cluster.leader()
            leader.kill()
            wait_for_writes()
            assert client.api("PUT", f"session/renew/{holder}") and not client.api("PUT", f"kv/lock?acquire={rival}")
            assert client.api("PUT", f"kv/lock?acquire={holder}", value)
            assert waiting.getresponse().read() == value
            leader.run(CONSUL)
            eventually(lambda: sum(each["Voter"] for each in cluster.peers()) == 3, "three voters")
    for each in writers:
        each.result()
    assert set(written) <= set(cluster.api("GET", "kv/written/?keys&consistent"))


@pytest.mark.parametrize("outage", ["kill", "pause", "interrupt"])
def test_dns_responds_during_an_outage(clusters, outage):
    cluster = clusters()
    token = cluster.token('node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }')
    client = cluster.client(config={"acl": {"token_ttl": "1s", "tokens": {"default": token}}}).run(BINARY)

    def lookup():
        response = dns.resolve(client.ports["dns"], "web.service.consul", udp_bytes=1232)
        assert response.code == dns.NOERROR
        return [each.value for each in response.answers], response.stale

    cluster.api("PUT", "catalog/register", WEB)
    assert lookup() == (["127.0.9.1"], False)
    if outage == "interrupt":  # an orderly stop ends every blocking query early
        cluster.servers[0].process.send_signal(signal.SIGINT)
        cluster.servers[0].process.wait(TIMEOUT)
    else:
        getattr(cluster.servers[0], outage)()
    assert dns.resolve(client.ports["dns"], "other.service.consul").code == dns.SERVFAIL
    eventually(lambda: lookup() == (["127.0.9.1"], True), "a stale response")
    assert "refetching cached results" not in client.log_text()
    cluster.servers[0].run(CONSUL).api("PUT", "catalog/register", WEB | {"Address": "127.0.9.2"})
    eventually(lambda: lookup() == (["127.0.9.2"], False), "a current response")


@pytest.mark.parametrize("auto_encrypt", [False, True])
@pytest.mark.parametrize("fault", ["name", "datacenter", "CA"])
def test_a_wrong_server_certificate_is_refused(clusters, tmp_path, fault, auto_encrypt):
    cluster = clusters(auto_encrypt=auto_encrypt, acl=False)
    server, client = cluster.servers[0], cluster.client(config={"performance": {"rpc_hold_timeout": "1s"}})
    issuer = authority(tmp_path) if fault == "CA" else cluster.authority
    wrong = issuer.sign("client" if fault == "name" else "server", "dc2" if fault == "datacenter" else "dc1")
    right = server.config["tls"]["internal_rpc"]
    server.config["tls"]["internal_rpc"] = right | {key: wrong[key] for key in ("cert_file", "key_file")}
    server.run(CONSUL)
    client.run(BINARY, wait=False)

    def is_refused():
        with contextlib.suppress(OSError):  # with auto_encrypt, the API may wait for the certificate
            assert client.put("/v1/kv/a", "x", timeout=5).status >= 500
        return "failed to verify certificate" in client.log_text()

    eventually(is_refused, "the cause in the log")
    assert server.get("/v1/kv/a").status == 404
    server.config["tls"]["internal_rpc"] = right
    server.run(CONSUL)
    client.wait_for_leader()


def test_a_client_of_troupe_servers_ignores_a_stray_consul_server(clusters):
    cluster = clusters(binary=BINARY, acl=False)
    cluster.servers[0].run(BINARY)  # in the run that bootstrapped, it would exit on finding a Consul server
    client = cluster.client().run(BINARY)
    stray = cluster.server("stray", {"bootstrap_expect": 1, "retry_join": []}).run(CONSUL)
    for host in (cluster.servers[0], stray):
        host.api("PUT", "kv/where", host.name)
    stray.api("PUT", f"agent/join/{client.address()}")
    for start in range(5):  # each start chooses a server anew
        eventually(lambda: len(client.api("GET", "agent/members")) == 3, "the stray server in the pool")
        for n in range(20):
            assert client.api("PUT", f"kv/written/{start}/{n}") and client.api("GET", "kv/where?raw&stale") == b"s1"
        client.run(BINARY)
    assert len(cluster.api("GET", "kv/written/?keys")) == 100
    assert stray.api("GET", "kv/?keys&stale") == ["where"]
