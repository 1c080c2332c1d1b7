"""Backups through a troupe client, and Consul servers whose state is replaced under it."""

import shutil

import pytest

from support.access import ROOT, ask
from support.agent import BINARY
from under_consul.cluster import CONSUL, REFUSAL, eventually

pytestmark = pytest.mark.consul
CALLER = {"Target": "db", "ClientCertURI": "spiffe://{}/ns/default/dc/dc1/svc/web"}


def add_instance(cluster, node):
    cluster.api("PUT", "catalog/register", {"Node": node, "Address": "127.0.0.9", "Service": {"Service": "db"}})


def cached_nodes(host):
    found = ask(host, "GET", "/v1/health/service/db?cached", ROOT)
    return found.status == 200 and [each["Node"]["Node"] for each in found.json()]


def rebuild(cluster):
    [server] = cluster.servers
    server.kill()
    shutil.rmtree(server.data_dir / "raft")
    server.run(CONSUL)


def test_a_restore_reaches_cached_results(clusters, tmp_path):
    cluster = clusters()
    host, file = cluster.client().run(BINARY), tmp_path / "backup.snap"
    caller = CALLER | {"ClientCertURI": CALLER["ClientCertURI"].format(host.api("GET", "connect/ca/roots")["TrustDomain"])}

    def state():
        return cached_nodes(host), host.api("POST", "agent/connect/authorize", caller)["Authorized"]

    add_instance(cluster, "a")
    assert host.cli(BINARY, "snapshot", "save", file).stdout.startswith("Saved and verified")
    for _ in range(3):
        add_instance(cluster, "b")
        cluster.api("PUT", "connect/intentions/exact?source=web&destination=db", {"Action": "allow"})
        eventually(lambda: state() == (["a", "b"], True), "the changes")
        restored = host.cli(BINARY, "snapshot", "restore", file)
        assert restored.stdout == "Restored snapshot\n", restored.stderr
        eventually(lambda: state() == (["a"], False), "the restored state")
    assert "rollback" not in host.log_text()


@pytest.mark.parametrize("path", ["kv/a?raw", "config/service-defaults/db?pretty"])
def test_a_restore_wakes_a_watch(clusters, path):
    cluster = clusters(acl=False, tls=False)
    host = cluster.client().run(BINARY)

    def write(protocol):
        cluster.api("PUT", "kv/a", protocol)
        cluster.api("PUT", "config", {"Kind": "service-defaults", "Name": "db", "Protocol": protocol})

    write("grpc")
    snapshot = cluster.api("GET", "snapshot")
    write("http")
    with host.watch(path, host.get(f"/v1/{path}").headers["x-consul-index"]) as waiting:
        host.api("GET", "kv/a?consistent")  # gives the watch the time to reach the server
        cluster.api("PUT", "snapshot", snapshot)
        assert b"grpc" in waiting.getresponse().read()


def test_a_low_max_query_time_is_no_restore(clusters):
    cluster = clusters(config={"max_query_time": "200ms"}, acl=False, tls=False)
    host = cluster.client().run(BINARY)
    add_instance(cluster, "a")
    index = host.get("/v1/health/service/db").headers["x-consul-index"]
    for _ in range(10):
        assert host.get(f"/v1/health/service/db?index={index}").headers["x-consul-index"] == index
    assert "refetching cached results" not in host.log_text()


def test_a_troupe_snapshot_does_not_reach_the_servers(clusters, tmp_path):
    host, file = clusters().client().run(BINARY), tmp_path / "troupe.snap"
    file.write_bytes(clusters(binary=BINARY, acl=False).api("GET", "snapshot"))
    assert REFUSAL in ask(host, "PUT", "/v1/snapshot", ROOT, file.read_bytes()).text
    assert REFUSAL in host.cli(BINARY, "snapshot", "restore", file).stderr
    for body in (file.read_bytes(), b"damaged"):
        assert "No path to datacenter" in ask(host, "PUT", "/v1/snapshot?dc=nope", ROOT, body).text
    assert REFUSAL in ask(host, "PUT", "/v1/snapshot?dc=dc1", ROOT, file.read_bytes()).text


def test_cached_results_follow_rebuilt_servers(clusters):
    cluster = clusters(acl=False, auto_encrypt=False)
    for _ in range(300):
        cluster.api("PUT", "kv/a")
    add_instance(cluster, "a")
    host = cluster.client().run(BINARY)
    assert cached_nodes(host) == ["a"]
    rebuild(cluster)
    add_instance(cluster, "b")
    eventually(lambda: cached_nodes(host) == ["b"], "the new state")


def test_a_certificate_of_a_lost_ca_is_replaced(clusters):
    cluster = clusters(acl=False)
    host = cluster.client().run(BINARY)
    host.kill()
    rebuild(cluster)
    assert host.run(BINARY).api("PUT", "kv/a")
