"""One server on a small volume. test_space_guards_by_seed.py has clusters."""

import concurrent.futures
import contextlib
import os

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.problems import all_clear, exactly, list_when, problem
from support.volumes import MIB, disk_use, fill, needs_root, reason, set_operations, volume_use, volumes, writes_resume  # noqa: F401

pytestmark = [pytest.mark.safety, needs_root]

SECONDS = 60


@pytest.fixture
def server(agents, volumes):  # noqa: F811
    return agents(data_dir=volumes(64))


def fill_with_another_file(server, left):
    with (server.data_dir.parent / "other").open("ab", buffering=0) as file:
        with contextlib.suppress(OSError):
            while True:
                file.write(bytes(MIB))
        file.truncate(file.tell() - left)


def test_overwrites_of_one_key_are_never_refused(server):
    value, most = os.urandom(400_000), 0
    for n in range(500):
        assert server.put("/v1/kv/state", value + str(n).encode()).text == "true"
        most = max(most, volume_use(server.data_dir))
    assert most < 32 * MIB
    all_clear(server)


def test_many_large_writers_are_shed_before_they_take_the_room_of_a_snapshot(server):
    def write(writer):
        value = os.urandom(500_000)
        return {server.put(f"/v1/kv/{writer}/{n}", value).status for n in range(8)}

    with concurrent.futures.ThreadPoolExecutor(64) as pool:
        assert set().union(*pool.map(write, range(64))) - {503} == {200, 500}
    key = server.get("/v1/kv/?keys").json()[0]
    for _ in range(150):
        assert server.put(f"/v1/kv/{key}", os.urandom(500_000)).text == "true"
    assert "failed to take a snapshot" not in server.log_text()


def test_a_full_state_takes_all_but_growth_and_shrinks_after_a_delete(server):
    check = {"Node": "ext", "Address": "127.0.0.9", "Check": {"Name": "up", "Status": "passing"}}
    assert server.put("/v1/catalog/register", check).status == 200
    count, refusal = fill(server, "junk/", 100_000)
    assert (refusal.status, reason(refusal)) == (500, "disk_full") and "delete data" in refusal.text
    volume = os.statvfs(server.data_dir)
    assert count * 100_000 > volume.f_blocks * volume.f_frsize * 15 / 64
    problem(server, "state_size", Severity="critical")  # the list may still have the warning from before the limit

    session = server.put("/v1/session/create", {"TTL": "1h"}).json()["ID"]
    assert server.put(f"/v1/kv/junk/0?acquire={session}", "x" * 100_000).text == "true"
    assert server.put("/v1/catalog/register", check | {"Check": {"Name": "up", "Status": "critical"}}).status == 200
    assert reason(server.put("/v1/catalog/register", check | {"Node": "new"})) == "disk_full"
    assert server.put("/v1/catalog/deregister", {"Node": "ext"}).status == 200
    assert server.get("/v1/snapshot").status == 200
    server.kill()
    server.start()
    assert reason(server.put("/v1/kv/new", "x" * 100_000)) == "disk_full"

    assert server.request("DELETE", "/v1/kv/junk/?recurse").text == "true"
    assert server.put("/v1/kv/new", "x" * 100_000).text == "true"
    wait_for(lambda: disk_use(server.data_dir / "state") < 3 * MIB and disk_use(server.data_dir) < 12 * MIB, SECONDS)
    all_clear(server)
    server.stop()
    server.start()
    assert (server.data_dir / "state/data.mdb").stat().st_size < MIB
    assert server.get("/v1/kv/?keys").json() == ["new"] and not (server.data_dir / "damaged").exists()


def test_deletes_pass_when_others_fill_what_a_delete_has_freed(server):
    assert server.put("/v1/kv/a", "1").text == "true"
    for n in range(100):
        assert server.put(f"/v1/kv/junk/{n}", os.urandom(100_000)).text == "true"
    assert server.request("DELETE", "/v1/kv/junk/?recurse").text == "true"
    wait_for(lambda: disk_use(server.data_dir) < 5 * MIB, SECONDS)
    fill_with_another_file(server, left=0)
    wait_for(lambda: disk_use(server.data_dir) < 2 * MIB, SECONDS, what="the release of the trailing log")
    fill_with_another_file(server, left=MIB)
    problem(server, "disk_full")
    assert "disks are full" in server.put("/v1/kv/b", "1").text
    assert server.request("DELETE", "/v1/kv/a").text == "true"


def test_health_from_outside_is_recorded_when_others_have_filled_the_volume(server):
    check = {"Node": "ext", "CheckID": "up", "Name": "up", "Status": "passing"}
    assert server.put("/v1/catalog/register", {"Node": "ext", "Address": "127.0.0.9", "Check": check}).status == 200
    fill_with_another_file(server, left=MIB)
    exactly(server, "disk_full")
    assert reason(server.put("/v1/kv/a", "1")) == "disk_full"
    assert server.put("/v1/catalog/register", {"Node": "ext", "Address": "127.0.0.9", "Check": check | {"Status": "warning"}}).status == 200
    assert server.put("/v1/txn", [{"Check": {"Verb": "set", "Check": check | {"Status": "critical"}}}]).status == 200
    assert server.get("/v1/health/node/ext").json()[0]["Status"] == "critical"
    (server.data_dir.parent / "other").unlink()
    writes_resume(server)


def test_a_restore_that_does_not_fit_is_refused_and_leaves_nothing(agents, server):
    large = agents()
    for n in range(100):
        assert large.put(f"/v1/kv/large/{n}", os.urandom(400_000)).status == 200
    assert server.put("/v1/kv/kept", "1").status == 200
    refusal = server.put("/v1/snapshot", large.get("/v1/snapshot").body)
    assert reason(refusal) == "disk_full" and "room for this restore" in refusal.text
    writes_resume(server)
    wait_for(lambda: disk_use(server.data_dir) < 16 * MIB, SECONDS)
    assert server.get("/v1/kv/?keys").json() == ["after", "kept"]


def test_the_status_names_the_prefixes_that_the_caller_may_read(agents, volumes):  # noqa: F811
    server = agents(data_dir=volumes(64), config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)

    def write(prefix, count):
        for n in range(count):
            assert ask(server, "PUT", "/v1/txn", ROOT, set_operations({f"{prefix}{n}": bytes(100_000)})).status == 200

    def detail(token):
        found = list_when(server, lambda found: any("New" in each.get("Detail", "") for each in found["Problems"]), token=token)
        [each] = [each for each in found["Problems"] if each["Kind"] == "state_size"]
        assert each["Severity"] == "warning"
        return each["Detail"]

    write("apps/old/", 100)
    server.stop()
    server.start()
    wait_for(lambda: ask(server, "GET", "/v1/status/problems", ROOT).status == 200)
    write("secret/", 10)
    write("apps/new/", 25)
    wanted = (
        "Largest: apps/old/ 9.5 MiB, apps/new/ 2.4 MiB, secret/ 976.6 KiB. New in the last 10 min: apps/new/ 2.4 MiB, secret/ 976.6 KiB"
    )
    wait_for(lambda: detail(ROOT) == wanted, SECONDS, what=detail(ROOT))
    everything = 'operator = "read" mesh = "read" peering = "read" node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
    some = token_for(server, everything + ' key_prefix "apps/" { policy = "read" } key_prefix "apps/old/" { policy = "deny" }')
    assert detail(some["SecretID"]) == "Largest: apps/new/ 2.4 MiB. New in the last 10 min: apps/new/ 2.4 MiB"
