"""How the state that a request writes is prepared, read and cleared."""

from support.agent import wait_for
from sweeps.fields import examples
from sweeps.fields.server import GOSSIP_KEY, MANAGEMENT, TIMEOUT


class State:
    """Of a request that stores nothing."""

    def prepare(self, server):
        pass

    def read(self, server):
        return None

    def clear(self, server, state):
        pass

    def as_body(self, state):
        """What a client sends that writes back what it has read, if there is such a body."""


class Rows(State):
    """The rows of a list, except those that setup made. With `initial`, a request and its body, one exists as $id."""

    def __init__(self, path, row, key="ID", initial=None):
        self.path, self.row, self.key, self.initial = path, row, key, initial

    def prepare(self, server):
        if self.initial:
            server.values["id"] = server.call(*self.initial)[self.key]

    def listed(self, server):
        return [row for row in server.call(f"GET {self.path}") if not is_permanent(server, row)]

    def read(self, server):
        return self.listed(server)

    def clear(self, server, state):
        for row in state:
            server.call(self.row.format_map(row))

    def as_body(self, state):
        return state[0]


def is_permanent(server, row):
    key = row.get("AccessorID", row.get("ID", ""))
    is_built_in = key.startswith("00000000-0000-") or row.get("SecretID") == MANAGEMENT
    return is_built_in or row.get("Name") == "permanent" or key in (server.values["token"], server.values["rule"])


class AclRows(Rows):
    def read(self, server):
        return [server.call(self.row.replace("DELETE", "GET").format_map(row)) for row in self.listed(server)]


class Entries(Rows):
    def __init__(self, kind):
        super().__init__(f"/v1/config/{kind}", f"DELETE /v1/config/{kind}/" + ("mesh" if kind == "mesh" else "{Name}"))


class Intentions(Rows):
    def __init__(self, initial=None):
        super().__init__("/v1/connect/intentions", "DELETE /v1/config/service-intentions/{DestinationName}", initial=initial)


class Catalog(State):
    def __init__(self, initial=None):
        self.initial = initial

    def prepare(self, server):
        if self.initial:
            server.call("PUT /v1/catalog/register", self.initial)

    def read(self, server):
        return [
            server.call(f"GET /v1/catalog/node-services/{node['Node']}") | {"Checks": server.call(f"GET /v1/health/node/{node['Node']}")}
            for node in server.call("GET /v1/catalog/nodes")
            if node["Node"] not in ("n1", "permanent")
        ]

    def clear(self, server, state):
        for each in state:
            server.call("PUT /v1/catalog/deregister", {"Node": each["Node"]["Node"]})

    def as_body(self, state):
        if not self.initial:
            node = {key.replace("Meta", "NodeMeta"): value for key, value in state[0]["Node"].items()}
            return node | {"Service": (state[0]["Services"] or [None])[0], "Checks": state[0]["Checks"]}
        return None


class Transaction(Catalog):
    def read(self, server):
        keys = server.attempt("GET /v1/kv/?recurse")
        return {"Nodes": super().read(server), "KV": [] if keys.status == 404 else keys.json()}

    def clear(self, server, state):
        super().clear(server, state["Nodes"])
        if state["KV"]:
            server.call("DELETE /v1/kv/?recurse")

    def as_body(self, state):
        node = state["Nodes"][0]
        return [
            {"Node": {"Verb": "cas", "Node": node["Node"]}},
            *({"Service": {"Verb": "cas", "Node": "ext", "Service": service}} for service in node["Services"]),
            *({"Check": {"Verb": "set", "Check": check}} for check in node["Checks"]),
        ]


class Local(State):
    """The agent's services and checks."""

    def __init__(self, initial=None):
        self.initial = initial

    def prepare(self, server):
        if self.initial:
            server.call(*self.initial)

    def read(self, server):
        state = {kind: server.call(f"GET /v1/agent/{kind}s") for kind in ("check", "service")}
        for check in state["check"].values():
            if check["Type"] != "ttl":  # it may have run already
                del check["Status"], check["Output"]
        return state

    def clear(self, server, state):
        for kind, rows in state.items():
            for name in sorted(rows, key=lambda name: "Kind" not in rows[name]):  # a service takes its sidecar along
                server.call(f"PUT /v1/agent/{kind}/deregister/{name}")

    def as_body(self, state):
        if self.initial:
            return None
        service = state["service"]["web1"]
        return {"Name" if key == "Service" else key: value for key, value in service.items() if key != "Datacenter"}


class Setting(State):
    def __init__(self, path, initial):
        self.path, self.initial = path, initial

    def prepare(self, server):
        server.call(f"PUT {self.path}", self.initial)

    def read(self, server):
        return server.call(f"GET {self.path}")

    def as_body(self, state):
        return state


class DefaultToken(State):
    def read(self, server):
        return server.get("/v1/acl/policies").status

    def clear(self, server, state):
        server.call("PUT /v1/agent/token/default", {"Token": ""})


class Keyring(State):
    def __init__(self, installed):
        self.installed = installed

    def prepare(self, server):
        server.call("PUT /v1/operator/keyring", {"Key": GOSSIP_KEY})
        server.call(f"{'POST' if self.installed else 'DELETE'} /v1/operator/keyring", examples.KEYRING)

    def read(self, server):
        return {"WAN" if ring["WAN"] else "LAN": ring for ring in server.call("GET /v1/operator/keyring")}


class Peering(State):
    def prepare(self, server):
        server.values["peering_token"] = server.peer.call("POST /v1/peering/token", {"PeerName": "west"})["PeeringToken"]

    def read(self, server):
        return [{"Name": row["Name"], "Meta": row.get("Meta")} for row in server.call("GET /v1/peerings")]

    def clear(self, server, state):
        server.call("DELETE /v1/peering/east")
        server.peer.call("DELETE /v1/peering/west")
        wait_for(lambda: not self.read(server) and not self.read(server.peer), TIMEOUT, what="the deletion of the peerings")
