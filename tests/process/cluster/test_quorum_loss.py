"""The recovery guide on quorum loss and lost tokens, and snapshots without a leader."""

import json
import re

import pytest

from support import runbook
from support.access import ROOT
from support.agent import has_logged, wait_for
from support.command import command
from support.datacenter import voters
from support.recovery import cluster_id, read_keys, restored, three_servers, wait_for_keys, wait_until_healthy, write_keys

pytestmark = pytest.mark.safety

REFERENCE = "reference/recovery.md"


def follow(page, heading, server, cwd, block=0, more=None):
    examples = {"/var/lib/troupe": server.data_dir, "localhost:8500": f"127.0.0.1:{server.port}"}
    examples |= dict.fromkeys(("runuser -u troupe -- ", "systemctl stop troupe", "systemctl start --no-block troupe"), "")
    environment = {"CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}"}
    return runbook.run(runbook.blocks(page, heading)[block], {**examples, **(more or {})}, environment, cwd)


def files_of(server):
    return {path: path.read_bytes() for path in server.data_dir.rglob("*") if path.is_file()}


def node_id(server):
    return (server.data_dir / "node-id").read_text()


@pytest.mark.long
def test_one_crashed_survivor_is_inspected_exported_and_recovered(agents, tmp_path):
    three = three_servers(agents)
    behind, survivor, ahead = three.servers.values()
    identity = cluster_id(survivor)
    keys = write_keys(three.client, range(25))
    behind.kill()
    keys |= write_keys(three.client, range(25, 50))
    survivor.kill()
    behind.start()
    write_keys(three.client, ["only-on-the-lost-servers"])
    behind.kill()
    ahead.kill()

    (survivor.data_dir / "state.trusted").unlink()  # the commit mark
    # Also after a clean stop that came before any leader.
    for _ in range(2):
        survivor.start(wait=False)
        wait_for(lambda: survivor.get("/v1/agent/self").status == 200)
        refused = command(survivor, "snapshot", "save", "-stale", str(tmp_path / "stale.snap"))
        assert refused.returncode == 1 and "data-dir export" in refused.stderr
        wait_for(lambda: "no leader" in command(survivor, "status").stdout.lower(), 30, what="the guide's first check")
        assert "stop the server first" in command(survivor, "data-dir", "inspect", str(survivor.data_dir)).stderr
        survivor.stop()
    assert not (tmp_path / "stale.snap").exists()

    before = files_of(survivor)
    reports = [follow("recovery.md", "Choose the survivor", server, tmp_path) for server in (survivor, ahead)]
    ends = [[int(re.search(rf"Last {what}: +(\d+)", report)[1]) for what in ("term", "index")] for report in reports]
    assert ends[0] < ends[1]
    assert identity in reports[0] and "Complete:       yes" in reports[0] and node_id(ahead) in reports[0]
    assert runbook.run(f"troupe data-dir inspect {survivor.data_dir}") in reports[0]
    follow(REFERENCE, "Save its data", survivor, tmp_path)
    slip = command(survivor, "data-dir", "export", str(survivor.data_dir), str(survivor.data_dir / "cluster-id"))
    assert slip.returncode == 1 and "inside the data directory" in slip.stderr
    assert files_of(survivor) == before
    assert [path.name for path in tmp_path.iterdir()] == ["survivor.snap"]
    assert restored(agents, tmp_path / "survivor.snap") == keys

    follow("recovery.md", "Recover one server", survivor, tmp_path)
    survivor.start()
    assert re.search(r"^s2 .* leader", follow(REFERENCE, "Recover without confirmation", survivor, tmp_path, block=1), re.M)
    assert str(three.ports["server"]) in survivor.get("/v1/status/leader").text
    assert read_keys(survivor) == keys and cluster_id(survivor) == identity
    keys |= write_keys(three.client, ["after"])

    # They hold a committed write that the recovered cluster lacks.
    for server in (ahead, behind):
        server.start(wait=False)
        reason = server.data_dir / "damaged/1/reason.txt"
        assert "recovered from a quorum loss" in wait_for(reason.read_text, seconds=40, what="the old data to be set aside")
        wait_for_keys(server, keys)
    wait_until_healthy(survivor)
    assert read_keys(survivor) == keys and not (survivor.data_dir / "damaged").exists()


def test_force_leave_removes_a_lost_node_that_only_the_catalog_lists(agents):
    server = agents()
    for node, check in (("lost", "serfHealth"), ("external", "ping")):
        registration = {"Node": node, "Address": "127.0.0.9", "Check": {"CheckID": check, "Name": check, "Status": "critical"}}
        assert server.put("/v1/catalog/register", registration).status == 200
    wait_for(lambda: "troupe force-leave lost" in command(server, "status").stdout, 30)
    assert "removed from the catalog" in command(server, "force-leave", "lost").stdout
    for node in ("lost", "external"):
        assert "No node found" in command(server, "force-leave", node).stderr
    assert {each["Node"] for each in server.get("/v1/catalog/nodes").json()} == {"n1", "external"}


def test_peers_json_keeps_the_longest_log_of_two_survivors(agents, tmp_path):
    three = three_servers(agents)
    behind, ahead, lost = three.servers.values()
    keys = write_keys(three.client, range(5))
    wait_for_keys(behind, keys)
    behind.kill()
    keys |= write_keys(three.client, range(5, 50))
    ahead.kill()
    lost.kill()
    examples = {
        "11111111-1111-1111-1111-111111111111": node_id(behind),
        "22222222-2222-2222-2222-222222222222": node_id(ahead),
        "10.0.0.": "127.0.0.",
        "8300": three.ports["server"],
    }
    for server in (behind, ahead):
        follow(REFERENCE, "Recover with peers.json", server, tmp_path, more=examples)
        server.start(wait=False)
    for server in (behind, ahead):
        wait_for_keys(server, keys)
        assert not (server.data_dir / "raft/peers.json").exists()
    assert voters(ahead) == ["s1", "s2"]
    ahead.kill()
    ahead.start()
    assert write_keys(three.client, ["after"])


def test_a_stale_snapshot_of_a_running_or_cleanly_stopped_survivor_is_complete(agents, tmp_path):
    three = three_servers(agents)
    survivor, *lost = three.servers.values()
    keys = write_keys(three.client, range(20))
    wait_for_keys(survivor, keys)
    for server in lost:
        server.kill()
    for name in ("running.snap", "restarted.snap"):
        wait_for(lambda: survivor.get("/v1/agent/self").status == 200)
        saved = command(survivor, "snapshot", "save", "-stale", str(tmp_path / name))
        assert saved.returncode == 0, saved.stderr
        assert restored(agents, tmp_path / name) == keys
        survivor.stop()
        survivor.start(wait=False)


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_survivor_logs_the_outage_and_shows_no_lag(agents, role):
    three = three_servers(agents)
    survivor = three.servers[three.leader() if role == "leader" else three.follower()]
    logged = len(survivor.log_text())
    for server in three.servers.values():
        if server is not survivor:
            server.kill()
    wait_for(lambda: "[WARN]  raft: no cluster leader for" in survivor.log_text()[logged:], seconds=60, what="the warning")
    if role == "leader":
        assert has_logged(survivor, "[WARN]  raft: lost leadership")
    rows = command(survivor, "operator", "raft", "list-peers", "-stale").stdout.splitlines()[1:]
    assert [row.split()[-1] for row in rows] == ["-"] * 3


def test_with_acls_a_refused_stale_snapshot_names_the_remedy_too(agents, tmp_path):
    acl = {"enabled": True, "default_policy": "allow", "tokens": {"initial_management": ROOT}}
    three = three_servers(agents, acl=acl, performance={"rpc_hold_timeout": "1s"})
    for server in three.servers.values():
        server.kill()
    survivor = three.servers["s1"]
    (survivor.data_dir / "state.trusted").unlink()  # the commit mark
    survivor.start(wait=False)
    wait_for(lambda: survivor.get("/v1/status/peers?stale").status)
    refused = command(survivor, "snapshot", "save", "-stale", str(tmp_path / "stale.snap"), CONSUL_HTTP_TOKEN=ROOT)
    assert refused.returncode == 1 and "data-dir export" in refused.stderr


def test_a_wrong_peers_json_stops_the_start_and_changes_nothing(agents):
    server = agents()
    keys = write_keys(server, ["a"])
    server.stop()
    own = {"id": node_id(server), "address": f"127.0.0.1:{server.ports['server']}"}
    other = {"id": "22222222-2222-2222-2222-222222222222", "address": "127.0.0.2:8300"}
    file = server.data_dir / "raft/peers.json"
    for content, cause in [
        ('[\n{"id": "a"},\n]', "invalid JSON in line 3"),
        (json.dumps([other, own]).replace("}, {", ",\n"), 'line 2: "id" is already set in line 1'),
        ([], "is not listed"),
        ([other], "is not listed"),
        (["127.0.0.1:8300"], "expected an object"),
        ([own, own], "entry 2"),
        ([{**own, "nonvoter": True}], '"nonvoter" is an unknown key'),
        ([{**own, "non_voter": True}], "must be a voter"),
        ([{**own, "address": "127.0.0.1"}], "RPC port"),
        ([own, {**other, "id": "s2"}], "not a UUID"),
    ]:
        file.write_text(content if isinstance(content, str) else json.dumps(content))
        server.start(wait=False)
        assert server.process.wait(20) == 1
        last_line = server.log_text().splitlines()[-1]
        assert cause in last_line and str(file) in last_line
    file.write_text(json.dumps([own], indent=2).replace("\n", "\r\n"), encoding="utf-8-sig")
    server.start()
    assert read_keys(server) == keys


@pytest.mark.parametrize("words", [["inspect"], ["recover", "-alone"], ["recover"], ["recover", "-reset", "-force"]])
def test_a_mistyped_directory_is_named_and_not_created(agents, tmp_path, words):
    done = command(agents(), "data-dir", *words, str(tmp_path / "typo"))
    assert done.returncode == 1 and "is not a server's data directory" in done.stderr
    assert not (tmp_path / "typo").exists()


@pytest.mark.parametrize("reset_by", ["command", "file"])
def test_lost_tokens_are_replaced(agents, tmp_path, reset_by):
    server = agents(config={"acl": {"enabled": True, "default_policy": "deny"}})
    wait_for(lambda: command(server, "acl", "bootstrap").returncode == 0, what="the first token")
    page, heading = REFERENCE, "No management token is left"
    assert str(server.ports["server"]) in follow(page, heading, server, tmp_path)
    if reset_by == "file":
        index = re.search(r"reset index: (\d+)", command(server, "acl", "bootstrap").stderr)[1]
        (server.data_dir / "acl-bootstrap-reset").write_text(f"{index}\n")
        output = command(server, "acl", "bootstrap").stdout
    else:
        output = follow(page, heading, server, tmp_path, block=1)
    token = re.search(r"^SecretID: +(\S+)", output, re.M)[1]
    as_manager = {"troupe acl": f"CONSUL_HTTP_TOKEN={token} troupe acl", "web-1": "n1"}
    assert "set successfully" in follow(page, "An agent's token was deleted", server, tmp_path, more=as_manager)
    created = server.get("/v1/acl/token/self", headers={"X-Consul-Token": (tmp_path / "agent.token").read_text().strip()})
    assert created.json()["NodeIdentities"][0]["NodeName"] == "n1"
