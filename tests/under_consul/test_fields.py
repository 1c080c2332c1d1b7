"""The field sweep through a troupe client under a Consul server: every field arrives and returns as in Consul's own recording."""

import http.client
import json

import pytest

from support.agent import BINARY
from support.ports import free_port
from sweeps.comparison import Sweep, explaining_patterns, mismatches
from sweeps.fields import states
from sweeps.fields.observe import create_permanent_objects, observe_write
from sweeps.fields.server import MANAGEMENT, Server
from sweeps.fields.test_fields_sweep import FOLDER
from sweeps.fields.writes import WRITES
from under_consul.cluster import CONSUL, REFUSAL, TIMEOUT
from under_consul.test_same_results import Comparison


class SweptClient(Server):
    """A running host, with the interface of the sweep's server."""

    def __init__(self, host, server):
        vars(self).update(vars(host), server=server, values={"closed": host.address("sidecar_min_port")})
        self.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)

    def attempt(self, request, body=None):
        response = super().attempt(request + ("?filter=Node!=s1" if request == "GET /v1/catalog/nodes" else ""), body)
        if response.status != 200 and REFUSAL in response.text:
            response.status = "refused"
        if response.status != 200 and request.startswith("GET /v1/con"):  # the sweep needs the rows to delete them
            rows = self.server.api(*request.split(" /v1/"))
            response.status, response.body = 200, json.dumps([row | {"Unreadable": True} for row in rows])
        return response


def observe_fields(clusters, binary):
    cluster, closed = clusters(root=MANAGEMENT, tls=False), free_port()
    config = {"ports": {"sidecar_min_port": closed, "sidecar_max_port": closed}, "acl": {"tokens": {"agent": MANAGEMENT}}}
    server = cluster.servers[0]
    server.config["acl"]["tokens"]["agent"] = MANAGEMENT
    server.config |= {"data_dir": "", "log_level": "warn", "gossip_lan": {"probe_interval": "5s", "probe_timeout": "3s"}}
    server.run(CONSUL, "-dev")  # as in the recording, and without an fsync for each write
    client = SweptClient(cluster.client("n1", config).run(binary), server)
    client.wait_until_ready()
    create_permanent_objects(client, client.home)
    writes = [write for write in WRITES if not isinstance(write.state, states.Local | states.Keyring | states.Peering)]
    return {f"{write.name} {name}": seen for write in writes for name, seen in observe_write(client, write)}


@pytest.mark.consul
def test_every_field(clusters):
    sweep, observed = Sweep(FOLDER), observe_fields(clusters, BINARY)
    recorded = dict(map(json.loads, sweep.recording.read_text().splitlines()))
    for case, aspect, consul, troupe in mismatches(recorded, observed):
        if troupe != "refused" and any(explaining_patterns(each, case, aspect, consul, troupe) for each in sweep.differences):
            recorded[case][aspect] = troupe
    Comparison("fields", recorded).check_troupe(observed)
