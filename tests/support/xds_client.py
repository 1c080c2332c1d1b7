"""A delta xDS client on grpcio that subscribes as Envoy does, and records what it is sent."""

import collections
import queue
import threading

import grpc
from envoy.config.cluster.v3.cluster_pb2 import Cluster
from envoy.config.endpoint.v3.endpoint_pb2 import ClusterLoadAssignment
from envoy.config.listener.v3.listener_pb2 import Listener
from envoy.service.discovery.v3.ads_pb2_grpc import AggregatedDiscoveryServiceStub
from envoy.service.discovery.v3.discovery_pb2 import DeltaDiscoveryRequest

from support.agent import wait_for
from support.mesh_traffic import HOST, api

CLUSTERS, ENDPOINTS, LISTENERS = (f"type.googleapis.com/{each.DESCRIPTOR.full_name}" for each in (Cluster, ClusterLoadAssignment, Listener))


def streams_of(agent, proxy_id="", **more):
    return api(agent, "GET", f"agent/connect/xds?proxy={proxy_id}", **more)


def in_sync(agent, proxy_id):
    return wait_for(lambda: [each for each in streams_of(agent, proxy_id) if each["InSync"]], seconds=60, what=f"{proxy_id} in sync")[0]


class DeltaStream:
    """`known`: the `has` of an earlier stream. `rejects`: an error message by type URL."""

    def __init__(self, agent, proxy_id, token="", node_name=None, known=None, rejects=None, software="envoy"):
        self.has = collections.defaultdict(dict, {url: dict(rows) for url, rows in (known or {}).items()})
        self.rejects, self.responses, self.outcome = rejects or {}, [], None
        self.requests, self.subscribed = queue.SimpleQueue(), set(self.has[ENDPOINTS])
        self.channel = grpc.insecure_channel(f"{HOST}:{agent.ports['grpc']}", [("grpc.use_local_subchannel_pool", 1)])
        node = {"id": proxy_id, "user_agent_name": software, "metadata": {"node_name": node_name} if node_name else {}}
        self.send(CLUSTERS, node=node, initial_resource_versions=self.versions(CLUSTERS))
        if self.subscribed:
            self.send(ENDPOINTS, resource_names_subscribe=self.subscribed, initial_resource_versions=self.versions(ENDPOINTS))
        self.send(LISTENERS, initial_resource_versions=self.versions(LISTENERS))
        self.call = AggregatedDiscoveryServiceStub(self.channel).DeltaAggregatedResources(
            iter(self.requests.get, None), metadata=[("x-consul-token", token)] if token else [], wait_for_ready=True
        )
        threading.Thread(target=self.receive, daemon=True).start()

    def versions(self, url):
        return {name: row.version for name, row in self.has[url].items()}

    def send(self, url, **fields):
        self.requests.put(DeltaDiscoveryRequest(type_url=url, **fields))

    def receive(self):
        try:
            for response in self.call:
                self.take(response)
        except grpc.RpcError:
            pass
        self.outcome = (self.call.code(), self.call.details())

    def take(self, response):
        url = response.type_url
        self.responses.append(response)
        if url in self.rejects:
            self.send(url, response_nonce=response.nonce, error_detail={"message": self.rejects[url]})
            return
        rows = self.has[url] | {row.name: row for row in response.resources}
        self.has[url] = {name: row for name, row in rows.items() if name not in response.removed_resources}
        wanted = {name for name, row in self.has[CLUSTERS].items() if Cluster.FromString(row.resource.value).type == Cluster.EDS}
        if wanted - self.subscribed:
            self.send(ENDPOINTS, resource_names_subscribe=wanted - self.subscribed)
            self.subscribed |= wanted
        self.send(url, response_nonce=response.nonce)

    def listeners(self):
        return sorted(name.split(":")[0] for name in self.has[LISTENERS])

    def ports(self):
        """Of all endpoints."""
        assignments = [ClusterLoadAssignment.FromString(row.resource.value) for row in self.has[ENDPOINTS].values()]
        endpoints = [each for assignment in assignments for locality in assignment.endpoints for each in locality.lb_endpoints]
        return {each.endpoint.address.socket_address.port_value for each in endpoints}

    def ends_with(self, code, text):
        outcome = wait_for(lambda: self.outcome, seconds=20, what="the end of the stream")
        assert outcome[0].name == code and text in outcome[1], outcome

    def close(self):
        self.requests.put(None)
        self.channel.close()
