"""An HTTP/2 client that sends whatever frames a test wants, and acknowledges nothing by itself."""

import collections
import ctypes
import socket
import struct

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS = 1, 4
REFUSED_STREAM, CANCEL, ENHANCE_YOUR_CALM = 7, 8, 11
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

Frame = collections.namedtuple("Frame", "kind flags stream payload")
nghttp2 = ctypes.CDLL("libnghttp2.so.14")


class HeaderField(ctypes.Structure):
    _fields_ = [
        ("name", ctypes.c_void_p),
        ("value", ctypes.c_void_p),
        ("name_size", ctypes.c_size_t),
        ("value_size", ctypes.c_size_t),
        ("flags", ctypes.c_uint8),
    ]


def decode_headers(block):
    """The agent's HPACK encoder uses no dynamic table, so each block stands alone."""
    inflater, field, flags, found = ctypes.c_void_p(), HeaderField(), ctypes.c_int(), {}
    nghttp2.nghttp2_hd_inflate_new(ctypes.byref(inflater))
    while block:
        used = nghttp2.nghttp2_hd_inflate_hd2(inflater, ctypes.byref(field), ctypes.byref(flags), block, ctypes.c_size_t(len(block)), 1)
        assert used > 0
        block = block[used:]
        if flags.value & 2:
            found[ctypes.string_at(field.name, field.name_size).decode()] = ctypes.string_at(field.value, field.value_size).decode()
    nghttp2.nghttp2_hd_inflate_del(inflater)
    return found


def encode_text(text):
    data, size = text.encode(), len(text.encode())
    if size < 127:
        return bytes([size]) + data
    prefix, size = [127], size - 127
    while size >= 128:
        prefix.append(size % 128 + 128)
        size //= 128
    return bytes([*prefix, size]) + data


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3) + struct.pack(">BBI", kind, flags, stream) + payload


def message(body=b"", flag=0):
    return struct.pack(">BI", flag, len(body)) + body


def request_headers(stream, path, more=None, flags=END_HEADERS):
    fields = {":method": "POST", ":scheme": "http", ":authority": "agent", ":path": path, "content-type": "application/grpc"}
    block = b"".join(b"\0" + encode_text(name) + encode_text(value) for name, value in {**fields, **(more or {})}.items())
    parts = [block[at : at + 16384] for at in range(0, len(block), 16384)]
    return b"".join(
        frame(CONTINUATION if n else HEADERS, flags if n == len(parts) - 1 else 0, stream, part) for n, part in enumerate(parts)
    )


def request(stream, path, more=None, data=b"\0\0\0\0\0"):
    return request_headers(stream, path, more) + frame(DATA, END_STREAM, stream, data)


class Http2Client:
    def __init__(self, port, settings=b"", tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.send(PREFACE + frame(SETTINGS, 0, 0, settings))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def receive(self, size):
        data = b""
        while len(data) < size:
            if not (part := self.socket.recv(size - len(data))):
                raise EOFError
            data += part
        return data

    def frames(self):
        """Until the connection is closed."""
        try:
            while True:
                head = self.receive(9)
                yield Frame(*struct.unpack(">BBI", head[3:]), self.receive(int.from_bytes(head[:3])))
        except (EOFError, ConnectionResetError):
            return

    def next(self, kind):
        return next(each for each in self.frames() if each.kind == kind)

    def trailers(self):
        return decode_headers(next(each for each in self.frames() if each.kind == HEADERS and each.flags & END_STREAM).payload)

    def goaway_code(self):
        return int.from_bytes(self.next(GOAWAY).payload[4:8])
