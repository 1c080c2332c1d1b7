"""The control plane of cluster peering: tokens, the API and commands, connections, states and deletion."""

import concurrent.futures
import contextlib
import json
import pathlib
import re
import socket
import ssl
import uuid

from support import peering_wire as wire
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import has_logged, wait_for
from support.certificates import CA, certificate, openssl
from support.limits import counting
from support.peering import establish, export, generate_token, leader_of, peer, read, server, servers, wait_for_state
from support.peering_wire import Forwarder, PeerClient, changed_token, token_fields
from support.ports import free_port
from support.problems import all_clear

AS_ROOT = {"X-Consul-Token": ROOT}
METRICS = {"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": True}}
CONSUL_TOKEN = (pathlib.Path(__file__).parents[1] / "inputs" / "consul_peering_token.txt").read_text()


def register(node, *services, headers=None):
    for name in services:
        body = {"Node": "n9", "Address": "127.0.0.9", "Service": {"Service": name, "Port": 80}}
        assert node.put("/v1/catalog/register", body, headers=headers).status == 200


def imported(node, peer_name, service="web"):
    return node.get(f"/v1/health/service/{service}?peer={peer_name}").json()


def gauge(node, name, peer_name, headers=None):
    text = node.get("/v1/agent/metrics?format=prometheus", headers=headers).text
    found = re.search(rf'^consul_peering_{name}\{{peer_name="{peer_name}"\}} (\S+)$', text, re.M)
    return found and found[1]


def refusal(dialer, token, name="west"):
    answer = establish(dialer, name, token)
    assert answer.status == 500, answer.text
    return answer.text


def delete(node, name):
    assert node.request("DELETE", f"/v1/peering/{name}").status == 200
    wait_for(lambda: node.get(f"/v1/peering/{name}").status == 404, what="the peering's removal")


def rotate_ca(node, bits):
    assert (
        node.put("/v1/connect/ca/configuration", {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": bits}}).status
        == 200
    )
    return {root["RootCert"] for root in node.get("/v1/connect/ca/roots").json()["Roots"]}


def test_commands_permissions_metrics_and_secrets(agents, tmp_path):
    def audited(name):
        sink = {"type": "file", "format": "json", "path": str(tmp_path / f"{name}.audit")}
        return server(agents, name, "-log-level=trace", audit={"enabled": True, "sink": {"file": sink}}, **DENY, **METRICS)

    east, west = audited("east"), audited("west")
    wait_for(lambda: ask(west, "GET", "/v1/peerings", ROOT).status == 200 and ask(east, "GET", "/v1/peerings", ROOT).status == 200)
    reader = token_for(west, 'peering = "read" service "web" { policy = "read" }')["SecretID"]
    writer = token_for(west, 'peering = "write"')["SecretID"]
    assert run(west, "peering list", token=reader).stdout == "There are no peering connections.\n"
    assert "peering:write" in run(west, "peering generate-token", "-name=east", token=reader).stderr
    assert "Missing the required -name flag" in run(west, "peering generate-token").stderr
    token = run(west, "peering generate-token", "-name=east", "-meta=env=prod", token=writer).stdout
    assert token_fields(token)["ServerAddresses"] == [f"127.0.0.1:{west.ports['grpc_tls']}"]
    assert token_fields(token).keys() == token_fields(CONSUL_TOKEN).keys() | {"TroupeProtocol"}
    assert establish(east, "west", token).status == 403
    for method, path, shown in (("GET", "/v1/peerings", None), ("GET", "/v1/peering/east", None), ("DELETE", "/v1/peering/east", reader)):
        assert ask(west, method, path, shown).status == 403

    register(west, "web", "db", "secret", headers=AS_ROOT)
    export(west, "east", "web", "db", headers=AS_ROOT)
    pending = ask(west, "GET", "/v1/peerings", reader)
    assert [(each["State"], each["StreamStatus"]["ExportedServices"]) for each in pending.json()] == [("PENDING", None)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        blocked = pool.submit(ask, west, "GET", f"/v1/peerings?index={pending.headers['x-consul-index']}", reader)
        done = run(east, "peering establish", "-name=west", "-peering-token=-", input=f"  {token}\n")
        assert done.stdout == "Successfully established peering connection with west\n", done.stderr
        assert blocked.result().json()[0]["State"] != "PENDING"

    dialer, acceptor = wait_for_state(east, "west", "ACTIVE", AS_ROOT), wait_for_state(west, "east", "ACTIVE", AS_ROOT)
    assert (dialer["PeerID"], acceptor["PeerID"]) == (acceptor["ID"], dialer["ID"])
    assert dialer["Remote"] == {"Partition": "default", "Datacenter": "west"} and "PeerServerAddresses" not in acceptor
    assert dialer["StreamStatus"]["ImportedServices"] == acceptor["StreamStatus"]["ExportedServices"] == ["db", "web"]
    assert dialer["StreamStatus"]["RoundTripMs"] > 0 and not dialer["StreamStatus"]["LastHeartbeat"].startswith("1970")
    assert re.search(r"^east +ACTIVE +0 +2 +env=prod +\d+ms$", run(west, "peering list").stdout, re.M)
    shown = run(east, "peering read", "-name=west").stdout
    assert "State:        ACTIVE\n" in shown and "Imported Services: 2\n" in shown and "Round Trip:" in shown
    assert json.loads(run(east, "peering read", "-name=west", "-format=json").stdout)["ID"] == dialer["ID"]
    assert run(west, "peering exported-services", "-name=east").stdout == "db\nweb\n"
    for caller, names in ((ROOT, ["db", "web"]), (reader, ["web"]), (None, [])):
        assert [each["Name"] for each in ask(west, "GET", "/v1/internal/ui/exported-services?peer=east", caller).json()] == names
    wait_for(lambda: [gauge(west, name, "east", AS_ROOT) for name in ("healthy", "exported_services")] == ["1", "2"])
    wait_for(lambda: gauge(east, "imported_services", "west", AS_ROOT) == "2")

    assert "Successfully submitted" in run(west, "peering delete", "-name=east", token=writer).stdout
    assert wait_for_state(east, "west", "TERMINATED", AS_ROOT)["StreamStatus"]["ImportedServices"] is None
    assert run(east, "peering list").stderr == "west: the peer has deleted the peering\n"
    wait_for(lambda: run(west, "peering read", "-name=east").stderr == "No peering with name east found.\n")
    wait_for(lambda: (gauge(west, "healthy", "east", AS_ROOT), gauge(east, "healthy", "west", AS_ROOT)) == ("NaN", "0"))

    east.stop(), west.stop()
    audit = "".join(each.read_text() for each in tmp_path.glob("*.audit"))
    assert "/v1/peering/establish" in audit and '"peering"' in audit
    written = audit + east.log_text() + west.log_text() + json.dumps([dialer, acceptor])
    assert token_fields(token)["EstablishmentSecret"] not in written and token[-80:-10] not in written


def test_each_unusable_token_gets_its_reason(agents):
    east, west = server(agents, "east"), server(agents, "west")
    replaced, token = generate_token(west, "east"), generate_token(west, "east")
    deleted = generate_token(west, "gone")
    delete(west, "gone")
    closed = f"127.0.0.1:{free_port()}"
    for given, text in [
        (CONSUL_TOKEN, "generated by Consul"),
        (token[:400], "incomplete or damaged"),
        (token[:401], "incomplete or damaged"),
        ("bm8gdG9rZW4=", "not a peering token"),
        (changed_token(token, TroupeProtocol=2), "peering protocol 2"),
        (changed_token(token, CA=["no"]), "not a certificate"),
        (changed_token(token, ServerAddresses=["nowhere"]), "not a valid peering server address"),
        (changed_token(token, CA=token_fields(CONSUL_TOKEN)["CA"]), "signed by unknown authority"),
        (changed_token(token, ManualServerAddresses=[closed]), f"cannot reach the peer's servers: {closed}: Connection refused"),
        (generate_token(east, "self"), "within the same cluster"),
        (replaced, "replaced by a newer one"),
        (deleted, "the peering was deleted"),
    ]:
        assert text in refusal(east, given)
    assert "generated a token under that name" in refusal(east, token, "self")
    assert not read(east, "west") and read(west, "east")["State"] == "PENDING"
    assert west.request("POST", "/v1/peering/token", {"PeerName": "a", "ServerExternalAddresses": ["host:0"]}).status == 500
    assert west.request("POST", "/v1/peering/token", {"PeerName": "a", "Meta": {"k": "v" * 513}}).status == 500

    # None of that has spent it. A host name works, and a closed address is skipped.
    addresses = [closed, f"localhost:{west.ports['grpc_tls']}"]
    assert establish(east, "west", changed_token(token, ManualServerAddresses=addresses)).status == 200
    before = wait_for_state(east, "west", "ACTIVE")
    assert "already used" in refusal(east, token)
    again = generate_token(west, "east")
    assert 'already peered as "west"' in refusal(east, again, "other")
    assert establish(east, "west", again).status == 200
    register(west, "web")
    export(west, "east", "web")
    wait_for(lambda: imported(east, "west"), what="an import with the new secret")
    assert read(east, "west")["ID"] == before["ID"]

    refused = west.put("/v1/config", {"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": True}})
    assert refused.status != 200 and "PeerThroughMeshGateways is not supported" in refused.text


def test_a_certificate_with_only_the_dns_name_gets_no_secret(agents, tmp_path):
    """An ingress gateway or an enrolled agent can choose DNS names, but no URI."""
    east = server(agents, "east")
    name = f"server.west.peering.{uuid.uuid4()}.consul"
    root = certificate(tmp_path, "root", *CA)
    leaf = root.issue("ingress", f"subjectAltName=DNS:{name}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.num_tickets = 0
    context.load_cert_chain(leaf.file, leaf.key)
    with socket.create_server(("127.0.0.1", 0)) as listener, concurrent.futures.ThreadPoolExecutor() as pool:
        listener.settimeout(30)
        fields = {"CA": [root.file.read_text()], "ServerName": name, "Remote": {"Datacenter": "west"}, "TroupeProtocol": 1}
        answer = pool.submit(
            refusal, east, changed_token(CONSUL_TOKEN, ServerAddresses=[f"127.0.0.1:{listener.getsockname()[1]}"], **fields)
        )
        with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
            assert connection.recv(1) == b""
        assert "not that of the peer's servers" in answer.result()


def test_the_listener_refuses_bad_frames_and_keeps_verify_incoming(agents, tmp_path):
    root = certificate(tmp_path, "root", *CA)
    own = root.issue("leaf", "subjectAltName=IP:127.0.0.1")
    west = server(agents, "west", tls={"grpc": {**own.settings(root), "verify_incoming": True}}, **METRICS)
    address = ("127.0.0.1", west.ports["grpc_tls"])
    token = generate_token(west, "far")
    peering_id, secret = token_fields(token)["PeerID"], token_fields(token)["EstablishmentSecret"]
    pem, far_id, stream = root.file.read_text(), str(uuid.uuid4()), "s" * 32

    def first_grpc_byte(client):
        context = ssl.create_default_context(cafile=root.file)
        if client:
            context.load_cert_chain(client.file, client.key)
        with context.wrap_socket(socket.create_connection(address, timeout=30), server_hostname=address[0]) as secured:
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                secured.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
                return secured.recv(1)
        return b""

    assert first_grpc_byte(root.issue("client")) and not first_grpc_byte(None)

    with PeerClient(token) as client:
        shown = openssl("x509", "-inform", "der", "-noout", "-text", input=client.socket.getpeercert(True)).decode()
    assert "Web Server Authentication" in shown and "Client Authentication" not in shown
    assert "/svc/" not in shown and "/agent/" not in shown

    def redeeming(own_identity, **more):
        return wire.hello(wire.REDEEM, peering_id, stream, secret, own_identity, **more)

    good = wire.identity(far_id, "far.consul", pem)
    west_domain = token_fields(token)["ServerName"].split(".peering.")[1]
    for frame, text in [
        (b"\xff\xff\xff", b""),
        (wire.field(wire.SYNC, "x"), b"expected a hello"),
        (redeeming(good, protocol=2), b"only peering protocol 1"),
        (wire.hello(wire.CONNECT, peering_id, ""), b"deleted"),
        (wire.hello(wire.CONNECT, b"\xff", ""), b"not a UUID"),
        (wire.hello(wire.REDEEM, peering_id, stream, "wrong", good), b"replaced"),
        (redeeming(wire.identity(far_id, "far.consul", own.file.read_text())), b"not a CA certificate"),
        (redeeming(wire.identity(far_id, "a.b.consul", pem)), b"malformed"),
        (redeeming(wire.identity(far_id, west_domain, pem, datacenter="west")), b"within the same cluster"),
    ]:
        with PeerClient(token) as client:
            assert text in client.send(frame).last_words()
    assert read(west, "far")["State"] == "PENDING"
    for _ in range(2):  # as if the first response was lost
        with PeerClient(token) as client:
            assert client.send(redeeming(good)).receive()[0] == wire.WELCOME

    def connected():
        client = PeerClient(token).send(wire.hello(wire.CONNECT, peering_id, stream))
        assert client.receive()[0] == wire.WELCOME
        return client

    with PeerClient(token) as client:
        assert b"wrong secret" in client.send(wire.hello(wire.CONNECT, peering_id, secret)).last_words()
    with connected() as older, connected() as newer:
        assert b"a newer connection" in older.last_words()
        assert b"cannot change" in newer.send(wire.field(wire.IDENTITY, wire.identity(far_id, west_domain, pem))).last_words()
    with connected() as client:
        client.send(wire.field(wire.IDENTITY, wire.identity(far_id, "far.consul", pem, f"junk\n{pem}junk")))
        wait_for(lambda: read(west, "far")["PeerCAPems"] == [pem, pem])
        assert b"unexpected frame" in client.send(redeeming(good)).last_words()
    with counting(west) as reached:
        for client, size in ((PeerClient(token), 32 << 10), (connected(), 2 << 20)):
            with client:
                client.socket.sendall((size + 1).to_bytes(4, "big"))
                assert client.last_words() == b""
    assert reached == {"peering_hello_bytes_max": 1, "peering_frame_bytes_max": 1}

    # Idle connections give way to a peer, and the rest end at the deadline.
    with counting(west) as reached, contextlib.ExitStack() as stack:
        idle = [stack.enter_context(socket.create_connection(address, timeout=60)) for _ in range(257)]
        for each in idle:
            each.sendall(b"\xf7")
        stack.enter_context(connected())
        assert all(each.recv(1) == b"" for each in idle)
    assert reached.keys() == {"peering_handshakes_max"}


def test_partitions_rotations_restarts_and_deletions(agents):
    east, west = server(agents, "east", **METRICS), server(agents, "west")
    target = ("127.0.0.1", west.ports["grpc_tls"])
    for node, name in ((east, "west"), (west, "east")):
        register(node, "web")
        export(node, name, "web")

    with Forwarder(target) as link:
        peer(east, west, addresses=[link.address])
        roots = rotate_ca(east, 384)
        wait_for(lambda: set(read(west, "east")["PeerCAPems"]) == roots, what="the dialer's new root")

        link.cut(silently=True)
        for node, name in ((east, "west"), (west, "east")):
            status = wait_for_state(node, name, "FAILING", seconds=20)["StreamStatus"]
            assert status["Problem"] and status["SyncedUntil"] and "RoundTripMs" not in status and imported(node, name)
        wait_for(lambda: float(gauge(east, "import_age", "west")) >= 10)
        rotate_ca(west, 384)
        roots = rotate_ca(west, 521)
        link.target = target
        assert wait_for_state(east, "west", "ACTIVE")["StreamStatus"].keys().isdisjoint({"Problem", "SyncedUntil"})
        wait_for(lambda: set(read(east, "west")["PeerCAPems"]) == roots, what="the roots from the partition")

        for node in (east, west):
            node.kill()
            node.start()
        register(west, "db")
        export(west, "east", "web", "db")
        wait_for(lambda: imported(east, "west", "db"), seconds=20, what="an import after the restarts")

        # Whichever side deletes during a partition, the other learns of it, also after a restart.
        # A TERMINATED peering can be established again.
        for node, name, other, other_name in ((east, "west", west, "east"), (west, "east", east, "west")):
            link.cut()
            delete(node, name)
            assert imported(other, other_name)
            node.kill()
            node.start()
            link.target = target
            wait_for_state(other, other_name, "TERMINATED")
            assert not imported(other, other_name)
            peer(east, west, addresses=[link.address])


def test_followers_relay_and_a_new_leader_takes_over(agents):
    west, east = servers(agents, "west"), server(agents, "east")
    leader = leader_of(west)
    follower, other = (each for each in west if each is not leader)
    register(leader, "web")
    export(leader, "east", "web")
    wait_for(lambda: len(token_fields(generate_token(follower, "east"))["ServerAddresses"]) == 3, what="all servers in a token")

    with Forwarder((follower.host, follower.ports["grpc_tls"])) as balancer:
        peer(east, follower, addresses=[balancer.address])
        assert read(other, "east")["StreamStatus"]["RoundTripMs"] > 0 and imported(east, "west")
        leader.kill()
        register(leader_of(west), "db")
        export(follower, "east", "web", "db")
        wait_for(lambda: imported(east, "west", "db"), seconds=30, what="an import from the new leader")

    # Dialing from three servers: a deletion during a partition outlasts the leader.
    leader.start()
    delete(east, "west")
    delete(follower, "east")
    target = ("127.0.0.1", east.ports["grpc_tls"])
    with Forwarder(target) as link:
        peer(follower, east, addresses=[link.address])
        wait_for(lambda: all(each.get("/v1/peering/east?stale").json().get("State") == "ACTIVE" for each in west))
        link.cut()
        delete(follower, "east")
        leader_of(west).kill()
        link.target = target
        wait_for_state(east, "west", "TERMINATED")

    leader_of(west).kill()
    (last,) = (each for each in west if each.process.poll() is None)
    assert last.get("/v1/peerings?stale").status == 200


def test_a_secondary_datacenter_peers_but_not_with_its_primary(agents):
    primary, east = server(agents, "dc1"), server(agents, "east")
    secondary = server(agents, "dc2", primary_datacenter="dc1", retry_join_wan=[f"127.0.0.1:{primary.ports['serf_wan']}"])
    token = generate_token(primary, "dc2")
    wait_for(lambda: "within the same cluster" in refusal(secondary, token, "dc1"), seconds=30, what="the secondary's CA")
    register(secondary, "web")
    export(primary, "east", "web")
    peer(east, secondary)
    wait_for(lambda: imported(east, "dc2"), what="an import by the replicated entry")
    assert not read(primary, "east")
    assert "already peered" in refusal(east, generate_token(secondary, "again"), "again")


def test_settings_that_turn_peering_off(agents):
    with socket.create_server(("127.0.0.1", free_port())) as taken:
        east = server(agents, "east", ports={"grpc_tls": taken.getsockname()[1]})
    assert has_logged(east, "ports.grpc_tls: not listening")
    assert "ports.grpc_tls" in east.request("POST", "/v1/peering/token", {"PeerName": "west"}).text

    # The dialer needs no listener. A port without a certificate is not offered to Envoy.
    west = server(agents, "west")
    assert "xDS" not in west.get("/v1/agent/self").json()
    peer(east, west)
    west.kill()
    west.command += ["-hcl", "peering { enabled = false }"]
    west.start()
    for method, path, body in (("GET", "/v1/peerings", None), ("POST", "/v1/peering/token", {"PeerName": "a"})):
        assert west.request(method, path, body).text == "peering must be enabled to use this endpoint"
    all_clear(west)
    wait_for(lambda: "Connection refused" in read(east, "west")["StreamStatus"].get("Problem", ""), seconds=30)
