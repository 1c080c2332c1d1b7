"""What an agent knows of itself shows in the status, and ends with its cause."""

import contextlib
import os
import signal
import socket
import subprocess

import pytest

from process.checks.test_external_checks import CHECKS, register
from support import dns
from support.access import DENY, ask, made, run, token_for
from support.agent import has_logged, wait_for
from support.faulty_calls import METRICS
from support.mesh_traffic import api, wait_for_ca
from support.ports import free_port
from support.problems import all_clear, exactly, never, problem, without
from support.sealed import days_ago, logs, restart
from support.sites import site


def test_a_failed_reload_is_listed_logged_and_counted_until_one_succeeds(agents, tmp_path):
    agent = wait_for_ca(agents(f"-config-dir={tmp_path}", config={**DENY, **METRICS}))
    (tmp_path / "typo.hcl").write_text("service {")
    agent.process.send_signal(signal.SIGHUP)
    found = problem(agent, "reload", Severity="warning", Node="n1")
    assert has_logged(agent, f"agent: reload: {found['Title']}. {found['Detail']}. {found['NextStep']}")
    reader = token_for(agent, 'node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }')["SecretID"]
    assert 'conditions{kind="reload",severity="warning"} 1' in ask(agent, "GET", "/v1/agent/metrics?format=prometheus", reader).text
    exactly(agent, "hidden", token=reader)
    lines = dict(line.split(None, 1) for line in run(agent, "status").stdout.splitlines() if line)
    assert "typo.hcl" in lines["cause"] and lines["since"].endswith("Z") and "`troupe manual agent.md#reload`" in lines["next"]
    (tmp_path / "typo.hcl").unlink()
    agent.process.send_signal(signal.SIGHUP)
    all_clear(agent)
    logs(agent, "agent: reload is resolved")


@pytest.mark.parametrize("role", ["server", "client"])
def test_dns_without_a_working_token(agents, role):
    dc1, port = site(agents, "dc1"), free_port()
    agent = server = wait_for_ca(dc1.server(*[f"-dns-port={port}"] * (role == "server"), config=DENY))
    if role == "client":
        node = made(server, "token", NodeIdentities=[{"NodeName": "dc1-c1", "Datacenter": "dc1"}])["SecretID"]
        agent = dc1.client(f"-dns-port={port}", config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": node}}})
    all_clear(server)  # nobody uses its DNS yet

    def repair():
        token = made(server, "token", TemplatedPolicies=[{"TemplateName": "builtin/dns"}])
        api(agent, "PUT", "agent/token/dns", {"Token": token["SecretID"]})
        all_clear(server)
        assert dns.resolve(port, "consul.service.consul").answers
        return token

    assert not dns.resolve(port, "consul.service.consul").answers
    assert "troupe secure dns" in problem(server, "dns", Severity="warning", Detail="It has no token")["NextStep"]
    api(server, "DELETE", f"acl/token/{repair()['AccessorID']}")
    wait_for(lambda: dns.resolve(port, "consul.service.consul").code == dns.SERVFAIL, what="SERVFAIL")
    problem(server, "dns", Severity="critical")
    repair()
    typo = token_for(server, 'service_prefix "" { policy = "read" } node_prefix "typo-" { policy = "read" }')
    api(agent, "PUT", "agent/token/dns", {"Token": typo["SecretID"]})
    wait_for(lambda: dns.resolve(port, "consul.service.consul") and "may not read the services" in agent.log_text(), 30, 0.2, "the warning")


def test_lookups_that_keep_failing_count_but_bad_requests_do_not(agents):
    dc1, port = site(agents, "dc1"), free_port()
    server, client = dc1.server(), dc1.client(f"-dns-port={port}")
    all_clear(client)
    api(server, "POST", "query", {"Name": "web", "Service": {"Service": "web", "Failover": {"Datacenters": ["dc9"]}}})

    def use():
        for path in ("kv/a?dc=dc9", "catalog/nodes?filter=(", "query/none/execute", "kv/a?index=99999&wait=1ms"):
            assert client.get(f"/v1/{path}").status != 200
        for name in ("none.service.consul", "a.service.dc9.consul", "none.query.consul", "a.service.none.peer.consul", "example.test"):
            assert not dns.resolve(port, name).answers
        assert dns.resolve(port, "web.query.consul").code == dns.SERVFAIL
        return api(server, "GET", "status/problems")["Problems"]

    assert [each["Title"] for each in wait_for(use, 30, 0.2)] == ["Some DNS lookups on dc1-c1 keep failing"]
    api(server, "PUT", "agent/service/register", {"Name": "web"})
    assert dns.resolve(port, "web.query.consul").answers
    all_clear(server)
    assert client.log_text().count("keep") == 2, "its start and its end"


def test_a_mistyped_failover_datacenter_is_no_outage_of_an_agent_that_resolves_nothing_else(agents):
    port = free_port()
    server = site(agents, "dc1").server(f"-dns-port={port}")
    api(server, "PUT", "agent/service/register", {"Name": "web", "Meta": {"failover": "dc22"}})
    api(server, "PUT", "agent/service/maintenance/web?enable=true")
    wait_for(lambda: dns.resolve(port, "web.service.consul").code == dns.SERVFAIL, what="the maintenance")

    def dns_problems():
        assert dns.resolve(port, "web.service.consul").code == dns.SERVFAIL
        return [each for each in api(server, "GET", "status/problems")["Problems"] if each["Kind"] == "dns"]

    [found] = wait_for(dns_problems, 30, 0.2)
    assert found["Severity"] == "warning" and "failover metadata" in found["Detail"]


@pytest.mark.long
def test_a_reaped_service_stays_listed_until_it_returns_or_is_dismissed(agents):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(config=CHECKS), dc1.client()
    register(server, "external", TCP=f"127.0.0.1:{free_port()}", DeregisterCriticalServiceAfter="1m")
    api(server, "PUT", "agent/service/register", {"Name": "spare"})
    for name in ("back", "gone", "spare", "planned"):
        check = {"TCP": f"127.0.0.1:{free_port()}", "Interval": "1s", "DeregisterCriticalServiceAfter": "1m"}
        api(client, "PUT", "agent/service/register", {"Name": name, "ID": f"{name}-1", "Check": check})
    api(client, "PUT", "agent/service/maintenance/planned-1?enable=true")
    problem(server, "service_check", Severity="critical")
    with never("ok", server):
        wait_for(lambda: not api(client, "GET", "agent/services"), 150, 1, "the reaping")
        assert exactly(server, *["service_lost"] * 3)["Status"] == "critical"
    for name in ("back", "db"):
        api(server, "PUT", "agent/service/register", {"Name": name})
    [found] = exactly(client, "service_lost")["Problems"]
    api(server, "PUT", "agent/service/deregister/back")
    assert "`troupe services deregister -id gone-1`" in found["NextStep"] and "on dc1-c1" in found["Title"]
    assert run(client, "services deregister", "-id", "gone-1").returncode == 0
    all_clear(server)


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_wrong_clock(agents):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(), dc1.client(environment={**days_ago(0), "FAKETIME": "+2h"})
    problem(server, "clock_skew", Title="The clock of dc1-c1 is 120 min ahead of the leader's")
    restart([client])
    all_clear(server)


@pytest.mark.skipif(os.geteuid() != 0, reason="a small file system needs root")
def test_a_disk_warns_before_it_is_full(agents, tmp_path):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128m", "tmpfs", tmp_path], check=True)
    try:
        agent = agents(data_dir=tmp_path / "data")
        all_clear(agent)
        for kind, status, kilobytes in (("disk_low", "warning", 11_000), ("disk_full", "critical", 600)):
            disk = os.statvfs(tmp_path)
            (tmp_path / kind).write_bytes(bytes(disk.f_bavail * disk.f_frsize - 1024 * kilobytes))
            assert exactly(agent, kind)["Status"] == status
        (tmp_path / "disk_low").unlink()
        (agent.data_dir / "damaged/1").mkdir(parents=True)
        exactly(agent, "damaged_data")
        (agent.data_dir / "damaged/1").rmdir()
        all_clear(agent)
    finally:
        subprocess.run(["umount", "-l", tmp_path], check=True)


def test_file_descriptors(agents):
    agent = agents(under=["prlimit", "--nofile=200"])
    all_clear(agent)
    with contextlib.ExitStack() as connections:
        for _ in range(175 - len(os.listdir(f"/proc/{agent.process.pid}/fd"))):
            connections.enter_context(socket.create_connection(("127.0.0.1", agent.port)))
        logs(agent, "agent: file_descriptors: ")
    without(agent, "file_descriptors")


def test_a_rate_limit(agents):
    dc1 = site(agents, "dc1")
    server, client = dc1.server(), dc1.client(config={"limits": {"rpc_rate": 5, "rpc_max_burst": 5}})
    wait_for(lambda: client.get("/v1/kv/a").status == 429, what="the limit")
    problem(server, "shedding", Subject="rpc_rate", Manual="reference/limits.md")


def test_a_service_that_autopilot_removed_with_its_server(agents):
    dc1 = site(agents, "dc1")
    first, _, last = (dc1.server(expect=3, wait=False, config={"autopilot": {"server_stabilization_time": "100ms"}}) for _ in range(3))
    all_clear(first)
    for agent, name in ((first, "spare"), (last, "spare"), (last, "only")):
        api(agent, "PUT", "agent/service/register", {"Name": name})
    wait_for(lambda: api(first, "GET", "catalog/service/only"), 30, what="the service")
    last.kill()
    lost, _ = exactly(first, "service_lost", "redundancy")["Problems"]
    assert (lost["Service"], lost["Severity"]) == ("only", "critical")
    assert run(first, *lost["NextStep"].split("`")[1].split()[1:]).returncode == 0
    exactly(first, "redundancy")


def test_a_data_directory_that_rejects_writes(agents):
    agent = agents()
    api(agent, "PUT", "agent/service/register", {"Name": "a"})
    folder = agent.data_dir / "services"
    moved = folder.rename(agent.data_dir / "moved")
    folder.touch()
    assert agent.put("/v1/agent/service/register", {"Name": "b"}).status == 500
    assert str(folder) in problem(agent, "disk_write")["Detail"]
    folder.unlink()
    moved.rename(folder)
    api(agent, "PUT", "agent/service/register", {"Name": "b"})
    all_clear(agent, seconds=30)
