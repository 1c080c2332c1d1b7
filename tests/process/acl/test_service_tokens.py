"""A service and its checks reach the catalog with the token that registered them, and with no more than that."""

import json
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.access import DENY, ROOT, ask, made, token_for
from support.agent import has_logged, wait_for

pytestmark = pytest.mark.safety

WEB = {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}}


@pytest.fixture
def server(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    return agent


@pytest.fixture
def start_client(agents, server, tmp_path):
    def start(tokens=None, **config):
        config.setdefault("acl", {"enabled": True, "default_policy": "deny", "tokens": tokens or {}})
        join = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
        client = agents("-node=n2", join, server=False, config=config, data_dir=tmp_path / "n2")
        wait_for(lambda: "serfHealth" in checks(server), what="the client's node")
        return client

    return start


def put(agent, path, token, body=None):
    response = ask(agent, "PUT", f"/v1/{path}", token, body)
    assert response.status == 200, response.text


def writer(server, service, more=""):
    return token_for(server, f'service "{service}" {{ policy = "write" }} {more}')["SecretID"]


def node_token(server):
    return made(server, "token", NodeIdentities=[{"NodeName": "n2", "Datacenter": "dc1"}])["SecretID"]


def delete_token(server, secret):
    accessor = ask(server, "GET", "/v1/acl/token/self", secret).json()["AccessorID"]
    assert ask(server, "DELETE", f"/v1/acl/token/{accessor}", ROOT).status == 200


def checks(server, node="n2"):
    return {row["CheckID"]: row["Status"] for row in ask(server, "GET", f"/v1/health/node/{node}", ROOT).json()}


def services(server):
    return set(ask(server, "GET", "/v1/catalog/node/n2", ROOT).json()["Services"])


def local_checks(agent):
    return ask(agent, "GET", "/v1/agent/checks", ROOT).json()


@pytest.mark.parametrize("config", [{}, {"tokens": {"agent": "no-such-token"}}, {"acl": {}}], ids=["none", "invalid", "unconfigured"])
def test_a_service_token_suffices_without_an_agent_token(server, start_client, tmp_path, config):
    client, web = start_client(**config), writer(server, "web")

    def change(path, passing, body=None):
        put(client, f"agent/{path}", web, body)
        wait_for(lambda: len(ask(server, "GET", "/v1/health/service/web?passing", ROOT).json()) == passing, what=path)

    change("service/register", 1, WEB)
    change("check/register", 0, {"Name": "sealed", "ServiceID": "web", "TTL": "1h"})
    change("check/pass/sealed", 1)
    change("service/maintenance/web?enable=true", 0)
    change("service/maintenance/web?enable=false", 1)
    assert [(web in file.read_text(), file.stat().st_mode & 0o777) for file in (tmp_path / "n2/services").iterdir()] == [(True, 0o600)]
    client.kill()
    put(server, "catalog/deregister", ROOT, {"Node": "n2", "ServiceID": "web"})
    client.start()
    wait_for(lambda: "sealed" in checks(server), what="the restored service")
    change("check/fail/sealed", 0)
    change("check/deregister/sealed", 1)
    change("service/deregister/web", 0)
    assert has_logged(client, "Node info update blocked by ACLs")
    assert "Service registration blocked" not in client.log_text()
    assert web not in client.log_text()


def test_configured_services_use_their_token_or_the_agents_and_denials_are_reported(server, start_client):
    late = str(uuid.uuid4())
    configured = [{"name": "own", "token": writer(server, "own")}, {"name": "late", "token": late}, {"name": "plain"}, {"name": "denied"}]
    tokens = {"agent": node_token(server), "default": writer(server, "plain")}
    client = start_client(tokens, services=configured, telemetry={"prometheus_retention_time": "1m"})
    wait_for(lambda: services(server) == {"own", "plain"}, what="the permitted services")
    wait_for(lambda: "Service registration blocked by ACLs: service=denied" in client.log_text(), what="the log line")
    assert 'acl_blocked_service_registration{service="denied"}' in ask(client, "GET", "/v1/agent/metrics?format=prometheus", ROOT).text
    made(server, "token", SecretID=late, ServiceIdentities=[{"ServiceName": "late"}])
    wait_for(lambda: "late" in services(server), what="the retry")
    put(client, "agent/token/config_file_service_registration", ROOT, {"Token": writer(server, "denied")})
    wait_for(lambda: "denied" in services(server), what="the new token")
    wait_for(lambda: "blocked by ACLs: service=plain" in client.log_text(), what="the denial of a service that is in sync")


def test_a_deleted_token_is_replaced_by_the_agents_only_for_failure_and_removal(server, start_client):
    client, web = start_client({"agent": ROOT}), writer(server, "web")
    put(client, "agent/service/register", web, WEB)
    wait_for(lambda: "web" in services(server), what="the service")
    delete_token(server, web)
    put(client, "agent/check/fail/service:web", ROOT)
    wait_for(lambda: "Check registration blocked by ACLs: check=service:web" in client.log_text(), what="the denial")
    wait_for(lambda: checks(server)["service:web"] == "critical", what="the failure")
    put(server, "agent/service/deregister/web?node=n2", ROOT)
    wait_for(lambda: not services(server), what="the removal")


def test_only_files_of_earlier_releases_sync_as_the_node(server, start_client, tmp_path):
    client = start_client({"agent": ROOT})
    for name in ("old", "new"):
        put(client, "agent/service/register", ROOT, {"Name": name})
    client.kill()
    for file in (tmp_path / "n2/services").iterdir():
        stored = json.loads(file.read_text())
        del stored["token"]
        if stored["service"]["Name"] == "old":
            del stored["tokenIsRecorded"]
        file.write_text(json.dumps(stored))
        put(server, "catalog/deregister", ROOT, {"Node": "n2", "ServiceID": stored["service"]["ID"]})
    client.start()
    wait_for(lambda: "blocked by ACLs: service=new" in client.log_text() and services(server) == {"old"}, what="only the old service")


def test_remote_orders_need_the_permission_of_the_local_call(server, start_client):
    node, web, db = node_token(server), writer(server, "web"), writer(server, "db")
    client = start_client({"agent": node})
    put(client, "agent/service/register", web, WEB)
    put(client, "agent/service/register", db, {"Name": "db"})
    wait_for(lambda: services(server) == {"web", "db"}, what="the services")
    for token in (node, web):
        for path in ("deregister/db?node=n2", "maintenance/db?node=n2&enable=true"):
            assert ask(server, "PUT", f"/v1/agent/service/{path}", token).status == 403
    put(server, "agent/service/maintenance/web?node=n2&enable=true", web)
    wait_for(lambda: "_service_maintenance:web" in local_checks(client), what="maintenance")
    put(server, "agent/service/deregister/web?node=n2", web)
    wait_for(lambda: services(server) == {"db"}, what="the removal")
    order = {"CheckID": "_service_removal:db", "ServiceID": "db", "Type": "order"}
    put(server, "catalog/register", ROOT, {"Node": "n2", "SkipNodeUpdate": True, "Service": {"ID": "db", "Service": "web"}, "Check": order})
    wait_for(lambda: "authorized for another service" in client.log_text(), what="the ignored order")
    assert ask(client, "GET", "/v1/agent/service/db", ROOT).status == 200


def test_aliases_read_with_the_registering_token(server, start_client):
    reads_db = writer(server, "web", 'node_prefix "" { policy = "read" } service "db" { policy = "read" }')
    configured = [{"name": "configured", "alias_node": "n1", "alias_service": "db"}]
    client, web = start_client({"agent": node_token(server), "default": reads_db}, checks=configured), writer(server, "web")

    def shows(check, text):
        wait_for(lambda: text in local_checks(client)[check]["Output"], what=f"{text} in {check}")

    put(client, "agent/service/register", web, WEB)
    for agent, node in ((server, "n1"), (client, "n2")):
        put(agent, "agent/service/register", ROOT, {"Name": "db", "Check": {"TTL": "1h"}})
        put(agent, "agent/check/warn/service:db?note=private", ROOT)
        alias = {"ServiceID": "web", "AliasNode": node, "AliasService": "db"}
        put(client, "agent/check/register", reads_db, {"Name": f"allowed-{node}", **alias})
        shows(f"allowed-{node}", "private")
        put(client, "agent/check/register", web, {"Name": f"denied-{node}", **alias})
        shows(f"denied-{node}", "could not be found")
    shows("configured", "private")
    delete_token(server, reads_db)
    shows("allowed-n1", "ACL not found")
    shows("allowed-n2", "ACL not found")


def test_a_sidecar_may_have_its_own_token(server, start_client):
    client, web = start_client(), writer(server, "web")
    sidecar = {"Check": {"AliasService": "web"}}
    body = {**WEB, "Connect": {"SidecarService": sidecar}}
    assert ask(client, "PUT", "/v1/agent/service/register", web, body).status == 403
    sidecar["Token"] = writer(server, "web", 'service "web-sidecar-proxy" { policy = "write" }')
    put(client, "agent/service/register", web, body)
    wait_for(lambda: checks(server).get("service:web-sidecar-proxy") == "passing", what="the sidecar's alias")
    put(client, "agent/service/deregister/web", web)
    wait_for(lambda: not services(server), what="the removal of both")


def test_revocation_ends_a_blocking_read_of_a_local_service(server, start_client):
    for agent in (server, start_client()):
        web = writer(server, "web")
        put(agent, "agent/service/register", web, WEB)
        path = "/v1/agent/service/web?hash=" + ask(agent, "GET", "/v1/agent/service/web", web).json()["ContentHash"]
        with ThreadPoolExecutor() as pool:
            blocked = pool.submit(ask, agent, "GET", f"{path}&wait=20s", web)
            assert ask(agent, "GET", f"{path}&wait=200ms", web).status == 200
            assert not blocked.done()
            delete_token(server, web)
            assert blocked.result(timeout=5).status == 403
