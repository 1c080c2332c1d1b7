import pathlib
import socket
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from support.agent import agent as start_agent  # noqa: E402
from support.failures import has_failed, pytest_runtest_makereport  # noqa: E402, F401
from support.ports import free_port  # noqa: E402
from support.process_owner import end_processes  # noqa: E402

LOG_LINES = 40


@pytest.fixture
def agents(request):
    """agents(...) starts one; all end with the test, and their logs are shown if that failed."""
    started = []

    def start(*flags, wait=True, **more):
        started.append(start_agent(*flags, wait=False, **more))
        if wait:
            started[-1].wait_for_leader()
        return started[-1]

    yield start
    for each in started:
        if has_failed(request.node) and each.home.exists():  # a test may have closed it
            print(f"-- {each.command}", *each.log_text().splitlines()[-LOG_LINES:], sep="\n")
    end_processes(*(each.process for each in started))
    for each in started:
        each.close()


@pytest.fixture
def closed_port():
    """Held, and nobody answers there."""
    port = free_port()
    with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as packets:
        stream.bind(("127.0.0.1", port))
        packets.bind(("127.0.0.1", port))
        yield port


@pytest.fixture
def providers():
    """providers(*redirect_uris) starts an OIDC provider."""
    from support import oidc
    from support.agent import wait_for

    started = []

    def start(*redirect_uris, **more):
        started.append(oidc.Provider(free_port(), [oidc.CLI_CALLBACK, *redirect_uris], **more))
        wait_for(lambda: oidc.is_up(started[-1].url), 60, what="the provider")
        return started[-1]

    yield start
    for each in started:
        each.close()


@pytest.fixture
def envoys(tmp_path):
    from support.envoy_mesh import EnvoyMesh

    started = EnvoyMesh(tmp_path)
    yield started
    started.close()


@pytest.fixture(scope="module")
def chromium():
    from support.browser import browser

    started = browser()
    yield started
    started.close()


@pytest.fixture
def open_tab(chromium):
    """open_tab(agent, "#/services") opens the web UI in a new tab of the module's browser."""
    from support.ui import Tab

    opened = []

    def start(agent, route="", **more):
        opened.append(Tab(agent, route, within=chromium, **more))
        return opened[-1]

    yield start
    for each in opened:
        each.close()
