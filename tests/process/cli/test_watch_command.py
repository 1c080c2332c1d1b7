"""`troupe watch` with a real agent: one look without a child, and with one a call for what is there and for each change."""

import base64
import json
import os
import signal
import subprocess

import pytest

from support.agent import BINARY, wait_for


@pytest.fixture
def watch(agents, tmp_path):
    """watch(...) starts the command; .agent is who it asks."""
    started = []

    def start(*words):
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{start.agent.port}", "SHELL": "/bin/sh"}
        started.append(
            subprocess.Popen(
                [BINARY, "watch", *words], env=environment, cwd=tmp_path, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE
            )
        )
        return started[-1]

    start.agent = agents(config={"connect": {"enabled": True}})
    yield start
    for each in started:
        if each.poll() is None:
            each.terminate()
            each.communicate(timeout=30)


def shown(command):
    out, err = command.communicate(timeout=30)
    assert (command.returncode, err) == (0, "")
    assert out == json.dumps(json.loads(out), indent=4, ensure_ascii=False) + "\n"
    return json.loads(out)


def refusal(command):
    out, err = command.communicate(timeout=30)
    assert (command.returncode, out) == (1, "")
    return err.splitlines()[0]


def test_without_a_child_it_shows_what_is_there(watch):
    agent = watch.agent
    agent.put("/v1/kv/app/limit?flags=42", "10")
    agent.put("/v1/agent/service/register", {"Name": "web", "Tags": ["v1"], "Check": {"CheckID": "c", "TTL": "1h"}})
    wait_for(lambda: agent.get("/v1/health/checks/web").json(), what="the service")
    entry = shown(watch("-type=key", "-key=app/limit"))
    assert (entry["Key"], base64.b64decode(entry["Value"]), entry["Flags"]) == ("app/limit", b"10", 42)
    assert shown(watch("-type=key", "-key=none")) is None
    assert [each["Key"] for each in shown(watch("-type=keyprefix", "-prefix=app/"))] == ["app/limit"]
    assert shown(watch("-type=services"))["web"] == ["v1"]
    assert [each["Node"] for each in shown(watch("-type=nodes"))] == ["n1"]
    assert shown(watch("-type=nodes", "-filter=Node == other")) == []
    assert [each["Service"]["ID"] for each in shown(watch("-type=service", "-service=web", "-tag=v1"))] == ["web"]
    assert shown(watch("-type=service", "-service=web", "-passingonly=true")) == []
    assert [each["CheckID"] for each in shown(watch("-type=checks", "-state=critical"))] == ["c"]
    assert [each["CheckID"] for each in shown(watch("-type=checks", "-service=web"))] == ["c"]
    assert shown(watch("-type=event", "-name=deploy")) == []
    assert shown(watch("-type=agent_service", "-service=web"))["ID"] == "web"
    assert shown(watch("-type=connect_roots"))["Roots"]
    assert shown(watch("-type=connect_leaf", "-service=web"))["Service"] == "web"


def test_a_child_is_told_of_each_change(watch):
    command = watch("-type=key", "-key=a", "echo $CONSUL_INDEX; cat")
    index, entry = command.stdout.readline(), command.stdout.readline()
    assert int(index) > 0 and entry == "null\n"
    for value in ("1", "2"):
        watch.agent.put("/v1/kv/a", value)
        index, entry = int(command.stdout.readline()), json.loads(command.stdout.readline())
        assert (base64.b64decode(entry["Value"]).decode(), entry["ModifyIndex"]) == (value, index)
    command.send_signal(signal.SIGINT)
    assert command.communicate(timeout=30) == ("", "")
    assert command.returncode == 0


def test_a_service_of_the_agent_is_watched_by_its_hash(watch):
    agent = watch.agent
    agent.put("/v1/agent/service/register", {"Name": "web", "Port": 1})
    command = watch("-type=agent_service", "-service=web", "-shell=false", "cat")
    assert json.loads(command.stdout.readline())["Port"] == 1
    agent.put("/v1/agent/service/register", {"Name": "web", "Port": 2})
    assert json.loads(command.stdout.readline())["Port"] == 2


@pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")
def test_a_missing_program_is_named(watch):
    assert refusal(watch("-type=nodes", "-shell=false", "/no/such")).startswith("Error starting handler: fork/exec /no/such: ")


def test_the_watch_ends_with_a_child_that_fails_or_is_ended_by_a_signal(watch, tmp_path):
    assert refusal(watch("-type=nodes", "exit 3")) == "Error executing handler: exit status 3"
    command = watch("-type=nodes", "trap 'echo heard; exit 0' TERM; touch in; while :; do sleep 0.05; done")
    wait_for(lambda: (tmp_path / "in").exists(), what="the child")
    command.terminate()
    assert command.communicate(timeout=30)[0] == "heard\n"
    assert command.returncode == 0


def test_it_goes_on_when_the_agent_is_back(watch):
    command = watch("-type=key", "-key=a", "-shell=false", "cat")
    assert command.stdout.readline() == "null\n"
    watch.agent.kill()
    assert command.stderr.readline().startswith('Watch errored: type=key error="Get ')
    watch.agent.start()
    watch.agent.put("/v1/kv/a", "1")
    assert json.loads(command.stdout.readline())["Value"] == "MQ=="


def test_what_cannot_be_watched_is_said(watch, closed_port):
    assert refusal(watch()) == "Watch type must be specified"
    assert refusal(watch("-type=zonk")) == "Unsupported watch type: zonk"
    assert refusal(watch("-type=key")) == "Must specify a single key to watch"
    assert refusal(watch("-type=nodes", "-key=a")) == "Invalid parameters: [key]"
    assert (
        refusal(watch("-type=service", "-service=web", "-passingonly=perhaps"))
        == 'Failed to parse passingonly flag: strconv.ParseBool: parsing "perhaps": invalid syntax'
    )
    assert refusal(watch("-type=nodes", f"-http-addr=127.0.0.1:{closed_port}")).startswith("Error querying Consul agent: Get ")
