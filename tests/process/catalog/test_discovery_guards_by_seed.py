"""Role tags, exclusion, watches across datacenters and external checks together, under the faults of test_mesh_guards_by_seed.py.

4. A check-owned tag needs evidence newer than its node's last failure.
5. Exclusion never takes the last healthy instance of a tag.
6. A watch delivers the reachable datacenters. Last known rows are marked, and obey the token's permissions.
7. A check that was not run has no result.
"""

import contextlib
import http.server
import signal
import threading
from random import Random

import pytest

from process.catalog.test_unresponsive_nodes import METRICS, exclusions, gauge, nodes, wait_until_observed
from process.checks.test_external_checks import ESM, Handler
from process.wan.test_lookup_across_datacenters import federate
from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.events import events
from support.mesh_traffic import api
from support.problems import problem
from support.seeded_faults import SEEDS, configure, cut_off, on_host, own_network, run_in_any_order  # noqa: F401

pytestmark = [pytest.mark.safety, pytest.mark.long]

SETTINGS = METRICS | {"exclude_unresponsive_nodes": True, "primary_datacenter": "dc1", "retry_interval": "1s"}
PRIMARY = "health/service/db?passing&tag=primary"
READER = 'service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'


def responder(cleanup, status):
    server = cleanup.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
    server.socket.listen(64)
    server.status, server.url = status, f"http://localhost:{server.server_port}"
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    cleanup.callback(server.shutdown)
    return server


class World:
    def __init__(self, inside, agents, cleanup, random):
        self.inside, self.random, self.index, self.marks = inside, random, 1, 0
        acl = {**DENY["acl"], "enable_token_replication": True, "tokens": {"initial_management": ROOT, "replication": ROOT}}
        self.server, self.remote = federate(agents, acl=acl, external_checks={"enabled": True}, **SETTINGS)
        self.clients = [self.join(agents, number, name) for number, name in enumerate("abc", 2)]
        *self.databases, self.watcher = self.clients
        for each in self.databases:
            each.role = random.choice([None, responder(cleanup, 503)])
            check = {"HTTP": each.role.url, "Interval": "1s"} if each.role else {"TTL": "1h"}
            api(each, "PUT", "agent/service/register", {"Name": "db", "Check": {"CheckID": "role", "SetTags": ["primary"], **check}})
            api(each, "PUT", "agent/service/register", {"Name": "cache"})
        self.target = responder(cleanup, 200)
        for number in range(8):
            check = {"Name": "up", "ServiceID": "ext", "Definition": {"HTTP": self.target.url, "Interval": "1s"}}
            node = {"Node": f"ext{number}", "Address": "192.0.2.1", "NodeMeta": ESM}
            api(self.server, "PUT", "catalog/register", node | {"Service": {"Service": "ext"}, "Check": check})
        self.reader = token_for(self.server, READER)

    def join(self, agents, number, name):
        """The last one is a checker that may not dial the targets."""
        policies = token_for(self.server, 'node_prefix "ext" { policy = "write" }')["Policies"]
        token = made(self.server, "token", Policies=policies, NodeIdentities=[{"NodeName": name, "Datacenter": "dc1"}])["SecretID"]
        settings = {
            "acl": {"enabled": True, "tokens": {"agent": token}},
            "retry_join": [f"127.0.0.1:{self.server.ports['serf_lan']}"],
            "external_checks": {"enabled": True, "allowed_cidrs": ["192.0.2.0/24" if name == "c" else "127.0.0.0/8"]},
        }
        client = agents(f"-node={name}", f"-bind=127.0.0.{number}", under=on_host(number), server=False, config=SETTINGS | settings)
        client.name, client.number = name, number
        return client

    def settle(self):
        """The first database is the primary."""
        primary = self.databases[0]

        def is_primary():
            if primary.role:
                primary.role.status = 200
            else:
                api(primary, "PUT", "agent/check/pass/role")
            return [row["Node"]["Node"] for row in api(self.server, "GET", PRIMARY)] == [primary.name]

        wait_for(is_primary, 60, what=f"{primary.name} as the only primary")

    def wait_until_whole(self):
        wait_for(lambda: nodes(self.server, "service/cache") == {"a", "b"}, 90, what="both nodes")
        self.settle()

    def fail_over(self, recover):
        old = self.databases[0]
        wait_for(lambda: old.name not in nodes(self.server, "service/db") | exclusions(self.server, "db").keys(), 90, what="its failure")
        if old.role:
            old.role.status = 503
        self.databases.reverse()
        self.settle()
        stream = events(self.server, f"/v1/{PRIMARY}&stream=changes", ROOT, seconds=60)
        assert stream.next().kind == "snapshot"
        recover()
        self.marks += 1
        mark = f"mark{self.marks}"
        wait_for(lambda: ask(old, "PUT", "/v1/agent/service/update/db", ROOT, {"AddTags": [mark]}).status == 200, 60)
        wait_for(lambda: api(self.server, "GET", f"health/service/db?passing&tag={mark}"), 90, what="its return")
        api(self.databases[0], "PUT", "agent/service/update/db", {"AddTags": [mark]})
        self.settle()
        while (event := stream.next()).kind != "put" or mark not in event.data["Service"]["Tags"] or event.data["Node"]["Node"] == old.name:
            assert event.kind != "put" or event.data["Node"]["Node"] != old.name, "the former primary has its tag back"
        stream.close()
        changes = {(each["Node"], each["Now"]) for each in api(self.server, "GET", "timeline?kind=tag") if each["Was"]}
        assert {(old.name, "unset"), (self.databases[0].name, "set")} <= changes

    def crash_the_primary(self):
        self.databases[0].kill()
        self.fail_over(self.databases[0].start)

    def cut_off_the_primary(self):
        old = self.databases[0]
        with contextlib.ExitStack() as partition:
            partition.enter_context(cut_off(self.inside, old.number, self.server))
            if self.random.randrange(2):  # a write with the tag is under way
                api(old, "PUT", "agent/service/update/db", {"AddTags": ["pending"]})

            def heal():
                partition.close()
                api(old, "PUT", f"agent/join/127.0.0.1:{self.server.ports['serf_lan']}")

            self.fail_over(heal)

    def demote_the_primary(self):
        primary = self.databases[0]
        if primary.role:
            primary.role.status = 503
        else:
            api(primary, "PUT", "agent/check/fail/role")
        problem(self.server, "tag_unheld", Service="db", Severity="critical")
        self.databases.reverse()

    def pause_the_primary(self):
        primary = self.databases[0]
        for _ in range(2):
            self.wait_until_whole()
            wait_until_observed(self.server, *self.clients)
            primary.pause()
            wait_for(lambda: primary.name not in nodes(self.server, "service/cache"), 60, what="the verdict")
            excluded = exclusions(self.server, "db")
            primary.process.send_signal(signal.SIGCONT)
            assert primary.name not in excluded

    def reload_exclusion(self):
        agent = self.random.choice([self.server, *self.clients])
        for is_on in (False, True):
            configure(agent, exclude_unresponsive_nodes=is_on)
            api(agent, "PUT", "agent/reload")
            wait_for(lambda is_on=is_on: gauge(agent, "observed") == 3 * is_on, 60, what="the new setting")

    def watch_until(self, expected):
        """Of each datacenter: whether its rows are marked as last known."""

        def look():
            response = ask(self.watcher, "GET", f"/v1/health/service/web?dc=*&passing&index={self.index}&wait=1s", self.reader["SecretID"])
            if response.status != 200:
                return False
            self.index = response.headers["x-consul-index"]
            return {row["Node"]["Datacenter"]: "_last_known" in str(row["Checks"]) for row in response.json()} == expected

        wait_for(look, 60, what=f"the rows {expected}")

    def lose_a_datacenter(self):
        self.watch_until({"dc1": False, "dc2": False})
        self.remote.kill()
        self.watch_until({"dc1": False, "dc2": True})
        if self.random.randrange(2):
            self.watcher.kill()
            self.watcher.start()
        else:
            (policy,) = self.reader["Policies"]
            api(self.server, "PUT", f"acl/policy/{policy['ID']}", policy | {"Rules": READER, "Datacenters": ["dc1"]})
        self.watch_until({"dc1": False})
        api(self.server, "DELETE", f"acl/token/{self.reader['AccessorID']}")
        wait_for(lambda: ask(self.watcher, "GET", "/v1/health/service/web?dc=*&index=1", self.reader["SecretID"]).status == 403, 30)
        self.reader = token_for(self.server, READER)
        self.remote.start()
        self.watch_until({"dc1": False, "dc2": False})

    def restart_the_server(self):
        self.server.kill()
        self.server.start()
        for each in self.clients:
            wait_for(each.has_leader, 60)

    def fail_the_external_target(self):
        for status in (503, 200):
            self.target.status = status
            wait_for(lambda status=status: str(api(self.server, "GET", "health/checks/ext")).count(f": {status} ") == 8, 60, what="results")


@pytest.mark.parametrize("seed", SEEDS)
def test_discovery_follows_its_evidence(own_network, agents, seed):  # noqa: F811
    with contextlib.ExitStack() as cleanup:
        world = World(own_network, agents, cleanup, Random(seed))
        world.wait_until_whole()
        steps = [world.crash_the_primary, world.cut_off_the_primary, world.demote_the_primary, world.pause_the_primary]
        steps += [world.reload_exclusion, world.lose_a_datacenter, world.restart_the_server, world.fail_the_external_target]
        run_in_any_order(world.random, steps, world.wait_until_whole)
