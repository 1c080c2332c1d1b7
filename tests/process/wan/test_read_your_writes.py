"""A write through a secondary datacenter is visible there when it returns, and never waits for a replica that cannot get it."""

import random
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.access import DENY, ROOT, ask, made, run
from support.agent import wait_for
from support.config_entries import call, read, write_entry
from support.faulty_calls import FaultyCalls, series
from support.replication import METRICS, rebuild, wait_for_state
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

WAIT_LIMIT = 3  # seconds
KINDS = ["acl", "config-entries"]


@pytest.fixture
def primary(agents):
    server = site(agents, "dc1").server(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return server


def secondary_of(agents, primary, servers=1, **more):
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": {"replication": ROOT}}
    config = {"primary_datacenter": "dc1", "retry_join_wan": [wan_address(primary)], "acl": acl, **METRICS}
    dc2 = site(agents, "dc2")
    for _ in range(servers):
        dc2.server(expect=servers, wait=servers == 1, config=config, **more)
    for each in dc2.servers:
        wait_for(each.has_leader, seconds=30, what="a leader")
        wait_for(lambda each=each: ask(each, "GET", "/v1/catalog/nodes?dc=dc1", ROOT).status == 200, seconds=30, what="the primary")
    wait_for_state(dc2.servers[0], "ok", KINDS)
    return dc2


def leader_and_follower(servers):
    leader = servers[0].get("/v1/status/leader").json()
    return sorted(servers, key=lambda each: not leader.endswith(f":{each.ports['server']}"))


def expired_waits(server):
    metrics = call(server, "GET", "agent/metrics?format=prometheus").text
    return series(metrics, "limit_reached")["replica_wait_max"]


def acl_life(agent, kind, name):
    row = made(agent, kind, Name=name, Description="created")
    path = f"acl/{kind}/{row.get('ID') or row['AccessorID']}"

    def listed():  # a token that is read by its ID may come from the primary
        rows = read(agent, "acl/" + {"policy": "policies", "role": "roles", "token": "tokens"}[kind])
        return [each["Description"] for each in rows if each.get("Name") == name]

    assert listed() == ["created"]
    call(agent, "PUT", path, {"Name": name, "Description": "updated"})
    assert listed() == ["updated"]
    call(agent, "DELETE", path)
    assert listed() == []


def entry_life(agent, name):
    for protocol in ("http", "grpc", "grpc"):
        write_entry(agent, "service-defaults", name, Protocol=protocol)
        assert read(agent, f"config/service-defaults/{name}")["Protocol"] == protocol
    for _ in range(2):
        call(agent, "DELETE", f"config/service-defaults/{name}")
        assert ask(agent, "GET", f"/v1/config/service-defaults/{name}", ROOT).status == 404


def intention_life(agent, name):
    path = f"connect/intentions/exact?source=web&destination={name}"
    for action in ("allow", "deny"):
        call(agent, "PUT", path, {"Action": action})
        assert read(agent, path)["Action"] == action
    call(agent, "DELETE", path)
    assert ask(agent, "GET", f"/v1/{path}", ROOT).status == 404


def life(agent, kind, name):
    if kind in ("policy", "role", "token"):
        acl_life(agent, kind, name)
    else:
        (entry_life if kind == "entry" else intention_life)(agent, name)


OBJECTS = ["policy", "role", "token", "entry", "intention"]


def test_concurrent_writers_read_their_writes_at_the_leader_a_follower_and_a_client(agents, primary):
    dc2 = secondary_of(agents, primary, servers=2)
    client = dc2.client()
    wait_for(lambda: ask(client, "GET", "/v1/acl/policies", ROOT).status == 200, seconds=30, what="the client")

    def writer(seed):
        draw, agent = random.Random(seed), [*dc2.servers, client][seed % 3]
        for number, kind in enumerate(draw.sample(OBJECTS * 3, 15)):
            life(agent, kind, f"seed-{seed}-{number}")

    writer(0)  # alone, it finds the replicators idle
    with ThreadPoolExecutor(6) as pool:
        list(pool.map(writer, range(1, 7)))
    assert [expired_waits(each) for each in dc2.servers] == [0, 0]


def test_a_write_that_repeats_one_at_the_primary_is_visible_too(agents, primary):
    (secondary,) = secondary_of(agents, primary).servers
    for number in range(20):
        for each in (primary, secondary):
            write_entry(each, "service-defaults", f"s{number}")
        assert read(secondary, f"config/service-defaults/s{number}")


def test_writes_stay_visible_when_the_primary_is_restored(agents, primary, tmp_path):
    (secondary,) = secondary_of(agents, primary).servers
    assert run(primary, "snapshot save", tmp_path / "early.snap").returncode == 0
    for number in range(20):
        made(secondary, "policy", Name=f"lost-{number}")
        write_entry(secondary, "service-defaults", f"lost-{number}")
    assert run(primary, "snapshot restore", tmp_path / "early.snap").returncode == 0
    for kind in OBJECTS:
        life(secondary, kind, "restored")
    assert read(secondary, "config/service-defaults") == [] and expired_waits(secondary) == 0


def test_the_first_write_after_an_outage_of_the_primary_is_visible(agents, primary):
    (secondary,) = secondary_of(agents, primary).servers
    for name in ("first", "second", "third"):
        primary.kill()
        wait_for_state(secondary, "failing", KINDS)
        primary.start()
        entry = {"Kind": "service-defaults", "Name": name}
        wait_for(lambda entry=entry: ask(secondary, "PUT", "/v1/config", ROOT, entry).status == 200, seconds=60, what="a write")
        assert read(secondary, f"config/service-defaults/{name}")


def assert_writes_do_not_wait(secondary, name):
    began = time.monotonic()
    for number in range(3):
        made(secondary, "policy", Name=f"{name}-{number}")
        write_entry(secondary, "service-defaults", f"{name}-{number}")
    assert time.monotonic() - began < WAIT_LIMIT


def test_writes_do_not_wait_while_replication_is_denied_or_stopped(agents, primary):
    (secondary,) = secondary_of(agents, primary).servers
    call(secondary, "PUT", "agent/token/replication", {"Token": ""})
    assert_writes_do_not_wait(secondary, "first-denial")
    wait_for_state(secondary, "failing", KINDS)
    assert_writes_do_not_wait(secondary, "denied")

    call(secondary, "PUT", "agent/token/replication", {"Token": ROOT})
    rebuild(primary)
    wait_for(lambda: run(primary, "join", "-wan", wan_address(secondary)).returncode == 0, what="the join")
    wait_for_state(secondary, "stopped", KINDS)
    assert_writes_do_not_wait(secondary, "stopped")
    assert expired_waits(secondary) == 0


def test_writes_do_not_wait_without_a_leader(agents, primary):
    leader, follower = leader_and_follower(secondary_of(agents, primary, servers=2).servers)
    leader.kill()
    wait_for(lambda: not follower.has_leader(), seconds=30, what="the loss of the leader")
    assert_writes_do_not_wait(follower, "leaderless")


def test_a_hung_leader_does_not_fail_a_write(agents, primary):
    leader, follower = leader_and_follower(secondary_of(agents, primary, servers=2).servers)
    leader.pause()
    began = time.monotonic()
    made(follower, "policy", Name="unreplicated")
    assert time.monotonic() - began < 2 * WAIT_LIMIT
    leader.process.send_signal(signal.SIGCONT)


@pytest.mark.no_sanitizer("uses LD_PRELOAD")
def test_a_stalled_replicator_delays_only_the_first_write(agents, primary, tmp_path):
    faults = FaultyCalls(tmp_path)
    (secondary,) = secondary_of(agents, primary, environment=faults.environment).servers
    with faults(f"hang call=sync {secondary.data_dir}/log/"):
        made(secondary, "policy", Name="first")
        write_entry(secondary, "service-defaults", "first")
        assert expired_waits(secondary) == 2
        assert_writes_do_not_wait(secondary, "stalled")
        assert ask(secondary, "PUT", "/v1/acl/policy", ROOT, {"Name": "first"}).status == 500
        assert expired_waits(secondary) == 2
    wait_for(lambda: "stalled-2" in str(read(secondary, "acl/policies")), what="the ACL replica")
    wait_for(lambda: "stalled-2" in str(read(secondary, "config/service-defaults")), what="the replica of the entries")
    for kind in OBJECTS:
        life(secondary, kind, "recovered")
