"""Peers and services in another case. Bootstrap entries stand for those that earlier releases stored."""

import contextlib

import pytest

from support import peering
from support.access import run
from support.agent import agent, wait_for
from support.mesh_traffic import Mesh, api, entry, refused, wait_for_ca

SOURCES = [{"Name": "*", "Peer": "east", "Action": "allow"}, *({"Name": name, "Peer": "East", "Action": "deny"} for name in ("a", "b"))]
STORED = [
    {"Kind": "service-intentions", "Name": "db", "Sources": SOURCES},
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": n, "Consumers": [{"Peer": "East"}]} for n in ("db", "old")]},
]


@pytest.fixture(scope="module")
def peers():
    with (
        contextlib.closing(peering.server(agent, "east")) as east,
        contextlib.closing(peering.server(agent, "west", config_entries={"bootstrap": STORED})) as west,
    ):
        peering.peer(east, west)
        wait_for(lambda: all(api(west, "GET", "config/" + each["Kind"]) for each in STORED), what="the bootstrap entries")
        yield east, west


def status(node, peer):
    return peering.read(node, peer)["StreamStatus"]


def expect_exports(exporter, importer, names):
    assert status(exporter, importer.datacenter)["ExportedServices"] == names
    assert [each["Service"] for each in api(exporter, "GET", "exported-services")] == names
    wait_for(lambda: status(importer, exporter.datacenter)["ImportedServices"] == names, what=f"the imports {names}")


@pytest.mark.parametrize("peer", ["West", "we st", "a.b", "a/b", "wést"])
def test_no_entry_takes_a_name_that_no_peering_can_have(peers, peer):
    east, _ = peers
    for kind, fields in (
        ("exported-services", {"Services": [{"Name": "db", "Consumers": [{"Peer": peer}]}]}),
        ("service-intentions", {"Sources": [{"Name": "a", "Peer": peer, "Action": "deny"}]}),
        ("service-resolver", {"Redirect": {"Service": "db", "Peer": peer}}),
        ("service-resolver", {"Failover": {"*": {"Targets": [{"Peer": peer}]}}}),
        ("service-defaults", {"UpstreamConfig": {"Overrides": [{"Name": "db", "Peer": peer}]}}),
    ):
        response = east.put("/v1/config", {"Kind": kind, "Name": "default", **fields})
        assert response.status == 500 and f"{peer} is not a valid peer name" in response.text, (kind, response.text)


def test_a_stored_deny_applies_and_can_be_removed(peers):
    east, west = peers

    def allowed(source):
        uri = api(east, "GET", "agent/connect/ca/leaf/" + source)["ServiceURI"]
        return api(west, "POST", "agent/connect/authorize", {"Target": "db", "ClientCertURI": uri})["Authorized"]

    assert [allowed(source) for source in "abc"] == [False, False, True]
    assert west.put("/v1/config", {**STORED[0], "Sources": [*SOURCES, {"Name": "c", "Peer": "EAST", "Action": "deny"}]}).status == 500
    entry(west, "service-intentions", "db", Sources=SOURCES[:2])
    wait_for(lambda: allowed("b"), what="the removal of the deny")
    assert not allowed("a")
    api(west, "DELETE", "config/service-intentions/db")
    assert api(west, "GET", "connect/intentions") == []


def test_a_stored_export_is_listed_and_can_be_removed(peers):
    east, west = peers
    expect_exports(west, east, ["db", "old"])
    assert run(west, "services export", "-name=old", "-consumer-peers=east", "-remove").returncode == 0
    expect_exports(west, east, ["db"])


def test_exports_that_cannot_work_are_reported(peers):
    east, west = peers
    done = run(east, "services export", "-name=Consul", "-consumer-peers=west")
    assert (done.returncode, done.stdout) == (1, "") and "cannot be exported" in done.stderr
    service = {"Service": "cache", "Port": 80, "Connect": {"Native": True}}
    api(east, "PUT", "catalog/register", {"Node": "host", "Address": "127.0.0.9", "Service": service})
    done = run(east, "services export", "-name=Cache", "-consumer-peers=West")
    assert done.returncode == 0 and '"Cache" is registered as "cache"' in done.stderr
    assert '"Cache" is registered as "cache"' in status(east, "west")["Problem"]

    entry(east, "service-resolver", "virtual", Redirect={"Service": "cache"})
    rows = ", ".join(f'{{ Name = "{name}", Namespace = "*", Consumers = [{{ Peer = "west" }}] }}' for name in ("*", "consul"))
    done = run(east, "config write", "-", input=f'Kind = "exported-services"\nName = "default"\nServices = [{rows}]')
    assert done.returncode == 0 and '"consul" is never exported' in done.stderr, done.stderr
    expect_exports(east, west, ["cache", "virtual"])
    assert not status(east, "west").get("Problem")


def test_an_upstream_in_another_case_is_refused_with_a_warning(peers, tmp_path):
    west = wait_for_ca(peers[1])
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        application = mesh.service(west, "myApp", hosted=True)
        caller = mesh.service(west, "front", ["myapp"], hosted=True)
        wait_for(lambda: '"myapp" is registered as "myApp"' in west.log_text(), what="the warning")
        refused(caller.to["myapp"], application)


def test_peering_meta_has_a_reserved_prefix(peers):
    response = peers[0].request("POST", "/v1/peering/token", {"PeerName": "north", "Meta": {"consul-x": "1"}})
    assert response.status == 500 and "reserved" in response.text
