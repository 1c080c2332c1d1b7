"""Scheduled snapshots to a folder, by a server and by `snapshot agent`."""

import fcntl
import glob
import os
import socket
import time

import pytest

from support import backups
from support.agent import has_logged, wait_for
from support.backups import DEADLINE, FUTURE, OLD, RENAMED, metric, saved_places, wait_for_log, wait_for_saves
from support.sites import site

source, snapshot_agents = backups.source, backups.snapshot_agents


@pytest.mark.parametrize("kind", ["server", "snapshot agent"])
def test_other_files_neither_stop_the_schedule_nor_get_deleted(agents, snapshot_agents, tmp_path, kind):
    for name in (FUTURE, OLD, RENAMED, "troupe-dc2-20190101T000000Z-1.snap"):
        (tmp_path / name).write_text("x")
    (tmp_path / "troupe-dc1-20190102T000000Z-1.snap").mkdir()
    (tmp_path / "troupe-dc1-20190103T000000Z-1.snap").symlink_to(RENAMED)
    others = set(os.listdir(tmp_path)) - {OLD}
    if kind == "server":
        writer = agents(config={"snapshots": {"path": str(tmp_path), "interval": "1h", "keep": 1}})
    else:
        writer = snapshot_agents(f"-path={tmp_path}", "-interval=1h", "-keep=1")
    [saved] = wait_for_saves(writer, 1)
    wait_for(lambda: not (tmp_path / OLD).exists(), DEADLINE, what="retention")
    assert has_logged(writer, f"dated in the future, up to {tmp_path / FUTURE}")
    if kind == "server":
        wait_for(lambda: metric(writer, "snapshots.future_dated") == 1, DEADLINE, what="the gauge")
        wait_for(lambda: abs(metric(writer, "snapshots.last_good") - time.time()) < 600, DEADLINE, what="the true time")
    writer.stop()
    assert set(os.listdir(tmp_path)) == others | {os.path.basename(saved)}


def test_a_new_leader_takes_the_schedule_over(agents, tmp_path):
    here = site(agents, "dc1")
    for _ in range(3):
        here.server(expect=3, wait=False, config={"snapshots": {"path": str(tmp_path), "interval": "1s"}})
    first = wait_for(lambda: next((each for each in here.servers if saved_places(each.log_text())), None), DEADLINE, what="a snapshot")
    first.kill()
    others = [each for each in here.servers if each is not first]

    def count():
        return sum(len(saved_places(each.log_text())) for each in others)

    before = count()
    wait_for(lambda: count() > before, DEADLINE, what="the new leader's snapshot")


def test_a_failure_is_logged_and_counted_and_the_schedule_recovers(agents, tmp_path):
    folder = tmp_path / "backups"
    folder.write_text("a file is in the way")
    server = agents(config={"snapshots": {"path": str(folder), "interval": "1s"}})
    wait_for_log(server, f"scheduled snapshot failed: creating {folder}")
    wait_for(lambda: metric(server, "snapshots.failed") > 0, DEADLINE, what="the counter")
    folder.unlink()
    wait_for_saves(server, 1)


def test_another_writers_unfinished_file_is_left_alone_and_a_crashed_ones_is_reused(snapshot_agents, tmp_path):
    unfinished = tmp_path / "troupe-dc1.unverified"
    unfinished.write_text("half")
    with open(unfinished) as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        writer = snapshot_agents(f"-path={tmp_path}", "-interval=1s")
        wait_for_log(writer, f"another process is writing {unfinished}")
        assert unfinished.read_text() == "half"
    wait_for_saves(writer, 1)
    assert writer.stop() == 0
    assert not unfinished.exists()


def test_files_are_named_after_the_datacenter_that_is_saved(snapshot_agents, tmp_path):
    """Else the snapshots of dc2 would push those of dc1 out."""
    (tmp_path / "troupe-dc2-20400101T000000Z-1.snap").write_text("x")
    writer = snapshot_agents(f"-path={tmp_path}", "-datacenter=dc2")
    wait_for_log(writer, f"up to {tmp_path}/troupe-dc2-2040")


@pytest.mark.parametrize("flags", [[], ["-datacenter=dc1"]], ids=["lookup", "download"])
@pytest.mark.no_sanitizer("preloads libfaketime")
def test_the_snapshot_agent_gives_up_on_an_agent_that_says_nothing(snapshot_agents, tmp_path, flags):
    library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
    if not library:
        pytest.skip("faketime is not installed")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        fast = {"LD_PRELOAD": library[0], "FAKETIME": "+0 x1000"}
        writer = snapshot_agents(f"-path={tmp_path}", *flags, port=silent.getsockname()[1], environment=fast)
        wait_for_log(writer, "timeout; next attempt in 10s")
        assert writer.stop() == 0
    assert os.listdir(tmp_path) == []
