"""Three servers and many client agents, each on its own mTLS connection (bench/fleet)."""

import os
import pathlib
import re
import subprocess

from support.agent import BINARY

BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or pathlib.Path(__file__).resolve().parents[2] / "build").resolve()


def test_a_change_reaches_every_agent_after_a_leader_kill_and_after_all_reconnect(tmp_path):
    # More agents than handshakes run at a time, with the pings and timeouts of a large pool.
    command = [BUILD / "bench/fleet/fleet", BINARY, "100", "17", "3", "10000"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.count("reached 100 agents") == 5
    assert int(re.search(r"^leader killed.* elections (\d+)", done.stdout, re.M)[1]) >= 1
    assert int(re.search(r"^all reconnect.*; dials (\d+)", done.stdout, re.M)[1]) >= 100
