"""The process that runs hosted sidecars: restarts, upgrades, crashes, and stored configurations."""

import contextlib
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

import pytest

from support.access import DENY, ROOT, ask, made, run
from support.agent import BINARY, has_logged, wait_for
from support.mesh_traffic import HOST, Mesh, api, dial, echoes, intentions, opened, refused, served_by, steady_traffic, wait_for_ca
from support.ports import free_port
from support.sidecar_hosts import hosts_of, is_host, kill_hosts
from support.sites import site

METRICS = {"telemetry": {"prometheus_retention_time": "1m", "disable_hostname": True}}


@pytest.fixture
def mesh(tmp_path):
    started = Mesh(tmp_path)
    yield started
    started.close()


def host(mesh, agent, name, *upstreams):
    token = made(agent, "token", ServiceIdentities=[{"ServiceName": name}])
    application = mesh.service(agent, name, upstreams, token=token["SecretID"], hosted=True)
    application.token = token
    return application


def pair(mesh, agent):
    """`back`, and the port by which `front` reaches it."""
    intentions(wait_for_ca(agent), "*", {"*": "allow"})
    back, port = host(mesh, agent, "back"), host(mesh, agent, "front", "back").to["back"]
    served_by(port, back)
    return back, port


def server_and_client(agents, **config):
    dc1 = site(agents, "dc1")
    server = wait_for_ca(dc1.server(config=DENY))
    node = made(server, "token", NodeIdentities=[{"NodeName": "dc1-c1", "Datacenter": "dc1"}])["SecretID"]
    return server, dc1.client(config={"acl": {"tokens": {"agent": node}}, **config})


def upgrade(agent):
    """The next start runs another file."""
    copy = agent.home / "troupe"
    copy.unlink(missing_ok=True)
    agent.command[0] = shutil.copy(BINARY, copy)


def metric(agent, name):
    text = ask(agent, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text
    return sum(map(float, re.findall(rf"^consul_mesh_{name}(?:{{.*}})? (\S+)$", text, re.M)))


def stored(agent, name=""):
    return [each for each in agent.data_dir.glob("sidecars/*.config") if f"{name}-sidecar-proxy".encode() in each.read_bytes()]


def problem(agent, name):
    return api(agent, "GET", "agent/checks").get(f"_proxy:{name}-sidecar-proxy", {}).get("Output", "")


def is_closed(port):
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) != 0


def host_command(*flags):
    return subprocess.run([BINARY, "connect", "sidecar-host", *flags], stdin=subprocess.DEVNULL, capture_output=True, text=True)


def test_a_restarted_agent_adopts_the_process(mesh, agents, tmp_path):
    agent = agents(config=DENY | METRICS, data_dir=tmp_path / ("long" * 40))
    _, port = pair(mesh, agent)
    with opened(port) as connection, steady_traffic(port) as more:
        before = hosts_of(agent.data_dir)
        for how in (signal.SIGTERM, signal.SIGKILL):
            agent.stop(how)
            more()
            agent.start()
            wait_for(lambda: metric(agent, "proxy_config_current") == 2, 30, what="new configurations")
            assert metric(agent, "proxy_inbound_connections") >= 4, "those without an agent count too"
            assert echoes(connection)
        (pid,) = hosts_of(agent.data_dir)
        os.kill(pid, signal.SIGHUP)
    assert before == {pid} and os.getsid(pid) == pid
    assert [each.resolve().name for each in pathlib.Path(f"/proc/{pid}/fd").iterdir() if each.is_file()] == ["stderr"]
    assert has_logged(agent, "proxy back-sidecar-proxy: the public listener listens on")


@pytest.mark.safety
def test_an_upgrade_hands_over_the_listeners_and_denies_reach_the_old_process(mesh, agents):
    agent = agents(config=DENY | METRICS)
    back, port = pair(mesh, agent)
    other = host(mesh, agent, "other", "back").to["back"]
    (old,) = hosts_of(agent.data_dir)
    with opened(port) as kept, opened(other) as denied:
        with steady_traffic(port):
            agent.stop()
            upgrade(agent)
            agent.start()
            wait_for(lambda: agent.log_text().count("listens on") == 10, 30, what="the successor's listeners")
        wait_for(lambda: metric(agent, "proxy_inbound_active") == 2 and metric(agent, "host_processes") == 2, 30)
        assert echoes(kept) and echoes(denied)
        agent.kill()
        agent.start()
        intentions(agent, "back", {"other": "deny"})
        wait_for(lambda: not echoes(denied), 30, what="the deny")
        assert echoes(kept)
    with steady_traffic(port):
        wait_for(lambda: not is_host(old, agent.data_dir), 30, what="the old process's exit")
    refused(other, back)
    assert "cannot listen" not in agent.log_text() and metric(agent, "host_failures") == 0


@pytest.mark.long
def test_a_crashed_or_hung_process_is_replaced_from_a_deleted_executable(mesh, agents, tmp_path):
    agent = agents(config=DENY | METRICS, binary=shutil.copy(BINARY, tmp_path / "troupe"))
    (tmp_path / "troupe").unlink()
    back, port = pair(mesh, agent)
    for how in (signal.SIGKILL, signal.SIGSTOP):
        (pid,) = hosts_of(agent.data_dir)
        pathlib.Path(f"/proc/{pid}/fd/2").write_text("last words")
        os.kill(pid, how)
        wait_for(lambda pid=pid: not os.path.exists(f"/proc/{pid}"), 60, every=0.1, what="its end, without a zombie")
        served_by(port, back)
    assert metric(agent, "host_failures") == 2 and has_logged(agent, "the sidecar host does not respond")
    assert agent.log_text().count("last words") == 2


def test_an_error_during_adoption_ends_no_process(mesh, agents):
    agent = agents(config=DENY)
    back, port = pair(mesh, agent)
    with opened(port) as connection:
        agent.kill()
        loop = agent.data_dir / "sidecars/loop.sock"
        loop.symlink_to(loop)
        agent.start()
        wait_for(lambda: "cannot adopt" in agent.log_text())
        intentions(agent, "back", {"front": "deny"})
        assert echoes(connection)
        loop.unlink()
        wait_for(lambda: not echoes(connection), 30, what="the deny")
    refused(port, back)


def test_a_port_that_is_taken_makes_the_sidecar_critical(mesh, agents):
    agent, port = wait_for_ca(agents(config=DENY)), free_port()
    with socket.create_server((HOST, port)):
        host(mesh, agent, "front", {"DestinationName": "back", "LocalBindPort": port})
        wait_for(lambda: f"cannot listen on {HOST}:{port}" in problem(agent, "front"), 30)
        wait_for(lambda: not api(agent, "GET", "health/connect/front?passing"))
    wait_for(lambda: api(agent, "GET", "health/connect/front?passing"), 30)


@pytest.mark.safety
def test_a_deny_reaches_a_deregistered_sidecar_that_drains(mesh, agents):
    agent = agents(config=DENY)
    back, port = pair(mesh, agent)
    with opened(port) as kept, opened(host(mesh, agent, "other", "back").to["back"]) as denied:
        wait_for(lambda: stored(agent, "back"))
        api(agent, "PUT", "agent/service/deregister/back")
        wait_for(lambda: is_closed(back.public) and not stored(agent, "back"))
        assert echoes(denied)
        intentions(agent, "back", {"other": "deny"})
        wait_for(lambda: not echoes(denied), what="the deny")
        assert echoes(kept)


@pytest.mark.safety
@pytest.mark.long
def test_a_node_boots_without_servers_and_keeps_its_denies(mesh, agents):
    server, client = server_and_client(agents)
    back, port = pair(mesh, client)
    other = host(mesh, client, "other", "back").to["back"]
    revoked, damaged = host(mesh, client, "revoked"), host(mesh, client, "damaged")
    wait_for(lambda: len(stored(client)) == 5, 30)
    assert {each.stat().st_mode & 0o777 for each in (*stored(client), client.data_dir / "sidecars")} == {0o600, 0o700}
    api(server, "DELETE", f"acl/token/{revoked.token['AccessorID']}")
    wait_for(lambda: not stored(client, "revoked"), 30)
    served_by(other, back)
    intentions(server, "back", {"other": "deny"})
    refused(other, back)
    identity = mesh.identity(server, "front")

    server.kill()
    client.stop()
    kill_hosts(client.data_dir)
    (file,) = stored(client, "damaged")
    file.write_bytes(file.read_bytes().replace(b"dc1", b"dc2"))
    client.start(wait=False)
    served_by(port, back)
    wait_for(lambda: not is_closed(other))
    refused(other, back)
    assert is_closed(revoked.public) and is_closed(damaged.public)
    assert has_logged(client, f"{file}: it is damaged")

    (old,) = hosts_of(client.data_dir)
    with steady_traffic(port):
        client.stop()
        upgrade(client)
        client.start(wait=False)
        wait_for(lambda: not is_host(old, client.data_dir), 30, what="an upgrade without servers")
    server.start()
    wait_for(lambda: dial(damaged.public, identity)[0], 60, what="a configuration from the server")
    intentions(server, "back", {"front": "deny"})
    refused(port, back)


@pytest.mark.safety
@pytest.mark.long
def test_a_restart_without_servers_fails_no_caller_when_they_return(mesh, agents):
    server, client = server_and_client(agents, performance={"rpc_hold_timeout": "1s"})
    back, port = pair(mesh, client)
    remote = {"Name": "remote", "ServiceID": "back", "AliasNode": "dc1-s1"}
    api(client, "PUT", "agent/check/register", remote, back.token["SecretID"])
    host(mesh, client, "failed")

    def aliases(checks):
        return {each["ServiceID"]: (each["Status"], each["ModifyIndex"]) for each in checks if each["Type"] == "alias"}

    def in_catalog():
        return aliases(api(server, "GET", "health/node/dc1-c1"))

    wait_for(lambda: [status for status, _ in in_catalog().values()] == ["passing"] * 4, 30)
    before = in_catalog()
    served_by(port, back)
    with steady_traffic(port):
        server.kill()
        client.stop()
        (client.data_dir / "checks/state" / hashlib.sha256(b"service:failed").hexdigest()).write_text(
            json.dumps({"CheckID": "service:failed", "Status": "critical", "Expires": 8e9})
        )
        client.start(wait=False)
        wait_for(lambda: client.log_text().count("failed to read the catalog") >= 4, 60, what="several failed lookups")
        passed = client.log_text().count("Check is now passing")
        server.start()
        wait_for(lambda: client.log_text().count("Check is now passing") == passed + 3, 30, what="the aliases' first results")
        wait_for(lambda: in_catalog()["failed-sidecar-proxy"][0] == "critical", 30)
    assert in_catalog().items() >= {id: row for id, row in before.items() if id != "failed-sidecar-proxy"}.items()


@pytest.mark.safety
@pytest.mark.parametrize("kind", ["ports", "configuration"])
def test_a_full_disk_is_survived_and_a_failed_fsync_is_not(mesh, agents, kind):
    agent = agents(config=DENY)
    back, port = pair(mesh, agent)
    file = agent.data_dir / "ports.json" if kind == "ports" else wait_for(lambda: stored(agent, "front"))[0]
    temporary = file.with_name(file.name + ".tmp")

    def change_with(device):
        wait_for(lambda: temporary.symlink_to(device) is None)
        return mesh.service(agent, "back", token=back.token["SecretID"], hosted=True, ID=os.path.basename(device))

    added = change_with("/dev/full")
    wait_for(lambda: "no space left" in agent.log_text().lower(), 30)
    assert kind == "ports" or not file.exists(), "it lacks the new instance"
    served_by(port, back, added)
    if kind == "configuration":
        temporary.unlink()
    wait_for(lambda: "full-sidecar-proxy" in file.read_text() if kind == "ports" else file.exists(), 60, what="the retry")
    with contextlib.suppress(OSError):
        change_with("/dev/null")  # takes the write, and fails the fsync
    assert agent.process.wait(60) == 1 and f"syncing {temporary}" in agent.log_text()
    assert kind == "ports" or not file.exists()


@pytest.mark.safety
def test_a_configuration_that_could_not_be_deleted_is_not_used(mesh, agents):
    agent = agents(config=DENY)
    pair(mesh, agent)
    agent.stop()
    if os.getuid() == 0:
        agent.command[:0] = ["setpriv", "--bounding-set=-dac_override"]
    (agent.data_dir / "sidecars").chmod(0o500)
    try:
        agent.start()
        wait_for(lambda: agent.log_text().count("its directory is read-only") == 2, 30)
    finally:
        (agent.data_dir / "sidecars").chmod(0o700)


@pytest.mark.parametrize("how", ["default", "leave_on_terminate", "no timeout", "leave"])
def test_a_client_leaves_only_together_with_its_sidecars(mesh, agents, how):
    config = {"leave_on_terminate": {"leave_on_terminate": True}, "no timeout": {"connect": {"hosted_sidecars_timeout": "0s"}}}
    server, client = server_and_client(agents, **config.get(how, {}))
    _, port = pair(mesh, client)
    if how == "leave":
        assert run(client, "leave").returncode == 0
    else:
        client.process.terminate()
    assert client.process.wait(60) == 0
    has_left = "left" in run(server, "members").stdout
    assert is_closed(port) == has_left == (how != "default")


@pytest.mark.parametrize("how", ["timeout", "dev", "directory", "command", "turned off", "unregistered"])
def test_sidecars_without_an_agent_end(mesh, agents, how):
    timeout = {"connect": {"hosted_sidecars_timeout": "1s" if how == "timeout" else "1h"}}
    agent = agents(*(["-dev"] if how == "dev" else []), config=DENY | timeout, server=how != "dev")
    _, port = pair(mesh, agent)
    (pid,) = hosts_of(agent.data_dir)
    agent.kill()
    if how == "directory":
        shutil.rmtree(agent.data_dir)
    elif how == "command":
        assert host_command("-stop", f"-data-dir={agent.data_dir}").stdout == "Sidecar hosts stopped: 1\n"
        assert is_closed(port) and not stored(agent)
    elif how == "turned off":
        agent.command += ["-hcl", "connect { hosted_sidecars = false }"]
        agent.start()
        assert not stored(agent)
        assert "connect.hosted_sidecars is false" in problem(wait_for_ca(agent), "back")
    elif how == "unregistered":
        shutil.rmtree(agent.data_dir / "services")
        agent.start()
        wait_for(lambda: is_closed(port) and not stored(agent))
        agent.kill()
    wait_for(lambda: not is_host(pid, agent.data_dir), what="its exit")


def test_mistakes_are_named(tmp_path):
    for flags, error in (
        (["-stop"], "Needs -data-dir"),
        (["-stop", f"-data-dir={tmp_path}"], "not an agent's data directory"),
        ([f"-data-dir={tmp_path}"], "Only an agent runs"),
    ):
        done = host_command(*flags)
        assert done.returncode == 1 and error in done.stderr
    (tmp_path / "a.hcl").write_text('data_dir = "d"\nbind_addr = "127.0.0.1"\nconnect { hosted_sidecars_timeout = "-1s" }')
    done = subprocess.run([BINARY, "validate", tmp_path], capture_output=True, text=True)
    assert done.returncode == 1 and "connect.hosted_sidecars_timeout cannot be negative" in done.stderr
