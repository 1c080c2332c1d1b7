"""Every name in a response leads back to its object, by API and CLI, and an action changes nothing else."""

import itertools
import json
import subprocess
import urllib.parse
import urllib.request
from contextlib import ExitStack, closing

import pytest

from support.agent import BINARY, agent, wait_for
from support.odd_names import exact, odd_names, outside, quoted, raw, store_only, stored_keys
from support.ports import free_port
from support.ui_editing import ACLS, ROOT


@pytest.fixture(scope="module")
def server():
    with closing(agent(f"-grpc-tls-port={free_port()}", config={"connect": {"enabled": True}})) as started:
        yield started


def run(server, *words, given=None, status=0):
    line = [BINARY, *words[:2], f"-http-addr=127.0.0.1:{server.port}", *map(raw, words[2:])]
    done = subprocess.run(line, input=given, capture_output=True, timeout=20, check=False)
    assert done.returncode == status, done
    return done


@pytest.mark.parametrize("seed", [1, 2])
def test_keys_by_api(server, seed):
    model = store_only(server, odd_names(seed, 80, "\udce9", "\0"))
    listed = [urllib.parse.unquote(each, errors="surrogateescape") for each in server.get("/v1/kv/?keys&url-encoded").json()]
    assert listed == sorted(model, key=raw)
    for name, following in itertools.pairwise(listed):
        assert server.get(f"/v1/kv/?recurse&limit=1&after={quoted(name)}").json() == server.get(exact("kv", following)).json()
    for name, value in model.items():
        assert server.get(exact("kv", name) + "&raw").body == value
        model[name] += b"!"
        assert server.put(exact("kv", name), model[name]).json()
    assert stored_keys(server) == model
    for number, name in enumerate(list(model)):
        if number % 4:
            assert server.request("DELETE", exact("kv", name)).json()
            model.pop(name, None)
        else:
            assert server.request("DELETE", exact("kv", name) + "&recurse").json()
            model = outside(model, name)
        assert stored_keys(server) == model, name


def test_streams_follow_their_own_key(server):
    names = ["a", "/a", "x/../a"]
    store_only(server, names)
    with ExitStack() as stack:
        urls = [f"http://127.0.0.1:{server.port}{exact('kv', name)}&raw&stream" for name in names]
        streams = [stack.enter_context(urllib.request.urlopen(url, timeout=10)) for url in urls]
        for name, stream in zip(names, streams, strict=True):
            server.put(exact("kv", name), f"new {name}")
            assert next(line for line in stream if line.startswith(b"data: new")) == f"data: new {name}\n".encode()


def test_keys_by_cli(server):
    model = store_only(server, odd_names(3, 60, "\udce9"))
    exported = run(server, "kv", "export").stdout
    store_only(server, [])
    assert run(server, "kv", "import", "-", given=exported).stderr == b""
    assert stored_keys(server) == model
    for name in list(model)[:12]:
        run(server, "kv", "put", "-exact", name, "new")
        assert stored_keys(server) == {**model, name: b"new"}
        assert run(server, "kv", "get", "-exact", name).stdout == b"new\n"
        run(server, "kv", "delete", "-exact", "-recurse", name)
        model = outside(model, name)
        assert stored_keys(server) == model


def test_import_refuses_an_entry_with_two_keys(server):
    store_only(server, [])
    assert b'"key"' in run(server, "kv", "import", '[{"key": "a", "flags": 1, "key": "b"}]', status=1).stderr
    assert stored_keys(server) == {}


def test_import_names_an_unknown_field(server):
    assert b'unknown field "vaule"' in run(server, "kv", "import", '[{"key": "a", "vaule": "MQ=="}]').stderr


def test_cli_finds_a_key_that_is_stored_as_typed(server):
    odd = ["/e", "a//b", "./c", "prod/db ", "team/../prod/db", "..", "/"]
    model = store_only(server, [*odd, "prod/db", "team/../x"])
    for name in odd:
        assert run(server, "kv", "get", name).stdout == model.pop(name) + b"\n"
        run(server, "kv", "delete", name)
        assert stored_keys(server) == model
    assert [each["key"] for each in json.loads(run(server, "kv", "export", "team/../").stdout)] == ["team/../x"]
    run(server, "kv", "delete", "-recurse", "team/../")
    assert b"no such key was found" in run(server, "kv", "delete", "-recurse", "team/../", status=1).stderr
    assert list(stored_keys(server)) == ["prod/db"]


def test_cli_normalizes_other_names_and_refuses_an_ambiguous_change(server):
    model = store_only(server, ["/e", "e", "/only"])
    run(server, "kv", "put", "/app//db", "1")
    assert stored_keys(server) == {**model, "app/db": b"1"}
    run(server, "kv", "delete", "-recurse", "/app/")
    for words in (["delete", "/e"], ["put", "/only", "1"], ["delete", "-recurse", "/"]):
        assert b"Use -exact" in run(server, "kv", *words, status=1).stderr
    read = run(server, "kv", "get", "/e")
    assert read.stdout == model["e"] + b"\n" and b"Use -exact" in read.stderr
    assert len(json.loads(run(server, "kv", "export", "/").stdout)) == len(model)
    assert b"path traversal" in run(server, "kv", "get", "../status/leader", status=1).stderr
    assert stored_keys(server) == model


def test_a_deletion_that_would_reach_other_keys_is_refused(server):
    model = store_only(server, ["team/a", "teams", "x"])
    for key in ("team/../", "team/..", "team/../x", "team/.", "team/./", "./", "."):
        for path in (key, quoted(key).replace(".", "%2E")):
            assert server.request("DELETE", f"/v1/kv/{path}?recurse").status == 400, path
    for target in (
        "kv/?exact-name=x",
        "kv/%7F?exact-name=",
        "kv/%7F?exact-name=x%",
        "kv/%7F%7F?exact-name=x",
        "%7F?exact-name=kv/",
        "kv/%7F?",
    ):
        assert server.request("DELETE", f"/v1/{target}&recurse").status == 400, target
    assert stored_keys(server) == model


def catalog_names(seed):
    """The catalog ignores case."""
    return list({name.lower(): name for name in ["a", "x/../a", "..", "register", "deregister/a", *odd_names(seed, 30)]}.values())


def test_service_and_check_ids(server):
    names = catalog_names(4)
    for name in names:
        assert server.put("/v1/agent/service/register", {"Name": "web", "ID": name}).status == 200
        assert server.put("/v1/agent/check/register", {"Name": "ttl", "ID": name, "TTL": "1h"}).status == 200
    for number, name in enumerate(names):
        assert server.get(exact("agent/service", name)).json()["ID"] == name
        server.put(exact("agent/check/pass", name))
        assert [key for key, check in server.get("/v1/agent/checks").json().items() if check["Status"] == "passing"] == [name]
        server.put(
            f"/v1/agent/check/deregister/{quoted(name).replace('.', '%2E')}"
            if name.isprintable()
            else exact("agent/check/deregister", name)
        )
        run(server, "services", "deregister", f"-id={name}")
        assert set(server.get("/v1/agent/services").json()) == set(server.get("/v1/agent/checks").json()) == set(names[number + 1 :])


def test_nodes_services_and_config_entries(server):
    names = catalog_names(5)
    for name in names:
        assert server.put("/v1/catalog/register", {"Node": name, "Address": "127.0.0.1", "Service": {"Service": name}}).status == 200
        assert server.put("/v1/config", {"Kind": "service-defaults", "Name": name}).status == 200
    for number, name in enumerate(names):
        assert server.get(exact("catalog/node", name)).json()["Node"]["Node"] == name
        for mode in ("&dc=dc1", "&cached", "&index=1"):
            assert [each["Service"]["Service"] for each in server.get(exact("health/service", name) + mode).json()] == [name]
        assert server.get(exact("config/service-defaults", name)).json()["Name"] == name
        run(server, "config", "delete", "-kind=service-defaults", f"-name={name}")
        assert {each["Name"] for each in server.get("/v1/config/service-defaults").json()} == set(names[number + 1 :])


def test_a_peering_with_the_name_of_an_endpoint(server):
    created = server.request("POST", "/v1/peering/token", {"PeerName": "token", "ServerExternalAddresses": ["127.0.0.1:1"]})
    assert created.status == 200, created.text
    assert json.loads(run(server, "peering", "read", "-name=token", "-format=json").stdout)["Name"] == "token"
    run(server, "peering", "delete", "-name=token")
    wait_for(lambda: server.get("/v1/peerings").json() == [])


def test_acls_blocked_endpoints_and_the_log_apply_to_the_name(agents):
    server = agents("-log-level=debug", config={**ACLS, "http_config": {"block_endpoints": ["/v1/kv/team/blocked"]}})
    root = {"X-Consul-Token": ROOT}
    policy = {"Name": "team", "Rules": 'key_prefix "team/" { policy = "write" }'}
    wait_for(lambda: server.put("/v1/acl/policy", policy, headers=root).status == 200)
    team = {"X-Consul-Token": server.put("/v1/acl/token", {"Policies": [{"Name": "team"}]}, headers=root).json()["SecretID"]}
    for name, status in (("team/../x", 200), ("x/../team/a", 403), ("team/blocked", 403)):
        assert server.put(exact("kv", name), "1", headers=team).status == status
    assert server.get("/v1/kv/?keys", headers=root).json() == ["team/../x"]
    assert server.get(exact("acl/policy/name", "team"), headers=root).json()["Name"] == "team"
    run(server, "kv", "put", f"-token={team['X-Consul-Token']}", "/team/a", "1")
    assert server.get(f"/v1/acl/policy/name/{quoted('x/../team')}", headers=root).status == 404
    for target in (exact("agent/join", f"key={ROOT}"), f"/v1/agent/join/key%3D{ROOT}"):
        assert server.put(target).status == 403
    server.get(exact("acl/token", ROOT))
    wait_for(lambda: "/v1/acl/token/%7F" in server.log_text())
    assert ROOT not in server.log_text()
