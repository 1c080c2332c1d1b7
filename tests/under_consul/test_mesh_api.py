"""Config entries and intentions at a troupe client, compared with a Consul client."""

import pytest

from support.access import ROOT, ask
from support.agent import BINARY
from support.mesh_traffic import entry, intentions
from under_consul.cluster import CONSUL, REFUSAL, eventually

pytestmark = pytest.mark.consul

MODIFIERS = {"Add": {"a": "1"}, "Set": {"b": ""}, "Remove": ["c"]}
HEADERS = {"RequestHeaders": MODIFIERS, "ResponseHeaders": MODIFIERS}
LIMITS = {"MaxConnections": 1, "MaxPendingRequests": 2, "MaxConcurrentRequests": 3}
TLS = {"TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_3", "CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}
SDS = {"SDS": {"ClusterName": "a", "CertResource": "b"}}
MATCHES = [{"Name": "a", "Present": True}, *({"Name": "a", key: "b"} for key in ("Exact", "Regex", "Prefix", "Suffix"))]
REQUESTS = [
    {key: "/a", "Header": [each | {"Invert": True} for each in MATCHES], "Methods": ["GET"]}
    for key in ("PathExact", "PathPrefix", "PathRegex")
]
PROXY = {"Mode": "direct", "TransparentProxy": {"OutboundListenerPort": 1, "DialedDirectly": True}, "MeshGateway": {"Mode": "local"}}
PROXY["Expose"] = {"Checks": True, "Paths": [{"ListenerPort": 1, "Path": "/a", "LocalPathPort": 2, "Protocol": "http"}]}
UPSTREAM = {"EnvoyListenerJSON": "{}", "EnvoyClusterJSON": "{}", "Protocol": "http", "ConnectTimeoutMs": 1, "MeshGateway": {"Mode": "none"}}
UPSTREAM |= {"Limits": LIMITS | {"MaxConnections": 0}, "BalanceOutboundConnections": "exact_balance"}
UPSTREAM["PassiveHealthCheck"] = {
    "Interval": 1,
    "MaxFailures": 2,
    "EnforcingConsecutive5xx": 0,
    "MaxEjectionPercent": 3,
    "BaseEjectionTime": 4,
}
INBOUND = {"MaxInboundConnections": 1, "LocalConnectTimeoutMs": 2, "LocalRequestTimeoutMs": 3, "BalanceInboundConnections": "exact_balance"}
TARGET = {"Service": "resolved", "ServiceSubset": "v1"}
RETRIES = {"NumRetries": 1, "RetryOnConnectFailure": True, "RetryOn": ["reset"], "RetryOnStatusCodes": [503]}
DESTINATION = TARGET | HEADERS | RETRIES | {"PrefixRewrite": "/b", "RequestTimeout": "1s", "IdleTimeout": "2s"}
HASHES = [{"Field": "cookie", "FieldValue": "a", "CookieConfig": each} for each in ({"Session": True}, {"TTL": 5, "Path": "/"})]
RESOLVER = {"DefaultSubset": "v1", "Subsets": {"v1": {"Filter": "Service.Port == 1", "OnlyPassing": True}, "v2": {}}}
RESOLVER |= {"ConnectTimeout": "1s", "RequestTimeout": "2s"}
RESOLVER["Failover"] = {"v1": TARGET | {"Datacenters": ["dc2"]}, "v2": {"Targets": [TARGET | {"Datacenter": "dc2"}, {"Peer": "west"}]}}
RESOLVER["LoadBalancer"] = {"Policy": "ring_hash", "RingHashConfig": {"MinimumRingSize": 1, "MaximumRingSize": 2}}
RESOLVER["LoadBalancer"]["HashPolicies"] = [*HASHES, {"SourceIP": True, "Terminal": True}]
ROUTES = [{"Match": {"HTTP": REQUESTS[0] | {"QueryParam": MATCHES[:3]}}, "Destination": DESTINATION}]
LISTENER = {"Port": 1, "Protocol": "http", "TLS": TLS | SDS}
LISTENER["Services"] = [{"Name": "routed", "Hosts": ["a.example"], "TLS": SDS, "Meta": {"a": "b"}} | HEADERS | LIMITS]
SOURCES = [{"Name": "a", "Description": "b", "Permissions": [{"Action": "allow", "HTTP": each} for each in REQUESTS]}]
MESH = {"TransparentProxy": {"MeshDestinationsOnly": True}, "TLS": {"Incoming": TLS, "Outgoing": TLS}}
FULL_ENTRIES = [
    ("proxy-defaults", "global", PROXY | {"Config": {"protocol": "http", "more": {"list": [0, 1.5, "", False, {"a": "b"}]}}}),
    ("service-defaults", "full", PROXY | INBOUND | {"UpstreamConfig": {"Defaults": UPSTREAM, "Overrides": [UPSTREAM | {"Name": "a"}]}}),
    ("service-defaults", "outside", {"Protocol": "tcp", "ExternalSNI": "a", "Destination": {"Addresses": ["a.example"], "Port": 1}}),
    ("service-resolver", "resolved", RESOLVER),
    ("service-resolver", "moved", {"Redirect": TARGET | {"Datacenter": "dc2"}}),
    ("service-resolver", "imported", {"Redirect": {"Service": "a", "Peer": "west"}}),
    ("service-resolver", "least", {"LoadBalancer": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 3}}}),
    ("service-splitter", "routed", {"Splits": [TARGET | HEADERS | {"Weight": 33.33}, {"Weight": 66.67}]}),
    ("service-router", "routed", {"Routes": ROUTES + [{"Match": {"HTTP": each}} for each in REQUESTS]}),
    ("service-router", "tenant", {"Routes": [{"Destination": {"Service": "a", "Namespace": "b", "Partition": "c"}}]}),
    ("service-intentions", "routed", {"Sources": [*SOURCES, {"Name": "b", "Peer": "west", "Action": "deny"}]}),
    ("ingress-gateway", "in", {"TLS": TLS | {"Enabled": True}, "Defaults": LIMITS, "Listeners": [LISTENER]}),
    ("terminating-gateway", "out", {"Services": [{"Name": "a", "CAFile": "b", "CertFile": "c", "KeyFile": "d", "SNI": "e"}]}),
    ("exported-services", "default", {"Services": [{"Name": "full", "Consumers": [{"Peer": "west"}]}]}),
    ("mesh", "mesh", MESH | {"HTTP": {"SanitizeXForwardedClientCert": True}, "Peering": {"PeerThroughMeshGateways": True}}),
]


@pytest.fixture(scope="module")
def cluster(module_clusters):
    return module_clusters()


@pytest.fixture(scope="module")
def ours(cluster):
    return cluster.client("c1").run(BINARY)


@pytest.fixture(scope="module")
def theirs(cluster):
    return cluster.client("c2").run(CONSUL)


def content(value):
    """Without empty values, which the versions show differently."""
    if isinstance(value, dict):
        return {key: kept for key, each in value.items() if (kept := content(each)) not in (None, "", {}, [])}
    return [content(each) for each in value] if isinstance(value, list) else value


def assert_same(ours, theirs, *paths):
    for path in paths:
        assert content(ours.api("GET", path)) == content(theirs.api("GET", path)), path


def test_every_field_of_every_kind(ours, theirs):
    for kind, name, fields in FULL_ENTRIES:
        path = f"config/{kind}/{name}"
        written = {"Kind": kind, "Meta": {"a": "b"}} | ({} if kind == "mesh" else {"Name": name}) | fields
        assert ours.api("PUT", "config?cas=0", written) is True
        assert_same(ours, theirs, path, f"config/{kind}")
        stored = theirs.api("GET", path)
        for host, body in ((ours, ours.api("GET", path)), (theirs, written)):
            host.api("PUT", "config", body)
            assert theirs.api("GET", path) | {"ModifyIndex": stored["ModifyIndex"]} == stored
    assert_same(ours, theirs, "connect/intentions", "catalog/gateway-services/in", "catalog/gateway-services/out")
    assert ours.api("GET", "discovery-chain/routed")["Chain"]["Nodes"] == theirs.api("GET", "discovery-chain/routed")["Chain"]["Nodes"]
    assert [each["Name"] for each in ours.api("GET", "config/service-resolver?filter=Name==moved")] == ["moved"]
    assert len(ours.api("GET", "config/")) == len(FULL_ENTRIES)
    for kind, name, _ in reversed(FULL_ENTRIES):
        path = f"config/{kind}/{name}"
        stored = ours.api("GET", path) | {"Meta": {}}
        assert ours.api("PUT", "config?cas=1", stored) is False
        assert ours.api("PUT", f"config?cas={stored['ModifyIndex']}", stored) is True
        assert ours.api("DELETE", f"{path}?cas={stored['ModifyIndex']}") is False
        assert ours.api("DELETE", f"{path}?cas={ours.api('GET', path)['ModifyIndex']}") is True
        assert ask(ours, "GET", f"/v1/{path}", ROOT).status == 404


def test_what_consul_lacks_is_refused(ours, theirs):
    jwt = {"JWT": {"Providers": [{"Name": "okta"}]}}
    permissions = {"Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}} | jwt]}
    for method, path, body in (
        ("PUT", "config", {"Kind": "service-intentions", "Name": "new", "Sources": [{"Name": "a", "Action": "allow"}]} | jwt),
        ("PUT", "connect/intentions/exact?source=a&destination=new", permissions),
        ("PUT", "config", {"Kind": "service-defaults", "Name": "new", "MutualTLSMode": "strict"}),
        ("PUT", "config", {"Kind": "tcp-route", "Name": "new"}),
        ("GET", "config/jwt-provider", None),
        ("DELETE", "config/api-gateway/new", None),
        ("GET", "exported-services", None),
    ):
        response = ask(ours, method, f"/v1/{path}", ROOT, body)
        assert response.status == 501 and REFUSAL in response.text, (path, response.text)
    assert ask(theirs, "GET", "/v1/config/service-intentions/new", ROOT).status == 404


def test_both_intention_apis(cluster, ours, theirs):
    reader = cluster.token('service "db" { policy = "read" intentions = "deny" }')
    caller = f"spiffe://{ours.api('GET', 'connect/ca/roots')['TrustDomain']}/ns/default/dc/dc1/svc/web"
    check, exact = (f"connect/intentions/{each}?source=web&destination=db" for each in ("check", "exact"))

    def assert_decision(allowed):
        assert ours.api("GET", check, token=reader) == {"Allowed": allowed}
        assert ours.api("GET", check + "&explain")["Allowed"] is allowed
        request = {"Target": "db", "ClientCertURI": caller}
        eventually(lambda: ours.api("POST", "agent/connect/authorize", request)["Authorized"] is allowed, "the decision")
        assert_same(ours, theirs, *(f"connect/intentions/match?by={by}&name=web&name=db" for by in ("source", "destination")))

    rule = {"SourceName": "web", "DestinationName": "db", "Description": "a"}
    by_id = "connect/intentions/" + ours.api("POST", "connect/intentions", rule | {"Action": "deny", "Meta": {"a": "b"}})["ID"]
    assert_same(ours, theirs, by_id, "config/service-intentions/db")
    for path in (by_id, exact):
        ours.api("PUT", path, rule | {"Action": "allow"})
        assert_same(ours, theirs, path, "connect/intentions?filter=Action==deny")
        assert_decision(True)
        ours.api("DELETE", path)
        assert ask(ours, "GET", f"/v1/{path}", ROOT).status == 404
        assert_decision(False)
    assert cluster.client("c3", {"default_intention_policy": "allow"}).run(BINARY).api("GET", check) == {"Allowed": True}


def test_central_configuration_and_topology(cluster, ours, theirs):
    tokens = {}
    for name, upstreams in (("shop", [{"DestinationName": "cart", "LocalBindPort": 1}]), ("cart", [])):
        sidecar = {"Proxy": {"Upstreams": upstreams}, "Checks": [{"TTL": "1h"}]}
        token = tokens[name] = cluster.token(f'service_prefix "{name}" {{ policy = "write" }}')
        ours.api("PUT", "agent/service/register", {"Name": name, "Port": 2, "Connect": {"SidecarService": sidecar}}, token)

    def protocols():
        proxy = ours.api("GET", "agent/service/shop-sidecar-proxy")["Proxy"]
        return [each.get("Config", {}).get("protocol") for each in (proxy, *proxy["Upstreams"])]

    entry(theirs, "service-defaults", "cart", Protocol="grpc")
    eventually(lambda: protocols() == [None, "tcp"] and 'upstream "cart"' in ours.log_text(), "a warning that the token may not read it")
    (policy,) = (
        ours.api("GET", f"acl/policy/{each['ID']}") for each in ours.api("GET", "acl/token/self", token=tokens["shop"])["Policies"]
    )
    ours.api("PUT", f"acl/policy/{policy['ID']}", policy | {"Rules": policy["Rules"] + ' service "cart" { policy = "read" }'})
    eventually(lambda: protocols() == [None, "grpc"], "the protocol, once the token may read it")
    entry(theirs, "service-defaults", "shop", Protocol="http")
    eventually(lambda: protocols() == ["http", "grpc"], "its own protocol")

    intentions(ours, "cart", {"shop": "allow"})
    entry(ours, "ingress-gateway", "edge", Listeners=[{"Port": 1, "Protocol": "http", "Services": [{"Name": "shop"}]}])
    eventually(lambda: all(theirs.api("GET", f"health/connect/{name}") for name in ("shop", "cart")), "the sidecars")
    topologies = [f"internal/ui/service-topology/{each}" for each in ("shop?kind=", "cart?kind=", "edge?kind=ingress-gateway")]
    assert_same(ours, theirs, "internal/ui/gateway-services-nodes/edge", *topologies)
