"""The clients for invariant 3: lookups of numbered keys and instances, which are only ever added, and traffic through the sidecars."""

import functools
import itertools
import math

from faults.chaos.api import Api, retry, summary
from faults.chaos.topology import DNS_PORT
from faults.chaos.workers import Worker
from support import dns
from support.mesh_traffic import caller_of

EXTERNAL_NODE = {"Node": "external", "Address": "192.0.2.1"}  # has no agent, so no fault makes it unhealthy
ITEMS = 25
NXDOMAIN = 3
KEYS, HEALTH, CATALOG = "/v1/kv/items/?keys", "/v1/health/service/item?passing", "/v1/catalog/service/item?"


def first_missing(numbers):
    present = set(map(int, numbers))
    return next(number for number in itertools.count() if number not in present)


def number_of(row):
    return row.removeprefix("items/") if isinstance(row, str) else row.get("ServiceID") or row["Service"]["ID"]


def count_in(response):
    """How many items a response has without a gap; None: unknown."""
    if response.status == 200:
        return first_missing(map(number_of, response.json()))
    return 0 if response.status == 404 else None


def applied_index(api):
    """0: unknown."""
    response = api.get("/v1/agent/self")
    return int(response.json()["Stats"].get("raft", {}).get("applied_index", 0)) if response.status == 200 else 0


def reads(node, path, blocking=False):
    api, index = Api(node, 6 if blocking else 3), 0
    while True:
        response = api.get(f"{path}&index={index}&wait=3s" if blocking else path)
        index = response.headers.get("x-consul-index", index)
        yield count_in(response), summary(response)


def merged_reads(node, remote, blocking=False):
    """Of all datacenters. A header excuses missing items, but not for a watch that has seen them since its agent started."""
    api, index, seen_by = Api(node, 6), 0, None
    while True:
        process = node.process
        response = api.get(f"{HEALTH}&stale&dc=*&deadline=1s&index={index}&wait=3s")
        if response.status != 200:
            yield None, summary(response)
            continue
        count = first_missing(number_of(row) for row in response.json() if row["Node"]["Datacenter"] == remote)
        if blocking:
            index, seen_by = response.headers["x-consul-index"], process if count > 0 else seen_by
        has_seen = seen_by is node.process
        yield count if has_seen or remote not in response.headers.get("x-troupe-unreachable", "") else None, summary(response)


def resolutions(node):
    while True:
        try:
            with node.network.entered(), dns.udp_client(DNS_PORT) as client:
                client.settimeout(3)
                client.send(dns.query("item.service.consul", udp_bytes=4096))
                response = dns.parse(client.recv(4096))
        except OSError as error:
            yield None, repr(error)
        else:
            count = first_missing(record.value.rpartition(".")[2] for record in response.answers)
            yield count if response.code in (dns.NOERROR, NXDOMAIN) else None, f"rcode {response.code}"


class Discovery:
    def __init__(self, topology, history, seconds):
        self.topology, self.history, self.period = topology, history, seconds / ITEMS
        self.counts = dict.fromkeys(topology.datacenters, 0)
        for name in self.counts:
            self.publish(name)
        for server in topology.servers:
            retry([server], "GET", "/v1/kv/items/0?stale")

    def publish(self, name):
        number, servers = self.counts[name], self.topology.datacenters[name].servers
        if number > ITEMS * self.history.progress:
            return
        service = {"Service": "item", "ID": str(number), "Address": f"198.18.0.{number}"}
        retry(servers, "PUT", "/v1/catalog/register", {**EXTERNAL_NODE, "Service": service})
        retry(servers, "PUT", f"/v1/kv/items/{number}")
        self.counts[name] += 1

    def look_up(self, node, via, name, results):
        start = self.history.now()
        self.history.record("lookup", start, node.label, via, name, *next(results))

    def stored_counts(self, name):
        """Records what each server has applied. Its stale reads do not show that, because an outdated server forwards them."""
        apis = {server.label: Api(server, 1) for server in self.topology.datacenters[name].servers}
        count, barrier = None, math.inf
        for reader in itertools.cycle(apis.values()):
            start, next_count = self.history.now(), count_in(reader.get(f"{KEYS}&stale"))
            applied = {label: applied_index(api) for label, api in apis.items()}
            for label, index in applied.items():
                if count and index and index >= barrier:
                    self.history.record("stored", start, label, subject=name, value=count)
            # Whichever server responded has applied those items. After a restore, the response's index is not the log's.
            count, barrier = next_count, max(index or math.inf for index in applied.values())
            yield

    def call(self, node, upstream):
        start = self.history.now()
        with node.network.entered():
            reached = caller_of(node.application.to[upstream])
        self.history.record("traffic", start, node.label, "sidecar", upstream, reached == upstream)

    def workers(self):
        for name in self.counts:
            yield Worker(functools.partial(self.publish, name), self.period, writes=True)
            yield Worker(functools.partial(next, self.stored_counts(name)), 1)
        for node in self.topology.nodes:
            own, (remote,) = node.datacenter, self.counts.keys() - {node.datacenter}
            lookups = [
                ("stale keys", own, reads(node, f"{KEYS}&stale")),
                ("remote keys", remote, reads(node, f"{KEYS}&stale&dc={remote}")),
                ("all datacenters", remote, merged_reads(node, remote)),
                ("DNS", own, resolutions(node)),
            ]
            if not node.is_server:
                lookups += [
                    ("watch", own, reads(node, f"{HEALTH}&stale", blocking=True)),
                    ("watch of all datacenters", remote, merged_reads(node, remote, blocking=True)),
                    ("cached watch", own, reads(node, f"{CATALOG}cached", blocking=True)),
                ]
                for upstream in node.application.to:
                    yield Worker(functools.partial(self.call, node, upstream), 1.5, node)
            for lookup in lookups:
                yield Worker(functools.partial(self.look_up, node, *lookup), 1.5, node)
