#!/usr/bin/env python3
"""The `consul` that the Go client's tests start. In place of one server, it runs $CLIENT as a client agent under a $CONSUL server."""

import json
import os
import pathlib
import subprocess
import sys

SERVER_ADDRESS = "127.0.0.2"  # so that it can use the client's port numbers
SHARED = ["datacenter", "primary_datacenter", "acl", "encrypt", "connect", "peering", "autopilot", "node_meta", "disable_update_check"]


def split(file):
    client = json.loads(file.read_text())
    server = {key: client[key] for key in SHARED if key in client} | {
        "node_name": f"server-of-{client['node_name']}",  # tests take the first node for their agent's
        "bind_addr": SERVER_ADDRESS,
        "client_addr": SERVER_ADDRESS,
        "ports": client["ports"] | {"https": -1},
        "gossip_lan": {"probe_interval": "5s", "probe_timeout": "3s"},
        "log_level": "error",
    }
    server.setdefault("connect", {"enabled": False})
    server_file = file.with_name("server.json")
    server_file.write_text(json.dumps(server))
    # The tests wait only 2 s for their agent, and -dev elects a leader at once.
    subprocess.Popen(["setpriv", "--pdeathsig=KILL", os.environ["CONSUL"], "agent", "-dev", "-config-file", server_file])
    client["ports"]["grpc_tls"] = -1
    joining = {"retry_join": [f"{SERVER_ADDRESS}:{client['ports']['serf_lan']}"], "retry_interval": "100ms"}
    file.write_text(json.dumps(client | joining | {"server": False, "bootstrap": False}))


if __name__ == "__main__":
    if sys.argv[1:3] == ["agent", "-config-file"]:
        split(pathlib.Path(sys.argv[3]))
    os.execv(os.environ["CLIENT"], [os.environ["CLIENT"], *sys.argv[1:]])
