"""A long list is one client's own affair: whoever asks for little beside it is answered meanwhile."""
import base64
import gzip
import http.client
import threading

from support.sanitizers import LONG_DEADLINE, TIMEOUT_FACTOR

KEYS = 100_000
KEYS_A_WRITE = 64
CLIENTS = 8  # spread over the agent's threads


def fill(server):
    value = base64.b64encode(b"x" * 100).decode()
    connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=30)
    for first in range(0, KEYS, KEYS_A_WRITE):
        operations = ",".join(
            f'{{"KV":{{"Verb":"set","Key":"many/{n:07}","Value":"{value}"}}}}'
            for n in range(first, min(first + KEYS_A_WRITE, KEYS)))
        connection.request("PUT", "/v1/txn", body=f"[{operations}]")
        response = connection.getresponse()
        assert response.status == 200, response.read()
        response.read()
    connection.close()


class small_reader(threading.Thread):
    """Asks for one key again and again, until told to stop."""

    def __init__(self, server, over):
        super().__init__(daemon=True)
        self.connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=60)
        self.connection.connect()
        self.over, self.answers = over, 0

    def run(self):
        while not self.over.is_set():
            self.connection.request("GET", "/v1/kv/small")
            assert self.connection.getresponse().read()
            self.answers += 1
        self.connection.close()


def test_small_reads_go_on_while_a_long_list_is_made(agents):
    server = agents(config=LONG_DEADLINE)
    server.put("/v1/kv/small", "1")
    fill(server)
    over = threading.Event()
    readers = [small_reader(server, over) for _ in range(CLIENTS)]
    large = http.client.HTTPConnection("127.0.0.1", server.port, timeout=60 * TIMEOUT_FACTOR)
    large.request("GET", "/v1/kv/many/?recurse", headers={"Accept-Encoding": "gzip"})
    for each in readers:
        each.start()
    response = large.getresponse()  # its head comes once all of the list is made
    meanwhile = [each.answers for each in readers]
    over.set()
    assert gzip.decompress(response.read()).count(b'"Key"') == KEYS
    large.close()
    assert min(meanwhile) > 1, f"answers to the others meanwhile: {meanwhile}"
    for each in readers:
        each.join()
