"""`agent -drill` opens a copy that cannot reach the original, even with the original's configuration."""

import shutil
import subprocess

import pytest

from support.access import DENY, ROOT, ask
from support.agent import BINARY, wait_for
from support.ports import free_port

pytestmark = pytest.mark.safety


@pytest.mark.parametrize("source", ["snapshot", "directory"])
def test_a_drill_serves_the_saved_state_and_touches_nothing(agents, tmp_path, source):
    server = agents(config=DENY | {"service": {"name": "web", "token": ROOT}})
    healthy, copy = "/v1/health/service/web?passing", tmp_path / "copy"
    wait_for(lambda: ask(server, "PUT", "/v1/kv/a", ROOT, "saved").status == 200, what="a write")
    wait_for(lambda: "serfHealth" in ask(server, "GET", healthy, ROOT).text, 30, what="the service")
    if source == "snapshot":
        copy.write_bytes(ask(server, "GET", "/v1/snapshot", ROOT).body)
    else:
        server.stop()
        shutil.copytree(server.data_dir, copy)
        server.start()
    gossip, port, scratch = f"127.0.0.1:{server.ports['serf_lan']}", free_port(), tmp_path / "scratch"
    scratch.mkdir()
    production = DENY | {
        "ports": server.ports,
        "retry_join": [gossip],
        "pid_file": str(tmp_path / "pid"),
        "snapshots": {"path": str(tmp_path / "backups"), "interval": "1s"},
        "watches": [{"type": "key", "key": "a", "token": ROOT, "args": ["touch", str(tmp_path / "watched")]}],
    }
    flags = f"-drill={copy}", f"-http-port={port}", "-dns-port=-1"
    drill = agents(*flags, config=production, data_dir=server.data_dir, port=port, environment={"TMPDIR": str(scratch)})
    assert ask(drill, "GET", "/v1/kv/a?raw", ROOT).text == "saved" and drill.get("/v1/kv/a").status == 403
    assert ask(drill, "PUT", "/v1/kv/a", ROOT, "drill").status == 200
    assert ask(drill, "PUT", f"/v1/agent/join/{gossip}", ROOT).status == 500
    if source == "snapshot":  # a start from a snapshot fails unknown nodes after 30 s
        index = ask(drill, "GET", healthy, ROOT).headers["x-consul-index"]
        assert drill.get(f"{healthy}&token={ROOT}&index={index}&wait=33s", timeout=60).json()
    assert ask(drill, "GET", healthy, ROOT).json()
    drill.stop()
    assert ask(server, "GET", "/v1/kv/a?raw", ROOT).text == "saved" and len(ask(server, "GET", "/v1/agent/members", ROOT).json()) == 1
    assert {path.name for path in tmp_path.iterdir()} == {"copy", "scratch"} and not list(scratch.iterdir())


def test_a_drill_without_a_usable_source_starts_nothing(agents, tmp_path):
    for source, text in [
        ("", "needs a snapshot"),
        (tmp_path / "typo", "missing"),
        (tmp_path, "not a server's"),
        (agents().data_dir, "in use"),
    ]:
        done = subprocess.run([BINARY, "agent", f"-drill={source}"], capture_output=True, text=True, check=False, timeout=30)
        assert done.returncode == 1 and text in done.stderr
