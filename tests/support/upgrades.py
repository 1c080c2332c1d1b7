"""The routes of an upgrade, and the requests that need it finalized."""

import io
import json
import re
import subprocess
import tarfile
import uuid

from support.access import ROOT, ask, run
from support.agent import BINARY

STATUS = "/v1/operator/upgrade/status"
FINALIZE = "/v1/operator/upgrade/finalize"
SESSION_CHECK = {"Node": "ext", "CheckID": "alive", "Type": "session", "Definition": {"SessionName": "x"}}
LEVEL_8_REQUESTS = {
    "/v1/catalog/register": {"Node": "ext", "Address": "127.0.0.9", "Check": SESSION_CHECK},
    "/v1/txn": [{"Check": {"Verb": "set", "Check": SESSION_CHECK}}],
    "/v1/operator/cluster/adopt": None,
}
LEVEL_9_REQUESTS = {
    "/v1/kv-history/tracked?prefix=level9/": None,
    "/v1/kv-apply?prefix=level9/": {"Entries": [{"Key": "level9/a", "Value": "MQ=="}]},
}
QUOTA = "/v1/kv-quota?prefix=level10/&max-bytes=1"
LEVEL_10_REQUESTS = {
    QUOTA: None,
    "/v1/kv-apply?prefix=level10/": {"Watch": {"Services": [{"Name": "web"}], "For": "1h"}},
    "/v1/kv-apply/accept?prefix=level10/": None,
}
OIDC_CONFIG = {"OIDCDiscoveryURL": "https://id.example.com", "OIDCClientID": "a", "AllowedRedirectURIs": ["https://example.com/"]}
LEVEL_10_ACL_REQUESTS = {
    "/v1/acl/policy": {"Name": "level10", "Rules": 'key "${name}" { policy = "read" }'},
    "/v1/acl/auth-method": {"Name": "level10", "Type": "oidc", "MaxTokenTTL": "1h", "Config": OIDC_CONFIG},
}
HISTORY_TABLES = {"kv_tracked", "kv_history"}


def current_version():
    return re.search(r"troupe-(\d+\.\d+\.\d+)", subprocess.check_output([BINARY, "version"], text=True))[1]


def refusal(agent, path, reason, body=None):
    response = ask(agent, "PUT", path, ROOT, body)
    assert (response.status, response.headers.get("x-troupe-error-reason")) == (409, reason), response.text
    return response.text


def check_level_8_is_refused(agent, snapshot):
    for path, body in {**LEVEL_8_REQUESTS, "/v1/snapshot": snapshot}.items():
        assert "troupe operator upgrade finalize" in refusal(agent, path, "upgrade_not_finalized", body)


def check_level_8_works(agent):
    for path, body in LEVEL_8_REQUESTS.items():
        response = ask(agent, "PUT", path, ROOT, body)
        assert response.status == 200, response.text


def level_8_snapshot(agents):
    """Of a new cluster, which has the level from its first request."""
    server = agents()
    check_level_8_works(server)
    snapshot = server.get("/v1/snapshot").body
    server.kill()
    return snapshot


def check_level_9_is_refused(agent, snapshot):
    for path, body in {**LEVEL_9_REQUESTS, "/v1/snapshot": snapshot}.items():
        assert "troupe operator upgrade finalize" in refusal(agent, path, "upgrade_not_finalized", body)


def check_level_9_works(agent):
    for path, body in LEVEL_9_REQUESTS.items():
        response = ask(agent, "PUT", path, ROOT, body)
        assert response.status == 200, response.text
    changes = ask(agent, "GET", "/v1/kv-history/changes?key=level9/a", ROOT).json()["Changes"]
    assert "apply" in [change["Kind"] for change in changes]


def check_kv_apply_at_level_9(agent):
    """This version's commands, on servers of either version."""

    def apply(text, *flags):
        return run(agent, "kv apply", f"-prefix={prefix}", *flags, "-", input=text)

    prefix = f"mixed-{uuid.uuid4()}/"
    instance = {"Service": {"Service": "watched"}, "Check": {"Name": "up", "ServiceID": "watched", "Status": "passing"}}
    assert ask(agent, "PUT", "/v1/catalog/register", ROOT, {"Node": "watched", "Address": "127.0.0.9", **instance}).status == 200
    assert run(agent, "kv track", prefix).returncode == apply("list: [a, b]").returncode == 0
    watched = apply("list: [a]", "-watch-service=watched", "-for=100ms")
    assert watched.returncode == 0 and "1 deleted" in watched.stdout and "cannot be resumed" in watched.stderr, watched.stderr

    session = ask(agent, "PUT", "/v1/session/create", ROOT, {"Node": "watched", "NodeChecks": []}).json()["ID"]
    for value in "123":
        assert ask(agent, "PUT", f"/v1/kv/{prefix}leader?acquire={session}", ROOT, value).text == "true"
    assert "locked by a session" in apply("a: 1", "-prune").stderr
    changes = ask(agent, "GET", f"/v1/kv-history/changes?prefix={prefix}", ROOT).json()["Changes"]
    assert len(changes) == 5
    for words in (["kv rollback", f"-change={changes[-2]['Index']}", prefix], ["kv purge", f"-key={prefix}list/1"], ["kv accept", prefix]):
        assert run(agent, *words).returncode == 1, words
    assert ask(agent, "PUT", "/v1/catalog/deregister", ROOT, {"Node": "watched"}).status == 200


def level_9_snapshot(agents):
    """Of a new cluster, with history."""
    server = agents()
    check_level_9_works(server)
    snapshot = server.get("/v1/snapshot").body
    server.kill()
    return snapshot


def check_level_10_is_refused(agent, snapshot):
    response = ask(agent, "POST", "/v1/connect/ca/csr", ROOT)
    assert response.status == 409 and "troupe operator upgrade finalize" in response.text, response.text
    if ask(agent, "GET", "/v1/acl/policies", ROOT).status == 200:
        for path, body in LEVEL_10_ACL_REQUESTS.items():
            refusal(agent, path, "upgrade_not_finalized", body)
        link = {"TemplatedPolicies": [{"TemplateName": "level10", "TemplateVariables": {"Name": "a"}}]}
        for path, body in {"/v1/acl/token": link, "/v1/acl/role": {"Name": "level10", **link}}.items():
            assert ask(agent, "PUT", path, ROOT, body).status != 200, path
    for path, body in {**LEVEL_10_REQUESTS, "/v1/snapshot": snapshot}.items():
        assert "troupe operator upgrade finalize" in refusal(agent, path, "upgrade_not_finalized", body)


def check_level_10_works(agent):
    for path, body in LEVEL_10_REQUESTS.items():
        assert ask(agent, "PUT", path, ROOT, body).status == 200, path
    assert ask(agent, "PUT", "/v1/kv/level10/a", ROOT).status == 413


def level_10_snapshot(agents):
    """Of a new cluster, with a quota."""
    server = agents()
    check_level_10_works(server)
    snapshot = server.get("/v1/snapshot").body
    server.kill()
    return snapshot


def tables_of(snapshot):
    with tarfile.open(fileobj=io.BytesIO(snapshot)) as archive:
        return [table["Name"] for table in json.load(archive.extractfile("meta.json"))["Tables"]]


def level_and_rollback(agent):
    status = ask(agent, "GET", STATUS, ROOT).json()
    return status["FeatureLevel"], status["Rollback"]
