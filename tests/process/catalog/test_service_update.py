"""PUT /v1/agent/service/update and `services update`; registrations that are too large for the catalog."""

import contextlib
import json
import subprocess
from concurrent import futures

import pytest

from support.agent import BINARY, wait_for
from support.agent import agent as start_agent
from support.sanitizers import LONG_DEADLINE

MANAGEMENT = "9f3c1d52-6a0e-4b7c-8d21-0c5e7a4b9f10"


@pytest.fixture(scope="module")
def agent():
    with contextlib.closing(start_agent(config={"services": [{"name": "configured", "tags": ["a"]}]})) as started:
        yield started


def register(agent, name, headers=None, **fields):
    response = agent.put("/v1/agent/service/register", {"Name": name, "Port": 80, **fields}, headers=headers)
    assert response.status == 200, response.text


def update(agent, name, **changes):
    response = agent.put(f"/v1/agent/service/update/{name}", changes)
    assert response.status == 200, response.text


def local(agent, name, **more):
    service = agent.get(f"/v1/agent/service/{name}", **more).json()
    return service["Tags"], service["Meta"]


def expect(agent, name, tags, meta, **more):
    def in_catalog():
        return [(row["ServiceTags"], row["ServiceMeta"]) for row in agent.get(f"/v1/catalog/service/{name}", **more).json()]

    wait_for(lambda: in_catalog() == [(tags, meta)], 30, what=f"{name} with {tags} and {meta} in the catalog")
    assert local(agent, name, **more) == (tags, meta)


def test_tags_and_metadata_change_and_nothing_else(agent):
    register(agent, "db", Tags=["a", "b"], Meta={"x": "1", "y": "2"}, Address="127.0.0.2", Check={"TTL": "1h"})
    agent.put("/v1/agent/check/warn/service:db?note=slow")
    before = agent.get("/v1/agent/service/db").json()
    with futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(agent.get, f"/v1/agent/service/db?hash={before['ContentHash']}&wait=5m")
        update(agent, "db", AddTags=["c", "b", "c"], RemoveTags=["a", "absent"], SetMeta={"x": "3", "z": ""}, RemoveMeta=["y", "absent"])
        after = waiting.result().json()
    assert {key for key in before if before[key] != after[key]} == {"Tags", "Meta", "ContentHash"}
    expect(agent, "db", ["b", "c"], {"x": "3", "z": ""})
    for check in (agent.get("/v1/agent/checks").json()["service:db"], *agent.get("/v1/health/checks/db").json()):
        assert (check["Status"], check["Output"], check["ServiceTags"]) == ("warning", "slow", ["b", "c"])
    index = agent.get("/v1/catalog/service/db").json()[0]["ModifyIndex"]
    update(agent, "db", AddTags=["b"])
    assert agent.get("/v1/catalog/service/db").json()[0]["ModifyIndex"] == index
    update(agent, "db", ReplaceTags=["z", "a"])
    expect(agent, "db", ["z", "a"], {"x": "3", "z": ""})
    update(agent, "db", ReplaceTags=[])
    expect(agent, "db", [], {"x": "3", "z": ""})


def test_updates_do_not_renew_a_ttl(agent):
    register(agent, "silent", Check={"TTL": "2s", "Status": "passing"})
    rounds = iter(range(10**6))

    def expired():
        update(agent, "silent", SetMeta={"round": str(next(rounds))})
        return agent.get("/v1/agent/checks").json()["service:silent"]["Status"] == "critical"

    wait_for(expired, 30, every=0.1, what="the end of the TTL")


@pytest.mark.parametrize("override", [False, True])
def test_concurrent_updates_are_all_applied(agent, override):
    name, keys = f"many-{override}", [f"k{number}" for number in range(32)]
    register(agent, name, EnableTagOverride=override)
    with futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda key: update(agent, name, AddTags=[key], SetMeta={key: key}), keys))
    tags = local(agent, name)[0]
    assert sorted(tags) == sorted(keys)
    expect(agent, name, tags, {key: key for key in keys})


def test_an_empty_tag_can_be_removed(agent):
    register(agent, "blank", Tags=["", "a"])
    update(agent, "blank", RemoveTags=[""])
    assert local(agent, "blank") == (["a"], {})


def test_a_refused_update_changes_nothing(agent):
    register(agent, "strict", Tags=["a"])
    for name, body, status, cause in [
        ("strict", {}, 400, "set ReplaceTags, AddTags"),
        ("strict", {"Tags": ["b"]}, 400, 'unknown field "Tags"'),
        ("strict", {"ReplaceTags": [], "AddTags": ["b"]}, 400, "cannot be combined"),
        ("strict", {"AddTags": ["b", ""]}, 400, "cannot be empty"),
        ("strict", {"ReplaceTags": [""]}, 400, "cannot be empty"),
        ("strict", {"AddTags": ["b"], "RemoveTags": ["b"]}, 400, "both AddTags and RemoveTags"),
        ("strict", {"SetMeta": {"a": "", "b": None}}, 400, '"b" is null; to remove a key, use RemoveMeta'),
        ("strict", {"SetMeta": {"b": ""}, "RemoveMeta": ["b"]}, 400, "both SetMeta and RemoveMeta"),
        ("strict", {"AddTags": ["b"], "SetMeta": {"consul-b": ""}}, 400, "reserved"),
        ("strict", {"SetMeta": {f"k{number}": "" for number in range(65)}}, 400, "more than 64"),
        ("strict", {"AddTags": ["b" * (4 << 20)]}, 413, "too large"),
        ("strict?node=other", {"AddTags": ["b"]}, 400, "node parameter"),
        ("", {"AddTags": ["b"]}, 400, "Missing service ID"),
        ("unknown", {"AddTags": ["b"]}, 404, "Unknown service ID"),
        ("configured", {"AddTags": ["b"]}, 409, "defined in a configuration file"),
    ]:
        refused = agent.put(f"/v1/agent/service/update/{name}", body)
        assert refused.status == status and cause in refused.text, refused.text
    assert local(agent, "strict") == local(agent, "configured") == (["a"], {})


def test_with_tag_override_an_update_builds_on_the_tags_of_the_catalog(agent):
    def override(*tags):
        service = agent.get("/v1/catalog/node/n1").json()["Services"]["shared"] | {"Tags": tags}
        assert agent.put("/v1/catalog/register", {"Node": "n1", "SkipNodeUpdate": True, "Service": service}).status == 200

    register(agent, "shared", Tags=["old"], EnableTagOverride=True)
    expect(agent, "shared", ["old"], {})
    override("external", "unwanted")
    update(agent, "shared", AddTags=["old"], RemoveTags=["unwanted"])
    expect(agent, "shared", ["external", "old"], {})
    override("newer")
    update(agent, "shared", SetMeta={"a": "b"})
    expect(agent, "shared", ["newer"], {"a": "b"})


def test_updates_of_a_service_and_its_sidecar_survive_a_reload_and_a_restart(agents):
    agent = agents(config={"connect": {"enabled": True}})
    ttl = {"TTL": "1h"}
    register(agent, "web", Tags=["a"], Meta={"v": "1"}, Check=ttl, Connect={"SidecarService": {"Check": ttl}})
    update(agent, "web", AddTags=["b"], SetMeta={"v": "2"})
    expect(agent, "web-sidecar-proxy", ["a", "b"], {"v": "2"})
    update(agent, "web-sidecar-proxy", ReplaceTags=["own"])
    update(agent, "web", RemoveTags=["a"], AddTags=["c"], SetMeta={"v": "3"})
    update(agent, "web-sidecar-proxy", AddTags=["last"])
    before = agent.get("/v1/agent/services").json()
    assert agent.put("/v1/agent/reload").status == 200
    agent.kill()
    agent.start()
    assert agent.get("/v1/agent/services").json() == before
    expect(agent, "web", ["b", "c"], {"v": "3"})
    expect(agent, "web-sidecar-proxy", ["own", "last"], {"v": "3"})
    assert sorted(agent.get("/v1/agent/checks").json()) == ["service:web", "service:web-sidecar-proxy"]
    agent.put("/v1/agent/service/deregister/web")
    assert agent.get("/v1/agent/services").json() == {}


@pytest.mark.safety
def test_an_update_needs_write_access_to_all_that_it_changes(agents):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": MANAGEMENT}}})
    admin = {"X-Consul-Token": MANAGEMENT}
    wait_for(lambda: agent.get("/v1/acl/token/self", headers=admin).status == 200, 30, what="ACLs")

    def token(*services):
        rules = "".join(f'service "{name}" {{ policy = "write" }}\n' for name in services) + 'service_prefix "" { policy = "read" }'
        policy = agent.put("/v1/acl/policy", {"Name": "p" + "_".join(services), "Rules": rules}, headers=admin).json()
        return agent.put("/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]}, headers=admin).json()["SecretID"]

    def add(name, secret):
        return agent.put(f"/v1/agent/service/update/{name}", {"AddTags": ["a"]}, headers={"X-Consul-Token": secret}).status

    register(agent, "web", admin, Connect={"SidecarService": {"Check": {"TTL": "1h"}}})
    for secret in (token(), token("web"), token("web-sidecar-proxy")):
        assert (add("web", secret), add("web-sidecar-proxy", secret)) == (403, 403)
    assert local(agent, "web", headers=admin) == ([], {})
    assert add("web", token("web", "web-sidecar-proxy")) == 200
    expect(agent, "web-sidecar-proxy", ["a"], {}, headers=admin)
    # The registration's token was persisted again, and still syncs the service.
    agent.kill()
    agent.start()
    wait_for(lambda: agent.put("/v1/agent/service/update/web", {"AddTags": ["b"]}, headers=admin).status == 200, 30, what="the update")
    for name in ("web", "web-sidecar-proxy"):
        expect(agent, name, ["a", "b"], {}, headers=admin)


def test_the_command(agent):
    def run(*arguments):
        command = [BINARY, "services", "update", f"-http-addr=127.0.0.1:{agent.port}", *arguments]
        done = subprocess.run(command, capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    register(agent, "cli", ID="update/c li", Tags=["a"], Meta={"x": "1"})
    for flags, tags in [
        ("-add-tag=b -remove-tag=a -meta=y=2=3 -remove-meta=x", ["b"]),
        ("-replace-tags=d -replace-tags=c", ["d", "c"]),
        ("-clear-tags", []),
    ]:
        assert run("-id=update/c li", *flags.split()) == (0, "Updated service: update/c li\n")
        assert local(agent, "update/c%20li") == (tags, {"y": "2=3"})
    register(agent, "cli-empty", ID="update-empty")
    for flags, cause in [
        ("-add-tag=a", "Name the service with -id"),
        ("-id=a", "Nothing to update"),
        ("-id=a -clear-tags -add-tag=a", "cannot be combined"),
        ("-id=update-empty -replace-tags=", "cannot be empty"),
        ("-id=a -meta=foo", '-meta needs key=value, got "foo"'),
        ("-id=unknown -add-tag=a", "Unknown service ID"),
    ]:
        code, text = run(*flags.split())
        assert code == 1 and cause in text, text


def test_what_can_never_sync_is_refused(agent):
    large = "n" * (4 << 20)
    for path, body, cause in [
        ("check", {"TTL": "1h", "Notes": large}, 'Check "large"'),
        ("service", {"Check": {"TTL": "1h", "Notes": large}}, 'Check "service:large"'),
        ("service", {"Tags": [large]}, 'Service "large"'),
        ("service", {"Port": 80, "Connect": {"SidecarService": {"Tags": [large]}}}, 'Service "large-sidecar-proxy"'),
    ]:
        refused = agent.put(f"/v1/agent/{path}/register", {"Name": "large"} | body)
        assert refused.status == 413 and f"{cause} is too large for the catalog" in refused.text, refused.text
    assert "large" not in json.dumps([agent.get(f"/v1/agent/{path}").json() for path in ("services", "checks")])


def test_checks_that_exceed_a_log_entry_together_are_synced_and_restored(agents):
    agent = agents(config=LONG_DEADLINE)
    # The last one grows sixfold in the agent's JSON file.
    notes = ["n" * 1_700_000, "n" * 1_700_000, "<" * 900_000]
    register(agent, "wide", Checks=[{"TTL": "1h", "Notes": each} for each in notes])
    wait_for(lambda: len(agent.get("/v1/health/checks/wide").json()) == 3, 60, every=0.5, what="all checks in the catalog")
    agent.kill()
    agent.start()
    assert [check["Notes"] for check in agent.get("/v1/agent/checks").json().values()] == notes


def test_a_change_that_cannot_sync_is_named_in_the_log_and_holds_up_nothing(agents):
    agent = agents(config={"check_output_max_size": 5 << 20, **LONG_DEADLINE})
    register(agent, "verbose", Check={"TTL": "1h"})
    assert agent.put("/v1/agent/check/update/service:verbose", {"Status": "passing", "Output": "o" * (4 << 20)}).status == 200
    wait_for(lambda: [line for line in agent.log_text().splitlines() if "failed to sync" in line and "check=service:verbose" in line], 30)
    register(agent, "quiet")
    expect(agent, "quiet", [], {})
