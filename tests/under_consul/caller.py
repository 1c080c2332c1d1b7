"""The dialing side of Consul's RPC, for tests that take Consul's place."""

import contextlib
import socket
import ssl

from acl_matrix.tokens import fixed_id
from under_consul.cluster import TIMEOUT
from under_consul.stand_in import ACK, DATA, ENROLLMENT, HEADER, PING, SYN, TLS, WINDOW, YAMUX, frame, pack, read_values, unpacker

ADDRESS = "127.0.1.1"


def client_tags(name):
    """The gossip tags of Consul's client."""
    return {"role": "node", "dc": "dc1", "vsn": "2", "vsn_min": "2", "vsn_max": "3", "build": "1.14.11:c0c5688c", "id": fixed_id(name)}


@contextlib.contextmanager
def dial(server, certificate, source="127.0.0.1", first=TLS):
    """With the certificate {} it uses TLS without one, and with None no TLS. `server.authority` is its CA."""
    with contextlib.ExitStack() as stack:
        address = (server.config["bind_addr"], server.ports["server"])
        connection = stack.enter_context(socket.create_connection(address, TIMEOUT, (source, 0)))
        if certificate is not None:
            context = ssl.create_default_context(cafile=server.authority.file)
            if certificate:
                context.load_cert_chain(certificate["cert_file"], certificate["key_file"])
            connection.sendall(first)
            connection = stack.enter_context(context.wrap_socket(connection, server_hostname="server.dc1.consul"))
        yield connection


def request(method, arguments):
    return pack({"ServiceMethod": method, "Seq": 7}, {"Datacenter": "dc1"} | arguments)


def send_call(connection, method, **arguments):
    connection.sendall(YAMUX + HEADER.pack(0, WINDOW, SYN, 1, 0) + frame(1, request(method, arguments)))


def receive_response(connection):
    """(error, body), or None if the connection ends first."""
    with contextlib.suppress(ConnectionError, ssl.SSLError), connection.makefile("rb", buffering=0) as reader:
        values = unpacker()
        parts = []
        while len(head := read_exactly(reader, HEADER.size)) == HEADER.size:
            _, kind, _, _, length = HEADER.unpack(head)
            if kind == PING:
                connection.sendall(HEADER.pack(0, PING, ACK, 0, length))
            elif kind == DATA:
                values.feed(read_exactly(reader, length))
                parts += values
            if len(parts) == 2:
                assert parts[0]["Seq"] == 7
                return parts[0]["Error"], parts[1]
    return None


def read_exactly(reader, size):
    data = b""
    while len(data) < size and (more := reader.read(size - len(data))):
        data += more
    return data


def call(server, certificate, method, source="127.0.0.1", **arguments):
    """(error, body), or None if the connection is refused."""
    with contextlib.suppress(ConnectionError, ssl.SSLError), dial(server, certificate, source) as connection:
        send_call(connection, method, **arguments)
        return receive_response(connection)
    return None


@contextlib.contextmanager
def connected(server, certificate, method="Status.Ping", **arguments):
    """A connection that stays open, as Consul's do. Wait with the function that it yields, which answers the pings."""
    with dial(server, certificate, ADDRESS) as connection:
        send_call(connection, method, **arguments)
        assert receive_response(connection)[0] == ""
        connection.settimeout(0.1)

        def is_open():
            with contextlib.suppress(TimeoutError):
                assert receive_response(connection) is None
                return False
            return True

        yield is_open


def call_without_certificate(server, method, **arguments):
    """As auto_encrypt and auto_config do it."""
    with dial(server, {}, first=ENROLLMENT) as connection:
        connection.sendall(request(method, arguments))
        header, body = unpacker(b"".join(read_values(connection, 2)))
        return header["Error"], body
