"""Every benchmark answers --help, without measuring anything."""

import os
import pathlib
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build").resolve()


def executables(folder):
    return sorted(each for each in folder.glob("*") if each.is_file() and os.access(each, os.X_OK))


PROGRAMS = [
    each
    for top in (ROOT, BUILD)
    for folder in ("bench", "bench/gossip_scale", "bench/overload", "bench/fleet")
    for each in executables(top / folder)
]


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda each: each.name)
def test_help(program, tmp_path):
    done = subprocess.run([program, "--help"], cwd=tmp_path, capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 0, done.stderr
    assert program.name in done.stdout or "--benchmark_filter" in done.stdout


def test_a_wrong_argument_is_named():
    done = subprocess.run([BUILD / "bench/growth", "/bin/true", "five"], capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 2
    assert "five is not a positive number" in done.stderr
