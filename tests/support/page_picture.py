"""The picture of the web page that README shows, of a running datacenter with problems in it.

TROUPE=build/deploy/agent/troupe python3 tests/support/page_picture.py gateway/ui/picture.png
"""

import base64
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from support.agent import wait_for  # noqa: E402
from support.browser import page  # noqa: E402
from support.troubled import troubled_datacenter  # noqa: E402

WIDTH, HEIGHT = 1100, 470


def main(file):
    datacenter = troubled_datacenter()
    try:
        seen = page(f"http://127.0.0.1:{datacenter.first.port}/ui/")
        seen.show_as(WIDTH)
        seen.ask("Emulation.setScrollbarsHidden", hidden=True)
        wait_for(lambda: "No healthy instance of" in seen.text() and "Leader srv" in seen.text(), 60, what="all of the page")
        area = {"x": 0, "y": 0, "width": WIDTH, "height": HEIGHT, "scale": 1}
        file.write_bytes(base64.b64decode(seen.ask("Page.captureScreenshot", format="png", clip=area)["data"]))
        seen.close()
    finally:
        datacenter.close()


if len(sys.argv) != 2:
    sys.exit(__doc__)
main(pathlib.Path(sys.argv[1]))
