"""The fixed lives. Each is a function of a Life, and the same for both programs."""

import json
import time

from lifecycle.layouts import Token, another, ansible, compose, join

LIVES = {}


def fixed(function):
    LIVES[function.__name__] = function
    return function


def form(life, layout, **size):
    servers, clients = layout(life, **size)
    life.boot(*servers, *clients)
    life.serves("all hosts boot")
    return servers, clients


def compose_with_expect_on(life, count):
    """The servers with the setting have the highest node IDs, which are otherwise random."""
    servers, (client,) = compose(life, clients=1, expecting=count)
    for n, server in enumerate(servers):
        server.flags.append(f"-node-id={9 - n}0000000-0000-4000-8000-000000000000")
    join(servers[:1], [])
    join([*servers[1:], client], servers[:1])
    life.boot(*servers, client)
    life.serves("all hosts boot")


@fixed
def bootstrap_expect_on_one_server(life):
    compose_with_expect_on(life, 1)


@fixed
def bootstrap_expect_on_two_servers(life):
    compose_with_expect_on(life, 2)


@fixed
def ansible_role(life):
    servers, clients = form(life, ansible)
    Token(life).revoke()
    for server in servers:
        life.shut_down(server)
        life.boot(server)
        life.serves(f"{server.name} reboots")
    life.power_off(*servers, *clients)
    life.boot(*reversed(servers), *clients)
    life.serves("all hosts lose power and boot")


@fixed
def dev_agents_join_the_first(life):
    first, *others = (life.add(f"dev-{n + 1}", "-dev") for n in range(3))
    join(others, [first])
    life.boot(first, *others)
    life.serves("all hosts boot")


@fixed
def dev_agents_list_each_other(life):
    agents = [life.add(f"dev-{n + 1}", "-dev") for n in range(3)]
    join(agents, agents)
    life.boot(*agents)
    life.serves("all hosts boot")


@fixed
def dev_client(life):
    server, client = life.add("dev-1", "-dev"), life.add("client-1", "-dev", "-server=false")
    join([client], [server])
    life.boot(server, client)
    life.serves("all hosts boot")


def alive_members(host):
    return {member["Name"] for member in host.get("/v1/agent/members").json() if member["Status"] == 1}


@fixed
def zone_returns_after_a_recovery(life):
    (survivor, *lost_servers), (client, lost_client) = form(life, ansible)
    token = Token(life)
    replicated = time.monotonic()
    life.expect(lambda: token.works(survivor, "?stale") and not life.traffic.missing_keys(survivor, "stale"), "replication to the survivor")
    life.power_off(*lost_servers, lost_client)
    life.destroy_writes(since=replicated)
    # No operator is faster than this.
    for host in (survivor, client):
        life.expect(lambda host=host: alive_members(host) == {survivor.name, client.name}, f"failure detection at {host.name}")

    life.shut_down(survivor)
    peer = {"id": (survivor.data / "node-id").read_text().strip(), "address": f"{survivor.address}:8300", "non_voter": False}
    (survivor.data / "raft/peers.json").write_text(json.dumps([peer]))
    life.boot(survivor)
    life.serves("a zone with two servers is lost, and the third recovers with peers.json")

    new_servers = [another(life, f"server-{n}", survivor) for n in (4, 5)]
    join(new_servers, [survivor, *new_servers])
    life.boot(*new_servers)
    for server in lost_servers:
        life.put(client, f"/v1/agent/force-leave/{server.name}")
    life.serves("two new servers replace the lost ones")

    token.revoke()
    life.boot(*lost_servers, lost_client)
    life.serves("the zone returns")


def client_from_staging(life):
    """It has run under a server that no later host can reach."""
    (staging,), (client,) = form(life, compose, servers=1, clients=1, prefix="stage-")
    life.shut_down(client)
    life.power_off(staging)
    life.destroy_writes()
    return client


@fixed
def image_from_staging(life):
    builder = client_from_staging(life)
    _, (client,) = form(life, compose, clients=1)
    copy = another(life, "client-2", client)
    copy.install_image_of(builder)
    life.boot(copy)
    life.serves("the staging client's image boots in production")


def recreate_servers(life, *servers):
    for server in servers:
        life.shut_down(server)
        server.erase()
    life.destroy_writes()
    life.boot(*servers)
    life.serves("every server is recreated empty")


@fixed
def server_recreated_without_its_volume(life):
    (server,), _ = form(life, compose, servers=1, clients=1)
    recreate_servers(life, server)


@fixed
def server_recreated_without_its_intentions(life):
    (server,), (client,) = form(life, compose, servers=1, clients=1)

    def is_allowed(host):
        response = host.get("/v1/connect/intentions/check?source=web&destination=db")
        return response.status == 200 and response.json()["Allowed"]

    life.expect(lambda: is_allowed(client), "a connection without an intention")
    life.put(client, "/v1/config", {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "deny"}]})
    life.expect(lambda: not is_allowed(client), "the intention")
    # The empty server cannot know better.
    life.traffic.forbidden["a denied connection is allowed"] = lambda host: host is client and is_allowed(host)
    life.serves("an intention denies a connection")
    recreate_servers(life, server)


@fixed
def four_restarts_of_a_server(life):
    (*_, server), _ = form(life, compose, clients=3)
    for _ in range(4):
        life.shut_down(server)
        life.serves(f"{server.name} shuts down")
        life.boot(server)
        life.serves(f"{server.name} boots")


@fixed
def four_power_cycles_of_a_client(life):
    _, (*_, client) = form(life, compose, clients=3)
    for _ in range(4):
        life.power_off(client)
        life.serves(f"{client.name} loses power")
        life.boot(client)
        life.serves(f"{client.name} boots")


@fixed
def leader_loses_power(life):
    form(life, compose)
    leader = life.leader()
    life.power_off(leader)
    life.serves("the leader loses power")
    life.boot(leader)
    life.serves("it boots")
