"""Makes the README's picture of the web UI: the overview of a datacenter with problems.

TROUPE=build/deploy/agent/troupe build/python/bin/python tests/support/page_picture.py gateway/ui/picture.png
"""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from support.agent import agent  # noqa: E402
from support.sites import wan_address  # noqa: E402
from support.troubled import registered, troubled_datacenter  # noqa: E402
from support.ui import Tab  # noqa: E402

WIDTH = 1200
TEAMS = "accounts ads billing cart checkout email fraud identity inventory ledger media pricing reviews shipping support tax"
PARTS = "api cache cron db events gateway indexer queue web worker"


def populate(datacenter):
    """Healthy services around the failing ones."""
    names = [f"{team}-{part}" for team in TEAMS.split() for part in PARTS.split()]
    for port, name in enumerate(names, 20000):
        for host in ("app-1", "app-2"):
            registered(datacenter.agents[host], name, port)
    return len(names)


def main(file):
    with contextlib.ExitStack() as stack:
        datacenter = stack.enter_context(contextlib.closing(troubled_datacenter()))
        count = populate(datacenter)
        join = f"-retry-join-wan={wan_address(datacenter.first)}"
        stack.enter_context(contextlib.closing(agent("-datacenter=dc2", "-node=dc2-srv-1", join)))
        tab = stack.enter_context(contextlib.closing(Tab(datacenter.first)))
        tab.show_as(WIDTH)
        tab.ask("Emulation.setScrollbarsHidden", hidden=True)
        tab.wait(f"document.querySelectorAll('.cells a').length > {count}")
        tab.shows("No healthy instance of", "3 of 3 servers healthy", "1 may fail without")
        tab.wait("/dc2\\s+no problems/.test(document.querySelector('main').innerText)")
        height = tab.run("Math.floor(document.querySelector('.columns').getBoundingClientRect().bottom)")
        tab.screenshot(file, clip={"x": 0, "y": 0, "width": WIDTH, "height": height, "scale": 1}, captureBeyondViewport=True)


if len(sys.argv) != 2:
    sys.exit(__doc__)
main(sys.argv[1])
