"""Changes beside locks and in replicas, the undo of one change, and the purge of one key."""

import subprocess

import pytest

from support.access import ROOT, ask, run
from support.agent import BINARY, wait_for
from support.interrupted_job import job_proxy
from support.kv_history import apply, apply_file, changes, encoded, history_request, reason, stored, succeeded, track
from support.sites import site, wan_address

pytestmark = pytest.mark.safety


@pytest.fixture
def server(agents):
    started = agents()
    track(started, "app/")
    return started


def write(agent, **values):
    return succeeded(apply(agent, "app/", {f"app/{key}": value for key, value in values.items()}))["Index"]


def succeeds(agent, *words, **more):
    done = run(agent, *words, **more)
    assert done.returncode == 0, done.stderr
    return done


@pytest.mark.parametrize("slots", [1, 2])
def test_prune_and_rollback_leave_a_lock_or_semaphore_alone(server, slots):
    first = write(server, a="1")
    wait_for(lambda: server.put("/v1/session/create").status == 200, what="the node")
    command = [BINARY, "lock", f"-http-addr=127.0.0.1:{server.port}", f"-n={slots}", "-pass-stdin", "app/job", "echo held; cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout.readline() == b"held\n"
        locks, during = server.get("/v1/kv/app/job/?recurse").json(), write(server, a="2")
        for words, text in [
            (["kv rollback", f"-to={first}", "app/"], ""),
            (["kv apply", "-prefix=app/", "-prune", "-"], "a: 3"),
            (["kv apply", "-prefix=app/", "-"], "job: 1"),
        ]:
            assert "held by a session: app/job/.lock" in succeeds(server, *words, input=text).stderr
        assert "Give -force" in apply_file(server, "-", "-prune", input="").stderr
        assert server.get("/v1/kv/app/job/?recurse").json() == locks and len(locks) == slots
    succeeds(server, "kv rollback", f"-to={during}", "app/")
    # A lock is released before its key is deleted, so that comes back free. A semaphore's old holders must not.
    assert stored(server, "app/") == {"app/a": "2"} | ({"app/job/.lock": ""} if slots == 1 else {})


def test_an_undo_keeps_later_changes_unless_they_touch_its_keys(server):
    first, second, _ = write(server, a="1", b="1"), write(server, a="2", c="2"), write(server, b="3")
    refused = run(server, "kv rollback", f"-change={first}", "app/")
    assert refused.returncode == 1 and 'also changed "app/a"' in refused.stderr
    succeeds(server, "kv rollback", f"-change={second}", "app/")
    assert (
        stored(server, "app/") == {"app/a": "1", "app/b": "3"} and f"rollback of {second}" in succeeds(server, "kv history", "app/").stdout
    )
    assert succeeds(server, "kv rollback", f"-change={second}", "app/").stdout == "No changes.\n"
    succeeds(server, "kv rollback", f"-change={first}", "app/a")
    assert stored(server, "app/") == {"app/b": "3"}
    succeeds(server, "kv rollback", f"-change={first}", "-force", "app/")
    assert not stored(server, "app/")
    for flags, cause in [([f"-change={second}", "app/b"], "no change at index"), (["-change=1", "app/"], "is gone")]:
        assert cause in run(server, "kv rollback", *flags).stderr
    assert history_request(server, "PUT", "rollback", "app/", to=first, change=first).status == 400


def test_the_purge_of_one_key_spares_the_others(server, tmp_path):
    def snapshot_text():
        succeeds(server, "snapshot save", tmp_path / "a.snap")
        return subprocess.check_output([BINARY, "snapshot", "decode", tmp_path / "a.snap"], text=True)

    leaked = write(server, password="by mistake", password2="kept", a="1")
    fixed = write(server, password="", password2="new", a="2")
    assert "-key" in run(server, "kv purge", "app/password").stderr
    assert "check the name" in run(server, "kv purge", "-key=app/pasword").stderr and encoded("by mistake") in snapshot_text()
    for _ in range(2):
        succeeds(server, "kv purge", "-key=app/password")
    assert encoded("by mistake") not in snapshot_text() and len(changes(server, "app/password")) == 2

    assert '~ app/password: (purged from the history) -> ""' in succeeds(server, "kv diff", f"-change={fixed}", "app/").stdout
    past = succeeds(server, "kv get", "-recurse", f"-at={leaked}", "app/")
    assert past.stdout == "app/a:1\napp/password2:kept\n" and "app/password at index" in past.stderr
    assert run(server, "kv get", f"-at={leaked}", "app/password").returncode == 1
    assert reason(history_request(server, "PUT", "rollback", "app/password", to=leaked)) == "history_gone"
    write(server, password="rotated")
    assert "purged from the history: app/password" in succeeds(server, "kv rollback", f"-to={leaked}", "app/").stderr
    assert stored(server, "app/") == {"app/a": "1", "app/password": "rotated", "app/password2": "kept"}


@pytest.mark.long
def test_a_change_in_a_replica_warns_and_is_a_problem_until_it_is_resolved(agents, tmp_path):
    def replicate(**values):
        write(primary, **values)
        wait_for(lambda: all(stored(replica, "app/").get(f"app/{key}") == value for key, value in values.items()), 60, what="the replica")

    def wait_for_problems(*titles):
        def listed():
            return [
                each["Title"] for each in ask(replica, "GET", "/v1/status/problems", ROOT).json()["Problems"] if each["Kind"] == "kv_shadow"
            ]

        wait_for(lambda: listed() == list(titles), 30, what=f"the problems {titles}")

    primary = site(agents, "dc1").server()
    pull = {"primary_datacenter": "dc1", "replicate": [{"datacenter": "dc1", "prefix": "app/"}]}
    replica = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=pull)
    track(replica, "app/")
    replicate(a="1", b="1")
    past = changes(replica, "app/")[0]["Index"]
    replicate(a="2", b="2")
    two_keys, one_key = (f"A change of app/ has detached {keys} from dc1" for keys in ("2 replicated keys", "1 replicated key"))

    assert "replicated from dc1: app/a, app/b" in succeeds(replica, "kv rollback", "-dry-run", f"-to={past}", "app/").stderr
    succeeds(replica, "kv rollback", f"-to={past}", "app/")
    wait_for_problems(two_keys)
    succeeds(replica, "kv rollback", f"-change={changes(replica, 'app/')[0]['Index']}", "app/")
    wait_for_problems()
    replicate(a="3", b="3")

    assert "replicated from dc1: app/a, app/b, app/local." in apply_file(replica, "-", input="a: mine\nb: mine\nlocal: mine").stderr
    assert "app/b" in succeeds(replica, "kv accept", "app/b").stdout
    write(primary, local="source")
    wait_for_problems(two_keys)
    assert "app/a" in succeeds(replica, "kv revert", "app/").stdout
    wait_for_problems()
    wait_for(lambda: stored(replica, "app/") == {"app/a": "3", "app/b": "mine", "app/local": "source"}, 60, what="the source's value")

    instance = {"Node": "n", "Address": "127.0.0.9", "Service": {"Service": "web"}, "Check": {"Name": "up", "ServiceID": "web"}}
    assert replica.put("/v1/catalog/register", instance | {"Check": instance["Check"] | {"Status": "passing"}}).status == 200
    with job_proxy(replica, lambda: stored(replica, "app/")["app/a"] == "bad" and replica.put("/v1/catalog/register", instance)) as job:
        (file := tmp_path / "app.yaml").write_text("a: bad")
        assert job.run(["kv", "apply", "-prefix=app/", "-watch-service=web", file]) == 2
    replicate(a="4")

    write(replica, a="mine")
    wait_for_problems(one_key)
    succeeds(replica, "kv delete", "-recurse", "app/")
    wait_for_problems()
