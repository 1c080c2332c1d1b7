"""The HTTP operations of the agent under test, as it declares them."""

import functools
import pathlib
import sys

from support.agent import BINARY

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "deploy/reference"))
from route_table import RouteTable, wire_name  # noqa: E402, F401


@functools.cache
def route_table():
    return RouteTable.of(BINARY)
