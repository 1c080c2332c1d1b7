"""While a server is still committing a restore, its earlier state does not pass for the restored one."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from support import dns
from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.faulty_calls import FaultyCalls
from support.ports import ports_of_its_own
from support.recovery import KEEP_DATA
from support.replication import METRICS, gauge, rebuild
from support.sites import site, wan_address

pytestmark = [pytest.mark.safety, pytest.mark.no_sanitizer("uses LD_PRELOAD")]
WEB = {"Node": "external", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": 80}}
FOUND = (dns.NOERROR, ["10.0.0.1"])


@contextlib.contextmanager
def uncommitted_restore(server, faults, snapshot):
    with ThreadPoolExecutor() as pool:
        with faults("hang call=commit restored"):
            restore = pool.submit(ask, server, "PUT", "/v1/snapshot", ROOT, snapshot)
            wait_for(faults.has_hung, what="the restore's last commit")
            yield pool
        assert restore.result().status == 200


def create_session(server):
    wait_for(lambda: ask(server, "PUT", "/v1/catalog/register", ROOT, WEB).status == 200, seconds=30, what="a registration")
    return ask(server, "PUT", "/v1/session/create", ROOT, {"Node": "external", "NodeChecks": [], "TTL": "1h"}).json()["ID"]


@pytest.mark.parametrize("is_remote", [False, True], ids=["client", "other_datacenter"])
def test_a_new_cluster_counts_as_an_outage_until_its_restore_is_visible(agents, tmp_path, is_remote):
    faults, dc1 = FaultyCalls(tmp_path), site(agents, "dc1")
    server = dc1.server("-node-id=00000000-0000-0000-0000-000000000001", config=KEEP_DATA, environment=faults.environment)
    config = {"ports": ports_of_its_own(), "performance": {"rpc_hold_timeout": "200ms"}}
    if is_remote:
        reader = site(agents, "dc2").server(f"-retry-join-wan={wan_address(server)}", config=config)
        join = f"-retry-join-wan={wan_address(reader)}"
    else:
        reader = dc1.client(config=config)
        join = f"-retry-join=127.0.0.1:{reader.ports['serf_lan']}"
    session = create_session(server)
    assert server.put("/v1/kv/a", "1").status == 200  # or agents would follow an empty cluster

    def lookup():
        response = dns.resolve(reader.ports["dns"], "web.service.dc1.consul")
        return response.code, [record.value for record in response.answers]

    def responses():
        return [reader.get("/v1/health/service/web?stale&dc=dc1"), reader.put(f"/v1/session/renew/{session}?dc=dc1")]

    wait_for(lambda: lookup() == FOUND, what="the instance")
    snapshot = server.get("/v1/snapshot").body
    rebuild(server, join)
    wait_for(lambda: responses() and "cluster_refused" in reader.log_text(), seconds=30, what="the refusal")
    wait_for(lambda: all("new cluster" in each.text for each in responses()), seconds=30, what="the outage")
    with uncommitted_restore(server, faults, snapshot):
        assert lookup() == ((dns.SERVFAIL, []) if is_remote else FOUND)  # only a client agent keeps its last results
        for response in responses():
            assert response.status == 500 and "new cluster" in response.text
    assert [len(response.json()) for response in responses()] == [1, 1]
    assert lookup() == FOUND


def test_a_session_that_only_the_followers_have_restored_is_renewed_and_authorized(agents, tmp_path):
    dc1, faults = site(agents, "dc1"), {}
    for name in "abc":
        (tmp_path / name).mkdir()
        calls = FaultyCalls(tmp_path / name)
        faults[dc1.server(expect=3, wait=False, config=DENY | METRICS, environment=calls.environment)] = calls
    first = dc1.servers[0]
    session = create_session(first)
    tokens = [token_for(first, f'session "external" {{ policy = "{policy}" }}')["SecretID"] for policy in ("write", "read")]
    snapshot = ask(first, "GET", "/v1/snapshot", ROOT).body
    address = first.get("/v1/status/leader").json()
    follower, _, leader = sorted(dc1.servers, key=lambda server: address.endswith(f":{server.ports['server']}"))

    def is_at_follower():
        return session in ask(follower, "GET", f"/v1/session/info/{session}?stale", ROOT).text

    def renew(token):
        return ask(follower, "PUT", f"/v1/session/renew/{session}", token).status

    wait_for(is_at_follower, what="the session")
    assert ask(leader, "PUT", f"/v1/session/destroy/{session}", ROOT).status == 200
    wait_for(lambda: not is_at_follower(), what="its removal")
    assert renew(tokens[0]) == 404
    before = gauge(leader, "session_renew_count")
    with uncommitted_restore(leader, faults[leader], snapshot) as pool:
        wait_for(is_at_follower, what="the restore at a follower")
        statuses = pool.map(renew, tokens)
        wait_for(lambda: gauge(leader, "session_renew_count") >= before + 2, what="both renewals at the leader")
    assert list(statuses) == [200, 403]
