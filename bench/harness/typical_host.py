"""Client agents under the steady load of an application host."""

import contextlib
import socket
import time

from .agents import TIMEOUT, memory_bytes
from .changing import REGISTER
from .data import new_version
from .measuring import Figures, Round, cpu_us
from .watching import HealthWatches, look_up

SERVICES = 10
KEY_WATCHES = 5
STEP_SECONDS = 0.2
STEPS_PER_CHANGE = 25


def register_services(turn: Round) -> None:
    for client in turn.cluster.clients:
        for n in range(len(client.json("/v1/agent/services")), SERVICES):
            check = {"TCP": client.address("dns"), "Interval": "10s", "Status": "passing"}
            client.request("/v1/agent/service/register", {"Name": f"app-{n}", "Port": 8080, "Check": check})


def steady_load(turn: Round) -> Figures:
    """The figures are per second and host, and include gossip and the server's idle work."""
    cluster, service = turn.cluster, turn.cluster.small
    register_services(turn)
    with contextlib.ExitStack() as stack, turn.target.connect() as writer, socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(TIMEOUT)
        health = HealthWatches(cluster.clients, service, stack)
        readers = [stack.enter_context(each.connect(cluster.token)) for each in cluster.clients]
        for n, client in enumerate(cluster.clients * KEY_WATCHES):
            watch = stack.enter_context(client.connect(cluster.token))
            watch.request(f"/v1/kv/bench/{n}")
            watch.send(f"/v1/kv/bench/{n}?index={watch.index}")
        began, at_server, at_clients = time.monotonic(), cpu_us(cluster.servers), cpu_us(cluster.clients)
        for step in turn.repetitions():
            look_up(resolver, cluster.clients, [service])
            readers[step % len(readers)].request(f"/v1/kv/bench/{step % 100}")
            if step % STEPS_PER_CHANGE == 0:
                version = new_version()
                writer.request(REGISTER, service.instance(service.pick(), version))
                health.expect(service.size, version)
            time.sleep(max(0, began + (step + 1) * STEP_SECONDS - time.monotonic()))
        host_seconds = (time.monotonic() - began) * len(cluster.clients)
        return {
            "server_us": (cpu_us(cluster.servers) - at_server) / host_seconds,
            "client_us": (cpu_us(cluster.clients) - at_clients) / host_seconds,
            "megabytes": memory_bytes(cluster.client().process, "VmRSS") / 1e6,
        }
