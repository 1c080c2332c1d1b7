"""Clusters as people publish them. Each function returns the servers and the clients, not yet booted."""

from support.access import ROOT

GOSSIP_KEY = "bGlmZWN5Y2xlIHRlc3RzIG9ubHksIG5vIHNlY3JldCE="
ROLE = {"datacenter": "dc1", "encrypt": GOSSIP_KEY, "leave_on_terminate": False, "rejoin_after_leave": True}
ACL = {"enabled": True, "default_policy": "deny", "down_policy": "extend-cache", "enable_token_persistence": True}
TOKENS = {"agent": ROOT, "default": ROOT}


def join(hosts, servers):
    for host in hosts:
        host.join = [server.address for server in servers]


def compose(life, servers=3, clients=2, prefix="", expecting=None):
    """Flags only. The first `expecting` servers have -bootstrap-expect; by default all."""
    servers = [life.add(f"{prefix}server-{n + 1}", "-server", "-client=0.0.0.0") for n in range(servers)]
    for server in servers[:expecting]:
        server.flags.append(f"-bootstrap-expect={len(servers)}")
    clients = [life.add(f"{prefix}client-{n + 1}", "-client=0.0.0.0") for n in range(clients)]
    join(servers + clients, servers)
    return servers, clients


def ansible(life, servers=3, clients=2):
    """Configuration files, with a gossip key and ACLs that deny by default."""
    server = {"server": True, "bootstrap_expect": servers, "acl": ACL | {"tokens": TOKENS | {"initial_management": ROOT}}}
    servers = [life.add(f"server-{n + 1}", **ROLE, **server) for n in range(servers)]
    clients = [life.add(f"client-{n + 1}", **ROLE, acl=ACL | {"tokens": TOKENS}) for n in range(clients)]
    join(servers + clients, servers)
    return servers, clients


def another(life, name, like):
    """One more host with the same configuration."""
    host = life.add(name, *like.flags, **like.settings)
    host.join = like.join
    return host


class Token:
    """Reads a key until it is revoked. From then on, all traffic tries it."""

    ACCESSOR, SECRET = "11111111-aaaa-4aaa-8aaa-111111111111", "22222222-bbbb-4bbb-8bbb-222222222222"

    def __init__(self, life):
        self.life = life
        leader = life.leader()
        life.put(leader, "/v1/kv/secret", "value")
        life.put(leader, "/v1/acl/policy", {"Name": "reader", "Rules": 'key "secret" { policy = "read" }'})
        life.put(leader, "/v1/acl/token", {"AccessorID": self.ACCESSOR, "SecretID": self.SECRET, "Policies": [{"Name": "reader"}]})
        for host in life.live():
            life.expect(lambda host=host: self.works(host), f"the new token at {host.name}")

    def works(self, host, query=""):
        return host.get(f"/v1/kv/secret{query}", token=self.SECRET).status == 200

    def revoke(self):
        self.life.put(self.life.leader(), f"/v1/acl/token/{self.ACCESSOR}", method="DELETE")
        self.life.traffic.forbidden["a deleted token works"] = self.works
