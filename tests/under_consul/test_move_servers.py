"""A datacenter's servers move between Consul and troupe, with TLS and ACLs."""

import base64
import contextlib
import itertools
import json
import subprocess

import pytest

from faults.workload import workload
from support.access import ROOT, ask
from support.agent import BINARY
from under_consul.cluster import CONSUL, TIMEOUT, eventually
from under_consul.switch import (
    abort_in,
    active_root,
    holding_client,
    kill_command,
    repeating,
    resolves,
    switch_servers,
    verify_leaf,
    wait_for_voters,
)

pytestmark = pytest.mark.consul


def test_three_round_trips_lose_no_write_lock_revocation_or_dns_query(clusters, tmp_path):
    dc = clusters(servers=3)
    clients = [holding_client(dc, name) for name in ("c1", "c2")]
    client, root = clients[0], active_root(clients[0])["RootCert"]
    lock = subprocess.Popen([CONSUL, "lock", f"-http-addr=127.0.0.1:{client.port}", "job", "exec sleep 3600"])
    holder = eventually(lambda: (found := client.get("/v1/kv/job/.lock")).status == 200 and found.json()[0]["Session"], "the lock")
    load, token = workload(clients, seed=1), dc.token('key "watched" { policy = "read" }')
    load.start()
    with contextlib.ExitStack() as stack:
        stack.callback(lock.terminate)
        stack.callback(load.stop)
        lookups = stack.enter_context(repeating(lambda: resolves(client, "web.service.consul")))
        for switch in range(6):
            revoked, token = token, dc.token('key "watched" { policy = "read" }')
            dc.api("DELETE", "acl/token/" + dc.api("GET", "acl/token/self", token=revoked)["AccessorID"])
            client.api("PUT", "kv/watched", "before")
            index = client.get("/v1/kv/watched").headers["x-consul-index"]
            with client.watch("kv/watched?raw", index) as watch:
                switch_servers(dc)
                client.api("PUT", "kv/watched", "after")
                response = watch.getresponse()
                assert response.status == 200
                if response.read() != b"after":
                    assert client.get(f"/v1/kv/watched?raw&index={response.getheader('X-Consul-Index')}").text == "after"
            load.wait_until_all_are_answered(60)
            assert [ask(client, "GET", "/v1/kv/watched", each).status for each in (revoked, token)] == [403, 200]
            assert lock.poll() is None and client.api("GET", "kv/job/.lock")[0]["Session"] == holder
            assert client.put("/v1/acl/bootstrap").status == 403
            verify_leaf(client, f"new-{switch}", root, tmp_path)
    assert {result for _, result in lookups} == {True}
    load.read_through(clients)
    load.check_acknowledged(clients)
    load.check_indexes()
    print(load.check_linearizable(tmp_path), load.count("answered"), "responses;", len(lookups), "DNS queries;", load.errors)


@pytest.mark.parametrize("earlier_switches", [0, 2], ids=["first attempt", "second attempt"])
def test_mistakes_during_a_switch_lose_no_write(clusters, earlier_switches):
    dc = clusters(servers=3)
    for _ in range(earlier_switches):
        wait_for_voters(dc)
        switch_servers(dc).unlink()
    leader, early, final = dc.leader(), dc.folder / "early.snap", dc.folder / "final.snap"
    wait_for_voters(dc)
    dc.api("PUT", "kv/first", "1")
    assert leader.cli(CONSUL, "snapshot", "save", early).returncode == 0
    with repeating(lambda: ask(leader, "PUT", "/v1/kv/busy", ROOT, "1").status):  # its log gets entries that never commit
        done = leader.cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", final)
        assert done.returncode == 0, done.stdout + done.stderr
    for each in dc.servers:
        each.process.wait(TIMEOUT)
        each.run(BINARY, f"-bootstrap-snapshot={early}", wait=False)
        assert each.process.wait(TIMEOUT) == 1 and "accept the loss" in each.log_text()
    for each in dc.servers:  # as by a service manager
        each.run(CONSUL, wait=False)
    wait_for_voters(dc)
    dc.api("PUT", "kv/later", "1")
    outdated = final.rename(dc.folder / "outdated.snap")
    assert dc.leader().cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", final).returncode == 0
    for each in dc.servers:
        each.process.wait(TIMEOUT)
        each.run(BINARY, f"-bootstrap-snapshot={outdated}", wait=False)
        assert each.process.wait(TIMEOUT) == 1 and "outdated.snap" in each.log_text()
    for each in dc.servers[:2]:
        each.run(BINARY, f"-bootstrap-snapshot={final}", wait=False)
        eventually((each.data_dir / "raft").is_file, "the takeover")
        each.run(CONSUL, wait=False)  # as an unchanged unit would after a reboot
        assert each.process.wait(TIMEOUT) == 1 and "raft: not a directory" in each.log_text()
    for each in dc.servers[:2]:
        assert abort_in(each.data_dir).returncode == 0
    for each in dc.servers:
        each.run(CONSUL, wait=False)
    wait_for_voters(dc)
    assert dc.api("GET", "kv/first") and dc.api("GET", "kv/busy") and dc.api("GET", "kv/later")


def test_a_lock_outlasts_a_slow_operator(clusters):
    dc = clusters(servers=3)
    client = holding_client(dc)
    with subprocess.Popen([CONSUL, "lock", f"-http-addr=127.0.0.1:{client.port}", "job", "exec sleep 3600"]) as lock:
        try:
            holder = eventually(lambda: (found := client.get("/v1/kv/job/.lock")).status == 200 and found.json()[0].get("Session"), "it")
            done = dc.leader().cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", dc.folder / "final.snap")
            assert done.returncode == 0, done.stdout + done.stderr
            assert {each.process.wait(TIMEOUT) for each in dc.servers} == {-9}
            with pytest.raises(subprocess.TimeoutExpired):  # with the usual hold, it ends after 27 s
                lock.wait(70)
            for each in dc.servers:
                each.run(BINARY, f"-bootstrap-snapshot={dc.folder}/final.snap", wait=False)
            wait_for_voters(dc)
            assert lock.poll() is None and client.api("GET", "kv/job/.lock")[0]["Session"] == holder
        finally:
            lock.terminate()


def test_a_single_server_moves_both_ways_and_passes_verify(clusters):
    dc = clusters()
    client, (server,) = holding_client(dc), dc.servers
    with repeating(lambda: client.put("/v1/kv/busy", "1").status):
        done = server.cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", dc.folder / "busy.snap")
    assert done.returncode == 1 and "Add a second server" in done.stderr and server.process.poll() is None
    server.cli(CONSUL, "snapshot", "save", dc.folder / "early.snap")
    done = server.cli(BINARY, "agent", "-config-file", server.config_file, f"-bootstrap-snapshot={dc.folder}/early.snap")
    assert done.returncode == 1 and "still running" in done.stdout + done.stderr
    for _ in range(2):
        done = server.cli(BINARY, "migrate", "verify", f"-snapshot={switch_servers(dc)}")
        assert done.returncode == 0 and "\nresponse " in done.stdout, done.stdout + done.stderr
        assert client.get("/v1/kv/busy?raw").text == "1"
        if server.binary == BINARY:
            server.api("PUT", "acl/role", {"Name": "dns", "TemplatedPolicies": [{"TemplateName": "builtin/dns"}]})
            proxy = {"DestinationServiceName": "a", "Upstreams": [{"DestinationName": "b", "LocalBindPort": 1}]}
            service = {"Kind": "connect-proxy", "Service": "p", "Port": 2, "Proxy": proxy}
            server.api("PUT", "catalog/register", {"Node": "far", "Address": "127.0.0.9", "Service": service})


@pytest.mark.parametrize("ca", [{}, {"PrivateKeyType": "rsa", "PrivateKeyBits": 2048}], ids=["ec", "rotated"])
def test_consul_restores_a_cluster_that_troupe_has_made(clusters, tmp_path, ca):
    (ours,), (theirs,) = clusters(binary=BINARY).servers, clusters().servers
    if ca:
        ours.api("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": ca})
    rules = 'Key_prefix "" { policy = "write" } key "a" { policy = "Deny" } service "b" { policy = "read" intentions = "write" }'
    for name, text in (("odd", rules), ("a", 'key "a" { policy = "write" }')):
        ours.api("PUT", "acl/policy", {"Name": name, "Rules": text})
    templates = [{"TemplateName": "builtin/dns"}, {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "a"}}]
    token = ours.api("PUT", "acl/token", {"Policies": [{"Name": "a"}, {"Name": "odd"}], "TemplatedPolicies": templates})["SecretID"]
    ours.api("PUT", "config", {"Kind": "api-gateway", "Name": "g", "Listeners": [{"Name": "l", "Port": 1, "Protocol": "tcp"}]})
    gateway = {"Service": {"Kind": "api-gateway", "Service": "g"}, "Check": {"Name": "up", "ServiceID": "g"}}
    ours.api("PUT", "catalog/register", {"Node": "far", "Address": "127.0.0.9"} | gateway)
    own, exported = tmp_path / "own.snap", tmp_path / "consul.snap"
    for done in (
        ours.cli(BINARY, "snapshot", "save", own),
        ours.cli(BINARY, "migrate", "export", "-consul-version=1.14", "-accept-loss", f"-output={exported}", own),
        theirs.cli(CONSUL, "snapshot", "restore", exported),
    ):
        assert done.returncode == 0, done.stdout + done.stderr
    cases = itertools.product(("key", "service", "intention", "node", "query"), "abc", ("read", "write"))
    wanted = [dict(zip(("Resource", "Segment", "Access"), each, strict=True)) for each in cases]
    assert theirs.api("POST", "internal/acl/authorize", wanted, token) == ours.api("POST", "internal/acl/authorize", wanted, token)
    verify_leaf(theirs, "new", active_root(ours)["RootCert"], tmp_path)
    assert theirs.put("/v1/acl/bootstrap").status == 403


def test_check_finds_what_would_stop_the_next_step(clusters, tmp_path):
    dc = clusters()
    (server,), client = dc.servers, dc.client().run(CONSUL)

    def check(*flags, **changes):
        (tmp_path / "agent.json").write_text(json.dumps(server.config | changes))
        return server.cli(BINARY, "migrate", "check", f"-config-dir={tmp_path}", f"-consul-binary={CONSUL}", *flags).stdout

    assert "These clients still run Consul" in check() and '"c1"' in check() and "Bootstrap" not in check()
    assert "[blocker] configuration: A start from a snapshot requires" in check(bootstrap_expect=0)
    assert "[blocker] configuration: bootstrap_expect does not fit" in check(bootstrap_expect=3)
    assert "-bootstrap-snapshot=FILE -serve-consul" in check()
    client.api("PUT", "agent/service/register", {"Name": "edge", "Kind": "mesh-gateway", "Port": 1})
    eventually(lambda: "Next step: switch the Consul clients that are part of the mesh, such as c1" in check(), "the gateway")
    done = server.cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", tmp_path / "final.snap")
    assert done.returncode == 1 and "has stopped no server" in done.stderr
    client.run(BINARY)
    eventually(lambda: "Clients of dc1: 0 on Consul, 1 on troupe" in check(), "the client's new tags")
    switch_servers(dc)
    assert "which has moved" in check()
    (server.data_dir / "raft").rename(tmp_path / "raft")
    (server.data_dir / "consul-raft-1").rename(server.data_dir / "raft")
    assert "an earlier Consul server" in server.cli(BINARY, "migrate", "save", "-stop=false", tmp_path / "back.snap").stdout
    (server.data_dir / "raft").rename(server.data_dir / "consul-raft-1")
    assert "Consul would not start" in check("-consul-version=1.14", default_intention_policy="deny")
    server.api("POST", "query", {"Name": "a", "Template": {"Type": "name_prefix_match", "Regexp": "a\\C"}, "Service": {"Service": "a"}})
    assert "[blocker] loss: Query templates" in check("-consul-version=1.14")
    assert "Ready to move back" in check("-consul-version=1.14", "-accept-loss")
    wrapper = tmp_path / "consul"  # which damages the export
    wrapper.write_text(f'#!/bin/bash\nfor f; do [[ $f = -data-dir=* ]] && truncate -s9 ${{f#*=}}/raft/*/*/state.bin; done\n{CONSUL} "$@"')
    wrapper.chmod(0o700)
    assert "[blocker] consul: Consul did not load" in check("-consul-version=1.14", f"-consul-binary={wrapper}")


def test_a_large_datacenter_moves(clusters):
    """With -s, it prints the pauses that the guide states."""
    dc = clusters(servers=3, config={"performance": {"raft_multiplier": 5}})
    client, value = holding_client(dc), base64.b64encode(b"x" * 256).decode()
    operations = [{"Node": {"Verb": "set", "Node": {"Node": f"n{n}", "Address": "127.0.0.9"}}} for n in range(500)]
    for n in range(5000):
        node, name = f"n{n % 500}", f"s{n}"
        operations.append({"Service": {"Verb": "set", "Node": node, "Service": {"ID": name, "Service": f"s{n // 25}", "Port": 80}}})
        operations.append({"Check": {"Verb": "set", "Check": {"Node": node, "CheckID": name, "ServiceID": name, "Status": "passing"}}})
    operations += [{"KV": {"Verb": "set", "Key": f"data/{n}", "Value": value}} for n in range(20000)]
    for at in range(0, len(operations), 64):
        dc.api("PUT", "txn", operations[at : at + 64])

    def pause_of(action, host=client):
        with repeating(lambda: ask(host, "PUT", "/v1/kv/probe", ROOT, "1").status) as writes:
            action()
            count = len(writes)
            eventually(lambda: any(status == 200 for _, status in writes[count + 1 :]), "a write")
        return round(max(b - a for a, b in itertools.pairwise(at for at, status in writes if status == 200)), 1)

    for _ in range(3):
        for each in dc.servers:  # back to the default timing
            each.run(CONSUL, wait=False)
        wait_for_voters(dc)
        client.wait_for_leader()
        leader = dc.leader()
        baseline = pause_of(leader.kill, next(each for each in dc.servers if each is not leader))
        leader.run(CONSUL)
        wait_for_voters(dc)
        there, back = (pause_of(lambda: switch_servers(dc, check=False)) for _ in range(2))
        print(f"pause of writes: leader kill {baseline} s, to troupe {there} s, back {back} s")
        assert (len(client.api("GET", "kv/data/?keys")), len(client.api("GET", "health/service/s7?passing"))) == (20000, 25)
