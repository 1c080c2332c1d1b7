"""Under Consul's servers, a troupe client responds as a Consul client does, or differences.toml says why not."""

import collections
import contextlib
import pathlib
import time
import tomllib
import uuid

import pytest

from acl_matrix import outcome, seed
from acl_matrix.cluster import Agent
from acl_matrix.observe import CASES
from acl_matrix.test_matrix import EXPECTED
from acl_matrix.tokens import REVOKED, SECRETS, fixed_id
from acl_matrix.write_cases import LEAVE
from support.agent import BINARY
from sweeps.comparison import Sweep
from under_consul import scenario
from under_consul.cluster import CONSUL, REFUSAL, eventually
from under_consul.results import dns_result, http_result
from under_consul.scenario import Step

pytestmark = [pytest.mark.consul, pytest.mark.safety]

DIFFERENCES = tomllib.loads(pathlib.Path(__file__).with_name("differences.toml").read_text())
TOKENS = ["management", "reader", "prefix", "service", "role", "other_dc", "anonymous", "deleted"]
HOLD_SECONDS = 20
QUIET = {"disable_coordinates": True}
REMOTE = [
    Step("PUT /v1/kv/far?dc=dc2", "value"),
    Step("PUT /v1/catalog/register in dc2", seed.external_node("hidden") | {"Datacenter": "dc2", "Service": seed.instance("far")}),
    Step("PUT /v1/txn?dc=dc2", [{"KV": {"Verb": "get", "Key": "far"}}]),
    Step("PUT /v1/event/fire/far?dc=dc2"),
    Step("POST /v1/query with failover", {"Name": "far", "Service": {"Service": "far", "Failover": {"Datacenters": ["dc2"]}}}),
    *scenario.gets("kv/far kv/far?dc=dc2 health/service/far?dc=dc2 health/service/far?dc=dc2&cached catalog/services?dc=dc2"),
    *scenario.gets("session/list?dc=dc2 query/far/execute snapshot?dc=dc2 status/leader?dc=dc2 discovery-chain/far?compile-dc=dc2"),
    *scenario.gets("kv/far?dc=dc2", "nobody"),
    Step("PUT /v1/agent/token/default root", {"Token": "$root"}),
    *map(Step, ["SRV far.service.dc2.consul", "A hidden.node.dc2.consul", "SRV far.query.consul"]),
    Step("PUT /v1/session/create?dc=dc2", seed.session("hidden")),
]


class Comparison(Sweep):
    def __init__(self, part, consul):
        self.differences, self.consul = DIFFERENCES.get(part, []), consul

    def recorded(self, cases):
        return self.consul

    def check_troupe(self, observed):
        """Where the status differs, only that is reported."""
        other = {case: seen["status"] for case, seen in observed.items() if seen["status"] != self.consul[case]["status"]}
        super().check_troupe(observed | {case: self.consul[case] | {"status": status} for case, status in other.items()})


def observe_scenario(clusters, binary):
    dc1 = clusters(config=QUIET)
    clusters(primary=dc1, config=QUIET)
    client = dc1.client(config=QUIET).run(binary)
    eventually(lambda: all(each["TaggedAddresses"] for each in dc1.api("GET", "catalog/nodes")), "anti-entropy")
    return dict(scenario.play(client, scenario.STEPS + REMOTE, scenario.login_variables(client.home)))


def test_the_scenario(clusters):
    Comparison("scenario", observe_scenario(clusters, CONSUL)).check_troupe(observe_scenario(clusters, BINARY))


class MatrixAgent(Agent):
    """A running host, with the interface that the permission matrix uses."""

    def __init__(self, host):
        vars(self).update(vars(host), node=host.name, gossip_address=host.address())


def observe_cell(client, case, token, variables):
    if case.is_dns:
        client.manage("PUT", "/v1/agent/token/default", {"Token": SECRETS[token]})
        time.sleep(outcome.DNS_CACHE_SECONDS)
        result = dns_result(client, case)
        client.manage("PUT", "/v1/agent/token/default", {"Token": ""})
        return result
    if not case.in_consul and client.binary == CONSUL:  # the reference is a client of troupe's servers
        return {"status": EXPECTED[case.name][token, "client"]}
    if case.target == "/v1/snapshot":
        return {"status": outcome.http_outcome(client, case, token, variables)}
    _, target, body = scenario.expand(case, variables | {"node": client.node, "unique": uuid.uuid4().hex})
    began = time.monotonic()
    response, text = outcome.send(client, case, token, target, body)
    is_refused = response.status >= 400 and REFUSAL in text
    assert not is_refused or time.monotonic() - began < HOLD_SECONDS, f"{case.name} was retried before it was refused"
    if not is_refused and (not case.in_consul or "stream" in target):
        return {"status": outcome.describe(case, response, text)}
    return http_result(case, response.status, response.headers, text.encode())


def observe_case(client, case, variables):
    is_prepared = False
    if not case.in_consul:  # a preparation that is refused leaves its variables unset
        variables = collections.defaultdict(lambda: "1", variables)
    for token in TOKENS:
        if case.prepare and not is_prepared:
            with contextlib.suppress(() if case.in_consul else AssertionError):  # that may be refused too
                variables = variables | (case.prepare(client) or {})
        seen = observe_cell(client, case, token, variables)
        is_prepared = seen["status"] in (403, 409)
        yield f"{case.name} as {token}", seen


def observe_routes(clusters, binary):
    cluster = clusters(root=SECRETS["management"])
    server = MatrixAgent(cluster.servers[0])
    client = MatrixAgent(cluster.client(config={"performance": {"rpc_hold_timeout": f"{HOLD_SECONDS}s"}}).run(binary))
    seed.create_tokens(server)
    for token in REVOKED:
        server.manage("DELETE", f"/v1/acl/token/{fixed_id(token)}")
    variables = seed.seed(server, client)
    return {name: seen for case in CASES if case is not LEAVE for name, seen in observe_case(client, case, variables)}


def test_every_route(clusters):
    """The cases are the permission matrix's, whose own test fails if they omit a route."""
    Comparison("routes", observe_routes(clusters, CONSUL)).check_troupe(observe_routes(clusters, BINARY))
