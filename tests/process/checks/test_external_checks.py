"""Checks of nodes without an agent. bench/discovery measures the takeover of 10,000."""

import concurrent.futures
import http.server
import socket
import subprocess
import threading
import uuid

import grpc
import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.datacenter import datacenter
from support.mesh_traffic import api
from support.problems import problem, without

COORDINATES = {"external_checks": {"enabled": True}}
CHECKS = {"external_checks": {"enabled": True, "allowed_cidrs": ["127.0.0.1/32"]}}
ESM = {"external-node": "true", "external-probe": "true"}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(302 if self.path.startswith("/to/") else self.server.status)
        self.send_header("Location", self.path.removeprefix("/to/"))
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def target():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket.listen(128)
        server.status, server.url = 200, f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield server
        server.shutdown()


def registration(node, status="critical", **definition):
    check = {"CheckID": "up", "Name": "up", "ServiceID": "db", "Status": status, "Definition": {"Interval": "1s", **definition}}
    return {"Node": node, "Address": "192.0.2.1", "NodeMeta": ESM, "Service": {"Service": "db"}, "Check": check}


def register(agent, node, status="critical", **definition):
    api(agent, "PUT", "catalog/register", registration(node, status, **definition))


def expect(agent, nodes, status, output=""):
    def matching():
        response = ask(agent, "GET", "/v1/health/checks/db?stale", ROOT)
        rows = response.json() if response.status == 200 else []
        return {row["Node"] for row in rows if row["Status"] == status and output in row["Output"]}

    wait_for(lambda: matching() >= set(nodes), 60, what=f"{nodes} {status} {output}")


def checker(agents, server, name, config=CHECKS, **more):
    return agents(f"-node={name}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config, **more)


def shares(agent):
    return {each["Node"]: each["Running"] for each in api(agent, "GET", "operator/external-checks")["Checkers"] if each["Running"]}


def test_agents_share_checks_take_over_and_none_stays_passing_without_them(agents, target):
    server = agents(config=COORDINATES)
    first, second = (checker(agents, server, name) for name in ("a", "b"))
    nodes = [f"Ext.{number}" for number in range(24)]
    for node in nodes:
        register(server, node, HTTP=target.url)
    expect(server, nodes, "passing", "200 OK")
    wait_for(lambda: (found := shares(server)).keys() == {"a", "b"} and sum(found.values()) == 24, 30, what="two shares")
    first.pause()
    target.status = 429
    expect(server, nodes, "warning")
    assert shares(server) == {"b": 24}
    assert run(server, "operator external-checks").returncode == 0
    api(server, "PUT", "catalog/register", registration("unmarked", "passing", TCP="127.0.0.1:1") | {"NodeMeta": {}})
    register(server, nodes[0], "passing", HTTP=target.url)
    expect(server, nodes, "warning")
    for each in (first, second, server):
        each.kill()
    server.start()
    expect(server, nodes, "critical", "No agent runs this check: no agent")
    expect(server, ["unmarked"], "passing")
    assert run(server, "operator external-checks").returncode == 2


def test_the_checks_of_a_node_that_loses_its_mark_do_not_stay_passing(agents, target):
    agent = agents(config=CHECKS)
    node = {"Node": "ext", "Address": "192.0.2.1"}
    register(agent, "ext", HTTP=target.url)
    expect(agent, ["ext"], "passing")
    api(agent, "PUT", "catalog/register", node | {"Service": {"Service": "cache"}})
    expect(agent, ["ext"], "critical", "lost the metadata external-node")
    problem(agent, "external_checker")
    assert "true or false" in agent.put("/v1/catalog/register", node | {"NodeMeta": {"external-node": "yes"}}).text
    api(agent, "PUT", "catalog/register", node | {"NodeMeta": {"external-node": "True"}})
    expect(agent, ["ext"], "passing")


def test_a_repeated_registration_keeps_the_status_of_an_unchanged_check(agents, target):
    agent = agents(config=CHECKS)
    same = registration("Ext", "", HTTP=target.url)
    api(agent, "PUT", "catalog/register", same)
    expect(agent, ["Ext"], "passing")
    before = api(agent, "GET", "health/checks/db")
    for again in (same, same | {"NodeMeta": {}, "SkipNodeUpdate": True}):
        api(agent, "PUT", "catalog/register", again)
        assert api(agent, "GET", "health/checks/db") == before
    register(agent, "Ext", "", TCP="127.0.0.2:1")
    assert api(agent, "GET", "health/checks/db")[0]["Status"] == "critical"


def test_checks_go_on_under_a_new_leader(agents, target):
    cluster = datacenter(agents, {"server_stabilization_time": "1s"}, **CHECKS)
    nodes = [f"ext-{number}" for number in range(12)]
    for node in nodes:
        register(cluster.client, node, HTTP=target.url)
    expect(cluster.client, nodes, "passing")
    cluster.servers[wait_for(cluster.leader)].kill()
    target.status = 500
    expect(cluster.client, nodes, "critical", "500")


def test_only_the_configured_networks_are_probed(agents, target, tmp_path):
    health = grpc.server(concurrent.futures.ThreadPoolExecutor(1))
    serving = {"Check": grpc.unary_unary_rpc_method_handler(lambda *_: b"\x08\x01")}
    health.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("grpc.health.v1.Health", serving)])
    grpc_port = health.add_insecure_port("127.0.0.1:0")
    health.start()
    with socket.create_server(("127.0.0.2", 0)) as outside:
        port = outside.getsockname()[1]
        agent = agents(config=CHECKS, environment={"HTTP_PROXY": f"http://127.0.0.2:{port}"})
        register(agent, "grpc", GRPC=f"127.0.0.1:{grpc_port}/db")
        register(agent, "name", TCP=f"localhost:{target.server_port}")
        register(agent, "unproxied", HTTP=f"http://127.1:{target.server_port}")
        register(agent, "literal", "passing", TCP=f"127.0.0.2:{port}")
        register(agent, "resolved", "passing", HTTP=f"http://127.2:{port}")
        register(agent, "redirect", "passing", HTTP=f"{target.url}/to/http://127.0.0.2:{port}/")
        script = registration("script", "passing", ScriptArgs=["touch", str(tmp_path / "ran")])
        api(agent, "PUT", "catalog/register", script | {"NodeMeta": {}})
        api(agent, "PUT", "catalog/register", {"Node": "script", "Address": "192.0.2.1", "NodeMeta": ESM})
        expect(agent, ["grpc", "name", "unproxied"], "passing")
        expect(agent, ["literal", "resolved"], "critical", "external_checks.allowed_cidrs")
        expect(agent, ["redirect"], "critical", "302")
        expect(agent, ["script"], "critical", "scripts never run")
        outside.setblocking(False)
        with pytest.raises(BlockingIOError):
            outside.accept()
    health.stop(0)
    assert not (tmp_path / "ran").exists()


def test_a_checker_gets_only_the_checks_that_its_token_allows(agents, target):
    server = agents(config=DENY | COORDINATES)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    policy = made(server, "policy", Name="checker", Rules='node "mine" { policy = "write" }')
    token = made(server, "token", NodeIdentities=[{"NodeName": "a", "Datacenter": "dc1"}], Policies=[{"ID": policy["ID"]}])
    checker(agents, server, "a", CHECKS | {"acl": {"enabled": True, "tokens": {"agent": token["SecretID"]}}})
    for node in ("mine", "other"):
        register(server, node, "passing", HTTP=target.url)
    expect(server, ["mine"], "passing", "200 OK")
    expect(server, ["other"], "critical", "node:write")
    api(server, "PUT", f"acl/policy/{policy['ID']}", {"Name": "checker", "Rules": 'node "other" { policy = "write" }'})
    expect(server, ["other"], "passing")
    assert shares(server) == {"a": 1}


def test_invalid_definitions_are_refused_only_where_the_feature_is_on(agents):
    on, off = agents(config=COORDINATES), agents()
    for definition, cause in (
        ({"ScriptArgs": ["true"]}, "scripts never run"),
        ({}, "exactly one"),
        ({"UDP": "a:1"}, "exactly one"),
        ({"TCP": "a:1", "HTTP": "http://a"}, "exactly one"),
        ({"TCP": "a"}, "missing port"),
        ({"TCP": ":80"}, "no host"),
        ({"HTTP": "ftp://a"}, "scheme"),
        ({"TCP": "a:1", "Interval": "25h"}, "between 0 and 24h"),
        ({"HTTP": "http://a", "Body": "x" * 20_000}, "larger than"),
    ):
        response = on.put("/v1/catalog/register", registration("ext", **definition))
        assert response.status == 400 and cause in response.text, response.text
        register(off, "ext", **definition)
    misplaced = checker(agents, off, "a")
    wait_for(lambda: "external_checks.enabled is not set on the leader" in misplaced.log_text(), 30, what="the cause in the log")
    problem(off, "external_checker")


@pytest.mark.parametrize(
    ("settings", "cause"),
    [("enabled = true", "needs external_checks.allowed_cidrs"), ('allowed_cidrs = ["10.0.0.0/8"]', "needs external_checks.enabled")],
)
def test_half_a_configuration_is_refused(tmp_path, settings, cause):
    (tmp_path / "agent.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"\nexternal_checks {{ {settings} }}')
    done = subprocess.run([BINARY, "validate", tmp_path], capture_output=True, text=True, check=False)
    assert done.returncode == 1 and cause in done.stdout + done.stderr


def test_a_name_goes_to_a_checker_that_may_dial_it(agents, target):
    server = agents(config={"external_checks": {"enabled": True, "allowed_cidrs": ["192.0.2.0/24"]}})
    nodes = [f"ext-{number}" for number in range(8)]
    for node in nodes:
        register(server, node, "passing", HTTP=f"http://localhost:{target.server_port}", DeregisterCriticalServiceAfter="1m")
    expect(server, nodes, "critical", "No agent runs this check")
    assert api(server, "GET", "operator/external-checks")["Unassigned"] == 8
    checker(agents, server, "a")
    expect(server, nodes, "passing", "200 OK")
    assert shares(server) == {"a": 8}


@pytest.mark.parametrize("how", ["node", "whole", "txn"])
def test_a_new_leader_knows_that_a_node_has_lost_its_mark(agents, target, how):
    agent, node = agents(config=CHECKS), {"Node": "ext", "Address": "192.0.2.1"}
    register(agent, "ext", "passing", HTTP=target.url)
    if how == "txn":
        api(agent, "PUT", "txn", [{"Node": {"Verb": "set", "Node": node}}])
    else:
        api(agent, "PUT", "catalog/register", node if how == "node" else registration("ext", "passing", HTTP=target.url) | {"NodeMeta": {}})
    agent.kill()
    agent.start()
    expect(agent, ["ext"], "critical", "lost the metadata external-node")


def test_a_definition_without_a_runner_is_reported(agents, target):
    agent = agents(config=CHECKS)
    api(agent, "PUT", "catalog/register", registration("ext", "passing", HTTP=target.url) | {"NodeMeta": {"esm-group": "a"}})
    assert "external-node" in problem(agent, "external_checker")["NextStep"]
    assert run(agent, "operator external-checks").returncode == 2
    wait_for(lambda: "checks of node ext" in agent.log_text())
    expect(agent, ["ext"], "passing")
    register(agent, "ext", HTTP=target.url)
    without(agent, "external_checker")


def test_a_contended_check_holds_up_no_other(agents, target):
    agent, done = agents(config=CHECKS), threading.Event()
    register(agent, "quiet", HTTP=target.url)

    def contend(node):
        body = registration(node, "warning", HTTP=target.url)
        while not done.is_set():
            body["Check"]["Notes"] = str(uuid.uuid4())
            api(agent, "PUT", "catalog/register", body)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(contend, "busy") for _ in range(4)]
        try:
            for target.status in (200, 503, 200):
                expect(agent, ["quiet"], "passing" if target.status == 200 else "critical")
        finally:
            done.set()
    assert [each.exception() for each in writers] == [None] * 4
    assert "failed to update the catalog" not in agent.log_text()


def test_only_a_check_of_an_agent_keeps_its_credentials_from_readers(agents, target):
    """As services.md says under "Secure the checkers"."""
    agent = agents(config=DENY | CHECKS)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    register(agent, "ext", HTTP=target.url, Header={"Authorization": ["in-the-catalog"]})
    check = {"HTTP": target.url, "Interval": "1s", "Header": {"Authorization": ["at-the-agent"]}}
    api(agent, "PUT", "agent/service/register", {"Name": "db", "Check": check})
    expect(agent, ["ext", "n1"], "passing")
    for prefix, is_shown in (("", True), ("n", False)):
        token = token_for(agent, f'service "db" {{ policy = "read" }} node_prefix "{prefix}" {{ policy = "read" }}')["SecretID"]
        text = ask(agent, "GET", "/v1/health/service/db", token).text
        assert ("in-the-catalog" in text, "at-the-agent" in text) == (is_shown, False)
