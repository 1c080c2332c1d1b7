"""The finalized feature level. tests/upgrade runs the old binaries against it."""

import json
import pathlib
import tarfile

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.command import command
from support.datacenter import datacenter, voters
from support.sites import site, wan_address
from support.upgrades import (
    FINALIZE,
    HISTORY_TABLES,
    STATUS,
    check_kv_apply_at_level_9,
    check_level_8_is_refused,
    check_level_8_works,
    check_level_9_is_refused,
    check_level_9_works,
    check_level_10_is_refused,
    check_level_10_works,
    current_version,
    level_8_snapshot,
    level_9_snapshot,
    level_10_snapshot,
    level_and_rollback,
    refusal,
    tables_of,
)

pytestmark = pytest.mark.safety

RELEASES = pathlib.Path(__file__).resolve().parents[2] / "data" / "releases"


def server_on(agents, archive, folder, **more):
    with tarfile.open(RELEASES / f"{archive}.tar.gz") as stored:
        stored.extractall(folder)
    return agents(data_dir=folder, **more)


@pytest.fixture
def upgraded(agents, tmp_path):
    return server_on(agents, "release_0_11_0", tmp_path / "data")


@pytest.fixture
def at_level_8(agents, tmp_path):
    return server_on(agents, "release_0_12_0", tmp_path / "data")


def joining(server):
    return f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"


def recover_alone(server):
    server.kill()
    done = command(server, "data-dir", "recover", "-alone", str(server.data_dir))
    assert done.returncode == 0, done.stderr
    server.start()


def test_only_finalizing_changes_the_level(agents, upgraded):
    old_snapshot, new_snapshot = (RELEASES / "release_0_11_0.snap").read_bytes(), level_8_snapshot(agents)
    check_level_8_is_refused(upgraded, new_snapshot)
    check_level_9_is_refused(upgraded, level_9_snapshot(agents))
    assert upgraded.get("/v1/kv/app/12?raw").text == "value 12"
    assert upgraded.put("/v1/snapshot", old_snapshot).status == 200
    recover_alone(upgraded)
    assert run(upgraded, "operator upgrade status").stdout.splitlines() == [
        "Feature level: 7 (latest: 10)",
        "Rollback:      possible",
        "Finalize:      ready",
        "",
        "Node  Type    Status  Version",
        f"n1    server  alive   {current_version()}",
    ]

    for _ in range(2):
        assert run(upgraded, "operator upgrade finalize").returncode == 0
        check_level_8_works(upgraded)
        check_level_9_works(upgraded)
    for snapshot in (new_snapshot, old_snapshot):
        assert upgraded.put("/v1/snapshot", snapshot).status == 200
    recover_alone(upgraded)
    assert level_and_rollback(upgraded) == (10, "impossible")
    check_level_8_works(upgraded)
    check_level_9_works(upgraded)


def test_kv_history_waits_for_finalizing_after_0_12_0(agents, at_level_8):
    server, with_history = at_level_8, level_9_snapshot(agents)
    check_level_8_works(server)
    check_level_9_is_refused(server, with_history)
    assert server.get("/v1/kv/by?raw").text == "0.12.0" and server.get("/v1/kv/level9/a").status == 404
    assert server.get("/v1/kv-history/tracked").json() == []
    for done in (run(server, "kv track", "app/"), run(server, "kv apply", "-prefix=app/", "-", input="new: 1")):
        assert done.returncode == 1 and "troupe operator upgrade finalize" in done.stderr, done.stderr
    recover_alone(server)
    assert run(server, "operator upgrade status").stdout.splitlines()[:3] == [
        "Feature level: 8 (latest: 10)",
        "Rollback:      possible",
        "Finalize:      ready",
    ]

    assert run(server, "operator upgrade finalize").returncode == 0
    assert level_and_rollback(server) == (10, "impossible")
    assert server.put("/v1/snapshot", with_history).status == 200
    assert [each["Prefix"] for each in server.get("/v1/kv-history/tracked").json()] == ["level9/"]
    assert server.put("/v1/snapshot", (RELEASES / "release_0_12_0.snap").read_bytes()).status == 200
    assert server.get("/v1/kv-history/tracked").json() == []
    check_level_9_works(server)


def test_quotas_wait_for_finalizing_after_0_13_0(agents, tmp_path):
    server, with_quota = server_on(agents, "release_0_13_0", tmp_path / "data"), level_10_snapshot(agents)
    check_level_9_works(server)
    check_level_10_is_refused(server, with_quota)
    assert level_and_rollback(server) == (9, "possible")
    assert server.put(FINALIZE).status == 200
    assert "kv_quotas" not in tables_of(server.get("/v1/snapshot").body)
    assert server.put("/v1/snapshot", with_quota).status == 200
    assert server.put("/v1/kv/level10/a").status == 413
    check_level_10_works(server)


def test_the_meta_key_failover_waits_for_finalizing_and_then_needs_no_new_registration(agents, tmp_path):
    server = server_on(agents, "release_0_13_0", tmp_path / "data")

    other = site(agents, "dc2")
    other.server("-retry-join-wan=" + wan_address(server))
    names = ("new", "old", "withdrawn", "flag")
    for name in names:
        row = {"Node": "remote", "Address": "10.1.0.1", "Service": {"Service": name}}
        wait_for(lambda row=row: server.put("/v1/catalog/register?dc=dc2", row).status == 200, what="a write to dc2")

    def register(name, instance, **meta):
        row = {"Node": "failing", "Address": "10.0.0.1", "Service": {"ID": instance, "Service": name, "Meta": meta}}
        assert server.put("/v1/catalog/register", row | {"Check": {"Name": instance, "ServiceID": instance}}).status == 200

    def failing_over():
        return {name for name in names if server.get(f"/v1/health/service/{name}?passing").json()}

    register("new", "new-1", failover="dc2")
    register("old", "old-1", **{"answered-elsewhere": "dc2"})
    register("withdrawn", "withdrawn-2", failover="dc2")
    register("withdrawn", "withdrawn-1")
    register("flag", "flag-1", failover="true")
    assert failing_over() == {"old"}
    assert level_and_rollback(server) == (9, "possible")
    before = server.get("/v1/snapshot").body
    assert server.put(FINALIZE).status == 200
    assert failing_over() == {"old", "new"}
    register("new", "new-1")
    assert failing_over() == {"old"}
    assert server.put("/v1/snapshot", before).status == 200
    assert failing_over() == {"old", "new"}


def test_kv_apply_works_before_finalizing_after_0_13_0(agents, tmp_path):
    server, newer = server_on(agents, "release_0_13_0", tmp_path / "data"), agents()
    check_kv_apply_at_level_9(server)
    for value in "12":
        assert newer.put("/v1/kv-history/tracked?prefix=a/").status == newer.put("/v1/kv/a/a", value).status == 200
    assert run(newer, "kv purge", "-key=a/a").returncode == 0
    refusal(server, "/v1/snapshot", "upgrade_not_finalized", newer.get("/v1/snapshot").body)
    assert level_and_rollback(server) == (9, "possible")


def test_a_snapshot_has_the_tables_of_0_12_0_until_a_prefix_is_tracked(agents, at_level_8):
    """0.12.0 refuses a snapshot that lists a table which it does not know, even an empty one."""

    def saved_tables():
        return tables_of(at_level_8.get("/v1/snapshot").body)

    old_tables = tables_of((RELEASES / "release_0_12_0.snap").read_bytes())
    assert HISTORY_TABLES.isdisjoint(old_tables)
    check_level_9_is_refused(at_level_8, level_9_snapshot(agents))
    assert saved_tables() == old_tables
    assert at_level_8.put(FINALIZE).status == 200
    assert saved_tables() == old_tables
    check_level_9_works(at_level_8)
    assert set(saved_tables()) == {*old_tables, *HISTORY_TABLES}
    assert run(at_level_8, "kv untrack", "level9/").returncode == 0
    assert saved_tables() == old_tables


def test_a_snapshot_of_level_9_without_history_is_restored_before_finalizing(agents, at_level_8):
    assert at_level_8.put("/v1/snapshot", level_8_snapshot(agents)).status == 200
    assert level_and_rollback(at_level_8) == (8, "possible")


def test_a_server_that_is_down_blocks_finalizing(agents, upgraded):
    assert run(upgraded, "operator autopilot set-config", "-cleanup-dead-servers=false").returncode == 0
    replica = agents("-node=n2", "-server", "-read-replica", joining(upgraded), server=False)
    replica.kill()
    assert "n2 did not respond" in refusal(upgraded, FINALIZE, "servers_not_upgraded")
    status = json.loads(run(upgraded, "operator upgrade status", "-format=json").stdout)
    assert status["Agents"][1] == {"Node": "n2", "Type": "server", "Status": "unreachable", "Version": None}
    assert status["Rollback"] == "possible"

    replica.start()
    wait_for(lambda: replica.put(FINALIZE).status == 200, what="finalizing through a follower")
    check_level_8_works(replica)
    check_level_9_works(replica)


def test_a_new_cluster_keeps_its_level_while_a_server_is_down_and_after_its_removal(agents):
    three = datacenter(agents, {"cleanup_dead_servers": False}, performance={"raft_multiplier": 1})
    check_level_8_works(three.client)
    check_level_9_works(three.client)
    lost = wait_for(three.leader)
    three.servers[lost].kill()
    wait_for(lambda: three.client.put("/v1/kv/a", "1").status == 200, what="a new leader")
    check_level_8_works(three.client)
    check_level_9_works(three.client)
    assert three.client.put(FINALIZE).status == 200
    wait_for(lambda: three.client.put(f"/v1/agent/force-leave/{lost}") and lost not in voters(three.client), every=0.2)
    check_level_8_works(three.client)
    check_level_9_works(three.client)


def test_clients_are_listed_with_node_read(agents):
    server = agents(config=DENY)
    client = agents("-node=c1", joining(server), server=False, config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    assert ask(client, "GET", STATUS, ROOT).json()["Agents"][1] == {
        "Node": "c1",
        "Type": "client",
        "Status": "alive",
        "Version": current_version(),
    }
    done = run(client, "operator upgrade status", token=token_for(server, 'operator = "read"')["SecretID"])
    assert "n1" in done.stdout and "c1" not in done.stdout and "lacks node:read" in done.stderr
