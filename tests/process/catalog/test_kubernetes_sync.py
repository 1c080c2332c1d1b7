"""`troupe sync kubernetes` with a real Kubernetes API server, and the role and ACL policy of its manual page."""

import contextlib
import http.client
import http.server
import json
import re
import ssl
import threading
import urllib.request
import uuid

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.kubernetes import kubernetes  # noqa: F401
from support.kubernetes_sync import ACTIVE, BLOCKS, NODE, STANDBY, SYNCED, replica
from support.problems import all_clear, problem
from support.sanitizers import SANITIZER_OPTIONS

RBAC = "/apis/rbac.authorization.k8s.io/v1"
PORTS = [{"name": "admin", "port": 9090}, {"name": "http", "port": 8080}]


class relay(http.server.BaseHTTPRequestHandler):
    """Forwards to server.connect(). server.hook(path) returns the path to forward, a status, or a body for status 200."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        outcome = self.server.hook(self.path)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(self.server.connect()) as upstream:
            if isinstance(outcome, int):
                self.send_error(outcome)
            elif isinstance(outcome, bytes):
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + outcome)
            else:
                upstream.request(self.command, outcome, body or None, dict(self.headers))
                response = upstream.getresponse()
                self.send_response_only(response.status)
                self.send_header("X-Consul-Index", response.headers.get("X-Consul-Index", "0"))
                self.end_headers()
                while chunk := response.read1():
                    self.server.is_flowing.wait()
                    self.wfile.write(chunk)
                self.server.is_flowing.wait()

    do_GET = do_PUT = forward  # noqa: N815


class installation:
    """A namespace and a troupe server of its own."""

    def __init__(self, api, server, home, stack):
        self.api, self.server, self.home, self.stack, self.space = api, server, home, stack, f"n{uuid.uuid4().hex[:8]}"
        self.core, self.discovery = (f"{group}/v1/namespaces/{self.space}" for group in ("/api", "/apis/discovery.k8s.io"))
        api.must("POST", "/api/v1/namespaces", {"metadata": {"name": self.space}})
        (home / "ca.crt").write_bytes(api.ca_file.read_bytes())
        self.use_account("first")
        wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
        self.token = self.use_policy(BLOCKS["hcl"])

    def replace_file(self, name, text):
        (self.home / "new").write_text(text)
        (self.home / "new").rename(self.home / name)

    def use_account(self, name, everywhere=False):
        self.api.must("POST", f"{self.core}/serviceaccounts", {"metadata": {"name": name}})
        subjects = [{"kind": "ServiceAccount", "name": name, "namespace": self.space}]
        binding = {"metadata": {"name": name}, "roleRef": {"kind": "ClusterRole", "name": "troupe-sync"}, "subjects": subjects}
        self.api.must("POST", f"{RBAC}/clusterrolebindings" if everywhere else f"{RBAC}/namespaces/{self.space}/rolebindings", binding)
        self.replace_file("token", self.api.must("POST", f"{self.core}/serviceaccounts/{name}/token", {"spec": {}})["status"]["token"])

    def use_policy(self, rules):
        token = token_for(self.server, rules)
        self.replace_file("acl", token["SecretID"])
        return token

    def start(self, *flags):
        usual = [f"-http-addr=127.0.0.1:{self.server.port}", f"-token-file={self.home}/acl", f"-service-account-dir={self.home}"]
        usual += [f"-k8s-source-namespace={self.space}", "-log-level=debug"]
        in_pod = {"HOME": str(self.home), "KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.api.port)}
        started = replica(self.home / f"{uuid.uuid4()}.log", [*usual, *flags], {**SANITIZER_OPTIONS, **in_pod})
        self.stack.callback(started.close)
        return started

    def proxy(self, connect):
        server = self.stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), relay))
        server.connect, server.hook, server.is_flowing = connect, str, threading.Event()
        server.is_flowing.set()
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        self.stack.callback(server.shutdown)
        return server

    def api_proxy(self):
        """Returns it, and the flag that uses it."""
        trust = ssl.create_default_context(cafile=self.api.ca_file)
        proxy = self.proxy(lambda: http.client.HTTPSConnection("127.0.0.1", self.api.port, context=trust))
        config = json.loads(self.api.kubeconfig.read_text())
        config["clusters"][0]["cluster"] = {"server": f"http://127.0.0.1:{proxy.server_port}"}
        config["users"][0]["user"] = {"tokenFile": "token"}
        self.replace_file("kubeconfig", json.dumps(config))
        return proxy, f"-kubeconfig={self.home}/kubeconfig"

    def apply(self, path, body):
        if self.api.request("POST", path, body)[0] != 201:
            self.api.must("PATCH", f"{path}/{body['metadata']['name']}", body)

    def service(self, name, /, spec=None, **annotations):
        named = {f"consul.hashicorp.com/service-{key}": value for key, value in {"sync": "true", **annotations}.items() if value}
        spec = spec or {"clusterIP": "None", "ports": [{"name": "http", "port": 80}, {"name": "admin", "port": 90}]}
        self.apply(f"{self.core}/services", {"metadata": {"name": name, "annotations": named}, "spec": spec})

    def slice(self, service, *hosts, name=None, **fields):
        """Host N is 10.0.0.N, and -N the same when it is not ready."""
        endpoints = [{"addresses": [f"10.0.0.{abs(host)}"], "conditions": {"ready": host > 0}} for host in hosts]
        metadata = {"name": name or service, "labels": {"kubernetes.io/service-name": service}}
        body = {"metadata": metadata, "addressType": "IPv4", "endpoints": endpoints, "ports": PORTS, **fields}
        self.apply(f"{self.discovery}/endpointslices", body)

    def deploy(self, name, /, *hosts, **annotations):
        self.service(name, **annotations)
        self.slice(name, *hosts)

    def call(self, path, body=None):
        response = ask(self.server, "GET" if body is None else "PUT", f"/v1/{path}", ROOT, body)
        assert response.status == 200, response.text
        return response

    def instances(self, name):
        return self.call(f"health/service/{name}").json()

    def hosts(self, name):
        signs = {("passing",): 1, ("critical",): -1, (): 0}
        return sorted(
            int(re.split("[.:]", each["Service"]["Address"])[-1]) * signs[tuple(check["Status"] for check in each["Checks"])]
            for each in self.instances(name)
        )

    def reaches(self, name, *hosts):
        wait_for(lambda: self.hosts(name) == sorted(hosts), 30, what=f"{name} at {hosts}")


@pytest.fixture(scope="module")
def api(kubernetes):  # noqa: F811
    headers = {"Authorization": f"Bearer {kubernetes.token}", "Content-Type": "application/yaml"}
    kubernetes.opener.open(urllib.request.Request(f"{kubernetes.url}{RBAC}/clusterroles", BLOCKS["yaml"].encode(), headers)).close()
    return kubernetes


@pytest.fixture
def site(api, agents, tmp_path):
    with contextlib.ExitStack() as stack:
        yield installation(api, agents(config=DENY), tmp_path, stack)


def test_instances_follow_their_endpoints(site):
    site.deploy("web", 1, -2)
    site.deploy("unselected", 1, sync=None)
    site.start().logs(SYNCED)
    assert (site.hosts("web"), site.hosts("unselected")) == ([-2, 1], [])
    site.slice("web", -1, 2, 3)
    site.reaches("web", -1, 2, 3)
    site.slice("web", 1, -2, name="moved")  # ready in either slice
    site.reaches("web", 1, 2, 3)
    site.api.must("DELETE", f"{site.discovery}/endpointslices/web")
    site.reaches("web", 1, -2)
    site.slice("web", 9, name="other-port", ports=PORTS[:1])
    endpoints = [{"addresses": ["fd00::4"]}, {"addresses": ["fd00::5"], "conditions": {"ready": True, "serving": False}}]
    site.slice("web", name="v6", addressType="IPv6", endpoints=endpoints)
    site.reaches("web", 1, -2, 4, -5)
    site.slice("unselected", 1, -2, name="moved")
    site.reaches("web", 4, -5)
    site.service("unselected")
    site.reaches("unselected", 1, -2)
    site.service("unselected", sync="false")
    site.api.must("DELETE", f"{site.core}/services/web")
    wait_for(lambda: site.call(f"health/node/{NODE}").json() == [])


def test_annotations_and_selection(site):
    site.service("web", name="shop", port="admin", tags=r"a, b\,c,", weight="7", **{"meta-team": 'é"'})
    site.slice("web", endpoints=[{"addresses": ["10.0.0.1"], "nodeName": "host", "zone": "z", "targetRef": {"name": "web-0"}}])
    site.deploy("plain", 1, sync=None)
    site.deploy("numbered", 1, port="1234")
    site.deploy("off", 1, sync="false")
    site.use_account(site.space, everywhere=True)
    flags = ["-k8s-source-namespace=", "-k8s-default-sync", "-service-prefix=k-", "-add-k8s-namespace-suffix"]
    allowed = f"-allow-k8s-namespace={site.space}"
    for excluding in (["-allow-k8s-namespace=other"], [allowed, f"-deny-k8s-namespace={site.space}"]):
        site.start(*flags, *excluding).logs(SYNCED).logs("no Service is selected").stop()
        assert list(site.call("catalog/services").json()) == ["consul"]
    sync = site.start(*flags, allowed).logs(SYNCED)
    found = {each["Service"]: each for each in site.call(f"catalog/node-services/{NODE}").json()["Services"]}
    ports = {"shop": 9090, f"k-plain-{site.space}": 8080, f"k-numbered-{site.space}": 1234}
    assert {name: each["Port"] for name, each in found.items()} == ports
    shop = found["shop"]
    assert (shop["ID"], shop["Tags"], shop["Weights"]["Passing"]) == (f"k8s:{site.space}:web:10.0.0.1", ["k8s", "a", "b,c"], 7)
    origin = {"source": "kubernetes", "k8s-ns": site.space, "k8s-ref-name": "web-0", "k8s-node-name": "host", "k8s-topology-zone": "z"}
    assert shop["Meta"] == {"team": 'é"', **{f"external-{key}": value for key, value in origin.items()}}
    site.service("web", name="store.v1", tag="a")
    sync.logs("service-tag: unknown").logs("with a dot")
    site.reaches("store.v1", 1)
    assert site.hosts("shop") == []


def pod(number, address=None, **conditions):
    return {"addresses": [address or f"10.0.0.{number}"], "conditions": conditions, "targetRef": {"name": f"web-{number}"}, "zone": "a"}


def test_a_rollout_is_no_problem_but_a_failed_pod_is(site):
    site.service("web")
    site.slice("web", endpoints=[pod(1), pod(2), pod(3)])
    site.start().logs(SYNCED)
    site.slice("web", endpoints=[pod(1), pod(2), pod(3, ready=False, serving=True, terminating=True), pod(4, ready=False)])
    site.reaches("web", 1, 2, -4)
    site.deploy("broken", -1)
    problem(site.server, "service_check", Service="broken", Severity="critical")
    site.slice("broken", 1)
    all_clear(site.server)
    site.slice("web", endpoints=[pod(1), pod(2, ready=False), pod(4)])
    assert "Pod web-2 is not ready" in problem(site.server, "service_check", Service="web", Severity="warning")["Detail"]


def test_naming_a_port_removes_no_instance(site):
    site.service("web", spec={"clusterIP": "None", "ports": [{"port": 80}]})
    site.slice("web", 1, 2, 3, ports=[{"port": 8000}])
    sync = site.start().logs(SYNCED)
    site.service("web", tags="named")
    wait_for(lambda: [(each["Service"]["Port"], len(each["Service"]["Tags"])) for each in site.instances("web")] == [(8000, 2)] * 3)
    site.slice("web", 1, 2, 3)
    wait_for(lambda: [each["Service"]["Port"] for each in site.instances("web")] == [8080] * 3)
    assert sync.count("instances, removed") == sync.count("instances, removed 0")


def test_external_names_zones_and_dual_stack_pods(site):
    site.service("db", spec={"type": "ExternalName", "externalName": "db.example.com.", "ports": [{"port": 5432}]})
    site.slice("db", 9)
    site.service("web")
    site.slice("web", endpoints=[pod(1)])
    site.slice("web", name="v6", addressType="IPv6", endpoints=[pod(1, "fd00::1")])
    sync = site.start("-region=eu", "-repair-interval=1s").logs("instances from the catalog", 3)
    assert sync.count("wrote") == 2
    (db,), (web,) = site.instances("db"), site.instances("web")
    assert (db["Service"]["Address"], db["Service"]["Port"], db["Checks"][0]["Status"]) == ("db.example.com", 5432, "passing")
    assert (web["Service"]["ID"], web["Service"]["Locality"]) == (f"k8s:{site.space}:web:10.0.0.1", {"Region": "eu", "Zone": "a"})
    assert web["Service"]["TaggedAddresses"]["lan_ipv6"] == {"Address": "fd00::1", "Port": 8080}


def test_a_bad_service_keeps_its_instances_and_blocks_no_other(site):
    site.use_policy(BLOCKS["hcl"] + 'service "vault" { policy = "read" }')
    bad = [{"sync": "maybe"}, {"name": "Consul"}, {"name": "a b"}, {"port": "70000"}, {"weight": "0"}, {"tags": "t" * 2001}]
    bad += [{"meta-a.b": "c"}, {"name": "vault"}]
    for number in range(len(bad)):
        site.deploy(f"bad{number}", 1, 2)
    site.start().logs(SYNCED).stop()
    for number, annotations in enumerate(bad):
        site.deploy(f"bad{number}", -1, 3, **annotations)
    site.deploy("large", *range(1, 9), **{f"meta-{key}": "<" * 512 for key in range(59)})  # more than a transaction's bytes
    sync = site.start("-repair-interval=1s").logs(SYNCED)
    assert (site.hosts("large"), site.hosts("vault")) == ([*range(1, 9)], [])
    for number in range(len(bad)):
        assert site.hosts(f"bad{number}") == [-1]
        assert sync.count(f"bad{number} is invalid") or sync.count(f"bad{number} was refused: Permission denied")
    site.service("bad0")
    site.reaches("bad0", -1, 3)
    site.use_policy(BLOCKS["hcl"])
    site.reaches("vault", -1, 3)


def test_only_its_own_instances_are_repaired(site):
    site.deploy("web", 1, 2)
    sync = site.start("-repair-interval=1s").logs("instances from the catalog", 3)
    assert sync.count("wrote") == 1
    snapshot = site.call("snapshot").body
    site.slice("web", -2, 3, 4)
    site.reaches("web", -2, 3, 4)
    site.call("snapshot", snapshot)
    site.reaches("web", -2, 3, 4)

    own = f"k8s:{site.space}:web:10.0.0."
    for node, instance, host in ((NODE, "manual", 7), ("other", f"{own}8", 8), (NODE, f"{own}3", 5), (NODE, f"{own}9", 9)):
        service = {"ID": instance, "Service": "web", "Address": f"10.0.0.{host}", "Tags": ["k8s"]}
        check = {"Name": f"{instance}:ready", "ServiceID": instance, "Status": "passing"}
        site.call("catalog/register", {"Node": node, "Address": "127.0.0.1", "Service": service, "Check": check})
    site.call("catalog/deregister", {"Node": NODE, "CheckID": f"{own}2:ready"})
    site.call("catalog/deregister", {"Node": NODE, "ServiceID": f"{own}4"})
    site.reaches("web", -2, 3, 4, 7, 8)
    site.call("catalog/deregister", {"Node": NODE})
    site.reaches("web", -2, 3, 4, 8)


def test_nothing_is_removed_without_complete_lists(site, closed_port):
    site.service("web")
    for host in range(1, 103):
        site.slice("web", host, name=f"web-{host}")
    site.start().logs(SYNCED).stop()
    site.slice("web", name="web-1")
    proxy, flag = site.api_proxy()
    for marker, outcome, error in (
        ("continue=", 503, "listing EndpointSlices: status 503"),
        ("continue=", 410, "listing again"),
        ("continue=", b'{"kind": "EndpointSliceList", "metadata": {"resourceVersion": "1"}, "items": [', "not a list"),
        ("/services", b"{}", "not a list"),
        ("/services", b'{"kind": "ServiceList", "metadata": {"resourceVersion": "1"}, "items": [7]}', "has the type"),
    ):
        proxy.hook = lambda path, marker=marker, outcome=outcome: outcome if marker in path else path
        site.start(flag).logs(error).stop()
    site.start("-k8s-source-namespace=default").logs("status 403").stop()
    site.replace_file("kubeconfig", (site.home / "kubeconfig").read_text().replace(str(proxy.server_port), str(closed_port)))
    site.start(flag).logs("retrying").stop()
    assert site.hosts("web") == [*range(1, 103)]
    site.start()
    site.reaches("web", *range(2, 103))


def expire_resource_versions(api):
    """An API server serves no watch from before its start."""
    stopped = api.processes.pop()
    stopped.kill()
    stopped.wait()
    api.start("kube-apiserver", dict(flag[2:].split("=", 1) for flag in stopped.args[1:]))
    wait_for(api.is_ready, 150, every=0.25, what="kube-apiserver")


def test_watches_survive_token_rotation_expiry_and_silence(site):
    expire_resource_versions(site.api)
    site.deploy("web", 1)
    proxy, flag = site.api_proxy()
    sync = site.start(flag, "-watch-timeout=1s").logs(SYNCED)
    site.use_account("second")
    site.api.must("DELETE", f"{RBAC}/namespaces/{site.space}/rolebindings/first")
    site.use_policy(BLOCKS["hcl"])
    assert ask(site.server, "DELETE", f"/v1/acl/token/{site.token['AccessorID']}", ROOT).status == 200

    proxy.hook = lambda path: re.sub(r"resourceVersion=\d+", "resourceVersion=1", path)
    sync.logs("status 410: too old resource version")
    proxy.hook = str
    site.slice("web", 2)
    site.reaches("web", 2)

    timeouts = sync.count("timed out")
    proxy.is_flowing.clear()
    site.slice("web", 3)
    sync.logs("timed out", timeouts + 1)
    assert site.hosts("web") == [2]
    proxy.is_flowing.set()
    site.reaches("web", 3)
    assert not any(sync.count((site.home / secret).read_text()) for secret in ("token", "acl"))


@pytest.mark.safety
def test_a_delayed_write_of_a_former_lock_holder_is_fenced(site):
    site.deploy("web", 1)
    proxy = site.proxy(lambda: http.client.HTTPConnection("127.0.0.1", site.server.port))
    first = site.start(f"-http-addr=127.0.0.1:{proxy.server_port}").logs(SYNCED)
    second = site.start().logs(STANDBY)
    is_held, is_released = threading.Event(), threading.Event()

    def delay(path):
        if path == "/v1/txn":
            is_held.set()
            is_released.wait()
        return path

    proxy.hook = delay
    site.slice("web", 2)
    wait_for(is_held.is_set)
    assert site.hosts("web") == [1] and not second.count(ACTIVE)
    site.slice("web", 3)
    site.call("session/destroy/" + site.call(f"kv/troupe/sync/{NODE}/.lock").json()[0]["Session"], "")
    site.reaches("web", 3)
    is_released.set()
    first.logs("lost the lock: ")
    assert site.hosts("web") == [3]

    second.stop()
    wait_for(lambda: first.count(SYNCED) == 2, what="a takeover before the session's TTL")
    proxy.hook = lambda path: 500 if path == "/v1/txn" else path
    site.slice("web", 4)
    first.logs("catalog request failed")
    proxy.hook = str
    site.reaches("web", 4)


def test_invalid_flags_and_the_node_of_an_agent_are_refused(site):
    for flag in (
        "-node-name=a/b",
        "-service-prefix=*",
        "-watch-timeout=0s",
        "-repair-interval=2h",
        "-log-level=x",
        "-metrics-addr=9102",
        "-allow-k8s-namespace=a,b",
        "-deny-k8s-namespace=Default",
        "-k8s-source-namespace=*",
        "-kubeconfig=/kubeconfig",
    ):
        done = run(site.server, "sync kubernetes", flag)
        assert done.returncode == 1 and flag[1:].partition("=")[0] in done.stderr.splitlines()[0], done.stderr
    site.use_policy(BLOCKS["hcl"].replace(NODE, "n1"))
    wait_for(lambda: site.call("health/node/n1").json())
    assert not site.start("-node-name=n1").logs("names an agent").count(ACTIVE)
