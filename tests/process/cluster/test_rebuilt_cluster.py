"""A cluster that was rebuilt without its data: adoption, tokens in a secondary, and copying config entries back."""

import re

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.certificates import authority
from support.config_entries import call, read, write_entry
from support.recovery import KEEP_DATA
from support.replication import rebuild, replicators, wait_for_state
from support.sealed import logs
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

READER = 'key_prefix "" { policy = "read" }'


def wait_for_acls(server):
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")


def federation(agents, **acl):
    primary = site(agents, "dc1").server(config={"primary_datacenter": "dc1", **DENY})
    wait_for_acls(primary)
    config = {"primary_datacenter": "dc1", "acl": {**DENY["acl"], "tokens": {"replication": ROOT}, **acl}}
    secondary = site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config=config)
    wait_for_state(secondary, "ok")
    assert ask(secondary, "PUT", "/v1/kv/a", ROOT, "1").text == "true"
    return primary, secondary


def rebuild_primary(primary, secondary):
    rebuild(primary, f"-retry-join-wan={wan_address(secondary)}")
    wait_for_acls(primary)
    wait_for_state(secondary, "stopped")


def reading(server, token):
    return ask(server, "GET", "/v1/kv/a", token["SecretID"])


def test_a_client_accepts_an_empty_cluster_once_it_is_adopted(agents):
    dc1 = site(agents, "dc1")
    server = dc1.server("-node-id=00000000-0000-0000-0000-000000000001", config=KEEP_DATA)
    client = dc1.client(config={"performance": {"rpc_hold_timeout": "200ms"}})
    wait_for(lambda: client.put("/v1/kv/old", "1").status == 200, what="a write")
    rebuild(server, f"-retry-join=127.0.0.1:{client.ports['serf_lan']}")
    assert server.put("/v1/kv/new", "1").text == "true"
    logs(client, "operator cluster accept")
    logs(client, "Agents refuse cluster")  # it has found its own cluster lost, and forwards operator requests
    assert client.get("/v1/kv/old").status == 500
    for _ in range(2):
        adopted = run(client, "operator cluster adopt", token="")
        assert adopted.returncode == 0, adopted.stderr
        assert client.get("/v1/kv/?keys").json() == ["new"]


def test_a_rebuilt_primary_counts_as_down_for_tokens_until_replication_resumes(agents):
    primary, secondary = federation(agents)
    old = token_for(primary, READER)
    assert reading(secondary, old).status == 200
    rebuild_primary(primary, secondary)
    assert run(primary, "operator cluster adopt").returncode == 0
    new = token_for(primary, READER)
    wait_for(lambda: "PendingRemovals" in replicators(secondary)["acl"], seconds=30, what="a dry run")
    assert ask(secondary, "GET", "/v1/kv/a?index=999999&wait=1s", old["SecretID"]).status == 200
    assert reading(secondary, old).status == 200
    assert "down_policy" in reading(secondary, new).text

    secondary.kill()
    secondary.start()
    wait_for_state(secondary, "stopped")
    assert "down_policy" in reading(secondary, old).text and "down_policy" in reading(secondary, new).text
    manager = made(primary, "token", Policies=[{"Name": "global-management"}])
    assert run(secondary, "operator replication resume", "-source=dc1", "-force", token=manager["SecretID"]).returncode == 0
    assert reading(secondary, new).status == 200 and "ACL not found" in reading(secondary, old).text


def test_an_unadopted_primarys_management_token_has_no_power_in_a_secondary(agents):
    primary, secondary = federation(agents)
    rebuild_primary(primary, secondary)
    manager = made(primary, "token", Policies=[{"Name": "global-management"}])
    for _ in ("running", "restarted"):
        assert reading(secondary, manager).status == ask(secondary, "GET", "/v1/snapshot", manager["SecretID"]).status == 403
        secondary.kill()
        secondary.start()
        wait_for_state(secondary, "stopped")
    assert run(primary, "operator cluster adopt").returncode == 0
    wait_for(lambda: reading(secondary, manager).status == 200, 30, what="the adopted primary's token")


def test_bootstrapping_and_adopting_an_empty_primary_gives_no_power_in_a_secondary(agents):
    primary, secondary = federation(agents)
    primary.kill()
    config = {"primary_datacenter": "dc1", "acl": {"enabled": True, "default_policy": "deny"}}
    empty = site(agents, "dc1").server("-node=empty", f"-retry-join-wan={wan_address(secondary)}", config=config)
    stranger = wait_for(lambda: (got := empty.put("/v1/acl/bootstrap")).status == 200 and got.json(), what="the bootstrap")
    assert run(empty, "operator cluster adopt", token=stranger["SecretID"]).returncode == 0
    wait_for(lambda: secondary.get("/v1/catalog/nodes?dc=dc1").status == 200, 30, what="the adoption")
    assert reading(secondary, stranger).status == ask(secondary, "GET", "/v1/snapshot", stranger["SecretID"]).status == 403
    assert ask(empty, "PUT", "/v1/acl/token", stranger["SecretID"], {"SecretID": ROOT}).status == 200  # the replication token
    wait_for(lambda: reading(secondary, stranger).status == 200, 30, what="an operator's token")


@pytest.mark.parametrize(("policy", "text"), [("deny", "down_policy"), ("allow", "LockIndex")])
def test_the_other_down_policies_apply_to_a_rebuilt_primary(agents, policy, text):
    primary, secondary = federation(agents, down_policy=policy, token_ttl="1s")
    cached, unused = token_for(primary, READER), token_for(primary, READER)
    assert reading(secondary, cached).status == 200
    rebuild_primary(primary, secondary)
    wait_for(lambda: all(text in reading(secondary, token).text for token in (cached, unused)), what="the down policy")
    assert run(secondary, "operator replication resume", "-source=dc1", "-force").returncode == 0
    for token in (cached, unused):
        wait_for(lambda token=token: "ACL not found" in reading(secondary, token).text, what="the new primary's decision")


def entries_of_every_kind(folder):
    files = authority(folder).sign()
    pem = {"Certificate": (folder / files["cert_file"]).read_text(), "PrivateKey": (folder / files["key_file"]).read_text()}
    parents = [{"Name": "edge"}]
    return [
        ("mesh", None, {}),
        ("proxy-defaults", "global", {"Config": {"protocol": "http"}}),
        ("service-defaults", "db", {"Protocol": "tcp"}),
        ("jwt-provider", "idp", {"JSONWebKeySet": {"Local": {"Filename": "unused.json"}}}),
        ("service-intentions", "web", {"JWT": {"Providers": [{"Name": "idp"}]}, "Sources": [{"Name": "api", "Action": "allow"}]}),
        ("service-resolver", "web", {"Subsets": {"v1": {"OnlyPassing": True}}}),
        ("service-resolver", "alias", {"Redirect": {"Service": "web", "ServiceSubset": "v1"}}),  # listed before what it needs
        ("service-splitter", "web", {"Splits": [{"Weight": 100, "ServiceSubset": "v1"}]}),
        ("service-router", "web", {"Routes": [{"Destination": {"Service": "alias"}}]}),
        ("inline-certificate", "inline", pem),
        ("file-system-certificate", "file", {"Certificate": "a.pem", "PrivateKey": "a-key.pem"}),
        ("api-gateway", "edge", {"Listeners": [{"Name": "http", "Port": 8080, "Protocol": "http"}]}),
        ("http-route", "web", {"Parents": parents, "Rules": [{"Services": [{"Name": "web"}]}]}),
        ("tcp-route", "db", {"Parents": parents, "Services": [{"Name": "db"}]}),
        ("ingress-gateway", "in", {"Listeners": [{"Port": 8080, "Protocol": "http", "Services": [{"Name": "web"}]}]}),
        ("terminating-gateway", "out", {"Services": [{"Name": "legacy"}]}),
        ("exported-services", "default", {"Services": [{"Name": "db", "Consumers": [{"Peer": "other"}]}]}),
    ]


def test_config_entries_of_every_kind_are_named_and_copied_back(agents, tmp_path):
    primary, secondary = federation(agents)
    entries = entries_of_every_kind(tmp_path)
    for kind, name, fields in entries:
        call(primary, "PUT", "config", {"Kind": kind, **({"Name": name} if name else {}), **fields})

    def stored(server):
        rows = {f"{kind}/{row.get('Name', kind)}": row for kind, _, _ in entries for row in read(server, f"config/{kind}")}
        return {name: {key: row[key] for key in row if not re.search("Index|Status", key)} for name, row in rows.items()}

    def wait_for_removals(count):
        wait_for(lambda: replicators(secondary)["config-entries"].get("PendingRemovals") == count, seconds=30, what=f"{count} removals")

    before = stored(primary)
    wait_for(lambda: stored(secondary) == before, what="the replicas")
    partial = token_for(primary, 'service "web" { policy = "write" } mesh = "write"')
    hidden = run(primary, "config copy", "-source=dc2", token=partial["SecretID"])
    assert hidden.returncode == 1 and "ACLs hide some entries" in hidden.stderr and not hidden.stdout
    rebuild_primary(primary, secondary)
    wait_for_removals(len(entries))
    assert set(before) <= set(run(secondary, "operator replication status").stdout.split())

    write_entry(primary, "service-defaults", "web", Protocol="tcp")
    refused = run(primary, "config copy", "-source=dc2")
    assert refused.returncode == 1 and "Error writing config entry service-splitter/web" in refused.stderr
    write_entry(primary, "service-defaults", "web", Protocol="http")
    done = run(primary, "config copy", "-source=dc2")
    assert done.returncode == 0, done.stderr
    assert ask(primary, "DELETE", "/v1/config/service-defaults/web", ROOT).status == 200
    assert stored(primary) == before
    wait_for_removals(0)
