"""Checks of the type "session", as consul-esm registers them without an agent."""

from support.access import DENY, ROOT, ask
from support.agent import wait_for
from support.mesh_traffic import api, wait_for_ca

CHECK = {"Node": "ext", "CheckID": "alive", "ServiceID": "esm", "Type": "session", "Definition": {"SessionName": "x"}}
SESSION = {"Node": "ext", "Name": "x", "NodeChecks": ["alive"]}


def test_a_service_is_healthy_while_its_session_exists(agents):
    server = wait_for_ca(agents(config=DENY | {"session_ttl_min": "100ms"}))

    def is_healthy():
        return bool(api(server, "GET", "health/service/esm?passing"))

    registration = {"Node": "ext", "Address": "127.0.0.9", "Service": {"Service": "esm"}, "Check": CHECK}
    assert server.put("/v1/catalog/register", registration).status == 403
    too_large = registration | {"Service": {"Service": "esm", "Tags": ["t"] * 2049}}
    assert "at most 2048 tags" in ask(server, "PUT", "/v1/catalog/register", ROOT, too_large).text
    api(server, "PUT", "catalog/register", registration)
    assert api(server, "GET", "health/node/ext")[0]["Definition"] == {"SessionName": "x"}
    assert not is_healthy()
    session = api(server, "PUT", "session/create", SESSION)["ID"]
    server.kill()
    server.start()
    assert is_healthy()
    assert api(server, "PUT", f"kv/lock?acquire={session}")
    api(server, "PUT", f"session/destroy/{session}")
    assert not is_healthy()

    rewrite = {"Check": {"Verb": "set", "Check": CHECK | {"Type": "", "Status": "passing"}}}
    assert "Permission denied" in server.put("/v1/txn", [rewrite]).text
    assert api(server, "PUT", "txn", [rewrite])["Results"][0]["Check"]["Type"] == "session"
    assert is_healthy()
    session = api(server, "PUT", "session/create", SESSION | {"TTL": "100ms"})["ID"]
    lock = {"KV": {"Verb": "lock", "Key": "lock", "Session": session}}
    assert "lock delay" in ask(server, "PUT", "/v1/txn", ROOT, [rewrite, lock]).text
    wait_for(lambda: not is_healthy(), what="the session's expiry")
