"""Which DNS names exist, and that the names in a response lead back to their objects."""

import random
import subprocess

import pytest

from support.access import DENY, token_for
from support.agent import agent, wait_for
from support.dns import resolve
from support.mesh_traffic import api, entry, wait_for_ca
from support.peering import server as start_server
from support.ports import free_port

NXDOMAIN = 3
WORDS = ["node", "service", "query", "addr", "dc1", "dc", "peer", "port", "consul", "_tcp", "Web", "a/b", "a b", "Grüße", "a\\b"]


@pytest.fixture(scope="module")
def server():
    port = free_port()
    started = start_server(agent, "dc1", "-node=Srv1.example.com", ports={"dns": port}, dns_config={"use_cache": True}, **DENY)
    try:
        started.dns_port = port
        wait_for_ca(started)
        rules = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } query_prefix "" { policy = "read" }'
        api(started, "PUT", "agent/token/dns", {"Token": token_for(started, rules + ' service "hidden" { policy = "deny" }')["SecretID"]})
        wait_for(lambda: api(started, "GET", "catalog/service/consul"), what="the server in the catalog")
        yield started
    finally:
        started.close()


def dig(server, *queries):
    """The answers to all queries in order. dig reads names with the escapes that it prints."""
    command = ["dig", "@127.0.0.1", "-p", str(server.dns_port), "+short", *" ".join(queries).split()]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout.splitlines()


def register(server, node, address, **service):
    api(server, "PUT", "catalog/register", {"Node": node, "Address": address, "Service": service})


def outcome(server, name):
    response = resolve(server.dns_port, name)
    return response.code, [each.value for each in response.answers]


def test_names_in_responses_lead_back(server):
    seeded = random.Random(60)
    names = sorted({".".join(seeded.choices(WORDS, k=seeded.randint(1, 4))) for _ in range(50)} - {"consul"})
    for n, name in enumerate(names):
        register(server, name, f"10.1.0.{n}", Service="everywhere", Port=n)
        register(server, name, f"10.1.0.{n}", Service=name, Address=f"10.2.0.{n}")
    of_nodes, of_services = ([f"10.{net}.0.{n}" for n in range(len(names))] for net in (1, 2))
    records = sorted((each.split() for each in dig(server, "everywhere.service.consul SRV +tcp")), key=lambda fields: int(fields[2]))
    assert dig(server, *(fields[3] for fields in records)) == of_nodes
    pointers = dig(server, *(f"-x {each}" for each in of_nodes + of_services))
    assert dig(server, *pointers) == of_nodes + of_services
    assert dig(server, *(each.swapcase() for each in pointers[: len(names)])) == of_nodes
    assert dig(server, "consul. NS") == ["srv1.example.com.node.dc1.consul."]
    assert dig(server, "srv1.example.com.node.dc1.consul.") == ["127.0.0.1"]


def test_names_with_others_below_them_exist(server):
    for name in ("_web._udp.service.dc1", "_web._v1.DC1.dc", "n.node", "q._udp.query", "w.service.adm.port.east.peer", "w.virtual.dc1.dc"):
        labels = [*name.split("."), "consul"]
        for at in range(1, len(labels)):
            assert outcome(server, ".".join(labels[at:])) == (0, []), labels[at:]
    # An empty response for these would end the search list of musl's resolver.
    for name in ("db", "dc9.dc", "service.dc9", "example.com", "db.service", "example.com.service", "www.node", "_db._tcp.service"):
        assert outcome(server, name + ".consul") == (NXDOMAIN, []), name


def test_named_ports(server):
    ports = [{"Name": "query", "Port": 82}, {"Name": "http", "Port": 81, "Default": True}]
    register(server, "several", "10.3.0.1", Service="mp", Tags=["v1"], Ports=ports)
    register(server, "single", "10.3.0.2", Service="mp", Port=80)
    api(server, "POST", "query", {"Name": "mp", "Service": {"Service": "mp"}})
    for name, wanted in {
        "mp.service": ["80", "81"],
        "mp.query": ["80", "81"],
        "mp.service.query.port": ["82"],
        "v1.mp.service.HTTP.port.dc1": ["81"],
        "_mp._tcp.service.query.port.dc1.dc": ["82"],
    }.items():
        assert sorted(each.split()[2] for each in dig(server, name + ".consul SRV")) == wanted, name
    assert outcome(server, "mp.service.http.port.consul") == (0, ["10.3.0.1"])
    assert outcome(server, "mp.service.other.port.consul") == (NXDOMAIN, [])


def test_a_virtual_ip_needs_no_instance(server):
    assert outcome(server, "v.virtual.consul") == (NXDOMAIN, [])
    for name in ("hidden", "v"):
        entry(server, "service-resolver", name, Redirect={"Service": "a"})
    [address] = wait_for(lambda: outcome(server, "v.virtual.consul")[1], what="the virtual IP")
    register(server, "host", "10.4.0.1", Service="v", Port=80, Connect={"Native": True})
    assert api(server, "GET", "health/service/v")[0]["Service"]["TaggedAddresses"]["consul-virtual"]["Address"] == address
    api(server, "PUT", "catalog/deregister", {"Node": "host"})
    assert outcome(server, "V.virtual.dc1.dc.consul") == (0, [address])
    assert outcome(server, "HIDDEN.virtual.consul") == outcome(server, "hidden.virtual.consul") == (NXDOMAIN, [])
    api(server, "DELETE", "config/service-resolver/v")
    wait_for(lambda: outcome(server, "v.virtual.consul") == (NXDOMAIN, []), what="the release of the virtual IP")
