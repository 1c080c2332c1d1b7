"""A check target without a host, or with an unspecified address, is the agent's own host."""

import concurrent.futures
import socket

import grpc

from support.agent import wait_for
from support.ports import free_port

SERVING = b"\x08\x01"


def test_every_kind_reaches_an_ipv4_listener(agents):
    http, h2, udp, closed = (free_port() for _ in range(4))
    health = grpc.method_handlers_generic_handler(
        "grpc.health.v1.Health", {"Check": grpc.unary_unary_rpc_method_handler(lambda *_: SERVING)}
    )
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), [health])
    server.add_insecure_port(f"127.0.0.1:{h2}")
    checks, expected = [], {}
    for host in ("", "0.0.0.0", "[::]"):
        for kind, listening in {"http": http, "tcp": http, "grpc": h2, "h2ping": h2, "udp": udp}.items():
            for port, status in ((listening, "passing"), (closed, "critical")):
                target = f"http://{host}:{port}/v1/agent/members" if kind == "http" else f"{host}:{port}"
                more = {"h2ping": {"h2ping_use_tls": False}, "udp": {"timeout": "300ms"}}.get(kind, {})
                checks.append({"name": f"{kind} {target}", kind: target, "interval": "1s", **more})
                expected[checks[-1]["name"]] = status

    def results():
        return {name: check["Status"] for name, check in agent.get("/v1/agent/checks").json().items() if check["Output"]}

    server.start()
    try:
        with socket.socket(type=socket.SOCK_DGRAM) as silent:
            silent.bind(("127.0.0.1", udp))
            agent = agents(port=http, config={"checks": checks}, environment={"NO_PROXY": "*"})
            wait_for(lambda: len(results()) == len(checks))
            assert results() == expected
    finally:
        server.stop(None)
