"""Where the sources and the build are."""

import os
import pathlib
import subprocess

TESTS = pathlib.Path(__file__).resolve().parents[1]
ROOT = TESTS.parent
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build").absolute()
AGENT = "deploy/agent/troupe"  # in a build folder
PYTHON = BUILD / "python"
DEPLOY_BUILD = ROOT / "deploy/build"
CORES = int(subprocess.check_output([ROOT / "deploy/jobs", "--cores"]))


def marked_files(marker):
    """The test files that use this pytest marker. The runner's own only quote it."""
    return sorted(file for file in TESTS.rglob("test_*.py") if file.parent.name != "runner" and f"mark.{marker}" in file.read_text())
