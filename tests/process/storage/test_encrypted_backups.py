"""Snapshots that pass through a filter program."""

import os
import subprocess

import boto3
import pytest
from moto.server import ThreadedMotoServer

from support import backups, runbook
from support.access import DENY, ROOT, ask, run
from support.agent import BINARY, wait_for
from support.aws import isolated_aws  # noqa: F401
from support.backups import OLD, wait_for_saves
from support.ports import free_port
from support.problems import problem
from support.teams import ready

source, snapshot_agents = backups.source, backups.snapshot_agents
pytestmark = pytest.mark.safety
AGE = b"age-encryption.org/"


@pytest.fixture
def public_key(tmp_path):
    """Of backup.key."""
    subprocess.run(["age-keygen", "-o", tmp_path / "backup.key"], check=True, capture_output=True)
    return subprocess.check_output(["age-keygen", "-y", tmp_path / "backup.key"], text=True).strip()


def offline(folder, *words):
    return subprocess.run([BINARY, *words], cwd=folder, capture_output=True, text=True, check=False, timeout=60)


def test_a_cluster_is_rebuilt_from_s3_with_the_private_key_and_the_manual(agents, tmp_path, public_key):
    port = free_port()
    store = ThreadedMotoServer("127.0.0.1", port, verbose=False)
    store.start()
    try:
        endpoint = f"http://127.0.0.1:{port}"
        s3 = boto3.client("s3", "us-east-1", endpoint_url=endpoint, aws_access_key_id="a", aws_secret_access_key="b")
        s3.create_bucket(Bucket="backups")
        storage = {"s3_bucket": "backups", "s3_endpoint": endpoint, "access_key_id": "a", "secret_access_key": "b"}
        schedule = {"aws_storage": storage, "interval": "1s", "keep": 0, "filter": ["age", "-r", public_key]}
        lost = ready(agents(config=DENY | {"snapshots": schedule}))
        value = os.urandom(200_000).hex()
        assert ask(lost, "PUT", "/v1/kv/kept", ROOT, value).status == 200
        newest = wait_for_saves(lost, len(wait_for_saves(lost, 0)) + 2)[-1]
        lost.stop()
        s3.download_file("backups", newest.removeprefix("s3://backups/"), str(tmp_path / "backup.snap"))
    finally:
        store.stop()
    assert (tmp_path / "backup.snap").read_bytes().startswith(AGE)
    start = runbook.blocks("backups.md", "Encrypted backups")[-1].replace("backup.", f"{tmp_path}/backup.")
    flags = runbook.run(start.replace("troupe agent -config-dir=/etc/troupe", "printf '%s\\n'")).splitlines()
    acl = {"acl": {"enabled": True, "default_policy": "deny"}}
    servers = []
    for number in range(3):
        join = [f"-retry-join=127.0.0.1:{each.ports['serf_lan']}" for each in servers]
        servers.append(agents(f"-node=s{number}", "-server", *join, *flags, config=acl, server=False, wait=False))
    assert all(ask(ready(each), "GET", "/v1/kv/kept?raw", ROOT).text == value for each in servers)


def test_every_command_that_reads_a_snapshot_takes_the_reverse_filter(agents, source, tmp_path, public_key):
    assert run(source, "snapshot save", f"-filter=age -r {public_key}", "a.snap", cwd=tmp_path).returncode == 0
    assert (tmp_path / "a.snap").read_bytes().startswith(AGE)
    target, decrypt = agents(), f"age -d -i {tmp_path}/backup.key"
    address = f"-http-addr=127.0.0.1:{target.port}"
    export = ["migrate", "export", "-consul-version=1.14", "-output=consul.snap"]
    for words in (["snapshot", "inspect"], ["snapshot", "decode"], export, ["snapshot", "restore", address]):
        assert "the snapshot is encrypted: give -filter" in offline(tmp_path, *words, "a.snap").stderr
        assert "the filter has exited with 1: age" in offline(tmp_path, *words, "-filter=age -d -i none", "a.snap").stderr
        assert target.get("/v1/kv/k").status == 404
        assert offline(tmp_path, *words, f"-filter={decrypt}", "a.snap").returncode == 0
    assert target.get("/v1/kv/k?raw").text == "saved"
    subprocess.run(["age", "-r", public_key, "-o", "consul.age", "consul.snap"], cwd=tmp_path, check=True)
    verified = offline(tmp_path, "migrate", "verify", address, "-snapshot=consul.age", f"-filter={decrypt}")
    assert "Not verified" not in verified.stderr and "key" in verified.stdout, verified.stderr

    port = free_port()
    flags = (f"-drill={tmp_path}/a.snap", f"-http-port={port}", "-dns-port=-1")
    assert "give -snapshot-filter" in offline(tmp_path, "agent", *flags).stderr
    assert agents(*flags, f"-snapshot-filter={decrypt}", port=port, server=False).get("/v1/kv/k?raw").text == "saved"


@pytest.mark.parametrize(
    "command, error",
    [
        ("age -r wrong", "has exited with 1: age"),
        ("aeg", "has exited with 127"),
        ("cat >/dev/null", "has written nothing"),
        ("echo usage", "has not read all"),
        ("cat", "has left the snapshot as it was"),
        ("gzip; kill -KILL $$", "was killed"),
        ("", "-filter is empty"),
    ],
)
def test_a_failed_filter_keeps_the_older_file(source, tmp_path, command, error):
    (tmp_path / "a.snap").write_text("older")
    done = run(source, "snapshot save", f"-filter={command}", "a.snap", cwd=tmp_path)
    assert done.returncode == 1 and error in done.stderr, done.stderr
    assert os.listdir(tmp_path) == ["a.snap"] and (tmp_path / "a.snap").read_text() == "older"


@pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")
def test_a_schedule_reports_a_failing_filter_deletes_nothing_and_recovers(agents, tmp_path, public_key):
    folder, program = tmp_path / "backups", tmp_path / "encrypt"
    folder.mkdir()
    (folder / OLD).write_text("older")
    server = agents(config={"snapshots": {"path": str(folder), "interval": "1s", "keep": 1, "filter": [str(program), "hush"]}})
    problem(server, "backup")
    assert "the filter cannot start" in server.log_text() and "hush" not in server.log_text() and (folder / OLD).exists()
    (tmp_path / "new").write_text(f"#!/bin/sh\nexec age -r {public_key}\n")
    (tmp_path / "new").chmod(0o755)
    (tmp_path / "new").rename(program)
    wait_for_saves(server, 2)
    server.stop()
    assert not (folder / OLD).exists() and all(each.read_bytes().startswith(AGE) for each in folder.iterdir())


def test_no_plaintext_has_a_name_while_a_filter_runs_and_a_signal_ends_it(snapshot_agents, tmp_path):
    folder, running = tmp_path / "backups", tmp_path / "running"
    writer = snapshot_agents(f"-path={folder}", f"-filter=touch {running}; exec tail -f /dev/null", environment={"TMPDIR": str(tmp_path)})
    wait_for(running.exists, backups.DEADLINE, what="the filter")
    assert not [each for each in tmp_path.rglob("*") if each.is_file() and each.stat().st_size > 0]
    assert writer.stop() == 0 and os.listdir(folder) == []
