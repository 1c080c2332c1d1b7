"""The whole state saved to a file and restored from it, by three servers and through a client agent, while parts fail."""

import gzip
import http.client
import io
import json
import os
import pathlib
import signal
import socket
import subprocess
import tarfile
import threading

import pytest

from support.agent import BINARY, wait_for
from support.aws import isolated_aws  # noqa: F401
from support.recovery import wait_for_own_state
from support.s3_store import KEY_ID, REGION, SECRET, s3_store
from support.sites import site

ROOMY = {"limits": {"txn_max_req_len": 16_000_000}}


def command(agent, which, *words):
    """The exit code of `snapshot ...` and what it printed."""
    address = [f"-http-addr=127.0.0.1:{agent.port}"] if agent else []
    done = subprocess.run([BINARY, "snapshot", which, *address, *words], capture_output=True, text=True, timeout=300)
    return done.returncode, done.stdout + done.stderr


def save(agent, file, *flags):
    code, said = command(agent, "save", *flags, str(file))
    assert code == 0, said
    assert said.startswith("Saved and verified snapshot to index "), said


def restore(agent, file):
    code, said = command(agent, "restore", str(file))
    assert (code, said) == (0, "Restored snapshot\n"), agent.log_text()


def value(agent, key, query=""):
    found = agent.get(f"/v1/kv/{key}?raw{query}")
    return found.text if found.status == 200 else None


def put(agent, key, text):
    assert agent.put(f"/v1/kv/{key}", text).text == "true"


@pytest.fixture
def three(agents):
    here = site(agents, "dc1")
    for _ in range(3):
        here.server(expect=3, wait=False)
    for each in here.servers:
        each.wait_for_leader()
    return here


def leader(of):
    """The server that leads, by its own word."""

    def leads(each):
        return each.process.poll() is None and each.get("/v1/agent/self").json()["Stats"]["consul"]["leader"] == "true"

    return wait_for(lambda: next((each for each in of.servers if leads(each)), None), what="a leader")


def test_a_client_agent_saves_and_restores_all_that_there_is(three, tmp_path):
    client = three.client(config=ROOMY)
    put(client, "a", "saved")
    put(client, "bytes/caf%E9", "saved")
    wait_for(lambda: client.get("/v1/health/node/dc1-c1").json(), what="the client in the catalog")
    session = client.put("/v1/session/create", {"Name": "s", "TTL": "1h"}).json()["ID"]
    assert client.put(f"/v1/kv/locked?acquire={session}", "1").text == "true"
    service = {"Node": "outside", "Address": "10.1.1.1", "Service": {"Service": "web", "Port": 80}}
    assert client.put("/v1/catalog/register", service).status == 200
    query = client.request("POST", "/v1/query", {"Name": "q", "Service": {"Service": "web"}}).json()["ID"]
    save(client, tmp_path / "saved")

    put(client, "a", "later")
    put(client, "b", "later")
    assert client.put(f"/v1/session/destroy/{session}").status == 200
    assert client.put("/v1/catalog/deregister", {"Node": "outside"}).status == 200
    assert client.request("DELETE", f"/v1/query/{query}").status == 200
    seen = int(client.get("/v1/kv/a").headers["x-consul-index"])
    restore(client, tmp_path / "saved")

    for each in [client, *three.servers]:
        assert value(each, "a") == "saved"
        assert value(each, "b") is None
        assert value(each, "bytes/caf%E9") == "saved"
        assert each.get("/v1/kv/locked").json()[0]["Session"] == session
        assert [one["ID"] for one in each.get(f"/v1/session/info/{session}").json()] == [session]
        assert each.get("/v1/catalog/service/web").json()[0]["Node"] == "outside"
        assert each.get("/v1/query/q/execute").json()["Nodes"][0]["Node"]["Node"] == "outside"
        assert int(each.get("/v1/kv/a").headers["x-consul-index"]) > seen
    # All members are there still, and writes go on.
    wait_for(lambda: len(client.get("/v1/catalog/nodes").json()) == 5, what="the members in the catalog")
    put(client, "a", "new")
    assert value(three.servers[0], "a") == "new"


def test_who_waits_for_a_change_is_told_of_a_restore(agents, tmp_path):
    server = agents()
    put(server, "k", "saved")
    save(server, tmp_path / "saved")
    put(server, "k", "later")
    index = server.get("/v1/kv/k").headers["x-consul-index"]
    told = []
    waiting = threading.Thread(target=lambda: told.append(server.get(f"/v1/kv/k?index={index}&wait=60s", timeout=90)))
    waiting.start()
    restore(server, tmp_path / "saved")
    waiting.join(20)
    assert told, "the query goes on waiting"
    assert told[0].json()[0]["Value"] == "c2F2ZWQ="
    assert int(told[0].headers["x-consul-index"]) > int(index)


def test_what_an_agent_has_comes_back_into_a_catalog_without_it(agents, tmp_path):
    server = agents()
    save(server, tmp_path / "saved")
    assert server.put("/v1/agent/service/register", {"Name": "web"}).status == 200
    wait_for(lambda: server.get("/v1/catalog/service/web").json(), what="the service")
    restore(server, tmp_path / "saved")
    wait_for(lambda: server.get("/v1/catalog/service/web").json(), seconds=20, what="the service, again")


def test_a_restored_key_still_ends(agents, tmp_path):
    server = agents()
    assert server.put("/v1/kv/short?ttl=3s", "1").text == "true"
    put(server, "long", "1")
    save(server, tmp_path / "saved")
    assert '"short"' in command(None, "decode", str(tmp_path / "saved"))[1]
    wait_for(lambda: value(server, "short") is None, what="the first end")
    put(server, "long", "2")
    restore(server, tmp_path / "saved")
    assert value(server, "long") == "1"
    wait_for(lambda: value(server, "short") is None, what="the end of the restored key")


def test_a_server_that_was_down_has_the_restored_state_when_it_is_back(three, tmp_path):
    put(three.servers[0], "k", "saved")
    save(three.servers[0], tmp_path / "saved")
    lead = leader(three)
    down, up = (each for each in three.servers if each is not lead)
    put(lead, "k", "later")
    down.kill()
    restore(up, tmp_path / "saved")
    put(up, "after", "1")
    down.start()
    wait_for_own_state(down, lambda: value(down, "after", "&stale") == "1", seconds=30, what="the log")
    assert value(down, "k", "&stale") == "saved"


def many_keys(agent, count, size, start="big"):
    """Fills the store, some keys a request."""
    text = "QUJDREVGR0hJSktMTU5P" * (size // 15)
    at_once = min(20, max(1, 1_000_000 // size))
    for first in range(0, count, at_once):
        ops = [{"KV": {"Verb": "set", "Key": f"{start}/{n:06}", "Value": text}} for n in range(first, min(first + at_once, count))]
        done = agent.put("/v1/txn", ops)
        assert done.status == 200, done.text


def half_of(file):
    content = pathlib.Path(file).read_bytes()
    return content[: len(content) // 2]


def test_a_restore_that_is_cut_off_or_of_a_damaged_file_changes_nothing(three, tmp_path):
    server = three.servers[0]
    many_keys(server, 200, 15_000)
    put(server, "k", "saved")
    save(server, tmp_path / "saved")
    put(server, "k", "later")
    whole = (tmp_path / "saved").read_bytes()

    # The client goes in the middle of its body.
    with socket.create_connection(("127.0.0.1", server.port)) as client:
        client.sendall(f"PUT /v1/snapshot HTTP/1.1\r\nHost: a\r\nContent-Length: {len(whole)}\r\n\r\n".encode())
        client.sendall(half_of(tmp_path / "saved"))
    damaged = bytearray(whole)
    damaged[len(damaged) // 2] ^= 1
    for content in (half_of(tmp_path / "saved"), bytes(damaged), b"", b"junk" * 100):
        refused = server.put("/v1/snapshot", content)
        assert refused.status == 500, refused.text
        assert "snapshot" in refused.text
        assert value(server, "k") == "later"
    assert server.put("/v1/snapshot", b"").text == "failed to decompress snapshot: EOF"
    assert server.put("/v1/snapshot", b"junk" * 100).text == "failed to decompress snapshot: gzip: invalid header"
    restore(server, tmp_path / "saved")
    assert value(server, "k") == "saved"


def test_a_malformed_snapshot_of_consul_is_refused(agents, tmp_path):
    server = agents()
    meta = json.dumps({"Version": 1, "ID": "2-13-1603221729747", "Index": 13, "Term": 2, "Size": 4}).encode()
    with tarfile.open(tmp_path / "theirs", "w:gz") as archive:
        for name, content in (("meta.json", meta), ("state.bin", b"\x82abc"), ("SHA256SUMS", b"")):
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    for code, said in (command(server, "restore", str(tmp_path / "theirs")), command(None, "inspect", str(tmp_path / "theirs"))):
        assert code == 1
        assert "the header of state.bin" in said, said


class writer(threading.Thread):
    """Writes one key after the other until it is ended; knows what was acknowledged, in order."""

    def __init__(self, agents):
        super().__init__(daemon=True)
        self.agents, self.acknowledged, self.ends = agents, [], threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.ends.is_set():
            number += 1
            try:
                done = self.agents[number % len(self.agents)].put(f"/v1/kv/live/{number:08}", "1")
                if done.text == "true":
                    self.acknowledged.append(number)
            except (OSError, http.client.HTTPException):
                pass

    def end(self):
        self.ends.set()
        self.join(40)
        return self.acknowledged


def live_keys(agent):
    found = agent.get("/v1/kv/live?keys")
    return [int(key.split("/")[1]) for key in found.json()] if found.status == 200 else []


@pytest.mark.safety
@pytest.mark.alone
def test_writes_go_on_and_are_before_or_after_a_restore_of_40_megabytes(three, tmp_path):
    client = three.client(config=ROOMY)
    many_keys(client, 150, 270_000)
    save(client, tmp_path / "saved")
    code, said = command(None, "inspect", "-format=json", str(tmp_path / "saved"))
    assert code == 0 and json.loads(said)["Meta"]["Size"] > 40_000_000, said
    assert client.request("DELETE", "/v1/kv/big?recurse").text == "true"
    writes = writer([client])
    wait_for(lambda: writes.acknowledged, what="the first write")
    restore(client, tmp_path / "saved")
    after = len(writes.acknowledged) + 1  # the write in flight may be before or after the restore
    wait_for(lambda: len(writes.acknowledged) > after + 20, what="writes after it")
    acknowledged = writes.end()
    left = live_keys(client)
    # What was written before is gone, what came after is there, and nothing is mixed.
    assert left and left == [number for number in acknowledged if number >= left[0]]
    assert acknowledged[0] < left[0] <= acknowledged[after]
    assert len(client.get("/v1/kv/big?keys").json()) == 150
    for each in three.servers:
        wait_for(lambda each=each: live_keys(each) == left, what="the same state on every server")


@pytest.mark.safety
@pytest.mark.alone
def test_a_leader_that_is_killed_in_the_middle_only_holds_a_restore_up(three, tmp_path):
    client = three.client(config=ROOMY)
    many_keys(client, 150, 270_000)
    put(client, "k", "saved")
    save(client, tmp_path / "saved")
    put(client, "k", "later")
    lead = leader(three)
    before = int(lead.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"])
    outcome = []
    restoring = threading.Thread(target=lambda: outcome.append(command(client, "restore", str(tmp_path / "saved"))))
    restoring.start()
    wait_for(
        lambda: int(lead.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"]) > before + 10,
        every=0.005,
        what="the first pieces",
    )
    lead.kill()
    assert value(next(each for each in three.servers if each is not lead), "k", "&stale") == "later"
    restoring.join(120)
    assert outcome == [(0, "Restored snapshot\n")]
    assert value(client, "k") == "saved"
    lead.start()
    wait_for_own_state(lead, lambda: value(lead, "k", "&stale") == "saved", seconds=30, what="the state on who led")


@pytest.mark.safety
@pytest.mark.alone
def test_the_agent_that_restores_is_killed_and_the_state_stays(three, tmp_path):
    client = three.client(config=ROOMY)
    many_keys(client, 150, 270_000)
    put(client, "k", "saved")
    save(client, tmp_path / "saved")
    put(client, "k", "later")
    server = three.servers[0]
    before = int(server.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"])
    restoring = threading.Thread(target=lambda: command(client, "restore", str(tmp_path / "saved")))
    restoring.start()
    wait_for(
        lambda: int(server.get("/v1/agent/self").json()["Stats"]["raft"]["last_log_index"]) > before + 10,
        every=0.005,
        what="the first pieces",
    )
    client.kill()
    restoring.join(20)
    assert value(server, "k") == "later"
    restore(server, tmp_path / "saved")
    assert value(server, "k") == "saved"


def test_without_a_leader_only_a_stale_snapshot_is_saved(three, tmp_path):
    put(three.servers[0], "k", "saved")
    last = three.servers[2]
    wait_for_own_state(last, lambda: value(last, "k", "&stale") == "saved", what="the log")
    for each in three.servers[:2]:
        each.kill()
    wait_for(lambda: last.get("/v1/status/leader").text == '""', what="the end of the leadership")
    refused = last.get("/v1/snapshot")
    assert (refused.status, refused.text) == (500, "No cluster leader")
    save(last, tmp_path / "saved", "-stale")
    fetched = last.get("/v1/snapshot?stale")
    assert fetched.headers["x-consul-knownleader"] == "false"
    assert fetched.headers["content-type"] == "application/x-gzip"
    with tarfile.open(fileobj=io.BytesIO(gzip.decompress(fetched.body))) as archive:
        assert archive.getnames() == ["meta.json", "state.bin", "SHA256SUMS"]


def test_only_who_may_write_access_control_saves_and_restores(agents, tmp_path):
    server = agents(config={"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root"}}})
    root = {"X-Consul-Token": "root"}
    wait_for(lambda: server.get("/v1/acl/token/self", headers=root).status == 200, what="the first token")
    saved = server.get("/v1/snapshot", headers=root)
    assert saved.status == 200, saved.text
    for refused in (server.get("/v1/snapshot"), server.put("/v1/snapshot", saved.body), server.put("/v1/snapshot", b"x")):
        assert refused.status == 403, refused.text
        assert "lacks permission 'acl:write'" in refused.text
    assert server.put("/v1/kv/k", "1", headers=root).status == 200
    assert server.put("/v1/snapshot", saved.body, headers=root).status == 200
    assert server.get("/v1/kv/k", headers=root).status == 404


def test_inspect_and_decode_show_what_is_in_it(agents, tmp_path):
    server = agents()
    for key in ("web/a/1", "web/a/2", "web/b", "db"):
        put(server, key, "text")
    save(server, tmp_path / "saved", "-append-filename=dc,node")
    file = tmp_path / "saved-dc1-n1"
    code, said = command(None, "inspect", "-kvdetails", str(file))
    assert code == 0
    lines = said.splitlines()
    assert [line.split()[0] for line in lines[:5]] == ["ID", "Size", "Index", "Term", "Version"]
    assert ["kv", "4"] in [line.split()[:2] for line in lines]
    assert ["web/a", "2"] in [line.split()[:2] for line in lines]
    code, said = command(None, "inspect", "-format=json", "-kvdetails", "-kvdepth=1", "-kvfilter=web", str(file))
    assert [(row["Name"], row["Count"]) for row in json.loads(said)["StatsKV"]] == [("web", 3)]
    code, said = command(None, "decode", str(file))
    rows = [json.loads(line) for line in said.splitlines()]
    assert sorted(row["Data"]["Key"] for row in rows if row["Type"] == "kv") == ["db", "web/a/1", "web/a/2", "web/b"]
    for wrong in (["inspect"], ["inspect", "a", "b"], ["inspect", str(tmp_path / "none")], ["inspect", "-format=x", str(file)]):
        assert command(None, *wrong)[0] == 1


def snapshots_in(folder):
    return sorted(each.name for each in folder.glob("troupe-*.snap"))


def test_servers_save_one_as_often_as_they_are_told(agents, tmp_path):
    folder = tmp_path / "backups"
    server = agents(config={"snapshots": {"path": str(folder), "interval": "1s", "keep": 2, "keep_for": "1h"}, "datacenter": "dc7"})
    put(server, "k", "saved")
    first = wait_for(lambda: snapshots_in(folder), what="the first")[0]
    wait_for(lambda: first not in snapshots_in(folder) and len(snapshots_in(folder)) == 2, seconds=20, what="the third")
    assert first.startswith("troupe-dc7-")
    gauges = {each["Name"]: each["Value"] for each in server.get("/v1/agent/metrics").json()["Gauges"]}
    assert [value for name, value in gauges.items() if name.endswith("snapshots.last_good")][0] > 1_700_000_000
    newest = folder / snapshots_in(folder)[-1]
    server.stop()
    other = agents("-datacenter=dc7")
    restore(other, newest)
    assert value(other, "k") == "saved"


def test_the_snapshot_agent_saves_until_it_is_ended(agents, tmp_path):
    server = agents()
    put(server, "k", "1")
    running = subprocess.Popen(
        [BINARY, "snapshot", "agent", f"-path={tmp_path}", "-interval=1s", "-keep=2", f"-http-addr=127.0.0.1:{server.port}"],
        stdout=subprocess.PIPE,
        text=True,
    )
    first = wait_for(lambda: snapshots_in(tmp_path), what="the first")[0]
    wait_for(lambda: first not in snapshots_in(tmp_path), seconds=20, what="the third")
    running.send_signal(signal.SIGTERM)
    said, _ = running.communicate(timeout=10)
    assert running.returncode in (0, -signal.SIGTERM)  # between two, or while it saved one
    assert said.startswith("Saved and verified ")
    assert command(None, "inspect", str(tmp_path / snapshots_in(tmp_path)[-1]))[0] == 0


@pytest.fixture
def store():
    running = s3_store("backups")
    yield running
    running.close()


def test_servers_save_to_a_bucket(agents, store, tmp_path):
    storage = {
        "s3_bucket": "backups",
        "s3_endpoint": store.endpoint,
        "s3_region": REGION,
        "s3_key_prefix": "a b/ü",
        "access_key_id": KEY_ID,
        "secret_access_key": SECRET,
    }
    store.files["a b/ü/of somebody else"] = b"stays"
    server = agents(config={"snapshots": {"aws_storage": storage, "interval": "1s", "keep": 3}})
    put(server, "k", "saved")

    def saved():
        return [name for name in sorted(store.files) if name.startswith("a b/ü/troupe-dc1-")]

    first = wait_for(saved, what="the first")[0]
    wait_for(lambda: first not in saved() and len(saved()) == 3, seconds=20, what="the fourth, and the end of the first")
    assert store.files["a b/ü/of somebody else"] == b"stays"
    newest = tmp_path / "newest.snap"
    newest.write_bytes(store.files[saved()[-1]])
    server.stop()
    assert SECRET not in server.log_text() and "s3://backups/a b/ü/troupe-dc1-" in server.log_text()
    other = agents()
    restore(other, newest)
    assert value(other, "k") == "saved"


@pytest.mark.parametrize(
    "wrong, why",
    [
        ({"secret_access_key": "x"}, "SignatureDoesNotMatch: The signature is another one."),
        ({"s3_bucket": "none"}, "NoSuchBucket: The bucket is not there."),
    ],
)
def test_why_a_bucket_does_not_take_one_is_said(agents, store, wrong, why):
    storage = {
        "s3_bucket": "backups",
        "s3_endpoint": store.endpoint,
        "s3_region": REGION,
        "access_key_id": KEY_ID,
        "secret_access_key": SECRET,
    }
    server = agents(config={"snapshots": {"aws_storage": storage | wrong, "interval": "1s"}})
    wait_for(lambda: why in server.log_text(), what="the reason in the log")
    assert not store.files


def test_a_store_that_says_nothing_does_not_hold_up_the_agents_end(agents):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        storage = {"s3_bucket": "backups", "s3_endpoint": f"http://127.0.0.1:{silent.getsockname()[1]}"}
        server = agents(config={"snapshots": {"aws_storage": storage, "interval": "1s"}})
        asks, _ = silent.accept()
        with asks:
            assert asks.recv(3) == b"GET"
            assert server.stop() == 1  # as every server that does not leave
    assert "graceful shutdown timed out" not in server.log_text()


def test_an_endpoint_that_is_none_is_refused_at_once():
    code, said = command(None, "agent", "-aws-s3-bucket=backups", "-aws-s3-endpoint=localhost:9000")
    assert code == 1
    assert 'the S3 store\'s endpoint "localhost:9000": ' in said


def test_the_snapshot_agent_saves_to_a_bucket(agents, store):
    server = agents()
    bucket = ["-aws-s3-bucket=backups", f"-aws-s3-endpoint={store.endpoint}"]
    running = subprocess.Popen(
        [BINARY, "snapshot", "agent", *bucket, "-interval=1h", f"-http-addr=127.0.0.1:{server.port}"],
        stdout=subprocess.PIPE,
        text=True,
        env={**os.environ, "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION},
    )
    assert running.stdout.readline().startswith("Saved and verified s3://backups/troupe-snapshot/troupe-dc1-")
    running.send_signal(signal.SIGTERM)
    running.communicate(timeout=10)
    assert [name.split("/")[0] for name in store.files] == ["troupe-snapshot"]
