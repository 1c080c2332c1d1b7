"""Nodes with an IPv4 and an IPv6 address, on the LAN and the WAN."""

import json
import pathlib
import re
import socket
import subprocess
import urllib.request

import pytest

from support.agent import BINARY, has_logged, wait_for
from support.dns import AAAA, NOERROR, A, resolve
from support.ports import free_port

DUAL = {"advertise_addr_ipv6": "2001:db8::1", "advertise_addr_wan_ipv4": "198.51.100.1", "advertise_addr_wan_ipv6": "2001:db8:1::1"}


def records(port, name):
    return [each.value for kind in (A, AAAA) for each in resolve(port, name, kind).answers]


def test_a_client_reaches_a_dual_stack_server_and_resolves_both_addresses(agents):
    server, port = agents("-node=s", config={**DUAL, "service": {"name": "web"}, "tagged_addresses": {"vpn": "10.9.0.1"}}), free_port()
    client = agents(f"-dns-port={port}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    for name in ("s.node.consul", "web.service.consul"):
        wait_for(lambda name=name: records(port, name) == ["127.0.0.1", "2001:db8::1"], what=name)
    assert client.get("/v1/catalog/node/s").json()["Node"]["TaggedAddresses"]["vpn"] == "10.9.0.1"
    wait_for(lambda: records(port, "n1.node.consul") == ["127.0.0.1"])
    response = resolve(port, "n1.node.consul", AAAA)
    assert (response.code, response.answers) == (NOERROR, [])


@pytest.mark.parametrize(("translates", "expected"), [(True, ["198.51.100.1", "2001:db8:1::1"]), (False, ["127.0.0.1", "2001:db8::1"])])
def test_another_datacenter_resolves_both_addresses(agents, translates, expected):
    large = [{"name": "large", "id": str(number), "meta": {"text": "x" * 500}} for number in range(150)]
    first, port = agents("-node=s", config={**DUAL, "services": [{"name": "web"}, *large]}), free_port()
    join = f"-retry-join-wan=127.0.0.1:{first.ports['serf_wan']}"
    second = agents("-datacenter=dc2", f"-dns-port={port}", join, config={"translate_wan_addrs": translates})
    wait_for(lambda: len(first.get("/v1/catalog/service/large").json()) == len(large), 60)
    for name in ("s.node.dc1.consul", "web.service.dc1.consul", "large.service.dc1.consul"):
        wait_for(lambda name=name: records(port, name) == expected, 30, what=name)
    assert second.get("/v1/catalog/node/s?dc=dc1").json()["Node"]["TaggedAddresses"]["lan_ipv4"] == "127.0.0.1"


def test_a_cluster_with_only_advertise_addr_ipv6_runs(agents):
    config = {"advertise_addr_ipv6": "::1"}
    server = agents("-node=s", "-bind=::", config=config)
    client = agents("-bind=::", f"-retry-join=[::1]:{server.ports['serf_lan']}", config=config, server=False)
    assert client.put("/v1/kv/a", "1").json() is True
    assert [member["Addr"] for member in client.get("/v1/agent/members").json()] == ["::1", "::1"]


@pytest.mark.parametrize("key", ["advertise_addr", "advertise_addr_wan"])
@pytest.mark.parametrize(
    ("bind", "address", "is_dialed"),
    [
        ("127.0.0.1", "127.0.0.9", False),
        ("192.0.2.1", "2001:db8::1", False),
        ("192.0.2.1", "127.0.0.1", False),
        ("192.0.2.1", "198.51.100.1", True),
        ("0.0.0.0", "198.51.100.1", True),
        ("::", "2001:db8::1", True),
    ],
)
def test_the_address_of_a_family_is_dialed_only_if_it_can_reach_the_listener(tmp_path, key, bind, address, is_dialed):
    config = {"data_dir": "data", "bind_addr": bind, f"{key}_ipv{6 if ':' in address else 4}": address}
    if key != "advertise_addr":
        config["advertise_addr"] = "192.0.2.1"
    (tmp_path / "agent.json").write_text(json.dumps(config))
    done = subprocess.run([BINARY, "validate", "-show-settings", tmp_path], capture_output=True, text=True, check=True)
    assert json.loads(done.stdout)[key]["Value"] == (address if is_dialed else config.get("advertise_addr", bind))
    assert (f"Set {key} to choose" in done.stderr) == is_dialed


def ipv6_listeners(agent, protocol):
    """The addresses by port, as the kernel prints them."""
    rows = [line.split() for line in pathlib.Path(f"/proc/{agent.process.pid}/net/{protocol}6").read_text().splitlines()[1:]]
    return {(int(row[1][-4:], 16), row[1][:-5]) for row in rows if row[3] in ("0A", "07")}


def test_the_ipv4_wildcard_gains_the_ipv6_loopback_and_no_more(agents):
    dns, grpc = free_port(), free_port()
    agent = agents("-client=0.0.0.0", f"-dns-port={dns}", f"-grpc-port={grpc}")
    has_logged(agent, "agent running!")
    for protocol, port in (("tcp", agent.port), ("tcp", grpc), ("tcp", dns), ("udp", dns)):
        assert [address for at, address in ipv6_listeners(agent, protocol) if at == port] == ["00000000000000000000000001000000"]
    with urllib.request.urlopen(f"http://[::1]:{agent.port}/v1/status/leader", timeout=30) as response:
        assert "127.0.0.1" in json.load(response)


def test_the_ipv6_loopback_is_optional(agents):
    port, dns = free_port(), free_port()
    with socket.create_server(("::1", port), family=socket.AF_INET6):
        agent = agents("-client=0.0.0.0", f"-dns-port={dns}", config={"addresses": {"dns": "0.0.0.0 ::"}}, port=port)
        has_logged(agent, "agent running!")
    assert re.findall(r"(\S+): serving IPv4 only", agent.log_text()) == ["ports.http"]


def test_the_ipv6_loopback_takes_no_write_access_from_localhost(agents):
    agent = agents("-client=0.0.0.0", "-allow-write-http-from=127.0.0.0/8")
    has_logged(agent, "agent running!")
    with socket.create_connection(("127.0.0.1", agent.port)), pytest.raises(ConnectionRefusedError):
        socket.create_connection(("::1", agent.port))
