"""The peering protocol's frames, written by hand; and a TCP forwarder that a test can cut."""

import base64
import contextlib
import json
import socket
import ssl
import struct
import threading

from support.ports import free_port
from support.sanitizers import TIMEOUT_FACTOR

HELLO, WELCOME, GOODBYE, IDENTITY, PING, PONG, SYNC = range(1, 8)
REDEEM, CONNECT = 1, 2


def token_fields(token):
    return json.loads(base64.b64decode(token))


def changed_token(token, **fields):
    return base64.b64encode(json.dumps(token_fields(token) | fields).encode()).decode()


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    value = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(value)) + value


def identity(peering_id, trust_domain, *roots, datacenter="far"):
    names = field(1, peering_id) + field(2, datacenter) + field(3, trust_domain) + field(5, f"server.{datacenter}.peering.{trust_domain}")
    return names + b"".join(field(4, each) for each in roots)


def hello(purpose, peering_id, stream_secret, token_secret="", own=b"", protocol=1):
    secrets = field(4, stream_secret) + field(5, token_secret)
    return field(HELLO, field(1, protocol) + field(2, purpose) + field(3, peering_id) + secrets + field(6, own))


class PeerClient(contextlib.AbstractContextManager):
    """A TLS connection to the first server in a token."""

    def __init__(self, token):
        fields = token_fields(token)
        host, port = fields["ServerAddresses"][0].rsplit(":", 1)
        context = ssl.create_default_context(cadata="".join(fields["CA"]))
        plain = socket.create_connection((host, int(port)), timeout=30 * TIMEOUT_FACTOR)
        self.socket = context.wrap_socket(plain, server_hostname=fields["ServerName"])
        self.reader = self.socket.makefile("rb")

    def __exit__(self, *_):
        self.reader.close()
        self.socket.close()

    def send(self, frame):
        self.socket.sendall(struct.pack(">I", len(frame)) + frame)
        return self

    def receive(self):
        """The next frame's kind and bytes; None once the connection has ended."""
        try:
            header = self.reader.read(4)
        except ConnectionError:
            return None
        if not header:
            return None
        frame = self.reader.read(struct.unpack(">I", header)[0])
        return frame[0] >> 3, frame

    def last_words(self):
        """The goodbye frame before the end; empty if there was none."""
        return b"".join(frame for kind, frame in iter(self.receive, None) if kind == GOODBYE)


class Forwarder(contextlib.AbstractContextManager):
    """Forwards TCP to `target`, a host and a port that the test may change. While that is None, it closes new connections."""

    def __init__(self, target, listener=None):
        self.target = target
        self.listener = listener or socket.create_server(("127.0.0.1", free_port()))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.sockets, self.muted = [], set()
        threading.Thread(target=self.accept, daemon=True).start()

    def __exit__(self, *_):
        self.sockets.append(self.listener)
        self.cut()
        for each in self.sockets:
            each.close()

    def cut(self, silently=False):
        self.target = None
        self.muted.update(self.sockets)
        for each in [] if silently else self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                try:
                    far = socket.create_connection(self.target)
                except (OSError, TypeError):
                    near.close()
                    continue
                self.sockets += [near, far]
                for pair in ((near, far), (far, near)):
                    threading.Thread(target=self.copy, args=pair, daemon=True).start()

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and sink not in self.muted:
                sink.sendall(data)
        with contextlib.suppress(OSError):
            if sink not in self.muted:
                sink.shutdown(socket.SHUT_WR)
