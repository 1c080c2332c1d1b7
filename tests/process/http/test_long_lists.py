"""Long lists are sent in segments, which must arrive whole over every transport."""

import base64
import contextlib
import gzip
import http.client
import json
import random
import socket
import ssl

import pytest

from support.agent import agent
from support.certificates import authority
from support.http2_client import ApiClient
from support.ports import free_port, ports_of_its_own

LIST = "/v1/kv/long/?recurse"
KEYS = 500
VALUE_BYTES = 8_000  # together more than a socket's buffers hold


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    ca = authority(tmp_path_factory.mktemp("pki"))
    ports = ports_of_its_own() | {"https": free_port()}
    config = {"ports": ports, "tls": {"https": ca.sign()}}
    with contextlib.closing(agent(port=ports["http"], config=config)) as started:
        started.ca_file, started.values, started.random = ca.file, {}, random.Random(1)
        for number in range(KEYS):
            write(started, number)
        yield started


def write(node, number):
    key = f"long/{number:03}"
    node.values[key] = node.random.randbytes(100) * (VALUE_BYTES // 100)
    assert node.put("/v1/kv/" + key, node.values[key]).text == "true"


def values_in(body):
    return {row["Key"]: base64.b64decode(row["Value"]) for row in json.loads(body)}


@contextlib.contextmanager
def reader(node, transport):
    if transport == "h2":
        with ApiClient(node.ports["https"], node.ca_file) as client:
            yield lambda headers: client.call("GET", LIST, headers=headers).body
        return
    if transport == "http":
        client = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)
    else:
        context = ssl.create_default_context(cafile=node.ca_file)
        context.check_hostname = False
        client = http.client.HTTPSConnection("127.0.0.1", node.ports["https"], timeout=30, context=context)

    def read(headers):
        client.request("GET", LIST, headers=headers)
        return client.getresponse().read()

    with contextlib.closing(client):
        yield read


@pytest.mark.parametrize("transport", ["http", "https", "h2"])
def test_each_version_arrives_whole(node, transport):
    with reader(node, transport) as read:
        for number in (0, KEYS // 2, KEYS - 1):
            write(node, number)
            body = read({})
            assert values_in(body) == node.values
            assert gzip.decompress(read({"Accept-Encoding": "gzip"})) == body


def test_a_stalled_client_gets_its_version_while_others_disconnect(node):
    def stalled():
        client = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)
        client.connect()
        client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        client.request("GET", LIST + "&index=1", headers={"Connection": "close"})
        return client.getresponse()

    stalled().close()
    before = dict(node.values)
    with stalled() as response:
        write(node, KEYS - 1)
        stalled().close()
        assert values_in(node.get(LIST).body) == node.values
        assert values_in(response.read()) == before
