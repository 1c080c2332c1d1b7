"""X-Troupe-Error-Reason, on a server and through a client agent."""

import contextlib
import uuid

import pytest

from support.access import DENY, ROOT, ask
from support.agent import agent, wait_for


def outcome(*request):
    response = ask(*request)
    return response.status, response.headers.get("x-troupe-error-reason")


@pytest.fixture(scope="module")
def nodes():
    with contextlib.closing(agent(config=DENY)) as server:
        flags = ["-node=client", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"]
        with contextlib.closing(agent(*flags, server=False, config=DENY)) as client:
            wait_for(lambda: ask(client, "GET", "/v1/acl/token/self", ROOT).status == 200)
            yield {"server": server, "client": client}


@pytest.fixture(params=["server", "client"])
def node(request, nodes):
    return nodes[request.param]


def test_acl_errors_are_told_apart(node):
    unknown = str(uuid.uuid4())
    assert outcome(node, "GET", "/v1/kv/ACL%20not%20found") == (403, "permission_denied")
    for path in ["kv/a", "acl/token/self", "agent/self", "health/service/a?cached", "agent/connect/ca/leaf/a", "snapshot"]:
        assert outcome(node, "GET", f"/v1/{path}", unknown) == (403, "token_not_found"), path
    assert outcome(node, "PUT", "/v1/kv/a", unknown) == (403, "token_not_found")
    assert outcome(node, "GET", f"/v1/acl/token/{unknown}", ROOT) == (403, "requested_token_not_found")
    assert outcome(node, "POST", "/v1/acl/login", None, {"AuthMethod": "a", "BearerToken": "b"}) == (403, "auth_method_not_found")


def test_a_denied_transaction_is_told_from_a_failed_one(node):
    check = [{"KV": {"Verb": "check-index", "Key": "Permission denied", "Index": 1}}]
    assert outcome(node, "PUT", "/v1/txn", ROOT, check) == (409, "none")
    assert outcome(node, "PUT", "/v1/txn", None, check) == (409, "permission_denied")
    assert set(ask(node, "PUT", "/v1/txn", None, check).json()["Errors"][0]) == {"OpIndex", "What"}


def test_a_refused_command_has_its_reason(node):
    path, name = "/v1/connect/intentions", f"db-{node.port}"
    rule = {"SourceName": "web", "DestinationName": name, "Action": "allow"}
    assert outcome(node, "POST", path, ROOT, rule) == (200, None)
    assert outcome(node, "POST", path, ROOT, rule) == (500, "intention_exists")
    assert outcome(node, "PUT", f"{path}/exact?source=api&destination={name}", ROOT, {"Action": "deny"}) == (200, None)
    assert outcome(node, "POST", path, ROOT, rule) == (500, "intention_not_legacy")


@pytest.mark.safety
def test_a_service_name_does_not_turn_a_denial_into_an_outage(node):
    service = {"Name": "acl.down_policy", "Port": 80, "Connect": {"SidecarService": {}}}
    assert ask(node, "PUT", "/v1/agent/service/register", ROOT, service).status == 200
    assert outcome(node, "GET", "/v1/agent/connect/proxy/acl.down_policy-sidecar-proxy") == (403, "permission_denied")
