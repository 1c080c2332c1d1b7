"""A write is authorized by everything that it touches, including the stored rows that it replaces."""

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for

pytestmark = pytest.mark.safety

WEB = 'service_prefix "web" { policy = "write" } '
NODE_ID = "aaaaaaaa-2222-3333-4444-555555555555"
NODE = {"Node": "ext", "ID": NODE_ID, "Address": "127.0.0.9"}
PROXY_FOR_DB = {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "db"}}


@pytest.fixture
def server(agents):
    """Has web1 and db1 with a check each, and a node check: both locally and on the external node."""
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    for name in ("web", "db"):
        checks = [{"CheckID": f"{name}chk", "ServiceID": f"{name}1"}, {"CheckID": "disk"}]
        assert put(agent, "catalog/register", ROOT, {**NODE, "Service": {"ID": f"{name}1", "Service": name}, "Checks": checks}) == 200
        local = {"ID": f"{name}1", "Name": name, "Check": {"CheckID": f"{name}chk", "TTL": "1h"}}
        assert put(agent, "agent/service/register", ROOT, local) == 200
    assert put(agent, "agent/check/register", ROOT, {"Name": "disk", "TTL": "1h"}) == 200
    return agent


def put(agent, path, token, body=None):
    return ask(agent, "PUT", f"/v1/{path}", token, body).status


def secret(server, rules):
    return token_for(server, rules)["SecretID"]


def service_op(verb, node="ext", **service):
    return {"Service": {"Verb": verb, "Node": node, "Service": service}}


def check_op(verb, **check):
    return {"Check": {"Verb": verb, "Check": {"Node": "ext", **check}}}


def kv_op(verb, key):
    return {"KV": {"Verb": verb, "Key": key}}


def denied_ops(server, token, *ops):
    errors = ask(server, "PUT", "/v1/txn", token, list(ops)).json()["Errors"] or []
    assert all("Permission denied" in error["What"] for error in errors), errors
    return [error["OpIndex"] for error in errors]


def test_agent_registration_cannot_touch_another_service(server):
    web = secret(server, WEB)
    assert put(server, "agent/service/register", ROOT, {"Name": "db", "ID": "x-sidecar-proxy"}) == 200
    before = ask(server, "GET", "/v1/agent/services", ROOT).json()
    for body in (
        {"ID": "db1"},
        {"ID": "DB1"},
        {"ID": "consul"},
        PROXY_FOR_DB,
        {"Connect": {"SidecarService": {"Name": "db"}}},
        {"Connect": {"SidecarService": PROXY_FOR_DB}},
        {"Connect": {"SidecarService": {"Token": NODE_ID}}},
        {"ID": "x", "Connect": {"SidecarService": {}}},
    ):
        assert put(server, "agent/service/register", web, {"Name": "web", **body}) == 403, body
    for taken in ("dbchk", "DBchk", "disk", "serfhealth", "_node_maintenance", "_service_maintenance:db1"):
        assert put(server, "agent/service/register", web, {"Name": "web", "Check": {"CheckID": taken, "TTL": "1h"}}) == 403, taken
        assert put(server, "agent/check/register", web, {"Name": taken, "ServiceID": "web1", "TTL": "1h"}) == 403, taken
    assert ask(server, "GET", "/v1/agent/services", ROOT).json() == before
    assert put(server, "agent/service/register", web, {"Name": "web", "Connect": {"SidecarService": {"Check": {"TTL": "1h"}}}}) == 200


def test_catalog_needs_node_write_only_for_the_node(server):
    web = secret(server, WEB)
    service = {"Service": {"ID": "web2", "Service": "web"}}
    for body, status in (
        (service, 200),
        ({"Check": {"CheckID": "new", "ServiceID": "web1"}}, 200),
        ({**service, "Address": "127.0.0.8", "SkipNodeUpdate": True}, 200),
        ({**service, "Address": "127.0.0.8"}, 403),
        ({**service, "NodeMeta": {"a": "b"}}, 403),
        ({**service, "Node": "new", "ID": "", "SkipNodeUpdate": True}, 403),
        ({"Check": {"CheckID": "other"}}, 403),
        ({"Check": {"CheckID": "disk", "ServiceID": "web1"}}, 403),
        ({}, 403),
    ):
        assert put(server, "catalog/register", web, {**NODE, **body}) == status, body
    for body in ({"CheckID": "new"}, {"ServiceID": "web2"}):
        assert put(server, "catalog/deregister", web, {"Node": "ext", **body}) == 200, body
    for body in ({"CheckID": "dbchk"}, {"CheckID": "disk"}, {"ServiceID": "db1", "CheckID": "webchk"}, {}):
        assert put(server, "catalog/deregister", web, {"Node": "ext", **body}) == 403, body


def test_catalog_authorizes_stored_rows(server):
    broad = 'node_prefix "" { policy = "write" } service_prefix "" { policy = "write" } '
    not_db, not_ext = (secret(server, broad + rule + ' { policy = "deny" }') for rule in ('service "db"', 'node "ext"'))
    for body in (
        {"Service": {"ID": "DB1", "Service": "web"}},
        {"Service": {"Service": "DB"}},
        {"Service": {"Service": "web", **PROXY_FOR_DB}},
        {"Check": {"CheckID": "new", "ServiceID": "db1"}},
        {"Check": {"CheckID": "new", "ServiceID": "unknown"}},
        {"Check": {"CheckID": "dbchk"}},
        {"Node": "renamed", "Service": {"ID": "db1", "Service": "web"}},
    ):
        assert put(server, "catalog/register", not_db, {**NODE, **body}) == 403, body
    for body in ({"Node": "EXT", "ID": ""}, {"Node": "renamed", "ID": NODE_ID.upper()}, {"Node": "renamed", "SkipNodeUpdate": True}):
        assert put(server, "catalog/register", not_ext, {**NODE, **body}) == 403, body
    assert put(server, "catalog/deregister", not_ext, {"Node": "EXT"}) == 403
    rename = {"Node": {"Verb": "set", "Node": {**NODE, "Node": "renamed"}}}
    assert denied_ops(server, not_ext, rename) == [0]
    assert denied_ops(server, not_db, rename, service_op("set", "renamed", ID="db1", Service="web")) == [1]
    assert put(server, "catalog/register", not_db, {**NODE, "Node": "renamed", "Service": {"Service": "Web"}}) == 200


def test_transactions_authorize_stored_rows(server):
    web = secret(server, WEB)
    for verb in ("set", "cas", "delete", "delete-cas"):
        ops = service_op(verb, ID="db1", Service="web"), check_op(verb, CheckID="dbchk", ServiceID="web1", ServiceName="web")
        assert denied_ops(server, web, *ops) == [0, 1], verb
    assert denied_ops(server, web, service_op("set", Service="web", **PROXY_FOR_DB)) == [0]
    own = service_op("set", ID="web2", Service="web"), check_op("set", CheckID="c", ServiceID="web2"), check_op("delete", CheckID="webchk")
    assert denied_ops(server, web, *own) == []


def test_transactions_reveal_only_readable_rows(server):
    token = secret(server, WEB + 'key_prefix "a/" { policy = "write" } key "a/hidden" { policy = "deny" }')
    assert put(server, "kv/a/hidden", ROOT, "x") == 200
    hidden = [service_op("get", ID="db1", Service="web"), check_op("get", CheckID="dbchk", ServiceID="web1"), kv_op("get", "a/hidden")]
    results = ask(server, "PUT", "/v1/txn", token, [kv_op("set", "a/own"), kv_op("get-tree", "a/"), *hidden]).json()["Results"]
    assert [row["KV"]["Key"] for row in results] == ["a/own", "a/own"]
    for verb in ("check-session", "check-index", "check-not-exists"):
        assert denied_ops(server, None, kv_op(verb, "a/hidden")) == [0], verb
    assert denied_ops(server, token, kv_op("check-not-exists", "a/none")) == []


def test_the_catch_all_query_and_events_are_authorized_by_their_whole_name(server):
    session = ask(server, "PUT", "/v1/session/create", ROOT, {"Node": "ext", "NodeChecks": []}).json()["ID"]
    plain = {"Session": session, "Service": {"Service": "web"}}
    catch_all = {"Template": {"Type": "name_prefix_match"}, "Service": {"Service": "web"}}
    assert ask(server, "POST", "/v1/query", None, catch_all).status == 403
    assert ask(server, "POST", "/v1/query", None, plain).status == 200
    stored = ask(server, "POST", "/v1/query", secret(server, 'query_prefix "" { policy = "write" }'), catch_all).json()["ID"]
    assert put(server, f"query/{stored}", None, plain) == 403
    assert ask(server, "DELETE", f"/v1/query/{stored}").status == 403
    token = secret(server, 'event "web" { policy = "write" } event "stop:db" { policy = "write" }')
    assert [put(server, f"event/fire/{name}", token) for name in ("web", "deploy:web", "stop:db")] == [200, 403, 200]


def test_local_reads_report_denials(server):
    web = secret(server, WEB)
    for path, status in (("id/db1", 403), ("name/db", 403), ("name/none", 403), ("id/none", 404), ("name/web2", 404), ("id/web1", 503)):
        assert ask(server, "GET", f"/v1/agent/health/service/{path}", web).status == status, path
        assert ask(server, "GET", f"/v1/agent/health/service/{path}", NODE_ID).status == 403, path
    for path in ("services", "checks", "services?filter=ID==none", "checks?filter=Name==none"):
        headers = [ask(server, "GET", f"/v1/agent/{path}", token).headers for token in (web, ROOT, None)]
        assert [each.get("x-consul-results-filtered-by-acls") for each in headers] == ["true", None, None], path
