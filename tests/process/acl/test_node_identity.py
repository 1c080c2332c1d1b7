"""What an agent may do without a token: by its certificate, or while tokenless agents are allowed."""

import pytest

from process.tls.test_secure import client_of, manual_server, says
from support.access import DENY, ROOT, ask, made, run
from support.agent import wait_for
from support.certificates import authority
from support.sealed import own_address, sealed_datacenter
from support.sites import site

pytestmark = pytest.mark.safety


def services(server, token=ROOT):
    response = ask(server, "GET", "/v1/catalog/services", token)
    return set(response.json()) - {"consul"} if response.status == 200 else None


def bootstrapped(server):
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return server


def node_token(server, node):
    return made(server, "token", NodeIdentities=[{"NodeName": node, "Datacenter": "dc1"}])["SecretID"]


def is_denied(agent, service):
    def logged():
        return any("Permission denied" in line and f'"{service}"' in line for line in agent.log_text().splitlines())

    wait_for(logged, what=f"the denial of {service}")


def test_a_tokenless_agent_is_a_member_and_registers_nothing(agents):
    dc = site(agents, "dc1")
    server = bootstrapped(dc.server(config=DENY))
    client = dc.client(config={"service": {"name": "payments"}, "node_meta": {"rack": "7"}})
    is_denied(client, "payments")
    row = wait_for(lambda: ask(server, "GET", "/v1/catalog/node/dc1-c1", ROOT).json(), what="the member's node")
    assert not row["Services"] and "rack" not in (row["Node"]["Meta"] or {})
    assert "denied" in run(server, "acl tokenless-agents status").stdout

    assert ask(client, "PUT", "/v1/agent/token/agent", ROOT, {"Token": node_token(server, "dc1-c1")}).status == 200
    wait_for(lambda: ask(server, "GET", "/v1/catalog/nodes?node-meta=rack:7", ROOT).json(), what="the node's own update")
    assert services(server) == set()


def test_tokenless_agents_are_listed_until_the_operator_denies_them(agents):
    dc = site(agents, "dc1")
    server = bootstrapped(dc.server(config={"acl": {**DENY["acl"], "allow_tokenless_agents": True}}))
    client = dc.client(config={"service": {"name": "payments"}})
    wait_for(lambda: services(server) == {"payments"}, what="the tokenless registration")
    assert "payments  (tokenless agent dc1-c1)" in run(server, "acl refused").stdout
    says(server, 'agent "dc1-c1" lacks service:write on "payments"')
    assert client.get("/v1/catalog/services?cached").json() == {}
    before = ask(server, "GET", "/v1/snapshot", ROOT).body

    assert run(server, "acl tokenless-agents deny", token="").returncode == 1
    assert run(server, "acl tokenless-agents deny").returncode == 0
    assert "payments" in run(server, "acl refused").stdout
    assert ask(server, "PUT", "/v1/snapshot", ROOT, before).status == 200
    server.kill()
    server.start()
    is_denied(dc.client("-node=late", config={"service": {"name": "late"}}), "late")
    assert services(server) == {"payments"}


@pytest.fixture
def secure(agents, tmp_path):
    return sealed_datacenter(agents, tmp_path, uses=2)


def test_a_join_token_limits_the_services_of_its_node(secure):
    line = secure.new_line("-service=web")
    definitions = [{"name": "web", "port": 80, "connect": {"sidecar_service": {}}}, {"name": "db"}]
    client = secure.join("n2", line=line, services=definitions)
    is_denied(client, "db")
    wait_for(lambda: services(secure.first, secure.token) == {"web", "web-sidecar-proxy"}, what="the permitted services")
    assert client.get("/v1/agent/connect/ca/leaf/web").status == 403
    assert client.put("/v1/agent/service/register", {"Name": "web", "ID": "other"}).status == 403
    for flags in (["-server", "-service=a"], ["-service=a,b"], ["-no-services", "-service=a"]):
        assert run(secure.first, "secure token", *flags, token=secure.token).returncode == 1


def test_credentials_do_not_work_under_another_name(secure):
    client = secure.join("n2", line=secure.new_line())
    client.kill()
    client.command.append("-node=dbhost")
    client.start(wait=False)
    says(client, "the join token has reached its maximum number of uses")
    assert secure.get(secure.first, "/v1/catalog/node/dbhost").json() is None


def test_a_revoked_node_needs_a_new_join_token(secure):
    def operator(*words):
        return run(secure.first, *words, token=secure.token)

    client = secure.join("n2", service={"name": "web"})
    wait_for(lambda: services(secure.first, secure.token) == {"web"}, what="the enrolled node's service")
    before = secure.get(secure.first, "/v1/snapshot").body
    assert "is a server" in operator("acl node revoke", "first").stderr
    assert "not in the catalog" in operator("acl node revoke", "typo").stderr
    assert operator("acl node reinstate", "typo").returncode == 0
    assert operator("acl node revoke", "n2").returncode == 0
    assert services(secure.first, secure.token) == set()
    assert "has been revoked" in secure.get(client, "/v1/kv/a").text
    assert secure.put(secure.first, "/v1/snapshot", before).status == 200
    assert [row["Node"] for row in secure.get(secure.first, "/v1/acl/revoked-nodes").json()] == ["n2"]

    client.stop()
    with_old_token = secure.start("n2", own_address(), wait=False)
    says(with_old_token, "it needs a new join token")
    with_old_token.kill()
    secure.join("n2", line=secure.new_line(), service={"name": "again"})
    wait_for(lambda: services(secure.first, secure.token) == {"again"}, seconds=30, what="the re-enrolled node's service")


def test_auto_encrypt_needs_node_write_and_grants_no_service(agents, tmp_path):
    ca = authority(tmp_path / "ca")
    server = bootstrapped(manual_server(agents, ca, auto_encrypt={"allow_tls": True}, **DENY))

    for token in ("", node_token(server, "other")):
        acl = {"enabled": True, "tokens": {"agent": token}}
        client = client_of(agents, server, ca, wait=False, auto_encrypt={"tls": True}, acl=acl, service={"name": "web"})
        says(client, "lacks permission 'node:write' on \"n2\"")
        assert not (client.data_dir / "credentials" / "agent.pem").exists()
    config = client.home / "agent.json"
    config.write_text(config.read_text().replace(token, node_token(server, "n2")))
    is_denied(client, "web")


def test_a_certificate_of_the_operators_ca_can_name_its_node(agents, tmp_path):
    ca = authority(tmp_path / "ca")
    server = bootstrapped(manual_server(agents, ca, **DENY))
    files = ca.sign("client", "dc1", "-additional-dnsname=n2.client.dc1.consul")
    tls = {"defaults": {**files, "verify_outgoing": True}}
    client = client_of(agents, server, ca, tls=tls, node_meta={"rack": "7"}, service={"name": "web"})
    wait_for(lambda: ask(server, "GET", "/v1/catalog/nodes?node-meta=rack:7", ROOT).json(), what="the node's own update")
    is_denied(client, "web")
