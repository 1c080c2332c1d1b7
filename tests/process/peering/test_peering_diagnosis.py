"""The CLI names misspelt peers and services, removes exports, and finds why an imported upstream fails."""

import json

from support.access import DENY, ROOT, run, token_for
from support.agent import wait_for
from support.mesh_traffic import api, entry, wait_for_ca
from support.peering import export, generate_token, peer, server, wait_for_state
from support.ports import free_port

AS_ROOT = {"X-Consul-Token": ROOT}
NO_EATS = 'Warning: there is no peering "eats". Did you mean "east"?\n'


def register(agent, name, **fields):
    api(agent, "PUT", "agent/service/register", {"Name": name, "Address": "127.0.0.1", "Port": free_port(), **fields})


def register_proxy(agent, service, **proxy):
    register(agent, f"{service}-sidecar-proxy", Kind="connect-proxy", Proxy={"DestinationServiceName": service, **proxy})


def test_misspelt_names_are_reported_and_exports_removed(agents):
    west = wait_for_ca(server(agents, "west", **DENY))
    generate_token(west, "east", AS_ROOT)
    register(west, "web")
    wait_for(lambda: "web" in api(west, "GET", "catalog/services"))
    entry(west, "service-resolver", "alias", Redirect={"Service": "web"})
    mesh_only = token_for(west, 'mesh = "write"')["SecretID"]

    def exporting(*flags, token=ROOT):
        done = run(west, "services export", *flags, token=token)
        return done.returncode, done.stderr

    def exports():
        services = api(west, "GET", "config/exported-services/default").get("Services") or []
        return {each["Name"]: [consumer["Peer"] for consumer in each["Consumers"]] for each in services}

    assert exporting("-name=web", "-consumer-peers=east,eats") == (0, NO_EATS)
    assert exporting("-name=wbe", "-consumer-peers=east") == (0, 'Warning: no service "wbe" is registered. Did you mean "web"?\n')
    assert exporting("-name=web", "-consumer-peers=eats", token=mesh_only) == (0, "")
    assert exporting("-name=alias", "-consumer-peers=east") == (0, "")

    before = exports()
    for flags, text in [
        (["-name=web", "-consumer-peers=east,north"], 'not exported to "north"'),
        (["-name=alais"], 'Did you mean "alias"?'),
        (["-name=web", "-consumer-peers="], "-consumer-peers flag"),
    ]:
        code, error = exporting("-remove", *flags)
        assert code == 1 and text in error and exports() == before
    assert exporting("-remove", "-name=WEB", "-consumer-peers=eats") == exporting("-remove", "-name=wbe") == (0, "")
    assert exports() == {"web": ["east"], "alias": ["east"]}
    assert exporting("-name=*", "-consumer-peers=east") == (0, "")
    code, error = exporting("-remove", "-name=web")
    assert code == 1 and 'still exported to east by "*"' in error
    assert exporting("-remove", "-name=*") == exporting("-remove", "-name=alias") == (0, "")
    assert exports() == {}

    for written, warning in [
        ({"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "a", "Peer": "eats", "Action": "deny"}]}, NO_EATS),
        ({"Kind": "service-resolver", "Name": "db", "Failover": {"*": {"Targets": [{"Peer": "eats"}, {"Peer": "east"}]}}}, NO_EATS),
        ({"Kind": "exported-services", "Name": "default", "Services": [{"Name": "a", "Consumers": [{"Peer": "eats"}]}]}, NO_EATS),
        ({"Kind": "service-defaults", "Name": "web", "Meta": {"Peer": "eats"}}, ""),
    ]:
        done = run(west, "config write", "-", input=json.dumps(written))
        assert (done.returncode, done.stderr) == (0, warning)
    done = run(west, "intention create", "peer:eats/a", "web")
    assert done.returncode == 1 and "config write" in done.stderr

    done = run(west, "peering delete", "-name=eats")
    assert (done.returncode, done.stdout) == (0, "")
    assert done.stderr == 'There is no peering "eats"; nothing was deleted. Did you mean "east"?\n'


def test_troubleshoot_names_the_fault_of_a_peer(agents):
    east, west = (wait_for_ca(server(agents, name, **DENY)) for name in ("east", "west"))
    peer(east, west, headers=AS_ROOT)
    targets = (("db", "west"), ("cache", "west"), ("queue", "wset"))
    register_proxy(east, "web", Upstreams=[{"DestinationName": n, "DestinationPeer": p, "LocalBindPort": free_port()} for n, p in targets])
    entry(east, "service-intentions", "web", Sources=[{"Name": "a", "Peer": "wets", "Action": "allow"}])
    own = token_for(east, 'service "web" { policy = "write" } service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }')

    def reports(upstream, text, token=ROOT):
        runs = []

        def matches():
            runs.append(run(east, "troubleshoot proxy", "-proxy-id=web-sidecar-proxy", f"-upstream={upstream}", token=token))
            return text in runs[-1].stdout

        try:
            wait_for(matches, seconds=30, every=0.2, what=text)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{runs[-1].stdout}{runs[-1].stderr}") from None
        return runs[-1].stdout

    reports("queue", 'FAILED There is no peering "wset". Did you mean "west"?')
    reports("db", 'FAILED The intention peer:wets/a => web (allow) matches no caller: there is no peering "wets". Did you mean "west"?')
    assert "note Not checked: whether the imports" in reports("db", "A token with peering:read shows which", own["SecretID"])
    register(west, "db")
    register(west, "cache")
    register_proxy(west, "db")
    assert "services export -name=db" in reports("db", "FAILED Peer west exports no instance of db")
    export(west, "east", "db", "cache", headers=AS_ROOT)
    reports("db", "FAILED Peer west exports db, but announces no mesh gateway")
    register(west, "gateway", Kind="mesh-gateway")
    reports("cache", "FAILED Peer west exports cache and has a mesh gateway, but the service is not in its mesh")
    assert "ok The peering west is ACTIVE" in reports("db", "ok db of peer west has 1 healthy")
    west.stop()
    wait_for_state(east, "west", "FAILING", AS_ROOT)
    reports("db", "FAILED The peering west is FAILING, so its imported instances and their health are stale since 2")
