"""deploy/demo, as somebody runs it: two datacenters, and nothing of them afterwards."""

import os
import pathlib
import re
import subprocess

from faults.privileges import needs_root
from support.agent import BINARY

DEMO = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "demo"


@needs_root
def test_the_demo_shows_two_datacenters_and_leaves_nothing(scratch):
    def namespaces_left():
        return [
            line
            for line in subprocess.run(["ip", "netns", "list"], capture_output=True, text=True, check=True).stdout.split()
            if line.startswith("troupe-")
        ]

    before = namespaces_left()
    done = subprocess.run([DEMO], capture_output=True, text=True, timeout=140, check=False, env={**os.environ, "TROUPE": BINARY})
    assert done.returncode == 0, done.stdout + done.stderr
    assert len(re.findall(r"^dc[12]-server-[123]\.dc[12] +10\.[12]\.0\.[123]:8302 +alive ", done.stdout, re.M)) == 6, done.stdout
    for expected in ('"Node":"dc2-client-1"', "before: dc1: web-dc1", "after:  dc2: web-dc2", "dc2 is reachable again after"):
        assert expected in done.stdout, f"{expected} is missing in:\n{done.stdout}"
    for expected in ("lookup during the cut: dc1: web-dc1 (X-Troupe-Unreachable: dc2)", "watch during the cut: dc1: web-dc1, dc2: web-dc2"):
        assert expected in done.stdout, f"{expected} is missing in:\n{done.stdout}"
    here, there = re.findall(r"curl -X PUT localhost:8500/v1/kv/here -d 1\n  (\w+)", done.stdout)
    assert here == there == "true", "each goes on by itself"
    assert namespaces_left() == before


def test_the_mesh_demo_denies_moves_to_default_deny_and_fails_over_through_gateways():
    done = subprocess.run([DEMO, "--mesh"], capture_output=True, text=True, timeout=140, check=False, env={**os.environ, "TROUPE": BINARY})
    assert done.returncode == 0, done.stdout + done.stderr
    local = ("the open connection: closed", "hello from db-standby", "stranger db\nDenied", "web still connects: hello from db")
    remote = ("hello from db in dc2", "dc1's gateway routed: db.default.dc2", "dc2's gateway routed: db", "web is back: hello from db\n")
    for expected in local + remote:
        assert expected in done.stdout, f"{expected} is missing in:\n{done.stdout}"
