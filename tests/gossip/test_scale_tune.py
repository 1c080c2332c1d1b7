"""gossip_scale tune, and the faults that it reports."""

import re
import subprocess

import pytest
from gossip.test_scale_guide import ENVIRONMENT, ROOT, RUN, commands, run

from support.agent import BINARY

GUIDE = (ROOT / "bench/gossip_scale/tune/README.md").read_text()
QUICK = ["-members=16", "-crashes=8", "-cores=1"]


def row(output, label):
    """Probe interval, suspicion_mult, seconds until all know, and false positives a day from pauses and from loss."""
    words = re.search(rf"^{label} .*", output, re.M)[0].replace("~", "").split()
    return words[1], int(words[2]), float(words[5]), float(words[7]), float(words[8])


def figure(output, name):
    return re.search(rf"^  {name}.*?  +(.*)$", output, re.M)[1]


def refusal(arguments, folder):
    done = subprocess.run([RUN, "tune", *QUICK, *arguments], cwd=folder, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert "gossip_lan" not in done.stdout
    return done.returncode, done.stderr


def test_the_agent_accepts_the_recommendation_and_tune_reads_it_back(tmp_path):
    [arguments] = commands(GUIDE, "tune")
    output = run([*arguments, *QUICK], tmp_path)
    recommended, default = row(output, "recommended"), row(output, "current")
    assert default[:2] == ("1s", 4)
    assert recommended[2] < default[2]
    assert sum(default[3:]) < sum(recommended[3:]) <= 1
    for plot in "false_positives", "bandwidth":
        drawn = (tmp_path / f"plots/detection_by_{plot}.svg").read_text()
        assert drawn.count("<circle") > 10
        assert f">recommended: {recommended[0]}, mult {recommended[1]}<" in drawn and ">current: 1s, mult 4<" in drawn
        assert (">tolerated<" in drawn) == (plot == "false_positives")

    config = tmp_path / "conf.d"
    config.mkdir()
    (config / "a.json").write_text('\ufeff{"gossip_lan": {"suspicion_mult": 20}, "encrypt": {"env": "NOT_SET"}}')
    (config / "b.hcl").write_text(f'data_dir = "{tmp_path}"\nbind_addr = "127.0.0.1"\n' + output[output.index("gossip_lan {") :])
    subprocess.run([BINARY, "validate", config / "b.hcl"], check=True)
    stricter = run(["tune", *QUICK, "-loss=0", "-false-positives=0.001", f"-config={config}"], tmp_path)
    assert row(stricter, "current")[:2] == recommended[:2]
    assert row(stricter, "recommended")[2] > recommended[2]


def test_more_false_positives_are_recommended_only_on_request(tmp_path):
    default = run(["tune", *QUICK, "-loss=0"], tmp_path)
    assert sum(row(default, "recommended")[3:]) <= sum(row(default, "current")[3:])
    assert "as with the current settings" in default and "ends the node's sessions" in default
    assert "cause more of them" not in default
    asked = run(["tune", *QUICK, "-loss=0", "-false-positives=1"], tmp_path)
    assert sum(row(asked, "recommended")[3:]) > sum(row(asked, "current")[3:])
    assert "cause more of them" in asked


def test_current_settings_that_no_candidate_beats_are_kept(tmp_path):
    (tmp_path / "a.hcl").write_text('gossip_lan { probe_interval = "220ms" probe_timeout = "110ms" suspicion_mult = 12 }')
    output = run(["tune", *QUICK, "-loss=0", "-config=a.hcl", "-rtt=40ms", "-bandwidth=1600"], tmp_path)
    assert row(output, "recommended")[:2] == ("220ms", 12)
    assert "Keep the current settings" in output


def test_a_wan_pool_gets_a_probe_timeout_above_its_round_trip_time(tmp_path):
    output = run(["tune", *QUICK, "-pool=wan", "-rtt=700ms", "-loss=0", "-false-positives=1"], tmp_path)
    assert 'gossip_wan {\n  probe_interval  = "5s"\n  probe_timeout   = "2.5s"' in output


def test_the_predicted_share_of_pauses_that_fail_is_what_simulated_pauses_show(tmp_path):
    """A pause fails a member if it outlasts the detection time."""
    detection = row(run(["tune", *QUICK, "-loss=0"], tmp_path), "current")[2]

    def detected(seconds):
        output = run(["simulate", "-members=16", "-runs=20", "-anomalies=1", "-stopped", f"-anomaly-length={seconds:.1f}s"], tmp_path)
        return int(count[1]) if (count := re.search(r"n = (\d+)", figure(output, "first detection"))) else 0

    assert detected(detection - 2) <= 2
    assert detected(detection + 2) >= 17


@pytest.mark.parametrize(
    ("arguments", "status", "reason"),
    [
        (["-bandwidth=1", "-loss=0"], 1, "no settings were shown to stay within"),
        (["-loss=5"], 2, "-loss must be a number from 0 to 0.5"),
        (["-rtt=5"], 2, "a duration needs a unit"),
        (["-config=agent.conf"], 2, "an agent skips a file whose extension"),
        (["-plot=typo.hcl/plots"], 2, "cannot write plots into typo.hcl/plots: Not a directory"),
        (["-pool=man"], 2, "-pool must be lan or wan"),
        (["-config=absent.hcl"], 2, "absent.hcl: no such file"),
        (["-config=typo.hcl"], 2, "probe_intervall"),
    ],
)
def test_no_block_is_printed_without_an_answer(arguments, status, reason, tmp_path):
    (tmp_path / "typo.hcl").write_text('gossip_lan { probe_intervall = "1s" }')
    code, error = refusal(arguments, tmp_path)
    assert (code, reason in error) == (status, True), error


def test_a_substituted_setting_is_reported_and_a_bound_is_marked(tmp_path):
    (tmp_path / "short.hcl").write_text('gossip_lan { probe_interval = "200ms" suspicion_mult = 0 }')
    command = [RUN, "tune", "-members=3", "-crashes=1", "-loss=0", "-config=short.hcl"]
    done = subprocess.run(command, cwd=tmp_path, env=ENVIRONMENT, capture_output=True, text=True, check=True)
    assert "gossip_lan.probe_timeout: exceeds probe_interval" in done.stderr
    assert "gossip_lan.suspicion_mult: is not positive" in done.stderr
    assert re.search(r"^current .* <\d", done.stdout, re.M), done.stdout


def test_an_option_of_a_fault_needs_the_fault(tmp_path):
    command = [RUN, "simulate", "-members=8", "-lossy-outbound=0.8"]
    done = subprocess.run(command, cwd=tmp_path, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert (done.returncode, "-lossy-outbound requires -lossy" in done.stderr) == (2, True), done.stderr


def test_rack_outbound_loss_and_flapping(tmp_path):
    rack = run(["simulate", "-members=32", "-rack=8"], tmp_path)
    assert figure(rack, "full dissemination").endswith("(n = 8)")
    assert figure(rack, "false positives") == f"{8 * 24}; 0"
    mute = run(["simulate", "-members=32", "-lossy=1", "-lossy-inbound=0", "-lossy-outbound=1"], tmp_path)
    assert figure(mute, "times that each was declared failed") == "1.0"
    flapping = run(["simulate", "-members=32", "-flapping=1", "-duration=10m"], tmp_path)
    assert 14 <= float(figure(flapping, "times that each was declared failed")) <= 15, "it returns after each of its 15 outages"
