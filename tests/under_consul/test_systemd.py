"""`migrate switch`, `servers` and `abort` under real systemd, with TLS, ACLs and the manual's commands."""

import contextlib
import itertools
import re
import signal
import subprocess

import pytest

from support.access import ROOT, ask
from support.envoy_mesh import EnvoyMesh, Web, call, reaches
from support.mesh_traffic import HOST, caller_of, entry, intentions
from support.ports import free_port
from support.transparent import unmeshed
from under_consul.cluster import CONSUL, TIMEOUT, eventually
from under_consul.switch import guide, repeating, resolves
from under_consul.systemd_host import RUN, SystemdCluster
from under_consul.test_mesh import connects, identity, service

pytestmark = [pytest.mark.consul, pytest.mark.safety]
STEPS = ["prepare", "save", "stop", "fetch", "install", "start", "progress start", "finish"]
LEGACY = {"use_streaming_backend": False, "services": [{"name": "legacy", "port": 80, "token": ROOT}]}


def commands(heading):
    """The words after `troupe migrate`, without the manual's -run."""
    lines = [line for block in guide(heading) for line in block.splitlines() if line.startswith("troupe migrate ")]
    return [re.sub(r" -run='.*'", "", line.removeprefix("troupe migrate ")) for line in lines]


def programs(dc):
    return [each.program for each in dc.servers]


def interrupt(dc, words, step):
    """Kills the command once `step` is done on one server, which it returns."""
    shared = dc.servers[0].shared
    for each in [*shared.glob("seen-*"), *shared.glob("killed-at")]:
        each.unlink()
    (shared / "kill-at").write_text(step)
    dc.migrate(words, exits=-signal.SIGKILL)
    (shared / "kill-at").unlink()
    return next(each for each in dc.servers if each.name == (shared / "killed-at").read_text())


def mesh_paths(dc, host, envoys):
    """Through an ingress gateway to a sidecar, and from that through a terminating gateway."""
    port, billing = free_port(), unmeshed(envoys, "billing")
    host.api("PUT", "catalog/register", {"Node": "outside", "Address": HOST, "Service": {"Service": "billing", "Port": billing.port}})
    entry(host, "service-defaults", "web", Protocol="http")
    entry(host, "ingress-gateway", "edge", Listeners=[{"Port": port, "Protocol": "http", "Services": [{"Name": "web"}]}])
    entry(host, "terminating-gateway", "exit", Services=[{"Name": "billing"}])
    intentions(host, "web", {"edge": "allow"})
    intentions(host, "billing", {"shop": "allow"})
    # Whenever Consul starts, it adds a failing check to a SidecarService, so this proxy is registered by itself.
    web = unmeshed(envoys, "web", Web)
    proxy = {"DestinationServiceName": "web", "LocalServicePort": web.port}
    for definition in (
        {"Name": "web", "Port": web.port},
        {"Name": "web-proxy", "Kind": "connect-proxy", "Port": web.public, "Proxy": proxy},
    ):
        host.api("PUT", "agent/service/register", definition | {"Address": HOST})
    envoys.envoy(
        host,
        "web",
        "-proxy-id",
        "web-proxy",
        token=dc.token('service "web-proxy" { policy = "write" }', ServiceIdentities=[{"ServiceName": "web"}]),
        binary=CONSUL,
    )
    shop = service(envoys, dc, host, "shop", to=["billing"])
    for kind, name, token in (("ingress", "edge", identity(dc, "edge")), ("terminating", "exit", identity(dc, "exit", "billing"))):
        host.api("PUT", "agent/service/register", {"Kind": f"{kind}-gateway", "Name": name, "Address": HOST, "Port": free_port()})
        envoys.envoy(host, name, "-gateway", kind, "-proxy-id", name, token=token, binary=CONSUL)
    envoys.admin_ports.clear()  # Consul sends fields that this Envoy has deprecated
    headers = {"Host": "web.ingress.consul"}
    reaches(port, web, headers=headers)
    connects(shop.to["billing"], billing)
    return lambda: ((reply := call(port, headers=headers)).app or reply.status, caller_of(shop.to["billing"]))


def writer(host):
    numbers = itertools.count()

    def write():
        key = f"ledger/{host.name}/{next(numbers)}"
        return {key} if ask(host, "PUT", f"/v1/kv/{key}", ROOT, "1").status == 200 else set()

    return write


def test_a_secured_datacenter_moves_there_and_back_twice(clusters, tmp_path):
    dc = clusters(servers=3, kind=SystemdCluster)
    tokens = {"acl": {"tokens": {"default": ROOT}}}
    client, legacy = dc.client("c1", tokens).run(), dc.client("c2", LEGACY | tokens).run()
    (dry_switch, switch), (dry_move, move) = commands("Move the clients"), commands("Move the servers")[:2]
    assert "would stay on Consul" in dc.migrate(move, exits=2)
    dry_move, move = f"{dry_move} -serve-consul", f"{move} -serve-consul"
    move_back, switch_back = commands("Move back")[1:]
    with contextlib.ExitStack() as stack:
        request_mesh = mesh_paths(dc, client, stack.enter_context(contextlib.closing(EnvoyMesh(tmp_path))))
        session = legacy.api("PUT", "session/create", {"Name": "legacy"})["ID"]
        assert legacy.api("PUT", f"kv/legacy-lock?acquire={session}")
        application = client.unit("MainPID", "application")
        requests = stack.enter_context(repeating(request_mesh))
        writes = [stack.enter_context(repeating(writer(each))) for each in (client, legacy)]
        for reboots in (False, True):
            assert "would kill and start" in client.migrate(dry_switch) and client.program == "consul"
            client.migrate(switch)
            lock = subprocess.Popen([CONSUL, "lock", f"-http-addr=127.0.0.1:{client.port}", "job", "exec sleep 3600"])
            stack.callback(lock.terminate)
            holder = eventually(
                lambda: (found := client.get("/v1/kv/job/.lock")).status == 200 and found.json()[0].get("Session"), "the lock"
            )
            assert '"-serve-consul"' in dc.migrate(dry_move) and programs(dc) == ["consul"] * 3
            for words, program in ((move, "troupe"), (move_back, "consul")):
                for step in STEPS:
                    victim = interrupt(dc, words, step)
                    if reboots:
                        victim.run(wait=step == "finish")  # without its record, it lists the servers by its API
                    assert "A move was interrupted" in dc.migrate(f"{words} -dry-run") or step == "finish"
                assert f"All servers run {program}" in dc.migrate(words).replace("Consul", "consul")
                assert programs(dc) == [program] * 3 and "already" in dc.migrate(f"servers -to={program}")
                assert lock.poll() is None and client.api("GET", "kv/job/.lock")[0]["Session"] == holder
                eventually(lambda: legacy.put("/v1/kv/probe", "1").status == 200, "a write at Consul's client")
                assert legacy.api("GET", "kv/legacy-lock")[0]["Session"] == session
                assert resolves(legacy, "web.service.consul") and resolves(client, "legacy.service.consul")
                assert resolves(client, "web.ingress.consul")
            lock.terminate()
            lock.wait(TIMEOUT)
            client.migrate(switch_back)
        assert (client.program, legacy.program, client.unit("MainPID", "application")) == ("consul", "consul", application)
    assert {result for _, result in requests} == {("web", "billing")}
    acknowledged = [set().union(*(keys for _, keys in each if isinstance(keys, set))) for each in writes]
    assert all(acknowledged) and set().union(*acknowledged) <= set(dc.api("GET", "kv/ledger/?keys"))
    assert not [each for host in dc.hosts for each in host.image.glob("etc/systemd/system/consul.service.d/*")]
    print(len(requests), "pairs of mesh requests;", sum(map(len, acknowledged)), "acknowledged writes")


def test_a_switched_host_keeps_its_program_across_a_reboot_and_returns_from_a_failed_start(clusters):
    dc = clusters(kind=SystemdCluster)
    client = dc.client().run()
    assert "migrate servers" in dc.servers[0].migrate("switch", exits=1)
    assert "name the agent's with -unit" in client.migrate("switch -unit=conusl", exits=1)
    assert "node:read" in client.migrate("switch", exits=2, token="") and client.program == "consul"
    sandbox = client.image / "etc/systemd/system/consul.service.d/sandbox.conf"
    sandbox.parent.mkdir()
    sandbox.write_text("[Service]\nInaccessiblePaths=/opt/bin/troupe\n")
    assert "so Consul runs again" in client.migrate("switch", exits=1) and client.program == "consul"
    sandbox.unlink()
    reader = dc.token('node_prefix "" { policy = "read" }')
    for words, program in (("switch", "troupe"), ("switch -to=consul", "consul")):
        # Killed as it kills the agent.
        pid = client.unit("MainPID")
        print(client.shell(f"troupe migrate {words} & while [ -e /proc/{pid} ] && kill -0 $!; do :; done; kill -KILL $!", reader).stdout)
        eventually(lambda program=program: client.program == program, "the agent's start")
        pid = client.unit("MainPID")
        assert "was interrupted" in client.migrate(words, token=reader) and client.unit("MainPID") == pid
        assert client.run().program == program and "already" in client.migrate(words)


def test_an_abort_restores_the_latest_state_until_the_new_program_leads(clusters):
    dc = clusters(servers=3, kind=SystemdCluster)
    abort, numbers = commands("If a move is interrupted")[-1], itertools.count()
    assert "No move is under way" in dc.migrate(abort)
    assert "management token" in dc.migrate("servers", exits=1, token="")
    for old, words in (("consul", "servers"), ("troupe", "servers -to=consul"), ("consul", "servers")):
        for step in ("stop", "install", "start"):
            latest = str(next(numbers))
            dc.leader().api("PUT", "kv/latest", latest)
            interrupt(dc, words, step)
            assert "is unfinished" in dc.migrate(f"servers -to={old}", exits=1)
            assert "lose no write" in dc.migrate(f"{abort} -dry-run")
            returned = interrupt(dc, abort, "undo")
            assert "The move is aborted" in dc.migrate(abort, on=int(returned is dc.servers[0])) and programs(dc) == [old] * 3
            assert dc.leader().api("GET", "kv/latest?raw") == latest.encode()
        interrupt(dc, words, "finish")
        assert "cannot be aborted" in dc.migrate(abort, exits=1) and old not in programs(dc)
        dc.migrate(words)


def test_a_move_that_fails_returns_to_consul_by_itself_and_one_that_succeeds_passes_verify(clusters):
    dc = clusters(servers=3, kind=SystemdCluster)
    dc.api("PUT", "kv/kept", "1")
    assert "check -run, -unit" in dc.migrate("servers -unit=conusl", exits=1)
    assert "TMPDIR" in dc.servers[0].shell(f"TMPDIR=/none troupe migrate servers -run='{RUN}'").stdout
    sandbox = dc.servers[1].image / "etc/systemd/system/consul.service.d/sandbox.conf"
    sandbox.parent.mkdir()
    sandbox.write_text("[Service]\nInaccessiblePaths=/opt/bin/troupe\n")
    said = dc.migrate("servers", exits=1)
    assert "start failed on s2" in said and "The move is aborted" in said and programs(dc) == ["consul"] * 3
    sandbox.unlink()
    absent = dc.client().run()
    absent.shell("systemctl stop consul")
    for words in ("servers", "servers -to=consul"):
        name, verify = re.search(r"run on (\w+):\n  troupe migrate (.*)", dc.migrate(words)).groups()
        assert re.search(r"response +[1-9]", next(each for each in dc.servers if each.name == name).migrate(verify))
        if words == "servers":
            absent.run().shell("systemctl stop consul")  # it returns as Consul, and is served
    assert dc.api("GET", "kv/kept")

    dc.migrate("servers")
    dc.api("PUT", "kv/brief?ttl=1h", "1")
    pids = [each.unit("MainPID") for each in dc.servers]
    assert "-accept-loss" in dc.migrate("servers -to=consul -force", exits=2) and [each.unit("MainPID") for each in dc.servers] == pids
    dc.migrate("servers -to=consul -accept-loss")
    assert dc.api("GET", "kv/brief")


def test_the_locks_of_the_servers_own_nodes_survive_an_interruption_of_any_length(clusters):
    dc = clusters(servers=3, kind=SystemdCluster)
    witness = dc.client()
    sessions = {each.name: each.api("PUT", "session/create", {})["ID"] for each in dc.servers}
    assert all(dc.api("PUT", f"kv/locks/{name}?acquire={session}") for name, session in sessions.items())

    def holders():
        return {each["Key"].removeprefix("locks/"): each.get("Session") for each in dc.leader().api("GET", "kv/locks/?recurse")}

    def has_witness_failed():
        return dc.api("GET", f"health/node/{witness.name}")[0]["Status"] == "critical"

    for words, program in (("servers -serve-consul", "troupe"), ("servers -to=consul", "consul")):
        witness.run()
        stopped = interrupt(dc, words, "stop")
        witness.kill()  # so the pause is longer than gossip needs to declare a node failed
        eventually(lambda stopped=stopped: stopped.has_leader() and has_witness_failed(), "the server's restart, and the witness's failure")
        assert holders() == sessions and "to keep its sessions" in dc.migrate(f"{words} -dry-run")
        dc.migrate(words)
        assert programs(dc) == [program] * 3 and holders() == sessions


def test_an_abort_does_without_a_server_that_is_gone(clusters):
    dc = clusters(servers=3, kind=SystemdCluster)
    dc.api("PUT", "kv/kept", "1")
    interrupt(dc, "servers", "install")
    dc.servers[2].kill()
    assert "s3 (127.0.0.3): unknown" in dc.migrate("servers", exits=1)
    assert "run this command on that server" in dc.migrate("abort", exits=1)
    eventually(lambda: ask(dc.servers[0], "GET", "/v1/kv/kept", ROOT).status == 200, "a quorum of Consul")
    assert dc.servers[2].run(wait=False).program == ""
    assert "The move is aborted" in dc.migrate("abort", on=2) and programs(dc) == ["consul"] * 3


def test_a_federation_moves_its_secondary_first(clusters):
    dc1 = clusters(servers=2, kind=SystemdCluster)
    dc2 = clusters(servers=2, kind=SystemdCluster, primary=dc1)
    dc2.api("PUT", "kv/far", "1")
    assert "move the secondary datacenters first" in dc1.migrate("servers", exits=2)
    dc2.migrate("servers")
    eventually(lambda: ask(dc1.servers[0], "GET", "/v1/kv/far?dc=dc2", ROOT).status == 200, "a request from Consul to troupe")
    (resume,) = re.findall("troupe operator replication resume.*", dc1.migrate("servers"))
    eventually(lambda: dc2.servers[0].shell(resume).returncode == 0, "the resumed replication")
    dc2.token('key "far" { policy = "read" }')
    assert "move the primary datacenter dc1 back first" in dc2.migrate("servers -to=consul", exits=2)
