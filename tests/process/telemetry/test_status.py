"""The problem list, through the API, `troupe status` and the metric."""

import json
import shutil
import signal

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.command import command
from support.mesh_traffic import Mesh, api, set_health, wait_for_ca
from support.problems import PATH, all_clear, exactly, problem
from support.sites import site, wan_address
from support.topology import register, report

QUICK_PROMOTION = {"autopilot": {"server_stabilization_time": "100ms"}}


@pytest.fixture
def mesh(tmp_path):
    made = Mesh(tmp_path)
    yield made
    made.close()


def test_the_command_and_the_metric_follow_the_list(agents):
    agent = agents(config={"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True}})
    all_clear(agent)
    done = run(agent, "status")
    assert (done.returncode, done.stdout) == (0, "OK: no problems (dc1 as seen by n1)\n")
    api(agent, "PUT", "agent/service/register", {"Name": "web.v2", "Check": {"CheckID": "c", "TTL": "1h", "Status": "passing"}})
    for status, code in (("warning", 1), ("critical", 2)):
        api(agent, "PUT", "agent/check/update/c", {"Status": status, "Output": "\x1b[2Jrefused\nsecond line"})
        found = problem(agent, "service_check", Severity=status)
        assert found["Since"] == api(agent, "GET", "timeline?service=web.v2")[-1]["Time"]
        done = run(agent, "status")
        assert done.returncode == code and found["NextStep"] in done.stdout and "refused" in done.stdout and "\x1b" not in done.stdout
    metrics = agent.get("/v1/agent/metrics?format=prometheus").text
    for severity, count in (("warning", 0), ("critical", 1)):
        assert f'consul_problems{{kind="service_check",severity="{severity}"}} {count}' in metrics

    for number in range(30):
        register(agent, f"s{number}", status="critical")
    exactly(agent, *["service_check"] * 31)
    lines = run(agent, "status").stdout.splitlines()
    assert len(lines) < 24 and "and 21 more" in lines
    assert run(agent, "status", "-detailed").stdout.count("0 of 1 healthy") == 31
    done = run(agent, "status", "-format=json")
    assert (done.returncode, json.loads(done.stdout)["Counts"]) == (2, {"critical": 31})
    for mistake in ("-datacenter=dc9", "-formt=json", "-format=xml", "dc1"):
        assert run(agent, "status", mistake).returncode == 3
    agent.kill()
    assert run(agent, "status").returncode == 3
    agent.start()
    assert problem(agent, "service_check", Service="web.v2")["Since"] == found["Since"]


def test_next_steps_work_as_printed(agents, mesh):
    agent = wait_for_ca(agents())

    def follow(found):
        return command(agent, *found["NextStep"].split("`")[1].split()[1:])

    api(agent, "PUT", "agent/service/register", {"Name": "shop", "ID": "shop.1"})
    for flags in (["-service=shop.1"], []):
        run(agent, "maint", "-enable", *flags)
        follow(problem(agent, "maintenance"))
        all_clear(agent)
    mesh.service(agent, "db")
    far = {"DestinationName": "db", "Datacenter": "dc9"}
    mesh.service(agent, "web", ["DB", far])
    for subject, cause in (("DB", "unless the case matches"), ("db?dc=dc9", "No path to datacenter")):
        found = problem(agent, "upstream", Subject=subject)
        assert cause in found["Detail"] and cause in follow(found).stdout
    exactly(agent, "upstream", "upstream")
    assert "catalog datacenters" in run(agent, "status", "-datacenter=dc9").stdout
    register(agent, "cache", status="critical")
    assert "critical" in follow(problem(agent, "service_check", Service="cache")).stdout
    register(agent, "a;b", status="critical")
    assert "-service NAME`" in problem(agent, "service_check", Service="a;b")["NextStep"]


@pytest.mark.safety
def test_a_token_learns_only_what_it_may_read(agents):
    agent = wait_for_ca(agents(config=DENY))
    team = token_for(agent, 'service_prefix "web" { policy = "read" } node "a" { policy = "read" }')["SecretID"]
    register(agent, "idle", node="spare")
    register(agent, "idle", node="other")
    planned = {"CheckID": "_node_maintenance", "Name": "planned", "Status": "critical"}
    api(agent, "PUT", "catalog/register", {"Node": "spare", "SkipNodeUpdate": True, "Check": planned})
    problem(agent, "maintenance")
    all_clear(agent, token=team)
    assert exactly(agent, "hidden", token=None)["Status"] == "unknown"
    register(agent, "web")
    register(agent, "web", node="secret-node")
    register(agent, "secret-service", status="critical")
    assert exactly(agent, "hidden", token=team)["Status"] == "unknown"
    api(agent, "PUT", "catalog/register", {"Node": "a", "SkipNodeUpdate": True, "Check": {"Name": "disk", "Status": "critical"}})
    assert problem(agent, "node_check")["Impact"] == "No healthy instance of secret-service; 2 instances affected"
    seen = exactly(agent, "node_check", "hidden", token=team)
    assert seen["Problems"][0]["Impact"] == "1 instance affected" and "secret" not in json.dumps(seen) and "n1" not in json.dumps(seen)
    exactly(agent, "hidden", token=None)
    report(agent, "secret-caller", "db", Connections=10, Failed=6)
    problem(agent, "traffic", Title="Connections from secret-caller to db fail")
    exactly(agent, "node_check", "hidden", token=team)
    assert ask(agent, "GET", PATH, "wrong").status == 403


@pytest.mark.long
def test_an_agent_reports_its_proxies_across_a_leader_change_and_speaks_for_itself_without_servers(agents, mesh):
    dc1 = site(agents, "dc1")
    servers = [dc1.server(expect=3, wait=False, config=QUICK_PROMOTION) for _ in range(3)]
    all_clear(servers[0])
    client = dc1.client()
    mesh.service(client, "web", ["db"])
    before = problem(servers[0], "upstream", Node="dc1-c1", Service="web", Subject="db")
    assert [problem(each, "upstream") for each in (*servers, client)] == [before] * 4
    api(client, "POST", "operator/raft/transfer-leader")
    assert all(before in api(each, "GET", "status/problems")["Problems"] for each in servers)
    db = mesh.service(client, "db")
    all_clear(client)
    set_health(client, db, "fail")
    assert exactly(client, "service_check")["Problems"][0]["Service"] == "db"
    wait_for(lambda: "'Healthy': False" in str(api(client, "GET", "agent/connect/proxy/web-sidecar-proxy")), what="the proxy's update")

    for each in servers:
        each.pause()
    alone = exactly(client, "servers_unreachable", "unchecked", "upstream")
    assert (alone["Status"], alone["Sources"][0]["Node"]) == ("critical", "dc1-c1")
    for each in servers:
        each.process.send_signal(signal.SIGCONT)
    exactly(client, "service_check")  # it explains the upstream
    set_health(client, db, "pass")
    all_clear(client)


@pytest.mark.long
def test_an_agent_that_may_not_report_is_unknown(agents):
    dc1 = site(agents, "dc1")
    server = wait_for_ca(dc1.server(config=DENY))
    client = dc1.client(config={"acl": {"enabled": True, "default_policy": "deny"}})
    assert problem(server, "agent_silent", Node="dc1-c1")["Severity"] == "unknown"
    token = token_for(server, 'node "dc1-c1" { policy = "write" }')["SecretID"]
    api(client, "PUT", "agent/token/agent", {"Token": token}, ROOT)
    all_clear(server)


def test_all_datacenters_and_a_failed_backup(agents, tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    first = site(agents, "dc1").server(config={"primary_datacenter": "dc1"})
    config = {"primary_datacenter": "dc1", "snapshots": {"path": str(folder), "interval": "2s"}}
    second = site(agents, "dc2").server(f"-retry-join-wan={wan_address(first)}", config=config)
    wait_for(lambda: len(all_clear(first, "?dc=*")["Sources"]) == 2, what="both datacenters")
    shutil.move(folder, tmp_path / "moved")
    folder.touch()
    problem(second, "backup", Title="The last scheduled backup failed", Severity="critical")
    assert run(first, "status").returncode == 0
    done = run(first, "status", "-datacenter=*")
    assert done.returncode == 2 and "dc2: The last scheduled backup failed" in done.stdout
    first.kill()
    # The folder may have gone between a backup and the deletion of old ones.
    retention = ["task"] if "old snapshots" in second.log_text() else []
    found = exactly(second, "backup", "datacenter", *retention, "unchecked", query="?dc=*")  # the failing replication is an effect
    assert found["Problems"][-1]["Datacenter"] == "dc1"
