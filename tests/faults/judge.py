"""Who watches a datacenter from outside: whether what it shows is what is, and whether who waits is answered."""
import http.client
import json
import re
import socket
import struct
import threading
import time

from faults.day import DNS_PORT

SERVICES = ("web", "db")


def resolve(node, service):
    """The addresses that its DNS gives out."""
    name = b"".join(bytes([len(label)]) + label.encode() for label in (service, "service", "consul")) + b"\0"
    packet = struct.pack("!6H", 7, 0x0100, 1, 0, 0, 0) + name + struct.pack("!HH", 1, 1)
    with node.network.entered():
        asking = socket.create_connection(("127.0.0.1", DNS_PORT), 5)
    with asking, asking.makefile("rb") as answers:
        asking.sendall(struct.pack("!H", len(packet)) + packet)
        got = answers.read(struct.unpack("!H", answers.read(2))[0])
    (count,) = struct.unpack_from("!H", got, 6)
    at, found = len(packet), []
    for _ in range(count):
        assert got[at] & 0xc0 == 0xc0, "the name of a record is written in another way"
        length = struct.unpack_from("!H", got, at + 10)[0]
        found.append(".".join(map(str, got[at + 12:at + 12 + length])))
        at += 12 + length
    return found


def stated_hold(failing):
    """The seconds for which a node must respond to return, if only that keeps its instance out; else 0."""
    if [check["Type"] for check in failing] != ["exclusion"]:
        return 0
    found = re.search(r"must respond for (\d+)s", failing[0]["Output"])
    return int(found[1]) if found else 0


class judge(threading.Thread):
    """Compares what one agent shows of all the others with what they hold, again and again."""

    def __init__(self, observer, tenants):
        super().__init__(daemon=True)
        self.observer, self.tenants = observer, tenants
        self.ended = threading.Event()
        self.open_since = time.monotonic()  # there are servers that answer, and a leader
        self.wrong_since = {}  # (tenant, service, how it was asked): when
        self.longest = {}  # (what happened, how it was asked): (seconds, what was wrong)
        self.failing = {}  # (address, service): the checks that did not pass in the last response
        self.holds = set()  # the lengths of those that explained a result
        self.looks = 0
        self.failure = None

    def run(self):
        try:
            while not self.ended.wait(0.05):
                self.look()
        except Exception as error:  # a thread's own would be lost
            self.failure = error

    def shown(self):
        """For each service and way to ask: the instances by address."""
        all_shown, self.failing = {}, {}
        for service in SERVICES:
            rows = all_shown[service, "health"] = {}
            said = self.observer.get(f"/v1/health/service/{service}", timeout=1)
            if said.status != 200:
                raise OSError(said.text)
            for row in said.json():
                failing = [check for check in row["Checks"] if check["Status"] != "passing"]
                self.failing.setdefault((row["Node"]["Address"], service), []).extend(failing)
                rows.setdefault(row["Node"]["Address"], []).append((row["Service"]["Port"], not failing))
            rows = all_shown[service, "catalog"] = {}
            for row in self.observer.get(f"/v1/catalog/service/{service}", timeout=1).json():
                rows.setdefault(row["Address"], []).append((row["ServicePort"], None))
            rows = all_shown[service, "dns"] = {}
            for address in resolve(self.observer, service):
                rows.setdefault(address, []).append(address)
        return all_shown

    def look(self):
        held = {one: dict(one.held) for one in self.tenants}
        asked = time.monotonic()
        try:
            all_shown = self.shown()
        except (OSError, http.client.HTTPException):
            self.open_since = time.monotonic()
            return
        if time.monotonic() - asked > 1:
            self.open_since = time.monotonic()
        self.looks += 1
        for (service, how), rows in all_shown.items():
            for one, services in held.items():
                self.compare(one, services[service], service, how, rows.get(one.node.address, []), asked)

    def compare(self, one, is_held, service, how, seen, now):
        if how == "catalog":  # it does not say how they are
            seen = [(port, is_held.is_passing and is_held.is_reached) for port, _ in seen]
        if how == "dns":  # it gives out those that are well, without their ports
            seen = [(is_held.port, True) for _ in seen]
            if not is_held.is_passing and is_held.is_reached and not seen:
                seen = [(is_held.port, False)] if is_held.port else []
        key = (one, service, how)
        if is_held.is_shown_as(seen, now) or one.held[service] is not is_held:
            self.wrong_since.pop(key, None)
            return
        failing = self.failing.get((one.node.address, service), [])
        hold = stated_hold(failing)
        if one.may_be_held(hold, now) and is_held.is_passing and seen == ([] if how == "dns" else [(is_held.port, False)]):
            self.holds.add(hold)
            self.wrong_since.pop(key, None)
            return
        began = max(self.wrong_since.setdefault(key, now), self.open_since, is_held.since)
        so_long = time.monotonic() - began
        row = (is_held.after, how)
        if so_long > self.longest.get(row, (0, ""))[0]:
            causes = {check["CheckID"]: check["Output"] for check in failing}
            self.longest[row] = (so_long, f"{one.node.name} {service}: {is_held}, shown as {seen} with {causes}")

    def stop(self):
        self.ended.set()
        self.join(20)
        assert self.failure is None, repr(self.failure)

    def table(self):
        after = sorted({what for what, _ in self.longest})
        ways = ("catalog", "health", "dns")
        lines = [f"{'wrong for at most':18}" + "".join(f"{how:>8}" for how in ways) + "  seconds"]
        for what in after:
            lines.append(f"{what:18}" + "".join(f"{self.longest.get((what, how), (0, ''))[0]:8.2f}" for how in ways))
        return "\n".join(lines)


class waiter(threading.Thread):
    """Asks for a service as it changes, for ever."""

    def __init__(self, node, service):
        super().__init__(daemon=True)
        self.node, self.path = node, f"/v1/health/service/{service}?wait=20s&index="
        self.ended = threading.Event()
        self.answers, self.errors = 0, []

    def run(self):
        connection = self.node.connection(40)
        index = "0"
        while not self.ended.is_set():
            try:
                connection.request("GET", self.path + index)
                said = connection.getresponse()
                text = said.read()
            except (OSError, http.client.HTTPException) as error:
                self.errors.append(repr(error))
                connection.close()
                continue
            self.answers += 1
            if said.status != 200:
                self.errors.append(f"{said.status} {text.decode()}")
            else:
                json.loads(text)
                index = said.headers["X-Consul-Index"]
