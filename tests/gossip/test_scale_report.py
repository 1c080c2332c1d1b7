"""gossip_scale report."""

import pathlib
import re
import shlex
import signal
import subprocess
from xml.etree import ElementTree

import pytest
from gossip.test_scale_guide import ENVIRONMENT, GUIDE, RUN, commands, run

from support.agent import wait_for

SMALL = ["-members=16", "-effort=0.05", "-cores=1"]
SLOW = ["-members=1000", "-effort=100", "-cores=1"]  # would take an hour
DETECTORS = ["Consul", "SWIM", "Lifeguard", "troupe, gossip only", "troupe with exclusion"]


def column(table, title):
    """The number that begins each detector's cell."""
    head, *rows = ([cell.text for cell in row] for row in table)
    assert [row[0] for row in rows] == DETECTORS
    return [float(row[head.index(title)].split()[0].replace(",", "")) for row in rows]


def test_the_page_compares_five_detectors_and_its_command_reproduces_it(tmp_path):
    [arguments] = commands(GUIDE, "report")
    output = run([*arguments, *SMALL, "-seed=7"], tmp_path)
    text = (tmp_path / "report.html").read_text()
    page = ElementTree.fromstring(text)
    assert output == page.findtext("body/p") + "\nWrote report.html\n"
    assert not re.search(r"<script|<link|href|src=|url\(|@import|\bnan\b|\binf\b", text)
    assert text.count("<svg") == 3

    summary, _, loss_only, slow, _ = page.iter("table")
    consul, swim, lifeguard, gossip, exclusion = column(summary, "Dead host leaves discovery")
    assert 0 < exclusion < 4 < min(consul, swim, lifeguard, gossip)
    *_, gossip, exclusion = column(summary, "Bytes per second")
    assert 0 < gossip < exclusion
    assert column(loss_only, "False accusations") == [0] * 5
    _, swim, _, gossip, _ = column(slow, "False accusations")
    assert swim > gossip

    program, *again = shlex.split(page.findtext("body/pre"))
    assert str(RUN).endswith(program)
    run([*again, "-cores=2", "-output=again.html"], tmp_path)
    assert (tmp_path / "again.html").read_text() == text


def test_heavy_loss_causes_false_failures(tmp_path):
    run(["report", *SMALL, "-loss=0.3", "-effort=0.5"], tmp_path)
    _, swim, _, gossip, _ = column(ElementTree.parse(tmp_path / "report.html").find(".//table"), "False failures from loss")
    assert swim > gossip


@pytest.mark.parametrize(
    ("flag", "reason"),
    [
        ("-loss=5", "-loss must be a number from 0 to 0.3; 5 % is 0.05"),
        ("-loss=nan", "-loss must be a number"),
        ("-members=2", "-members must be from 3"),
        ("-effort=0", "-effort must be a number"),
        ("-member=8", "not defined: -member"),
        ("page.html", 'unexpected argument "page.html"'),
        ("-output=", "-output must name a file"),
        ("-output=.", "cannot write .: Is a directory"),
        ("-output=absent/page.html", "cannot write absent/page.html: No such file or directory"),
    ],
)
def test_a_wrong_option_is_refused_before_the_simulation(flag, reason, tmp_path):
    command = [RUN, "report", *SLOW, flag]
    done = subprocess.run(command, cwd=tmp_path, env=ENVIRONMENT, capture_output=True, text=True, timeout=20, check=False)
    assert (done.returncode, done.stdout, reason in done.stderr) == (2, "", True), done.stderr
    assert not list(tmp_path.iterdir())


def test_a_full_disk_is_an_error(tmp_path):
    command = [RUN, "report", *SMALL, "-members=3", "-output=/dev/full"]
    done = subprocess.run(command, cwd=tmp_path, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout, done.stderr) == (1, "", "cannot write /dev/full: No space left on device\n")


def interrupted(arguments, folder, cpu_seconds):
    """Exit status, stdout and stderr after Ctrl-C."""
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen([RUN, *arguments], cwd=folder, env=ENVIRONMENT, **pipes) as process:
        stat = pathlib.Path(f"/proc/{process.pid}/stat")
        try:
            wait_for(lambda: int(stat.read_text().split()[13]) >= 100 * cpu_seconds, 60, what="some simulation")
        finally:
            process.send_signal(signal.SIGINT)
        output, error = process.communicate()
    return process.returncode, output, error


def test_an_interrupted_report_keeps_the_earlier_page(tmp_path):
    (tmp_path / "report.html").write_text("earlier")
    assert interrupted(["report", *SLOW], tmp_path, 0.3) == (1, "", "interrupted; no report was written\n")
    assert [each.read_text() for each in tmp_path.iterdir()] == ["earlier"]
