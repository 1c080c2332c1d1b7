"""The Helm chart: installed into a real API server, and its pods run by kubelet.py."""

import base64
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile

import pytest

from faults.kubelet import Kubelet
from faults.privileges import IS_ROOT
from support import dns, runbook
from support.agent import BINARY, wait_for
from support.failures import has_failed
from support.kubernetes import IS_INSTALLED, PROGRAMS, WHY_NOT, api_server, kubernetes  # noqa: F401

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
CHART = REPOSITORY / "deploy/helm/troupe"
MANUAL = (REPOSITORY / "deploy/docs/kubernetes.md").read_text()
SECONDARY = ["datacenter=dc2", "federation.role=secondary", "federation.primaryDatacenter=dc1"]


class Release:
    """The release `troupe`, in a new namespace that enforces a Pod Security level."""

    def __init__(self, api, namespace, level="restricted"):
        self.api, self.namespace, self.prefix = api, namespace, f"/api/v1/namespaces/{namespace}"
        api.must("POST", "/api/v1/namespaces", {"metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": level}}})

    def helm(self, *words, values=()):
        command = [PROGRAMS / "helm", *words, f"--namespace={self.namespace}", *(f"--set={each}" for each in values)]
        environment = {"HOME": str(self.api.home), "KUBECONFIG": str(self.api.kubeconfig)}
        return subprocess.run(command, env=environment, cwd=REPOSITORY, capture_output=True, text=True, timeout=120, check=False)

    def apply(self, *values):
        done = self.helm("upgrade", "--install", "troupe", CHART, values=values)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def refuses(self, text, *values):
        done = self.helm("upgrade", "--install", "troupe", CHART, values=values)
        assert done.returncode != 0 and text in done.stderr, done.stderr

    def secrets(self):
        found = self.api.must("GET", f"{self.prefix}/secrets?fieldSelector=type%3DOpaque")["items"]
        decoded = [{key: base64.b64decode(value).decode() for key, value in each["data"].items()} for each in found]
        return {each["metadata"]["name"].removeprefix("troupe-"): data for each, data in zip(found, decoded, strict=True)}

    def templates(self):
        workloads = [
            self.api.must("GET", f"/apis/apps/v1/namespaces/{self.namespace}/{kind}")
            for kind in ("statefulsets", "daemonsets", "deployments")
        ]
        return [each["spec"]["template"] for found in workloads for each in found["items"]]

    def admission(self):
        """The status with which the API server responds to each workload's pod."""
        pods = [{"metadata": {"name": "trial"}, "spec": each["spec"]} for each in self.templates()]
        pods[0]["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data"}})
        return [self.api.request("POST", f"{self.prefix}/pods?dryRun=All", pod)[0] for pod in pods]


def define_operator_resources(api):
    """Without the Prometheus Operator's schemas."""
    for kind in ("PodMonitor", "PrometheusRule"):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        plural, group = f"{kind.lower()}s", "monitoring.coreos.com"
        versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
        api.must(
            "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
        )
        wait_for(lambda path=f"/apis/{group}/v1/{plural}": api.request("GET", path)[0] == 200, 60, every=0.2)


def test_install_upgrade_and_refused_values(kubernetes):  # noqa: F811
    release = Release(kubernetes, "objects")
    linted = release.helm("lint", "--strict", CHART)
    assert linted.returncode == 0, linted.stdout
    version = re.search(r"project\(troupe VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text())[1]
    assert f"\nversion: {version}\nappVersion: {version}\n" in (CHART / "Chart.yaml").read_text()
    release.refuses("replica", "server.replica=5")
    for value in [
        "server.resources.request.cpu=1",
        "server.resources.limits.memory=1GB",
        "client.resources.limits.mem=1Gi",
        "dns.clusterIP=10.0.0.300",
        "tls.extraIPs={a.b}",
        "tls.extraNames={https://a.b}",
        "image.repository=reg/troupe:1.0",
        "image.tag=troupe:1.0",
    ]:
        release.refuses("specifications of the schema", value)
    valid = ["server.resources.limits.cpu=2", "client.resources.limits.memory=1.5Gi", "dns.clusterIP=10.0.0.30", "tls.extraIPs={fd00::1}"]
    valid += ["tls.extraNames={*.a.b}", "image.repository=reg.example:5000/team/troupe", "image.tag=v1.0-rc1"]
    rendered = release.helm("template", CHART, values=valid)
    assert rendered.returncode == 0, rendered.stderr
    release.refuses("needs tls.enabled", "tls.enabled=false")
    release.refuses("client.extraConfig.acl.tokens.default would put a secret", "client.extraConfig.acl.tokens.default=x")
    release.refuses("copy the primary's federation Secret", *SECONDARY, "federation.join={a}")

    notes = release.apply()
    assert release.admission() == [201, 201]
    secrets, templates = release.secrets(), release.templates()
    assert set(secrets["client"]) == {"ca.crt", "tls.crt", "tls.key", "gossip-key", "client-token", "dns-token"}
    public = notes + json.dumps([templates, kubernetes.must("GET", f"{release.prefix}/configmaps")])
    assert not [key for data in secrets.values() for key, value in data.items() if max(value.split(), key=len) in public]
    release.apply()
    assert (release.secrets(), release.templates()) == (secrets, templates)
    release.refuses("cannot change in a running datacenter", "acls.enabled=false")
    release.refuses("could lose the quorum", "server.replicas=1")

    define_operator_resources(kubernetes)
    monitoring = ["monitoring.podMonitor=true", "monitoring.alertRules=true", "monitoring.runbookURL=https://git.example/troupe/"]
    release.apply(
        *monitoring, "client.hostPorts=true", "federation.role=primary", "federation.hostPorts=true", "server.antiAffinity=preferred"
    )
    assert release.admission() == [403, 403]
    resources = "/apis/monitoring.coreos.com/v1/namespaces/objects"
    rules = [rule for group in kubernetes.must("GET", f"{resources}/prometheusrules/troupe")["spec"]["groups"] for rule in group["rules"]]
    assert rules and all(rule["annotations"]["runbook_url"].startswith("https://git.example/troupe/deploy/docs/") for rule in rules)
    [endpoint] = kubernetes.must("GET", f"{resources}/podmonitors/troupe")["spec"]["podMetricsEndpoints"]
    for reference in (endpoint["authorization"]["credentials"], endpoint["tlsConfig"]["ca"]["secret"]):
        assert secrets[reference["name"].removeprefix("troupe-")][reference["key"]]

    # The volumes would outlive the release, so their secrets must too.
    assert release.helm("uninstall", "troupe").returncode == 0
    release.apply()
    assert secrets["server"].items() <= release.secrets()["server"].items()
    kubernetes.must("PATCH", f"{release.prefix}/secrets/troupe-server", {"metadata": {"annotations": {"troupe/renew-at": None}}})
    release.apply()
    assert {key for key, value in secrets["server"].items() if release.secrets()["server"][key] != value} == {"tls.crt", "tls.key"}
    kubernetes.must("DELETE", f"{release.prefix}/secrets/troupe-ca")
    release.refuses("troupe-ca is missing")


@pytest.mark.skipif(not IS_INSTALLED, reason=WHY_NOT)
def test_the_manual_installs_a_primary_and_a_secondary_in_two_clusters(tmp_path_factory):
    [install], [federate] = (runbook.blocks("kubernetes.md", heading) for heading in ("Install", "Federation"))
    # No pod runs here, so there is nothing to wait for.
    examples = {"REGISTRY": "registry.example", "PRIMARY_SERVERS": "dc1.example", "--wait": "--set federation.role=primary"}
    with contextlib.ExitStack() as stack:
        dc1, dc2 = (stack.enter_context(contextlib.closing(api_server(tmp_path_factory.mktemp(name), name))) for name in ("dc1", "dc2"))
        environment = {"HOME": dc1.home, "KUBECONFIG": f"{dc1.kubeconfig}:{dc2.kubeconfig}", "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        notes = runbook.run(install + federate, examples, environment, REPOSITORY)
        primary, secondary = (api.must("GET", "/api/v1/namespaces/troupe/secrets/troupe-server")["data"] for api in (dc1, dc2))
        assert all(primary[key] == secondary[key] for key in ("ca.crt", "gossip-key", "replication-token"))
        assert primary["tls.key"] != secondary["tls.key"]

        read_secrets = "".join(re.findall(r".* get secret .*\n", notes)[:2])
        printed = runbook.run(read_secrets + 'cat ca.crt; printf %s "$CONSUL_HTTP_TOKEN"', None, environment, dc1.home)
        assert printed.encode() == base64.b64decode(primary["ca.crt"]) + base64.b64decode(primary["management-token"])


def commands_of_manual(prefix):
    """The words after the prefix."""
    return [shlex.split(line) for line in re.findall(rf"^    {prefix} (.*)", MANUAL.replace("\\\n", ""), re.M)]


def test_values_for_backups_client_storage_and_sync(kubernetes, tmp_path):  # noqa: F811
    release = Release(kubernetes, "troupe")
    release.refuses("needs a bucket", "backups.s3.encryption=AES256")
    release.refuses("needs backups.s3.encryption", "backups.s3.bucket=b", "backups.s3.kmsKey=k")
    for error, value in (("at least 1s", "interval=0s"), ("must be under", "path=/backups"), ("not a URL", "s3.bucket=s3://b")):
        release.refuses(error, "backups.enabled=true", f"backups.{value}")
    release.refuses("not both", "client.storage.hostPath=/a", "client.storage.claimName=b")
    # The values that --reuse-values takes from a release of 0.11.0.
    release.apply("backups=null", "syncCatalog=null", "client.storage=null", "server.serviceAccountAnnotations=null")

    release.apply("client.storage.claimName=shared", "syncCatalog.enabled=true", "syncCatalog.sourceNamespace=default")
    assert release.admission() == [201, 201, 201]
    mounts = release.templates()[1]["spec"]["containers"][0]["volumeMounts"]
    assert {"name": "data", "mountPath": "/troupe/data", "subPathExpr": "$(NODE)"} in mounts
    assert set(release.secrets()["sync"]) == {"ca.crt", "sync-token"}

    def may_list(resource, namespace):
        attributes = {"verb": "list", "resource": resource, "namespace": namespace}
        review = {"spec": {"user": "system:serviceaccount:troupe:troupe-sync", "resourceAttributes": attributes}}
        return kubernetes.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

    wait_for(lambda: may_list("services", "default"))
    assert not may_list("services", "troupe") and not may_list("secrets", "default")

    [backups] = commands_of_manual("helm upgrade")
    done = release.helm("upgrade", *backups, values=["backups.s3.credentialsSecret=aws"])
    assert done.returncode == 0, done.stderr
    account = kubernetes.must("GET", f"{release.prefix}/serviceaccounts/troupe-server")
    assert account["metadata"]["annotations"]["eks.amazonaws.com/role-arn"] == "ROLE_ARN"
    assert [each["spec"]["containers"][0].get("envFrom") for each in release.templates()] == [[{"secretRef": {"name": "aws"}}], None, None]
    snapshots = json.loads(kubernetes.must("GET", f"{release.prefix}/configmaps/troupe-server")["data"]["chart.json"])["snapshots"]
    assert snapshots["aws_storage"] == {"s3_bucket": "backups", "s3_region": "eu-central-1", "s3_enable_kms": True, "s3_kms_key": "KEY_ARN"}
    (tmp_path / "a.json").write_text(
        json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": str(tmp_path), "snapshots": snapshots})
    )
    subprocess.run([BINARY, "validate", tmp_path / "a.json"], check=True)


@pytest.fixture
def kubelet(kubernetes, scratch, request):  # noqa: F811
    if not shutil.which("busybox") or not IS_ROOT:
        pytest.skip("needs busybox, and root to run containers as another user")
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
    sync = ["syncCatalog.enabled=true", "syncCatalog.extraArgs={-repair-interval=2s}"]
    release.apply("server.replicas=1", "client.storage.hostPath=/var/lib/clients", "backups.enabled=true", *sync)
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
    kubelet.start("restore", "deployments", "troupe-sync", "a")
    kubelet.publish_dns(also="troupe")
    prints(client, token, "services register -name=cart -address=10.7.0.201 -port=80")
    wait_for_services()
    wait_for(lambda: list(server.volume("data").glob("backups/*.snap")), 60, what="a backup")

    # While `setup` is paused, the tokens stay lost.
    os.killpg(server.processes["setup"].pid, signal.SIGSTOP)
    shutil.copyfile(REPOSITORY / "tests/data/consul/consul-1.14.11.snap", server.volume("troupe-tmp") / "backup.snap")
    for command in commands_of_manual("kubectl -n troupe exec troupe-server-0 --"):
        done = server.run(*command)
        assert done.returncode == 0, done.stderr
    wait_for(lambda: not server.passes("readiness") and not client.passes("readiness"), 60, every=1, what="unready pods")
    prints(server, token, f"acl token create -secret={secrets['dns-token']} -templated-policy=builtin/dns")
    probe = client.containers["agent"]["readinessProbe"]["exec"]["command"]
    wait_for(lambda: "token is invalid" in client.run(*probe).stdout, 60, every=1, what="the check of the client's token")
    os.killpg(server.processes["setup"].pid, signal.SIGCONT)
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


def test_one_server_without_tls_and_acls_returns_at_a_new_address(kubernetes, kubelet):  # noqa: F811
    release = Release(kubernetes, "plain")
    values = ["tls.enabled=false", "acls.enabled=false", "gossipEncryption.enabled=false", "client.enabled=false", "server.replicas=1"]
    assert "WARNING" in release.apply(*values, "server.extraConfig.node_meta.rack=r7")
    [server] = start_servers(kubelet, "plain", [0])
    wait_until("readiness", server)
    server.stop()
    [server] = start_servers(kubelet, "plain", [0])
    wait_until("readiness", server)
    prints(server, "", f"catalog nodes -detailed -http-addr={server.ip}:8500", "rack=r7")
    assert release.secrets() == {}
