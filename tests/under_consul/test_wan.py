"""A troupe secondary of a Consul primary, with TLS and ACLs."""

import base64
import itertools
import os
import time

import pytest

from support.access import ROOT, ask
from support.agent import BINARY, has_logged
from under_consul.cluster import eventually
from under_consul.results import reduced
from under_consul.switch import active_root, guide, holding_client, resolves, run_on, switch_servers, verify_leaf

pytestmark = pytest.mark.consul
REPLICATION = 'acl = "write" operator = "write" service_prefix "" { policy = "read" intentions = "read" }'
READS = """kv/shared/a? kv/missing? kv/shared/?recurse kv/shared?keys&separator=/ kv/missing?keys session/list? session/node/far?
catalog/nodes?node-meta=rack:1 catalog/services? catalog/service/db?tag=a catalog/service/db?tag=b catalog/node/far? catalog/node/none?
catalog/node-services/far? catalog/connect/db? health/service/db?passing health/service/db?filter=Service.Port==2 health/connect/db?
health/node/far? health/checks/db?stale health/state/warning?consistent query? query/db/execute? query/none/execute?
internal/ui/node/far?""".split()
numbers = itertools.count()


def status(host, path, token=ROOT):
    return ask(host, "GET", f"/v1/{path}", token).status


def write_samples(host, name):
    service = {"Service": "db", "Tags": ["a"], "Port": 1, "Meta": {"m": "1"}}
    proxy = {"Kind": "connect-proxy", "Service": "db-proxy", "Port": 2, "Proxy": {"DestinationServiceName": "db", "Config": {"a": "b"}}}
    node = {"Datacenter": name, "Node": "far", "Address": "127.0.0.9", "NodeMeta": {"rack": "1"}}
    check = {"Name": "up", "ServiceID": "db", "Status": "passing", "Definition": {"TCP": "127.0.0.1:1", "Interval": "1h"}}
    for more in ({"Service": service, "Check": check}, {"Service": proxy}, {"Service": {"Service": f"only-{name}"}}):
        host.api("PUT", "catalog/register", node | more)
    session = host.api("PUT", f"session/create?dc={name}", {"Node": "far", "NodeChecks": [], "Checks": [], "TTL": "1h"})["ID"]
    assert host.api("PUT", f"kv/shared/a?dc={name}&flags=3&acquire={session}", "1")
    host.api("POST", f"query?dc={name}", {"Name": "db", "Service": {"Service": "db"}})


def assert_reaches(host, target):
    name, own = f"k{next(numbers)}", target.servers[0]
    there = f"dc={target.name}"
    assert host.api("PUT", f"kv/{name}?{there}&cas=0", "1") and not host.api("PUT", f"kv/{name}?{there}&cas=0", "2")
    index = own.api("GET", f"kv/{name}")[0]["ModifyIndex"]
    with host.watch(f"kv/{name}?raw&{there}", index) as watch:
        operation = {"KV": {"Verb": "cas", "Key": name, "Index": index, "Value": base64.b64encode(b"x" * 300_000).decode()}}
        assert host.api("PUT", f"txn?{there}", [operation])["Results"][0]["KV"]["Key"] == name
        while (body := (response := watch.getresponse()).read()) == b"1":
            watch.request(
                "GET", f"/v1/kv/{name}?raw&{there}&index={response.getheader('X-Consul-Index')}", headers={"X-Consul-Token": ROOT}
            )
        assert len(body) == 300_000
    assert ask(host, "PUT", f"/v1/txn?{there}", ROOT, [operation]).status == 409
    assert host.api("PUT", f"txn?{there}", [{"KV": {"Verb": "get", "Key": "shared/a"}}])["Results"][0]["KV"]["Flags"] == 3
    assert status(host, f"kv/{name}?{there}", "anonymous") == 403
    assert host.api("DELETE", f"kv/{name}?{there}") and status(own, f"kv/{name}") == 404
    session = host.api("PUT", f"session/create?{there}", {"Node": own.name, "TTL": "1h"})["ID"]
    assert host.api("PUT", f"session/renew/{session}?{there}") and host.api("PUT", f"session/destroy/{session}?{there}")
    assert ask(host, "PUT", f"/v1/session/renew/{session}?{there}", ROOT).status == 404
    node = {"Datacenter": target.name, "Node": name, "Address": "127.0.0.9"}
    for verb, expected in (("register", True), ("deregister", False)):
        host.api("PUT", f"catalog/{verb}", node)
        assert bool(own.api("GET", f"catalog/node/{name}")) == expected
    failover = {"Name": name, "Service": {"Service": f"only-{target.name}", "Failover": {"Datacenters": [target.name]}}}
    for where, failovers in (("", 1), (there, 0)):
        made = host.api("POST", f"query?{where}", failover)["ID"]
        found = host.api("GET", f"query/{made}/execute?{where}")
        assert (found["Datacenter"], len(found["Nodes"]), found["Failovers"]) == (target.name, 1, failovers)
        host.api("DELETE", f"query/{made}?{where}")
    host.api("PUT", f"event/fire/{name}?{there}")
    eventually(lambda: own.api("GET", f"event/list?name={name}"), "the event")
    assert host.api("GET", f"status/leader?{there}") in host.api("GET", f"status/peers?{there}")
    key = {"Key": base64.b64encode(os.urandom(32)).decode()}
    for method, expected in (("POST", True), ("DELETE", False)):
        host.api(method, "operator/keyring?relay-factor=2", key)
        assert [key["Key"] in each["Keys"] for each in host.api("GET", "operator/keyring?relay-factor=2")] == [expected] * 3


def assert_replicates(dc1, dc2):
    name, secondary = f"r{next(numbers)}", dc2.servers[0]
    policy = dc1.api("PUT", "acl/policy", {"Name": name, "Rules": 'key_prefix "" { policy = "read" }'})
    role = dc2.api("PUT", "acl/role", {"Name": name, "Policies": [{"Name": name}]})
    token = dc1.api("PUT", "acl/token", {"Roles": [{"ID": role["ID"]}], "ExpirationTTL": "1h"})
    eventually(lambda: status(secondary, "kv/shared/a", token["SecretID"]) == 200, "the token")
    dc1.api("PUT", f"acl/policy/{policy['ID']}", {"Name": name, "Rules": 'key "other" { policy = "read" }'})
    eventually(lambda: status(secondary, "kv/shared/a", token["SecretID"]) == 403, "the changed policy")
    dc1.api("DELETE", f"acl/token/{token['AccessorID']}")
    eventually(lambda: status(secondary, "kv/other", token["SecretID"]) == 403, "the revocation")
    dc2.api("PUT", "config", {"Kind": "service-intentions", "Name": name, "Sources": [{"Name": "web", "Action": "deny"}]})
    eventually(lambda: status(secondary, f"config/service-intentions/{name}") == 200, "the intention")
    dc1.api("DELETE", f"config/service-intentions/{name}")
    eventually(lambda: status(secondary, f"config/service-intentions/{name}") == 404, "its removal")


def wait_for_routes(dc1, dc2):
    """A Consul server fails one call on each connection to a former process."""
    for source, target in ((dc1, dc2), (dc2, dc1)):
        for host in source.hosts:
            path = f"kv/shared/a?dc={target.name}"
            eventually(lambda host=host, path=path: all(status(host, path) == 200 for _ in range(5)), f"{path} at {host.name}")


def test_datacenters_move_one_at_a_time_and_back(clusters, tmp_path):
    dc1 = clusters()
    dc2 = clusters(servers=3, primary=dc1, config={"acl": {"tokens": {"replication": dc1.token(REPLICATION)}}})
    primary, clients = dc1.servers[0], [holding_client(each) for each in (dc1, dc2)]
    for each in (dc1, dc2):
        write_samples(primary, each.name)

    def read_all():
        found = {path: ask(primary, "GET", f"/v1/{path}&dc=dc2", ROOT) for path in READS}
        return {path: reduced(each.json(), False) if each.status == 200 else each.status for path, each in found.items()}

    def assert_federated():
        for source, target, client in ((dc1, dc2, clients[0]), (dc2, dc1, clients[1])):
            assert_reaches(source.servers[0], target)
            assert_reaches(client, target)
            assert resolves(client, f"only-{target.name}.service.{target.name}.consul")
        assert_replicates(dc1, dc2)
        verify_leaf(clients[1], f"leaf{next(numbers)}", active_root(primary)["RootCert"], tmp_path)

    assert "move the secondary datacenters first: dc2" in primary.cli(BINARY, "migrate", "check").stdout
    from_consul = read_all()
    switch_servers(dc2)
    until = time.monotonic() + int(os.environ.get("MIXED_SECONDS", "600"))
    wait_for_routes(dc1, dc2)
    assert read_all() == from_consul
    assert "send the request to a troupe agent" in ask(primary, "GET", "/v1/acl/auth-methods?dc=dc2", ROOT).text
    assert_federated()
    dc1.api("PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
    eventually(lambda: active_root(clients[1])["ID"] == active_root(primary)["ID"], "a new intermediate")
    assert_federated()
    while time.monotonic() < until:
        assert_federated()
    eventually(lambda: dc2.servers[0].cli(BINARY, "status").returncode == 0, "a healthy status")

    for is_on_troupe in (True, False):
        switch_servers(dc1)
        if is_on_troupe:  # on the way back, the command runs at once, as the guide says
            eventually(lambda: "replication resume -source=dc1" in dc2.servers[0].cli(BINARY, "migrate", "check").stdout, "the next step")
        run_on(dc2, dc2.servers[0], *guide("Several datacenters"))
        wait_for_routes(dc1, dc2)
        assert_federated()
        assert ("dc1 back first" in dc2.servers[0].cli(BINARY, "migrate", "check", "-consul-version=1.14").stdout) == is_on_troupe
    switch_servers(dc2)
    wait_for_routes(dc1, dc2)
    assert_replicates(dc1, dc2)
    verify_leaf(clients[1], "last", active_root(primary)["RootCert"], tmp_path)


def test_a_new_secondary_resolves_tokens_at_consul_and_serves_it_only_with_the_setting(clusters):
    dc1 = clusters()
    dc2 = clusters(primary=dc1, binary=BINARY, config={"acl": {"enable_token_replication": False, "token_ttl": "2s"}})
    dc2.api("PUT", "kv/shared/a", "1")
    assert_replicates(dc1, dc2)
    for number in range(5):
        policy = dc2.api("PUT", "acl/policy", {"Name": f"own-{number}"})
        assert status(dc2.servers[0], f"acl/policy/{policy['ID']}") == 200
        dc2.api("DELETE", f"acl/policy/{policy['ID']}")
        assert status(dc2.servers[0], f"acl/policy/{policy['ID']}") == 404
        dc2.api("PUT", "config", {"Kind": "service-defaults", "Name": f"own-{number}"})
        assert status(dc2.servers[0], f"config/service-defaults/own-{number}") == 200
    expires = time.strftime("%Y-%m-%dT%H:00:00-03:30", time.gmtime())
    assert dc2.api("PUT", "acl/token", {"ExpirationTime": expires})["ExpirationTime"] == expires
    assert status(dc1.servers[0], "kv/shared/a?dc=dc2") == 500 and has_logged(dc2.servers[0], "-serve-consul")
    for each in (dc1, dc2):
        done = each.servers[0].cli(BINARY, "migrate", "check")
        assert done.returncode == 2 and "-serve-consul" in done.stdout
