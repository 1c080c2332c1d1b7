"""Starts clusters that can be peered, and peers them. Each server has a loopback address of its own.

east, west = server(agents, "east"), server(agents, "west")
peer(east, west)  # east dials; each knows the other by its datacenter's name
export(west, "east", "web")
"""

from support.agent import wait_for
from support.datacenter import FAST_GOSSIP, voters
from support.ports import free_port


def own_ports(**more):
    return {name: free_port() for name in ("http", "server", "serf_lan", "serf_wan", "grpc_tls")} | {"dns": -1, "grpc": -1, **more}


def server(agents, datacenter, *flags, ports=None, **settings):
    """A cluster of one server. `agents` is the fixture; `ports` adds to or replaces the usual ones."""
    ports = own_ports(**(ports or {}))
    started = agents(*flags, config={"datacenter": datacenter, "ports": ports, **settings}, port=ports["http"])
    started.datacenter = datacenter
    return started


def servers(agents, datacenter, first_host=1, **settings):
    """A cluster of three servers, s1 to s3, at 127.0.0.`first_host` and the next two addresses."""
    shared = own_ports()
    hosts = [f"127.0.0.{first_host + n}" for n in range(3)]
    started = []
    for n, host in enumerate(hosts):
        config = {
            "datacenter": datacenter,
            "ports": {**shared, "http": free_port()},
            "addresses": {"grpc_tls": host},
            "autopilot": {"server_stabilization_time": "100ms", "cleanup_dead_servers": False},
            "gossip_lan": FAST_GOSSIP,
            "retry_join": [f"{each}:{shared['serf_lan']}" for each in hosts],
            "retry_interval": "1s",
            **settings,
        }
        flags = [f"-node=s{n + 1}", f"-bind={host}", "-server", "-bootstrap-expect=3"]
        started.append(agents(*flags, config=config, server=False, port=config["ports"]["http"], wait=False))
        started[-1].datacenter, started[-1].host = datacenter, host
    for each in started:
        each.wait_for_leader()
    wait_for(lambda: len(voters(started[0])) == 3, seconds=20, what="a vote for all three")
    return started


def leader_of(cluster):
    """Of what servers() returned; waits for one."""

    def find():
        running = [each for each in cluster if each.process.poll() is None]
        return next((each for each in running if each.get("/v1/status/leader").json().startswith(each.host + ":")), None)

    return wait_for(find, seconds=20, what="a leader")


def generate_token(acceptor, name, headers=None, **body):
    answer = acceptor.request("POST", "/v1/peering/token", {"PeerName": name, **body}, headers)
    assert answer.status == 200, answer.text
    return answer.json()["PeeringToken"]


def establish(dialer, name, token, headers=None, **body):
    """The response, whatever its status."""
    return dialer.request("POST", "/v1/peering/establish", {"PeerName": name, "PeeringToken": token, **body}, headers)


def read(node, name, headers=None):
    """The peering; {} if there is none, or no leader."""
    answer = node.get(f"/v1/peering/{name}", headers=headers)
    return answer.json() if answer.status == 200 else {}


def wait_for_state(node, name, state, headers=None, seconds=30):
    def find():
        found = read(node, name, headers)
        return found if found.get("State") == state else None

    return wait_for(find, seconds=seconds, every=0.05, what=f"the state {state} of peering {name}")


def peer(dialer, acceptor, dialer_name=None, acceptor_name=None, headers=None, addresses=()):
    """Returns once both sides are ACTIVE. `dialer_name` is what the acceptor calls the dialer, by default its datacenter.
    `addresses`: what to dial instead of the acceptor's servers, such as a proxy that a test cuts."""
    dialer_name, acceptor_name = dialer_name or dialer.datacenter, acceptor_name or acceptor.datacenter
    token = generate_token(acceptor, dialer_name, headers, ServerExternalAddresses=list(addresses))
    answer = establish(dialer, acceptor_name, token, headers)
    assert answer.status == 200, answer.text
    wait_for_state(dialer, acceptor_name, "ACTIVE", headers)
    wait_for_state(acceptor, dialer_name, "ACTIVE", headers)


def export(node, peer_name, *services, headers=None):
    """Replaces the exported-services entry."""
    entry = {
        "Kind": "exported-services",
        "Name": "default",
        "Services": [{"Name": each, "Consumers": [{"Peer": peer_name}]} for each in services],
    }
    answer = node.put("/v1/config", entry, headers=headers)
    assert answer.status == 200, answer.text
