"""`troupe lock` with a real agent: one child at a time, or a few, and what becomes of it when the lock is lost."""

import json
import os
import signal
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.held_response import HeldResponse

ALONE = 3304740253564472344
SLOTS = 16210313421097356768


@pytest.fixture
def server(agents):
    """In its own catalog: before that no session can be."""
    agent = agents()
    wait_for(lambda: "serfHealth" in agent.get("/v1/health/node/n1").text, what="the node's check")
    return agent


@pytest.fixture
def lock(server, tmp_path):
    """lock(...) starts the command; what is left of it ends with the test."""
    started = []

    def start(*words, **more):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}", "SHELL": "/bin/sh"}
        started.append(
            subprocess.Popen(
                [BINARY, "lock", *words], env=environment, cwd=tmp_path, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **more
            )
        )
        return started[-1]

    yield start
    for each in started:
        if each.poll() is None:
            each.terminate()
            each.communicate(timeout=30)


def entry(server, key):
    found = server.get(f"/v1/kv/{key}")
    return found.json()[0] if found.status == 200 else {}


def holder(server, prefix="job"):
    return entry(server, f"{prefix}/.lock").get("Session")


def end_of(command):
    """(exit code, standard output, standard error)"""
    out, err = command.communicate(timeout=40)
    return command.returncode, out, err


def test_the_child_has_the_lock_and_nothing_is_left_of_it(server, lock, tmp_path):
    command = lock("job", "echo $CONSUL_LOCK_HELD; until [ -e go ]; do sleep 0.05; done")
    session = server.get(f"/v1/session/info/{wait_for(lambda: holder(server), what='the lock')}").json()[0]
    assert session["Name"] == ("Consul lock for 'echo $CONSUL_LOCK_HELD; until [ -e go ]; do sleep 0.05; done' at 'job'")
    assert (session["TTL"], session["LockDelay"], session["Behavior"]) == ("15s", 15 * 10**9, "release")
    assert entry(server, "job/.lock")["Flags"] == ALONE
    (tmp_path / "go").touch()
    assert end_of(command) == (0, "true\n", "")
    assert server.get("/v1/kv/?keys").json() == []
    assert server.get("/v1/session/list").json() == []


@pytest.mark.safety
def test_the_second_waits_for_the_first(server, lock, tmp_path):
    first = lock("job", "until [ -e go ]; do sleep 0.05; done; echo first >>order")
    held_by = wait_for(lambda: holder(server), what="the lock")
    second = lock("job", "echo second >>order")
    wait_for(lambda: len(server.get("/v1/session/list").json()) == 2, what="the second's session")
    late = lock("-timeout=300ms", "job", "echo never >>order")
    assert end_of(late) == (1, "", "Shutdown triggered or timeout during lock acquisition\n")
    assert holder(server) == held_by
    (tmp_path / "go").touch()
    assert end_of(first)[0] == end_of(second)[0] == 0
    assert (tmp_path / "order").read_text() == "first\nsecond\n"


@pytest.mark.safety
def test_two_of_three_run_at_once(server, lock, tmp_path):
    started = [lock("-n=2", "job", f"touch in.{i}; until [ -e go.{i} ]; do sleep 0.05; done") for i in range(3)]

    def running():
        return {int(file.suffix[1:]) for file in tmp_path.glob("in.*")}

    def keys():
        found = server.get("/v1/kv/job/?keys")
        return found.json() if found.status == 200 else []

    first = wait_for(lambda: len(running()) == 2 and running(), what="two children")
    wait_for(lambda: len(keys()) == 4, what="the third's key")
    found = server.get("/v1/kv/job/.lock?raw").json()
    assert found["Limit"] == 2 and len(found["Holders"]) == 2 and set(found["Holders"].values()) == {True}
    assert entry(server, "job/.lock")["Flags"] == SLOTS
    assert {f"job/{each}" for each in found["Holders"]} < set(keys())
    assert running() == first
    gone = first.pop()
    (tmp_path / f"go.{gone}").touch()
    assert end_of(started[gone]) == (0, "", "")
    wait_for(lambda: len(running()) == 3, what="the third child")
    for i in range(3):
        (tmp_path / f"go.{i}").touch()
    assert [end_of(each)[0] for each in started] == [0, 0, 0]
    assert keys() == []


def test_another_number_of_holders_or_kind_of_lock_is_refused(server, lock):
    lock("-n=2", "job", "exec sleep 60")
    wait_for(lambda: entry(server, "job/.lock"), what="the lock")
    assert end_of(lock("-n=3", "job", "true")) == (1, "", "Lock acquisition failed: semaphore limit conflict (lock: 2, local: 3)\n")
    assert end_of(lock("job", "true")) == (1, "", "Lock acquisition failed: Existing key does not match lock use\n")


def test_a_child_is_ended_with_all_it_started_when_the_lock_is_lost(server, lock, tmp_path):
    command = lock("-child-exit-code", "job", "trap 'wait; echo asked >asked; exit 0' TERM; sleep 60 & echo $! >pid; wait")
    session = wait_for(lambda: holder(server), what="the lock")
    wait_for(lambda: (tmp_path / "pid").exists() and (tmp_path / "pid").read_text(), what="the child")
    server.put(f"/v1/session/destroy/{session}")
    assert end_of(command) == (2, "", "Lock lost, terminating the child: the session no longer holds the lock\n")
    assert (tmp_path / "asked").exists()
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)


def test_an_agent_that_is_gone_has_lost_the_lock(server, lock, tmp_path):
    command = lock("-monitor-retry=0", "job", "touch in; exec sleep 60")
    wait_for(lambda: (tmp_path / "in").exists(), what="the child")
    server.kill()
    code, _, err = end_of(command)
    assert code == 1, "it could not be given back"
    assert err.startswith("Lock lost, terminating the child: failed to read lock: Get ")
    assert "\nLock release failed: failed to release lock: Put " in err


def test_a_short_absence_of_the_agent_is_ridden_out(server, lock, tmp_path):
    command = lock("-monitor-retry=1000", "job", "until [ -e go ]; do sleep 0.05; done")
    session = wait_for(lambda: holder(server), what="the lock")
    server.kill()
    server.start()
    assert holder(server) == session
    (tmp_path / "go").touch()
    assert end_of(command) == (0, "", "")


@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGTERM])
def test_who_ends_the_command_ends_the_child(server, lock, tmp_path, how):
    command = lock("job", f"trap 'echo heard >heard; exit 0' {how.value}; touch in; while :; do sleep 0.05; done")
    wait_for(lambda: (tmp_path / "in").exists(), what="the child")
    command.send_signal(how)
    assert end_of(command)[0] == 0
    assert (tmp_path / "heard").exists()
    assert server.get("/v1/kv/?keys").json() == []


def test_other_signals_are_the_childs(server, lock, tmp_path):
    # The signal also kills `sleep`, whose status must not become the job's.
    command = lock("job", "trap 'echo heard' USR1; touch in; until [ -e go ]; do sleep 0.05; done 2>/dev/null; true")
    wait_for(lambda: (tmp_path / "in").exists(), what="the child")
    command.send_signal(signal.SIGUSR1)
    assert command.stdout.readline() == "heard\n"
    (tmp_path / "go").touch()
    assert end_of(command) == (0, "", "")


def test_who_waits_for_a_lock_can_be_ended(server, lock):
    lock("job", "exec sleep 60")
    wait_for(lambda: holder(server), what="the lock")
    waiting = lock("job", "true")
    wait_for(lambda: len(server.get("/v1/session/list").json()) == 2, what="the second's session")
    waiting.terminate()
    assert end_of(waiting) == (1, "", "Shutdown triggered or timeout during lock acquisition\n")
    wait_for(lambda: len(server.get("/v1/session/list").json()) == 1, what="the end of its session")


@pytest.mark.parametrize("write, holders", [("/session/create", 1), ("acquire=", 1), ("acquire=", 2), ("cas=", 2)])
def test_a_signal_during_a_write_leaves_no_session_or_lock_delay(server, lock, write, holders):
    with HeldResponse(server, write) as response:
        command = lock(response.flag, f"-n={holders}", "job", "echo started")
        response.wait()
        command.terminate()
        response.release()
        assert end_of(command) == (1, "", "Shutdown triggered or timeout during lock acquisition\n")
    assert server.get("/v1/session/list").json() == []
    assert end_of(lock("-timeout=5s", f"-n={holders}", "job", "true")) == (0, "", "")


def test_a_signal_ends_the_wait_for_a_hung_agent(server, lock):
    with HeldResponse(server, "/session/create") as response:
        command = lock(response.flag, "job", "true")
        response.wait()
        command.terminate()
        assert end_of(command)[0] == 1


@pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")
def test_a_missing_program_is_named(server, lock):
    assert end_of(lock("-shell=false", "job", "/no/such")) == (
        0,
        "",
        "Error starting handler: fork/exec /no/such: no such file or directory\n",
    )


def test_exit_codes_input_and_arguments(server, lock):
    failed = (0, "", "Error running handler: exit status 3\n")
    assert end_of(lock("job", "exit 3")) == failed
    assert end_of(lock("-child-exit-code", "job", "exit 3")) == (2, *failed[1:])
    assert end_of(lock("-shell=false", "job", "printf", "%s|", "a b", "$c")) == (0, "a b|$c|", "")
    assert end_of(lock("job", "cat", stdin=subprocess.DEVNULL)) == (0, "", "")
    reading = lock("-pass-stdin", "job", "cat", stdin=subprocess.PIPE)
    assert reading.communicate("given", timeout=40) == ("given", "")
    assert reading.returncode == 0


def test_what_cannot_be_asked_is_said(server, lock, closed_port):
    for words, why in (
        (["job"], "Error: missing CHILD argument"),
        (["-n=0", "job", "true"], "Lock holder limit must be positive"),
        (["-timeout=-1s", "job", "true"], "Timeout must be positive"),
        (["-monitor-retry=-1", "job", "true"], "Number for 'monitor-retry' must be >= 0"),
    ):
        code, out, err = end_of(lock(*words))
        assert (code, out, err.splitlines()[0]) == (1, "", why)
    code, _, err = end_of(lock(f"-http-addr=127.0.0.1:{closed_port}", "job", "true"))
    assert code == 1 and err.startswith("Error querying Consul agent: Get ")
    assert json.loads(server.get("/v1/session/list").text) == []
