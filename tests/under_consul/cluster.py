"""Datacenters of real Consul servers, and hosts that run either program. $CONSUL names Consul's binary."""

import contextlib
import http.client
import json
import os
import subprocess
import uuid

from support.access import ROOT, ask
from support.agent import agent, wait_for
from support.certificates import authority
from support.ports import free_port, ports_of_its_own

CONSUL = os.environ.get("CONSUL")
GOSSIP_KEY = "A" * 43 + "="
REFUSAL = "the servers run Consul"
TIMEOUT = 90


def eventually(condition, what):
    return wait_for(condition, seconds=TIMEOUT, every=0.05, what=what)


def merged(base, more):
    both = {key: merged(base[key], value) for key, value in more.items() if isinstance(value, dict) and key in base}
    return base | more | both


class Host(agent):
    """One configuration and data directory. `config` may be changed before each run()."""

    def __init__(self, home, name, config, root=ROOT):
        self.name, self.home, self.root, self.process, self.environment = name, home, root, None, None
        self.home.mkdir()
        self.data_dir, self.config_file = home / "data", home / "agent.json"
        own = {"node_name": name, "data_dir": str(self.data_dir), "bind_addr": "127.0.0.1", "disable_update_check": True}
        self.config = merged(own | {"ports": ports_of_its_own() | {"grpc": free_port()}}, config)
        self.ports = self.config["ports"]
        self.port = self.ports["http"]

    def address(self, port="serf_lan"):
        return f"{self.config['bind_addr']}:{self.ports[port]}"

    def run(self, binary, *flags, wait=True):
        """Kills the program that runs here, if any, and starts this one."""
        if self.process:
            self.kill()
        self.config_file.write_text(json.dumps(self.config))
        self.binary, self.command = binary, [binary, "agent", "-config-file", self.config_file, *flags]
        self.start(wait)
        return self

    def wait_for_leader(self):
        def is_registered():
            found = ask(self, "GET", f"/v1/health/node/{self.name}", self.root)
            return found.status == 200 and any((each["CheckID"], each["Status"]) == ("serfHealth", "passing") for each in found.json())

        eventually(lambda: self.has_leader() and is_registered(), f"{self.name} in the catalog")

    def api(self, method, path, body=None, token=None):
        """A request below /v1/ that must succeed, by default with the management token. Decodes JSON."""
        response = ask(self, method, f"/v1/{path}", self.root if token is None else token, body)
        assert response.status == 200, f"{method} {path}: {response.status} {response.text}"
        return response.json() if response.body and "json" in response.headers.get("content-type", "") else response.body

    def watch(self, path, index):
        """Sends a blocking query; `path` has a query string. Returns its connection, for `with`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        connection.request("GET", f"/v1/{path}&index={index}", headers={"X-Consul-Token": self.root})
        return contextlib.closing(connection)

    def cli(self, binary, *words, token=None):
        known = {"CONSUL_HTTP_ADDR": f"127.0.0.1:{self.port}", "CONSUL_HTTP_TOKEN": self.root if token is None else token}
        return subprocess.run([binary, *words], env=os.environ | known, capture_output=True, text=True, timeout=2 * TIMEOUT, check=False)


class Cluster:
    """A datacenter with the servers s1, s2, ... It is dc1, or dc2 if it has a `primary`. `config` is merged into each server's.

    Each of FEATURES can be turned off, as in acl=False. With TLS but without auto_encrypt, clients have certificate files."""

    FEATURES = ("encrypt", "tls", "auto_encrypt", "connect", "acl")
    host_type = Host

    def __init__(self, folder, primary=None, root=ROOT, **features):
        assert set(features) <= set(self.FEATURES), features
        self.features = primary.features if primary else {each for each in self.FEATURES if features.get(each, True)}
        self.folder, self.primary, self.name = folder, primary or self, "dc2" if primary else "dc1"
        self.root = primary.root if primary else root
        self.authority = primary.authority if primary else authority(folder / "ca")
        self.server_port = free_port()  # shared, because auto_encrypt dials the client's own server port
        self.hosts, self.servers = [], []

    def start(self, servers=1, config=None, binary=CONSUL):
        self.servers = [self.server(f"s{n + 1}", {"bootstrap_expect": servers} | (config or {})) for n in range(servers)]
        for each in self.servers:
            each.config["retry_join"] = [one.address() for one in self.servers]
            each.run(binary, wait=False)
        for each in self.servers:
            each.wait_for_leader()
        for each in self.servers if "acl" in self.features else []:
            each.api("PUT", "agent/token/agent", {"Token": self.give_agent_token(each)})
        eventually(lambda: sum(each["Voter"] for each in self.peers()) == servers, "all voters")
        if "connect" in self.features:
            eventually(lambda: ask(self.servers[0], "GET", "/v1/agent/connect/ca/leaf/ready", self.root).status == 200, "the CA")
        return self

    def host(self, name, config):
        common = {
            "datacenter": self.name,
            "primary_datacenter": "dc1",
            "node_id": str(uuid.uuid5(uuid.NAMESPACE_DNS, f"{name}.{self.name}")),
            "ports": {"server": self.server_port},
            "retry_join": [each.address() for each in self.servers],
            "retry_interval": "1s",
            "connect": {"enabled": "connect" in self.features},
        }
        if "encrypt" in self.features:
            common["encrypt"] = GOSSIP_KEY
        if "acl" in self.features:
            common["acl"] = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True, "tokens": {}}
        if "tls" in self.features:
            common["tls"] = {"internal_rpc": {"ca_file": str(self.authority.file), "verify_outgoing": True, "verify_server_hostname": True}}
        self.hosts.append(self.host_type(self.folder / name, name, merged(common, config), self.root))
        return self.hosts[-1]

    def server(self, name, config):
        """A server's host, not yet running."""
        own = {"server": True, "bind_addr": f"127.0.0.{len(self.hosts) + 1}", "autopilot": {"server_stabilization_time": "1s"}}
        own["performance"] = {"raft_multiplier": 1 if config.get("bootstrap_expect") == 1 else 3}
        if "tls" in self.features:
            own["tls"] = {"internal_rpc": self.authority.sign("server", self.name) | {"verify_incoming": True}}
            own["auto_encrypt"] = {"allow_tls": self.has_auto_encrypt()}
        if self.primary is not self:
            own |= {"retry_join_wan": [each.address("serf_wan") for each in self.primary.servers], "retry_interval_wan": "1s"}
        if "acl" in self.features:
            replicating = {"enable_token_replication": True, "tokens": {"replication": self.root}}
            own["acl"] = {"tokens": {"initial_management": self.root}} if self.primary is self else replicating
        return self.host(name, merged(own, config))

    def client(self, name="c1", config=None):
        """A client's host, not yet running: call run(CONSUL) or run(BINARY)."""
        own = {}
        if self.has_auto_encrypt():
            own["auto_encrypt"] = {"tls": True}
        elif "tls" in self.features:
            own["tls"] = {"internal_rpc": self.authority.sign("client", self.name)}
        host = self.host(name, merged(own, config or {}))
        if "acl" in self.features and "agent" not in host.config["acl"]["tokens"]:
            self.give_agent_token(host)
        return host

    def has_auto_encrypt(self):
        return {"tls", "auto_encrypt", "connect"} <= self.features

    def give_agent_token(self, host):
        secret = host.config["acl"]["tokens"]["agent"] = str(uuid.uuid5(uuid.NAMESPACE_DNS, f"agent.{host.name}.{self.name}"))
        return self.token(SecretID=secret, NodeIdentities=[{"NodeName": host.name, "Datacenter": self.name}])

    def running(self):
        return [each for each in self.servers if each.process.poll() is None]

    def api(self, method, path, body=None, token=None):
        return self.running()[0].api(method, path, body, token)

    def token(self, rules=None, **fields):
        """Returns the secret once every server has the token, because Consul's clients cache a follower's "ACL not found"."""
        if rules:
            fields["Policies"] = [{"ID": self.primary.api("PUT", "acl/policy", {"Name": f"p-{uuid.uuid4()}", "Rules": rules})["ID"]}]
        made = self.primary.api("PUT", "acl/token", fields)
        path = f"/v1/acl/token/{made['AccessorID']}?stale"
        eventually(lambda: all(ask(each, "GET", path, self.root).status == 200 for each in self.running()), "the token's replication")
        return made["SecretID"]

    def peers(self):
        found = ask(self.running()[0], "GET", "/v1/operator/raft/configuration", self.root)
        return found.json()["Servers"] if found.status == 200 else []

    def leader(self):
        def find():
            names = [each["Node"] for each in self.peers() if each["Leader"]]
            return next((each for each in self.running() if each.name in names), None)

        return eventually(find, "a leader")

    def close(self):
        for each in self.hosts:
            if each.process:
                each.kill()
                print(f"-- {each.name}.{self.name}", *each.log_text().splitlines()[-25:], sep="\n")
                each.close()
