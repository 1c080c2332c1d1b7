"""The commands of the guides to services, DNS, KV and the HTTP API, as written."""

import pytest

from faults.manual.steps import start_secured_cluster

EXTERNAL_CHECKS, UNRESPONSIVE_NODES, LOCAL_ZONE = "External checks", "Unresponsive nodes", "Prefer the local zone"
# tests/plugged/test_resolvers.py follows these.
RESOLVERS = ["systemd-resolved", "dnsmasq", "Unbound", "Verify the setup"]
MESH_LOCALITY = "Locality in the service mesh"
# The sections of each page that need more than the development server.
SKIPPED = {
    "services.md": [EXTERNAL_CHECKS, UNRESPONSIVE_NODES],
    "dns.md": [*RESOLVERS, LOCAL_ZONE],
    "configuration.md": [],  # tests/plugged/test_configuration_guide.py runs its indented blocks
    "locks.md": [],
    "http-api.md": [],
    "reference/services.md": [MESH_LOCALITY],
    "reference/kv.md": [],
}


@pytest.mark.parametrize("page", SKIPPED)
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page, skip=SKIPPED[page])


def test_external_checks(reader):
    reader.follow("services.md", EXTERNAL_CHECKS)


def test_locality(reader):
    reader.follow("dns.md", LOCAL_ZONE)
    reader.follow("reference/services.md", MESH_LOCALITY)


def test_unresponsive_nodes_on_a_secured_cluster(reader):
    start_secured_cluster(reader)
    reader.follow("services.md", UNRESPONSIVE_NODES)
