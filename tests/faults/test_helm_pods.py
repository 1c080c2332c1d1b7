"""The Helm chart's pods, run as containers by kubelet.py."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import tempfile

import pytest

from faults.helm_release import REPOSITORY, SECONDARY, Release, commands_of_manual
from faults.kubelet import ASSIGNED_IDENTITY, Kubelet
from faults.privileges import IS_ROOT
from support import dns
from support.agent import wait_for
from support.failures import has_failed
from support.kubernetes import kubernetes  # noqa: F401


@pytest.fixture
def kubelet(kubernetes, scratch, request):  # noqa: F811
    if not shutil.which("busybox") or not shutil.which("tini") or not IS_ROOT:
        pytest.skip("needs busybox and tini, and root to run containers as another user")
    made = Kubelet(kubernetes, pathlib.Path(tempfile.mkdtemp(dir=scratch)))
    yield made
    for pod in made.pods if has_failed(request.node) else []:
        print(f"-- {pod.namespace}/{pod.name} {pod.ip}", *pod.log().splitlines()[-40:], sep="\n")
    made.close()


def start_servers(kubelet, namespace, ordinals):
    return [kubelet.start(namespace, "statefulsets", "troupe-server", each) for each in ordinals]


def start_client(kubelet, namespace):
    return kubelet.start(namespace, "daemonsets", "troupe-client", "node-a")


def wait_until(kind, *pods):
    for pod in pods:
        wait_for(lambda pod=pod: pod.passes(kind), 90, every=1, what=f"the {kind} probe of {pod.name}")


def prints(pod, token, command, *expected):
    def attempt():
        done = pod.run("troupe", *command.split(), CONSUL_HTTP_TOKEN=token)
        return done.returncode == 0 and all(each in " ".join(done.stdout.split()) for each in expected)

    wait_for(attempt, 90, every=1, what=f"{expected} from `{command}`")


def https_status(source, target, name, ca, path, token=""):
    with source.network.entered():
        connection = socket.create_connection((target.ip, 8501), timeout=30)
    with ssl.create_default_context(cadata=ca).wrap_socket(connection, server_hostname=name) as secured:
        secured.sendall(f"GET {path} HTTP/1.0\r\nX-Consul-Token: {token}\r\n\r\n".encode())
        return int(secured.recv(4096).split()[1])


def resolves(pod, name):
    with pod.network.entered():
        return dns.resolve(8600, name).answers


@pytest.mark.long
def test_the_pods_form_a_secure_datacenter_survive_new_addresses_and_federate(kubernetes, kubelet):  # noqa: F811
    primary = Release(kubernetes, "dc1")
    primary.apply("federation.role=primary")
    secrets = primary.secrets()
    token, ca = secrets["server"]["management-token"], secrets["metrics"]["ca.crt"]

    # A cold start at its worst: each server first finds only itself.
    servers, client = start_servers(kubelet, "dc1", range(3)), start_client(kubelet, "dc1")
    kubelet.publish_dns(only_own=True)
    wait_until("startup", *servers, client)
    wait_for(lambda: all("Successfully joined" in pod.log() for pod in servers), 60, every=0.5, what="joins")
    assert all(pod.passes("liveness") and not pod.passes("readiness") for pod in (*servers, client))
    kubelet.publish_dns()
    wait_until("readiness", *servers, client)
    prints(client, token, "kv put app/key kept")
    prints(client, token, "keyring -list", "[4/4]")
    prints(client, token, "services register -name=web -port=80")
    wait_for(lambda: resolves(client, "web.service.consul") and resolves(servers[0], "node-a.node.consul"), 60, every=1, what="DNS")
    wait_for(lambda: all("all ACL tokens exist" in pod.log() for pod in servers), 60, every=0.5, what="the tokens")
    metrics = secrets["metrics"]["metrics-token"]
    assert https_status(client, servers[0], "troupe.dc1.svc", ca, "/v1/kv/app/key", token) == 200
    for pod, name in ((servers[0], "localhost"), (client, "troupe-client.dc1.svc.cluster.local")):
        assert https_status(servers[1], pod, name, ca, "/v1/agent/metrics?format=prometheus", metrics) == 200
        for other in ("", metrics, secrets["client"]["client-token"], secrets["client"]["dns-token"]):
            assert https_status(servers[1], pod, name, ca, "/v1/kv/app/key", other) == 403
        with servers[1].network.entered(), pytest.raises(ConnectionRefusedError):
            socket.create_connection((pod.ip, 8500))

    # A new certificate reaches the running servers; then a step of the rolling update that the new log level causes.
    primary.apply("federation.role=primary", "tls.extraNames={troupe.example}", "logLevel=debug")
    servers[0].write_volumes()
    wait_for(lambda: https_status(client, servers[0], "troupe.example", ca, "/v1/status/leader") == 200, 60, every=0.5, what="a reload")
    servers[2].stop()
    servers[2:] = start_servers(kubelet, "dc1", [2])
    kubelet.publish_dns()
    wait_until("readiness", *servers)
    servers[1].stop()
    prints(client, token, "kv put app/other 1")
    servers[0].stop()
    wait_for(lambda: not servers[2].passes("readiness"), 60, every=1, what="the loss of the leader")
    assert servers[2].passes("liveness") and client.passes("readiness") and resolves(client, "web.service.consul")

    # A power failure: every pod returns at another address, and the client without its data.
    for pod in (*servers, client):
        pod.stop(signal.SIGKILL)
    servers, client = start_servers(kubelet, "dc1", range(3)), start_client(kubelet, "dc1")
    kubelet.publish_dns()
    wait_until("readiness", *servers, client)
    prints(client, token, "kv get app/key", "kept")
    prints(client, token, "catalog nodes", *(f" {pod.ip} " for pod in (*servers, client)))

    # A server loses its volume, and a fourth is added. Neither is ready before it votes.
    primary.apply("federation.role=primary", "server.replicas=4")
    servers[1].stop(signal.SIGKILL)
    shutil.rmtree(servers[1].volume("data"))
    servers[1], fourth = start_servers(kubelet, "dc1", [1, 3])
    kubelet.publish_dns()

    def peers():
        return client.run("troupe", "operator", "raft", "list-peers", CONSUL_HTTP_TOKEN=token).stdout

    for pod in (fourth, servers[1]):
        wait_until("readiness", pod)
        assert re.search(rf"{pod.ip}:8300 +\w+ +true", peers())
    prints(client, token, "operator autopilot state", "Healthy: true Failure Tolerance: 1")

    # The fourth is removed again, and a token is replaced.
    kubernetes.must("PATCH", f"{primary.prefix}/secrets/troupe-server", {"data": {"metrics-token": None}})
    primary.apply("federation.role=primary")
    fourth.stop()
    servers[0].write_volumes()
    replacement = primary.secrets()["metrics"]["metrics-token"]
    assert replacement != metrics
    prints(client, replacement, "acl token read -self", "troupe-metrics")

    secondary = Release(kubernetes, "dc2")
    kubernetes.must(
        "POST", f"{secondary.prefix}/secrets", {"metadata": {"name": "troupe-federation"}, "stringData": primary.secrets()["federation"]}
    )
    secondary.apply(*SECONDARY, "federation.join={troupe-server.dc1.svc.cluster.local}", "server.replicas=1")
    [remote], remote_client = start_servers(kubelet, "dc2", [0]), start_client(kubelet, "dc2")
    kubelet.publish_dns()
    wait_until("readiness", remote, remote_client)
    prints(remote_client, token, "kv get -datacenter=dc1 app/key", "kept")
    prints(remote, token, "operator replication status", "ok")
    prints(remote_client, token, "services register -name=billing -port=80")
    wait_for(lambda: resolves(remote_client, "billing.service.consul"), 60, every=1, what="DNS in the secondary")
    wait_for(lambda: resolves(client, "billing.service.dc2.consul"), 60, every=1, what="DNS across datacenters")
    prints(client, token, "catalog services -datacenter=dc2", "billing")

    wait_for(lambda: peers().count(":8300") == 3, 90, every=1, what="the removal of the fourth server")
    logs = "".join(pod.log() for pod in kubelet.pods)
    assert not [key for key, value in primary.secrets()["server"].items() if value in logs]


@pytest.mark.long
def test_tokens_and_registrations_survive_a_restore_and_a_new_client_pod(kubernetes, kubelet):  # noqa: F811
    release = Release(kubernetes, "restore", "privileged")
    values = ["syncCatalog.enabled=true", "syncCatalog.extraArgs={-repair-interval=2s}"]
    release.apply(
        "server.replicas=1",
        "client.storage.hostPath=/var/lib/clients",
        "backups.enabled=true",
        *values,
        "client.podSecurityContext.runAsUser=1234",
    )
    secrets = release.secrets()["server"]
    token, ports = secrets["management-token"], [{"port": 80}]
    metadata = {"name": "shop", "annotations": {"consul.hashicorp.com/service-sync": "true"}}
    kubernetes.must("POST", f"{release.prefix}/services", {"metadata": metadata, "spec": {"ports": ports}})
    metadata = {"name": "shop", "labels": {"kubernetes.io/service-name": "shop"}}
    endpoints = {"metadata": metadata, "addressType": "IPv4", "ports": ports, "endpoints": [{"addresses": ["10.7.0.200"]}]}
    kubernetes.must("POST", "/apis/discovery.k8s.io/v1/namespaces/restore/endpointslices", endpoints)

    def wait_for_services():
        for name in ("cart", "shop"):
            wait_for(lambda name=name: resolves(client, f"{name}.service.consul"), 150, every=0.5, what=name)

    [server], client = start_servers(kubelet, "restore", [0]), start_client(kubelet, "restore")
    kubelet.publish_dns()
    wait_until("readiness", server, client)
    sync = kubelet.start("restore", "deployments", "troupe-sync", "a")
    wait_until("liveness", sync)
    assert not sync.passes("readiness")
    kubelet.publish_dns(also="troupe")
    prints(client, token, "services register -name=cart -address=10.7.0.201 -port=80")
    wait_for_services()
    wait_until("readiness", sync)
    status, metrics = sync.get("metrics", "/metrics")
    assert status == 200 and "# TYPE" in metrics
    wait_for(lambda: list(server.volume("data").glob("backups/*.snap")), 60, what="a backup")

    # While `setup` is paused, the tokens stay lost.
    server.containers["setup"].signal_program(signal.SIGSTOP)
    shutil.copyfile(REPOSITORY / "tests/data/consul/consul-1.14.11.snap", server.volume("troupe-tmp") / "backup.snap")
    for command in commands_of_manual("kubectl -n troupe exec troupe-server-0 --"):
        done = server.run(*command)
        assert done.returncode == 0, done.stderr
    wait_for(lambda: not server.passes("readiness") and not client.passes("readiness"), 60, every=1, what="unready pods")
    assert server.passes("liveness") and client.passes("liveness")
    prints(server, token, f"acl token create -secret={secrets['dns-token']} -templated-policy=builtin/dns")
    probe = client.main.spec["readinessProbe"]["exec"]["command"]
    wait_for(lambda: "token is invalid" in client.run(*probe).stdout, 60, every=1, what="the check of the client's token")
    server.containers["setup"].signal_program(signal.SIGCONT)
    wait_until("readiness", server, client)
    prints(client, secrets["metrics-token"], "acl token read -self", "troupe-metrics")
    prints(client, token, "kv get app/text")
    wait_for_services()

    client.stop()
    wait_for(lambda: not resolves(server, "cart.service.consul"), 60, every=0.5, what="the client's leave")
    client = start_client(kubelet, "restore")
    kubelet.publish_dns(also="troupe")
    wait_until("readiness", client)
    wait_for_services()
    assert sync.stop() == {"sync": 0}


def wait_for_no_orphans(pod):
    def find_others():
        return [name for pid, name in pod.main.processes().items() if pid != 1 and name != "troupe"]

    wait_for(lambda: not find_others(), 30, what=f"the end of {find_others()} in {pod.name}")


def test_containers_with_an_assigned_uid_keep_no_orphans_and_fail_liveness_only_when_hung(kubernetes, kubelet):  # noqa: F811
    release = Release(kubernetes, "containers")
    release.apply("server.replicas=1", "clusterAssignsUID=true")
    assert release.admission() == [201, 201]

    [server], client = start_servers(kubelet, "containers", [0]), start_client(kubelet, "containers")
    kubelet.publish_dns()
    wait_until("readiness", server, client)
    assert (server.volume("data") / "agent").stat().st_uid == ASSIGNED_IDENTITY["runAsUser"]
    # Each of busybox's `timeout` lingers for up to a second, so 25 probes in a row can exceed the container's limit of tasks.
    for _ in range(5):
        assert all(pod.passes(kind) for _ in range(5) for pod in (server, client) for kind in ("readiness", "liveness"))
        for pod in (server, client):
            wait_for_no_orphans(pod)

    # A hung agent reaps nothing itself. Its client is overloaded by requests that wait for it.
    server.main.signal_program(signal.SIGSTOP)
    for container in server.containers.values():
        assert container.run("sh", "-c", "for n in 1 2 3; do (/bin/uname &); done").returncode == 0
    assert client.passes("liveness")
    with contextlib.ExitStack() as connections:
        for _ in range(250):
            with client.network.entered():
                connection = connections.enter_context(socket.create_connection(("127.0.0.1", 8500)))
            connection.sendall(b"GET /v1/kv/key HTTP/1.1\r\nHost: a\r\n\r\n")
        assert "429" in client.run("wget", "-qO-", "http://127.0.0.1:8500/v1/status/leader").stderr
        assert client.passes("liveness")
    assert not server.passes("liveness")
    wait_for_no_orphans(server)
    assert "uname" not in server.containers["setup"].processes().values()
    server.main.signal_program(signal.SIGCONT)
    wait_until("liveness", server)

    assert client.stop() == {"agent": 0}
    assert server.stop() == {"agent": 1, "setup": 0}


def test_one_server_without_tls_and_acls_returns_at_a_new_address(kubernetes, kubelet):  # noqa: F811
    release = Release(kubernetes, "plain")
    values = ["tls.enabled=false", "acls.enabled=false", "gossipEncryption.enabled=false", "client.enabled=false", "server.replicas=1"]
    assert "WARNING" in release.apply(*values, "server.extraConfig.node_meta.rack=r7")
    [server] = start_servers(kubelet, "plain", [0])
    wait_until("readiness", server)
    server.stop()

    # A slow start: the agent waits for a configuration file. Liveness must pass too, because it applies to a restart in place.
    def replace_file_by_pipe(pod):
        file = pod.volume("config") / "extra.json"
        file.rename(pod.home / "extra.json")
        os.mkfifo(file)

    server = kubelet.start("plain", "statefulsets", "troupe-server", 0, replace_file_by_pipe)
    pipe = server.volume("config") / "extra.json"
    with open(wait_for(lambda: os.open(pipe, os.O_WRONLY | os.O_NONBLOCK), 30, what="a reader"), "wb") as writer:
        assert not server.passes("startup") and server.passes("liveness")
        (server.home / "extra.json").rename(pipe)
        writer.write(pipe.read_bytes())
    wait_until("startup", server)
    wait_until("readiness", server)
    prints(server, "", f"catalog nodes -detailed -http-addr={server.ip}:8500", "rack=r7")
    assert release.secrets() == {}
