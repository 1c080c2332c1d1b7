"""ACLs on the agent: settings adopted from the servers, down policies, token reload, and revocation of open requests."""

import http.client
import json
import select
import subprocess
import uuid

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.ports import free_port

pytestmark = pytest.mark.safety

FILTERED = "x-consul-results-filtered-by-acls"
LEAF = "/v1/agent/connect/ca/leaf/web"
NODES = 'node_prefix "" { policy = "read" } '
WEB = 'service "web" { policy = "write" } '
AGENT = 'agent_prefix "" { policy = "read" } '
EVENTS = 'event_prefix "" { policy = "read" } '
CONNECTION = {"Target": "web", "ClientCertURI": "spiffe://x.consul/ns/default/dc/dc1/svc/db"}


def start_server(agents, **acl):
    agent = agents(config={"acl": {**DENY["acl"], **acl}})
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return agent


@pytest.fixture
def server(agents):
    return start_server(agents)


def client_of(agents, server, name="n2", **config):
    return agents(f"-node={name}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config)


def register(agent, name, token=None):
    return ask(agent, "PUT", "/v1/agent/service/register", token, {"Name": name}).status


def send(agent, path, token):
    connection = http.client.HTTPConnection("127.0.0.1", agent.port, timeout=10)
    connection.request("GET", path, headers={"X-Consul-Token": token})
    return connection


def block(agent, path, token):
    index = ask(agent, "GET", path, token).headers["x-consul-index"]
    connection = send(agent, f"{path}{'&' if '?' in path else '?'}index={index}&wait=60s", token)
    readable = select.poll()  # select() fails for descriptors above 1023, which a long test run reaches
    readable.register(connection.sock, select.POLLIN)
    assert not readable.poll(100), f"{path} does not block"
    return connection


def set_rules(server, token, rules):
    policy = token["Policies"][0]
    assert ask(server, "PUT", f"/v1/acl/policy/{policy['ID']}", ROOT, {"Name": policy["Name"], "Rules": rules}).status == 200


def reload_tokens(agent, **tokens):
    file = agent.home / "agent.json"
    config = json.loads(file.read_text())
    config["acl"]["tokens"].update(tokens)
    file.write_text(json.dumps(config))
    assert ask(agent, "PUT", "/v1/agent/reload", ROOT).status == 200


def test_a_client_without_an_acl_block_adopts_and_remembers_the_servers_settings(agents, server):
    client = agents("-node=n2", server=False, wait=False)
    wait_for(lambda: register(client, "early") == 200, what="a registration before any server is known")
    assert client.put(f"/v1/agent/join/127.0.0.1:{server.ports['serf_lan']}").status == 200
    client.wait_for_leader()
    secret = token_for(server, WEB)["SecretID"]
    assert [register(client, "web"), register(client, "db", secret), register(client, "web", secret)] == [403, 403, 200]
    assert ask(client, "GET", "/v1/acl/token/self", secret).headers["x-consul-default-acl-policy"] == "deny"
    domain = wait_for(lambda: client.get("/v1/agent/connect/ca/roots").json()["TrustDomain"], what="the CA")
    connection = {**CONNECTION, "ClientCertURI": CONNECTION["ClientCertURI"].replace("x.consul", domain)}
    decision = ask(client, "POST", "/v1/agent/connect/authorize", secret, connection).json()
    assert decision == {"Authorized": False, "Reason": "Default behavior configured by ACLs"}
    assert [ask(client, "GET", "/v1/acl/templated-policies", each).status for each in (secret, ROOT)] == [403, 200]
    server.kill()
    client.kill()
    client.start(wait=False)
    assert wait_for(lambda: register(client, "web")) == 403
    client.kill()
    (client.data_dir / "acl-settings.json").write_text("{")
    client.start(wait=False)
    assert client.process.wait(10) != 0
    assert "acl-settings.json is damaged" in client.log_text()


def test_tokenless_mode_keeps_registrations_and_lends_nothing_to_callers(agents):
    server = start_server(agents, allow_tokenless_agents=True)
    ports = {name: free_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
    config = {"ports": {**ports, "grpc": -1, "grpc_tls": -1}, "dns_config": {"use_cache": True}, "acl": {"tokens": {"agent": ROOT}}}
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, port=ports["http"], config=config)
    assert register(client, "web") == 200
    wait_for(lambda: "web" in ask(client, "GET", "/v1/catalog/services?cached", ROOT).json(), what="the service")
    wait_for(lambda: ask(client, "GET", LEAF, ROOT).status == 200, what="a certificate")
    assert client.get("/v1/catalog/services?cached").json() == {}
    assert (client.get(LEAF).status, client.get("/v1/agent/self").status) == (403, 403)
    dig = ["dig", "@127.0.0.1", "-p", str(ports["dns"]), "+short", "web.service.consul"]
    assert subprocess.check_output(dig) == b""
    reload_tokens(client, dns=ROOT)
    wait_for(lambda: subprocess.check_output(dig) == b"127.0.0.1\n", what="an answer with the DNS token")


def test_a_restarted_client_shows_its_quiet_tokenless_services(agents):
    server = start_server(agents, allow_tokenless_agents=True)
    client = client_of(agents, server)

    def accepted():
        return sum(row["Count"] for row in ask(server, "GET", "/v1/acl/refusals", ROOT).json() if row["Name"] == "web")

    assert register(client, "web") == 200
    wait_for(lambda: "web" in ask(server, "GET", "/v1/catalog/services", ROOT).json(), what="the service")
    client.kill()
    before = accepted()
    client.start()
    wait_for(lambda: accepted() > before, what="the registration to be sent again")


def test_down_policies(agents, server):
    secret, recovery = token_for(server, WEB)["SecretID"], str(uuid.uuid4())
    expected = {"deny": [403, 403, 403], "allow": [200, 200, 200], "extend-cache": [200, 403, 403], "async-cache": [200, 403, 403]}
    acl = {"enabled": True, "token_ttl": "1s", "tokens": {"agent_recovery": recovery}}
    quick = {"rpc_hold_timeout": "200ms"}
    clients = {name: client_of(agents, server, name, acl={**acl, "down_policy": name}, performance=quick) for name in expected}

    def outcomes():
        cases = [("web", secret), ("db", secret), ("web", str(uuid.uuid4()))]
        return {name: [register(client, *case) for case in cases] for name, client in clients.items()}

    usual = {name: [200, 403, 403] for name in clients}
    assert outcomes() == usual
    server.kill()
    wait_for(lambda: outcomes() == expected, seconds=20, what="the down policies")
    assert ask(clients["deny"], "GET", "/v1/agent/self", recovery).status == 200
    server.start()
    wait_for(lambda: outcomes() == usual, seconds=30, what="the end of the outage")


def test_reload_replaces_configured_tokens(agents):
    old, new = str(uuid.uuid4()), str(uuid.uuid4())
    tokens = {"initial_management": ROOT, "default": ROOT, "agent_recovery": old}
    server = start_server(agents, enable_token_persistence=True, tokens=tokens)

    def statuses():
        return [ask(server, "GET", "/v1/agent/self", token).status for token in (None, old, new)]

    assert statuses() == [200, 200, 403]
    ask(server, "PUT", "/v1/agent/token/dns", ROOT, {"Token": ROOT})
    assert json.loads((server.data_dir / "acl-tokens.json").read_text()) == {"dns": ROOT}
    reload_tokens(server, default="", agent_recovery=new)
    assert statuses() == [403, 403, 200]
    ask(server, "PUT", "/v1/agent/token/default", ROOT, {"Token": ROOT})
    reload_tokens(server, default=old)
    assert statuses() == [200, 403, 200], "a persisted token overrides the configuration"
    wait_for(lambda: "acl.tokens.default is ignored" in server.log_text(), what="the warning")
    assert "require a restart to take effect" not in server.log_text()

    client = client_of(agents, server, acl={"tokens": {}}, services=[{"name": "web"}])
    wait_for(lambda: "service:write" in client.log_text(), what="a refused sync")
    reload_tokens(client, config_file_service_registration=token_for(server, WEB)["SecretID"])
    wait_for(lambda: ask(server, "GET", "/v1/catalog/service/web", ROOT).json(), what="the configured service")


def test_grants_and_revocation_reach_open_requests(agents, server):
    both = (server, client_of(agents, server))
    ask(server, "PUT", "/v1/catalog/register", ROOT, {"Node": "x", "Address": "10.0.0.1", "Service": {"Service": "web"}})
    ask(server, "PUT", "/v1/event/fire/deploy", ROOT)
    lists = ("/v1/event/list", "/v1/health/service/web?cached")
    token = token_for(server, "")
    secret = token["SecretID"]
    for agent in both:
        wait_for(lambda agent=agent: ask(agent, "GET", lists[0], ROOT).json() and ask(agent, "GET", LEAF, ROOT).status == 200)
        for path in (*lists, "/v1/agent/members"):
            assert [FILTERED in ask(agent, "GET", path, each).headers for each in (secret, ROOT, None)] == [True, False, False], path

    def open_requests(paths):
        return [block(agent, path, secret) for agent in both for path in paths]

    def open_streams():
        streams = [send(agent, f"/v1/agent/{path}", secret).getresponse() for agent in both for path in ("monitor", "metrics/stream")]
        assert [each.status for each in streams] == [200] * 4
        return streams

    def grant():
        waiting = open_requests(lists)
        set_rules(server, token, WEB + NODES + EVENTS + AGENT)
        assert [len(json.load(each.getresponse())) for each in waiting] == [1] * 4

    grant()
    assert len({ask(agent, "GET", LEAF, each).json()["PrivateKeyPEM"] for agent in both for each in (secret, secret, ROOT)}) == 4
    waiting, leaves, streams = open_requests(lists), open_requests([LEAF]), open_streams()
    set_rules(server, token, "")
    assert [json.load(each.getresponse()) for each in waiting] == [[]] * 4
    assert [each.getresponse().status for each in leaves] == [403] * 2
    for agent in both:
        assert ask(agent, "PUT", "/v1/agent/reload", ROOT).status == 200
    assert not any(b"Reloading" in each.read() for each in streams)

    grant()
    waiting, streams = open_requests([*lists, LEAF]), open_streams()
    ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT)
    assert [each.getresponse().read() for each in waiting] == [b"ACL not found"] * 6
    for each in streams:
        each.read()  # times out unless the agent ends it


def test_a_sidecar_token_is_resolved_at_a_client(agents, server):
    client = client_of(agents, server)
    secret = token_for(server, WEB)["SecretID"]
    proxy = made(server, "token", ServiceIdentities=[{"ServiceName": "web"}])["SecretID"]
    for sidecar, status in (({}, 403), ({"Token": proxy}, 200)):
        service = {"Name": "web", "Port": 80, "Connect": {"SidecarService": sidecar}}
        assert ask(client, "PUT", "/v1/agent/service/register", secret, service).status == status


def test_authorize_fails_while_connect_is_disabled(agents):
    server = agents(config={"connect": {"enabled": False}})
    for agent in (server, client_of(agents, server)):
        response = agent.request("POST", "/v1/agent/connect/authorize", CONNECTION)
        assert (response.status, response.text) == (500, "Connect must be enabled in order to use this endpoint")
