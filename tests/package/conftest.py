import os
import pathlib
import shutil
import subprocess
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from package import debian  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or ROOT / "build")


@pytest.fixture(scope="session")
def release(tmp_path_factory):
    """The folder that deploy/release fills, of the build under test. tests/roots/test_first_run.py covers the optimized one."""
    os.environ.setdefault("DPKG_DEB_COMPRESSOR_LEVEL", "1")  # the default takes most of a minute
    folder = tmp_path_factory.mktemp("release") / "new folder"
    subprocess.run([ROOT / "deploy" / "release", "--quick", folder], check=True)
    return folder


@pytest.fixture(scope="session")
def package(release, tmp_path_factory):
    """A copy with its symbol file, since tests write beside it."""
    folder = tmp_path_factory.mktemp("package")
    for file in [*release.glob("*.deb"), *release.glob("*.debug")]:
        shutil.copy(file, folder)
    return next(folder.glob("*.deb"))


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
