"""A volume that 0.13.0 has filled for good recovers when the server is upgraded."""

import os
import signal

import pytest

from support.agent import BINARY, wait_for
from support.volumes import MIB, disk_use, fill, needs_root, reason, volumes, writes_resume  # noqa: F401
from upgrade.old_release import old_agent

pytestmark = [
    needs_root,
    pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"]),
    pytest.mark.parametrize("release", ["0.13.0"]),
]


@pytest.fixture
def server(agents, volumes, release):  # noqa: F811
    started = agents(data_dir=volumes(256), binary=str(old_agent(release)))
    assert started.put("/v1/kv/kept", "1").status == 200
    return started


def switch(server, how, binary=BINARY):
    server.stop(how, seconds=60)
    server.command[0] = binary
    server.start()


def check_recovery(server):
    writes_resume(server)
    wait_for(lambda: disk_use(server.data_dir) < 48 * MIB, 60, what="the free space")
    assert server.get("/v1/kv/kept?raw").text == "1"


def test_after_overwrites_of_one_key(server, how):
    old = server.command[0]
    wait_for(lambda: reason(server.put("/v1/kv/state", os.urandom(400_000))) == "disk_full", 120, every=0)
    switch(server, how)
    check_recovery(server)
    switch(server, how, old)
    assert server.get("/v1/kv/?keys").json() == ["after", "kept", "state"]


def test_after_a_runaway_writer_whose_keys_were_deleted(server, how):
    assert reason(fill(server, "junk/", 100_000)[1]) == "disk_full"
    assert server.request("DELETE", "/v1/kv/junk/?recurse").text == "true"
    switch(server, how)
    check_recovery(server)


def test_after_a_runaway_writer_whose_keys_are_deleted_later(server, how):
    count, _ = fill(server, "junk/", 100_000)
    switch(server, how)
    assert reason(server.put("/v1/kv/new", "1")) == "disk_full"
    for n in range(count * 2 // 3):  # the rest is more than the volume had free
        assert server.request("DELETE", f"/v1/kv/junk/{n}").text == "true"
    writes_resume(server)
    assert server.request("DELETE", "/v1/kv/junk/?recurse").text == "true"
    check_recovery(server)
