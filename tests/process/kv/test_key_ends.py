"""Keys that expire (?ttl=): gone when their time is over, whoever leads by then."""

import datetime
import json
import time

from support.access import run
from support.agent import wait_for
from support.recovery import wait_for_own_state
from support.sanitizers import TIMEOUT_FACTOR
from support.sites import site


def entry(agent, key, query=""):
    """None if it is not there."""
    answer = agent.get(f"/v1/kv/{key}{query}")
    return answer.json()[0] if answer.status == 200 else None


def end_of(found):
    return datetime.datetime.fromisoformat(found["ExpiresAt"].replace("Z", "+00:00")).timestamp()


def is_gone(agent, key):
    return agent.get(f"/v1/kv/{key}").status == 404


def test_a_key_is_there_until_its_end(agents):
    server = agents()
    before = time.time()
    assert server.put("/v1/kv/short?ttl=2s&flags=7", "1").text == "true"
    assert server.put("/v1/kv/long?ttl=1h", "1").text == "true"
    server.put("/v1/kv/forever", "1")
    short, long = entry(server, "short"), entry(server, "long")
    assert (short["Flags"], short["Value"]) == (7, "MQ==")
    assert before + 2 - 0.01 <= end_of(short) <= time.time() + 2
    assert end_of(long) > before + 3599
    assert "ExpiresAt" not in entry(server, "forever")
    waited = server.get(f"/v1/kv/short?index={short['ModifyIndex']}&wait=20s")
    assert waited.status == 404 and time.time() >= end_of(short), "whoever waits is told, and not too early"
    assert entry(server, "long") == long and entry(server, "forever")


def test_each_write_says_anew_whether_there_is_an_end(agents):
    server = agents()
    server.put("/v1/kv/a?ttl=1h", "1")
    first = entry(server, "a")
    server.put("/v1/kv/a?ttl=2h", "1")
    renewed = entry(server, "a")
    assert end_of(renewed) > end_of(first) and renewed["ModifyIndex"] > first["ModifyIndex"]
    assert server.put(f"/v1/kv/a?ttl=1s&cas={first['ModifyIndex']}", "1").text == "false"
    assert server.put(f"/v1/kv/a?cas={renewed['ModifyIndex']}", "1").text == "true"
    assert "ExpiresAt" not in entry(server, "a")
    done = server.put("/v1/txn", [{"KV": {"Verb": "set", "Key": "b", "Value": "MQ==", "TTL": "2s"}}])
    assert "ExpiresAt" in done.json()["Results"][0]["KV"], done.text
    refused = server.put("/v1/txn", [{"KV": {"Verb": "set", "Key": "b", "Value": "MQ==", "TTL": "2ms"}}])
    assert refused.status == 409 and "Invalid TTL: 2ms is not between 1s and 87600h0m0s" in refused.text
    wait_for(lambda: is_gone(server, "b"), what="the end that the transaction gave")
    for wrong in ("", "0s", "-1s", "soon", "10"):
        refused = server.put(f"/v1/kv/c?ttl={wrong}", "1")
        assert refused.status == 400 and refused.text.startswith("Invalid ttl: "), wrong
    assert is_gone(server, "c")


def test_thousands_end_together_and_a_restart_forgets_none(agents):
    server = agents()
    names = [f"many/{n}" for n in range(3000)]
    ttl = f"{4 * TIMEOUT_FACTOR}s"  # outlasts the writes
    for start in range(0, len(names), 100):
        ops = [{"KV": {"Verb": "set", "Key": name, "Value": "MQ==", "TTL": ttl}} for name in names[start : start + 100]]
        assert server.put("/v1/txn", ops).status == 200
    server.put("/v1/kv/many/kept", "1")
    assert len(server.get("/v1/kv/many/?keys").json()) == len(names) + 1
    server.kill()
    server.start()
    wait_for(lambda: server.get("/v1/kv/many/?keys").json() == ["many/kept"], seconds=20, what="the end of all")


def test_a_new_leader_ends_what_waits_for_its_end(agents):
    here = site(agents, "dc1")
    for _ in range(3):
        here.server(expect=3, wait=False)
    for each in here.servers:
        each.wait_for_leader()

    def leader():
        address = here.servers[0].get("/v1/status/leader").json()
        return next((each for each in here.servers if address.endswith(f":{each.ports['server']}")), None)

    first = wait_for(leader, what="a leader")
    others = [each for each in here.servers if each is not first]
    for n in range(200):
        assert others[0].put(f"/v1/kv/lease/{n}?ttl=3s", "1").text == "true"
    assert others[0].put("/v1/kv/lease/renewed?ttl=3s", "1").text == "true"
    before = entry(others[1], "lease/199")  # the first ones may have expired by now
    first.kill()
    for each in others:
        wait_for(lambda each=each: each.put("/v1/kv/lease/renewed?ttl=1h", "1").text == "true", what="the next leader")
    for each in others:
        wait_for(lambda each=each: each.get("/v1/kv/lease/?keys").json() == ["lease/renewed"], seconds=20, what="the ends")
    assert time.time() >= end_of(before)
    first.start(wait=False)
    wait_for_own_state(first, lambda: first.get("/v1/kv/lease/?keys&stale").json() == ["lease/renewed"], seconds=20)


def test_the_commands_show_write_and_take_along_an_end(agents):
    server, other = agents(), agents()
    assert run(server, "kv put", "-ttl=1h", "app/lease", "1").stdout == "Success! Data written to: app/lease\n"
    assert run(server, "kv put", "app/kept", "1").returncode == 0
    refused = run(server, "kv put", "-ttl=abc", "app/lease", "1")
    assert refused.returncode == 1 and "Invalid ttl" in refused.stderr
    end = entry(server, "app/lease")["ExpiresAt"]
    assert f"ExpiresAt        {end}\n" in run(server, "kv get", "-detailed", "app/lease").stdout
    assert "ExpiresAt" not in run(server, "kv get", "-detailed", "app/kept").stdout
    exported = json.loads(run(server, "kv export", "app/").stdout)
    assert [each.get("expires_at") for each in exported] == [None, end]
    over = {**exported[1], "key": "app/over", "expires_at": "2020-01-01T00:00:00Z"}
    imported = run(other, "kv import", json.dumps([*exported, over]))
    assert (imported.returncode, imported.stdout.splitlines()[-1]) == (0, "Skipped expired key: app/over")
    assert other.get("/v1/kv/app/?keys").json() == ["app/kept", "app/lease"]
    assert abs(end_of(entry(other, "app/lease")) - end_of(entry(server, "app/lease"))) < 60
    assert "ExpiresAt" not in entry(other, "app/kept")
