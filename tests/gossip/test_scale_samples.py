"""gossip_scale simulate says when its figures rest on few samples."""

import json
import re

import pytest
from gossip.test_scale_guide import run
from gossip.test_scale_report import interrupted

CRASH = ["simulate", "-crashes=1", "-quiesce=2s", "-duration=20s", "-cores=1"]


@pytest.mark.parametrize(("runs", "labels"), [(1, ""), (5, ", min / max"), (6, ", p50 / max"), (300, ", p50 / p99 / max")])
def test_a_percentile_needs_enough_samples(runs, labels, tmp_path):
    output = run([*CRASH, "-members=8", f"-runs={runs}"], tmp_path)
    assert re.search(rf"^  first suspicion{labels}  +\d.* \(n = {runs}\)$", output, re.M), output
    assert "partial" not in output


def test_the_table_of_sizes_marks_maxima_and_the_load_plot_shows_bytes(tmp_path):
    assert "* the maximum" in run([*CRASH, "-members=8,16", "-runs=5"], tmp_path)
    assert "*" not in run([*CRASH, "-members=8,16", "-runs=6", "-plot=."], tmp_path)
    plot = (tmp_path / "load_by_members.svg").read_text()
    assert ">bytes per member-second" in plot and ">push/pull<" in plot


def test_an_interrupted_simulation_says_that_it_is_partial(tmp_path):
    _, output, _ = interrupted([*CRASH, "-members=32", "-runs=20000", "-json=runs.json", "-plot=."], tmp_path, 1)
    rows = json.loads((tmp_path / "runs.json").read_text())
    note = f"(partial: stopped after {len(rows)} of 20000 runs)"
    assert note in output and note in (tmp_path / "latency.svg").read_text()
    assert {row["complete"] for row in rows} == {False}
