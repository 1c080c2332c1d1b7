"""A client of ?stream: Server-Sent Events as they come."""

import http.client
import json
from typing import NamedTuple


class event(NamedTuple):
    kind: str  # "message" where the server names none
    id: int
    data: object


class events:
    def __init__(self, agent, path, token=None, after=None, seconds=20):
        self.connection = http.client.HTTPConnection("127.0.0.1", agent.port, timeout=seconds)
        headers = {"X-Consul-Token": token, "Last-Event-ID": after}
        self.connection.request("GET", path, headers={name: str(value) for name, value in headers.items() if value})
        self.answer = self.connection.getresponse()
        self.seen = after  # what a client sends to go on
        self.was_behind = False  # it was told that versions of rows may be missing

    def line(self):
        line = self.answer.readline().decode()
        assert line, "the stream has ended"
        self.was_behind |= line.startswith(": behind")
        return line.rstrip("\n")

    def next(self):
        """The next one with data, whatever ids and comments come before."""
        found = {"event": "message"}
        while True:
            line = self.line()
            if line:
                name, _, value = line.partition(": ")
                found[name] = value
                continue
            self.seen = found.get("id", self.seen)
            if "data" in found:
                return event(found["event"], int(self.seen or 0), json.loads(found["data"]))
            found = {"event": "message"}

    def close(self):
        """As a client that is gone: the server hears of it."""
        self.answer.close()
        self.connection.close()
