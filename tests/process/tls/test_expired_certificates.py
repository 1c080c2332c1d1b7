"""The recovery guide on expired certificates, executed. Agents first run with a clock in the past, then with the true one."""

import os
import shutil
import subprocess

import pytest

from support import runbook
from support.agent import BINARY, wait_for
from support.ports import free_port
from support.sealed import days_ago, logs, restart, sealed_datacenter

RESTART = "systemctl restart troupe"


def blocks(heading):
    return runbook.blocks("recovery.md" if heading == "A node that is locked out" else "reference/recovery.md", heading)


def enroll_again(dc, name, agent, block, printed):
    assert RESTART in block
    runbook.run(block, {"/etc/troupe": dc.folder / name, "TOKEN": printed.split()[-1], RESTART: "true"})
    restart([agent])


def wait_for_local_ca(*servers):
    wait_for(lambda: all((each.data_dir / "credentials" / "ca.pb").exists() for each in servers), 60, what="the copies of the CA")


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_cluster_that_was_off_for_a_year(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, uses=2, clock=days_ago(400))
    servers = [dc.first, dc.join("second", "-server"), dc.join("third", "-server")]
    client = dc.join("client")
    dc.wait_for_voters(3)
    dc.rotate(384, *servers, client)
    assert dc.put(client, "/v1/kv/kept", "yes").status == 200
    (tmp_path / "first" / "troupe.secure.authority.hcl").unlink()
    restart([*servers, client])

    for each in servers:
        dc.wait_until_serving(each)
    [check] = blocks("Servers that were off")
    assert runbook.run(check, environment=dc.environment()).count(":8300") == 3
    logs(client, "the join token expired at")

    create, use = blocks("A node that is locked out")
    enroll_again(dc, "client", client, use, runbook.run(create, environment=dc.environment()))
    wait_for(lambda: dc.get(client, "/v1/kv/kept?raw").text == "yes", 60, what="a read through the client")
    [diagnose] = blocks("Check the dates")
    assert "notAfter=" in runbook.run(diagnose, {"/var/lib/troupe": client.data_dir, "8500": client.port}, dc.environment(client))


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_stopped_server_without_a_copy_renews_from_its_state(agents, tmp_path):
    """As a release up to 0.10.0 leaves its servers."""
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(400))
    servers = [dc.first, dc.join("second", "-server")]
    dc.wait_for_voters(2)
    wait_for_local_ca(*servers)
    for each in servers:
        each.stop(seconds=30)
        (each.data_dir / "credentials" / "ca.pb").unlink()
    restart(servers)
    dc.wait_until_serving(servers[1])


def install_new_ca(folder, servers):
    create, install = blocks("The root has expired")
    runbook.run(create, cwd=folder)
    for each in servers:
        runbook.run(install, {"/var/lib/troupe": each.data_dir, RESTART: "true"}, cwd=folder)
        restart([each])
        wait_for(lambda each=each: not (each.data_dir / "credentials" / "new-ca.pem").exists(), 60, what="the import")


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_killed_servers_without_a_copy_elect_a_leader_with_a_temporary_ca(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(400))
    servers = [dc.first, dc.join("second", "-server")]
    dc.wait_for_voters(2)
    wait_for_local_ca(*servers)
    [root] = dc.roots()
    for each in servers:
        each.kill()
        (each.data_dir / "credentials" / "ca.pb").unlink()
        (each.data_dir / "state.trusted").unlink()  # 0.10.0 left no commit mark either
    restart(servers)
    logs(dc.first, "this server has no copy of the CA")
    install_new_ca(tmp_path, servers)
    for each in servers:
        wait_for(lambda each=each: root["RootCert"] in (each.data_dir / "credentials" / "agent.pem").read_text(), 90, what="the old root")
    assert dc.roots() == [root]
    restart(servers)
    dc.wait_until_serving(servers[1])


def test_a_node_that_missed_rotations(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    client = dc.join("client")
    client.stop(seconds=60)
    early = dc.new_line()
    dc.rotate(384)
    assert dc.join("early", line=early).stop(seconds=60) == 0  # a join token outlives one rotation
    dc.rotate(521)
    client.start(wait=False)
    dc.wait_until_serving(client)
    client.stop(seconds=60)
    for bits in (256, 384, 521) * 2:  # one more than a chain reaches back
        dc.rotate(bits)
    [old_key] = dc.get(dc.first, "/v1/operator/keyring?local-only=true").json()[0]["PrimaryKeys"]
    client.start(wait=False)
    logs(client, "enroll this node again")
    client.stop(seconds=60)

    new_key = dc.operator("keygen").strip()
    for method, key in (("POST", new_key), ("PUT", new_key), ("DELETE", old_key)):
        assert dc.first.request(method, "/v1/operator/keyring", {"Key": key}, dc.headers).status == 200
    create, use = blocks("A node that is locked out")
    enroll_again(dc, "client", client, use, runbook.run(create, environment=dc.environment()))
    dc.wait_until_serving(client)
    restart([client])
    dc.wait_until_serving(client)
    assert client.log_text().count("received a TLS certificate") == 2, "a token is used once"


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_secondary_whose_intermediate_expired(agents, tmp_path):
    past = days_ago(400)
    primary = sealed_datacenter(agents, tmp_path / "dc1", clock=past, wan=True)
    dc2 = sealed_datacenter(agents, tmp_path / "dc2", clock=past, primary=primary)
    dc2.wait_until_serving(dc2.first)
    servers = {"first": dc2.first, "second": dc2.join("second", "-server", line=dc2.new_line("-server"))}
    dc2.wait_for_voters(2)
    wait_for_local_ca(*servers.values())
    restart([primary.first, *servers.values()])
    primary.wait_until_serving(primary.first)
    logs(dc2.first, "the CA certificate expired at")
    primary.rotate(384)
    primary.rotate(521)

    create, use = blocks("A secondary datacenter")
    printed = runbook.run(create, environment=primary.environment())
    for name, server in servers.items():
        enroll_again(dc2, name, server, use, printed)
    for server in servers.values():
        dc2.wait_until_serving(server, "?dc=dc1")
    primary.wait_until_serving(primary.first, "?dc=dc2")
    wait_for(lambda: dc2.get(dc2.first, "/v1/agent/connect/ca/leaf/web").status == 200, 60, what="a leaf of the new intermediate")


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_root_that_is_about_to_expire(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(3640))
    wait_for_local_ca(dc.first)
    restart([dc.first])
    logs(dc.first, "the root CA certificate expires at")
    dc.wait_until_serving(dc.first)
    [before] = dc.roots()
    [rotate] = blocks("The root is about to expire")
    assert "Configuration updated!" in runbook.run(rotate, environment=dc.environment(), cwd=tmp_path)
    [after] = [root for root in dc.roots() if root["Active"]]
    assert int(after["NotAfter"][:4]) >= int(before["NotAfter"][:4]) + 9


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_root_that_has_expired(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=days_ago(3700))
    servers = [dc.first, dc.join("second", "-server")]
    dc.wait_for_voters(2)
    wait_for_local_ca(*servers)
    trust_domain = dc.get(dc.first, "/v1/connect/ca/roots").json()["TrustDomain"]
    restart(servers)
    logs(dc.first, "the CA certificate expired at")

    install_new_ca(tmp_path, servers)
    dc.wait_until_serving(servers[1])
    new_root = (tmp_path / "consul-agent-ca.pem").read_text()
    wait_for(lambda: [root["RootCert"] for root in dc.roots()] == [new_root], 60, what="the new root alone")
    assert dc.get(dc.first, "/v1/connect/ca/roots").json()["TrustDomain"] == trust_domain
    dc.clock = {}
    dc.wait_until_serving(dc.join("client", line=dc.new_line()))


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_a_root_that_was_created_in_the_future(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock={**days_ago(0), "FAKETIME": "+100d"})
    servers = [dc.first, dc.join("second", "-server")]
    dc.wait_for_voters(2)
    wait_for_local_ca(*servers)
    install_new_ca(tmp_path, servers)
    created = (tmp_path / "consul-agent-ca.pem").read_text()
    wait_for(lambda: [each["RootCert"] for each in dc.roots() if each["Active"]] == [created], 60, what="the new root")
    restart(servers)
    dc.wait_until_serving(servers[1])


@pytest.mark.no_sanitizer("preloads libfaketime")
def test_certificate_files_of_ones_own(agents, tmp_path):
    etc = tmp_path / "etc"
    etc.mkdir()
    for words in (["ca", "create"], ["cert", "create", "-server", "-dc=dc1"]):
        subprocess.run([BINARY, "tls", *words], cwd=tmp_path, env={**os.environ, **days_ago(400)}, check=True, capture_output=True)
    for file in tmp_path.glob("dc1-server-*"):
        shutil.move(file, etc)
    files = {"cert_file": str(etc / "dc1-server-consul-0.pem"), "key_file": str(etc / "dc1-server-consul-0-key.pem")}
    https = free_port()
    server = agents(f"-https-port={https}", config={"tls": {"https": files}})
    ask = [BINARY, "members", f"-http-addr=https://127.0.0.1:{https}", f"-ca-file={tmp_path / 'consul-agent-ca.pem'}"]
    assert "expired" in subprocess.run(ask, capture_output=True, text=True, check=False).stderr
    [renew] = blocks("Certificate files of your own")
    replace = {"/etc/troupe": etc, "-o troupe": f"-o {os.getuid()}"}
    runbook.run(renew, replace, {"CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}"}, cwd=tmp_path)
    assert subprocess.run(ask, capture_output=True, check=False).returncode == 0
