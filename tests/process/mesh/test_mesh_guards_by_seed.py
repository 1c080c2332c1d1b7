"""Guards, locality and proxy heartbeats together, under restarts, partitions, deleted tokens and configuration changes.

1. A guard that is configured before and after a change runs for every request.
2. A proxy whose connection to the agent is dead reconnects, and hears of a deny.
3. Neither a dead zone nor a dead instance of the authorization service fails a request.
"""

import collections
import contextlib
import threading
from random import Random

import pytest

from process.xds.test_envoy_dead_instances import statuses
from process.xds.test_envoy_extensions import Authorizer, authz, extend, lua, mark, owner, target
from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.envoy_mesh import call, xds_agent
from support.mesh_traffic import Mesh, api, entry, intentions, refused, served_by
from support.seeded_faults import SEEDS, cut_off, losing_connections_to, on_host, own_network, run_in_any_order  # noqa: F401
from support.xds_client import in_sync, streams_of

pytestmark = [pytest.mark.safety, pytest.mark.long]

SETTINGS = {"locality": {"region": "eu", "zone": "a"}, "gossip_lan": {"suspicion_mult": 300}, "retry_interval": "1s"}
SCRIPT = lua('if not r:headers():get("authorization") then r:respond({[":status"] = "401"}, "no") end', required=True)
CHECK = authz({"HttpService": target("authz", AuthorizationRequest={"AllowedHeaders": [{"Exact": "x-key"}]})})
CREDENTIALS = {"authorization": "any", "x-key": "right"}


class World:
    def __init__(self, inside, agents, envoys, random):
        self.inside, self.envoys, self.random, self.seen = inside, envoys, random, collections.Counter()
        envoys.drain_seconds = 600
        self.server = server = xds_agent(agents, config=DENY | SETTINGS)
        # With the second, the agent cannot read the central configuration either.
        identity = made(server, "token", NodeIdentities=[{"NodeName": "c", "Datacenter": "dc1"}])
        token = random.choice([identity, token_for(server, 'node "c" { policy = "write" }')])["SecretID"]
        settings = {"acl": {"enabled": True, "tokens": {"agent": token}}, "retry_join": [f"127.0.0.1:{server.ports['serf_lan']}"]}
        self.client = client = xds_agent(agents, "-node=c", "-bind=127.0.0.2", under=on_host(2), server=False, config=SETTINGS | settings)
        intentions(server, "*", {"*": "allow"})
        entry(server, "service-resolver", "api", PrioritizeByLocality={"Mode": "failover"})
        extend(server, "api", SCRIPT, CHECK)
        self.checkers = [envoys.web(server, "authz", ID=f"authz{n}", handler=Authorizer, start=False) for n in range(2)]
        self.db = envoys.service(client, "db", start=False)
        for agent, each in zip((server, server, client), (*self.checkers, self.db), strict=True):
            Mesh.sidecar(envoys, agent, each)
        self.deployment, self.token = token_for(server, 'service_prefix "api" { policy = "write" }'), owner(server, "api")
        *self.near, self.far = self.instances = [
            envoys.web(client, "api", ID=f"api{n}", token=self.deployment["SecretID"], start=False, Locality={"Zone": zone})
            for n, zone in enumerate("aab")
        ]
        for each in self.instances:
            envoys.sidecar(client, each, self.token)
        self.lenient = envoys.web(server, "lenient", start=False)
        self.ports = envoys.web(server, "web", ["api", "db"]).to

    def settle(self):
        for each in self.instances:
            wait_for(lambda each=each: "LIVE" in self.envoys.admin(each.id, "/ready"), 60, what=f"the listeners of {each.id}")
            in_sync(self.client, f"{each.id}-sidecar-proxy")
        wait_for(lambda: statuses(self.ports["api"], **CREDENTIALS) == {200: 64}, 60, what="authorized requests, which fill the pool")
        served_by(self.ports["db"], self.db)

    @contextlib.contextmanager
    def unauthorized_traffic(self):
        done = threading.Event()

        def send():
            while not done.wait(0.02):
                for name, value in CREDENTIALS.items():
                    self.seen[call(self.ports["api"], headers={name: value}).status] += 1

        thread = threading.Thread(target=send)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def check_guards(self):
        self.settle()
        before = self.seen.copy()
        wait_for(lambda: self.seen[200] or all(self.seen[each] > before[each] + 3 for each in (401, 418)), 30, what="both guards' denials")
        assert not self.seen[200], self.seen

    def change_extensions(self):
        def scripts():
            return [lua(mark(self.random.choice("abc"))) for _ in range(self.random.randrange(3))]

        entry(self.server, "proxy-defaults", "global", EnvoyExtensions=[lua(mark("global")), *scripts()])
        for _ in range(3):
            own = [SCRIPT, CHECK, *scripts(), *self.random.choice([[], [SCRIPT], [authz({"HttpService": target(self.lenient.port)})]])]
            extend(self.server, "api", *self.random.sample(own, len(own)))
            self.check_guards()

    def delete_token_and_restart(self):
        api(self.server, "DELETE", f"acl/token/{self.deployment['AccessorID']}")
        self.client.kill()
        self.client.start()
        self.check_guards()
        extend(self.server, "api", SCRIPT, CHECK, lua(mark("after the deletion")))
        wait_for(lambda: "after the deletion" in self.envoys.admin(self.far.id, "/config_dump"), 30, what="a later change")

    def restart_during_an_outage(self):
        with contextlib.ExitStack() as outage:
            if self.random.randrange(2):
                outage.enter_context(cut_off(self.inside, 2, self.server))
            else:
                self.server.kill()
                outage.callback(self.server.start)
            self.client.kill()
            logged = len(self.client.log_text())
            self.client.start(wait=False)
            wait_for(lambda: "Failed to fetch central" in self.client.log_text()[logged:], 60, what="the failed lookup")
        wait_for(lambda: ask(self.client, "GET", "/v1/agent/connect/xds", ROOT).status == 200, 60, what="a server")

    def lose_connections_to_the_agent(self):
        with losing_connections_to(self.inside, self.client.port, self.client.ports["grpc"]):
            intentions(self.server, "*", {"*": "allow", "web": "deny"})
            wait_for(lambda: statuses(self.ports["api"], **CREDENTIALS) == {403: 64}, 40, every=0.5, what="the deny at Envoy")
            refused(self.ports["db"], self.db)
        intentions(self.server, "*", {"*": "allow"})
        wait_for(lambda: all(len(streams_of(self.client, f"{each.id}-sidecar-proxy")) == 1 for each in self.instances), 60)

    def kill_sidecars(self, applications):
        for each in applications:
            each.proxy.kill()
            each.proxy.wait()

    def lose_the_zone(self):
        self.kill_sidecars(self.near)
        assert {call(self.ports["api"], headers=CREDENTIALS).app for _ in range(40)} == {self.far.id}
        for each in self.near:
            self.envoys.sidecar(self.client, each, self.token)

    def lose_an_authorization_instance(self):
        dead = self.random.choice(self.checkers)
        self.kill_sidecars([dead])
        assert statuses(self.ports["api"], **CREDENTIALS) == {200: 64}
        Mesh.sidecar(self.envoys, self.server, dead)


@pytest.mark.parametrize("seed", SEEDS)
def test_guards_never_fail_open(own_network, agents, envoys, seed):  # noqa: F811
    world = World(own_network, agents, envoys, Random(seed))
    world.settle()
    steps = [world.change_extensions, world.change_extensions, world.delete_token_and_restart, world.restart_during_an_outage]
    steps += [world.lose_connections_to_the_agent, world.lose_the_zone, world.lose_an_authorization_instance]
    with world.unauthorized_traffic():
        run_in_any_order(world.random, steps, world.check_guards)
