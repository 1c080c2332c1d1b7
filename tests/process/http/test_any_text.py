"""Texts that are none, on real agents: no request, check or name ends a server, now or at its next start."""
import base64
import json
import os
import subprocess

import pytest

from support.agent import BINARY, has_logged, wait_for

LATIN_1 = b"caf\xe9"
SHOWN = "caf\ufffd"


def run(agent, *words, given=None):
    done = subprocess.run([BINARY, *words[:2], f"-http-addr=127.0.0.1:{agent.port}", *words[2:]], input=given,
                          timeout=20, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


def restarted(agent):
    agent.kill()
    agent.start()
    return agent


def test_a_key_is_bytes_to_all_who_use_it(agents):
    agent = agents()
    assert agent.put("/v1/kv/caf%E9", "1").text == "true"
    restarted(agent)
    assert agent.get("/v1/kv/caf%E9?raw").text == "1"
    [entry] = agent.get("/v1/kv/?recurse").json()
    assert entry["Key"] == SHOWN
    assert base64.b64decode(entry["KeyBytes"]) == LATIN_1
    assert agent.get("/v1/kv/?keys").json() == [SHOWN]

    as_typed = b'[{"KV": {"Verb": "set", "Key": "caf\xe9", "Value": "Mg=="}}, {"KV": {"Verb": "get", "Key": "caf\xe9"}}]'
    results = agent.put("/v1/txn", as_typed).json()["Results"]
    assert [base64.b64decode(each["KV"]["KeyBytes"]) for each in results] == [LATIN_1] * 2
    named = json.dumps([{"KV": {"Verb": "get", "KeyBytes": entry["KeyBytes"]}}])
    assert agent.put("/v1/txn", named).json()["Results"][0]["KV"]["Value"] == "Mg=="
    assert agent.get("/v1/kv/caf%E9?raw").text == "2"

    assert run(agent, "kv", "get", LATIN_1) == b"2\n"
    assert run(agent, "kv", "get", "-recurse", "ca") == LATIN_1 + b":2\n"
    exported = run(agent, "kv", "export")
    assert run(agent, "kv", "delete", LATIN_1) == b"Success! Deleted key: " + LATIN_1 + b"\n"
    assert agent.get("/v1/kv/caf%E9").status == 404
    run(agent, "kv", "import", "-", given=exported)
    assert agent.get("/v1/kv/caf%E9?raw").text == "2"


def nested_proxy(levels):
    config = 1
    for _ in range(levels):
        config = {"a": config}
    return {"Node": "x", "Address": "10.0.0.1", "Service": {
        "Kind": "connect-proxy", "Service": "p", "Port": 9,
        "Proxy": {"DestinationServiceName": "w", "Config": config}}}


def deep_requests():
    deep = nested_proxy(40)
    return [
        ("/v1/catalog/register", deep),
        ("/v1/agent/service/register", {"Name": "p", "Kind": "connect-proxy", "Port": 9, "Proxy": deep["Service"]["Proxy"]}),
        ("/v1/txn", [{"Node": {"Verb": "set", "Node": {"Node": "x", "Address": "10.0.0.1"}}},
                     {"Service": {"Verb": "set", "Node": "x", "Service": deep["Service"]}}])]


def client_of(agents, server, name):
    lan = json.loads((server.home / "agent.json").read_text())["ports"]["serf_lan"]
    return agents(f"-node={name}", f"-retry-join=127.0.0.1:{lan}", server=False)


@pytest.fixture
def datacenter(agents):
    """A server and a client agent."""
    server = agents()
    return server, client_of(agents, server, "n2")


def test_what_is_nested_too_deeply_is_refused_at_every_agent(datacenter):
    for agent in datacenter:
        for path, body in deep_requests():
            answer = agent.put(path, body)
            assert (answer.status, "nested too deeply" in answer.text) == (400, True), (path, answer.text)
        assert agent.put("/v1/catalog/register", nested_proxy(31)).status == 200
    assert restarted(datacenter[0]).put("/v1/kv/a", "1").text == "true"


def test_stray_bytes_in_a_request_are_taken_as_they_are_shown(datacenter):
    for agent in datacenter:
        assert agent.put("/v1/agent/service/register", {"Name": "w", "Check": {"TTL": "60s"}}).status == 200
        for path, status in (("/v1/kv/a?acquire=%FF", 500), ("/v1/kv/a?release=%FF", 200),
                             ("/v1/session/destroy/%FF", 200), ("/v1/agent/check/pass/service:w?note=caf%E9", 200),
                             ("/v1/agent/service/maintenance/w?enable=true&reason=caf%E9", 200),
                             ("/v1/agent/maintenance?enable=true&reason=caf%E9", 200)):
            answer = agent.put(path)
            assert answer.status == status, (path, answer.text)
        checks = agent.get("/v1/agent/checks").json()
        assert checks["service:w"]["Output"] == SHOWN
        assert checks["_node_maintenance"]["Notes"] == checks["_service_maintenance:w"]["Notes"] == SHOWN
        assert agent.get("/v1/health/service/caf%E9").json() == []
    server = restarted(datacenter[0])
    assert {each["Notes"] for each in server.get("/v1/health/state/critical").json()} == {SHOWN}


def test_a_long_report_is_cut_between_letters_and_holds_up_nobody(datacenter):
    server, client = datacenter

    def status_in_catalog(service):
        return [each["Status"] for each in server.get(f"/v1/health/checks/{service}").json()]

    for agent, name in ((server, "a"), (client, "b")):
        assert agent.put("/v1/agent/service/register", {"Name": name, "Check": {"TTL": "60s"}}).status == 200
        for begin in ("", "a"):  # the limit falls inside a letter for one of them
            for status in ("passing", "critical"):
                report = {"Status": status, "Output": begin + "ä" * 3000}
                assert agent.put(f"/v1/agent/check/update/service:{name}", report).status == 200
                wait_for(lambda: status_in_catalog(name) == [status], what=f"{name} {status} in the catalog")
    [check] = restarted(server).get("/v1/health/checks/a").json()
    assert check["Output"].startswith("a" + "ä" * 2047 + " ... (captured 4095 of")


def test_a_node_may_have_any_name(agents, datacenter):
    server, _ = datacenter
    other = client_of(agents, server, os.fsdecode(LATIN_1))
    assert other.put("/v1/agent/service/register", {"Name": "w"}).status == 200

    def nodes_of_service():
        return [each["Node"] for each in server.get("/v1/catalog/service/w").json()]

    wait_for(lambda: nodes_of_service() == [SHOWN], what="the service of the node")
    assert SHOWN in [each["Name"] for each in server.get("/v1/agent/members").json()]
    assert has_logged(other, "node_name is not UTF-8")
    restarted(server)
