"""Sends every case to a server, and records the status and how the state differs from that after the case's example."""

import contextlib
import json
import re

from support.identity_provider import signing_key
from sweeps.comparison import changes, flatten
from sweeps.fields import examples, states
from sweeps.fields.cases import cases_of
from sweeps.fields.server import Server
from sweeps.fields.writes import WRITES

GENERATED = {
    r"(?!11111111-0000)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "<id>",
    r'2(?!001)\d{3}-\d\d-\d\dT[^"]+|(?<=jwt-permanent-)\d+': "<time>",
    r"240\.0\.0\.\d+": "<virtual IP>",
    r'-----BEGIN[^"]+': "<key>",
}
HTTP_DEFAULT = {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}


def create_permanent_objects(server, folder):
    """What the examples refer to."""
    key, named = signing_key(folder / "jwt.key", "P-256"), {"Name": "permanent"}
    server.values |= {"public_key": json.dumps(key.pem)[1:-1], "jwt": key.sign("ES256", sub="web", exp=2**32)}
    checks = [{"Name": name, "Status": "passing"} for name in ("c1", "c2")]
    server.call("PUT /v1/catalog/register", {"Node": "permanent", "Address": "127.0.0.2", "Checks": checks})
    for name, path in {"policy": "acl/policy", "role": "acl/role", "session": "session/create"}.items():
        server.values[name] = server.call(f"PUT /v1/{path}", named)["ID"]
    server.values["token"] = server.call("PUT /v1/acl/token", examples.GRANTS)["AccessorID"]
    server.call("PUT /v1/acl/auth-method", examples.AUTH_METHOD | named)
    server.values["rule"] = server.call("PUT /v1/acl/binding-rule", examples.BINDING_RULE)["ID"]
    server.call("PUT /v1/config", examples.SUBSETS | named | {"Kind": "service-resolver"})


def aspects_of(server, state):
    """Without empty values: whether a response omits them depends on Consul's version, and tests/conformance checks it."""
    text = json.dumps(state)
    for pattern, placeholder in GENERATED.items():
        text = re.sub(pattern, placeholder, text)
    text = re.sub(rf"\b{server.ports['sidecar_min_port']}\b", "1", text)
    leaves = flatten(json.loads(text), "state")
    return {
        key: leaf
        for key, leaf in leaves.items()
        if leaf not in (None, "", [], {}) and not key.endswith(("CreateIndex", "ModifyIndex", ".Hash"))
    }


def run(server, write, body, write_back=False):
    """(status, aspects of the state). Without a body, the state before a request."""
    store = write.state or states.State()
    store.prepare(server)
    response = None if body is None else server.attempt(write.request, body)
    state = store.read(server)
    if write_back and (body := store.as_body(state)):
        response = server.attempt(write.request, body)
        state = store.read(server)
    store.clear(server, state)
    status = response and response.status
    return status, aspects_of(server, response.json() if not write.state and status == 200 and response.body else state)


def observe_write(server, write):
    server.call(*(["DELETE /v1/config/proxy-defaults/global"] if write.name == "proxy-defaults" else ["PUT /v1/config", HTTP_DEFAULT]))
    before, after = run(server, write, None)[1], {}
    for name, body in write.examples.items():
        status, after[name] = run(server, write, body)
        yield f"example {name}", {"status": status} | after[name]
        status, state = run(server, write, body, write_back=True)
        yield f"example {name} written back", {"status": status} | changes(after[name], state)
    for name, example, body in cases_of(write):
        status, state = run(server, write, body)
        yield name, {"status": status} | changes(after[example] if status == 200 else before, state)


@contextlib.contextmanager
def prepared_server(binary, folder):
    with contextlib.closing(Server(binary)) as server, contextlib.closing(Server(binary, "dc2")) as server.peer:
        server.wait_until_ready()
        server.peer.wait_until_ready()
        create_permanent_objects(server, folder)
        yield server


def observe(binary, folder):
    with prepared_server(binary, folder) as server:
        return {f"{write.name} {name}": seen for write in WRITES for name, seen in observe_write(server, write)}
