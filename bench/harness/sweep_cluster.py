"""The state of the permission matrix (tests/acl_matrix), inside a datacenter of a given size."""

import contextlib
import importlib
import json
import pathlib
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from .agents import Agent, free_port, wait_for
from .data import Service, new_version, set_key, transact

RACK_NODES = 10
SERVICE_INSTANCES = 20


def matrix(module: str) -> ModuleType:
    tests = str(pathlib.Path(__file__).resolve().parents[2] / "tests")
    if tests not in sys.path:
        sys.path.append(tests)
    return importlib.import_module(f"acl_matrix.{module}")


class MatrixAgent(Agent):
    """With the members that the matrix's seed and cases use. All requests have the management token."""

    def __init__(self, program: str, stack: contextlib.ExitStack, parent: pathlib.Path, node: str, **settings: Any) -> None:
        tokens = dict.fromkeys(("initial_management", "agent", "default"), matrix("tokens").SECRETS["management"])
        settings |= {
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "primary_datacenter": "dc1",
            "encrypt": matrix("cluster").GOSSIP_KEY,
            "connect": {"enabled": True},
            "performance": {"raft_multiplier": 1},
            "ports": {"serf_wan": free_port()},
        }
        super().__init__(program, stack, parent, node_name=node, **settings)
        self.node, self.home, self.gossip_address = node, self.folder, self.address("serf_lan")
        wait_for(lambda: self.request("/v1/acl/token/self"), f"the ACLs of {program}")

    def attempt(self, method: str, path: str) -> object:
        with self.connect() as connection:
            connection.send(path, method=method)
            return connection.http.getresponse()

    def manage(self, method: str, path: str, body: object = None) -> Any:
        content = self.request(path, body, method)
        try:
            return json.loads(content)
        except ValueError:
            return content


class SweepCluster:
    """Each node has five instances with a check each: one of "web", and four of small services. "db" stays small."""

    def __init__(self, program: str, nodes: int, parent: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.web = Service("web", nodes)
        self.server = MatrixAgent(program, stack, parent, "s1")
        matrix("seed").create_tokens(self.server)
        self.client = MatrixAgent(program, stack, parent, "c1", server=False, retry_join=[self.server.gossip_address])
        self.variables: dict[str, Any] = matrix("seed").seed(self.server, self.client) | {"node": "s1"}
        transact(self.server, (operation for n in range(nodes) for operation in self.host(n)))
        transact(self.server, (set_key(f"bulk/{n // 20}/{n}") for n in range(4 * nodes)))
        with self.server.connect() as connection:
            for n in range(4 * nodes // SERVICE_INSTANCES):
                for method, path, body in self.objects_of_service(n):
                    connection.request(f"/v1/{path}", body, method)

    def host(self, n: int, version: str = "v000000000") -> Iterator[object]:
        node = self.web.node(n)
        yield {"Node": {"Verb": "set", "Node": {**node, "Meta": {"rack": f"rack-{n // RACK_NODES}", "version": version}}}}
        for name in "web", *(f"app-{n // SERVICE_INSTANCES * 4 + each}" for each in range(4)):
            row = Service(name, self.web.size).instance(n, version)
            yield {"Service": {"Verb": "set", "Node": node["Node"], "Service": row["Service"]}}
            yield {"Check": {"Verb": "set", "Check": {**row["Check"], "Node": node["Node"], "Output": version}}}

    def objects_of_service(self, n: int) -> Iterator[tuple[str, str, object]]:
        name = f"app-{n}"
        rules = matrix("tokens").rules("write", service=name, key_prefix=f"{name}/") + matrix("tokens").rules("read", node_prefix="")
        yield "PUT", "acl/policy", {"Name": name, "Rules": rules}
        yield "PUT", "acl/token", {"Description": name, "Policies": [{"Name": name}]}
        yield "PUT", "config", {"Kind": "service-defaults", "Name": name, "Protocol": "http"}
        yield "PUT", "config", {"Kind": "service-intentions", "Name": name, "Sources": [{"Name": f"app-{n + 1}", "Action": "allow"}]}
        if n % 4 == 0:
            yield "PUT", "acl/role", {"Name": name, "Policies": [{"Name": name}]}
            yield "PUT", "config", {"Kind": "service-resolver", "Name": name, "ConnectTimeout": "3s"}
            yield "PUT", "session/create", matrix("seed").session(self.web.node(n)["Node"])
            yield "POST", "query", {"Name": name, "Service": {"Service": name}}

    def change(self) -> None:
        """A node with its instances and checks, an instance of "db", and keys."""
        version = new_version()
        db = {**matrix("seed").instance("db"), "Tags": ["tag-ext"], "Meta": {"version": version}}
        keys = [set_key(key, version) for key in matrix("seed").KEYS]
        transact(self.server, [*self.host(self.web.pick(), version), {"Service": {"Verb": "set", "Node": "ext", "Service": db}}, *keys])
