"""Config entries and services at an agent with ACLs, and blocking queries that watch them."""

from concurrent.futures import ThreadPoolExecutor

from support.access import DENY, ROOT, ask
from support.agent import agent, wait_for
from support.ports import ports_of_its_own


def server_with_acls():
    """With DNS, which may read everything."""
    ports = ports_of_its_own()
    acl = {**DENY["acl"], "tokens": {"initial_management": ROOT, "dns": ROOT}}
    started = agent(config={"acl": acl, "ports": ports}, port=ports["http"])
    wait_for(lambda: '"n1"' in ask(started, "GET", "/v1/catalog/nodes", ROOT).text, what="the node in the catalog")
    return started


def call(server, method, path, body=None, token=ROOT):
    response = ask(server, method, f"/v1/{path}", token, body)
    assert response.status == 200, response.text
    return response


def read(server, path, token=ROOT):
    return call(server, "GET", path, token=token).json()


def write_entry(server, kind, name, token=ROOT, **fields):
    call(server, "PUT", "config", {"Kind": kind, "Name": name, **fields}, token)


def after(server, path, change, token=ROOT):
    """The response to a blocking query that began before change(). Its index has grown."""
    index = int(call(server, "GET", path, token=token).headers["x-consul-index"])
    blocking = f"{path}{'&' if '?' in path else '?'}index={index}"
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(call, server, "GET", f"{blocking}&wait=60s", token=token)  # the request times out sooner
        call(server, "GET", f"{blocking}&wait=50ms", token=token)
        assert not waiting.done()
        change()
        response = waiting.result()
    assert int(response.headers["x-consul-index"]) > index
    return response.json()
