"""`troupe session` with a real agent, and the locks of `troupe kv` that sessions are for."""

import json
import os
import subprocess

import pytest

from support.agent import BINARY, wait_for

UNKNOWN = "00000000-0000-0000-0000-000000000001"


@pytest.fixture
def run(agents):
    """run(...): exit code, standard output, standard error. An agent that is not in its catalog yet makes no session."""
    server = agents()
    wait_for(lambda: "serfHealth" in server.get("/v1/health/node/n1").text, what="the node's check")
    environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{server.port}"}

    def start(*words):
        done = subprocess.run([BINARY, *words], env=environment, text=True, capture_output=True, timeout=30, check=False)
        return done.returncode, done.stdout, done.stderr

    return start


def good(result):
    assert (result[0], result[2]) == (0, "")
    return result[1]


def test_a_session_from_its_beginning_to_its_end(run):
    assert good(run("session", "list")) == ""
    session = good(run("session", "create", "-name=import", "-ttl=30s", "-lock-delay=1s", "-behavior=delete")).strip()
    assert good(run("session", "read", session)).splitlines() == [
        f"ID          {session}",
        "Name        import",
        "Node        n1",
        "TTL         30s",
        "Lock delay  1s",
        "Behavior    delete",
        "Checks      serfHealth",
    ]
    title, row = good(run("session", "list", "-node=n1")).splitlines()
    assert title.split("  ")[0] == "ID" and row.split() == [session, "n1", "30s", "1s", "delete", "import"]
    assert good(run("kv", "put", "-acquire", f"-session={session}", "job", "x")) == "Success! Lock acquired on: job\n"
    assert good(run("session", "renew", session)) == f"Session renewed: {session}\n"
    assert good(run("session", "destroy", session)) == f"Session destroyed: {session}\n"
    assert run("kv", "get", "job")[0] == 1, "it went with the session"
    assert run("session", "read", session) == (1, "", f"Error! No session exists with the ID: {session}\n")


def test_json_is_what_the_api_has(run):
    session = json.loads(good(run("session", "create", "-format=json")))["ID"]
    found = json.loads(good(run("session", "read", "-format=json", session)))
    assert (found["ID"], found["LockDelay"], found["Behavior"]) == (session, 15 * 10**9, "release")
    assert json.loads(good(run("session", "list", "-format=json"))) == [found]
    assert json.loads(good(run("session", "renew", "-format=json", session)))[0]["ID"] == session
    assert json.loads(good(run("session", "destroy", "-format=json", session))) is True


def test_what_is_wrong_is_said(run):
    assert run("session", "create", "-ttl=1s") == (
        1,
        "",
        "Error creating session: Unexpected response code: 500 (Invalid Session TTL '1000000000', must be between [10s=24h0m0s])\n",
    )
    assert "not found" in run("session", "renew", UNKNOWN)[2]
    for words, why in (
        (["create", "-format=xml"], "Unknown format: xml"),
        (["create", "x"], 'Error: unexpected argument "x"'),
        (["read"], "Error: missing ID argument"),
        (["destroy", "a", "b"], 'Error: unexpected argument "b"'),
    ):
        code, out, err = run("session", *words)
        assert (code, out, err.splitlines()[0]) == (1, "", why)
