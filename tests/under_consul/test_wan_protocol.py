"""Consul's RPC between servers, with this test in Consul's place. test_wan.py has the real one."""

import contextlib

import pytest
from gossip.pool import serf_member

from acl_matrix.tokens import fixed_id
from support.access import ROOT, ask
from support.agent import BINARY
from support.ports import free_port
from under_consul.caller import call
from under_consul.cluster import GOSSIP_KEY, Cluster, eventually
from under_consul.recording import Replay
from under_consul.stand_in import StandIn, pack

pytestmark = pytest.mark.safety
MANAGEMENT = {"ID": "00000000-0000-0000-0000-000000000001", "Name": "global-management"}
ALL = 'acl = "write" mesh = "read" operator = "write" ' + " ".join(
    f'{each}_prefix "" {{ policy = "write" }}' for each in ("key", "node", "service")
)


class Primary:
    """The ACLs and config entries of dc0."""

    def __init__(self):
        self.index, self.entries, self.hides_entries = 5, [], False
        self.anonymous = {"AccessorID": "00000000-0000-0000-0000-000000000002", "SecretID": "anonymous"}
        self.tokens = [self.anonymous, self.token(ROOT)]

    @staticmethod
    def token(secret, **more):
        return {"AccessorID": fixed_id(secret), "SecretID": secret, "Policies": [MANAGEMENT]} | more

    def change(self, **fields):
        vars(self).update(fields)
        self.index += 1

    def __call__(self, call):
        meta = {"Index": self.index, "KnownLeader": True}
        if call.arguments.get("MinQueryIndex", 0) >= self.index:
            return
        policies = {"Policies": [MANAGEMENT | {"Rules": ALL}]}
        pairs = [part for each in self.entries if each["Kind"] in call.arguments.get("Kinds", []) for part in (each["Kind"], each)]
        bodies = {
            "Status.RaftStats": {"LastContact": "0", "LastTerm": 2, "LastIndex": 100},
            "ACL.TokenList": meta | {"Tokens": self.tokens},
            "ACL.TokenRead": meta | {"Token": None},
            "ACL.RoleList": meta | {"Roles": None},
            "ACL.PolicyList": meta | policies,
            "ACL.PolicyBatchRead": meta | policies,
            "ConfigEntry.ListAll": pack(len(pairs) // 2, *pairs, meta | {"ResultsFilteredByACLs": self.hides_entries}),
        }
        call.respond(pack(bodies.get(call.method, meta)))


@pytest.fixture
def server(tmp_path):
    """Of dc1, a secondary."""
    primary, port = Primary(), free_port()
    tags = Replay().setup["tags"] | {"dc": "dc0", "port": port, "id": fixed_id("stand-in")}
    with (
        contextlib.closing(Cluster(tmp_path, connect=False)) as dc,
        contextlib.closing(StandIn(port, dc.authority.sign("server", "dc0"), primary)),
        contextlib.closing(serf_member("stand-in.dc0", "127.0.0.1", tags=tags, key=GOSSIP_KEY)) as member,
    ):
        config = {"bootstrap_expect": 1, "primary_datacenter": "dc0", "retry_join_wan": [member.at], "retry_interval_wan": "1s"}
        config["acl"] = {"enable_token_replication": True, "tokens": {"replication": ROOT, "initial_management": ""}}
        host = dc.server("s1", config | {"serve_consul_wan": True}).run(BINARY)
        host.primary, host.authority = primary, dc.authority
        yield host


def test_a_server_of_another_datacenter_is_served_only_with_a_certificate_and_its_callers_token(server):
    sign, write = server.authority.sign, {"Op": "set", "DirEnt": {"Key": "a", "Value": "1"}}
    for certificate in ({}, None):
        assert call(server, certificate, "KVS.Apply", Token=ROOT, **write) is None
    peer = sign("server", "dc0")
    assert call(server, peer, "Status.Ping") == ("", {})
    assert "Permission denied" in call(server, peer, "KVS.Apply", **write)[0]
    assert "Permission denied" in call(server, peer, "Catalog.Register", Node="stand-in", Address="127.0.0.1")[0]
    assert call(server, peer, "KVS.Get", Token=ROOT, Key="a")[1]["Entries"] is None
    assert call(server, peer, "KVS.Apply", Token=ROOT, **write) == ("", True)
    assert call(server, peer, "KVS.Get", Token=ROOT, Key="a")[1]["Entries"][0]["Value"] == "1"
    for method, arguments in [
        ("ACL.TokenList", {}),
        ("KVS.Get", {"Key": "a", "Namespace": "other"}),
        ("KVS.Get", {"Key": [1]}),
        ("KVS.Apply", {"Op": "zap"}),
        ("Session.Apply", {"Op": "create"}),
        ("PreparedQuery.ExecuteRemote", {}),
    ]:
        assert call(server, peer, method, Token=ROOT, **arguments)[0], method


def test_replication_takes_nothing_hidden_for_deleted(server):
    primary, secret, legacy = server.primary, fixed_id("new"), fixed_id("legacy")
    first = primary.tokens

    def statuses():
        requests = [("kv/a", secret), ("kv/a", legacy), ("config/service-intentions/db", ROOT)]
        return [ask(server, "GET", f"/v1/{path}", token).status for path, token in requests]

    deny = {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "deny", "Type": "consul", "Precedence": 9}]}
    primary.change(tokens=[*first, primary.token(secret), primary.token(legacy, Legacy=True)], entries=[deny])
    eventually(lambda: statuses() == [404, 403, 200], "the token and the intention")
    primary.change(tokens=[each | {"SecretID": "<hidden>"} for each in first], entries=[], hides_entries=True)
    eventually(lambda: [each["State"] for each in server.api("GET", "operator/replication")] == ["failing"] * 2, "failures")
    assert statuses() == [404, 403, 200]
    primary.change(tokens=first, hides_entries=False)
    eventually(lambda: statuses() == [403, 403, 404], "the removals")


def test_a_secondary_replicates_what_a_later_primary_has(server):
    route = {"Kind": "tcp-route", "Name": "db", "Hash": 7, "Status": {"Conditions": [{"Type": "Theirs"}]}}
    templated = {"TemplatedPolicies": [{"TemplateID": fixed_id("dns"), "TemplateName": "builtin/dns"}]}
    server.primary.change(entries=[route], tokens=[*server.primary.tokens, Primary.token(fixed_id("later"), **templated)])
    eventually(lambda: ask(server, "GET", "/v1/config/tcp-route/db", fixed_id("later")).status == 200, "the route and the token")
    assert "Theirs" not in str(server.api("GET", "config/tcp-route/db"))
