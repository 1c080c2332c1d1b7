"""Scheduled snapshots to a real S3 server."""

import base64
import os
import time

import pytest

from support import backups, seaweedfs
from support.agent import has_logged, wait_for
from support.aws import isolated_aws  # noqa: F401
from support.backups import DEADLINE, FUTURE, OLD, RENAMED, wait_for_log, wait_for_saves
from support.seaweedfs import BUCKET, secret_of

source, snapshot_agents = backups.source, backups.snapshot_agents
pytestmark = pytest.mark.skipif(not seaweedfs.PROGRAM, reason=seaweedfs.WHY_NOT)


@pytest.fixture(scope="module")
def s3(tmp_path_factory):
    running = seaweedfs.seaweedfs(tmp_path_factory.mktemp("weed"))
    yield running
    running.close()


@pytest.fixture
def to_bucket(s3, snapshot_agents):
    def start(prefix, *flags, key_id="backup", secret=None):
        bucket = [f"-aws-s3-bucket={BUCKET}", f"-aws-s3-endpoint={s3.endpoint}", f"-aws-s3-key-prefix={prefix}"]
        keys = {"AWS_ACCESS_KEY_ID": key_id, "AWS_SECRET_ACCESS_KEY": secret or secret_of(key_id)}
        return snapshot_agents(*bucket, *flags, environment=keys)

    return start


def test_a_servers_snapshot_comes_back_whole(agents, s3):
    storage = {"s3_bucket": BUCKET, "s3_endpoint": s3.endpoint, "access_key_id": "backup", "secret_access_key": secret_of("backup")}
    server = agents(config={"snapshots": {"aws_storage": storage, "interval": "1s", "keep": 0}})
    values = [base64.b64encode(os.urandom(300_000)) for _ in range(10)]  # large enough for Expect: 100-continue
    for number, value in enumerate(values):
        assert server.put(f"/v1/kv/big/{number}", value).text == "true"
    newest = wait_for_saves(server, len(wait_for_saves(server, 0)) + 2)[-1]
    server.stop()
    other = agents()
    assert other.put("/v1/snapshot", s3.get(newest.removeprefix(f"s3://{BUCKET}/"))).status == 200
    assert [other.get(f"/v1/kv/big/{number}?raw").body for number in range(10)] == values


@pytest.mark.parametrize("prefix, folder", [("p3/", "p3/"), ("/p4", "p4/"), ("p6's", "p6's/"), ("a b//ü&+", "a b/ü&+/")])
def test_any_prefix_keeps_the_pace_and_the_count(s3, to_bucket, prefix, folder):
    for name in (FUTURE, OLD, RENAMED):
        s3.put(folder + name, b"x")
    began = time.monotonic()
    writer = to_bucket(prefix, "-interval=1s", "-keep=1")
    first = os.path.basename(wait_for_saves(writer, 2)[0])

    def is_pruned():
        names = set(s3.names(folder))
        return len(names) == 3 and {FUTURE, RENAMED} < names and not {OLD, first} & names

    wait_for(is_pruned, DEADLINE, every=0.1, what="retention")
    assert len(wait_for_saves(writer, 2)) <= time.monotonic() - began + 1
    assert "Error" not in writer.log_text() and "does not list" not in writer.log_text()


def test_a_write_only_key_is_enough(s3, to_bucket):
    writer = to_bucket("blind", "-keep=0", key_id="writeonly")
    [saved] = wait_for_saves(writer, 1)
    assert s3.names("blind/") == [os.path.basename(saved)]
    assert has_logged(writer, "saving regardless: GET s3://backups/blind/: AccessDenied")


def test_a_wrong_secret_is_reported(s3, to_bucket):
    writer = to_bucket("denied", secret="wrong")
    wait_for_log(writer, "Error saving snapshot")
    assert "SignatureDoesNotMatch" in writer.log_text().split("Error saving snapshot")[1]
    assert s3.names("denied/") == []
