"""Several datacenters on this machine."""


class site:
    """A datacenter of servers and clients on this machine."""

    def __init__(self, agents, name):
        self.agents, self.name, self.servers = agents, name, []

    def server(self, *flags, expect=1, wait=True, config=None, **more):
        number = len(self.servers) + 1
        near = [f"-retry-join=127.0.0.1:{self.servers[0].ports['serf_lan']}", "-retry-interval=1s"] if self.servers else []
        first = [f"-bootstrap-expect={expect}"] if expect else []
        port = (config or {}).get("ports", {}).get("http")
        made = self.agents(
            f"-node={self.name}-s{number}",
            f"-datacenter={self.name}",
            "-server",
            *first,
            *near,
            *flags,
            server=False,
            wait=wait,
            config=config,
            port=port,
            **more,
        )
        self.servers.append(made)
        return made

    def client(self, *flags, config=None, **more):
        return self.agents(
            f"-node={self.name}-c1",
            f"-datacenter={self.name}",
            f"-retry-join=127.0.0.1:{self.servers[0].ports['serf_lan']}",
            *flags,
            server=False,
            config=config,
            port=(config or {}).get("ports", {}).get("http"),
            **more,
        )


def wan_address(of):
    return f"127.0.0.1:{of.ports['serf_wan']}"
