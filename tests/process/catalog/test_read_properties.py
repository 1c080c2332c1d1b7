"""Properties of all reads under random writes. PROPERTY_SEED and PROPERTY_STEPS choose another run."""

import http.client
import itertools
import os
import re

import pytest

from support.access import DENY, ROOT
from support.agent import answer, wait_for
from support.followers import blocking_query, change_stream, changed_services, index_of, state_stream, value_of
from support.random_writes import acl_writes, catalog_writes, kv_writes, mesh_writes, plus

SEED = int(os.environ.get("PROPERTY_SEED", "1"))
STEPS = int(os.environ.get("PROPERTY_STEPS", "80"))
STREAMED = re.compile(r"kv/|catalog/(nodes|service|connect)|health/(?!node)")
unique = itertools.count()


@pytest.fixture
def server(agents):
    started = agents(config={**DENY, "limits": {"http_max_conns_per_client": 1000}})
    started.reader = http.client.HTTPConnection("127.0.0.1", started.port, timeout=30)  # kept open, for speed
    wait_for(lambda: '"n1"' in read(started, "catalog/nodes").text, what="the node in the catalog")
    wait_for(lambda: read(started, "connect/ca/roots").json()["Roots"], what="the CA")
    yield started
    started.reader.close()


def read(server, path):
    """From the state itself: no other request has this URL, so none shares its response."""
    server.reader.request("GET", f"/v1/{plus(path, f'unique={next(unique)}')}", headers={"X-Consul-Token": ROOT})
    return answer(server.reader.getresponse())


def followers_of(server, path):
    kinds = [blocking_query]
    if STREAMED.match(path):
        kinds += [state_stream, change_stream]
    if path.startswith("internal/ui/services"):
        kinds.append(changed_services)
    return [kind(server, path) for kind in kinds]


def catches_up(server, follower):
    try:
        return wait_for(lambda: follower.shows(value_of(read(server, follower.path))), every=0.002)
    except AssertionError:
        return False


@pytest.mark.parametrize("kind", [catalog_writes, mesh_writes, kv_writes, acl_writes])
def test_a_changed_response_has_a_larger_index_and_reaches_its_followers(server, kind):
    writer = kind(server, SEED)
    followers = {path: followers_of(server, path) for path in kind.reads}
    seen = {path: read(server, path) for path in kind.reads}
    changed = set()
    for step in range(STEPS):
        writer.write()
        for path in kind.reads:
            before, now = seen[path], read(server, path)
            seen[path], value = now, value_of(now)
            context = f"seed {SEED}, step {step}, {path} after {writer.last}"
            if value != value_of(before):
                changed.add(path)
                assert index_of(now) > index_of(before) or not index_of(now), context
            for each in followers[path]:
                is_current = each.shows(value) or catches_up(server, each)
                assert is_current, f"{context}: {type(each).__name__} has {each.value}, not {value} ({each.error})"
    assert len(changed) > 0.7 * len(kind.reads), f"these never changed: {set(kind.reads) - changed}"


def pages_of(server, path, limit):
    after = ""
    while after is not None:
        page = read(server, plus(path, f"limit={limit}&after={after}"))
        rows = value_of(page) or []
        assert len(rows) <= limit, path
        yield rows
        after = page.headers.get("x-troupe-after")


def test_pages_of_keys_add_up_to_the_list(server):
    writer = kv_writes(server, SEED)
    for step in range(STEPS):
        writer.write()
        for path in [*writer.random.sample(kv_writes.lists, 6), f"kv/?keys&session={writer.sessions[-1]}"]:
            limit = writer.one(1, 1, 2, 3)
            rows = [row for page in pages_of(server, path, limit) for row in page]
            assert rows == (value_of(read(server, path)) or []), f"seed {SEED}, step {step}, {path}, limit {limit}"


def test_pages_of_the_timeline_add_up_to_the_list(server):
    writer = catalog_writes(server, SEED)
    for _ in range(STEPS):
        writer.write()
    for path in ("timeline?node=a1", "timeline?service=web", "timeline?check=k1", "timeline?filter=Node==a2"):
        whole = read(server, plus(path, "limit=9999")).json()
        for limit in (1, 2, 5):
            newest_first = list(pages_of(server, path, limit))
            assert [row for page in reversed(newest_first) for row in page] == whole, f"seed {SEED}, {path}, limit {limit}"
    assert read(server, "timeline?service=web").json()
