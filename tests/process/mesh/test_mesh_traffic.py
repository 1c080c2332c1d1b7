"""Traffic through the built-in proxy, as a process and hosted by the agent."""

import os
import socket
import threading

import pytest

from support.access import DENY, ROOT, made, run
from support.agent import wait_for
from support.mesh_traffic import (
    HOST,
    Mesh,
    api,
    caller_of,
    dial,
    echoes,
    entry,
    intentions,
    opened,
    refused,
    served_by,
    set_health,
    spread,
    steady_traffic,
    wait_for_ca,
)
from support.sites import site, wan_address

both_ways = pytest.mark.parametrize("hosted", [False, True], ids=["process", "hosted"])


@pytest.fixture
def mesh(tmp_path):
    started = Mesh(tmp_path)
    yield started
    started.close()


@pytest.fixture
def agent(agents):
    return wait_for_ca(agents())


def service_token(agent, name):
    return made(agent, "token", ServiceIdentities=[{"ServiceName": name}])


def pair(mesh, agent, **more):
    """`back`, and the port by which `front` reaches it."""
    back = mesh.service(agent, "back", **more)
    return back, mesh.service(agent, "front", ["back"], **more).to["back"]


@pytest.mark.safety
@both_ways
def test_only_certificates_of_the_mesh_get_in(mesh, agent, agents, hosted):
    back, port = pair(mesh, agent, hosted=hosted)
    served_by(port, back)
    reached, certificate = dial(back.public, mesh.identity(agent, "native"))
    domain = api(agent, "GET", "connect/ca/roots")["TrustDomain"]
    assert reached == "back"
    assert f"spiffe://{domain}/ns/default/dc/dc1/svc/back".encode() in certificate
    before = back.hits
    assert dial(back.public)[0] is None
    assert dial(back.public, mesh.identity(wait_for_ca(agents()), "front"))[0] is None, "a certificate of another cluster"
    assert back.hits == before


def test_a_large_stream_and_a_half_close_arrive_whole(mesh, agent):
    _, port = pair(mesh, agent)
    data = os.urandom(16 << 20)
    with opened(port) as connection:

        def send():
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)

        threading.Thread(target=send, daemon=True).start()
        assert connection.makefile("rb").read() == data + b"end"


@pytest.mark.safety
def test_an_upstream_with_another_identity_gets_nothing(mesh, agent):
    other = mesh.service(agent, "other")
    stale = {"Kind": "connect-proxy", "Name": "stale", "Address": HOST, "Port": other.public, "Proxy": {"DestinationServiceName": "back"}}
    api(agent, "PUT", "agent/service/register", stale)
    wait_for(lambda: api(agent, "GET", "health/connect/back?passing"))
    front = mesh.service(agent, "front", ["back", "other"])
    served_by(front.to["other"], other)
    assert set(spread(front.to["back"], 5)) == {None}


@pytest.mark.safety
@both_ways
def test_default_deny_on_a_client_agent_with_service_tokens(mesh, agents, hosted):
    dc1 = site(agents, "dc1")
    server = wait_for_ca(dc1.server(config=DENY))
    node = made(server, "token", NodeIdentities=[{"NodeName": "dc1-c1", "Datacenter": "dc1"}])["SecretID"]
    client = dc1.client(config={"acl": {"tokens": {"agent": node}}})  # the default policy is the servers'
    token = service_token(server, "back")
    back = mesh.service(client, "back", token=token["SecretID"], hosted=hosted)
    port = mesh.service(client, "front", ["back"], token=service_token(server, "front")["SecretID"], hosted=hosted).to["back"]
    stranger = mesh.identity(server, "stranger")
    wait_for(lambda: dial(back.public, stranger)[1], what="the public listener")
    wait_for(lambda: api(server, "GET", "health/connect/back?passing"))
    refused(port, back)
    assert back.hits == 0
    assert run(server, "intention create", "front", "back").returncode == 0
    served_by(port, back)
    assert dial(back.public, stranger)[0] is None
    assert run(server, "intention delete", "front", "back").returncode == 0
    refused(port, back)
    intentions(server, "back", {"front": "allow"})
    served_by(port, back)
    # It would not hear of a deny any more.
    api(server, "DELETE", f"acl/token/{token['AccessorID']}")
    refused(port, back)


@pytest.mark.safety
def test_a_token_for_one_service_runs_no_proxy_for_another(mesh, agents):
    agent = wait_for_ca(agents(config=DENY))
    vault = mesh.service(agent, "vault", start=False)
    mesh.sidecar(agent, vault, service_token(agent, "front")["SecretID"])
    assert vault.proxy.wait(60) == 1
    assert "service:write" in mesh.log_of(vault)


@pytest.mark.safety
def test_the_most_specific_intention_decides(mesh, agent):
    back, port = pair(mesh, agent)
    served_by(port, back)
    intentions(agent, "*", {"*": "deny"})
    refused(port, back)
    intentions(agent, "*", {"*": "deny", "front": "allow"})
    served_by(port, back)
    intentions(agent, "back", {"*": "deny"})
    refused(port, back)
    intentions(agent, "back", {"*": "deny", "front": "allow"})
    served_by(port, back)


@pytest.mark.safety
@both_ways
def test_a_deny_closes_the_connections_that_it_forbids_and_no_others(mesh, agent, hosted):
    back, port = pair(mesh, agent, hosted=hosted)
    bystander = mesh.service(agent, "bystander", ["back"], hosted=hosted).to["back"]
    with opened(port) as doomed, opened(bystander) as unrelated, steady_traffic(bystander):
        assert run(agent, "intention create", "-deny", "front", "back").returncode == 0
        wait_for(lambda: not echoes(doomed), what="the end of the denied connection")
        assert caller_of(port) is None
        api(agent, "PUT", "connect/intentions/exact?source=front&destination=back", {"Action": "allow"})
        served_by(port, back)
        assert echoes(unrelated)


@pytest.mark.safety
def test_an_l7_intention_denies_and_says_why(mesh, agent):
    back, port = pair(mesh, agent)
    served_by(port, back)
    entry(agent, "service-defaults", "back", Protocol="http")
    entry(
        agent, "service-intentions", "back", Sources=[{"Name": "front", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}]
    )
    refused(port, back)
    wait_for(lambda: "Envoy" in mesh.log_of(back))


def test_traffic_follows_instances_and_their_health(mesh, agent):
    port = mesh.service(agent, "front", ["back"]).to["back"]
    one = mesh.service(agent, "back", ID="back1")
    served_by(port, one)
    two = mesh.service(agent, "back", ID="back2", hosted=True)
    served_by(port, one, two)
    set_health(agent, one, "fail")
    served_by(port, two)
    set_health(agent, two, "fail")
    refused(port, two)
    set_health(agent, one, "pass")
    set_health(agent, two, "pass")
    served_by(port, one, two)
    api(agent, "PUT", "agent/service/deregister/back2")
    served_by(port, one)
    wait_for(lambda: not dial(two.public, mesh.identity(agent, "front"))[1], what="the end of the hosted sidecar")


def test_subsets_redirects_failover_and_splits(mesh, agent):
    one, two = (mesh.service(agent, "back", ID=f"back-{each}", Meta={"version": each}, hosted=True) for each in ("v1", "v2"))
    spare = mesh.service(agent, "spare", hosted=True)
    port = mesh.service(agent, "front", ["back"]).to["back"]
    served_by(port, one, two)
    subsets = {each: {"Filter": f'Service.Meta.version == "{each}"'} for each in ("v1", "v2")}
    with steady_traffic(port):
        entry(agent, "service-resolver", "back", Subsets=subsets, DefaultSubset="v2")
        served_by(port, two)
        entry(agent, "service-resolver", "back", Redirect={"Service": "spare"})
        served_by(port, spare)
        entry(agent, "service-resolver", "back", Subsets=subsets, DefaultSubset="v1", Failover={"*": {"Service": "spare"}})
        served_by(port, one)
        set_health(agent, one, "fail")
        served_by(port, spare)
        set_health(agent, one, "pass")
        served_by(port, one)
        entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})
        entry(agent, "service-splitter", "back", Splits=[{"Weight": 50, "ServiceSubset": "v2"}, {"Weight": 50, "Service": "spare"}])
        served_by(port, two, spare)


def test_a_prepared_query_is_an_upstream(mesh, agent):
    back = mesh.service(agent, "back", hosted=True)
    wait_for(lambda: api(agent, "GET", "health/connect/back?passing"))
    api(agent, "POST", "query", {"Name": "nearest", "Service": {"Service": "back"}})
    served_by(mesh.service(agent, "front", [{"DestinationType": "prepared_query", "DestinationName": "nearest"}]).to["nearest"], back)


@pytest.mark.long
def test_a_new_root_fails_no_connection(mesh, agent):
    back, front = mesh.service(agent, "back"), mesh.service(agent, "front", ["back"], hosted=True)
    observer = mesh.identity(agent, "observer")
    with opened(front.to["back"]) as old, steady_traffic(front.to["back"]):
        before = [dial(each.public, observer)[1] for each in (back, front)]
        assert all(before)
        api(agent, "PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        for each, certificate in zip((back, front), before, strict=True):
            wait_for(lambda e=each, c=certificate: dial(e.public, observer)[1] not in (c, b""), seconds=60, every=0.1, what="a new leaf")
        assert echoes(old)


@pytest.mark.safety
@pytest.mark.parametrize("down_policy", ["extend-cache", "deny"])
def test_proxies_outlast_their_agent_and_all_servers(mesh, agents, down_policy):
    config = {"acl": {**DENY["acl"], "down_policy": down_policy, "token_ttl": "1s", "tokens": {"initial_management": ROOT, "agent": ROOT}}}
    dc1 = site(agents, "dc1")
    server = wait_for_ca(dc1.server(config=config))
    client = dc1.client(config=config)
    intentions(server, "back", {"front": "allow"})
    back = mesh.service(client, "back", token=service_token(server, "back")["SecretID"])
    port = mesh.service(client, "front", ["back"], token=service_token(server, "front")["SecretID"]).to["back"]
    with opened(port) as old:
        with steady_traffic(port) as more_traffic:
            server.kill()
            more_traffic()
            client.kill()
            more_traffic()
            client.start(wait=False)
            wait_for(lambda: client.get("/v1/agent/connect/proxy/back-sidecar-proxy").status == 503, seconds=60, what="the agent")
        server.start()
        wait_for(client.has_leader, seconds=60)
        served_by(port, back)
        assert echoes(old)
    wait_for_ca(server)
    intentions(server, "back", {"front": "deny"})
    refused(port, back)


def test_a_hosted_sidecar_comes_back_with_its_agent(mesh, agent):
    back, port = pair(mesh, agent, hosted=True)
    served_by(port, back)
    with opened(port):
        assert agent.stop() == 1, "a server that has not left; a crash would be negative"
    agent.start()
    served_by(port, back)


@pytest.mark.safety
def test_another_datacenter_is_an_upstream_and_a_failover_target(mesh, agents):
    config = {"primary_datacenter": "dc1"}
    one = wait_for_ca(site(agents, "dc1").server(config=config))
    two = wait_for_ca(site(agents, "dc2").server(f"-retry-join-wan={wan_address(one)}", config=config))
    near, far = mesh.service(one, "back", ID="near", hosted=True), mesh.service(two, "back", ID="far")
    direct = mesh.service(one, "front", [{"DestinationName": "back", "Datacenter": "dc2"}]).to["back"]
    served_by(direct, far)
    entry(one, "service-resolver", "back", Failover={"*": {"Datacenters": ["dc2"]}})
    port = mesh.service(one, "batch", ["back"]).to["back"]
    served_by(port, near)
    set_health(one, near, "fail")
    served_by(port, far)
    intentions(one, "back", {"front": "deny"})  # written in the primary, enforced in the secondary
    refused(direct, far)
    served_by(port, far)


@pytest.mark.safety
@both_ways
def test_suggested_intentions_keep_exactly_the_observed_traffic(mesh, agent, hosted):
    entry(agent, "proxy-defaults", "global", Config={"audit_connections": True})
    back, port = pair(mesh, agent, hosted=hosted)
    served_by(port, back)
    wait_for(lambda: api(agent, "GET", "connect/intentions/observed"), what="a report")
    suggested = [line.split() for line in run(agent, "intention suggest").stdout.splitlines() if line.startswith("troupe ")]
    assert [words[-2:] for words in suggested] == [["front", "back"]]
    with steady_traffic(port):
        assert run(agent, "intention create", *suggested[0][3:]).returncode == 0
        assert run(agent, "intention create", "-deny", "*", "*").returncode == 0
        stranger = mesh.identity(agent, "stranger")
        wait_for(lambda: dial(back.public, stranger)[0] is None, what="default deny")


@pytest.mark.safety
@pytest.mark.long
def test_a_proxy_with_a_revoked_token_ends_its_open_connections(mesh, agents):
    agent = wait_for_ca(agents(config=DENY))
    intentions(agent, "*", {"*": "allow"})
    tokens = {name: service_token(agent, name) for name in ("process", "hosted")}
    for name, token in tokens.items():
        mesh.service(agent, name, token=token["SecretID"], hosted=name == "hosted")
    front = mesh.service(agent, "front", list(tokens))
    with opened(front.to["process"]) as one, opened(front.to["hosted"]) as other:
        for token in tokens.values():
            api(agent, "DELETE", f"acl/token/{token['AccessorID']}")
        wait_for(lambda: [echoes(one), echoes(other)] == [False, False], seconds=60, every=0.5, what="the end of both connections")


def test_the_log_names_a_misspelled_key_and_why_an_upstream_has_no_instance(mesh, agent):
    config = {"max_inbound_connection": 1, "local_request_timeout_ms": 5, "protocol": "tcp"}
    front = mesh.service(agent, "front", [{"DestinationName": "back", "Datacenter": "dc9"}], proxy={"Config": config})
    wait_for(lambda: caller_of(front.to["back"]) is None and "refused a connection" in mesh.log_of(front), seconds=30, every=0.2)
    lines = mesh.log_of(front).splitlines()
    (typo,) = [line for line in lines if "did you mean" in line]
    assert '"max_inbound_connection" is ignored; did you mean "max_inbound_connections"?' in typo
    assert "No path to datacenter" in next(line for line in lines if "refused a connection" in line)


def test_creating_an_intention_twice_names_the_remedy(agent):
    assert run(agent, "intention create", "web", "db").returncode == 0
    again = run(agent, "intention create", "-deny", "web", "db")
    assert again.returncode == 1 and "use -replace" in again.stderr
