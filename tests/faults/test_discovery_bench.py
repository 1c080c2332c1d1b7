"""bench/discovery at a tiny size. It verifies each response itself."""

import subprocess

import pytest

from faults.privileges import require_tun
from faults.reader import ROOT
from support.agent import BINARY
from support.sizes import size


@pytest.mark.scaled
def test_each_part_runs_and_prints_its_ratio(scratch):
    require_tun()
    tiny = ["--datacenters=2", "--checks=30", "--interval=1", "--rounds=1", "--instances", "50", "100"]
    tiny.append(f"--catalog={size(10_000, 170_000)}")
    done = subprocess.run([ROOT / "bench/discovery", BINARY, *tiny], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert done.stdout.count("; ratio ") == 4
