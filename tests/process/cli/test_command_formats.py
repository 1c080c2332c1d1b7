"""-format=json: what a command shows as a table is the API's answer to a program."""

import json

import pytest

from support.agent import wait_for
from support.command import command

AS_THE_API = {
    "catalog datacenters": "/v1/catalog/datacenters",
    "catalog nodes": "/v1/catalog/nodes",
    "catalog services": "/v1/catalog/services",
    "members": "/v1/agent/members?segment=_all",
    "operator autopilot get-config": "/v1/operator/autopilot/configuration",
    "operator raft list-peers": "/v1/operator/raft/configuration",
    "operator usage instances": "/v1/operator/usage",
}


@pytest.fixture
def agent(agents):
    started = agents()
    assert started.put("/v1/agent/service/register", {"Name": "web", "Tags": ["<b>", "a"], "Port": 80}).status == 200
    wait_for(lambda: "web" in started.get("/v1/catalog/services").json(), what="the service")
    return started


def shown(agent, words):
    done = command(agent, *words.split(), "-format=json")
    assert (done.returncode, done.stderr) == (0, ""), words
    return done.stdout


def without_progress(answer):
    """Raft's indexes go on between two questions."""
    for server in answer.get("Servers", []) if isinstance(answer, dict) else []:
        server.pop("LastIndex")
    return {**answer, "Index": 0} if isinstance(answer, dict) and "Index" in answer else answer


def test_json_is_the_apis_answer(agent):
    for words, path in AS_THE_API.items():
        assert without_progress(json.loads(shown(agent, words))) == without_progress(agent.get(path).json()), words
    assert shown(agent, "catalog services -node=n1") == agent.get("/v1/catalog/services?pretty").text.rstrip("\n") + "\n"


def test_json_has_what_is_asked_for_alone(agent):
    assert [node["Node"] for node in json.loads(shown(agent, "catalog nodes -service=web"))] == ["n1"]
    assert json.loads(shown(agent, "info"))["agent"]
    command(agent, "maint", "-enable", "-service=web", "-reason=why")
    (check,) = json.loads(shown(agent, "maint")).values()
    assert (check["ServiceID"], check["Notes"]) == ("web", "why")
    nobody = command(agent, "members", "-status=left", "-format=json")
    assert (nobody.returncode, nobody.stdout) == (2, "[]\n")
    wrong = command(agent, "members", "-format=yaml")
    assert (wrong.returncode, wrong.stdout, wrong.stderr) == (1, "", "Unknown format: yaml\n")
