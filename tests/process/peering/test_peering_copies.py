"""A peered cluster imports from the original, not from its copy."""

import shutil

import pytest

from support.agent import wait_for
from support.peering import export, peer, read, server, wait_for_state

pytestmark = pytest.mark.safety


def register(node, name):
    assert node.put("/v1/catalog/register", {"Node": name, "Address": "192.0.2.1", "Service": {"Service": "web"}}).status == 200


def imports(node, name):
    return {row["Node"]["Node"] for row in node.get(f"/v1/health/service/web?peer={name}").json()}


def test_a_copy_replaces_the_dialer_only_after_an_adoption(agents, tmp_path):
    east, west = server(agents, "east"), server(agents, "west")
    peer(east, west)
    export(east, "west", "web")
    register(east, "old")
    east.stop()
    data = shutil.copytree(east.data_dir, tmp_path / "copy", ignore=shutil.ignore_patterns("serf"))
    east.start()
    register(east, "new")
    wait_for(lambda: imports(west, "east") == {"old", "new"}, 30, what="the imports")
    west.stop()  # so that only the stored position tells them apart
    copy = agents("-bind=127.0.0.9", config={"datacenter": "east"}, data_dir=data)
    west.start()

    def is_refused():
        assert imports(west, "east") == {"old", "new"}
        return "cluster accept" in str(read(copy, "west"))

    wait_for(is_refused, 40, 0.05, what="the refusal")
    east.kill()
    assert copy.put("/v1/operator/cluster/adopt").status == 200
    wait_for(lambda: imports(west, "east") == {"old"}, 60, 0.1, what="the adopted copy")


def test_an_old_disk_of_the_acceptor_does_not_end_the_peering_at_once(agents, tmp_path):
    east, west = server(agents, "east"), server(agents, "west")
    wait_for(lambda: west.get("/v1/agent/connect/ca/leaf/web").status == 200, what="the CA")
    west.stop()
    shutil.copytree(west.data_dir, tmp_path / "before")
    west.start()
    peer(east, west)
    west.stop()
    west.data_dir.rename(tmp_path / "after")
    (tmp_path / "before").rename(west.data_dir)
    west.start()
    wait_for(lambda: "an older state" in east.log_text(), 30, what="the refusal")
    west.stop()
    shutil.rmtree(west.data_dir)
    (tmp_path / "after").rename(west.data_dir)
    west.start()
    export(west, "east", "web")
    register(west, "new")
    wait_for(lambda: imports(east, "west") == {"new"}, 30, what="the imports")
    wait_for_state(east, "west", "ACTIVE")
