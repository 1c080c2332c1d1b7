"""The request path in virtual time: see simulation/requests/README.md."""

import subprocess

import pytest

from runner.paths import BUILD
from support.sizes import size

pytestmark = pytest.mark.safety

# Each has all patterns of cut links among the servers; the first client's links differ between them.
BLOCKS = [64 * number for number in (1, 3, 6, 8)]
QUARTERS = range(0, 64, 16)
# The small size takes another quarter of each block, so it has every pattern of both, though not every pair.
FIRST_SEEDS = size(
    [block + quarter for block, quarter in zip(BLOCKS, QUARTERS, strict=True)],
    [block + quarter for block in BLOCKS for quarter in QUARTERS],
)


def simulate(first, count):
    done = subprocess.run([BUILD / "tests/simulation/requests/simulate_requests", str(first), str(count)], capture_output=True, text=True)
    assert (done.returncode, done.stdout.count(" passed: ")) == (0, count), done.stdout + done.stderr
    return done.stdout


@pytest.mark.scaled
@pytest.mark.parametrize("first", FIRST_SEEDS)
def test_requests_keep_their_invariants_under_faults(first):
    simulate(first, 16)


@pytest.mark.parametrize("seed", [760049, 760502])
def test_reads_leave_a_follower_whose_disk_stalled_before_an_election(seed):
    simulate(seed, 1)


def test_a_seed_repeats_its_run():
    assert simulate(2, 3).splitlines()[1:] == simulate(3, 2).splitlines()
