"""The commands of the guides to services, DNS, KV and the HTTP API, as written."""

import pytest


@pytest.mark.parametrize("page", ["discovery.md", "health-checks.md", "kv.md", "http-api.md"])
def test_a_guide_on_the_development_server(reader, development_server, page):
    reader.follow(page)


@pytest.mark.parametrize("page", ["external-checks.md", "locality.md"])
def test_a_guide_that_starts_its_own_agent(reader, page):
    reader.follow(page)
