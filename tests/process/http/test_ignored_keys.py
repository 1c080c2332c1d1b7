"""Keys of a request body that are accepted without effect. tests/sweeps/fields compares their acceptance with Consul's."""

import contextlib

import pytest

from support.access import ROOT, ask
from support.agent import wait_for
from support.config_entries import call, read, server_with_acls

NODE = {"Node": "ext", "Address": "127.0.0.2"}


@pytest.fixture
def server():
    with contextlib.closing(server_with_acls()) as started:
        yield started


def test_the_warning_has_names_but_no_values(server):
    check = {"Name": "up", "Definition": {"Interval": "1s", "tls_skip_verify": True}}
    call(server, "PUT", "catalog/register", NODE | {"Token": "body-secret", "Check": check})
    assert read(server, "health/node/ext")[0]["Definition"] == {"Interval": "1s"}
    wait_for(lambda: 'keys="Token, Definition.tls_skip_verify"' in server.log_text(), what="the warning")
    assert "body-secret" not in server.log_text()


def test_a_token_in_the_body_neither_authorizes_nor_yields_to_the_default_token(server):
    bodies = {
        "/v1/catalog/register": NODE,
        "/v1/coordinate/update": {"Node": "ext", "Coord": {"Vec": [0] * 8}},
        "/v1/catalog/deregister": NODE,
    }
    for path, body in bodies.items():
        assert server.put(path, body | {"Token": ROOT}).status == 403
    call(server, "PUT", "agent/token/default", {"Token": ROOT})
    for path, body in bodies.items():
        refused = server.put(path, body | {"token": "narrow"})
        assert refused.status == 400
        assert "X-Consul-Token" in refused.text
        assert ask(server, "PUT", path, ROOT, body | {"Token": "narrow"}).status == 200
        assert server.put(path, body | {"Token": ""}).status == 200
