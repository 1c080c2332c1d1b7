"""An instance whose token has ended can fail or go. Nothing else about it changes, and the status says so."""

import contextlib
import os
import random
import socket

import pytest

from support.access import DENY, ROOT, ask, made, run
from support.agent import wait_for
from support.mesh_traffic import Mesh, api, set_health, wait_for_ca
from support.problems import all_clear, problem
from support.sidecar_hosts import kill_hosts
from support.sites import site

pytestmark = pytest.mark.safety

WEB = {"Name": "web", "Check": {"CheckID": "c", "TTL": "1h", "Status": "passing"}}


def node_token(server):
    return made(server, "token", NodeIdentities=[{"NodeName": "dc1-c1", "Datacenter": "dc1"}])


def service_token(server, name="web"):
    return made(server, "token", ServiceIdentities=[{"ServiceName": name}])


def end(server, token):
    api(server, "DELETE", f"acl/token/{token['AccessorID']}")


def start(agents, token_of=node_token):
    dc1 = site(agents, "dc1")
    server = wait_for_ca(dc1.server(config=DENY))
    token = token_of(server)
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"agent": token["SecretID"]}}
    return server, dc1.client(config={"acl": acl}), token


def passing(server, path="service/web"):
    return api(server, "GET", f"health/{path}?passing")


@contextlib.contextmanager
def synced(agent):
    """Waits until a whole round of anti-entropy has followed the block."""
    yield
    for _ in range(2):
        count = agent.log_text().count("Synced service: service=marker")
        api(agent, "PUT", "agent/service/register", {"Name": "marker", "Port": 1 + count})
        wait_for(lambda count=count: agent.log_text().count("Synced service: service=marker") > count, 30, what="a round")


def start_with_ended_token(agents):
    server, client, node = start(agents)
    token = service_token(server)
    api(client, "PUT", "agent/service/register", WEB, token["SecretID"])
    wait_for(lambda: passing(server), what="the instance")
    end(server, token)
    return server, client, node


def test_it_warns_while_the_instance_is_healthy_and_pages_once_it_is_gone(agents):
    server, client, _ = start_with_ended_token(agents)
    api(client, "PUT", "agent/check/register", {"Name": "own", "TTL": "1h", "Status": "passing"})

    def is_listed():
        api(server, "PUT", "catalog/deregister", {"Node": "dc1-c1", "CheckID": "own"})  # brings the next full sync forward
        return "Service registration blocked" in client.log_text()

    wait_for(is_listed, 30, 1, "the check of its token")
    problem(server, "registration", Service="web", Severity="warning")
    assert passing(server)
    api(server, "PUT", "catalog/deregister", {"Node": "dc1-c1"})  # as after a leave
    problem(server, "registration", Service="web", Severity="critical")


def test_a_dead_instance_leaves_discovery_until_it_has_a_token_again(agents):
    server, client, node = start_with_ended_token(agents)
    failure = {"Node": "dc1-c1", "SkipNodeUpdate": True, "Check": {"CheckID": "c", "ServiceID": "web", "Status": "critical"}}
    assert ask(client, "PUT", "/v1/catalog/register", node["SecretID"], failure).status == 403, "only the agent itself may"
    api(client, "PUT", "agent/check/fail/c")
    assert "valid token" in problem(server, "service_check", Severity="critical", Impact="0 of 1 healthy")["Detail"]
    with synced(client):
        api(client, "PUT", "agent/check/pass/c")
    assert "valid token" in problem(server, "registration", Service="web", Severity="warning")["NextStep"]
    assert not passing(server)
    api(client, "PUT", "agent/service/register", WEB, service_token(server)["SecretID"])
    all_clear(server)
    assert passing(server)


def test_an_agent_that_can_neither_mark_nor_report_it_says_so_itself(agents):
    server, client, node = start_with_ended_token(agents)
    end(server, node)
    api(client, "PUT", "agent/check/fail/c")
    assert "may still be in discovery" in problem(client, "registration", Service="web", Severity="critical")["Title"]
    api(client, "PUT", "agent/token/agent", {"Token": node_token(server)["SecretID"]})
    wait_for(lambda: not passing(server), what="the failure")


@pytest.mark.parametrize("is_hosted", [True, False], ids=["hosted", "with_its_own_token"])
def test_a_sidecar_leaves_discovery_only_if_it_fails(agents, tmp_path, is_hosted):
    server, client, node = start(agents)
    token = service_token(server)
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        web = mesh.service(client, "web", token=token["SecretID"], hosted=is_hosted, start=False)
        wait_for(lambda: passing(server, "connect/web"), what="the sidecar")
        if is_hosted:  # its check passes for a moment before it runs
            wait_for(lambda: socket.create_connection(("127.0.0.1", web.public), 5), 30, what="its listener").close()
        end(server, token)
        if not is_hosted:
            with synced(client):
                client.kill()
                client.start()
                problem(server, "registration", Service="web")
            assert passing(server, "connect/web") and passing(server)
            set_health(client, web, "fail")
        wait_for(lambda: not passing(server, "connect/web"), 30, what="the failure")
        problem(server, "service_check", Service="web", Severity="critical")
        if is_hosted:
            wait_for(lambda: "again with a valid token." in run(client, "troubleshoot proxy", "-sidecar-for=web").stdout, what="the remedy")
            end(server, node)
            problem(client, "task", Subject="Reading the central configuration", Detail="ACL not found")


def test_the_remedy_for_a_hosted_sidecar_whose_token_ended_before_its_first_configuration(agents, tmp_path):
    server, client, _ = start(agents)
    token = service_token(server)
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        mesh.service(client, "web", token=token["SecretID"], hosted=True, start=False)
        client.kill()
        kill_hosts(client.data_dir)
        end(server, token)
        client.start()
        wait_for(lambda: "again with a valid token." in run(client, "troubleshoot proxy", "-sidecar-for=web").stdout, 30, what="the remedy")


@pytest.mark.parametrize("seed", range(int(os.environ.get("GUARD_RUNS", "2"))))
def test_even_a_management_token_of_the_agent_never_adds_changes_or_revives_one(agents, seed):
    chance = random.Random(seed + int(os.environ.get("GUARD_SEED", "0")))
    server, client, _ = start(agents, lambda _: {"SecretID": ROOT})
    token = service_token(server)
    states = dict.fromkeys("abcd", "passing")
    for name in states:
        check = {**WEB["Check"], "CheckID": name}
        api(client, "PUT", "agent/service/register", {**WEB, "ID": name, "Check": check}, token["SecretID"])
    wait_for(lambda: len(passing(server)) == len(states), what="the instances")
    rows = {each["Service"]["ID"]: each["Service"] for each in passing(server)}
    end(server, token)
    for _ in range(14):
        name, step = chance.choice("abcd"), chance.choice(["fail", "fail", "pass", "pass", "warn", "restart", "remove"])
        with synced(client):
            if step == "restart":
                client.kill()
                client.start()
            elif step == "remove":
                api(server, "PUT", "catalog/deregister", {"Node": "dc1-c1", "ServiceID": name})
                states.pop(name, None)
            else:
                api(client, "PUT", f"agent/check/{step}/{name}")
        if step == "fail" and name in states:
            states[name] = "critical"
        assert {each["CheckID"]: each["Status"] for each in api(server, "GET", "health/checks/web")} == states, (step, name)
        assert [each["Service"] for each in api(server, "GET", "health/service/web")] == [rows[each] for each in states]
