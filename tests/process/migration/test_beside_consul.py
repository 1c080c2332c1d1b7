"""bench/beside_consul at a tiny size, without Consul."""

import argparse
import contextlib
import dataclasses
import importlib
import json
import os
import pathlib
import re
import subprocess
from xml.etree import ElementTree

import pytest

from acl_matrix.observe import CASES
from support.agent import BINARY

ROOT = pathlib.Path(__file__).resolve().parents[3]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build").resolve()
TINY = ["--size=40", "--rounds=1", "--seconds=0.01", f"--dir={BUILD}"]  # the temporary folder may be a tmpfs


def bench(*arguments, status=0):
    done = subprocess.run([ROOT / "bench/beside_consul", *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stderr
    return done


@pytest.mark.parametrize(
    ("loads", "modes", "results"),
    [
        ("one_server", "plain", 14),
        ("changing", "plain,large-client", 18),
        ("fanout,deployment", "plain", 9),
        ("remote-get,remote-stall", "plain", 4),
        ("lone", "secure", 2),
        ("streams,filters", "client", 9),
        ("all_day", "secure", 9),
        ("one_at_a_time", "plain,secure-client", 18),
        ("beside", "large", 2),
        ("trial-host,trial-churn", "secure", 5),
        ("failover,silent-failover,elections", "production-timing", 3),
        ("checked-put", "hashing", 2),
    ],
)
def test_loads_run_and_a_saved_run_gives_the_same_report(loads, modes, results, tmp_path):
    saved = tmp_path / "run.json"
    report = bench("--alone", BINARY, *TINY, "--only", loads, "--mode", modes, "--build=a label", "--save", saved).stdout
    assert "a label" in report
    assert len(json.loads(saved.read_text())["results"]) == results
    assert bench("--load", saved).stdout == report


def test_the_sweep_runs_every_route_and_reports_the_worst(tmp_path):
    saved, chart = tmp_path / "run.json", tmp_path / "chart.svg"
    report = bench("--alone", BINARY, *TINY, "--size=20", "--only=sweep,dns", "--mode=plain", "--save", saved).stdout
    assert report.split("### What tools poll")[1].split("###")[0].count("GET /v1/") == 6
    run = json.loads(saved.read_text())
    assert {case.name for case in CASES} - {request for request, _, _ in run["sweep"]} == {"PUT /v1/agent/leave"}

    def rows(request, usual, large, status=200, size=10):
        return [[request, 5, [[usual, 200, 10], [60, status, 10]]], [request, 50, [[large, 200, size], [60, status, 10]]]]

    run["sweep"] = rows("GET /a", 10, 10) + rows("GET /scan", 30, 120) + rows("GET /list", 5, 20, size=100) + rows("GET /b", 999, 999, 404)
    run["results"][0]["rounds"] = [[1], [2]]
    saved.write_text(json.dumps(run))
    summary, worst, growing = bench("--load", saved, "--chart", chart).stdout.split("###")
    assert "| **6.0** | **3.0** |" in summary and "| Requests below 1 | 0 | 1 |" in summary
    assert re.findall(r"GET /(\w+)", worst) == ["scan", "list", "a"]
    assert re.findall(r"GET /(\w+)", growing) == ["scan"]
    assert "Median, CPU|4.5|Worst: GET /scan|0.50" in "|".join(each.text for each in ElementTree.parse(chart).iterfind("{*}text"))


def test_the_chart_shows_the_worst_result_even_if_its_row_is_not_charted(tmp_path):
    saved, chart = tmp_path / "run.json", tmp_path / "chart.svg"
    bench(BINARY, BINARY, *TINY, "--only=dns,lock", "--mode=plain", "--save", saved)
    run = json.loads(saved.read_text())
    run["results"][0]["rounds"] = [[9, 10, 99], [30, 30, 30]]
    run["results"][1]["rounds"] = [[8], [4]]
    saved.write_text(json.dumps(run))
    assert "| DNS lookup of one name, cached, CPU | **3.0** (10.0 / 30.0 us) |" in bench("--load", saved, "--chart", chart).stdout
    texts = [each.text for each in ElementTree.parse(chart).iterfind("{*}text")]
    assert texts[-6].startswith("Cached reads")
    assert texts[-5:] == [
        "DNS lookup of one name, cached, CPU",
        "3.0",
        "Worst of this run's 2 results (Plain)",
        "Lock or release, time",
        "0.50",
    ]

    run["results"][0]["rounds"] = [[40], [10]]
    run["results"][1]["rounds"] = [[3200], [1]]
    saved.write_text(json.dumps(run))
    assert "**0.00031** (3,200 / 1.00 ms)" in bench("--load", saved, "--chart", chart).stdout
    texts = [each.text for each in ElementTree.parse(chart).iterfind("{*}text")]
    assert texts[-4:] == ["DNS lookup of one name, cached, CPU", "0.25", "Lock or release, time", "0.00031"]
    assert [each for each in texts if each.startswith("1/")] == ["1/8", "1/4", "1/2"]

    saved.write_text(json.dumps(run | {"failures": ["put: HTTP 500"]}))
    assert "put: HTTP 500" in bench("--load", saved, status=1).stdout


def test_an_incomplete_or_failed_response_fails_the_load(monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(ROOT / "bench")
    from harness import agents, changing, cluster, measuring, repeated

    with contextlib.ExitStack() as stack:
        running = cluster.Cluster([str(BINARY)], cluster.Setup(instances=1), 40, tmp_path, stack)
        turn = measuring.Round(running, running.leader(), 0.01)
        for n in 1, 2:
            turn.target.request("/v1/catalog/deregister", running.large.node(n))
        for load in changing.by_filter, changing.by_tag, changing.nodes, changing.health, repeated.http_load("GET", "/v1/kv/none"):
            with pytest.raises(agents.BenchmarkError, match="wrong result|lacks|[1-9][0-9]* failed requests"):
                load(turn)


def test_an_unknown_load_is_named():
    assert "no load or group gte" in bench("--alone", BINARY, "--only=get,gte", status=2).stderr


def test_ctrl_c_ends_the_run_even_if_a_cleanup_fails(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "bench")
    runner = importlib.import_module("harness.runner")

    def interrupted(turn):
        try:
            turn.target.process.kill()
            turn.target.process.wait()
            raise KeyboardInterrupt
        finally:
            turn.target.request("/v1/status/leader")

    (job,) = runner.choose(["get"], ["plain"])
    job = dataclasses.replace(job, case=dataclasses.replace(job.case, load=interrupted))
    options = argparse.Namespace(programs=[str(BINARY)], size=40, rounds=1, seconds=0.01, dir=BUILD)
    with pytest.raises(KeyboardInterrupt), contextlib.ExitStack() as stack:
        runner.Runner(options, stack).run([job], runner.Run(["troupe"], {}))
