"""A seeded server, troupe or Consul, that returns to its seeded state after each case."""

import json

from support.agent import agent, wait_for
from support.ports import free_port, ports_of_its_own

TIMEOUT = 60
CONSTANTS = {
    name: f"{number}0000000-0000-4000-8000-000000000000"
    for number, name in enumerate(["secret", "token", "token_secret", "weak", "weak_secret", "unused_id", "n1_id", "n2_id", "db1_id"], 1)
} | {f"key{number}": letter * 42 + "A=" for number, letter in enumerate("ABC", 1)}
SERVICES = [
    {"ID": "web1", "Name": "web", "Port": 80, "Tags": ["v1", "blue"]},
    {"ID": "web-proxy", "Name": "web-proxy", "Kind": "connect-proxy", "Port": 81}
    | {"Proxy": {"DestinationServiceName": "web", "DestinationServiceID": "web1"}},
]
KEYS = {"app/a": "one", "app/dir/": "", "app/dir/b?flags=7": "two\nlines", "app/x-y%20z": "<&>", "apple": "three"}


class Server(agent):
    def __init__(self, binary, tls, node="n1", **overrides):
        ports = ports_of_its_own() | {name: free_port() for name in ("https", "grpc", "grpc_tls")}
        self.values = CONSTANTS | {f"{name}_port": port for name, port in ports.items()}
        tokens = dict.fromkeys(["initial_management", "agent"], CONSTANTS["secret"])
        config = {
            "ports": ports,
            "node_id": CONSTANTS[f"{node}_id"],
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "encrypt": CONSTANTS["key1"],
            "tls": {"https": tls | {"verify_incoming": True}},
            "connect": {"enabled": True},
            "disable_update_check": True,
            "disable_remote_exec": False,
            "performance": {"raft_multiplier": 1, "leave_drain_time": "1ms"},
        } | overrides
        is_server = config.get("server", True)
        super().__init__(f"-node={node}", config=config, server=is_server, port=ports["http"], wait=False, binary=binary)
        wait_for(self.has_leader if is_server else lambda: self.get("/"), TIMEOUT, what="the agent's start")

    def attempt(self, method, path, body=None):
        return self.request(method, f"/v1/{path}", body, {"X-Consul-Token": CONSTANTS["secret"]}, TIMEOUT)

    def write(self, path, body=None, method="PUT"):
        response = self.attempt(method, path, body)
        assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
        return json.loads(response.body or "null")

    def read(self, path):
        """`list > item/{Field}` reads each item of a list. A path that begins with a slash is read without a token."""
        path, _, item = path.partition(" > ")
        try:
            response = self.get(path, timeout=TIMEOUT) if path.startswith("/") else self.attempt("GET", path)
        except ConnectionError:
            return "stopped"
        if response.status != 200:
            return response.status
        return [self.read(item.format(**each)) for each in response.json()] if item else response.json()

    def has_synced_services(self):
        node = self.read("agent/self")["Config"]["NodeName"]
        return self.read("agent/services").keys() <= self.read(f"catalog/node/{node}")["Services"].keys()

    def wait_until_ready(self):
        for path, field in ("acl/token/self", "SecretID"), ("connect/ca/roots", "Roots"), ("operator/autopilot/state", "Healthy"):
            wait_for(lambda path=path, field=field: isinstance(found := self.read(path), dict) and found.get(field), TIMEOUT, what=path)
        wait_for(lambda: self.read("health/service/consul?passing"), TIMEOUT, what="the server's registration")

    def seed(self, signing_key):
        self.wait_until_ready()
        self.seed_services()
        self.seed_acl(signing_key)
        service = {"Service": "db", "Port": 5432, "Tags": ["v2", "main"]}
        check = {"CheckID": "disk", "Name": "disk", "Status": "warning", "ServiceID": "db"}
        node = {"ID": CONSTANTS["db1_id"], "Node": "db1", "Address": "127.0.0.2", "NodeMeta": {"rack": "a", "zone": "b"}}
        self.write("catalog/register", node | {"Service": service, "Check": check})
        self.values["session"] = self.write("session/create", {"Name": "seed", "LockDelay": "1ms"})["ID"]
        for key, value in (KEYS | {f"held?acquire={self.values['session']}": "mine"}).items():
            self.write(f"kv/{key}", value)
        self.write("config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"})
        intention = {"SourceName": "web", "DestinationName": "db", "Action": "allow", "Meta": {"old": "1"}, "Description": "seed"}
        self.values["intention"] = self.write("connect/intentions", intention, "POST")["ID"]
        self.write("connect/intentions/exact?source=*&destination=api", {"Action": "deny"})
        self.write("operator/keyring", {"Key": CONSTANTS["key2"]}, "POST")
        self.write("event/fire/seed", "payload")
        self.peering_token("seed")
        wait_for(lambda: self.read("event/list") and len(self.read("catalog/services")) == 4, TIMEOUT, what="the event and the services")
        # Consul's leader can overwrite these when it registers the server, until the agent's next full synchronization.
        addresses = dict.fromkeys(["lan", "lan_ipv4", "wan", "wan_ipv4"], "127.0.0.1")
        own = {"ID": CONSTANTS["n1_id"], "Node": "n1", "Address": "127.0.0.1", "NodeMeta": self.read("agent/self")["Meta"]}
        self.write("catalog/register", own | {"TaggedAddresses": addresses})
        self.snapshot = self.attempt("GET", "snapshot").body

    def seed_coordinate(self):
        self.write("coordinate/update", {"Node": "n1", "Coord": self.read("agent/self")["Coord"]})
        wait_for(lambda: self.read("coordinate/nodes"), TIMEOUT, what="the next batch of coordinates")

    def peering_token(self, name):
        return self.write("peering/token", {"PeerName": name, "Meta": {"old": "1"}}, "POST")["PeeringToken"]

    def seed_services(self):
        for service in self.read("agent/services"):
            self.attempt("PUT", f"agent/service/deregister/{service}")
        for service in SERVICES:
            self.write("agent/service/register", service)
        self.write("agent/maintenance?enable=false")

    def seed_acl(self, signing_key):
        links = {"Policies": [{"Name": "policy1"}], "ServiceIdentities": [{"ServiceName": "old"}]}
        links["NodeIdentities"] = [{"NodeName": "old", "Datacenter": "dc1"}]
        for kind, fields in ("policy", {"Rules": 'key "app/a" { policy = "read" }', "Datacenters": ["dc1"]}), ("role", links):
            for name in f"{kind}1", f"{kind}2":
                self.values[name] = self.write(f"acl/{kind}", {"Name": name, "Description": "seed"} | fields)["ID"]
        for name, fields in ("token", links | {"Roles": [{"Name": "role1"}]}), ("weak", {}):
            self.write("acl/token", {"AccessorID": CONSTANTS[name], "SecretID": CONSTANTS[f"{name}_secret"], "Description": name} | fields)
        config = {"JWTValidationPubKeys": [signing_key.pem], "ClaimMappings": {"sub": "sub"}}
        method = {
            "Name": "jwt1",
            "Type": "jwt",
            "DisplayName": "Seed",
            "Description": "seed",
            "MaxTokenTTL": "2h",
            "TokenLocality": "local",
        }
        self.write("acl/auth-method", method | {"Config": config})
        rule = {"AuthMethod": "jwt1", "Description": "seed", "BindType": "role", "BindName": "role1", "Selector": "value.sub == me"}
        self.values["rule"] = self.write("acl/binding-rule", rule)["ID"]

    def restore(self, paths):
        if "agent/services" in paths:
            self.seed_services()
        else:
            self.write("snapshot", self.snapshot)
