"""Three servers and many client agents that gossip, each on its own mTLS connection (bench/fleet), and bench/member_events."""

import os
import pathlib
import re
import subprocess

from support.agent import BINARY

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build").resolve()


def run(folder, *command):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def assert_dns_followed_the_hosts(report, agents):
    times = re.findall(r"^  (\w+) to DNS, (\d+) hosts", report, re.M)
    churn, reboot = [("death", "1"), ("leave", "1"), ("start", "2")], [("leave", str(agents)), ("start", str(agents))]
    assert times == [*churn, ("leave", "1"), ("start", "1"), *reboot], report
    assert report.count("DNS is wrong about 0 hosts") == 3
    assert int(re.search(r"^all servers restarted.* elections (\d+)", report, re.M)[1]) >= 1
    assert "and 0 were removed" in report


def test_a_change_reaches_every_agent_after_a_leader_kill_a_reconnect_churn_and_a_restart_of_all_servers(tmp_path):
    # More agents than handshakes run at a time, with the pings and timeouts of a large pool.
    report = run(tmp_path, BUILD / "bench/fleet/fleet", "--seconds=1", "--batch=50", BINARY, "100", "17", "3", "10000")
    assert report.count("reached 100 agents") == 6
    assert int(re.search(r"^leader killed.* elections (\d+)", report, re.M)[1]) >= 1
    assert int(re.search(r"^all reconnect.*; dials (\d+)", report, re.M)[1]) >= 100
    assert_dns_followed_the_hosts(report, 100)


def test_real_agents_take_the_same_steps(tmp_path):
    report = run(tmp_path, BUILD / "bench/fleet/fleet", "--real", "--seconds=1", "--batch=3", BINARY, "3")
    assert report.count("reached 3 agents") == 4
    assert_dns_followed_the_hosts(report, 3)


def test_the_cost_of_member_events_is_reported_once_the_catalog_shows_them(tmp_path):
    report = run(tmp_path, ROOT / "bench/member_events", BINARY, "--members=64", "--idle=2", "--settle=0", "--only", "join")
    assert re.findall(r"^\| (\w[^|]+) \| -?[\d.]+ \|$", report, re.M) == ["Idle, ms per second", "A join through another member, ms"]
