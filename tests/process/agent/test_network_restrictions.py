"""allow_write_http_from, the gossip pools' allowed CIDRs, and restrictions that the agent cannot enforce."""

import http.client
import json
import socket
import subprocess

import pytest

from support.agent import BINARY, answer, wait_for

pytestmark = pytest.mark.safety


def send(connection, method):
    connection.request(method, "/v1/kv/a", headers={"X-Forwarded-For": "127.0.0.2"})
    response = answer(connection.getresponse())
    connection.close()
    return response.status, response.text


def test_only_listed_networks_may_write(agents, tmp_path):
    path = tmp_path / "s"
    agent = agents("-allow-write-http-from=127.0.0.2/31", config={"addresses": {"http": f"127.0.0.1 unix://{path}"}})

    def source(address):
        return http.client.HTTPConnection("127.0.0.1", agent.port, source_address=(address, 0))

    assert send(source("127.0.0.3"), "PUT") == (200, "true")
    for address in ("127.0.0.1", "127.0.0.4"):
        for method in ("PUT", "DELETE"):
            assert send(source(address), method) == (403, "Access is restricted")
        assert [send(source(address), method)[0] for method in ("GET", "OPTIONS", "PATCH")] == [200, 200, 405]
    local = http.client.HTTPConnection("localhost")
    local.sock = socket.socket(socket.AF_UNIX)
    local.sock.connect(str(path))
    assert send(local, "PUT") == (403, "Access is restricted")


@pytest.mark.parametrize("pool", ["lan", "wan"])
def test_only_listed_networks_become_members(agents, pool):
    guarded = agents(f"-serf-{pool}-allowed-cidrs=127.0.0.0/30")
    is_wan = pool == "wan"
    join = f"-retry-join{'-wan' if is_wan else ''}=127.0.0.1:{guarded.ports['serf_' + pool]}"
    for name, address in (("inside", "127.0.0.2"), ("outside", "127.0.0.9")):
        agents(f"-node={name}", f"-bind={address}", f"-datacenter={name if is_wan else 'dc1'}", join, server=is_wan, wait=False)

    def members():
        return {each["Name"].split(".")[0] for each in guarded.get("/v1/agent/members" + ("?wan=1" if is_wan else "")).json()}

    wait_for(lambda: "127.0.0.9 is outside the allowed CIDRs" in guarded.log_text(), what="the rejection")
    wait_for(lambda: "inside" in members(), what="the allowed member")
    assert members() == {"n1", "inside"}


def test_an_agent_outside_its_own_cidrs_does_not_start(agents):
    agent = agents("-serf-lan-allowed-cidrs=127.0.1.0/24", wait=False)
    assert agent.process.wait(20) == 1
    assert "serf_lan_allowed_cidrs must include this agent's advertise address, 127.0.0.1" in agent.log_text()


def test_bootstrap_entries_that_cannot_be_enforced_fail_the_start_and_validation(agents, tmp_path):
    entry = {"Kind": "control-plane-request-limit", "Name": "okta"}
    config = {"config_entries": {"bootstrap": [{"Kind": "proxy-defaults", "Name": "global"}, entry]}}
    why = "config_entries.bootstrap[1]: this version cannot enforce this control-plane-request-limit entry"
    agent = agents(config=config, wait=False)
    assert agent.process.wait(20) == 1
    assert why in agent.log_text()
    (tmp_path / "a.json").write_text(json.dumps({**config, "data_dir": str(tmp_path), "bind_addr": "127.0.0.1"}))
    validated = subprocess.run([BINARY, "validate", str(tmp_path)], capture_output=True, text=True, check=False)
    assert validated.returncode == 1
    assert why in validated.stdout + validated.stderr
