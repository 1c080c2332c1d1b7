"""Runs the commands of the gossip_scale guides, the large ones with a smaller pool."""

import os
import pathlib
import re
import shlex
import signal
import subprocess

import pytest

from support.agent import BINARY, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build")
ENVIRONMENT = {**os.environ, "TROUPE": BINARY, "GOSSIP_SCALE": str(BUILD.resolve() / "bench/gossip_scale/gossip_scale")}
RUN = ROOT / "bench/gossip_scale/run"
GUIDE = (ROOT / "bench/gossip_scale/README.md").read_text()
LIVE_GUIDE = (ROOT / "bench/gossip_scale/live/README.md").read_text()


def commands(page, name):
    found = [shlex.split(line) for line in re.findall(rf"^bench/gossip_scale/run ({name} .*)$", page, re.M)]
    assert found
    return found


def block(language):
    return re.search(rf"^```{language}\n(.*?)^```", GUIDE, re.M | re.S)[1]


def run(arguments, folder):
    done = subprocess.run([RUN, *arguments], cwd=folder, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_the_annotated_output_is_that_of_the_first_command(tmp_path):
    output = run(commands(GUIDE, "simulate")[0], tmp_path)
    documented = re.sub(r" +\(\d+\)$", "", block("text"), flags=re.M)
    assert re.sub(r"\d+", "0", output) == re.sub(r"\d+", "0", documented)
    assert re.search(r"^  suspicions.* (\d+)$", output, re.M)[1] == str(127 * 20)
    assert all(re.match(r"  \S.*\S  +\d", line) for line in output.splitlines()[1:]), "a label runs into its value"


@pytest.mark.parametrize("arguments", commands(GUIDE, "simulate")[1:], ids=" ".join)
def test_simulate(arguments, tmp_path):
    output = run([*arguments, "-members=24,32", "-runs=1"], tmp_path)
    assert re.search("first suspicion +first detection +full dissemination +false positives", output)
    assert [line.split()[0] for line in output.splitlines()[2:4]] == ["24", "32"]
    if "-plot" in arguments:
        assert ">first detection<" in (tmp_path / "plots/latency_by_members.svg").read_text()
        assert len((tmp_path / "runs.csv").read_text().splitlines()) == 3


@pytest.mark.parametrize(("preset", "column"), [("agent", 2), ("wan", 3)])
def test_the_table_of_flags_has_the_presets_values(preset, column, tmp_path):
    rows = re.findall(r"^\| `(-[\w-]+)` \| `(\w+)`.*? \| `(\w+)` \| `(\w+)` \|$", GUIDE, re.M)
    assert len(rows) == 6
    scenario = ["simulate", f"-settings={preset}", "-members=16", "-crashes=1", "-loss=0.1"]
    run([*scenario, "-csv=preset.csv"], tmp_path)
    run([*scenario, "-csv=flags.csv", *(f"{row[0]}={row[column]}" for row in rows)], tmp_path)
    assert (tmp_path / "flags.csv").read_text() == (tmp_path / "preset.csv").read_text()


def test_the_agent_accepts_the_example_configuration(tmp_path):
    (tmp_path / "gossip.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"\n' + block("hcl"))
    subprocess.run([BINARY, "validate", tmp_path / "gossip.hcl"], check=True)


def test_paper_keeps_its_runs_when_interrupted(tmp_path):
    [arguments] = commands(GUIDE, "paper")
    results = tmp_path / "paper.results"
    with subprocess.Popen([RUN, *arguments, "-cores=1"], cwd=tmp_path, env=ENVIRONMENT, stdout=subprocess.DEVNULL) as process:
        try:
            wait_for(lambda: results.exists() and results.read_text().count("\n") > 20, what="a run of each configuration", seconds=60)
        finally:
            process.send_signal(signal.SIGINT)
    output = run([*arguments, "-report"], tmp_path)
    kept = results.read_text().count(" whole\n")
    assert f"Partial: {kept} of 2040 runs are complete" in output
    assert "78.47" not in output, "an unfinished experiment is compared with the paper"


@pytest.mark.parametrize("arguments", commands(LIVE_GUIDE, "live"), ids=" ".join)
def test_live(arguments, tmp_path):
    without_serf = ["-serf=0", "-serf-kills=0", "-serf-pauses=0", "-settings=development"]
    short = ["-join-time=0s", "-settle=1s", "-quiet=1s", "-pause-length=1s", "-patience=20s"]
    output = run([*arguments, "-members=10", *without_serf, *short], tmp_path)
    assert "killed: first detection / full dissemination" in output
