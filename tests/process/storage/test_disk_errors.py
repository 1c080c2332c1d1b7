"""An I/O error is reported as one: it never passes for success, for missing data or for damage."""

import contextlib
import http.client

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.datacenter import datacenter, peers
from support.faulty_calls import FaultyCalls
from support.sealed import logs, sealed_datacenter
from support.sites import site, wan_address

pytestmark = pytest.mark.no_sanitizer("uses LD_PRELOAD")
EIO = "Input/output error"
SNAPSHOTS = {"raft_snapshot_threshold": 20, "raft_snapshot_interval": "100ms", "raft_trailing_logs": 5}
KEYS = [letter * 42 + "A=" for letter in "ab"]


@pytest.fixture
def faults(tmp_path):
    return FaultyCalls(tmp_path)


@pytest.fixture
def server(agents, faults):
    def start(**config):
        node = agents(config=config, environment=faults.environment)
        wait_for(lambda: (found := ask(node, "GET", "/v1/health/node/n1", ROOT)).status == 200 and found.json(), what="the node")
        return node

    return start


def succeeds(node, method, path, body, token=ROOT):
    with contextlib.suppress(OSError, http.client.HTTPException):
        return ask(node, method, f"/v1/{path}", token, body).status == 200
    return False


def exit_message(node):
    assert node.process.wait(60) == 1
    return node.log_text().rpartition("==> ")[2]


@pytest.mark.parametrize(
    "rule, method, path, body",
    [
        ("call=sync /log/", "PUT", "kv/new", "v"),
        ("call=pwrite /log/", "PUT", "kv/new", "v"),
        ("call=store poison", "PUT", "kv/poison", "v"),
        ("call=modify poison", "PUT", "kv/poison?cas=0", "v"),
        ("call=sync acl-tokens", "PUT", "agent/token/agent", {"Token": ROOT}),
        ("call=sync keyring", "POST", "operator/keyring", {"Key": KEYS[1]}),
        ("call=sync /services", "PUT", "agent/service/register", {"Name": "web"}),
    ],
)
def test_a_failed_write_is_fatal_and_loses_nothing_acknowledged(server, faults, rule, method, path, body):
    node = server(acl={**DENY["acl"], "enable_token_persistence": True}, encrypt=KEYS[0])
    assert succeeds(node, "PUT", "kv/kept", "yes")
    with faults(f"fail {rule}"):
        assert not succeeds(node, method, path, body)
        assert EIO in exit_message(node)
    node.start()
    assert ask(node, "GET", "/v1/kv/kept?raw", ROOT).text == "yes"
    assert succeeds(node, method, path, body)


def test_a_failed_fsync_of_a_snapshot_is_fatal(server, faults):
    node = server(**SNAPSHOTS)
    with faults("fail call=sync /snapshots/"):
        wait_for(lambda: not succeeds(node, "PUT", "kv/a", "v"), 30, what="the exit")
        assert "/snapshots/" in exit_message(node)


def test_a_failed_fsync_of_credentials_is_fatal(agents, faults, tmp_path):
    dc = sealed_datacenter(agents, tmp_path, clock=faults.environment)
    dc.wait_until_serving(dc.first)
    wait_for(dc.roots, what="the CA")
    with faults("fail call=sync /credentials/"):
        succeeds(dc.first, "PUT", "connect/ca/configuration", {"Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}, dc.token)
        assert "/credentials/" in exit_message(dc.first)


@pytest.mark.parametrize("name", ["node-id", "cluster-id", "state.trusted", "services/*", "checks/[0-9a-f]*", "services", "checks/state"])
def test_an_unreadable_file_is_not_replaced(server, name):
    node = server()
    assert succeeds(node, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    node.stop()
    [file] = node.data_dir.glob(name)
    original = file.rename(node.home / "original")
    file.symlink_to(file)  # a loop, since root ignores permissions
    node.start(wait=False)
    assert f"{file}: Too many levels" in exit_message(node) and file.is_symlink()
    file.unlink()
    original.rename(file)
    node.start()
    assert node.get("/v1/agent/checks").json()["service:web"]["Status"] == "critical"


def test_unreadable_credentials_are_named(agents, tmp_path):
    node = sealed_datacenter(agents, tmp_path).first
    wait_for((node.data_dir / "credentials").is_dir, what="the first saved credentials")
    node.stop()
    assert "unreadable credentials" not in node.log_text()
    file = node.data_dir / "credentials/authorities.pem"
    file.unlink(missing_ok=True)
    file.symlink_to(file)
    node.start(wait=False)
    logs(node, f"unreadable credentials: reading {file}")


def test_a_client_starts_with_an_unreadable_seen_state_and_warns(agents, tmp_path):
    here = site(agents, "dc1")
    here.server()
    (tmp_path / "node-id").write_text("00000000-0000-4000-8000-000000000001")  # a new one would remove the file
    (tmp_path / "seen-state").symlink_to("seen-state")
    logs(here.client(data_dir=tmp_path), "an outdated server may go unnoticed")


def test_an_unreadable_snapshot_is_not_damaged(server, faults):
    node = server(**SNAPSHOTS)
    wait_for(lambda: succeeds(node, "PUT", "kv/a", "v") and len(list(node.data_dir.glob("snapshots/*.snapshot"))) > 1, 30)
    node.kill()
    with faults("fail call=pread /snapshots/"):
        node.start(wait=False)
        message = exit_message(node)
    assert EIO in message and "permissions and health" in message
    node.start()
    assert node.get("/v1/kv/a?raw").text == "v"


def test_a_failed_read_is_neither_missing_nor_denied(server, faults):
    node = server(**DENY)
    token = token_for(node, 'key_prefix "" { policy = "read" }')
    assert succeeds(node, "PUT", "kv/a", "v")
    session = ask(node, "PUT", "/v1/session/create", ROOT, {"TTL": "1h"}).json()["ID"]
    reads = "kv/a kv/?keys catalog/nodes health/node/n1 session/list acl/tokens acl/policies acl/roles config/service-defaults query"
    requests = [
        *(("GET", path, ROOT) for path in reads.split()),
        ("GET", "kv/a", token["SecretID"]),
        ("GET", f"acl/token/{token['AccessorID']}", ROOT),
        ("PUT", f"session/renew/{session}", ROOT),
        ("PUT", f"session/destroy/{session}", ROOT),
    ]
    with faults("fail call=get"):
        for method, path, secret in [*requests, ("DELETE", "acl/auth-method/any", ROOT)]:
            response = ask(node, method, f"/v1/{path}", secret)
            assert response.status == 500 and EIO in response.text, path
    for method, path, secret in requests:
        assert succeeds(node, method, path, None, secret), path


def test_a_secondary_fails_token_reads_that_it_cannot_route(agents, server, faults):
    primary = server(**DENY)
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"replication": ROOT}}
    config = {"acl": acl, "primary_datacenter": "dc1", "retry_join_wan": [wan_address(primary)]}
    node = site(agents, "dc2").server(config=config, environment=faults.environment)
    row = {"Local": True, "Policies": [{"Name": "global-management"}]}
    wait_for(lambda: succeeds(node, "PUT", "acl/token", row), 60, what="ACLs in the secondary")
    secret = made(node, "token", **row)["SecretID"]
    assert succeeds(node, "GET", "acl/tokens", None, secret)
    with faults("fail call=begin"):
        for path in ("tokens", "token/self"):
            assert EIO in ask(node, "GET", f"/v1/acl/{path}", secret).text, path


@pytest.mark.parametrize("call", ["begin", "get"])
def test_a_session_survives_a_failed_renewal(server, faults, call):
    node = server()
    path = "/v1/session/renew/" + node.put("/v1/session/create", {"TTL": "1h"}).json()["ID"]
    with faults(f"fail call={call}"):
        assert node.put(path).status == 500
    assert node.put(path).status == 200


def test_a_session_expires_although_its_first_read_failed(server, faults):
    node = server(session_ttl_min="1s")
    with faults("fail call=get"):
        assert node.put("/v1/session/create", {"TTL": "1s"}).status == 200
        logs(node, "failed to read sessions")
    wait_for(lambda: node.get("/v1/session/list").json() == [], 30, what="the expiry")


def test_a_key_expires_although_a_scan_failed(server, faults):
    node = server()
    with faults("fail call=scan"):
        assert node.put("/v1/kv/a?ttl=1s", "v").status == 200
        logs(node, "failed to read expired keys")
    wait_for(lambda: node.get("/v1/kv/a").status == 404, 60, what="the expiry")


def test_a_leave_that_is_not_committed_fails_and_the_server_keeps_voting(agents, faults):
    """A server with a hung disk responds, so the leave begins. But the others would have no quorum that can write."""
    dc = datacenter(lambda *flags, **more: agents(*flags, **more, environment=faults.environment), {"cleanup_dead_servers": False})
    leader = dc.servers.pop(dc.leader())
    (name, leaving), (_, stalled) = dc.servers.items()
    with faults(f"hang call=sync {stalled.data_dir}/log/"):
        assert leader.put("/v1/kv/before").text == "true"
        wait_for(faults.has_hung, what="the hung disk")
        done = run(leaving, "leave")
        assert done.returncode == 1 and "is not committed" in done.stderr, done.stderr
        assert leader.put("/v1/kv/k").text == "true"
    assert leaving.process.wait(30) == 0
    assert name not in peers(leader)
