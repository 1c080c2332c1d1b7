"""`kv apply -watch-service`: exit code 0 means a healthy service, however often the job is killed."""

import json
import subprocess

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import BINARY, wait_for
from support.interrupted_job import job_proxy
from support.kv_history import apply, apply_file, changes, stored, succeeded, track
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

READS_HEALTH = ' service "web" { policy = "read" } service "api" { policy = "read" } node_prefix "" { policy = "read" }'
FILE = "a: new\nadded: 1\n"


def set_health(agent, node, status, service="web", **fields):
    check = {"Check": {"Name": f"{service}-up", "ServiceID": service, "Status": status}} if status else {}
    instance = {"Service": {"Service": service, **fields}, **check}
    assert ask(agent, "PUT", "/v1/catalog/register", ROOT, {"Node": node, "Address": "127.0.0.9", **instance}).status == 200


@pytest.fixture
def guarded(agents, tmp_path):
    """The server, a token with the least permissions, and a function that returns a running apply once it watches."""
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    for node in "ab":
        set_health(server, node, "passing")
    succeeded(apply(server, "app/", {"app/a": "old", "app/pruned": "1"}))
    token = token_for(server, 'key_prefix "app/" { policy = "write" }' + READS_HEALTH)
    (file := tmp_path / "app.yaml").write_text("a: new\nadded: 1\n")

    def start(*flags):
        command = [BINARY, "kv", "apply", f"-http-addr=127.0.0.1:{server.port}", f"-token={token['SecretID']}", "-prefix=app/", "-prune"]
        process = subprocess.Popen(
            [*command, "-watch-service=web", *flags, file], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        assert any(line.startswith("Watching") for line in process.stdout)
        return process

    return server, token, start


def outcome(process):
    text = process.communicate(timeout=90)[0]
    return process.returncode, text


def test_a_loss_of_health_undoes_only_that_change(guarded):
    server, _, start = guarded
    process = start("-tolerate=1")
    ask(server, "PUT", "/v1/kv/app/theirs", ROOT, "1")
    for node in "ab":
        set_health(server, node, "critical")
    code, text = outcome(process)
    assert code == 2 and "from 2 to 0" in text
    assert stored(server, "app/") == {"app/a": "old", "app/pruned": "1", "app/theirs": "1"}


def test_a_healthy_service_keeps_the_change(guarded):
    server, _, start = guarded
    process = start("-for=2s", "-tolerate=1")
    set_health(server, "a", "critical")
    assert outcome(process) == (0, "web has stayed healthy.\nWarning: 1 of the 2 instances of web are failing.\n")
    assert stored(server, "app/") == {"app/a": "new", "app/added": "1"}


def test_a_restart_of_the_agent_is_no_alarm(guarded):
    server, _, start = guarded
    process = start("-for=3s")
    server.kill()
    server.start()
    assert outcome(process)[0] == 0


@pytest.mark.parametrize("mishap", ["another writer", "ACL not found", "Cannot tell"])
def test_nothing_more_changes_if_it_cannot_tell_or_undo(guarded, mishap):
    server, token, start = guarded
    process = start()
    if mishap == "another writer":
        ask(server, "PUT", "/v1/kv/app/added", ROOT, "theirs")
        set_health(server, "a", "critical")
    elif mishap == "ACL not found":
        ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT)
    else:
        server.kill()
    code, text = outcome(process)
    if mishap == "Cannot tell":
        server.start()
    assert code == 3 and mishap in text and stored(server, "app/")["app/a"] == "new"


def test_a_service_that_cannot_be_watched_stops_the_change(guarded):
    server, _, _ = guarded
    set_health(server, "a", None, "unchecked")
    partly = token_for(server, 'key_prefix "" { policy = "write" } service "web" { policy = "read" } node "a" { policy = "read" }')
    for flags, token, cause in [
        (["-watch-service=wbe"], ROOT, "0 healthy instances"),
        (["-watch-service=web", "-tolerate=2"], ROOT, "no loss could be noticed"),
        (["-watch-service=web"], partly["SecretID"], "ACLs hide instances"),
        (["-watch-service=web", "-watch-service=unchecked"], ROOT, "unchecked has no health check"),
        (["-for=1m"], ROOT, "need -watch-service"),
    ]:
        done = apply_file(server, "-", *flags, input="a: new", token=token)
        assert done.returncode == 1 and cause in done.stderr
    assert stored(server, "app/")["app/a"] == "old"


def killed(process):
    process.kill()
    process.communicate()


def rerun(server, token, *flags, text=FILE):
    return apply_file(server, "-", "-prune", "-watch-service=web", "-for=200ms", *flags, input=text, token=token["SecretID"])


def abandoned(server, token=ROOT):
    return [each for each in ask(server, "GET", "/v1/status/problems", token).json()["Problems"] if each["Kind"] == "kv_watch"]


def pending(server):
    return succeeded(apply(server, "app/", {}, query={"dry_run": ""})).get("Watch")


def test_every_named_service_counts_and_json_tells_the_outcome(guarded):
    server, token, start = guarded
    set_health(server, "a", "passing", "api")
    process = start("-watch-service=api")
    set_health(server, "a", "critical")
    assert outcome(process)[0] == 2
    set_health(server, "a", "passing")
    process = start("-watch-service=api")
    set_health(server, "a", "critical", "api")
    code, text = outcome(process)
    assert code == 2 and "api fell from 1 to 0" in text

    done = rerun(server, token, "-watch-service=api", "-format=json")
    assert (done.returncode, json.loads(done.stdout)["Outcome"]) == (2, "rolled_back")
    assert json.loads(rerun(server, token, "-format=json").stdout)["Outcome"] == "healthy"


def test_a_rerun_resumes_the_watch_and_undoes_the_change(guarded):
    server, token, start = guarded
    track(server, "app/")
    killed(start())
    server.kill()
    server.start()
    wait_for(lambda: ask(server, "PUT", "/v1/kv/app/added?cas=0", ROOT).status == 200, what="a leader")
    set_health(server, "a", "critical")
    done = rerun(server, token)
    assert done.returncode == 2 and "Resuming the watch" in done.stdout and "from 2 to 1" in done.stderr
    undo, change = changes(server, "app/")
    assert undo["UndoOf"] == change["Index"] and stored(server, "app/") == {"app/a": "old", "app/pruned": "1"}

    # Half of the instances would do for a first run.
    assert rerun(server, token).returncode == 2 and stored(server, "app/")["app/a"] == "old"
    set_health(server, "a", "passing")
    assert rerun(server, token).returncode == 0 and pending(server) is None


def test_a_rerun_includes_the_services_of_the_abandoned_watch(guarded):
    server, token, start = guarded
    set_health(server, "a", "passing", "api")
    killed(start("-watch-service=api"))
    set_health(server, "a", "critical", "api")
    done = rerun(server, token_for(server, 'key_prefix "app/" { policy = "write" }' + READS_HEALTH.replace("api", "other")))
    assert done.returncode == 1 and "lacks service:read" in done.stderr and "api" not in done.stderr
    done = rerun(server, token)
    assert done.returncode == 3 and "api fell from 1 to 0" in done.stderr


def test_a_resumed_watch_undoes_nothing_without_history_or_after_a_scale_in(guarded):
    server, token, start = guarded
    killed(start())
    set_health(server, "a", "critical")
    done = rerun(server, token)
    assert done.returncode == 3 and "Apply the previous file" in done.stderr
    ask(server, "PUT", "/v1/catalog/deregister", ROOT, {"Node": "a"})
    done = rerun(server, token)
    assert done.returncode == 3 and "1 of 2 healthy" in done.stderr and "kv accept app/" in done.stderr
    assert "Removed the watch" in run(server, "kv accept", "app/", token=token["SecretID"]).stdout
    assert rerun(server, token).returncode == 0 and stored(server, "app/")["app/a"] == "new"


@pytest.mark.parametrize("remedy", ["rerun", "accept", "rollback"])
def test_the_status_lists_an_abandoned_watch(guarded, remedy):
    server, token, _ = guarded
    track(server, "app/")
    watch = {"Services": [{"Name": "web", "Expected": 2}], "For": "1ms"}
    index = succeeded(apply(server, "app/", {"app/a": "new", "app/added": "1"}, Prune=True, Watch=watch))["Index"]
    (problem,) = wait_for(lambda: abandoned(server, token["SecretID"]), 60, what="the problem")
    assert f"app/ at index {index}" in problem["Title"] and "kv accept app/" in problem["NextStep"]
    assert not abandoned(server, token_for(server, READS_HEALTH)["SecretID"])
    assert "has not passed" in apply_file(server, "-", input=FILE).stderr
    words = {"accept": ["kv accept", "/"], "rollback": ["kv rollback", f"-change={index}", "app/"]}.get(remedy)
    assert (run(server, *words) if words else rerun(server, token)).returncode == 0
    wait_for(lambda: not abandoned(server), what="its end")


def test_after_an_undo_missing_instances_are_awaited_and_then_count_as_scaled_in(guarded):
    server, token, start = guarded
    for expected in (2, 0):
        process = start("-for=3s")
        ask(server, "PUT", "/v1/catalog/deregister", ROOT, {"Node": "a"})
        assert outcome(process)[0] == 2
        if expected == 2:
            set_health(server, "a", "critical")
        done = rerun(server, token)
        assert (done.returncode, "Waiting up to 3s" in done.stdout) == (expected, expected == 0)
        set_health(server, "a", "passing")


def test_a_change_that_is_overwritten_during_its_watch_does_not_pass(guarded):
    server, _, start = guarded
    process = start("-for=3s")
    succeeded(apply(server, "app/", {"app/pruned": "back", "app/theirs": "1"}))
    code, text = outcome(process)
    assert code == 3 and "another writer has changed app/pruned." in text


def test_a_fix_is_applied_during_an_outage(guarded):
    server, token, start = guarded
    for node in "ab":
        set_health(server, node, "critical")
    done = rerun(server, token, "-dry-run", "-watch-service=wbe")
    assert done.returncode == 0 and "would be refused: wbe" in done.stderr
    done = rerun(server, token, text="a: no help")
    assert done.returncode == 3 and "has not recovered" in done.stderr and stored(server, "app/") == {"app/a": "no help"}
    for node in "ab":
        process = start("-for=4s")
        set_health(server, node, "passing")
        code, text = outcome(process)
        assert (code, "web has recovered" in text) == ((3, False) if node == "a" else (0, True))


def test_a_change_that_worsens_an_outage_is_undone(guarded):
    server, _, start = guarded
    for node in "bc":
        set_health(server, node, "critical")
    process = start("-for=4s")
    set_health(server, "a", "critical")
    assert outcome(process)[0] == 2 and stored(server, "app/")["app/a"] == "old"


def test_a_token_for_single_keys_watches_without_a_record(guarded):
    server, _, _ = guarded
    token = token_for(server, 'key "app/a" { policy = "write" }' + READS_HEALTH)["SecretID"]
    flags = "-", "-watch-service=web", "-for=200ms"
    done = apply_file(server, *flags, input="a: new", token=token)
    assert done.returncode == 0 and "cannot be resumed" in done.stderr
    set_health(server, "a", "critical")
    assert apply_file(server, *flags, input="a: new", token=token).returncode == 3


def test_instances_in_another_datacenter_do_not_count(agents):
    first = site(agents, "dc1").server()
    second = site(agents, "dc2").server(f"-retry-join-wan={wan_address(first)}", config={"primary_datacenter": "dc1"})
    for each, status in ((first, "critical"), (second, "passing")):
        wait_for(each.has_leader, what="a leader")
        set_health(each, "a", status, Meta={"answered-elsewhere": "nearest"})
    wait_for(lambda: first.get("/v1/health/service/web?passing").json(), 30, what="the failover")
    done = apply_file(first, "-", "-watch-service=web", "-for=200ms", input="a: 1")
    assert done.returncode == 3 and "0 of 1 healthy" in done.stderr


@pytest.mark.long
@pytest.mark.parametrize("is_tracked", [True, False])
def test_a_job_that_is_killed_at_any_request_never_passes_over_a_broken_service(agents, tmp_path, is_tracked):
    """The bad file breaks two of five instances, which alone would not be an outage. They stay broken after the undo."""
    server = agents()
    if is_tracked:
        track(server, "app/")
    (file := tmp_path / "app.yaml").write_text("a: bad")
    flags = ["-prefix=app/", "-watch-service=web", "-for=300ms", file]

    def react():
        if stored(server, "app/")["app/a"] == "bad":
            for node in "ab":
                set_health(server, node, "critical")

    for point in range(100):
        for node in "abcde":
            set_health(server, node, "passing")
        succeeded(apply(server, "app/", {"app/a": "good"}))
        assert run(server, "kv accept", "/").returncode == 0
        with job_proxy(server, react) as job:
            was_killed = job.run(["kv", "apply", *flags], killed_at=point) is None
            codes = [job.run(["kv", "apply", *flags]) for _ in range(2)]
        assert set(codes) <= ({2} if is_tracked else {2, 3}), f"killed at {point}"
        assert not is_tracked or stored(server, "app/") == {"app/a": "good"}
        if not was_killed:
            break
    assert 12 <= point < 99, "before and after each of: two reads, the plan, the write, the watch, and the undo"
