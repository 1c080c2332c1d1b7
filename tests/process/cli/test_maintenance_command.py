"""`troupe maint` takes a node or a service out of use, says what is, and puts it back."""

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.command import command


@pytest.fixture
def agent(agents):
    started = agents()
    for name in ("web", "db"):
        assert started.put("/v1/agent/service/register", {"Name": name, "Port": 80}).status == 200
    wait_for(lambda: healthy(started, "web") and healthy(started, "db"), what="both services in the catalog")
    return started


def healthy(agent, service):
    return [each["Service"]["ID"] for each in agent.get(f"/v1/health/service/{service}?passing").json()]


def said(agent, *words):
    done = command(agent, "maint", *words)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


def test_a_service_is_out_of_use_for_a_while(agent):
    assert said(agent) == ""
    assert said(agent, "-enable", "-service=web", "-reason=a new disk & more") == 'Service maintenance is now enabled for "web"\n'
    assert said(agent) == "Service:\n  ID:     web\n  Reason: a new disk & more\n\n"
    wait_for(lambda: not healthy(agent, "web"), what="web out of use")
    assert healthy(agent, "db") == ["db"]
    assert said(agent, "-disable", "-service=web") == 'Service maintenance is now disabled for "web"\n'
    assert said(agent) == ""
    wait_for(lambda: healthy(agent, "web"), what="web in use again")


def test_a_node_is_out_of_use_with_all_its_services(agent):
    assert said(agent, "-enable") == "Node maintenance is now enabled\n"
    said(agent, "-enable", "-service=db", "-reason=why")
    assert said(agent) == (
        "Node:\n  Name:   n1\n  Reason: Maintenance mode is enabled for this node, but no reason was provided. "
        "This is a default message.\n\nService:\n  ID:     db\n  Reason: why\n\n"
    )
    wait_for(lambda: not healthy(agent, "web") and not healthy(agent, "db"), what="both out of use")
    assert said(agent, "-disable") == "Node maintenance is now disabled\n"
    wait_for(lambda: healthy(agent, "web"), what="web in use again")
    assert not healthy(agent, "db"), "it is out of use by itself"


def test_another_node_is_out_of_use_also_once_it_is_back(agent, agents):
    other = agents("-node=n2", f"-retry-join=127.0.0.1:{agent.ports['serf_lan']}", server=False)
    for name in ("shop", "old"):
        assert other.put("/v1/agent/service/register", {"Name": name}).status == 200
    wait_for(lambda: healthy(agent, "shop") and healthy(agent, "old"), what="its services")
    assert said(agent, "-enable", "-node=n2", "-service=shop", "-reason=v2") == 'Service maintenance is now enabled for "shop"\n'
    assert not healthy(agent, "shop"), "it is out of use at once"
    wait_for(lambda: said(other) == "Service:\n  ID:     shop\n  Reason: v2\n\n", what="the agent to know")
    assert said(agent, "-node=n2") == said(other)
    assert command(agent, "services", "deregister", "-node=n2", "-id=old").returncode == 0
    wait_for(lambda: list(other.get("/v1/agent/services").json()) == ["shop"], what="the service to be gone there")
    other.kill()
    assert said(agent, "-disable", "-node=n2", "-service=shop") == 'Service maintenance is now disabled for "shop"\n'
    assert said(agent, "-enable", "-node=n2", "-reason=new disk") == "Node maintenance is now enabled\n"
    other.start()
    wait_for(lambda: said(other) == "Node:\n  Name:   n2\n  Reason: new disk\n\n", seconds=30, what="what was ordered meanwhile")
    assert said(agent, "-disable", "-node=n2") == "Node maintenance is now disabled\n"
    wait_for(lambda: healthy(agent, "shop") and not said(other), seconds=30, what="the node in use again")
    refused = command(agent, "maint", "-enable", "-node=nowhere")
    assert 'No agent found for node "nowhere"' in refused.stderr


@pytest.mark.parametrize(
    "words, why",
    [
        (["-enable", "-disable"], "Only one of -enable or -disable may be provided\n"),
        (["-reason=x"], "Reason may only be provided with -enable\n"),
        (["-disable", "-reason=x"], "Reason may only be provided with -enable\n"),
        (["-service=web"], "Service requires either -enable or -disable\n"),
        (
            ["-enable", "-service=nosuch"],
            'Error enabling service maintenance: Unexpected response code: 404 (Unknown service ID "nosuch". '
            "Ensure that the service ID is passed, not the service name.)\n",
        ),
    ],
)
def test_what_makes_no_sense_is_refused_and_changes_nothing(agent, words, why):
    done = command(agent, "maint", *words)
    assert (done.returncode, done.stdout, done.stderr) == (1, "", why)
    assert said(agent) == ""


def test_without_an_agent_it_says_so(agent):
    agent.kill()
    done = command(agent, "maint", "-enable")
    assert done.returncode == 1
    assert done.stderr.startswith('Error enabling node maintenance: Put "http://127.0.0.1:')
    assert done.stderr.endswith("connection refused\n")


def test_service_write_suffices(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web"}).status == 200, what="the registration")
    token = token_for(server, 'service "web" { policy = "write" }')["SecretID"]
    assert run(server, "maint", "-enable", "-service=web", token=token).returncode == 0
    assert "web" in run(server, "maint", token=token).stdout
    assert "node:write" in run(server, "maint", "-enable", token=token).stderr
