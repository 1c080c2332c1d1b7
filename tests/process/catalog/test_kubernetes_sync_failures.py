"""How `troupe sync kubernetes` survives and reports failures. Its API server is a mock, which can throttle, cut and stall."""

import contextlib
import http.client
import http.server
import json
import socket
import ssl
import threading
import time
import types
import urllib.parse
import uuid

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import pause, wait_for
from support.certificates import CA, certificate
from support.kubernetes_sync import ACTIVE, BLOCKS, NODE, STANDBY, SYNCED, replica
from support.ports import free_port
from support.prefix_proxy import PrefixProxy
from support.problems import all_clear, list_when, problem, without
from support.sanitizers import SANITIZER_OPTIONS

KINDS = {"services": "Service", "endpointslices": "EndpointSlice"}
FOREVER = "2200-01-01T00:00:00Z"


class api_handler(http.server.BaseHTTPRequestHandler):
    """server.hook(request) returns None to serve it, or a status and headers."""

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        request = dict(urllib.parse.parse_qsl(url.query), kind=KINDS[url.path.rpartition("/")[2]], time=time.monotonic())
        request |= {"connection": self.client_address, "token": self.headers["Authorization"].removeprefix("Bearer ")}
        with self.server.changed:
            self.server.requests.append(request)
            refusal = self.server.hook(request)
        with contextlib.suppress(OSError):
            if refusal:
                self.respond(*refusal, {"message": f"refused {request['token']}"})
            elif "watch" in request:
                self.watch(request)
            else:
                self.respond(200, {}, self.server.page(request))

    def respond(self, status, headers, body):
        text = json.dumps(body).encode()
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(text)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    def watch(self, request):
        api, version = self.server, int(request["resourceVersion"])
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        end = request["time"] + (api.idle_timeout or int(request["timeoutSeconds"]))
        while time.monotonic() < end:
            with api.changed:
                api.changed.wait_for(lambda seen=version: len(api.events) > seen, end - time.monotonic())
                events, version = api.events[version:], len(api.events)
            for line in (json.dumps(each).encode() + b"\n" for each in events if each["object"]["kind"] == request["kind"]):
                self.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
        api.is_responsive.wait()
        self.close_connection = bool(api.idle_timeout)
        if not self.close_connection:
            self.wfile.write(b"0\r\n\r\n")


class mock_api(http.server.ThreadingHTTPServer):
    """A resource version is a number of `events`. With `idle_timeout`, it cuts watches as a load balancer does."""

    def __init__(self, serving):
        super().__init__(("127.0.0.1", 0), api_handler)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(serving.file, serving.key)
        self.socket = self.tls.wrap_socket(self.socket, server_side=True)
        self.objects, self.events, self.requests = {kind: {} for kind in KINDS.values()}, [], []
        self.hook, self.idle_timeout = lambda _: None, None
        self.changed, self.is_responsive = threading.Condition(), threading.Event()
        self.is_responsive.set()
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def page(self, request):
        items, start = list(self.objects[request["kind"]].values()), int(request.get("continue", 0))
        end = start + int(request["limit"])
        metadata = {"resourceVersion": str(len(self.events)), "continue": str(end) if end < len(items) else ""}
        return {"kind": request["kind"] + "List", "metadata": metadata, "items": items[start:end]}

    def emit(self, event, kind, metadata, **fields):
        with self.changed:
            made = {"kind": kind, "metadata": {**metadata, "resourceVersion": str(len(self.events) + 1)}, **fields}
            self.events.append({"type": event, "object": made})
            self.changed.notify_all()
        return made

    def deploy(self, name, is_ready=True, is_synced=True):
        metadata = {"name": name, "namespace": "shop", "labels": {"kubernetes.io/service-name": name}}
        metadata["annotations"] = {"consul.hashicorp.com/service-sync": str(is_synced)}
        endpoints = [{"addresses": ["10.0.0.1"], "conditions": {"ready": is_ready}}]
        for kind, fields in (("Service", {}), ("EndpointSlice", {"addressType": "IPv4", "endpoints": endpoints})):
            self.objects[kind][name] = self.emit("MODIFIED", kind, metadata, **fields)

    def lists(self):
        return [each for each in self.requests if "watch" not in each]

    def watches(self, kind="EndpointSlice"):
        return [each for each in self.requests if "watch" in each and each["kind"] == kind]

    def await_watches(self, count):
        wanted = len(self.watches()) + count
        wait_for(lambda: len(self.watches()) >= wanted, 30)


class installation:
    def __init__(self, server, home, stack):
        self.server, self.home, self.stack = server, home, stack
        self.ca = certificate(home, "ca", *CA)
        self.serving = self.ca.issue("api", "subjectAltName=IP:127.0.0.1")
        self.api = self.new_api()
        wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)

    def new_api(self):
        api = self.stack.enter_context(mock_api(self.serving))
        self.stack.callback(api.shutdown)
        api.deploy("web")
        return api

    def start(self, *flags, node=NODE, api=None, user=None, rules=""):
        cluster = {"server": f"https://127.0.0.1:{(api or self.api).server_port}", "certificate-authority": str(self.ca.file)}
        config = {"current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}]}
        config |= {"clusters": [{"name": "a", "cluster": cluster}], "users": [{"name": "a", "user": user or {"token": "s3cret"}}]}
        path = self.home / str(uuid.uuid4())
        path.write_text(json.dumps(config))
        flags = [f"-http-addr=127.0.0.1:{self.server.port}", f"-kubeconfig={path}", f"-node-name={node}", *flags]
        token = token_for(self.server, rules or BLOCKS["hcl"].replace(NODE, node))["SecretID"]
        started = replica(path.with_suffix(".log"), flags, {**SANITIZER_OPTIONS, "CONSUL_HTTP_TOKEN": token})
        self.stack.callback(started.close)
        return started

    def get(self, path):
        return ask(self.server, "GET", f"/v1/{path}", ROOT)

    def replace_rules(self, old, new):
        policies = (self.get(f"acl/policy/{each['ID']}").json() for each in self.get("acl/policies").json())
        [policy] = [each for each in policies if each["Rules"] == old]
        assert ask(self.server, "PUT", f"/v1/acl/policy/{policy['ID']}", ROOT, {"Name": policy["Name"], "Rules": new}).status == 200

    def reaches(self, name, *statuses):
        wait_for(lambda: tuple(each["Status"] for each in self.get(f"health/checks/{name}").json()) == statuses, 30)


@pytest.fixture
def site(agents, tmp_path):
    with contextlib.ExitStack() as stack:
        yield installation(agents(config=DENY), tmp_path, stack)


def test_a_cut_watch_resumes_and_only_410_lists_again(site):
    api = site.api
    api.idle_timeout = 0.7
    api.deploy("gone")
    sync = site.start().logs(SYNCED)
    version = api.emit("BOOKMARK", "EndpointSlice", {})["metadata"]["resourceVersion"]
    api.await_watches(2)
    assert api.watches()[-1]["resourceVersion"] == version
    api.deploy("web", is_ready=False)
    site.reaches("web", "critical")
    assert (len(api.lists()), sync.count("retrying")) == (2, 0)

    del api.objects["Service"]["gone"]  # without an event
    expired = [(410, {})]
    api.hook = lambda request: request["kind"] == "Service" and expired and expired.pop()
    site.reaches("gone")
    assert [each["kind"] for each in api.lists()[2:]] == ["Service"]
    assert sync.count(ACTIVE) == 1


def test_a_throttled_list_repeats_only_that_page_on_its_connection(site):
    api = site.api
    for number in range(1499):
        api.deploy(f"s{number}", is_synced=number == 1498)
    api.hook = lambda _: len(api.requests) % 20 == 0 and (429, {"Retry-After": "1"})
    sync = site.start().logs(SYNCED)
    site.reaches("s1498", "passing")
    throttled = api.requests[19]
    repeated = next(each for each in api.requests[20:] if each["kind"] == throttled["kind"])
    assert repeated.get("continue") == throttled.get("continue") and repeated["time"] - throttled["time"] >= 1
    assert len(api.lists()) == 30 + ("watch" not in throttled)
    assert (sync.count(ACTIVE), sync.count("s3cret")) == (1, 0)


def test_an_exec_plugin_runs_again_only_at_expiry_or_after_401(site):
    api, runs = site.api, site.home / "runs"

    def issue(token, expiry):
        (site.home / "new").write_text(json.dumps({"status": {"token": token, "expirationTimestamp": expiry}}))
        (site.home / "new").rename(site.home / "credential")

    for number in range(999):
        api.deploy(f"s{number}", is_synced=False)
    issue("s3cret-1", FOREVER)
    api.hook = lambda _: len(api.requests) == 5 and (429, {})
    plugin = {"command": "/bin/sh", "args": ["-c", f"echo >> {runs}; /bin/cat {site.home}/credential"]}
    sync = site.start("-watch-timeout=2s", user={"exec": plugin}).logs(SYNCED)
    api.await_watches(1)
    assert (len(runs.read_text()), len({each["connection"] for each in api.requests})) == (1, 2)

    issue("s3cret-2", time.strftime("%FT%TZ", time.gmtime(time.time() + 5)))
    api.hook = lambda request: request["token"] == "s3cret-1" and (401, {})
    wait_for(lambda: api.requests[-1]["token"] == "s3cret-2", 30)
    issue("s3cret-3", FOREVER)
    wait_for(lambda: api.requests[-1]["token"] == "s3cret-3", 30)
    assert (len(runs.read_text()), sync.count(ACTIVE), sync.count("s3cret")) == (3, 1, 0)


def test_servers_with_a_higher_minimum_session_ttl_are_synced_too(agents, tmp_path):
    with contextlib.ExitStack() as stack:
        site = installation(agents(config={**DENY, "session_ttl_min": "15s"}), tmp_path, stack)
        site.start()
        site.reaches("web", "passing")


def test_a_failed_request_does_not_lengthen_the_session_ttl(site):
    failures = [types.SimpleNamespace(status=500, headers={"X-Troupe-Error-Reason": "no_leader"}, body=b"No cluster leader")]

    def request(method, path, *more, **options):
        return failures.pop() if failures and path == "/v1/session/create" else site.server.request(method, path, *more, **options)

    with contextlib.closing(PrefixProxy(types.SimpleNamespace(request=request), "/proxy")) as proxy:
        site.start(f"-http-addr={proxy.url}").logs(SYNCED)
        assert not failures and [each["TTL"] for each in site.get("session/list").json()] == ["10s"]


def test_a_new_connection_is_verified_again(site):
    site.api.idle_timeout = 0.7
    site.api.hook = lambda request: "watch" in request and site.api.tls.load_cert_chain(other.file, other.key)
    other = site.ca.issue("other", "subjectAltName=DNS:other")
    site.start().logs("SSL")


def probe(port, path, host="127.0.0.1"):
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=30)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


def reports(port, status, text):
    wait_for(lambda: (found := probe(port, "/ready"))[0] == status and text in found[1], 30, what=text)
    assert probe(port, "/live")[0] == 200


def test_probes_and_metrics(site):
    active, standby = free_port(), free_port()
    site.start(f"-metrics-addr=:{active}", "-watch-timeout=1s").logs(SYNCED)
    site.start(f"-metrics-addr=127.0.0.1:{standby}").logs(STANDBY)
    for port, is_active in ((active, 1), (standby, 0)):
        reports(port, 200, "ready")
        assert f"\nconsul_sync_kubernetes_active {is_active}\n" in probe(port, "/metrics")[1]
    assert not has_ipv6() or probe(active, "/live", "::1")[0] == 200
    site.api.hook = lambda _: (503, {})
    reports(active, 503, "status 503: refused hidden")
    site.api.hook = lambda _: None
    reports(active, 200, "ready")
    site.server.kill()
    for port in (active, standby):
        reports(port, 503, "connection refused")


def test_a_standby_is_ready_only_while_it_can_list(site):
    def deny(request):
        return (request["token"], request["kind"]) == ("narrow", "EndpointSlice") and (403, {})

    site.start().logs(SYNCED)
    site.api.hook = deny
    port = free_port()
    site.start(f"-metrics-addr=127.0.0.1:{port}", "-repair-interval=1s", user={"token": "narrow"}).logs(STANDBY)
    reports(port, 503, "listing EndpointSlices: status 403")
    site.api.hook = lambda _: None
    reports(port, 200, "ready")
    site.api.hook = deny
    reports(port, 503, "listing EndpointSlices: status 403")


def test_a_standby_is_ready_only_while_its_token_could_take_over(site):
    for number in range(70):  # more than one request can authorize; "web" is the last name
        site.api.deploy(f"s{number}")
    site.start().logs(SYNCED)
    enough = BLOCKS["hcl"] + 'service "vault" { policy = "deny" }'
    port = free_port()
    site.start(f"-metrics-addr=127.0.0.1:{port}", "-repair-interval=1s", rules=enough).logs(STANDBY)
    reports(port, 200, "ready")
    rules = enough
    for wanted, cause in [
        (enough.replace('.lock" { policy = "write"', '.lock" { policy = "read"'), f'lacks key:write on "troupe/sync/{NODE}/.lock"'),
        (enough + '\nservice "web" { policy = "read" }', 'lacks service:write on "web"'),
        (enough + '\nservice "web" { policy = "deny" }', "may not read some instances"),
    ]:
        site.replace_rules(rules, rules := wanted)
        reports(port, 503, cause)
    site.replace_rules(rules, enough)
    reports(port, 200, "ready")


def test_a_standby_is_ready_without_acls(site, agents):
    address, port = f"-http-addr=127.0.0.1:{agents().port}", free_port()
    site.start(address).logs(SYNCED)
    site.start(address, f"-metrics-addr=127.0.0.1:{port}").logs(STANDBY)
    reports(port, 200, "ready")


@pytest.mark.parametrize(("access", "cause"), [("read", "were refused"), ("deny", "may not read")])
def test_instances_that_the_token_no_longer_covers_are_a_problem(site, access, cause):
    port, narrow = free_port(), BLOCKS["hcl"] + f'service "web" {{ policy = "{access}" }}'
    site.start(f"-metrics-addr=127.0.0.1:{port}", "-repair-interval=1s").logs(SYNCED)
    site.replace_rules(BLOCKS["hcl"], narrow)
    site.api.deploy("web", is_ready=False)
    assert "cannot update some instances" in problem(site.server, "kubernetes_sync", Severity="warning")["Title"]
    reports(port, 503, cause)
    site.replace_rules(narrow, BLOCKS["hcl"])
    site.reaches("web", "critical")
    without(site.server, "kubernetes_sync")
    reports(port, 200, "ready")


def test_a_denied_name_is_a_problem_only_while_nothing_is_synced(site):
    port = free_port()
    site.start(f"-metrics-addr=127.0.0.1:{port}", rules=BLOCKS["hcl"] + 'service "web" { policy = "read" }').logs(SYNCED)
    reports(port, 503, "every write was refused")
    problem(site.server, "kubernetes_sync", Severity="warning")
    site.api.deploy("db")
    reports(port, 200, "ready")
    without(site.server, "kubernetes_sync")


def test_heartbeats_stay_out_of_the_history_of_the_whole_store(site):
    def succeeds(*words, **more):
        done = run(site.server, *words, **more)
        assert done.returncode == 0, done.stderr
        return done.stdout

    succeeds("kv track", "/")
    succeeds("kv put", "app/a", "first")
    index = site.get("kv/app/a").json()[0]["ModifyIndex"]
    site.start().logs(SYNCED)
    succeeds("kv put", "app/a", "second")
    lock, heartbeats = f"troupe/sync/{NODE}/.lock", set()
    wait_for(lambda: heartbeats.add(site.get(f"kv/{lock}?raw").text) or len(heartbeats - {"none"}) > 1, 60, what="two heartbeats")
    assert succeeds("kv history", "/").count(".lock") == 2, "the lock's creation, and its first heartbeat"
    assert ".lock" not in succeeds("kv get", "-recurse", f"-at={index}", "/")
    succeeds("kv rollback", f"-to={index}", "/")
    assert succeeds("kv get", "app/a") == "first\n"
    assert "Give -force" in run(site.server, "kv rollback", f"-to={index - 1}", "/").stderr
    succeeds("kv apply", "-prune", "-force", "-prefix=/", "-", input='{"b": "1"}')
    assert site.get("kv/?keys").json() == ["b", lock]


@pytest.mark.long
def test_only_a_dead_sync_is_a_problem(site):
    """All cases share one wait. Those that recover fail first, so their false alarms would come first."""
    apis = {node: site.new_api() for node in ("cut-off", "silent", "denied")}
    nodes = ("idle", "restarted", "crashed", "cut-off", "killed", "frozen", "silent", "denied")
    syncs = {node: site.start(node=node, api=apis.get(node)) for node in nodes}
    for each in syncs.values():
        each.logs(SYNCED)
    standbys = [site.start(node=node).logs(STANDBY) for node in ("crashed", "cut-off")]
    index = site.get("health/service/web").headers["x-consul-index"]
    syncs["restarted"].stop()
    site.start(node="restarted").logs(SYNCED)
    syncs["crashed"].process.kill()
    apis["cut-off"].hook = lambda _: (503, {})
    all_clear(site.server)

    syncs["killed"].process.kill()
    pause(syncs["frozen"].process)
    apis["silent"].is_responsive.clear()
    apis["silent"].hook = lambda request: "watch" not in request and (504, {})
    apis["denied"].hook = lambda _: (403, {})
    dead = {"killed", "frozen", "silent", "denied"}

    def lists_the_dead(found):
        listed = {each["Node"] for each in found["Problems"] if each["Kind"] == "kubernetes_sync"}
        false_alarms.update(listed - dead)
        return listed >= dead

    false_alarms = set()
    found = list_when(site.server, lists_the_dead, seconds=70)  # 56 s at most on an idle machine
    assert not false_alarms and all(each.count(SYNCED) for each in standbys)
    assert site.get("health/service/web").headers["x-consul-index"] == index
    assert all("last successful sync was at 2" in each["Detail"] for each in found["Problems"] if each["Node"] in dead)
    status = run(site.server, "status")
    assert status.returncode == 2 and "/v1/catalog/deregister" in status.stdout

    apis["denied"].hook = lambda _: None
    for node in dead - {"denied"}:
        syncs[node].process.kill()
        assert ask(site.server, "PUT", "/v1/catalog/deregister", ROOT, {"Node": node}).status == 200
    all_clear(site.server)
