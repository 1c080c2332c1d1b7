"""Times tests/run and .ci/run, each from nothing in a minimal Debian 12. Run it by hand, on an idle machine."""

import pathlib
import shutil

import pytest
from minimal_root import measure, root_with_clone

LOCAL_CAS = pathlib.Path("/usr/local/share/ca-certificates")


@pytest.fixture
def root(request):
    with root_with_clone(request, "bookworm") as root:
        # A site's package mirror may have a private CA.
        if LOCAL_CAS.is_dir():
            shutil.copytree(LOCAL_CAS, root.file(str(LOCAL_CAS)), dirs_exist_ok=True)
        yield root


@pytest.mark.timeout(7200)
@pytest.mark.parametrize("command", ["tests/run", "sudo .ci/run"], ids=["user", "ci"])
def test_from_nothing(root, capsys, command):
    with capsys.disabled():
        measure(root, command, online=True)
