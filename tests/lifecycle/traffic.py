"""An application on every host: it writes new keys in sequence, and tries what it must not be allowed to do."""

import contextlib
import http.client
import itertools
import threading
import time

PREFIX = "traffic/"
PAUSE_SECONDS = 0.5
# Longer than either program holds a write, so that a stalled one counts in full.
WRITE_SECONDS = 120
NO_RESPONSE = (OSError, http.client.HTTPException)


class Traffic:
    def __init__(self):
        self.numbers = itertools.count()
        self.writers = {}  # by host: (thread, its stop event)
        self.acknowledged = {}  # by key: when the write began and ended
        self.last_write = {}  # by host: when its last acknowledged write began
        self.destroyed = []  # periods whose writes the life itself has destroyed
        self.forbidden = {}  # by description: a function of a host that is true if the access succeeds there
        self.breaches = set()

    def start(self, host):
        stop = threading.Event()
        self.writers[host] = threading.Thread(target=self.run, args=(host, stop), daemon=True), stop
        self.writers[host][0].start()

    def stop(self, host):
        """Once its agent has exited, which ends a request in flight."""
        if host in self.writers:
            thread, stop = self.writers.pop(host)
            stop.set()
            thread.join()

    def run(self, host, stop):
        while not stop.wait(PAUSE_SECONDS):
            key, began = f"{PREFIX}{next(self.numbers)}", time.monotonic()
            with contextlib.suppress(*NO_RESPONSE):
                response = host.request("PUT", f"/v1/kv/{key}", host.name, timeout=WRITE_SECONDS)
                if response.status == 200 and response.json() is True:
                    self.acknowledged[key] = began, time.monotonic()
            # Between the write and its report, so that no step ends before these were tried at the healed cluster.
            for description, succeeds in self.forbidden.copy().items():
                with contextlib.suppress(*NO_RESPONSE):
                    if succeeds(host):
                        self.breaches.add(f"{description} at {host.name}")
            if key in self.acknowledged:
                self.last_write[host] = began

    def expected_keys(self):
        writes = self.acknowledged.copy().items()
        return {key for key, (began, ended) in writes if not any(ended >= since and began <= until for since, until in self.destroyed)}

    def missing_keys(self, host, mode="consistent"):
        expected = self.expected_keys()
        response = host.get(f"/v1/kv/{PREFIX}?keys&{mode}")
        if response.status not in (200, 404):
            raise http.client.HTTPException(f"status {response.status}: {response.text[:200]}")
        return expected - set(response.json() if response.status == 200 else [])
