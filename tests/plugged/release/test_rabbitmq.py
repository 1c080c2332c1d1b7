"""RabbitMQ's peer discovery, which uses a session, a lock, service registrations and TTL checks."""

import json
import os
import subprocess

from plugged import policies
from plugged.program import SECONDS, from_conda_forge
from support.access import token_for
from support.agent import wait_for
from support.mesh_traffic import api
from support.ports import free_port

CONFIG = """
listeners.tcp.1 = {address}:{amqp_port}
cluster_formation.peer_discovery_backend = consul
cluster_formation.consul.host = 127.0.0.1
cluster_formation.consul.port = {http_port}
cluster_formation.consul.acl_token = {token}
cluster_formation.consul.svc_addr = {address}
"""
NODES = ["first@localhost", "second@localhost"]


def test_two_nodes_form_a_cluster_and_a_dead_one_fails_its_check(agent, programs):
    epmd = programs("epmd", path=from_conda_forge("integrations", "epmd"))
    scripts = epmd.path.parents[1] / "lib/rabbitmq/sbin"  # those in bin/ leave the working directory
    token = token_for(agent, policies.RABBITMQ)["SecretID"]
    shared = {"PATH": f"{epmd.path.parent}:{os.environ['PATH']}", "ERL_EPMD_PORT": str(free_port()), "RABBITMQ_ERLANG_COOKIE": "test"}
    epmd.start(**shared)

    def start(name, address):
        node = programs("rabbitmq", path=scripts / "rabbitmq-server")
        config = CONFIG.format(address=address, amqp_port=free_port(address), http_port=agent.port, token=token)
        settings = {
            "NODENAME": name,
            "DIST_PORT": free_port(),
            "CONFIG_FILE": node.write("rabbitmq.conf", config),
            "ENABLED_PLUGINS_FILE": node.write("plugins", "[rabbitmq_peer_discovery_consul]."),
            "MNESIA_BASE": node.home,
            "LOG_BASE": node.home,
            "LOGS": "-",
        }
        node.start(**shared, **{f"RABBITMQ_{name}": str(value) for name, value in settings.items()})
        return node

    def health():
        instances = api(agent, "GET", "health/service/rabbitmq")
        return {each["Service"]["Meta"]["erlang-node-name"]: each["Checks"][-1]["Status"] for each in instances}

    nodes = [start(NODES[0], "127.0.0.2"), start(NODES[1], "127.0.0.3")]  # the address is part of the service ID
    wait_for(lambda: all("Server startup complete" in node.log_text() for node in nodes), SECONDS, what="RabbitMQ's start")
    command = [scripts / "rabbitmqctl", "-n", NODES[0], "cluster_status", "--formatter=json"]
    status = subprocess.check_output(command, env=shared | {"HOME": str(epmd.home)}, timeout=SECONDS)
    assert sorted(json.loads(status)["running_nodes"]) == NODES
    wait_for(lambda: health() == dict.fromkeys(NODES, "passing"), SECONDS, what="two passing checks")
    assert "Session" not in api(agent, "GET", "kv/rabbitmq/?recurse")[0]

    nodes[1].kill()
    wait_for(lambda: health() == {NODES[0]: "passing", NODES[1]: "critical"}, SECONDS, what="the expiry of one TTL")
