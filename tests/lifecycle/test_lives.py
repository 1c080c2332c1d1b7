import os
import pathlib
import tempfile

import pytest

from lifecycle import verdict
from lifecycle.fixed import LIVES
from lifecycle.life import Life
from lifecycle.logs import keep_logs
from lifecycle.seeded import SeededLife
from support.agent import BINARY

FIRST_SEED = int(os.environ.get("LIFECYCLE_SEED", "1"))
RUNS = int(os.environ.get("LIFECYCLE_RUNS", "3"))
SEEDED = {f"seed_{seed}": lambda life, seed=seed: SeededLife(seed, life).run() for seed in range(FIRST_SEED, FIRST_SEED + RUNS)}
ALL = SEEDED | LIVES

pytestmark = pytest.mark.safety


@pytest.fixture
def home(scratch):
    with tempfile.TemporaryDirectory(dir=scratch) as folder:
        yield pathlib.Path(folder)


def judge(name, home, consul):
    rules = verdict.rules_for(name, consul)
    try:
        violations = list(rules.violations(Life(BINARY, home, rules).run(ALL[name])))
        if violations:
            raise AssertionError("; ".join(violations))
    except Exception:
        keep_logs(name, home)
        raise


@pytest.mark.parametrize("name", ALL)
def test_life(name, home):
    recorded = verdict.recorded()
    assert name in recorded or name in SEEDED, "record Consul's outcome of this life: see README.md"
    judge(name, home, recorded.get(name, verdict.Outcome()))


@pytest.mark.consul
@pytest.mark.parametrize("name", ALL)
def test_both_programs(name, home):
    consul = Life(os.environ["CONSUL"], home / "consul", verdict.Rules()).run(ALL[name])
    if os.environ.get("LIFECYCLE_RECORD") == "1":
        verdict.record(name, consul)
    judge(name, home / "troupe", consul)
