"""The RPC listener of a Consul server: TLS, yamux and MessagePack. A function of the test responds to the calls."""

import collections
import contextlib
import dataclasses
import os
import queue
import select
import socket
import ssl
import struct
import threading

import msgpack

RPC, TLS, YAMUX, SNAPSHOT, ENROLLMENT = (bytes([n]) for n in (0, 3, 4, 5, 7))
DATA, WINDOW, PING, GO_AWAY = range(4)
SYN, ACK = 1, 2
HEADER = struct.Struct(">BBHII")  # version, type, flags, stream, length


def pack(*values):
    """Consul has one type for text and bytes."""
    return b"".join(msgpack.packb(each, use_bin_type=False, unicode_errors="surrogateescape") for each in values)


def unpacker(data=b""):
    values = msgpack.Unpacker(unicode_errors="surrogateescape")
    values.feed(data)
    return values


def frame(stream, data):
    return HEADER.pack(0, DATA, 0, stream, len(data)) + data


def read_values(connection, count):
    """The bytes of each value, then those that were read beyond them."""
    data, values, ends = b"", unpacker(), [0]
    while len(ends) <= count:
        if not (chunk := connection.recv(65536)):
            raise ConnectionError("the peer closed the connection")
        data += chunk
        values.feed(chunk)
        while len(ends) <= count and next(values, ...) is not ...:
            ends.append(values.tell())
    return [data[begin:end] for begin, end in zip(ends, [*ends[1:], None], strict=True)]


def read_all(connection):
    return b"".join(iter(lambda: connection.recv(65536), b""))


@dataclasses.dataclass
class Call:
    method: str
    arguments: object
    connection: "Connection"
    sequence: int = 0
    stream: int = 0  # 0: without yamux
    upload: bytes = b""

    def response(self, body, error=""):
        return pack({"ServiceMethod": self.method, "Seq": self.sequence, "Error": error}) + body

    def respond(self, body, error=""):
        data = body if self.method == "Snapshot" else self.response(body, error)
        self.connection.send(frame(self.stream, data) if self.stream else data)


class Connection:
    """Only its own thread uses the socket, as OpenSSL requires. Responses are too small to exhaust a window."""

    def __init__(self, plain, server):
        self.socket, self.server, self.is_open = plain, server, True
        self.outgoing, self.wakeup = queue.SimpleQueue(), open(os.eventfd(0), "rb")
        self.streams = collections.defaultdict(lambda: (unpacker(), []))
        threading.Thread(target=self.serve, daemon=True).start()

    def send(self, data):
        self.outgoing.put(data)
        os.eventfd_write(self.wakeup, 1)

    def close(self):
        self.send(None)

    def serve(self):
        with contextlib.suppress(OSError):
            if (kind := self.socket.recv(1)) in (TLS, ENROLLMENT):
                self.socket = self.server.tls.wrap_socket(self.socket, server_side=True)
                kind = self.socket.recv(1) if kind == TLS else kind
            if kind == YAMUX:
                self.serve_yamux()
            elif kind in (SNAPSHOT, ENROLLMENT):
                self.serve_one_call(kind)
        self.socket.close()
        self.is_open = False

    def serve_one_call(self, kind):
        if kind == SNAPSHOT:
            arguments, upload = read_values(self.socket, 1)
            self.server.accept_call(Call("Snapshot", next(unpacker(arguments)), self, upload=upload + read_all(self.socket)))
        else:
            header, arguments = unpacker(b"".join(read_values(self.socket, 2)))
            self.server.accept_call(Call(header["ServiceMethod"], arguments, self, header.get("Seq", 0)))
        self.socket.sendall(self.outgoing.get() or b"")
        if isinstance(self.socket, ssl.SSLSocket):
            self.socket.unwrap()

    def serve_yamux(self):
        data, events = b"", select.poll()
        for each in (self.socket, self.wakeup):
            events.register(each, select.POLLIN)
        while True:
            is_buffered = isinstance(self.socket, ssl.SSLSocket) and self.socket.pending()
            if not is_buffered and self.wakeup.fileno() in dict(events.poll()):
                for _ in range(os.eventfd_read(self.wakeup)):
                    if (outgoing := self.outgoing.get()) is None:
                        return
                    self.socket.sendall(outgoing)
            elif chunk := self.socket.recv(65536):
                data = self.read_frames(data + chunk)
            else:
                return

    def read_frames(self, data):
        """Returns the incomplete rest."""
        while len(data) >= HEADER.size:
            _, kind, flags, stream, length = HEADER.unpack_from(data)
            end = HEADER.size + (length if kind == DATA else 0)
            if len(data) < end:
                break
            payload, data = data[HEADER.size : end], data[end:]
            if kind == PING:
                self.send(HEADER.pack(0, PING, ACK, 0, length))
            elif payload or flags & SYN:
                self.send(HEADER.pack(0, WINDOW, ACK if flags & SYN else 0, stream, len(payload)))
                reader, values = self.streams[stream]
                reader.feed(payload)
                values.extend(reader)
                if len(values) == 2:
                    self.server.accept_call(Call(values[0]["ServiceMethod"], values[1], self, values[0].get("Seq", 0), stream))
                    values.clear()
        return data


class StandIn:
    """`handle(call)` may respond at once, later or never."""

    def __init__(self, port, certificate, handle):
        self.handle, self.calls, self.connections = handle, [], []
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.options |= ssl.OP_IGNORE_UNEXPECTED_EOF  # a snapshot request ends with a half-close
        self.tls.load_cert_chain(certificate["cert_file"], certificate["key_file"])
        self.listener = socket.create_server(("127.0.0.1", port))
        self.listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                self.connections.append(Connection(self.listener.accept()[0], self))

    def accept_call(self, call):
        self.calls.append(call)
        self.handle(call)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        for each in self.connections:
            each.close()
