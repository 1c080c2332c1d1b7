"""Peers of federated datacenters, which share their config entries and their trust domain."""

import pathlib
import tarfile

import pytest

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.mesh_proxy import mesh
from support.mesh_traffic import HOST, Mesh, api, dial, echoes, entry, opened, refused, served_by, wait_for_ca
from support.peering import establish, export, generate_token, peer, read, server
from support.ports import free_port
from support.upgrades import FINALIZE

pytestmark = pytest.mark.safety

EXPORTS = "config/exported-services/default"
REPLICATION = 'acl = "write" operator = "write" service_prefix "" { policy = "read" }'
AS_ROOT = {"X-Consul-Token": ROOT}


def until(condition, what):
    return wait_for(condition, seconds=60, every=0.1, what=what)


def cluster(agents, name, **settings):
    return wait_for_ca(server(agents, name, ports={"grpc": free_port()}, **settings))


def secondary_of(agents, one, **settings):
    two = cluster(agents, "dc2", primary_datacenter="dc1", retry_join_wan=[f"{HOST}:{one.ports['serf_wan']}"], **settings)
    until(lambda: len({api(each, "GET", "connect/ca/roots")["TrustDomain"] for each in (one, two)}) == 1, "one trust domain")
    return two


def federation(agents):
    one = cluster(agents, "dc1")
    return one, secondary_of(agents, one)


def exports(**peers):
    services = [{"Name": name, "Consumers": [{"Peer": to}]} for name, to in peers.items()]
    return {"Kind": "exported-services", "Name": "default", "Services": services}


def resolver(name, **fields):
    return {"Kind": "service-resolver", "Name": name, **fields}


def refusal(agent, method, path, body=None):
    response = ask(agent, method, "/v1/" + path, ROOT, body)
    assert response.status == 500, response.text
    return response.text


def new_token(agent, name):
    return ask(agent, "POST", "/v1/peering/token", ROOT, {"PeerName": name})


def status(agent, name):
    return read(agent, name, AS_ROOT).get("StreamStatus", {})


def imports(agent, name, *services):
    until(lambda: (status(agent, name)["ImportedServices"] or []) == list(services), f"the imports {services} from {name}")


def delete(agent, name):
    api(agent, "DELETE", "peering/" + name)
    until(lambda: not read(agent, name, AS_ROOT), "the deletion")


@pytest.fixture
def builtin(tmp_path):
    made = Mesh(tmp_path)
    yield made
    made.close()


def start_gateway(builtin, agent):
    port = free_port()
    api(agent, "PUT", "agent/service/register", {"Kind": "mesh-gateway", "Name": "gateway", "Address": HOST, "Port": port})
    builtin.processes.append(mesh(agent, builtin.folder).proxy("-proxy-id=gateway").process)


def test_a_peer_name_belongs_to_one_datacenter(agents):
    one, x, y = cluster(agents, "dc1", **DENY), cluster(agents, "x"), cluster(agents, "y")
    tokens = {"replication": token_for(one, REPLICATION)["SecretID"]}
    two = secondary_of(agents, one, acl={**DENY["acl"], "enable_token_replication": True, "tokens": tokens})
    peer(x, one, "partner", headers=AS_ROOT)
    api(one, "PUT", "config", exports(billing="partner"))
    of_y = generate_token(y, "dc2")
    for response in new_token(two, "partner"), establish(two, "partner", of_y, AS_ROOT):
        assert response.status == 500 and "belongs to datacenter dc1" in response.text

    delete(one, "partner")
    assert new_token(one, "other").status == 200  # reports the deletion too
    assert "belongs to datacenter dc1" in new_token(two, "partner").text, "the export was written for x"
    api(one, "DELETE", EXPORTS)
    until(lambda: establish(two, "partner", of_y, AS_ROOT).status == 200, "the free name, with the unspent token")
    api(two, "PUT", "config", exports(search="partner"))
    imports(y, "dc2", "search")

    assert "must be generated" in establish(one, "failed", of_y, AS_ROOT).text
    until(lambda: new_token(two, "failed").status == 200, "the name of a failed attempt")

    for each in two, one:
        each.kill()
    one.start()
    assert "belongs to datacenter dc2" in new_token(one, "partner").text
    one.kill()
    two.start()
    assert "cannot reserve the peer name in the primary" in new_token(two, "new").text
    assert new_token(two, "failed").status == 200
    api(two, "PUT", "agent/service/register", {"Name": "search"})
    until(lambda: api(y, "GET", "health/service/search?peer=dc2"), "an export without the primary")


def test_namesakes_are_granted_nothing_until_their_entries_are_gone(agents, builtin):
    (one, two), x, y = federation(agents), cluster(agents, "x"), cluster(agents, "y")
    api(one, "PUT", "config", exports(billing="partner"))
    entry(one, "service-intentions", "billing", Sources=[{"Name": "web", "Peer": "partner", "Action": "allow"}])
    api(one, "PUT", "config", resolver("alias", Redirect={"Service": "web", "Peer": "partner"}))
    without_names = one.get("/v1/snapshot").body
    peer(y, two, "partner")
    billing = builtin.service(two, "billing", ["alias", {"DestinationName": "web", "DestinationPeer": "partner"}])
    web = builtin.service(y, "web", [{"DestinationName": "billing", "DestinationPeer": "dc2"}])
    export(y, "dc2", "web")
    for each in two, y:
        start_gateway(builtin, each)
    served_by(billing.to["alias"], web)

    def is_cut_off():
        assert "ambiguous: datacenter dc1" in until(lambda: status(two, "partner").get("Problem"), "the report")
        assert not status(two, "partner")["ExportedServices"] and not api(two, "GET", "exported-services")
        assert not api(two, "GET", "connect/intentions/check?source=peer:partner/web&destination=billing")["Allowed"]
        imports(y, "dc2")
        refused(billing.to["alias"], web)
        served_by(billing.to["web"], web)  # a registration is local, so its peer is certain
        assert dial(billing.public, builtin.identity(y, "web"))[0] is None

    with opened(web.to["billing"]) as lasting:
        two.kill()
        assert one.put("/v1/snapshot", without_names).status == 200  # as after an upgrade, it knows nothing of dc2's names
        peer(x, one, "partner")
        two.start()
        until(lambda: not echoes(lasting), "the end of the connection")
    is_cut_off()
    until(lambda: "ambiguous: datacenter dc2" in status(one, "partner").get("Problem", ""), "the report in dc1")
    imports(x, "dc1")

    delete(one, "partner")
    for each in one, two:
        generate_token(each, "reports-" + each.datacenter)
    is_cut_off()
    for each in one, two:
        each.kill()
    two.start()
    is_cut_off()

    one.start()
    api(one, "PUT", f"agent/join/{HOST}:{two.ports['serf_wan']}?wan=1")
    for path in EXPORTS, "config/service-intentions/billing", "config/service-resolver/alias":
        until(lambda path=path: two.request("DELETE", "/v1/" + path).status == 200, "a write through dc2")
    until(lambda: "Problem" not in status(two, "partner"), "the end of the ambiguity")
    api(two, "PUT", "config", exports(billing="partner"))
    served_by(web.to["billing"], billing)


def test_peerings_work_before_the_upgrade_is_finalized(agents, tmp_path):
    with tarfile.open(pathlib.Path(__file__).resolve().parents[2] / "data" / "releases" / "release_0_11_0.tar.gz") as stored:
        stored.extractall(tmp_path / "data")
    one = wait_for_ca(agents(data_dir=tmp_path / "data"))
    two, x, y = secondary_of(agents, one), cluster(agents, "x"), cluster(agents, "y")
    peer(one, x, "dc1", "partner")
    peer(two, y, "dc2", "partner")
    peer(two, x, "dc2", "unique")
    api(one, "PUT", "config", exports(billing="partner", search="unique"))
    imports(y, "dc2", "billing")
    assert one.put(FINALIZE).status == 200
    imports(y, "dc2")
    imports(x, "dc1")
    imports(x, "dc2", "search")


def test_a_write_keeps_the_exports_of_other_datacenters(agents):
    one, two = federation(agents)
    generate_token(one, "x")
    generate_token(two, "y")
    api(one, "PUT", "config", exports(billing="x"))
    for agent, query in (two, ""), (two, "?dc=dc2"), (one, "?dc=dc2"):
        assert 'remove the export of "billing" to "x"' in refusal(agent, "PUT", "config" + query, exports(search="y"))
        assert "a peer of datacenter dc1" in refusal(agent, "DELETE", EXPORTS + query)
    assert '"x" is a peer of datacenter dc1' in refusal(two, "PUT", "config", exports(billing="x", search="x"))
    done = run(two, "services export", "-name=search", "-consumer-peers=y")
    assert done.returncode == 0, done.stderr
    assert [each["Name"] for each in api(one, "GET", EXPORTS)["Services"]] == ["billing", "search"]
    assert "a peer of datacenter dc2" in refusal(one, "PUT", "config", exports(billing="x"))

    # A chain counts in the datacenter of the peering, wherever it is written.
    api(one, "PUT", "config", resolver("search", Redirect={"Datacenter": "dc2"}))
    assert "cannot leave dc2" in refusal(one, "PUT", "config", resolver("search", Redirect={"Datacenter": "dc1"}))
    assert api(one, "PUT", "config", exports(search="y")) is True
    assert run(one, "services export", "-name=search", "-remove").returncode == 0


def test_a_write_that_breaks_an_export_is_refused_in_either_order(agents):
    one = cluster(agents, "dc1")
    api(one, "PUT", "catalog/register", {"Node": "n9", "Address": HOST, "Service": {"Service": "billing"}})
    api(one, "PUT", "config", resolver("far", Redirect={"Datacenter": "dc2"}))
    faults = [
        ("cross-datacenter resolver redirect", {"Redirect": {"Datacenter": "dc2"}}),
        ("cross-datacenter resolver redirect", {"Redirect": {"Service": "far"}}),
        ("cross-datacenter failover", {"Failover": {"*": {"Datacenters": ["dc2"]}}}),
        ("cross-datacenter failover", {"Failover": {"*": {"Targets": [{"Datacenter": "dc2"}]}}}),
        ("cross-peer resolver redirect", {"Redirect": {"Service": "billing", "Peer": "west"}}),
    ]
    for name in "billing", "Billing", "*":
        for why, fields in faults:
            writes = exports(**{name: "east"}), resolver("billing", **fields)
            for first, second in writes, writes[::-1]:
                api(one, "PUT", "config", first)
                assert f'peer exported service "billing" contains {why}' in refusal(one, "PUT", "config", second)
                api(one, "DELETE", f"config/{first['Kind']}/{first['Name']}")

    api(one, "PUT", "config", exports(billing="east"))
    api(one, "PUT", "config", resolver("billing", Failover={"*": {"Targets": [{"Peer": "east"}]}}))
    entry(one, "proxy-defaults", "global", Config={"protocol": "http"})
    splitter = {"Kind": "service-splitter", "Name": "billing", "Splits": [{"Weight": 100, "Service": "far"}]}
    assert '"billing" contains' in refusal(one, "PUT", "config", splitter)
    api(one, "PUT", "config", splitter | {"Splits": [{"Weight": 100, "Service": "near"}]})
    assert '"billing" contains' in refusal(one, "PUT", "config", resolver("near", Redirect={"Datacenter": "dc2"}))
    api(one, "PUT", "config", resolver("billing", Redirect={"Datacenter": "dc2"}))  # the splitter hides it
    assert '"billing" contains' in refusal(one, "DELETE", "config/service-splitter/billing")


def test_a_stored_broken_export_is_reported_and_stays_editable(agents):
    redirect = resolver("billing", Redirect={"Datacenter": "dc2"})
    one = cluster(agents, "dc1", config_entries={"bootstrap": [exports(billing="east"), redirect]})
    peer(cluster(agents, "east"), one)
    until(lambda: "cross-datacenter resolver redirect" in status(one, "east").get("Problem", ""), "the report")
    api(one, "PUT", "config", exports(billing="east", search="east"))
    api(one, "PUT", "config", redirect | {"ConnectTimeout": "1s"})
    api(one, "DELETE", "config/service-resolver/billing")
    assert "Problem" not in status(one, "east")


@pytest.mark.parametrize("proxy", ["builtin", "envoys"])
def test_a_peer_reaches_two_datacenters_and_tells_their_callers_apart(agents, builtin, request, proxy):
    proxies, (one, two), x = request.getfixturevalue(proxy), federation(agents), cluster(agents, "x")
    peer(one, x, acceptor_name="x1")
    peer(x, two, dialer_name="x2")
    for each in one, two, x:
        start_gateway(builtin, each)
    billing, search = builtin.service(one, "billing"), builtin.service(two, "search")
    api(one, "PUT", "config", exports(billing="x1", search="x2"))
    upstreams = [
        {"DestinationName": name, "DestinationPeer": of, "MeshGateway": {"Mode": "local"}}
        for name, of in (("billing", "dc1"), ("search", "dc2"))
    ]
    shop = proxies.service(x, "shop", upstreams)
    served_by(shop.to["billing"], billing)
    served_by(shop.to["search"], search)
    imports(x, "dc1", "billing")
    domain = api(one, "GET", "connect/ca/roots")["TrustDomain"]

    def admits(*names):
        for each in one, two:
            name, leaf = each.datacenter, builtin.identity(each, "web")
            body = {"Target": "shop", "ClientCertURI": f"spiffe://{domain}/ns/default/dc/{name}/svc/web"}

            def is_decided(body=body, leaf=leaf, wanted=name in names):
                return bool(dial(shop.public, leaf)[0]) == api(x, "POST", "agent/connect/authorize", body)["Authorized"] == wanted

            until(is_decided, f"the decision about {name}, with {names} admitted")

    export(x, "dc1", "shop")
    admits("dc1")
    entry(x, "exported-services", "default", Services=[{"Name": "shop", "Consumers": [{"Peer": "dc1"}, {"Peer": "dc2"}]}])
    admits("dc1", "dc2")
    for denied, other in ("dc1", "dc2"), ("dc2", "dc1"):
        entry(x, "service-intentions", "shop", Sources=[{"Name": "web", "Peer": denied, "Action": "deny"}])
        admits(other)
    api(x, "DELETE", "config/service-intentions/shop")
    admits("dc1", "dc2")
    with opened(shop.to["billing"]) as kept, opened(shop.to["search"]) as ended:
        two.kill()  # so that only x can end it
        delete(x, "dc2")
        until(lambda: not echoes(ended), "the end of the connection")
        assert echoes(kept)
    two.start()
    admits("dc1")
