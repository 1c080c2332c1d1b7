import pathlib
import tempfile

import pytest

from faults.reader import Reader
from support.failures import has_failed


@pytest.fixture
def reader(scratch, request):
    made = Reader(pathlib.Path(tempfile.mkdtemp(dir=scratch)))
    yield made
    if has_failed(request.node):
        for host in made.hosts.values():
            print(f"-- {host.address}", *host.log().splitlines()[-25:], sep="\n")
    made.close()


@pytest.fixture
def development_server(reader):
    reader.follow("getting-started.md", "Start an agent")
