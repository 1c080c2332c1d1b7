"""Clients that keep a copy of a response up to date, each in its own way and on its own thread."""

import http.client
import threading
import time

from support.access import ROOT
from support.events import events
from support.random_writes import plus

NEVER = 3600  # seconds: a follower that is not woken must not catch up by a timeout


def value_of(response):
    assert response.status in (200, 404), f"{response.status} {response.text}"
    return response.json() if response.status == 200 else None


def index_of(response):
    """0 for the 404 of a single ACL object or of internal/ui/node, which has none in Consul either."""
    return int(response.headers.get("x-consul-index", 0) if response.status == 404 else response.headers["x-consul-index"])


class follower(threading.Thread):
    def __init__(self, server, path):
        super().__init__(daemon=True)
        self.server, self.path = server, path
        self.value = self.error = "nothing yet"
        self.start()

    def run(self):
        try:
            self.follow()
        except (AssertionError, OSError, http.client.HTTPException) as error:  # at the latest when the agent ends
            self.error = error

    def shows(self, value):
        return (self.value or None) == (value or None)

    def get(self, parameters):
        return self.server.get(f"/v1/{plus(self.path, parameters)}", headers={"X-Consul-Token": ROOT}, timeout=NEVER)


class blocking_query(follower):
    def follow(self):
        index = 0
        while True:
            response = self.get(f"index={index}&wait=10m")
            self.value, index = value_of(response), index_of(response)
            if not index:
                time.sleep(0.02)  # there is nothing to block on


class changed_services(follower):
    """internal/ui/services?changed"""

    def follow(self):
        index, rows = 0, {}
        while True:
            response = self.get(f"changed&index={index}&wait=10m")
            kept = rows if "x-troupe-changed-since" in response.headers else {}
            rows = kept | {row["Name"]: row for row in response.json()}
            self.value, index = [rows[name] for name in sorted(rows)], index_of(response)


class state_stream(follower):
    def follow(self):
        stream = events(self.server, f"/v1/{plus(self.path, 'stream')}", ROOT, seconds=NEVER)
        while True:
            self.value = stream.next().data


class change_stream(follower):
    def follow(self):
        stream = events(self.server, f"/v1/{plus(self.path, 'stream=changes')}", ROOT, seconds=NEVER)
        while True:
            kind, _, data = stream.next()
            lists_names = self.path.startswith("catalog/services")
            if kind == "snapshot":
                self.value = self.by_name(data)
            elif kind == "put":
                self.value = self.value | (data if lists_names else self.by_name([data]))
            else:
                gone = data["Service"] if lists_names else self.name_of(data)
                self.value = {name: row for name, row in self.value.items() if name != gone}

    @staticmethod
    def name_of(row):
        if isinstance(row, str) or "Key" in row:
            return row if isinstance(row, str) else row["Key"]
        if isinstance(row["Node"], dict):
            return row["Node"]["Node"], row["Service"]["ID"]
        return row["Node"], row.get("CheckID", row.get("ServiceID"))

    def by_name(self, rows):
        return rows if isinstance(rows, dict) else {self.name_of(row): row for row in rows or []}

    def shows(self, value):
        return self.value == self.by_name(value)
