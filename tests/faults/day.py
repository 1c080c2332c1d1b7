"""A day of a datacenter in minutes: what happens to its client agents and servers, and what every agent holds
meanwhile. In an order that comes from a seed."""
import contextlib
import dataclasses
import heapq
import http.client
import itertools
import json
import random
import signal
import time

from support.agent import wait_for

DNS_PORT = 8600
# Longer than it takes to notice a failure here.
NOTICED_S = 15
HOLD_S_MAX = 30


@dataclasses.dataclass
class holding:
    """An instance of a service as it is: of one that is not reached nobody can say whether it is shown."""
    port: int = 0  # 0: there is none
    is_passing: bool = True
    is_reached: bool = True
    since: float = 0.0
    after: str = "the start"  # what changed it

    def is_shown_as(self, seen, now):
        """seen: the port and whether it is passing of every instance that somebody shows."""
        if not self.is_reached:
            return now - self.since < NOTICED_S or not any(passing for _, passing in seen)
        return seen == ([(self.port, self.is_passing)] if self.port else [])


class tenant:
    """A client agent: `web` stands in its configuration, `db` came by the API."""

    def __init__(self, node):
        self.node, self.is_busy = node, False
        self.settings = json.loads((node.home / "agent.json").read_text())
        self.names = itertools.count(1)
        self.held = {"web": holding(port=8000), "db": holding(port=0)}
        self.returns = []  # when each outage ended

    def change(self, service, after, **how):
        self.held[service] = dataclasses.replace(self.held[service], since=time.monotonic(), after=after, **how)

    def change_all(self, after, **how):
        for service in self.held:
            self.change(service, after, **how)

    def ask(self, path, body=None):
        """Its own word, which needs no server."""
        said = self.node.put(path, body, timeout=10)
        assert said.status == 200, (self.node.name, path, said.status, said.text)

    # -- what its owner does

    def configure(self, **how):
        self.settings.update(how)
        port = self.held["web"].port
        self.settings["services"] = [{"name": "web", "port": port, "check": {"ttl": "10h", "status": "passing"}}]
        (self.node.home / "agent.json").write_text(json.dumps(self.settings))

    def register(self, after="register"):
        port = random.randrange(1000, 2000)
        self.ask("/v1/agent/service/register", {"Name": "db", "Port": port, "Check": {"TTL": "10h", "Status": "passing"}})
        # A check that is registered again keeps its status.
        self.change("db", after, port=port, is_passing=self.held["db"].is_passing or not self.held["db"].port)

    def deregister(self):
        self.ask("/v1/agent/service/deregister/db")
        self.change("db", "deregister", port=0)

    def flap(self, service):
        will_pass = not self.held[service].is_passing
        self.ask(f"/v1/agent/check/{'pass' if will_pass else 'fail'}/service:{service}")
        self.change(service, "check", is_passing=will_pass)

    def reload(self):
        # For a moment it is the one or the other.
        self.change("web", "reload", port=self.held["web"].port + 1, is_reached=False)
        self.configure()
        self.ask("/v1/agent/reload")
        self.change("web", "reload", is_reached=True)

    # -- what happens to it

    def lose(self, after):
        self.change_all(after, is_reached=False)

    def find(self, after):
        self.returns.append(time.monotonic())
        self.change_all(after, is_reached=True)

    def may_be_held(self, seconds, now):
        """Whether an exclusion with this hold may still stand. The first outage earns none, the second 2 s, and each further one doubles it."""
        return len(self.returns) > 1 and now < self.returns[-1] + min(seconds, 2 ** (len(self.returns) - 1), HOLD_S_MAX)

    def end(self, after, how):
        self.lose(after)
        self.node.is_running = False
        self.node.process.send_signal(how)
        self.node.process.wait(20)

    def begin(self, after):
        self.node.start()
        wait_for(lambda: self.node.get("/v1/agent/self").status == 200, seconds=20, what="an agent that answers")
        self.find(after)


class day:
    """Things that begin and, after a while, end; each of an agent that nothing else happens to."""

    def __init__(self, datacenter, tenants, seed):
        self.datacenter, self.tenants = datacenter, tenants
        self.random = random.Random(seed)
        self.later = []  # (when, n, what)
        self.numbers = itertools.count()
        self.is_cut = self.is_updating = False
        self.counts = {}

    def live(self, seconds):
        plan = [(self.flap, 8), (self.register_anew, 5), (self.reload, 4), (self.restart, 5), (self.crash, 5), (self.rename, 3),
                (self.wipe, 2), (self.pause, 4), (self.cut, 4), (self.update_servers, 2), (self.pause_leader, 2)]
        things, weights = zip(*plan)
        end = time.monotonic() + seconds
        while time.monotonic() < end or self.later:
            if time.monotonic() < end:
                # Each once, then as it comes.
                thing = things[len(self.counts)] if len(self.counts) < len(things) else self.random.choices(things, weights)[0]
                if thing() is not False:
                    self.counts[thing.__name__] = self.counts.get(thing.__name__, 0) + 1
            pause = time.monotonic() + self.random.uniform(0, 0.6)
            while self.later and self.later[0][0] <= pause:
                when, _, what = heapq.heappop(self.later)
                self.pass_time_until(when)
                what()
            self.pass_time_until(pause)

    @staticmethod
    def pass_time_until(when):
        """The day has its own pace: here nothing is waited for."""
        time.sleep(max(0.0, when - time.monotonic()))

    def after(self, seconds, what):
        heapq.heappush(self.later, (time.monotonic() + seconds, next(self.numbers), what))

    def anyone(self):
        free = [each for each in self.tenants if not each.is_busy]
        return self.random.choice(free) if free else None

    def hold(self, one, seconds, what):
        """Nothing else happens to it until `what` is done."""
        one.is_busy = True

        def finish():
            what()
            one.is_busy = False

        self.after(seconds, finish)

    # -- to client agents

    def flap(self):
        one = self.anyone()
        one.flap("db" if one.held["db"].port and self.random.random() < 0.5 else "web")

    def register_anew(self):
        one = self.anyone()
        if one.held["db"].port and self.random.random() < 0.5:
            one.deregister()
        else:
            one.register()

    def reload(self):
        self.anyone().reload()

    def restart(self):
        one = self.anyone()
        one.end("restart", signal.SIGTERM)
        self.hold(one, self.random.choice([0, 0, 2]), lambda: one.begin("restart"))

    def crash(self):
        one = self.anyone()
        one.end("crash", signal.SIGKILL)
        self.hold(one, self.random.choice([0, 1, NOTICED_S + 3]), lambda: one.begin("crash"))

    def rename(self):
        one = self.anyone()
        one.end("rename", signal.SIGTERM)
        name = one.settings["node_name"]
        one.configure(node_name=name.swapcase() if self.random.random() < 0.5 else f"{one.node.name}-{next(one.names)}")
        self.hold(one, 0, lambda: one.begin("rename"))

    def wipe(self):
        """Its name is free once the others know that the old one is gone."""
        one = self.anyone()
        one.end("wipe", signal.SIGKILL)
        one.node.wipe()

        def begin():
            one.change("db", "wipe", port=0)
            one.change("web", "wipe", is_passing=True)
            one.begin("wipe")

        self.hold(one, NOTICED_S, begin)

    def pause(self):
        one = self.anyone()
        one.lose("pause")
        one.node.pause()

        def go_on():
            one.node.go_on()
            one.find("pause")

        self.hold(one, self.random.uniform(0.5, 10), go_on)

    def cut(self):
        if self.is_cut:
            return False
        self.is_cut = True
        some = [one for one in self.tenants if not one.is_busy][:self.random.randrange(1, 10)]
        for one in some:
            one.is_busy = True
            one.lose("cut")
        self.datacenter.switch.part(*(one.node.name for one in some))

        def heal():
            self.datacenter.switch.heal()
            for one in some:
                one.find("cut")
                one.is_busy = False
            self.is_cut = False

        self.after(self.random.uniform(1, 12), heal)
        return True

    # -- to servers

    def update_servers(self):
        """One after the other, as one does: each when the one before is there again."""
        if self.is_updating:
            return False
        self.is_updating = True
        for server in self.datacenter.servers:
            server.is_running = False
            server.process.send_signal(self.random.choice([signal.SIGTERM, signal.SIGKILL]))
            server.process.wait(20)
            server.start()
            wait_for(lambda at=server: self.follows(at), seconds=30, what=f"{server.name} in step")
            # It has yet to notice who is not there.
            for one in self.tenants:
                if not one.held["web"].is_reached:
                    one.lose(one.held["web"].after)
        self.is_updating = False
        return True

    def follows(self, server):
        with contextlib.suppress(OSError, http.client.HTTPException, KeyError):
            peers = server.get("/v1/status/peers", timeout=1).json()
            return len(peers) == len(self.datacenter.servers) and server.get("/v1/kv/?keys&consistent", timeout=1).status in (200, 404)
        return False

    def pause_leader(self):
        if self.is_updating:
            return False
        leader = self.datacenter.leader()
        self.is_updating = True
        leader.pause()

        def go_on():
            leader.go_on()
            self.is_updating = False

        self.after(self.random.uniform(0.5, 5), go_on)
        return True
