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
