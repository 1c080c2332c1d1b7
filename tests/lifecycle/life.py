"""One run of a life on one program: the events that it can have, and the measurement after each."""

import contextlib
import http.client
import itertools
import time

from faults import namespaces
from lifecycle.exclusions import Outages
from lifecycle.hosts import Host
from lifecycle.traffic import NO_RESPONSE, Traffic
from lifecycle.verdict import Outcome
from support.agent import wait_for
from support.process_owner import end_processes

SETUP_SECONDS = 60


class Ended(Exception):
    """The cluster does not serve, so later events would mean nothing."""


class Life:
    def __init__(self, program, home, rules, switch=None):
        self.program, self.home, self.rules = program, home, rules
        self.switch, self.traffic, self.outcome = switch or namespaces.switch(), Traffic(), Outcome()
        self.addresses = (f"10.88.0.{number}" for number in itertools.count(1))
        self.hosts, self.isolated = [], ()
        self.event_time = time.monotonic()
        self.outages = Outages()

    def run(self, events):
        try:
            with contextlib.suppress(Ended):
                events(self)
            self.outcome.faults += self.outages.false_verdicts(self.hosts)
        finally:
            end_processes(*(host.process for host in self.hosts))
            for host in self.running():
                self.traffic.stop(host)
                host.close()
            self.switch.close()
        self.outcome.faults += sorted(self.traffic.breaches)
        return self.outcome

    def add(self, name, *flags, **settings):
        self.hosts.append(Host(self.program, self.switch, self.home / name, next(self.addresses), flags, settings))
        return self.hosts[-1]

    def running(self):
        return [host for host in self.hosts if host.process]

    def live(self):
        return [host for host in self.running() if host not in self.isolated]

    def leader(self):
        def find():
            response = self.live()[0].get("/v1/status/leader")
            return next((host for host in self.live() if f'"{host.address}:' in response.text), None)

        return self.expect(find, "a leader")

    def expect(self, condition, what):
        """A wait that is not measured."""
        return wait_for(condition, SETUP_SECONDS, 0.25, what)

    def put(self, host, path, body=None, method="PUT"):
        """An operator's request. It is repeated, since a loaded machine can cause an election at any time."""
        self.expect(lambda: host.request(method, path, body, timeout=SETUP_SECONDS).status == 200, f"{method} {path} at {host.name}")

    # Events

    def boot(self, *hosts):
        for host in hosts:
            self.event_time = time.monotonic()
            host.boot()
            self.traffic.start(host)

    def power_off(self, *hosts):
        self.outages.begin(*hosts)
        for host in hosts:
            host.cut_power()
        for host in hosts:
            self.traffic.stop(host)
            host.close()
        self.event_time = time.monotonic()

    def shut_down(self, host):
        host.terminate()
        self.power_off(host)

    def isolate(self, *hosts):
        """Cuts them off from the other hosts. They keep running, and their traffic is still judged."""
        self.outages.begin(*hosts)
        self.switch.part(*(host.name for host in hosts))
        self.isolated, self.event_time = hosts, time.monotonic()

    def reconnect(self):
        self.switch.heal()
        self.isolated, self.event_time = (), time.monotonic()

    def destroy_writes(self, since=0):
        """Declares that the events have destroyed every copy of the writes from then until now."""
        self.traffic.destroyed.append((since, time.monotonic()))

    # Measurement

    def serves(self, event):
        """Waits until the cluster serves after that event, and records how long it took."""
        step = f"{len(self.outcome.seconds) + 1}. {event}"
        obstacle = self.wait(self.live(), self.event_time + self.rules.limit(step) - time.monotonic())
        self.outcome.seconds[step] = None if obstacle else round(time.monotonic() - self.event_time, 1)
        self.outcome.obstacle = obstacle
        print(f"{step}: {'does not serve' if obstacle else f'{self.outcome.seconds[step]} s'}")
        if obstacle and (held := self.rules.holding_back(step)):
            if other := self.wait([host for host in self.live() if host.name not in held], SETUP_SECONDS):
                self.outcome.faults.append(f"{step}: beyond the exception, {other}")
        self.check_writes(step, must_read=not obstacle)
        if obstacle:
            raise Ended
        self.outages.end(*self.live())

    def wait(self, hosts, seconds):
        """Empty once these hosts serve; otherwise the last reason why they do not."""
        obstacle = ""

        def is_over():
            nonlocal obstacle
            previous = obstacle
            exited = next((host for host in self.running() if host.has_exited()), None)
            if exited:
                obstacle = f"{exited.name} exited with status {exited.process.wait()}: {exited.log.read_text().splitlines()[-1:]}"
            else:
                obstacle = next(self.obstacles(hosts), "")
            if obstacle not in ("", previous):
                print(f"  after {time.monotonic() - self.event_time:.1f} s: {obstacle}")
            return exited or not obstacle

        try:
            wait_for(is_over, seconds, 0.25)
        except AssertionError:
            assert obstacle
        return obstacle

    def obstacles(self, hosts):
        """Why these hosts do not serve as one cluster. It is lazy, so a poll ends at the first reason."""
        servers = {f"{host.address}:8300" for host in hosts if host.is_server}
        names = {host.address: host.name for host in self.hosts}
        leaders = {}
        try:
            for host in hosts:
                leaders[host.name] = read(host, "/v1/status/leader")
                if leaders[host.name] not in servers:
                    yield f"{host.name} has no live leader"
            if len(set(leaders.values())) > 1:
                yield f"there are several leaders: {leaders}"
            for host in hosts:
                if self.traffic.last_write.get(host, 0) < self.event_time:
                    yield f"{host.name} has acknowledged no write"
            voters = {each["Address"] for each in read(host, "/v1/operator/raft/configuration")["Servers"] if each["Voter"]}
            for address in sorted(servers - voters):
                yield f"{names[address.removesuffix(':8300')]} is not a voter"
            for host in hosts:
                resolved = host.resolve()
                for address in sorted({each.address for each in hosts} - resolved):
                    yield f"DNS at {host.name} lacks {names[address]}"
                for address in sorted(resolved - {each.address for each in self.live()}):
                    yield f"DNS at {host.name} still has {names.get(address, address)}"
            for host in hosts:
                read(host, "/v1/kv/?keys&separator=/")
        except NO_RESPONSE as error:
            yield f"a request to {host.name} fails: {error}"

    def check_writes(self, step, must_read):
        lost = {}
        for host in self.live():
            try:
                (missing,) = wait_for(lambda host=host: [self.traffic.missing_keys(host)], SETUP_SECONDS if must_read else 0, 0.25)
            except AssertionError:
                assert not must_read, f"{step}: {host.name} cannot list the keys"
                continue
            if missing:
                lost[host.name] = missing
        if lost:
            counts = ", ".join(f"{len(keys)} at {name}" for name, keys in lost.items())
            self.outcome.faults.append(f"{step}: acknowledged writes are missing: {counts}")
            for key in set().union(*lost.values()):
                del self.traffic.acknowledged[key]


def read(host, path):
    response = host.get(path)
    if response.status != 200:
        raise http.client.HTTPException(f"GET {path}: status {response.status}: {response.text[:200].strip()}")
    return response.json()
