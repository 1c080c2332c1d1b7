"""The recovery guide needs seven commands and no change of a file by hand; `data-dir recover` does the offline steps."""

import os
import pathlib
import re
import shutil
import tempfile

import pytest

from process.cluster.test_quorum_loss import files_of, follow
from support import runbook
from support.agent import wait_for
from support.command import command
from support.problems import problem
from support.recovery import cluster_id, read_keys, replace_in_place, three_servers, wait_for_keys, wait_until_healthy, write_keys
from support.replication import rebuild
from support.sealed import run, sealed_datacenter
from support.sites import site

pytestmark = pytest.mark.safety

GUIDE = "recovery.md"
COMMANDS = {"status", "data-dir recover", "agent", "operator cluster accept", "secure token", "secure join", "secure federate"}


def recover(server, *flags):
    return run("data-dir", "recover", *flags, str(server.data_dir))


def rebuild_flags(folder):
    start = runbook.blocks(GUIDE, "Every server")[1]
    return start.replace("backup.snap", str(folder / "backup.snap")).split()[3:]


def test_the_guide_is_short_and_needs_seven_commands_and_no_file_change():
    text = (runbook.PAGES / GUIDE).read_text()
    assert len(text.splitlines()) <= 172 and len(text.split()) <= 1224 and "```" not in text
    typed = re.findall(r"^ {4,}(\S.*)", text, re.M)
    assert [line for line in typed if not re.fullmatch(r"(troupe|systemctl) [\w ./=:-]+", line)] == []
    # A bare `troupe secure` says how a datacenter was set up.
    typed += [each for each in re.findall(r"`(troupe [^`]*)`", text) if each != "troupe secure"]
    assert {re.match(r"troupe((?: [a-z][a-z-]*)+)", line)[1].strip() for line in typed if line.startswith("troupe")} == COMMANDS
    files = re.findall(r"`([^` ]*(?:/|\.[a-z]|-state|-check|-id)[^` ]*)`", text)
    assert set(files) <= {"damaged/", "peers.json"}, "the first is where data goes, and the second is left to the reference"


def test_a_recovery_counts_the_entries_that_it_drops_and_asks_first(agents):
    server = agents()
    keys = write_keys(server, range(3))
    write_keys(server, ["lost", "later", "last"])
    first_lost = server.get("/v1/kv/data/lost").json()[0]["ModifyIndex"]
    last_lost = server.get("/v1/kv/data/last").json()[0]["ModifyIndex"]
    server.kill()
    kept = int(re.search(r"Last index: +(\d+)", recover(server, "-dry-run").stdout)[1])
    replace_in_place(server.data_dir / "log/000000000001.segment", b"<value of lost>", b"<VALUE of lost>")
    before = files_of(server)
    for flags, code in (([], 1), (["-dry-run"], 0), (["-dry-run", "-force"], 0), (["-dry-run", "-alone"], 0)):
        done = recover(server, *flags)
        intact = int(re.search(r"Last index: +(\d+)", done.stdout)[1])
        assert done.returncode == code and intact < first_lost and last_lost <= kept
        assert f"dropped log entries: at least {kept - intact})" in done.stderr and ("add -force" in done.stderr) == bool(code)
        assert re.search(r"Last write: +20\d\d-", done.stdout) and files_of(server) == before
    assert recover(server, "-alone").returncode == 0
    server.start()
    assert read_keys(server) == keys


def test_wrong_options_change_nothing(agents, tmp_path):
    server = agents()
    write_keys(server, ["a"])
    for flag in ("-force", "-reset", "-keep-copy", "-serve-outdated", "-rebuild-state"):
        assert "stop the server first" in recover(server, flag).stderr
    server.stop()
    before, junk = files_of(server), tmp_path / "junk.pem"
    junk.write_text("junk")
    for flags, cause in [
        (["-alone", "-reset"], "only one"),
        (["-alone", f"-peers={junk}"], "only one"),
        (["-dry-run", "-rebuild-state"], "-dry-run applies only"),
        (["-peers="], "requires a value"),
        (["-acl-bootstrap-reset="], "requires a value"),
        (["-acl-bootstrap-reset=x"], "the reset index"),
        ([f"-new-ca={junk}"], "require each other"),
        ([f"-new-ca={junk}", f"-new-ca-key={junk}"], str(junk)),
        (["-reset"], "drops all writes up to index"),
    ]:
        done = recover(server, *flags)
        assert done.returncode == 1 and cause in done.stderr, flags
    assert "drops all writes up to index" in recover(server, "-reset", "-dry-run", "-force").stdout
    assert "Nothing to do" in recover(server, "-keep-copy").stdout
    assert files_of(server) == before


def test_the_state_is_rebuilt_on_request(agents):
    server = agents()
    keys = write_keys(server, ["a"])
    server.stop()
    assert recover(server, "-rebuild-state").returncode == 0 and not (server.data_dir / "state.trusted").exists()
    server.start()
    assert read_keys(server) == keys


def can_become(user):
    ranges = [[int(each) for each in line.split()] for line in pathlib.Path("/proc/self/uid_map").read_text().splitlines()]
    return os.geteuid() == 0 and any(first <= user < first + count for first, _, count in ranges)


@pytest.mark.skipif(not can_become(4321), reason="needs root, with other users")
@pytest.mark.no_sanitizer("the leak check cannot trace a process that has changed its user")
def test_root_leaves_the_files_to_their_owner(agents):
    server = agents()
    write_keys(server, ["a"])
    server.kill()
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        data = shutil.copytree(server.data_dir, pathlib.Path(folder) / "data")
        for each in (folder, data, *data.rglob("*")):
            os.chown(each, 4321, 4322)
        for flags in ([], ["-acl-bootstrap-reset=1"], ["-reset", "-force"]):
            done = run("data-dir", "recover", *flags, str(data), TMPDIR=folder)
            assert done.returncode == 0, done.stderr
            assert {(each.stat().st_uid, each.stat().st_gid) for each in data.rglob("*")} == {(4321, 4322)}


def test_a_server_without_a_log_is_reset_and_starts_empty(agents, tmp_path):
    server = agents()
    write_keys(server, ["a"])
    server.stop()
    shutil.rmtree(server.data_dir / "log")
    assert "an unknown number of writes" in recover(server, "-reset").stderr
    follow(GUIDE, "Every server", server, tmp_path)
    server.start()
    assert read_keys(server) == {}


@pytest.mark.long
def test_one_server_is_reset_and_then_all_are_rebuilt_from_a_snapshot(agents, tmp_path):
    three = three_servers(agents)
    servers, one = three.servers.values(), three.servers["s1"]
    identity, keys = cluster_id(one), write_keys(three.client, range(5))
    wait_for_keys(one, keys)
    one.stop()
    follow(GUIDE, "One server of several", one, tmp_path)
    salvaged = command(one, "data-dir", "export", "-salvage", str(one.data_dir / "damaged/1"), str(tmp_path / "backup.snap"))
    assert salvaged.returncode == 0, salvaged.stderr
    later = keys | write_keys(three.client, ["later"])
    one.start(wait=False)
    wait_for_keys(one, later)
    wait_until_healthy(one)

    for server in servers:
        server.kill()
    for server in servers:
        follow(GUIDE, "Every server", server, tmp_path)
    one.command += rebuild_flags(tmp_path)
    for server in servers:
        server.start(wait=server is one)
    for each in (*servers, three.client):
        wait_for(lambda each=each: read_keys(each) == keys, 60, what="the snapshot's data")
    wait_until_healthy(one)
    assert cluster_id(one) != identity


def test_an_agent_follows_empty_servers_once_they_are_accepted(agents, tmp_path):
    dc1 = site(agents, "dc1")
    server = dc1.server("-node-id=00000000-0000-0000-0000-000000000001", config={"disposable_data": False})
    client = dc1.client(config={"performance": {"rpc_hold_timeout": "200ms"}})
    write_keys(client, ["old"])
    rebuild(server, f"-retry-join=127.0.0.1:{client.ports['serf_lan']}")
    keys = write_keys(server, ["new"])
    problem(client, "cluster_refused")
    follow(GUIDE, "Accept a cluster", server, tmp_path)
    wait_for(lambda: read_keys(client) == keys, 30, what="the client to follow")


def secured_with_a_snapshot(agents, folder):
    """Its gossip key is no longer the configured one, and its CA file is gone."""
    dc = sealed_datacenter(agents, folder, uses=2)
    servers, client = [dc.first, dc.join("second", "-server"), dc.join("third", "-server")], dc.join("client")
    dc.wait_for_voters(3)
    dc.wait_until_serving(client)
    [old_key] = dc.get(dc.first, "/v1/operator/keyring?local-only=true").json()[0]["PrimaryKeys"]
    new_key = dc.operator("keygen").strip()
    for method, key in (("POST", new_key), ("PUT", new_key), ("DELETE", old_key)):
        wait_for(lambda m=method, k=key: dc.first.request(m, "/v1/operator/keyring", {"Key": k}, dc.headers).status == 200, 60)
    assert dc.put(client, "/v1/kv/kept", "yes").status == 200
    dc.operator("snapshot", "save", str(folder / "backup.snap"))
    assert dc.put(client, "/v1/kv/kept", "no").status == 200
    wait_for(lambda: all((each.data_dir / "credentials/ca.pb").exists() for each in servers), 60, what="the copies of the CA")
    (folder / "first/troupe.secure.authority.hcl").unlink()
    for server in servers:
        server.kill()
    return dc, servers, client, new_key


def wait_for_the_snapshot(dc, *agents):
    for each in agents:
        wait_for(lambda each=each: dc.get(each, "/v1/kv/kept?raw").text == "yes", 90, what="the snapshot's data")


@pytest.mark.long
def test_secured_servers_count_as_a_running_quorum_until_they_are_emptied(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, uses=2)
    others = [dc.join("second", "-server"), dc.join("third", "-server")]
    dc.wait_for_voters(3)
    dc.first.kill()
    assert "a majority of its servers is running" in recover(dc.first).stderr
    for server in others:
        server.kill()
    for server in others:
        assert recover(server, "-reset", "-force").returncode == 0
        begin = len(server.log_text())
        server.start(wait=False)
        wait_for(lambda server=server, begin=begin: "agent running!" in server.log_text()[begin:], what="the start")
    done = recover(dc.first)
    assert done.returncode == 0, done.stderr


@pytest.mark.long
def test_secured_servers_are_rebuilt_without_the_first(agents, tmp_path):
    dc, (_, *others), client, _ = secured_with_a_snapshot(agents, tmp_path)
    for server in others:
        follow(GUIDE, "Every server", server, tmp_path)
    others[0].command += rebuild_flags(tmp_path)
    others[0].start()
    others[1].start(wait=False)
    wait_for_the_snapshot(dc, *others, client)
    dc.join("fourth", "-server", line=dc.new_line("-server", at=others[0]))
    dc.wait_for_voters(3, at=others[0])


@pytest.mark.long
def test_a_secured_datacenter_is_rebuilt_without_any_data_directory(agents, tmp_path):
    dc, servers, client, key = secured_with_a_snapshot(agents, tmp_path)
    for server in servers:
        shutil.rmtree(server.data_dir)
    usual = dc.first.command
    dc.first.command = [*usual, *rebuild_flags(tmp_path), f"-encrypt={key}"]
    dc.first.start()
    wait_for_the_snapshot(dc, dc.first, client)
    dc.first.stop(seconds=60)
    dc.first.command = usual
    dc.first.start()
    _, token = dc.new_line("-server")
    assert run("secure", "join", "-server", f"-config-dir={tmp_path / 'second'}", token).returncode == 0
    servers[1].start(wait=False)
    wait_for_the_snapshot(dc, servers[1], client)
