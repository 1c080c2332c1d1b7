"""A peered cluster of one server, which imports the primary's instances. It must keep them through outages and rebuilds."""

import functools

from faults.chaos.api import retry
from faults.chaos.discovery import HEALTH, count_in, reads
from faults.chaos.topology import SETTINGS
from faults.chaos.workers import Worker

IMPORTS = f"{HEALTH}&peer=exporter"


class Peer:
    def __init__(self, topology, discovery):
        self.discovery, servers = discovery, topology.primary.servers
        settings = {"server": True, "bootstrap": True, "datacenter": "peer", "log_level": SETTINGS["log_level"]}
        self.node = topology.add_host("dc2", "peer", settings)
        self.node.start()
        retry([self.node], "GET", "/v1/connect/ca/roots")
        token = retry(servers, "POST", "/v1/peering/token", {"PeerName": "importer"}, timeout=30).json()
        retry([self.node], "POST", "/v1/peering/establish", {"PeerName": "exporter", **token}, timeout=30)
        exports = [{"Name": "item", "Consumers": [{"Peer": "importer"}]}]
        retry(servers, "PUT", "/v1/config", {"Kind": "exported-services", "Name": "default", "Services": exports})
        self.wait_for_imports()

    def wait_for_imports(self):
        retry([self.node], "GET", IMPORTS, until=lambda response: count_in(response) == self.discovery.counts["dc1"])

    def workers(self):
        yield Worker(functools.partial(self.discovery.look_up, self.node, "import", "dc1", reads(self.node, IMPORTS)), 1, self.node)
