"""A Raft log that has lost its end, or is damaged where the state has applied it."""

import shutil

import pytest

from support import runbook
from support.agent import wait_for
from support.datacenter import FAST_GOSSIP
from support.ports import free_port
from support.recovery import read_keys, replace_in_place, three_servers, wait_for_keys, wait_until_healthy, write_keys

pytestmark = pytest.mark.safety

HOLD = {"raft_multiplier": 2, "rpc_hold_timeout": "2s"}  # several election timeouts


def newest_segment(server):
    return max(server.data_dir.glob("log/*.segment"))


def truncate_from(server, value):
    file = newest_segment(server)
    content = file.read_bytes()
    file.write_bytes(content[: content.index(value)])


def zero_last_block(server):
    file = newest_segment(server)
    content = file.read_bytes()
    kept = content.rindex(b"<value of") // 4096 * 4096
    file.write_bytes(content[:kept].ljust(len(content), b"\0"))


def assert_no_leader_is_elected(*servers):
    for server in servers:
        server.start(wait=False)
        wait_for(lambda server=server: server.get("/v1/agent/self").status == 200)
    assert servers[0].put("/v1/kv/data/new", "x").status == 500


def test_damage_to_logs_erases_no_write_and_spares_verified_states(agents):
    three = three_servers(agents, performance=HOLD)
    behind, damaged, intact = servers = three.servers.values()
    behind.kill()
    keys = write_keys(intact, range(50))
    damaged.kill()
    intact.kill()
    zero_last_block(damaged)
    assert_no_leader_is_elected(behind, damaged)
    intact.start()
    keys |= write_keys(intact, ["early", "middle", "late"])
    for server in servers:
        wait_for_keys(server, keys)

    for server in servers:
        server.stop()
    for server, value in zip(servers, (b"of early", b"of middle", b"of late"), strict=True):
        replace_in_place(newest_segment(server), value, value.upper())
        server.start(wait=False)
    keys |= write_keys(intact, ["repaired"])
    for server in servers:
        server.kill()
    for server in servers:
        server.start(wait=False)
    for server in servers:
        wait_for_keys(server, keys)
        assert server.log_text().count("nothing is lost") == 1


def test_a_log_that_ends_before_the_others_joined_does_not_lead_alone(agents):
    ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port()}

    def start(n, flag):
        port = free_port()
        config = {"ports": {**ports, "http": port}, "gossip_lan": FAST_GOSSIP, "performance": HOLD}
        config["autopilot"] = {"server_stabilization_time": "0s"}
        return agents(f"-node=s{n}", f"-bind=127.0.0.{n}", "-server", flag, config=config, server=False, port=port)

    first = start(1, "-bootstrap")
    write_keys(first, ["alone"])
    others = [start(n, f"-retry-join=127.0.0.1:{ports['serf_lan']}") for n in (2, 3)]
    wait_until_healthy(first)
    for server in (first, *others):
        server.kill()
    truncate_from(first, b"<value of alone>")
    assert_no_leader_is_elected(first)


@pytest.mark.parametrize("damage", ["zeroed", "truncated", "emptied", "removed"])
def test_the_only_voter_refuses_to_start_until_the_loss_is_accepted(agents, tmp_path, damage):
    server = agents()
    kept = write_keys(server, ["kept"])
    for _ in range(35 if damage in ("emptied", "removed") else 1):  # 35 fill a segment
        assert server.put("/v1/kv/large", "x" * 500_000).text == "true"
    write_keys(server, ["lost"])
    server.kill()
    {
        "zeroed": lambda: zero_last_block(server),
        "truncated": lambda: truncate_from(server, b"<value of lost>"),
        "emptied": lambda: newest_segment(server).write_bytes(b""),
        "removed": lambda: newest_segment(server).unlink(),
    }[damage]()
    for _ in range(2):
        server.start(wait=False)
        assert server.process.wait(20) == 1
    assert f"troupe data-dir recover -force {server.data_dir}" in server.log_text()
    show, accept = runbook.blocks("recovery.md", "The only server")
    assert "(dropped log entries: at least " in runbook.run(show, {"/var/lib/troupe": server.data_dir})
    runbook.run(accept, {"/var/lib/troupe": server.data_dir})
    server.start()
    kept |= write_keys(server, ["after"])
    server.kill()
    server.start()
    assert read_keys(server) == read_keys(server, "stale") == kept


def test_the_only_voter_without_a_log_refuses_to_start_and_its_state_is_salvaged(agents, tmp_path):
    server = agents()
    keys = write_keys(server, range(3))
    server.stop()
    shutil.rmtree(server.data_dir / "log")
    server.start(wait=False)
    assert server.process.wait(20) == 1 and "data-dir export -salvage" in server.log_text()
    runbook.run(runbook.blocks("reference/recovery.md", "Salvage a damaged server")[0], {"/var/lib/troupe": server.data_dir}, {}, tmp_path)
    assert read_keys(agents(f"-bootstrap-snapshot={tmp_path / 'backup.snap'}")) == keys
