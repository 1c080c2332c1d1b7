"""`troupe status` and the web UI at a client of Consul's servers."""

import contextlib
import uuid

import pytest

from support.access import ask
from support.agent import BINARY
from support.browser import browser
from support.problems import PATH, exactly, list_when, problem
from support.ui import Tab
from under_consul.cluster import CONSUL, REFUSAL, eventually

pytestmark = pytest.mark.consul


def started(dc, name, binary=BINARY, **config):
    host = dc.client(name, config).run(binary)
    host.wait_for_leader()
    return host


@pytest.fixture(scope="module")
def dc(module_clusters):
    cluster = module_clusters()
    sidecar = {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web", "DestinationServiceID": "web"}}
    for name, status, more in [
        ("web", "passing", {"Tags": ["b", "a"]}),
        ("web-proxy", "critical", sidecar),
        ("db", "warning", {"Meta": {"external-source": "rds"}}),
        ("egress", "passing", {"Kind": "terminating-gateway"}),
    ]:
        rows = {"Service": {"Service": name, "Port": 1, **more}, "Check": {"Name": name, "ServiceID": name, "Status": status}}
        cluster.api("PUT", "catalog/register", {"Node": "far", "Address": "127.0.0.9", **rows})
    cluster.api("PUT", "config", {"Kind": "terminating-gateway", "Name": "egress", "Services": [{"Name": "db"}]})
    for key in ("app/first", "app/folder/key", "app/last"):
        cluster.api("PUT", f"kv/{key}", "value")
    return cluster


@pytest.fixture(scope="module")
def host(dc):
    return started(dc, "c1", ui_config={"enabled": True})


def test_a_healthy_host_says_what_is_unchecked(host):
    (notice,) = exactly(host, "unchecked")["Problems"]
    assert REFUSAL in notice["Detail"] and "health checks" in notice["Impact"]
    done = host.cli(BINARY, "status")
    assert done.returncode == 3 and REFUSAL in done.stdout
    assert ask(host, "GET", PATH, str(uuid.uuid4())).status == 403
    assert REFUSAL not in host.log_text()


def test_idle_features_and_refused_registrations_are_problems(dc):
    features = {"external_checks": {"enabled": True, "allowed_cidrs": ["127.0.0.0/8"]}, "exclude_unresponsive_nodes": True}
    services = [{"name": "zoned", "token": dc.root, "locality": {"region": "r"}}, {"name": "plain", "token": dc.root}]
    host = started(dc, "c2", services=services, **features)
    for name in features:
        problem(host, "task", Subject=name)
    assert REFUSAL in problem(host, "registration", Service="zoned")["Detail"]
    eventually(lambda: dc.api("GET", "catalog/service/plain"), "the other service")
    unseen = dc.token('node_prefix "" { policy = "read" }\nservice_prefix "" { policy = "read" }')
    exactly(host, "registration", "hidden", "unchecked", token=unseen)
    exactly(host, "hidden", "unchecked", token="")


def test_leaderless_and_unreachable_servers_are_critical(clusters):
    dc = clusters(2, tls=False)
    host = started(dc, "c1")
    dc.servers[0].kill()
    problem(host, "no_leader", Severity="critical")
    dc.servers[1].pause()
    problem(host, "servers_unreachable", Severity="critical")
    for each in dc.servers:
        each.run(CONSUL, wait=False)
    list_when(host, lambda found: found["Status"] == "unknown", seconds=120)


def without_empty(value):
    if isinstance(value, dict):
        return {key: kept for key, each in value.items() if (kept := without_empty(each))}
    return [without_empty(each) for each in value] if isinstance(value, list) else value


@pytest.mark.parametrize("path", ["services", "services?filter=Service.Service==db", "nodes", "node/far", "catalog-overview"])
def test_overviews_equal_consuls(dc, host, path):
    def is_equal():
        ours, theirs = (without_empty(each.api("GET", f"internal/ui/{path}")) for each in (host, dc))
        return ours == theirs or print(ours, theirs, sep="\n")

    eventually(is_equal, "equal responses")


def test_our_additions_work_or_say_why_not(dc, host):
    rows = {each["Name"]: each for each in host.api("GET", "internal/ui/services?failing&changed")}
    assert rows["web"]["FailingCount"] == 1 and "web-proxy" not in rows
    (far,) = (each for each in host.api("GET", "internal/ui/nodes?summary") if each["Node"] == "far")
    assert (far["InstanceCount"], far["ChecksCritical"], far["Status"]) == (3, 1, "passing")
    assert [each["Service"]["ID"] for each in host.api("GET", "health/services?tag=A&passing")] == ["web"]
    assert host.api("GET", "kv/app/?keys&separator=/&limit=2") == ["app/first", "app/folder/"]
    assert host.api("GET", "kv/app/?keys&separator=/&limit=2&after=app/folder/") == ["app/last"]
    for path in ("operator/usage", "internal/ui/datacenter", "internal/ui/services?peer=west", "health/services?limit=1"):
        assert REFUSAL in ask(host, "GET", f"/v1/{path}", dc.root).text, path

    index = ask(host, "GET", "/v1/internal/ui/services", dc.root).headers["x-consul-index"]
    assert int(index) <= int(ask(dc.servers[0], "GET", "/v1/internal/ui/services", dc.root).headers["x-consul-index"])


def test_the_pages(dc, host):
    host.api("PUT", "session/create", {"Name": "job"})
    with contextlib.closing(browser()) as chromium, contextlib.closing(Tab(host, within=chromium)) as tab:
        tab.log_in(dc.root)
        for route, *texts in [
            ("now", REFUSAL),
            ("services", "web", "egress"),
            ("service/web", "far"),
            ("nodes", "127.0.0.9"),
            ("node/c1", "job", REFUSAL),
            ("keys/app/", "first", "folder/"),
            ("keys/app/last", "Delete"),
            ("servers", "s1"),
            ("datacenters", "dc1"),
        ]:
            tab.go(f"#/{route}")
            tab.shows(*texts)
        assert not tab.errors()
