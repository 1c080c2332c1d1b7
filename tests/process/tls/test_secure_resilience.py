"""A datacenter of `troupe secure` depends on no single server, bootstraps once, and federates in two commands."""

import shutil
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.ports import free_port
from support.recovery import wait_for_own_state
from support.sealed import logs, own_address, restart, run, sealed_datacenter

MARKER = "troupe.secure.bootstrap"


def remembered(agent, name="servers"):
    return (agent.data_dir / "credentials" / name).read_text().split()


def test_the_first_server_is_no_single_point_of_failure(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, uses=2)
    client = dc.join("client")
    second, _ = dc.join("second", "-server"), dc.join("third", "-server")
    dc.wait_for_voters(3)
    wait_for(lambda: len(remembered(client)) == 3, 60, what="all servers on the client's disk")

    dc.operator("leave")
    assert dc.first.process.wait(60) == 0
    client.stop(seconds=60)
    client.start(wait=False)
    dc.wait_until_serving(client)
    dc.wait_for_voters(2, at=second)
    dc.first.start(wait=False)
    dc.wait_for_voters(3, at=second)

    dc.first.kill()
    shutil.rmtree(dc.first.data_dir)
    for _ in range(2):
        dc.first.start(wait=False)
        assert dc.first.process.wait(60) == 1
    assert "will not bootstrap a second cluster" in dc.first.log_text()
    _, token = dc.new_line("-server", at=second)
    assert run("secure", "join", "-server", f"-config-dir={tmp_path / 'first'}", token).returncode == 0
    assert dc.token in (tmp_path / "first" / "troupe.secure.hcl.old").read_text()
    assert dc.put(second, "/v1/kv/kept", "yes").status == 200
    dc.first.start(wait=False)
    wait_for_own_state(dc.first, lambda: dc.get(dc.first, "/v1/kv/kept?raw&stale").text == "yes", 90, headers=dc.headers)


def test_a_first_server_that_lost_only_its_log_rejoins(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, uses=2)
    second, _ = dc.join("second", "-server"), dc.join("third", "-server")
    dc.wait_for_voters(3)
    assert dc.put(second, "/v1/kv/kept", "yes").status == 200
    dc.first.kill()
    for name in ("log", "state", "serf"):
        shutil.rmtree(dc.first.data_dir / name)
    dc.first.start(wait=False)
    wait_for_own_state(dc.first, lambda: dc.get(dc.first, "/v1/kv/kept?raw&stale").text == "yes", 90, headers=dc.headers)
    assert dc.get(dc.first, "/v1/agent/self").json()["DebugConfig"]["Bootstrap"] is False


def test_with_a_known_data_directory_the_configuration_stays_untouched(tmp_path):
    """As under the packaged unit, which may not write to /etc."""
    config, data, address, port = tmp_path / "etc", tmp_path / "data", own_address(), free_port()
    config.mkdir()
    (config / "troupe.hcl").write_text(f'data_dir = "{data}"\nserver = true\nbootstrap_expect = 1\nports {{ dns = -1 }}\n')
    assert run("secure", f"-config-dir={config}", f"-bind={address}").returncode == 0
    before = {file: file.read_text() for file in config.iterdir()}
    assert (data / MARKER).exists() and config / MARKER not in before
    command = [BINARY, "agent", f"-config-dir={config}", f"-http-port={port}", f"-https-port={free_port()}"]

    def elects_itself(*flags):
        with subprocess.Popen([*command, *flags], stdout=subprocess.DEVNULL) as agent:
            try:
                wait_for(lambda: (data / "credentials" / "agent.pem").exists(), 60, what="its certificate")
            finally:
                agent.kill()

    elects_itself()
    assert not (data / MARKER).exists()
    assert {file: file.read_text() for file in config.iterdir()} == before
    shutil.rmtree(data)
    refused = run(*command[1:])
    assert refused.returncode == 1 and "start this one once with -bootstrap" in refused.stdout + refused.stderr
    elects_itself("-bootstrap")


def test_clients_and_servers_get_separate_tokens(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)

    def join(name, *words):
        return run("secure", "join", f"-config-dir={tmp_path / name}", "-bind=127.0.0.1", *words)

    assert "not valid for servers" in join("a", "-server", dc.line[1]).stderr
    assert "also admits servers" in join("b", dc.server_line[1]).stderr
    assert join("c", dc.line[1]).stderr == ""
    changed = join("c", "-server", dc.server_line[1])
    assert changed.returncode == 1 and "configures a client of dc1" in changed.stderr
    settings = tmp_path / "c" / "troupe.secure.hcl"
    settings.write_text(settings.read_text().replace("= false", "= true"))
    logs(dc.start("c", own_address(), wait=False), "the join token is not valid for servers")
    assert "with WAN gossip" in run("secure", "federate", "dc2", **dc.environment()).stderr


@pytest.fixture
def primary(agents, tmp_path):
    return sealed_datacenter(agents, tmp_path / "dc1", wan=True)


def test_a_second_datacenter_federates_in_two_commands(agents, tmp_path, primary):
    dc2 = sealed_datacenter(agents, tmp_path / "dc2", primary=primary)
    primary.wait_until_serving(primary.first, "?dc=dc2")
    dc2.wait_until_serving(dc2.first, "?dc=dc1")
    assert [root["ID"] for root in dc2.roots()] == [root["ID"] for root in primary.roots()]
    made = primary.put(primary.first, "/v1/acl/token", {"Policies": [{"Name": "global-management"}]}).json()

    server = dc2.join("server", "-server", line=dc2.new_line("-server"))
    client = dc2.join("client", line=dc2.new_line())
    dc2.wait_for_voters(2)
    dc2.wait_until_serving(client, "?dc=dc1")
    [secret] = [each["SecretID"] for each in primary.get(primary.first, "/v1/acl/tokens").json() if "dc2" in each["Description"]]

    def holds_secret(agent):
        return any(secret.encode() in file.read_bytes() for file in (agent.data_dir / "credentials").glob("*") if file.suffix != ".tmp")

    assert holds_secret(server) and not holds_secret(client)
    assert secret not in dc2.first.log_text() + server.log_text()

    # The other server replicates too, and every node follows a rotation in the primary.
    wait_for(lambda: run("operator", "raft", "transfer-leader", **dc2.environment()).returncode == 0, 60, what="another leader")
    primary.rotate(384, dc2.first, server, client)
    primary.wait_until_serving(primary.first, "?dc=dc2")
    wait_for(lambda: remembered(server, "primary-servers") == [f"{primary.address}:8302"], 60, what="the primary's address on disk")

    assert "already federated" in run("secure", "federate", "dc2", **primary.environment()).stderr
    assert "only a primary" in run("secure", "federate", "dc3", **dc2.environment()).stderr
    again = dc2.join("again", "-server", line=("join", dc2.federation_token), wait=False)
    logs(again, "this token would create a second cluster, because dc2 has a running server: run `troupe secure token -server` there")

    primary.first.kill()
    restart([dc2.first, server, client])
    replicated = {"X-Consul-Token": made["SecretID"]}
    wait_for(lambda: client.put("/v1/kv/alone", "1", headers=replicated).status == 200, 90, what="a write with a replicated token")


def test_bad_requests_for_a_federation_token_create_nothing(tmp_path, primary):
    primary.wait_until_serving(primary.first)
    for words, cause in (
        ([], "missing DATACENTER"),
        (["DC1"], "must differ from the primary"),
        (["dc 2"], "only lowercase letters"),
        (["-uses=2", "dc2"], "-uses must be 1"),
        (["-ttl=0s", "dc2"], "-ttl must be"),
        (["-ttl=999h", "dc2"], "limited to 30 days"),
        (["-token=00000000-0000-0000-0000-00000000000f", "dc2"], "403"),
    ):
        refused = run("secure", "federate", *words, **primary.environment())
        assert refused.returncode == 1 and cause in refused.stderr, refused.stderr
    for body in ({"Renew": True}, {"Secondary": "dc2", "Uses": 2}, {"Secondary": "dc2", "ReplicationAccessorID": "x"}):
        assert primary.put(primary.first, "/v1/operator/join-token", body).status == 400
    assert "troupe-replication" not in primary.get(primary.first, "/v1/acl/policies").text

    where = f"-config-dir={tmp_path / 'new'}", "-bind=127.0.0.1"
    token = primary.operator("secure", "federate", "dc2").split()[-1]
    assert "add -server" in run("secure", "join", *where, token).stderr
    token = primary.operator("secure", "federate", "-renew", "dc2").split()[-1]
    assert "renews an existing server" in run("secure", "join", "-server", *where, token).stderr
    assert primary.get(primary.first, "/v1/acl/tokens").text.count("Replication token of dc2") == 1
