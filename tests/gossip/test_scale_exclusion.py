"""What gossip_scale reports about exclude_unresponsive_nodes."""

import re
import subprocess

import pytest
from gossip.test_scale_guide import run
from gossip.test_scale_tune import refusal

from support.agent import BINARY

TUNE = ["tune", "-exclusion", "-members=8", "-crashes=4", "-cores=1"]


def columns(output, label):
    return re.search(rf"^{re.escape(label)} .*", output, re.M)[0].split()[1:]


def test_simulate_compares_four_detectors(tmp_path):
    output = run(["simulate", "-exclusion", "-exclusion-timeout=2s", "-members=16", "-crashes=1", "-duration=20s", "-plot=."], tmp_path)
    *others, fast = (float(columns(output, name)[1]) for name in ("SWIM", "Lifeguard", "lan", "lan+exclusion"))
    assert 2 < fast < 3 < min(others)
    for plot in "time", "errors", "bandwidth":
        assert ">lan+exclusion" in (tmp_path / f"exclusion_{plot}.svg").read_text()


def test_tune_slows_down_for_frequent_pauses_and_reads_its_advice_back(tmp_path):
    output = run([*TUNE, "-pauses=20"], tmp_path)
    assert float(columns(output, "recommended")[2]) > float(columns(output, "current")[2])
    (tmp_path / "a.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"\n' + output.split("\n\n")[-1])
    subprocess.run([BINARY, "validate", tmp_path / "a.hcl"], check=True)
    again = run([*TUNE, "-config=a.hcl"], tmp_path)
    assert columns(again, "current")[:3] == columns(output, "recommended")[:3]
    assert columns(again, "recommended")[:2] == ["300ms", "750ms"]


@pytest.mark.parametrize(
    ("flags", "status", "cause"),
    [("-exclusion -pool=wan", 2, "LAN"), ("-excluded=1", 2, "requires"), ("-exclusion -rtt=1s -bandwidth=1", 1, "no settings")],
)
def test_tune_names_what_it_cannot_do(flags, status, cause, tmp_path):
    code, message = refusal(flags.split(), tmp_path)
    assert code == status and cause in message


def test_live_measures_whole_agents(tmp_path):
    output = run(["live", "-agents=5", "-pauses=1"], tmp_path)
    rows = re.findall(r"^\| troupe .*, (.*?) \| \d+\.\d\d s\* \| .* to .*? \| (\d+)\.\d\d s \|", output, re.M)
    assert [name for name, _ in rows] == ["by default", "exclusion off"]
    assert int(rows[0][1]) == 0 < int(rows[1][1]), "the simulated seconds"
    assert "a median needs 6 samples" in output
