"""Long and lossy lines, stalls, and hosts with several addresses."""

import collections
import concurrent.futures
import contextlib
import json
import subprocess
import time

import pytest

from faults.cluster import LOCKED, line
from faults.test_peering import call, side
from support import dns
from support.access import ROOT
from support.agent import BINARY, wait_for
from support.faulty_calls import METRICS
from support.limits import counting

INPUT_CHAIN = "add table ip host; add chain ip host in { type filter hook input priority 0; }"


def server_certificates(folder, *datacenters):
    """The `tls` setting of each datacenter, from one CA."""
    for words in (["ca", "create"], *(["cert", "create", "-server", f"-dc={name}"] for name in datacenters)):
        subprocess.run([BINARY, "tls", *words], cwd=folder, check=True, capture_output=True)
    common = {"ca_file": f"{folder}/consul-agent-ca.pem", "verify_incoming": True, "verify_outgoing": True, "verify_server_hostname": True}
    stems = [f"{folder}/{name}-server-consul-0" for name in datacenters]
    return [{"internal_rpc": {**common, "cert_file": f"{stem}.pem", "key_file": f"{stem}-key.pem"}} for stem in stems]


def distant(one, other):
    return contextlib.closing(line(one, other, milliseconds=300, loss_percent=2))


def test_federation_and_replication_with_tls_at_600_ms_and_2_percent_loss(start_datacenter, tmp_path):
    first, second = server_certificates(tmp_path, "dc1", "dc2")
    common = {"servers": 1, "clients": 0, "is_sealed": False, "acl": {"enabled": False}, "primary_datacenter": "dc1"}
    here = start_datacenter(datacenter="dc1", net="10.77.1", tls=first, **common)
    there = start_datacenter(datacenter="dc2", net="10.77.2", tls=second, replicate=[{"datacenter": "dc1", "prefix": "shared/"}], **common)
    (primary,), (secondary,) = here.nodes, there.nodes
    call(primary, "PUT", "kv/shared/key", 1)
    call(primary, "PUT", "config", {"Kind": "service-defaults", "Name": "web", "Protocol": "http"})
    with distant(here, there), concurrent.futures.ThreadPoolExecutor(10) as pool:
        call(secondary, "PUT", f"agent/join/{primary.address}:8302?wan=1")
        call(primary, "PUT", "kv/first?dc=dc2", 1)
        assert set(pool.map(lambda n: primary.put(f"/v1/kv/{n}?dc=dc2", n, timeout=15).text, range(30))) == {"true"}
        assert list(pool.map(lambda n: primary.get(f"/v1/kv/{n}?dc=dc2&raw", timeout=15).text, range(30))) == [str(n) for n in range(30)]
        for path in ("/v1/kv/shared/key", "/v1/config/service-defaults/web"):
            wait_for(lambda path=path: secondary.get(path).status == 200, seconds=40, every=0.2, what=f"the replica of {path}")


def eventually(condition, what):
    wait_for(condition, seconds=90, every=0.3, what=what)


def secure(node, *words):
    return subprocess.check_output(node.network.command(BINARY, "secure", *words), text=True).split()[-1]


def test_secure_federation_at_600_ms_and_2_percent_loss(start_datacenter):
    here = start_datacenter(servers=1, clients=0, net="10.77.1")
    there = start_datacenter(servers=1, clients=0, net="10.77.2", is_sealed=False, acl={"tokens": {"default": ROOT}}, wait=False)
    (primary,), (secondary,) = here.nodes, there.nodes
    secondary.sealing = secondary.home / "secure"
    token = secure(primary, "federate", "dc2")
    secure(secondary, "join", "-server", f"-config-dir={secondary.sealing}", f"-bind={secondary.address}", token)
    policy = call(primary, "PUT", "acl/policy", {"Name": "replicated"})["ID"]
    with distant(here, there):
        secondary.start()
        eventually(lambda: secondary.get(f"/v1/acl/policy/{policy}").status == 200, "the policy")
        call(primary, "PUT", "connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}})
        root = call(primary, "GET", "connect/ca/roots")["ActiveRootID"]
        eventually(lambda: secondary.get("/v1/connect/ca/roots").json()["ActiveRootID"] == root, "the new root")
        assert call(secondary, "GET", "agent/connect/ca/leaf/web")["CertPEM"]


def test_token_resolution_waits_longer_for_a_distant_primary(start_datacenter):
    common = {"servers": 1, "clients": 0, "is_sealed": False, "primary_datacenter": "dc1"}
    here = start_datacenter(net="10.77.1", **common)
    acl = LOCKED | {"tokens": {}}
    there = start_datacenter(datacenter="dc2", net="10.77.2", acl=acl, wait=False, **common)
    (primary,), (secondary,) = here.nodes, there.nodes
    secondary.start()
    there.leader()
    token = call(primary, "PUT", "acl/token", {"Policies": [{"Name": "global-management"}]})["SecretID"]
    with contextlib.closing(line(here, there, milliseconds=450)), concurrent.futures.ThreadPoolExecutor() as pool:
        call(primary, "PUT", f"agent/join/{secondary.address}:8302?wan=1")
        eventually(lambda: secondary.put(f"/v1/kv/k?token={ROOT}", 1, timeout=15).status == 200, "the first token")
        primary.pause()  # as long as a segment takes that is lost twice
        write = pool.submit(secondary.put, f"/v1/kv/k?token={token}", 2, timeout=15)
        concurrent.futures.wait([write], timeout=3)
        primary.go_on()
        assert write.result().text == "true"


@pytest.mark.parametrize("source", ["10.77.1.1", "10.77.1.99"], ids=["default source", "second address"])
def test_a_lost_syn_fails_no_request_to_a_sole_server(start_datacenter, source):
    common = {"servers": 1, "clients": 0, "is_sealed": False, "acl": {"enabled": False}}
    here = start_datacenter(net="10.77.1", bind_addr=source, retry_join=[], wait=False, **common)
    there = start_datacenter(datacenter="dc2", net="10.77.2", **common)
    (local,), (remote,) = here.nodes, there.nodes
    local.network.run("ip", "address", "add", "10.77.1.99/24", "dev", "eth0")
    here.start()
    rule = "add rule ip host in tcp dport 8300"
    remote.network.run("nft", f"{INPUT_CHAIN}; {rule} ip saddr != {source} drop; {rule} quota until 100 bytes drop")
    with contextlib.closing(line(here, there, milliseconds=40)):
        call(local, "PUT", f"agent/join/{remote.address}:8302?wan=1")
        wait_for(lambda: "dc2" in call(local, "GET", "catalog/datacenters"), what="dc2")
        assert local.put("/v1/kv/k?dc=dc2", 1).text == "true"


def test_peering_at_600_ms_and_2_percent_loss(start_datacenter):
    settings = {"servers": 1, "clients": 0, "ports": {"dns": -1, "grpc": -1, "grpc_tls": 8503}, "addresses": {"grpc_tls": "0.0.0.0"}}
    here, there = (start_datacenter(net=net, **settings) for net in ("10.77.1", "10.77.2"))
    (east,), (west,) = here.nodes, there.nodes
    with distant(here, there), contextlib.ExitStack() as ends:
        token = call(east, "POST", "peering/token", {"PeerName": "west"})["PeeringToken"]
        call(west, "POST", "peering/establish", {"PeerName": "east", "PeeringToken": token})
        services = [{"Name": "on-server-1", "Consumers": [{"Peer": "west"}]}]
        call(east, "PUT", "config", {"Kind": "exported-services", "Name": "default", "Services": services})
        wait_for(lambda: call(west, "GET", "health/service/on-server-1?peer=east"), seconds=40, every=0.2, what="the import")
        sides = side(here, "east", "west", ends), side(there, "west", "east", ends)
        for each, mode in zip(sides, ("local", "remote"), strict=True):
            each.start_mesh(mode)
        for each in sides:
            eventually(lambda each=each: each.call_peer() == each.peer, f"traffic from {each.name} through the gateways")


def rpc_peers(server):
    """The remote address of each established connection to its RPC port, accepted or not."""
    command = server.network.command("ss", "-Htn", "state", "established", "sport = :8300")
    return {row.split()[-1] for row in subprocess.check_output(command, text=True).splitlines()}


def test_writes_in_flight_outlast_a_stall_of_their_server(start_datacenter):
    server, client = start_datacenter(servers=1, clients=1).nodes
    before = rpc_peers(server)
    server.pause()
    wait_for(lambda: "State:\tT" in server.proc("status"), what="the pause")
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        writes = [pool.submit(client.put, f"/v1/kv/{n}?cas=0", n, timeout=15) for n in range(4)]
        read = pool.submit(client.get, "/v1/catalog/nodes", timeout=15)
        wait_for(lambda: rpc_peers(server) - before, every=0.1, what="a new connection for the read")
        server.slow_disk(300)  # so that the new connection is up before the responses are
        server.go_on()
        assert [write.result().text for write in writes] == ["true"] * 4
        assert read.result().status == 200
    wait_for(lambda: not rpc_peers(server) & before, every=0.1, what="the end of the stalled connection")


def test_requests_to_a_stalled_datacenter_wait_but_a_failover_or_dns_does_not(start_datacenter):
    common = {"servers": 1, "clients": 0, "is_sealed": False, "acl": {"enabled": False}, "performance": {"rpc_hold_timeout": "30s"}}
    common |= {"ports": {"dns": 8600}, "dns_config": {"allow_stale": False}, **METRICS}
    here, there = start_datacenter(net="10.77.1", **common), start_datacenter(datacenter="dc2", net="10.77.2", **common)
    (local,), (remote,) = here.nodes, there.nodes
    call(local, "POST", "query", {"Name": "q", "Service": {"Service": "web", "Failover": {"Datacenters": ["dc2"]}}})
    with contextlib.closing(line(here, there, milliseconds=10)), concurrent.futures.ThreadPoolExecutor() as pool:
        call(local, "PUT", f"agent/join/{remote.address}:8302?wan=1")
        call(local, "PUT", "kv/key?dc=dc2", 1)
        remote.pause()
        assert local.get("/v1/query/q/execute", 20).json()["Failovers"] == 1  # after the link's timeout
        waiting = [pool.submit(local.put, "/v1/kv/new?dc=dc2&cas=0", 1, 30)]
        waiting += [pool.submit(local.get, f"/v1/kv/key?dc=dc2&raw{mode}", 30) for mode in ("", "&stale")]
        assert local.get("/v1/query/q/execute").json()["Failovers"] == 1
        with counting(local) as limits_reached, local.network.entered():
            assert dns.resolve(8600, "consul.service.dc2.consul").code == dns.SERVFAIL
        assert "dns_answer_timeout" not in limits_reached
        assert not concurrent.futures.wait(waiting, timeout=2).done
        remote.go_on()
        assert [each.result().text for each in waiting] == ["true", "1", "1"]


def test_delay_spikes_between_datacenters_fail_no_write(start_datacenter):
    common = {"servers": 1, "clients": 0, "is_sealed": False, "acl": {"enabled": False}}
    here, there = start_datacenter(net="10.77.1", **common), start_datacenter(datacenter="dc2", net="10.77.2", **common)
    (local,), (remote,) = here.nodes, there.nodes
    writes = []

    def write_for(seconds):
        for _ in range(int(seconds / 0.05)):
            writes.append(pool.submit(local.put, f"/v1/kv/spike/{len(writes)}?dc=dc2&cas=0", 1, 30))
            time.sleep(0.05)  # the rate of the load, and the length of the fault

    with contextlib.closing(line(here, there, milliseconds=10)) as wan, concurrent.futures.ThreadPoolExecutor(200) as pool:
        call(local, "PUT", f"agent/join/{remote.address}:8302?wan=1")
        call(local, "PUT", "kv/key?dc=dc2", 1)
        for _ in range(3):
            wan.set_length(2000)
            write_for(0.5)
            wan.set_length(10)
            write_for(2.5)
        assert collections.Counter(each.result().text for each in writes) == {"true": len(writes)}


def test_every_kind_of_request_waits_for_rpc_hold_timeout(start_datacenter):
    settings = {"performance": {"rpc_hold_timeout": "40s"}, "connect": {"enabled": True}}
    datacenter = start_datacenter(servers=2, clients=0, **settings)
    server, other = datacenter.nodes
    wait_for(lambda: len(server.get("/v1/operator/autopilot/state").json()["Voters"]) == 2, 30)
    other.pause()
    wait_for(lambda: not server.get("/v1/status/leader").json(), what="the outage")

    def status(path):
        with contextlib.closing(server.connection(45)) as connection:
            connection.request("GET", "/v1/" + path)
            return connection.getresponse().status

    with concurrent.futures.ThreadPoolExecutor() as pool:
        paths = "catalog/nodes", "agent/connect/ca/leaf/web", "kv/a?stream", "health/service/web?cached"
        waiting = [pool.submit(status, path) for path in paths]
        concurrent.futures.wait(waiting, timeout=14)  # past every default timeout
        other.go_on()
        assert [each.result() for each in waiting] == [200] * 4


def test_rpc_leaves_from_bind_addr_where_that_reaches_the_server(start_datacenter):
    datacenter = start_datacenter(servers=1, clients=1, is_sealed=False, wait=False)
    server, client = datacenter.nodes
    bound = f"{datacenter.net}.99"
    client.network.run("ip", "address", "add", f"{bound}/24", "dev", "eth0")
    settings = client.home / "agent.json"
    settings.write_text(json.dumps(json.loads(settings.read_text()) | {"bind_addr": bound}))
    datacenter.start()
    assert {peer.partition(":")[0] for peer in rpc_peers(server)} == {bound}
    server.network.run("nft", f"{INPUT_CHAIN}; add rule ip host in ip saddr {bound} tcp dport 8300 drop")
    assert client.get("/v1/catalog/nodes", timeout=15).status == 200
