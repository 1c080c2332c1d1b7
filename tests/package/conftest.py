import os
import pathlib
import subprocess
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from package import debian  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build")


@pytest.fixture(scope="session")
def package(tmp_path_factory):
    """As deploy/package makes it, of the build under test. tests/roots/test_first_run.py covers the optimized one."""
    os.environ.setdefault("DPKG_DEB_COMPRESSOR_LEVEL", "1")  # the default takes most of a minute
    made = subprocess.run([ROOT / "deploy" / "package", "--quick", tmp_path_factory.mktemp("package")], check=True, stdout=subprocess.PIPE, text=True)
    return pathlib.Path(made.stdout.splitlines()[-1])


@pytest.fixture(scope="session")
def machine(package):
    if why_not := debian.why_not():
        pytest.skip(why_not)
    try:
        started = debian.machine(debian.prepare(BUILD / "debian", package), package)
    except debian.cannot_boot as why:
        pytest.skip(str(why))
    yield started
    started.close()
