"""The first token while leaders die, and tokens with an end where clocks differ."""

import concurrent.futures
import http.client
import json
import re

import pytest

from support.access import ROOT
from support.agent import answer, wait_for

pytestmark = pytest.mark.safety

ENABLED = {"enabled": True, "default_policy": "deny"}


def ask(node, method, path, token=None, body=None, timeout=10):
    connection = node.connection(timeout)
    try:
        connection.request(method, path, body=json.dumps(body) if body else None, headers={"X-Consul-Token": token} if token else {})
        return answer(connection.getresponse())
    finally:
        connection.close()


def bootstrap(node):
    """The token; None: refused, or nobody knows."""
    try:
        got = ask(node, "PUT", "/v1/acl/bootstrap")
    except (OSError, http.client.HTTPException):
        return None
    return got.json()["SecretID"] if got.status == 200 else None


def test_there_is_one_first_token_though_the_leader_dies_while_it_is_made(start_datacenter):
    datacenter = start_datacenter(wait=False, acl=ENABLED, is_sealed=False)
    for each in datacenter.nodes:
        each.start()
    leader = datacenter.leader()
    others = [each for each in datacenter.nodes if each is not leader]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        asked = [pool.submit(bootstrap, each) for each in datacenter.nodes * 2]
        leader.kill()
        given = [token for token in (each.result() for each in asked) if token]
    assert len(given) <= 1
    datacenter.leader(asked=others[0], but_not=leader)
    if not given:  # the one that was made, if one was, went with its leader's answer: the way back in is a file
        refused = wait_for(lambda: (got := ask(others[0], "PUT", "/v1/acl/bootstrap")).status in (200, 403) and got, what="an answer")
        if refused.status == 200:
            given = [refused.json()["SecretID"]]
        else:
            index = re.search(r"reset index: (\d+)", refused.text).group(1)
            for each in others:
                (each.disk / "data" / "acl-bootstrap-reset").write_text(index)
            given = [wait_for(lambda: bootstrap(others[0]), what="another first token")]
    assert all(bootstrap(each) is None for each in others)
    leader.start()
    for each in datacenter.nodes:
        wait_for(lambda each=each: ask(each, "GET", "/v1/acl/token/self", given[0]).status == 200, seconds=20, what=f"it at {each.name}")


def test_tokens_with_an_end_while_a_server_is_an_hour_ahead(start_datacenter):
    datacenter = start_datacenter(clocks_ahead=(0, 3600, 0, 0, 0))
    made = ask(
        datacenter.nodes[-1], "PUT", "/v1/acl/token", ROOT, {"Policies": [{"Name": "global-management"}], "ExpirationTTL": "3h"}
    ).json()
    for each in datacenter.nodes:
        wait_for(lambda each=each: ask(each, "GET", "/v1/kv/a", made["SecretID"]).status == 404, what=f"the token at {each.name}")
