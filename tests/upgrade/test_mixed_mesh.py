"""The service mesh while its datacenters, servers and client agents run different releases."""

import signal
import socket

import pytest

from process.mesh.test_builtin_gateway import client_hello, is_turned_away, meshes, trust_domain  # noqa: F401
from process.mesh.test_sidecar_host import host_command, mesh, pair, stored  # noqa: F401
from support.access import DENY, ROOT, ask, made
from support.agent import BINARY, wait_for
from support.mesh_proxy import HOST, TIMEOUT, is_reset, passes, register_gateway
from support.mesh_traffic import api, intentions, refused, served_by, wait_for_ca
from support.peering import export, own_ports, peer
from support.peering import server as start_server
from support.replication import wait_for_state
from support.sidecar_hosts import hosts_of
from support.sites import site, wan_address
from support.upgrades import STATUS, refusal
from upgrade.cluster import SECONDS, eventually, read, write
from upgrade.old_release import BEFORE_LEVEL_8, old_agent

pytestmark = pytest.mark.safety

AUTHZ = {"Name": "builtin/ext-authz", "Arguments": {"Config": {"GrpcService": {"Target": {"URI": "127.0.0.1:9191"}}}}}


def lua(listener, **arguments):
    return {"Name": "builtin/lua", "Arguments": {"Listener": listener, "Script": "function envoy_on_request(r) end", **arguments}}


def defaults(name, extension):
    return {"Kind": "service-defaults", "Name": name, "EnvoyExtensions": [extension]}


NEWER_ENTRIES = [
    defaults("authz", AUTHZ),
    defaults("inbound", lua("inbound")),
    defaults("required", lua("outbound") | {"Required": True}),
    defaults("gateway", lua("outbound", ProxyType="api-gateway")),
    defaults("global", AUTHZ) | {"Kind": "proxy-defaults"},
    {"Kind": "service-resolver", "Name": "slow", "RequestTimeout": "-1s"},
]


def switch(agent, binary, how=signal.SIGTERM):
    agent.stop(how, SECONDS)
    agent.command[0] = str(binary)
    agent.start()


def check_replicates(primary, secondary, *entries):
    for each in entries:
        eventually(lambda each=each: write(primary, "/v1/config", each), "the write")
    for each in entries:
        eventually(lambda each=each: read(secondary, f"/v1/config/{each['Kind']}/{each['Name']}"), "the replica")


def test_a_repeated_split_destination_waits_for_the_upgrade_of_a_secondary(agents):
    primary = site(agents, "dc1").server()
    config = {"primary_datacenter": "dc1", "retry_join_wan": [wan_address(primary)]}
    secondary = site(agents, "dc2").server(config=config, binary=str(old_agent("0.13.0")))
    check_replicates(primary, secondary, {"Kind": "service-defaults", "Name": "web", "Protocol": "http"})
    canary = {"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 90}, {"Weight": 10, "RequestHeaders": {"Set": {"a": "1"}}}]}
    assert "dc2-s1.dc2" in refusal(primary, "/v1/config", "servers_not_upgraded", canary)
    switch(secondary, BINARY)
    check_replicates(primary, secondary, canary)


@pytest.mark.parametrize("release", BEFORE_LEVEL_8)
def test_entries_that_an_older_secondary_cannot_replicate_wait_for_its_upgrade(agents, release):
    primary = wait_for_ca(site(agents, "dc1").server(config=DENY))
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": {"replication": ROOT}}
    config = {"primary_datacenter": "dc1", "retry_join_wan": [wan_address(primary)], "acl": acl}
    secondary = site(agents, "dc2").server(config=config, binary=str(old_agent(release)))
    eventually(lambda: read(primary, "/v1/catalog/nodes?dc=dc2"), "the federation")
    for each in NEWER_ENTRIES:
        assert "dc2-s1.dc2" in refusal(primary, "/v1/config", "servers_not_upgraded", each)
    assert ask(primary, "GET", STATUS + "?dc=dc2", ROOT).status == 501, "an older datacenter is no outage"

    token = made(primary, "token", ExpirationTTL="100h")["AccessorID"]
    wait_for(lambda: token in ask(secondary, "GET", "/v1/acl/tokens", ROOT).text, SECONDS, what="the token's replica")
    exports = [{"Name": "web", "Namespace": "*", "Consumers": [{"Peer": "east"}]}]
    check_replicates(primary, secondary, {"Kind": "exported-services", "Name": "default", "Services": exports})
    if release != "0.10.0":
        check_replicates(primary, secondary, defaults("outbound", lua("outbound")))

    switch(secondary, BINARY)
    check_replicates(primary, secondary, *NEWER_ENTRIES)
    if release != "0.10.0":
        switch(secondary, old_agent(release))
        check_replicates(primary, secondary, {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "*", "Action": "deny"}]})
        wait_for_state(secondary, "ok", ["config-entries"])
        eventually(lambda: refusal(primary, "/v1/config", "servers_not_upgraded", NEWER_ENTRIES[0]), "a refusal after the rollback")


@pytest.mark.parametrize("release", ["0.11.0"])
def test_a_gateway_under_older_servers_keeps_the_connections_of_a_deregistered_instance(agents, meshes, release):  # noqa: F811
    dc = site(agents, "west")
    server = wait_for_ca(dc.server(config={"ports": own_ports()}, binary=str(old_agent(release))))
    west = meshes(dc.client())
    back, port = west.service(), register_gateway(west, "gateway")
    export(server, "east", back.name)
    peer(wait_for_ca(start_server(agents, "east")), server, acceptor_name="west")
    gateway = west.proxy("-gateway=mesh").ready()
    hello = client_hello(f"{back.name}.default.default.east.external.{trust_domain(west)}")
    with socket.create_server((HOST, back.port)) as listener:
        listener.settimeout(TIMEOUT)
        client = west.dial(port)
        client.sendall(hello)
        instance = west.keep(listener.accept()[0])
    assert passes(instance, client)

    west.put("/v1/agent/service/deregister/" + back.id)
    wait_for(lambda: is_turned_away(west, port, hello) and gateway.metric("gateway_failures", cause="no_route"), SECONDS)
    assert passes(instance, client)
    api(server, "DELETE", "peering/east")
    assert is_reset(client)


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
@pytest.mark.parametrize("release", ["0.11.0"])
def test_hosted_sidecars_go_forward_back_and_forward_again(agents, mesh, release, how):  # noqa: F811
    old, dc = str(old_agent(release)), site(agents, "dc1")
    server = wait_for_ca(dc.server(config=DENY, binary=old))
    token = made(server, "token", NodeIdentities=[{"NodeName": "dc1-c1", "Datacenter": "dc1"}])["SecretID"]
    client = dc.client(config={"acl": {"tokens": {"agent": token}}}, binary=old)
    back, port = pair(mesh, client)
    switch(client, BINARY, how)
    served_by(port, back)
    wait_for(lambda: len(stored(client)) == 2, SECONDS, what="the stored configurations")
    switch(server, BINARY, how)

    client.stop(how, SECONDS)
    assert hosts_of(client.data_dir)
    assert host_command("-stop", f"-data-dir={client.data_dir}").returncode == 0
    assert not hosts_of(client.data_dir) and not stored(client)
    switch(client, old)
    served_by(port, back)
    intentions(server, "back", {"front": "deny"})
    refused(port, back)

    switch(client, BINARY, how)
    intentions(server, "back", {"front": "allow"})
    served_by(port, back)


@pytest.mark.parametrize("release", ["0.12.0", "0.13.0"])
def test_hosted_sidecars_pass_between_releases_that_both_have_a_sidecar_host(agents, mesh, release):  # noqa: F811
    old = str(old_agent(release))
    server = wait_for_ca(agents(config=DENY, binary=old))
    back, port = pair(mesh, server)
    for binary in (BINARY, old, BINARY):
        before = hosts_of(server.data_dir)
        switch(server, binary)
        wait_for(lambda before=before: hosts_of(server.data_dir) - before, SECONDS, what="a sidecar host of that release")
        served_by(port, back)
        intentions(server, "back", {"front": "deny"})
        refused(port, back)
        intentions(server, "back", {"front": "allow"})
