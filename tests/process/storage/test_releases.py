"""What a release stored opens whole. Each archive is the data directory of a server that this release left behind."""
import base64
import json
import pathlib
import tarfile
import time

import pytest

from support.access import DENY, ROOT, ask
from support.agent import wait_for
from support.command import looked_up
from support.ports import ports_of_its_own

pytestmark = pytest.mark.safety

RELEASES = pathlib.Path(__file__).resolve().parents[2] / "data" / "releases"


def renew_checks(data):
    """A check's last state counts until its TTL is over, which an archive cannot wait for."""
    for file in (data / "checks" / "state").iterdir():
        state = json.loads(file.read_text())
        expires = time.time_ns() + 3600 * 10**9
        renewed = {"Expires": expires // 10**9, "ExpiresNanos": str(expires)} if "ExpiresNanos" in state else {"Expires": str(expires)}
        file.write_text(json.dumps(state | renewed))


@pytest.fixture
def server_on(agents, tmp_path):
    """A server on the data that the archive holds."""

    def start(archive, *flags, **config):
        with tarfile.open(RELEASES / f"{archive}.tar.gz") as stored:
            stored.extractall(tmp_path / "data")
        renew_checks(tmp_path / "data")
        ports = ports_of_its_own()
        return agents(*flags, data_dir=tmp_path / "data", config={"ports": ports, **config}, port=ports["http"])

    return start


def expect_all_that_was_stored(server):
    """What stands in format_1 and the archives made from it."""
    keys = {each["Key"]: each for each in server.get("/v1/kv/app/?recurse").json()}
    assert sorted(keys) == sorted(f"app/{n}" for n in range(30) if n != 7)
    assert {each["Flags"] for each in keys.values()} == set(range(30)) - {7}
    assert server.get("/v1/kv/app/12?raw").text == "value 12"
    assert server.get(f"/v1/kv/{'long/' * 120}?raw").text == "long"
    assert server.get("/v1/kv/gr%C3%BC%C3%9Fe?raw").text == "text"

    [instance] = server.get("/v1/health/service/postgres").json()
    assert (instance["Node"]["Meta"], instance["Service"]["Tags"]) == ({"rack": "7"}, ["primary"])
    assert [(each["Status"], each["Output"]) for each in instance["Checks"]] == [("warning", "slow")]
    [web] = server.get("/v1/health/service/web?passing").json()
    assert web["Service"]["Meta"] == {"v": "1"}
    assert server.get("/v1/agent/checks").json()["service:web"]["Output"] == "fine"
    assert server.get("/v1/health/state/warning").json() == instance["Checks"]
    [check] = server.get("/v1/health/checks/web").json()
    assert check in server.get("/v1/health/state/passing").json()
    assert looked_up(server, "-x", instance["Node"]["Address"]) == [instance["Node"]["Node"] + ".node.dc1.consul."]

    [session] = server.get("/v1/session/list").json()
    assert session["Name"] == "holder"
    assert server.get("/v1/kv/lock").json()[0]["Session"] == session["ID"]
    assert [each["Name"] for each in server.get("/v1/query").json()] == ["nearest-web"]


@pytest.mark.parametrize("archive", ["format_1", "format_2", "state_format_2", "state_format_3", "state_format_4", "state_format_5", "state_format_6"])
def test_opens_whole(server_on, archive):
    server = server_on(archive)
    expect_all_that_was_stored(server)
    server.kill()
    server.start()
    expect_all_that_was_stored(server)


def test_a_stored_session_check_follows_its_session(server_on):
    server = server_on("state_format_4")
    assert server.put("/v1/session/create", {"Node": "ext", "Name": "x", "NodeChecks": ["alive"]}).status == 200
    assert server.get("/v1/health/node/ext").json()[0]["Status"] == "passing"


def test_a_snapshot_that_was_saved_in_format_2_is_restored_whole(server_on):
    server = server_on("state_format_3")
    assert server.request("DELETE", "/v1/kv/?recurse").text == "true"
    assert server.put("/v1/snapshot", (RELEASES / "state_format_2.snap").read_bytes()).status == 200
    expect_all_that_was_stored(server)


def test_a_server_that_its_log_had_ended_starts_again(server_on):
    """Its last entries: a session's id and a key that are not UTF-8, and a proxy's settings 40 objects deep."""
    server = server_on("format_1_stopped_by_text")
    expect_all_that_was_stored(server)
    assert server.get("/v1/catalog/node/x").text == "null"
    assert server.get("/v1/kv/caf%E9?raw").text == "1"
    assert server.put("/v1/kv/new", "1").text == "true"


def test_a_server_that_its_own_name_had_ended_starts_again(server_on):
    server = server_on("format_1_stopped_by_name")
    assert server.put("/v1/kv/new", "1").text == "true"


def expect_the_acls_of_0_10_0(server):
    """A policy with a dropped deny rule and a misspelt one, its token, and an auth method with an unknown key."""
    token = "22222222-2222-3333-4444-555555555555"
    assert ask(server, "GET", "/v1/kv/open?raw", token).text == "1"
    assert ask(server, "GET", "/v1/kv/secret/a", token).status == 403
    assert ask(server, "GET", "/v1/acl/auth-method/misspelt", ROOT).json()["Config"]["BoundAudience"] == "consul"
    assert ask(server, "GET", "/v1/acl/tokenless-agents", ROOT).json() == {"Allowed": True}
    for warning in ("tokenless agents are allowed", "key_prefx", "BoundAudience"):
        wait_for(lambda warning=warning: warning in server.log_text(), what=f"the warning about {warning}")


def test_an_upgraded_datacenter_keeps_its_acls_and_its_tokenless_agents(server_on, agents):
    server = server_on("acls_0_10_0", **DENY)
    expect_the_acls_of_0_10_0(server)
    server.kill()  # the state is rebuilt from the old log entries
    server.start()
    expect_the_acls_of_0_10_0(server)
    assert ask(server, "PUT", "/v1/agent/check/fail/service:web", ROOT).status == 200
    wait_for(lambda: ask(server, "GET", "/v1/health/state/critical", ROOT).json(), what="the stored check's update")
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)
    assert client.put("/v1/agent/service/register", {"Name": "api"}).status == 200
    wait_for(lambda: ask(server, "GET", "/v1/catalog/service/api", ROOT).json(), what="the tokenless registration")
    local = ask(client, "GET", "/v1/agent/acl-refusals", ROOT).json()
    assert [(row["Agent"], row["Access"], row["Name"]) for row in local] == [("c1", "write", "api")]
    assert ask(server, "PUT", "/v1/acl/tokenless-agents", ROOT, {"Allowed": False}).status == 200
    wait_for(lambda: client.put("/v1/agent/service/register", {"Name": "api"}).status == 403, what="the denial")


def test_a_snapshot_of_0_10_0_brings_its_acls_and_its_tokenless_agents(agents):
    server = agents(config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    assert ask(server, "PUT", "/v1/snapshot", ROOT, (RELEASES / "acls_0_10_0.snap").read_bytes()).status == 200
    expect_the_acls_of_0_10_0(server)


def expect_the_state_of_0_11_0(server):
    """state_format_3, continued by 0.11.0: the mesh entry is in its Raft snapshot, and the intention follows in its log."""
    expect_all_that_was_stored(server)
    assert server.get("/v1/config/mesh/mesh").json()["Meta"] == {"by": "0.11.0"}
    assert server.get("/v1/connect/intentions/check?source=web&destination=postgres").json()["Allowed"] is False


def test_the_data_of_0_11_0_opens(server_on):
    server = server_on("release_0_11_0")
    expect_the_state_of_0_11_0(server)
    server.kill()
    server.start()
    expect_the_state_of_0_11_0(server)


def test_a_snapshot_of_0_11_0_is_restored(server_on):
    server = server_on("state_format_3")
    assert server.put("/v1/snapshot", (RELEASES / "release_0_11_0.snap").read_bytes()).status == 200
    expect_the_state_of_0_11_0(server)


def expect_the_state_of_0_12_0(server):
    """release_0_11_0, finalized by 0.12.0: the session check is in its Raft snapshot, and a quorum recovery and the key follow in its log."""
    expect_the_state_of_0_11_0(server)
    assert server.get("/v1/health/node/ext").json()[0]["Definition"]["SessionName"] == "x"
    assert server.get("/v1/kv/by?raw").text == "0.12.0"


def test_the_data_of_0_12_0_opens(server_on):
    server = server_on("release_0_12_0")
    expect_the_state_of_0_12_0(server)
    server.kill()
    server.start()
    expect_the_state_of_0_12_0(server)
    assert server.get("/v1/operator/upgrade/status").json()["FeatureLevel"] == 8


def test_a_snapshot_of_0_12_0_is_restored(server_on):
    server = server_on("state_format_3")
    assert server.put("/v1/operator/upgrade/finalize").status == 200  # for its session check
    assert server.put("/v1/snapshot", (RELEASES / "release_0_12_0.snap").read_bytes()).status == 200
    expect_the_state_of_0_12_0(server)


def expect_the_history_of_state_format_5(server):
    """release_0_12_0, finalized by 0.13.0: the first two changes of conf/ are in its Raft snapshot, and the others follow in its log.
    Their max-age is the longest allowed, and ends in December 2036."""
    expect_the_state_of_0_12_0(server)
    [tracking] = server.get("/v1/kv-history/tracked").json()
    assert (tracking["Prefix"], tracking["MaxBytes"]) == ("conf/", 1 << 20)
    changes = [each for each in server.get("/v1/kv-history/changes?prefix=conf/").json()["Changes"] if each["Kind"] != "restore"][::-1]
    assert [(each["Kind"], each["Message"], [(key["Key"], key["Action"]) for key in each["Keys"]]) for each in changes] == [
        ("apply", "first", [("conf/a", "created"), ("conf/b", "created")]),
        ("write", "", [("conf/a", "updated")]),
        ("apply", "second", [("conf/b", "deleted"), ("conf/c", "created")]),
        ("rollback", "undo", [("conf/a", "updated"), ("conf/b", "created"), ("conf/c", "deleted")]),
    ]
    assert changes[-1]["RollbackTo"] == changes[0]["Index"]

    def values(path):
        return {each["Key"]: (base64.b64decode(each["Value"]), each["Flags"]) for each in server.get(path).json()}

    first = {"conf/a": (b"1", 0), "conf/b": (b"\xff", 7)}
    assert [values(f"/v1/kv-history/values?prefix=conf/&at={each['Index']}") for each in changes] == [
        first,
        first | {"conf/a": (b"2", 0)},
        {"conf/a": (b"2", 0), "conf/c": (b"3", 0)},
        first,
    ]
    assert values("/v1/kv/conf/?recurse") == first


def test_state_format_5_opens_with_its_history(server_on):
    server = server_on("state_format_5")
    expect_the_history_of_state_format_5(server)
    server.kill()
    server.start()
    expect_the_history_of_state_format_5(server)
    assert server.get("/v1/operator/upgrade/status").json()["FeatureLevel"] == 9


def test_a_snapshot_of_state_format_5_is_restored_with_its_history(server_on):
    server = server_on("release_0_12_0")
    assert server.put("/v1/operator/upgrade/finalize").status == 200
    assert server.put("/v1/snapshot", (RELEASES / "state_format_5.snap").read_bytes()).status == 200
    expect_the_history_of_state_format_5(server)


def expect_the_state_of_0_13_0(server):
    """state_format_5, continued by 0.13.0: the registration is in its Raft snapshot, and the key follows in its log."""
    expect_the_history_of_state_format_5(server)
    [instance] = server.get("/v1/health/service/api?passing").json()
    assert instance["Service"]["Locality"] == {"Region": "eu", "Zone": "a"}
    assert server.get("/v1/kv/continued-by?raw").text == "0.13.0"


def test_the_data_of_0_13_0_opens(server_on):
    server = server_on("release_0_13_0")
    expect_the_state_of_0_13_0(server)
    assert server.get("/v1/agent/checks").json()["service:api"]["Output"] == "ready"
    server.kill()
    server.start()
    expect_the_state_of_0_13_0(server)


def test_a_snapshot_of_0_13_0_is_restored(server_on):
    server = server_on("state_format_5")
    # The agent would remove an instance of its node that it does not know.
    service = {"Name": "api", "Locality": {"Region": "eu", "Zone": "a"}, "Check": {"TTL": "1h", "Status": "passing"}}
    assert server.put("/v1/agent/service/register", service).status == 200
    assert server.put("/v1/snapshot", (RELEASES / "release_0_13_0.snap").read_bytes()).status == 200
    expect_the_state_of_0_13_0(server)


def expect_the_quotas_of_state_format_6(server):
    """release_0_13_0, finalized by 0.14.0: the first quota is in its Raft snapshot, and the second and a key follow in its log."""
    expect_the_state_of_0_13_0(server)
    assert server.get("/v1/kv-quota").json() == [
        {"Prefix": "conf/", "MaxBytes": 1000, "MaxKeys": 0, "Bytes": 14, "Keys": 2},
        {"Prefix": "tenant/", "MaxBytes": 0, "MaxKeys": 1, "Bytes": 9, "Keys": 1},
    ]
    assert server.put("/v1/kv/tenant/b").status == 413


def test_state_format_6_opens_with_its_quotas(server_on):
    server = server_on("state_format_6")
    expect_the_quotas_of_state_format_6(server)
    server.kill()
    server.start()
    expect_the_quotas_of_state_format_6(server)
    assert server.get("/v1/operator/upgrade/status").json()["FeatureLevel"] == 10


def test_a_snapshot_of_state_format_6_is_restored_with_its_quotas(server_on):
    server = server_on("release_0_13_0")
    assert server.put("/v1/operator/upgrade/finalize").status == 200
    assert server.put("/v1/snapshot", (RELEASES / "state_format_6.snap").read_bytes()).status == 200
    expect_the_quotas_of_state_format_6(server)
