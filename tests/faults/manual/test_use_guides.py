"""What test_guides_in_a_row.py leaves of the pages on services, DNS and KV: the references, and a section on a cluster."""

import pytest

from faults.manual.steps import start_secured_cluster


@pytest.mark.parametrize("page", ["reference/services.md", "reference/kv.md"])
def test_a_reference_on_the_development_server(reader, development_server, page):
    reader.follow(page)


def test_unresponsive_nodes_on_a_secured_cluster(reader):
    start_secured_cluster(reader)
    reader.follow("services.md", "Unresponsive nodes")
