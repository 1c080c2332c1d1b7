"""?dc=* and lists. A paused server stands for a datacenter that is cut off."""

import concurrent.futures
import pathlib
import signal
import subprocess

from support import dns, peering
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import BINARY, wait_for
from support.events import events
from support.mesh_traffic import api
from support.ports import free_port
from support.sites import wan_address

ALL = "/v1/health/service/web?dc=*"
PATIENT = "&deadline=10s"
NO_GAPS = {"Unreachable": [], "LastKnown": [], "Denied": []}
READS_WEB = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'


def register(server, number, name="web", tags=()):
    """All datacenters use the same node name and IDs."""
    service = {"Service": name, "ID": f"{name}{number % 10}", "Address": f"192.0.2.{number}", "Port": 80, "Tags": list(tags)}
    api(server, "PUT", "catalog/register", {"Node": "host.a", "Address": "192.0.2.1", "Service": service})


def federate(agents, count=2, **settings):
    servers = [peering.server(agents, "dc1", ports={"dns": free_port()}, **settings)]
    for number in range(2, count + 1):
        servers.append(peering.server(agents, f"dc{number}", f"-retry-join-wan={wan_address(servers[0])}", **settings))
    for number, server in enumerate(servers, 1):
        wait_for(lambda server=server: ask(server, "GET", "/v1/catalog/nodes", ROOT).status == 200, 30, what="the token")
        register(server, 10 * number, tags=[server.datacenter])
    wait_for(lambda: len(numbers(ask(servers[0], "GET", ALL + PATIENT, ROOT))) == count, 30, what="all datacenters")
    return servers


def client_of(agents, server):
    return agents("-node=c1", f"-datacenter={server.datacenter}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)


def numbers(response):
    assert response.status == 200, response.text
    rows = response.json()
    return [int(row["Service"]["Address"].split(".")[3]) for row in (rows["Nodes"] if isinstance(rows, dict) else rows)]


def gaps(response):
    return tuple(response.headers.get(f"x-troupe-{name}") for name in ("unreachable", "last-known", "denied"))


def resolved(server, name):
    return [int(record.value.split(".")[3]) for record in dns.resolve(server.ports["dns"], f"{name}.consul", udp_bytes=4096).answers]


def after(response, wait="20s"):
    return f"{ALL}&index={response.headers['x-consul-index']}&wait={wait}"


def test_one_request_returns_the_instances_of_all_datacenters(agents):
    dc1, dc2, dc3 = federate(agents, 3)
    register(dc3, 31, "db")
    for agent in (dc1, client_of(agents, dc1)):
        for more in ("", "&passing", "&stale", "&cached", "&consistent", "&pretty", "&require-all"):
            response = agent.get(ALL + PATIENT + more)
            assert numbers(response) in ([10, 20, 30], [10, 30, 20]) and gaps(response) == (None, None, None), more
        assert numbers(agent.get("/v1/health/service/web?dc=dc3,DC1,dc3" + PATIENT)) == [10, 30]
        assert numbers(agent.get(ALL + PATIENT + "&tag=dc2")) == numbers(agent.get(ALL + PATIENT + "&filter=dc2+in+Service.Tags")) == [20]
        assert api(agent, "GET", "catalog/services?dc=*" + PATIENT) == {"consul": [], "db": [], "web": ["dc1", "dc2", "dc3"]}
        assert [row["Datacenter"] for row in api(agent, "GET", "catalog/service/web?dc=dc2,dc1" + PATIENT)] == ["dc1", "dc2"]
    assert numbers(dc2.get(ALL + PATIENT))[0] == 20
    listed = run(dc1, "catalog nodes", "-service=web", "-datacenter=*", "-deadline=10s")
    assert (listed.returncode, listed.stdout.count("host.a")) == (0, 3)

    register(dc1, 11)
    orders = set()
    wait_for(lambda: orders.add(tuple(resolved(dc1, "web.service.dc3.dc1.dcs"))) or orders >= {(10, 11, 30), (11, 10, 30)}, 30)
    assert all(order[0] != 30 for order in orders if len(order) == 3)
    wait_for(lambda: resolved(dc1, "dc2.web.service.all.dcs") == [20], what="a tag in DNS")


def test_mistakes_are_named(agents):
    agent = agents()
    register(agent, 10)
    too_many = ",".join(f"dc{number}" for number in range(129))
    causes = {
        ",": "names no datacenter",
        "dc*": '"dc*" is not',
        too_many: "at most 128",
        "*&deadline=1h": "deadline",
        "*&require-all=x": "all",
        "*&max-last-known=-1s": "max-last-known",
    }
    for query, cause in causes.items():
        response = agent.get(f"/v1/health/service/web?dc={query}")
        assert response.status == 400 and cause in response.text, query
    assert agent.get(ALL + "&filter=Nothing==1").text == agent.get("/v1/health/service/web?filter=Nothing==1").text
    typo = agent.get("/v1/health/service/web?dc=dc1,cd2,east.peer")
    assert (numbers(typo), gaps(typo)) == ([10], ("cd2,east.peer", None, None))
    assert "Only the types service" in run(agent, "watch", "-type=nodes", "-datacenter=*").stderr
    unknown = agent.get("/v1/health/service/web?dc=cd1,cd2")
    assert unknown.status == 500 and unknown.text.endswith("unknown: cd1,cd2")
    assert agent.put("/v1/kv/a?dc=*", "1").text == agent.get("/v1/catalog/nodes?dc=*").text == "No path to datacenter"


def test_an_unreachable_datacenter_is_never_empty(agents):
    dc1, dc2 = federate(agents)
    client = client_of(agents, dc1)
    register(dc2, 21, "remote")
    stream = events(client, ALL + PATIENT + "&stream=changes", seconds=90)
    assert stream.next().data == NO_GAPS
    assert len(stream.next().data) == 2
    before = client.get(ALL + PATIENT)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        woken = pool.submit(client.get, after(before) + PATIENT)
        register(dc2, 22)
        assert numbers(woken.result()) == [10, 20, 22]
    assert stream.next().data["Service"]["ID"] == "web2"

    dc2.pause()
    partial = client.get(ALL)
    assert (numbers(partial), gaps(partial)) == ([10], ("dc2", None, None))
    assert stream.next().data == {**NO_GAPS, "Unreachable": ["dc2"], "LastKnown": ["dc2"]}
    assert [stream.next().data["Checks"][-1]["CheckID"] for _ in range(2)] == ["_last_known"] * 2
    strict = client.get(ALL + "&require-all")
    assert strict.status == 503 and "dc2" in strict.text
    listed = run(client, "catalog instances", "-service=web", "-datacenter=*")
    assert listed.returncode == 2 and "192.0.2.10:80" in listed.stdout and "dc2" in listed.stderr
    wait_for(lambda: resolved(dc1, "web.service.all.dcs") == [10], what="the reachable instances in DNS")
    assert dns.resolve(dc1.ports["dns"], "remote.service.all.dcs.consul").code == dns.SERVFAIL
    register(dc1, 11)
    assert stream.next().data["Service"]["ID"] == "web1"
    watched = client.get(after(woken.result()))
    assert (numbers(watched), gaps(watched)) == ([10, 11, 20, 22], ("dc2", "dc2", None))
    moved = dc1.get(after(watched))
    assert (numbers(moved), gaps(moved)) == ([10, 11], ("dc2", None, None)), "this agent never had the rows of dc2"

    dc2.process.send_signal(signal.SIGCONT)
    assert stream.next().data == NO_GAPS
    assert [stream.next().data["Checks"] for _ in range(2)] == [[], []]
    api(dc2, "PUT", "catalog/deregister", {"Node": "host.a", "ServiceID": "web0"})
    removal = stream.next()
    assert (removal.kind, removal.data) == ("delete", {"Node": "host.a", "ServiceID": "web0", "Datacenter": "dc2", "PeerName": None})


def test_watchers_learn_that_a_datacenter_has_lost_its_quorum(agents):
    survivor, *others = peering.servers(agents, "dc1")
    dc2 = peering.server(agents, "dc2", f"-retry-join-wan={wan_address(survivor)}")
    register(survivor, 10)
    register(dc2, 20)
    streams = []
    for agent in (survivor, client_of(agents, survivor), dc2, client_of(agents, dc2)):
        wait_for(lambda agent=agent: len(numbers(agent.get(ALL + PATIENT))) == 2, 30, what="both datacenters")
        streams.append(events(agent, ALL + PATIENT + "&stream=changes", seconds=40))
    local = events(survivor, "/v1/health/services?stream=changes")

    def expect(is_awaited):
        for number, stream in enumerate(streams):
            wait_for(lambda stream=stream: is_awaited(stream.line()), 40, what=f"the event of stream {number}")

    register(survivor, 11)
    expect(lambda line: line == "event: put")
    for server in others:
        server.kill()
    expect(lambda line: '"LastKnown":["dc1"]' in line)
    wait_for(lambda: local.line() == ": No cluster leader", 20, what="the cause")
    others[0].start()
    expect(lambda line: '"LastKnown":[]' in line)
    register(survivor, 12)
    # The third server's failure may come first.
    wait_for(lambda: '"ID":"web2"' in local.line(), 20, what="the new instance")


def test_a_server_that_restarts_during_an_outage_still_names_the_datacenter(agents):
    dc1, dc2 = federate(agents)
    before = dc1.get(ALL + PATIENT)
    saved = pathlib.Path(dc1.data_dir, "datacenters")
    wait_for(saved.exists, what="the saved names")
    dc2.kill()
    dc1.kill()
    saved.write_text(saved.read_text(), encoding="utf-8-sig", newline="\r\n")  # as an editor may save it
    dc1.start()
    partial = dc1.get(ALL + PATIENT)
    assert (numbers(partial), gaps(partial)) == ([10], ("dc2", None, None))
    assert numbers(dc1.get(after(before))) == [10]
    assert dc1.get(after(before) + "&require-all").status == 503
    resumed = events(dc1, ALL + "&stream=changes", after=before.headers["x-consul-index"])
    assert [resumed.next().kind for _ in range(2)] == ["gaps", "snapshot"]
    register(dc1, 11)
    assert resumed.next().data["Service"]["ID"] == "web1"
    assert "192.0.2.11" in run(dc1, "watch", "-type=service", "-service=web", "-datacenter=*").stdout
    command = [BINARY, "watch", f"-http-addr=127.0.0.1:{dc1.port}", "-type=service", "-service=web", "-datacenter=*", "-require-all"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as watch:
        first_line = watch.stdout.readline()
        watch.terminate()
    assert "unreachable or unknown: dc2" in first_line
    dc2.start()
    wait_for(lambda: numbers(dc1.get(after(partial, "1s") + PATIENT)) == [10, 11, 20], 60, what="dc2 in the watch")


def test_each_datacenter_applies_its_own_acls(agents):
    acl = {**DENY["acl"], "enable_token_replication": True, "tokens": {"initial_management": ROOT, "replication": ROOT}}
    dc1, _ = federate(agents, acl=acl, primary_datacenter="dc1")
    policy = made(dc1, "policy", Name="remote", Rules=READS_WEB, Datacenters=["dc2"])
    remote = made(dc1, "token", Policies=[{"ID": policy["ID"]}])["SecretID"]
    wait_for(lambda: numbers(ask(dc1, "GET", ALL + PATIENT, remote)) == [20], 30, what="only dc2")
    assert ask(dc1, "GET", ALL + PATIENT, remote).headers["x-consul-results-filtered-by-acls"] == "true"
    assert numbers(ask(dc1, "GET", ALL + PATIENT)) == []
    assert ask(dc1, "GET", ALL + PATIENT, "unknown").status == 403

    token = token_for(dc1, READS_WEB)
    assert gaps(ask(dc1, "GET", ALL + ",*.peer" + PATIENT, token["SecretID"]))[2].endswith("*.peer")
    assert ask(dc1, "GET", ALL + ",*.peer&require-all" + PATIENT, token["SecretID"]).status == 403
    assert dns.resolve(dc1.ports["dns"], "none.service.all.dcs.all.peers.consul").code == dns.SERVFAIL
    assert "ACLs hide" in run(dc1, "catalog instances", f"-token={token['SecretID']}").stderr
    api(dc1, "POST", "query", {"Name": "lent", "Token": token["SecretID"], "Service": {"Service": "web"}})
    assert numbers(dc1.get("/v1/query/lent/execute")) == [10]
    assert dc1.get("/v1/query/lent/execute?dc=*").status == 403
    api(dc1, "POST", "query", {"Name": "all", "Token": token["SecretID"], "Service": {"Service": "web", "Datacenters": ["*"]}})
    wait_for(lambda: numbers(dc1.get("/v1/query/all/execute?deadline=10s")) == [10, 20], 30, what="the query's own token")

    stream = events(dc1, ALL + PATIENT + "&stream=changes", token["SecretID"])
    assert [stream.next().kind for _ in range(2)] == ["gaps", "snapshot"]
    api(dc1, "DELETE", f"acl/token/{token['AccessorID']}")
    wait_for(lambda: stream.next().kind == "end", what="the end of the stream")


def test_prepared_queries_and_peers(agents):
    dc1, _ = federate(agents)
    west = peering.server(agents, "west")
    register(west, 90)
    peering.peer(dc1, west)
    peering.export(west, "dc1", "web")
    wait_for(lambda: numbers(dc1.get(ALL + "&peer=*" + PATIENT)) == [10, 20, 90], 30, what="the import")
    assert numbers(dc1.get(ALL + PATIENT)) == [10, 20]
    assert numbers(dc1.get("/v1/health/service/web?peer=*" + PATIENT)) == [90]
    api(dc1, "POST", "query", {"Name": "plain", "Service": {"Service": "web", "Tags": ["!dc1"]}})
    api(dc1, "POST", "query", {"Name": "wide", "Service": {"Service": "web", "Datacenters": ["*", "west.peer"]}})
    client = client_of(agents, dc1)
    assert numbers(client.get("/v1/query/plain/execute?dc=*,*.peer" + PATIENT)) == [20, 90]
    assert numbers(client.get("/v1/query/wide/execute?limit=2" + PATIENT)) == [10, 20]
    for name, expected in {"wide.query": [10, 20, 90], "plain.query.all.dcs": [20], "web.service.dc2.dcs.all.peers": [20, 90]}.items():
        wait_for(lambda name=name, expected=expected: resolved(dc1, name) == expected, what=name)
    for wrong, cause in (({"Datacenters": ["a b"]}, "is not a datacenter"), ({"Datacenters": ["*"], "Peer": "west"}, "cannot be combined")):
        assert cause in dc1.request("POST", "/v1/query", {"Name": "wrong", "Service": {"Service": "web", **wrong}}).text

    west.kill()
    wait_for(lambda: gaps(client.get("/v1/query/wide/execute")) == ("west.peer", "west.peer", None), 60, what="the failing peer")
    assert client.get("/v1/query/wide/execute?require-all").status == 503


def test_last_known_rows_come_last_yield_their_role_and_expire(agents):
    dc1, dc2 = federate(agents)
    for server, number, status in ((dc1, 15, "critical"), (dc2, 25, "passing")):
        check = {"CheckID": "role", "TTL": "1h", "SetTags": ["primary"], "Status": status}
        api(server, "PUT", "agent/service/register", {"Name": "web", "Address": f"192.0.2.{number}", "Check": check})
    primary, brief = (f"{ALL}{PATIENT}&index=1&{more}" for more in ("passing&tag=primary", "max-last-known=1s"))
    listed = "catalog/service/web?dc=*&index=1" + PATIENT
    wait_for(lambda: numbers(dc1.get(primary)) == [25] and len(numbers(dc1.get(brief))) == len(api(dc1, "GET", listed)) == 4, 30)
    dc2.kill()
    wait_for(lambda: dc1.get(primary).json()[0]["Checks"][-1]["Status"] == "warning", 30, what="the mark")
    wait_for(lambda: ["troupe-last-known" in (row["NodeMeta"] or {}) for row in api(dc1, "GET", listed)] == [False, False, True, True], 30)
    wait_for(lambda: numbers(dc1.get(brief)) == [10, 15], 30, what="the age limit")
    api(dc1, "PUT", "agent/check/pass/role")
    wait_for(lambda: numbers(dc1.get(primary)) == [15], 30, what="only the new primary")


def test_a_watch_obeys_the_current_permissions(agents):
    acl = {**DENY["acl"], "enable_token_replication": True, "tokens": {"initial_management": ROOT, "replication": ROOT}}
    dc1, dc2 = federate(agents, acl=acl, primary_datacenter="dc1")
    client, token = client_of(agents, dc1), token_for(dc1, READS_WEB)
    (policy,) = token["Policies"]

    def watched():
        return ask(client, "GET", ALL + PATIENT + "&index=1", token["SecretID"])

    def grant(rules):
        api(dc1, "PUT", f"acl/policy/{policy['ID']}", policy | {"Rules": rules})

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for attempt in range(8):  # the change falls between two of the agent's requests
            wait_for(lambda: numbers(watched()) == [10, 20], 30)
            write = pool.submit(register, dc1, 10, tags=[str(attempt)])
            grant("")
            write.result()
            wait_for(lambda: numbers(watched()) == [], 30, what="the narrowed policy")
            grant(READS_WEB)
    token = token_for(dc1, READS_WEB)
    (policy,) = token["Policies"]
    wait_for(lambda: numbers(watched()) == [10, 20], 30)
    dc2.kill()
    token_for(dc1, READS_WEB)  # another token's policy changes nothing
    wait_for(lambda: gaps(watched())[1] == "dc2", 30, what="last known rows")
    grant("")
    wait_for(lambda: numbers(watched()) == [], 30, what="no last known rows")
