"""A datacenter of three servers and a client agent, all of which may be killed."""

from support.agent import wait_for
from support.ports import free_port

FAST_GOSSIP = {"probe_interval": "100ms", "probe_timeout": "80ms", "gossip_interval": "40ms", "suspicion_mult": 3}


def peers(agent, query=""):
    """The servers that Raft knows, by name."""
    answer = agent.get("/v1/operator/raft/configuration" + query)
    assert answer.status == 200, answer.text
    return {server["Node"]: server for server in answer.json()["Servers"]}


def voters(agent):
    return sorted(name for name, server in peers(agent).items() if server["Voter"])


class datacenter:
    """Three servers s1, s2, s3 and a client agent c1, each at a loopback address of its own."""

    def __init__(self, agents, autopilot, **settings):
        self.agents = agents
        self.settings = settings
        self.ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port()}
        self.autopilot = autopilot
        names = ["s1", "s2", "s3"]
        self.servers = {name: self.add(n + 1, name, "-server", "-bootstrap-expect=3", wait=False) for n, name in enumerate(names)}
        self.client = self.add(4, "c1")
        wait_for(lambda: self.client.get("/v1/operator/raft/configuration").status == 200, seconds=20, what="the default token")
        wait_for(lambda: voters(self.client) == names, seconds=20, what="a vote for all three")

    def add(self, n, name, *flags, wait=True):
        port = free_port()
        config = {
            "ports": {**self.ports, "http": port},
            "autopilot": self.autopilot,
            "gossip_lan": FAST_GOSSIP,
            "retry_join": [f"127.0.0.{i + 1}:{self.ports['serf_lan']}" for i in range(3)],
            "retry_interval": "1s",
            **self.settings,
        }
        return self.agents(f"-node={name}", f"-bind=127.0.0.{n}", *flags, config=config, server=False, port=port, wait=wait)

    def leader(self):
        """None while nobody leads."""
        return next((name for name, server in peers(self.client).items() if server["Leader"]), None)

    def follower(self):
        leader = wait_for(self.leader, what="a leader")
        return next(name for name in sorted(self.servers) if name != leader)
