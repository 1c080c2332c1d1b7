"""One request over a connection that is kept, and whether what comes back is a whole and sound answer."""
import gzip
import http.client
import json
import socket

# What Consul answers 5xx to is told in its own words. These are of requests that went astray inside.
ASTRAY = [b"internal request failed", b"timed out", b"deadline", b"failed to decode the", b"No cluster leader", b"not ready"]

http.client._MAXLINE = 1 << 20  # a redirect repeats the path that was asked for


class gave_no_answer(Exception):
    """It waits, as it was asked to."""


def no_constant(name):
    raise ValueError(f"{name} is no JSON")


def sound_json(body):
    text = body.decode()
    found = json.loads(text, parse_constant=no_constant)
    if "\\ud" in text.lower():
        json.dumps(found, ensure_ascii=False).encode()  # half a letter cannot be written
    return found


class answer:
    def __init__(self, response):
        self.status = response.status
        self.headers = {name.lower(): value for name, value in response.getheaders()}
        self.body = response.read()
        if self.headers.get("content-encoding") == "gzip":
            self.body = gzip.decompress(self.body)

    def json(self):
        return json.loads(self.body)

    def check(self):
        kind = self.headers.get("content-type", "")
        if kind.startswith("application/json") and self.body:
            sound_json(self.body)
        if self.status >= 400:
            self.body.decode()
        assert self.status < 500 or not any(words in self.body for words in ASTRAY), (self.status, self.body[:300])


class exchange:
    def __init__(self, port):
        self.port = port
        self.socket = None

    def close(self):
        if self.socket:
            self.socket.close()
        self.socket = None

    def ask(self, given, method, seconds=15, streams=False):
        """The answer to the bytes of a request. gave_no_answer if there is none in time."""
        is_kept = self.socket is not None
        if not is_kept:
            self.socket = socket.create_connection(("127.0.0.1", self.port))
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.settimeout(seconds)
        response = http.client.HTTPResponse(self.socket, method=method)
        try:
            try:
                self.socket.sendall(given)
            except (BrokenPipeError, ConnectionResetError):
                pass  # it had read enough to answer
            response.begin()
            if streams:
                self.close()
                return None
            return self.whole(response)
        except TimeoutError:
            self.close()
            raise gave_no_answer from None
        except OSError:
            self.close()
            raise
        finally:
            response.close()

    def whole(self, response):
        got = answer(response)
        if response.will_close:
            self.close()
        return got
