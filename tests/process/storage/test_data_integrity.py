"""Damaged files, diverged states and foreign clusters, and the recovery guide on lost disks."""

import os
import random
import re
import shutil

import pytest

from process.cluster.test_runbook_recovery import rebuild_flags
from support import runbook
from support.agent import wait_for
from support.command import command
from support.datacenter import FAST_GOSSIP
from support.ports import free_port
from support.problems import problem
from support.recovery import (
    cluster_id,
    metric,
    read_keys,
    replace_in_place,
    three_servers,
    wait_for_keys,
    wait_until_healthy,
    write_keys,
)

pytestmark = pytest.mark.safety

TELEMETRY = {"prometheus_retention_time": "1m", "disable_hostname": True}
OFTEN_SNAPSHOTS = {"raft_snapshot_threshold": 20, "raft_snapshot_interval": "100ms", "raft_trailing_logs": 5}
SEED = int(os.environ.get("DAMAGE_SEED", "1"))


def follow(heading, server, cwd):
    text = runbook.blocks("reference/recovery.md", heading)[0]
    return runbook.run(text, {"/var/lib/troupe": server.data_dir}, {"CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}"}, cwd)


# -- damage while a server is stopped ---------------------------------------------------------------


def flip_bits(file, chance):
    """In stored values if it has any, since a flip in free space would test nothing."""
    content = bytearray(file.read_bytes())
    values = [at + 1 for at in range(len(content)) if content.startswith(b"<value of", at)]
    used = [at for at, byte in enumerate(content) if byte]
    for at in chance.sample(values, (len(values) + 1) // 2) or [chance.choice(used)]:
        content[at] ^= 1 << chance.randrange(7)
    file.write_bytes(content)


def zero_a_page(file, chance):
    content = bytearray(file.read_bytes())
    page = chance.choice([at for at, byte in enumerate(content) if byte]) // 4096 * 4096
    content[page : page + 4096] = bytes(len(content[page : page + 4096]))
    file.write_bytes(content)


def cut_short(file, chance):
    content = file.read_bytes().rstrip(b"\0")
    file.write_bytes(content[: chance.randrange(1, len(content))])


def remove(file, _):
    file.unlink()


def test_no_damaged_file_of_one_server_serves_a_wrong_value_or_loses_a_write(agents):
    chance = random.Random(SEED)
    three = three_servers(agents, **OFTEN_SNAPSHOTS)
    keys = write_keys(three.client, range(50))
    kinds = ["state/data.mdb", "log/*.segment", "log/data.mdb", "snapshots/*.snapshot", "state.trusted", "cluster-id"]
    cases = [(kind, how) for kind in kinds for how in (flip_bits, chance.choice([zero_a_page, cut_short, remove]))]
    for number, (kind, damage) in enumerate(cases):
        name = chance.choice(sorted(three.servers))
        server = three.servers[name]
        keys |= write_keys(three.client, (f"{number}-{n}" for n in range(5)))
        wait_for_keys(server, keys)
        wait_for(lambda server=server, kind=kind: list(server.data_dir.glob(kind)), what=kind)
        crashes = kind != "state/data.mdb" and chance.random() < 0.5  # a crashed server's state is never used
        print(f"seed {SEED}: {damage.__name__} {kind} on {name}, after a {'crash' if crashes else 'stop'}")
        server.kill() if crashes else server.stop()
        for file in server.data_dir.glob(kind):
            damage(file, chance)
        server.start(wait=False)

        def serves_all(server=server, expected=keys):
            assert server.process.poll() is None, server.log_text()[-2000:]
            stale, consistent = read_keys(server, "stale"), read_keys(server)
            assert (stale or {}).items() <= expected.items()
            assert consistent in (None, expected)
            return stale == expected

        wait_for(serves_all, seconds=40, what="the repair")
    wait_until_healthy(three.client)
    for server in three.servers.values():
        wait_for_keys(server, keys)
    assert len({cluster_id(server) for server in three.servers.values()}) == 1


def test_a_server_with_a_damaged_log_does_not_elect_one_that_lacks_a_write(agents):
    three = three_servers(agents)
    behind, damaged, intact = three.servers.values()
    behind.kill()
    keys = write_keys(three.client, range(10))
    damaged.kill()
    intact.kill()
    replace_in_place(damaged.data_dir / "log/000000000001.segment", b"<value of 3>", b"<value of 8>")
    inspected = command(damaged, "data-dir", "inspect", str(damaged.data_dir)).stderr
    assert "The damaged part is not used" in inspected and "kept in" not in inspected
    for server in (behind, damaged):
        server.start(wait=False)
    wait_for(lambda: "The damaged part is not used" in damaged.log_text(), what="the log to be set aside")
    wait_for(lambda: f"kept in {damaged.data_dir}/damaged/1" in damaged.log_text())
    wait_for(lambda: behind.get("/v1/agent/self").status == 200)
    assert behind.put("/v1/kv/data/new", "x").status == 500  # held for many election timeouts
    intact.start()
    for server in three.servers.values():
        wait_for_keys(server, keys)


def test_the_only_server_is_salvaged_and_restored(agents, tmp_path):
    server = agents()
    keys = write_keys(server, range(10))
    write_keys(server, ["lost", "later"])
    server.kill()
    replace_in_place(server.data_dir / "log/000000000001.segment", b"<value of lost>", b"<VALUE of lost>")
    server.start(wait=False)
    assert server.process.wait(20) == 1 and "data-dir export -salvage" in server.log_text()
    assert command(server, "data-dir", "export", str(server.data_dir), str(tmp_path / "whole.snap")).returncode == 1
    assert "later writes may be lost" in follow("Salvage a damaged server", server, tmp_path)
    shutil.rmtree(server.data_dir)
    server.command += rebuild_flags(tmp_path)
    server.start()
    assert read_keys(server) == keys


# -- damage while it runs -----------------------------------------------------------------------------


def fill_every_kind_of_table(agent):
    meta = {f"key{n}": "value" for n in range(12)}
    for n in range(6):
        service = {"Service": "web", "ID": f"web{n}", "Tags": [f"t{n}"], "Meta": meta}
        check = {"CheckID": f"c{n}", "Name": "c", "ServiceID": f"web{n}", "Definition": {"Header": {key: ["v"] for key in meta}}}
        registration = {"Node": f"x{n % 2}", "Address": "10.1.1.1", "NodeMeta": meta, "Service": service, "Check": check}
        assert agent.put("/v1/catalog/register", registration).status == 200
    session = agent.put("/v1/session/create", {"Node": "x0", "NodeChecks": []}).json()["ID"]
    assert agent.put(f"/v1/kv/lock?acquire={session}&ttl=1h", "x").text == "true"
    assert agent.request("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web", "NodeMeta": meta}}).status == 200
    resolver = {"Kind": "service-resolver", "Name": "web", "Meta": meta, "Subsets": {key: {"OnlyPassing": True} for key in meta}}
    assert agent.put("/v1/config", resolver).status == 200


def test_a_diverged_follower_and_then_a_diverged_leader_repair_themselves(agents):
    three = three_servers(agents, state_check_interval="1s", telemetry=TELEMETRY)
    fill_every_kind_of_table(three.client)
    keys = write_keys(three.client, range(10))
    leader = three.servers[wait_for(three.leader)]
    compared = metric(leader, "raft.state_check.compared")
    wait_for(lambda: metric(leader, "raft.state_check.compared") >= compared + 2, seconds=40, every=0.2, what="comparisons")
    assert metric(leader, "raft.state_check.diverged") == 0

    for choose in (three.follower, three.leader):
        name = wait_for(choose)
        server = three.servers[name]
        repairs = metric(server, "storage.damaged_copies")
        replace_in_place(server.data_dir / "state/data.mdb", b"<value of 3>", b"<VALUE of 3>")
        wait_for(lambda s=server, n=repairs: metric(s, "storage.damaged_copies") == n + 1, seconds=40, every=0.1, what="a repair")
        wait_for_keys(server, keys)
        assert server.process.poll() is None
        assert b"<VALUE of 3>" in (server.data_dir / f"damaged/{int(repairs) + 1}/state/data.mdb").read_bytes()
        wait_until_healthy(three.client)
        newest = three.client.get("/v1/timeline?kind=server&limit=1").json()[0]
        assert (newest["Node"], newest["Now"]) == (name, "diverged")
        problem(three.client, "damaged_data")
        wait_for(lambda: any("agent: state_diverged: " in each.log_text() for each in three.servers.values()), what="the condition")
    assert sum(metric(server, "storage.damaged_copies") for server in three.servers.values()) == 2


# -- another cluster's history ------------------------------------------------------------------------


def test_a_bootstrap_server_bootstraps_once_and_is_rejected_after_a_wipe(agents):
    ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port()}

    def start(n, *flags):
        port = free_port()
        config = {
            "ports": {**ports, "http": port},
            "node_id": f"0000000{n}-0000-0000-0000-000000000000",
            "autopilot": {"cleanup_dead_servers": False},
            "gossip_lan": FAST_GOSSIP,
            "retry_join": [f"127.0.0.{i}:{ports['serf_lan']}" for i in (1, 2, 3)],
            "retry_interval": "1s",
            "telemetry": TELEMETRY,
        }
        return agents(f"-node=s{n}", f"-bind=127.0.0.{n}", "-server", *flags, config=config, server=False, port=port)

    first, second, third = start(1, "-bootstrap-expect=1"), start(2), start(3)
    wait_until_healthy(second)
    keys = write_keys(second, range(10))
    identity = cluster_id(second)

    first.kill()
    for part in ("log", "state", "snapshots"):
        shutil.rmtree(first.data_dir / part)
    first.start(wait=False)
    wait_for_keys(first, keys)
    assert cluster_id(first) == identity

    first.kill()
    shutil.rmtree(first.data_dir)
    first.start()
    foreign = write_keys(first, ["foreign"])
    wait_for(lambda: "it belongs to cluster " + identity in first.log_text(), seconds=30, what="a rejection")
    assert metric(first, "raft.cluster.rejected") > 0
    problem(second, "cluster_conflict", Severity="critical")
    wait_for(lambda: "agent: raft_rejected: " in first.log_text(), seconds=30, what="the condition")
    wait_for(lambda: second.get("/v1/operator/autopilot/health").status == 429, seconds=30, what="an unhealthy cluster")
    shown = [re.search(r"cluster_id = (\S+)", command(each, "info").stdout)[1] for each in (third, first)]
    assert identity in shown[0] and identity not in shown[1]
    keys |= write_keys(second, ["after"])
    assert read_keys(first, "stale") == foreign and read_keys(third) == keys

    first.kill()
    shutil.rmtree(first.data_dir)
    first.command.remove("-bootstrap-expect=1")
    first.start(wait=False)
    wait_for_keys(first, keys)
    wait_until_healthy(second)
    state = command(first, "operator", "autopilot", "state")
    assert state.returncode == 0 and "Healthy:" in state.stdout
