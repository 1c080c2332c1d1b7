"""Seeded writes over a few names, so that they collide, and the reads that they may change."""

import base64
import random
import zlib
from urllib.parse import quote

from support.access import ROOT, ask

NODES = ["a1", "a2", "a3"]
SERVICES = ["web", "db"]
GATEWAYS = {"in": "ingress-gateway", "out": "terminating-gateway"}
IDS = ["i1", "i2", "i3"]
CHECKS = ["k1", "k2", "k3"]
# A key with this checksum gives its folders an index of their own. Long keys are stored under a digest.
INDEXED_KEY = next(key for i in range(9999) if zlib.crc32((key := f"a/b/x{i}").encode()) % 128 == 0)
KEYS = ["a", "a/", "a//", "a/1", "a/b", "a/b/", "a/b/1", "a/b/c/1", "a-b", "a--", "a---b", "ab/1", "c/é", INDEXED_KEY]
KEYS += ["c/" + "l" * 500 + end for end in ("", "/", "/1", "m")]
PREFIXES = ["", "a", "a/", "a-", "a/b", "a/b/", "c/", "c/" + "l" * 500 + "/"]
RACK = "node-meta=rack:r1"


def uuid_of(number):
    return f"{number}{number}aaaaaa-0000-0000-0000-000000000000"


def plus(path, parameter):
    return f"{path}{'&' if '?' in path else '?'}{parameter}"


def variants(path, *parameters):
    return [path, *(plus(path, each) for each in parameters)]


def where(expression):
    return "filter=" + quote(expression)


class writes:
    """A subclass has `reads`, and its writes with their `weights`. A write may be refused."""

    def __init__(self, server, seed):
        self.server, self.random = server, random.Random(seed)
        self.last = None
        self.snapshot = None

    def call(self, method, path, body=None):
        self.last = (method, path, str(body)[:600])
        return ask(self.server, method, f"/v1/{path}", ROOT, body)

    def write(self):
        (kind,) = self.random.choices(list(self.weights), list(self.weights.values()))
        getattr(self, kind)()

    def one(self, *choices):
        return self.random.choice(choices)

    def some(self, choices):
        return self.random.sample(choices, self.random.randint(0, len(choices)))

    def name(self, names):
        name = self.random.choice(names)
        return name.upper() if self.random.random() < 0.08 else name

    def restore(self):
        """The first call saves the snapshot that later ones restore."""
        if self.snapshot:
            return self.call("PUT", "snapshot", self.snapshot)
        saved = self.call("GET", "snapshot")
        self.snapshot = saved.body
        return saved


class catalog_writes(writes):
    weights = {"node": 5, "service": 10, "check": 8, "deregister": 5, "transaction": 3, "coordinate": 1, "restore": 1}
    reads = [
        *variants("catalog/nodes", RACK, where("Meta.rack == r2")),
        *variants("catalog/services", RACK, where("a in ServiceTags"), where("NodeMeta.rack == r1")),
        *variants("catalog/service/web", "tag=a", RACK, where("ServicePort == 81")),
        *variants("health/service/web", "passing", "tag=a&tag=b", RACK, where("Checks.Status == warning")),
        *variants("health/checks/web", RACK, where("a in ServiceTags")),
        *variants("health/connect/web", "passing", RACK),
        *variants("catalog/connect/db", "tag=a"),
        *variants("health/state/any", RACK, where("ServiceName == web")),
        *variants("health/state/critical", RACK),
        *variants("catalog/node/a1", where("Port == 81")),
        *variants("health/node/a1", where("Status != passing")),
        *variants("internal/ui/services", "failing", where("a in Service.Tags")),
        *variants("internal/ui/nodes", "summary"),
        *variants("timeline", "node=a1", "service=web"),
        *("health/service/DB", "health/checks/db", "health/state/passing", "catalog/node-services/A2"),
        *(f"catalog/node/{uuid_of(1)}", "catalog/node-services/22", "internal/ui/node/a2"),
        *("operator/usage", "coordinate/nodes", "coordinate/node/a1"),
    ]

    def node_row(self):
        name = self.name(NODES)
        number = self.random.randint(1, 3) if self.random.random() < 0.1 else int(name[1])
        meta = self.one({"rack": "r1"}, {"rack": "r2"}, {})
        return {"Node": name, "ID": self.one(*[uuid_of(number)] * 9, ""), "Address": self.one("10.0.0.1", "10.0.0.2"), "NodeMeta": meta}

    def service_row(self):
        row = {"ID": self.name(IDS), "Service": self.name(SERVICES), "Port": self.one(80, 81), "Tags": self.some(["a", "b"])}
        proxy = {"DestinationServiceName": self.one(*SERVICES), "Mode": self.one("", "transparent")}
        sidecar = {"Kind": "connect-proxy", "Service": self.one("p1", "p2"), "Proxy": proxy}
        return row | self.one({}, {}, {}, {"Connect": {"Native": True}}, sidecar, sidecar)

    def check_row(self, service):
        status = self.one("passing", "passing", "warning", "critical")
        return {"CheckID": self.name(CHECKS), "Name": "check", "Status": status, "Output": self.one("x", "y"), "ServiceID": service}

    def register(self, **rows):
        return self.call("PUT", "catalog/register", {**self.node_row(), "SkipNodeUpdate": self.random.random() < 0.7, **rows})

    def node(self):
        return self.call("PUT", "catalog/register", self.node_row())

    def service(self):
        row = self.service_row()
        return self.register(Service=row, Checks=self.one([], [self.check_row(row["ID"])]))

    def check(self):
        return self.register(Check=self.check_row(self.one("", *IDS)))

    def deregister(self):
        service, check = {"ServiceID": self.name(IDS)}, {"CheckID": self.name(CHECKS)}
        return self.call("PUT", "catalog/deregister", {"Node": self.name(NODES), **self.one({}, service, service, service, check, check)})

    def operation(self):
        node, verb = self.node_row(), self.one("set", "set", "delete")
        node["Meta"] = node.pop("NodeMeta")
        return self.one(
            {"Node": {"Verb": verb, "Node": node}},
            {"Service": {"Verb": verb, "Node": node["Node"], "Service": self.service_row()}},
            {"Check": {"Verb": verb, "Check": {"Node": node["Node"], **self.check_row("")}}},
        )

    def transaction(self):
        return self.call("PUT", "txn", [self.operation() for _ in range(self.random.randint(1, 3))])

    def coordinate(self):
        place = {"Vec": [self.random.random()] * 8, "Error": 1.5, "Adjustment": 0, "Height": 0.001}
        return self.call("PUT", "coordinate/update", {"Node": "a1", "Coord": place})


class mesh_writes(catalog_writes):
    weights = {"service": 7, "gateway": 4, "check": 3, "deregister": 4, "entry": 12, "delete_entry": 4, "intention": 3, "observed": 1}
    reads = [
        *variants("config/service-defaults", where("Protocol == http")),
        *("config/service-defaults/web", "config/proxy-defaults/global", "config/service-resolver"),
        *("config/terminating-gateway", "config/ingress-gateway/in", "config/service-intentions"),
        *("discovery-chain/web", "discovery-chain/db", "exported-services"),
        *variants("health/connect/web", "merge-central-config"),
        *variants("catalog/connect/db", "merge-central-config"),
        *("health/ingress/web", "health/ingress/db?passing", "health/service/p1?merge-central-config"),
        *("catalog/service/p2?merge-central-config", "catalog/node-services/a1?merge-central-config"),
        *(f"{path}/{name}" for path in ("catalog/gateway-services", "internal/ui/gateway-services-nodes") for name in GATEWAYS),
        *variants("internal/ui/services", where("Service.Port == 80")),
        *variants("connect/intentions", where("Action == allow")),
        *("connect/intentions/match?by=source&name=web", "connect/intentions/match?by=destination&name=db"),
        *variants("connect/intentions/observed", "destination=db"),
    ]

    def gateway(self):
        name = self.one(*GATEWAYS)
        return self.register(Service={"ID": self.one(*IDS), "Service": name, "Kind": GATEWAYS[name], "Port": self.one(80, 81)})

    def entry_row(self):
        service, protocol = self.one(*SERVICES), self.one("http", "http", "tcp")
        linked = [{"Name": name} for name in self.one(["*"], ["web"], SERVICES)]
        destination = self.one({}, {}, {"Destination": {"Addresses": ["example.test"], "Port": 443}})
        resolver = self.one({"ConnectTimeout": self.one("1s", "2s")}, {"Redirect": {"Service": "db"}})
        return self.one(
            {"Kind": "service-defaults", "Name": service, "Protocol": protocol, **destination},
            {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": protocol}},
            {"Kind": "service-resolver", "Name": service, **resolver},
            {"Kind": "terminating-gateway", "Name": "out", "Services": linked},
            {"Kind": "ingress-gateway", "Name": "in", "Listeners": [{"Port": 80, "Protocol": "http", "Services": linked}]},
            {"Kind": "ingress-gateway", "Name": "in", "Listeners": [{"Port": 80, "Services": [{"Name": service}]}]},
            {"Kind": "exported-services", "Name": "default", "Services": [each | {"Consumers": [{"Peer": "p"}]} for each in linked]},
        )

    def entry(self):
        return self.call("PUT", "config", self.entry_row())

    def delete_entry(self):
        return self.call("DELETE", "config/{Kind}/{Name}".format(**self.entry_row()))

    def intention(self):
        path = f"connect/intentions/exact?source={self.one('*', *SERVICES)}&destination={self.one('*', *SERVICES)}"
        return self.call(self.one("PUT", "PUT", "DELETE"), path, {"Action": self.one("allow", "deny")})

    def observed(self):
        pair = {"Source": self.one(*SERVICES), "Destination": "db", "Allowed": self.one(True, False)}
        return self.call(self.one("PUT", "PUT", "DELETE"), "connect/intentions/observed", [pair])


class kv_writes(catalog_writes):
    weights = {"key": 14, "tree": 2, "transaction": 3, "session": 4, "end_session": 1, "lock": 6, "check": 1, "query": 3, "restore": 1}
    lists = [f"kv/{prefix}?{form}" for prefix in PREFIXES for form in ("recurse", "keys", "keys&separator=/")]
    lists += ["kv/a-?keys&separator=--", "kv/?keys&separator=b"]
    reads = [*lists, "kv/a", "kv/a/1", "kv/a/b/?recurse&limit=2", "session/list", "session/node/a1", "query"]

    def __init__(self, server, seed):
        super().__init__(server, seed)
        self.sessions, self.queries = [uuid_of(0)], [uuid_of(0)]
        self.call("PUT", "catalog/register", {"Node": "a1", "Address": "10.0.0.1"})

    def key(self):
        return self.call(self.one("PUT", "PUT", "PUT", "DELETE"), f"kv/{quote(self.one(*KEYS))}?flags={self.one(0, 7)}", self.one("x", "y"))

    def tree(self):
        return self.call("DELETE", f"kv/{self.one(*PREFIXES)}?recurse")

    def operation(self):
        verb = self.one("set", "set", "set", "set", "delete", "delete-tree")
        return {"KV": {"Verb": verb, "Key": self.one(*KEYS), "Value": base64.b64encode(self.random.randbytes(1)).decode()}}

    def session(self):
        row = {"Node": "a1", "LockDelay": "0s", "Behavior": self.one("release", "delete"), "NodeChecks": self.one([], [], ["k1"])}
        created = self.call("PUT", "session/create", row)
        if created.status == 200:
            self.sessions.append(created.json()["ID"])
        return created

    def end_session(self):
        return self.call("PUT", f"session/destroy/{self.one(*self.sessions[-3:])}")

    def lock(self):
        return self.call("PUT", f"kv/{self.one(*KEYS[:5])}?{self.one('acquire', 'acquire', 'release')}={self.sessions[-1]}", "l")

    def query(self):
        row = {"Name": self.one("q1", "q2"), "Service": {"Service": self.one(*SERVICES)}, "Session": self.one("", self.sessions[-1])}
        method = self.one("POST", "POST", "PUT", "DELETE")
        written = self.call(method, "query" if method == "POST" else f"query/{self.queries[-1]}", row)
        if method == "POST" and written.status == 200:
            self.queries.append(written.json()["ID"])
        return written


class acl_writes(writes):
    weights = {"policy": 4, "role": 4, "token": 4, "delete": 2}
    reads = ["acl/policies", "acl/roles", "acl/tokens", "acl/policy/name/p1", "acl/role/name/r1", "acl/auth-methods", "acl/binding-rules"]

    def __init__(self, server, seed):
        super().__init__(server, seed)
        self.ids = {"policy": [], "role": [], "token": []}

    def links(self, kind):
        return [{"ID": each} for each in self.some(self.ids[kind])]

    def upsert(self, kind, **row):
        known = self.one(None, *self.ids[kind])
        written = self.call("PUT", f"acl/{kind}/{known}" if known else f"acl/{kind}", row)
        if written.status == 200 and not known:
            self.ids[kind].append(written.json()["AccessorID" if kind == "token" else "ID"])
        return written

    def policy(self):
        return self.upsert("policy", Name=self.one("p1", "p2", "p3"), Rules=self.one("", 'operator = "read"'))

    def role(self):
        return self.upsert("role", Name=self.one("r1", "r2", "r3"), Policies=self.links("policy"))

    def token(self):
        return self.upsert("token", Policies=self.links("policy"), Roles=self.links("role"))

    def delete(self):
        kind = self.one(*self.ids)
        return self.call("DELETE", f"acl/{kind}/{self.ids[kind].pop(0) if self.ids[kind] else uuid_of(0)}")
