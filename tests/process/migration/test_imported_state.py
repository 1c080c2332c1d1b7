"""A state that was imported from Consul answers every read route as one that was written does."""

import itertools
import json
import pathlib
import re
import subprocess

import pytest

from process.migration.test_consul_snapshots import MANAGEMENT, SAMPLE
from process.storage.test_releases import RELEASES
from support.access import DENY, ROOT, ask, made, run
from support.agent import BINARY, wait_for
from support.dns import resolve
from support.mesh_traffic import api, entry, wait_for_ca
from support.ports import free_port

OPENAPI = pathlib.Path(__file__).resolve().parents[3] / "deploy/docs/reference/openapi.json"
# These show the agent or the cluster's history, need a peer or a proxy, or are not implemented.
# The export rewrites the CA's configuration, which test_consul_snapshots.py covers.
OTHER_ROUTES = re.compile(
    r"/debug/|/v1/(agent|status|operator|snapshot|event|timeline|openapi|kv-history|peering/|acl/(replication|why|refusals|templated-policy/)"
    r"|connect/ca/configuration|internal/(federation|ui/(exported-services|gateway-intentions|metrics-proxy|proxy-diagnosis|datacenter|traffic)))"
)
QUERIES = {
    "/v1/internal/ui/service-topology/{service}": "?kind=",
    "/v1/kv/{key}": "?recurse",
    "/v1/connect/intentions/exact": "?source=web&destination=billing",
    "/v1/connect/intentions/check": "?source=web&destination=billing",
    "/v1/connect/intentions/match": "?by=destination&name=billing",
}
GATEWAYS = {"edge": "ingress-gateway", "egress": "terminating-gateway"}
NAMES = ["web", "billing", "alias", *GATEWAYS]
KINDS = ["service-defaults", "service-resolver", "service-intentions", *GATEWAYS.values()]


@pytest.fixture
def server(agents):
    return wait_for_ca(agents(config=DENY))


def register(server, name, token=ROOT, **fields):
    instance = {"Service": {"Service": name, "Port": 80, **fields}, "Check": {"Name": name, "ServiceID": name, "Status": "passing"}}
    api(server, "PUT", "catalog/register", {"Node": "far", "Address": "192.0.2.9", **instance}, token)


def populate(server):
    """Returns the values to try for the routes' parameters."""
    for name in ("web", "billing"):
        register(server, name)
    register(server, "web-proxy", Kind="connect-proxy", Proxy={"DestinationServiceName": "web"})
    for name, kind in GATEWAYS.items():
        register(server, name, Kind=kind)
    api(server, "PUT", "coordinate/update", {"Node": "far", "Coord": {"Vec": [0.5] * 8, "Error": 1, "Height": 1}})
    for name in ("web", "alias"):
        entry(server, "service-defaults", name, Protocol="http")
    entry(server, "service-resolver", "alias", Redirect={"Service": "web"})
    entry(server, "ingress-gateway", "edge", Listeners=[{"Port": 80, "Protocol": "http", "Services": [{"Name": "*"}]}])
    entry(server, "terminating-gateway", "egress", Services=[{"Name": "billing"}])
    intention = api(server, "POST", "connect/intentions", {"SourceName": "web", "DestinationName": "billing", "Action": "allow"})
    session = api(server, "PUT", "session/create", {"Node": "far", "NodeChecks": ["web"]})
    assert api(server, "PUT", f"kv/app/lock?acquire={session['ID']}&flags=7", "1")
    query = api(server, "POST", "query", {"Name": "web", "Service": {"Service": "billing", "Connect": True}})
    policy = made(server, "policy", Name="web", Rules='key "a" { policy = "read" }')
    role = made(server, "role", Name="web", Policies=[{"Name": "web"}])
    token = made(server, "token", Roles=[{"Name": "web"}])
    key = subprocess.check_output("openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout", shell=True, text=True)
    made(server, "auth-method", Name="web", Type="jwt", Config={"JWTValidationPubKeys": [key]})
    rule = made(server, "binding-rule", AuthMethod="web", BindType="role", BindName="web")
    wait_for(lambda: api(server, "GET", "coordinate/node/far"), 30, what="the coordinate")
    wait_for(lambda: (own := api(server, "GET", "catalog/node/n1")) and own["Services"] and own["Node"]["TaggedAddresses"], 30)
    ids = [each["ID"] for each in (intention, session, query, policy, role, rule)]
    by_name = dict.fromkeys(("service", "gateway", "name"), NAMES)
    return by_name | {"id": ids, "kind": KINDS, "key": ["app/"], "node": ["far"], "state": ["passing"], "accessor": [token["AccessorID"]]}


def comparable(fields):
    """A restore raises the index of queries, and Consul 1.14 has no TokenNameFormat."""
    return {name: value for name, value in fields.items() if name not in ("Index", "TokenNameFormat")}


def responses(server, values):
    found = {}
    for route, methods in json.loads(OPENAPI.read_text())["paths"].items():
        if "get" not in methods or OTHER_ROUTES.match(route):
            continue
        names = re.findall(r"{(\w+)}", route)
        for chosen in itertools.product(*(values[name] for name in names)):
            path = route.format_map(dict(zip(names, chosen, strict=True))) + QUERIES.get(route, "")
            if (response := ask(server, "GET", path, ROOT)).status == 200:
                found[route, path] = json.loads(response.text, object_hook=comparable)
        assert any(route == each for each, _ in found), f"{path} has no result to compare: {response.text}"
    # The server reports its own coordinate at any time.
    key = ("/v1/coordinate/nodes",) * 2
    return found | {key: [each for each in found[key] if each["Node"] != "n1"]}


def test_every_read_route_gives_the_same_result_after_an_import(server, tmp_path):
    values = populate(server)
    written = responses(server, values)
    assert run(server, "snapshot save", tmp_path / "own.snap").returncode == 0
    subprocess.run([BINARY, "migrate", "export", "-consul-version=1.14", "-output=consul.snap", "own.snap"], cwd=tmp_path, check=True)
    assert run(server, "snapshot restore", tmp_path / "consul.snap").returncode == 0
    imported = responses(server, values)
    assert imported.keys() == written.keys()
    different = [f"{key[1]}:\n{written[key]}\n{imported[key]}" for key in written if imported[key] != written[key]]
    assert not different, "\n".join(different)


@pytest.mark.parametrize("file", [SAMPLE, RELEASES / "consul_import_0_13_0.snap"], ids=["imported now", "imported by 0.13.0"])
def test_the_gateways_of_consuls_snapshot_are_found(server, file):
    assert run(server, "snapshot restore", file).returncode == 0
    for name, kind in GATEWAYS.items():
        register(server, name, MANAGEMENT, Kind=kind)
    for path, gateway in (("ingress/web", "edge"), ("connect/db", "egress")):
        assert [each["Service"]["Service"] for each in api(server, "GET", f"health/{path}", token=MANAGEMENT)] == [gateway]

    # The index covers the entries, so that a blocking query sees them change.
    def overview_index():
        return int(ask(server, "GET", "/v1/internal/ui/services", MANAGEMENT).headers["x-consul-index"])

    before = overview_index()
    api(server, "PUT", "config", {"Kind": "service-defaults", "Name": "other", "Protocol": "http"}, MANAGEMENT)
    assert overview_index() > before


def test_an_imported_resolver_has_a_virtual_ip_of_its_own(agents):
    port = free_port()
    server = agents(f"-dns-port={port}")
    assert run(server, "snapshot restore", SAMPLE).returncode == 0
    web, db, former = (resolve(port, f"{name}.virtual.consul").answers for name in ("web", "db", "former"))
    assert len({each.value for each in web + db + former}) == 3
