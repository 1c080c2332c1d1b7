"""Valid bodies. They need only the fields that are required, or for which a sample of the type is invalid.

A field is varied in the first example that has it, or else its nearest parent. Every check target is $closed."""

ID = "11111111-0000-0000-0000-000000000001"
SECRET = "11111111-0000-0000-0000-000000000002"
KEYRING = {"Key": "B" * 42 + "A="}


def each(variants, body):
    return {name: body(variant) for name, variant in variants.items()}


GATEWAY = {"MeshGateway": {"Mode": "local"}}
PROXY_MODES = GATEWAY | {
    "Mode": "direct",
    "Expose": {"Paths": [{"Path": "/a", "ListenerPort": 81, "LocalPathPort": 82, "Protocol": "http2"}]},
}
UPSTREAMS = {
    "proxy": GATEWAY | {"DestinationType": "service", "LocalBindPort": 83, "LocalBindAddress": "127.0.0.2"},
    "socket upstream": {"LocalBindSocketPath": "/nonexistent/db", "LocalBindSocketMode": "0600"},
}
PROXIES = each(
    UPSTREAMS, lambda upstream: PROXY_MODES | {"DestinationServiceName": "app", "Upstreams": [upstream | {"DestinationName": "db"}]}
)
SERVICES = {
    "service": {"ID": "web1", "Address": "127.0.0.1", "Port": 80, "Weights": {"Passing": 3, "Warning": 2}},
    "socket": {"ID": "web1", "SocketPath": "/nonexistent/web"},
    **each(PROXIES, lambda proxy: {"ID": "web1", "Kind": "connect-proxy", "Port": 80, "Proxy": proxy}),
}

NODE = {"Node": "ext", "ID": ID, "Address": "127.0.0.3", "Datacenter": "dc1"}
CHECK = {"Node": "ext", "CheckID": "c1", "Name": "check", "Status": "passing", "ServiceID": "web1", "Definition": {"Interval": "1h"}}
INSTANCE = NODE | {"Service": {"Service": "web", "ID": "web1"}}
REGISTRATIONS = {
    "node": NODE,
    **each(SERVICES, lambda service: NODE | {"Service": service | {"Service": "web"}}),
    "check": INSTANCE | {"Check": CHECK},
    "checks": INSTANCE | {"Checks": [CHECK]},
}
DEREGISTRATIONS = each(
    {"node": {"Datacenter": "dc1"}, "service": {"ServiceID": "web1"}, "check": {"CheckID": "c1"}}, lambda target: target | {"Node": "ext"}
)
TRANSACTIONS = {
    "kv": [{"KV": {"Verb": "set", "Key": "a"}}],
    "node": [{"Node": {"Verb": "set", "Node": NODE | {"Address": "127.0.0.4"}}}],
    **each(SERVICES, lambda service: [{"Service": {"Verb": "set", "Node": "ext", "Service": service | {"Service": "web"}}}]),
    "check": [{"Check": {"Verb": "set", "Check": CHECK}}],
}
COORDINATE = {"Node": "permanent", "Datacenter": "dc1", "Coord": {"Vec": [0.5] * 8}}

TTL = {"TTL": "1h"}
PROBES = {
    "ttl": TTL | {"Status": "passing"},
    "http": {"HTTP": "http://$closed/", "Interval": "1h", "Timeout": "3s", "Method": "PUT"},
    **{kind.lower(): {kind: "$closed", "Interval": "1h"} for kind in ("TCP", "UDP", "GRPC", "H2PING")},
    "alias": {"AliasService": "db"},  # with AliasNode, Consul takes minutes to deregister it
    "thresholds": TTL | {"FailuresBeforeWarning": 2, "FailuresBeforeCritical": 3},
}
WEB = {"Name": "web", "ID": "web1"}
LOCAL_CHECKS = each(PROBES, lambda probe: probe | {"Name": "check", "ID": "c1", "ServiceID": "web1"})
LOCAL_SERVICES = {
    **each(SERVICES, lambda service: WEB | service),
    **each(PROBES, lambda probe: WEB | {"Check": probe}),
    **{f"{name} in list": WEB | {"Checks": [probe]} for name, probe in PROBES.items()},
    "native": WEB | {"Port": 80, "Connect": {"Native": True}},
    # With two checks, no variation leaves it with the default one, which connects to the varied address.
    "sidecar": WEB | {"Port": 80, "Connect": {"SidecarService": {"Kind": "connect-proxy", "Check": TTL, "Checks": [TTL]}}},
}

SESSIONS = {
    "default": {"Node": "n1", "Behavior": "delete", "TTL": "1h"},
    "checks": {"Checks": ["serfHealth"]},
    "node checks": {"NodeChecks": ["serfHealth"]},
    "service checks": {"Node": "permanent", "NodeChecks": ["c1"], "Checks": ["c1"], "ServiceChecks": [{"ID": "c2"}]},
}
QUERY = {"Name": "query", "Service": {"Service": "web"}, "DNS": {"TTL": "5s"}}
QUERIES = {"plain": QUERY, "session": QUERY | {"Session": "$session"}, "template": QUERY | {"Template": {"Type": "name_prefix_match"}}}

POLICY = {"Name": "policy", "Description": "text", "Rules": 'operator = "read"'}
GRANTS = {
    "Description": "text",
    "Policies": [{"ID": "$policy", "Name": "permanent"}],
    "ServiceIdentities": [{"ServiceName": "web"}],
    "NodeIdentities": [{"NodeName": "ext", "Datacenter": "dc1"}],
}
ROLE = GRANTS | {"Name": "role"}
TOKEN = GRANTS | {"AccessorID": ID, "SecretID": SECRET, "Roles": [{"ID": "$role", "Name": "permanent"}]}
AUTH_METHOD = {
    "Name": "method",
    "Type": "jwt",
    "TokenLocality": "local",
    "Config": {"JWTValidationPubKeys": ["$public_key"], "JWTSupportedAlgs": ["ES256"], "ClaimMappings": {"sub": "sub"}},
}
BINDING_RULE = {"AuthMethod": "permanent", "BindType": "service", "BindName": "web", "Selector": "value.sub == web"}
LOGIN = {"AuthMethod": "permanent", "BearerToken": "$jwt"}

AUTOPILOT = {"CleanupDeadServers": False, "LastContactThreshold": "3s", "MaxTrailingLogs": 99, "ServerStabilizationTime": "4s"}
CA = {
    "Provider": "consul",
    "Config": {
        "LeafCertTTL": "48h",
        "IntermediateCertTTL": "4000h",
        "RootCertTTL": "50000h",
        "PrivateKeyType": "ec",
        "PrivateKeyBits": 256,
    },
}

MATCHES = {
    **{key: {key: "/a", "Methods": ["GET"]} for key in ("PathExact", "PathPrefix", "PathRegex")},
    **{key: {"Header": [{"Name": "x", key: key == "Present" or "a"}]} for key in ("Exact", "Present", "Prefix", "Suffix", "Regex")},
}
DECISIONS = {"action": {"Action": "allow"}, **each(MATCHES, lambda match: {"Permissions": [{"Action": "deny", "HTTP": match}]})}
PAIR = {"SourceName": "web", "DestinationName": "db", "SourceNS": "default", "DestinationNS": "default", "SourceType": "consul"}
INTENTIONS = each(DECISIONS, lambda decision: PAIR | decision)

QUERY_MATCHES = {f"query {key}": {"QueryParam": [{"Name": "x", key: key == "Present" or "a"}]} for key in ("Exact", "Present", "Regex")}
TLS = {"TLSMinVersion": "TLSv1_2", "TLSMaxVersion": "TLSv1_3", "CipherSuites": ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"]}
SDS = {"SDS": {"ClusterName": "sds", "CertResource": "certificate"}}
UPSTREAM = GATEWAY | {"Protocol": "http", "BalanceOutboundConnections": "exact_balance"}
SUBSET = {"Service": "permanent", "ServiceSubset": "key"}
SUBSETS = {"Subsets": {"key": {"Filter": "Service.Port == 80"}}}
LISTENER = {"Port": 80, "Protocol": "http", "Services": [{"Name": "permanent"}]}
# kind: (its Go type, examples without Kind)
ENTRIES = {
    "service-defaults": (
        "ServiceConfigEntry",
        {
            "plain": PROXY_MODES | {"Protocol": "http", "BalanceInboundConnections": "exact_balance"},
            "upstreams": {"UpstreamConfig": {"Defaults": UPSTREAM, "Overrides": [UPSTREAM | {"Name": "db"}]}},
            "destination": {"Destination": {"Addresses": ["127.0.0.5"], "Port": 80}},
        },
    ),
    "proxy-defaults": ("ProxyConfigEntry", {"plain": PROXY_MODES | {"Name": "global"}}),
    "service-router": (
        "ServiceRouterConfigEntry",
        each(
            MATCHES | QUERY_MATCHES,
            lambda match: {
                "Routes": [{"Match": {"HTTP": match}, "Destination": SUBSET | {"RetryOn": ["reset"], "RetryOnStatusCodes": [503]}}]
            },
        ),
    ),
    "service-splitter": ("ServiceSplitterConfigEntry", {"plain": {"Splits": [SUBSET | {"Weight": 100}]}}),
    "service-resolver": (
        "ServiceResolverConfigEntry",
        {
            "subsets": SUBSETS | {"DefaultSubset": "key"},
            "redirect": {"Redirect": SUBSET},
            "peer": {"Redirect": {"Service": "permanent", "Peer": "east"}},
            "failover": SUBSETS | {"Failover": {"key": SUBSET}},
            "targets": SUBSETS | {"Failover": {"key": {"Targets": [SUBSET]}}},
            "peer target": SUBSETS | {"Failover": {"key": {"Targets": [{"Peer": "east"}]}}},
            "cookie": {"LoadBalancer": {"Policy": "ring_hash", "HashPolicies": [{"Field": "cookie", "FieldValue": "a"}]}},
            "source": {"LoadBalancer": {"Policy": "maglev", "HashPolicies": [{"SourceIP": True}]}},
            "least": {"LoadBalancer": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 3}}},
        },
    ),
    "service-intentions": (
        "ServiceIntentionsConfigEntry",
        each(DECISIONS, lambda decision: {"Sources": [decision | {"Name": "app", "Type": "consul"}]}),
    ),
    "ingress-gateway": (
        "IngressGatewayConfigEntry",
        {
            "plain": {"Listeners": [LISTENER], "TLS": TLS | SDS},
            "tls": {"Listeners": [LISTENER | {"TLS": TLS | SDS, "Services": [{"Name": "permanent", "Hosts": ["a.test"], "TLS": SDS}]}]},
        },
    ),
    "terminating-gateway": (
        "TerminatingGatewayConfigEntry",
        {"plain": {"Services": [{"Name": "db", "CAFile": "/ca", "CertFile": "/cert", "KeyFile": "/key"}]}},
    ),
    "mesh": ("MeshConfigEntry", {"plain": {"TLS": {"Incoming": TLS, "Outgoing": TLS}}}),
    "exported-services": (
        "ExportedServicesConfigEntry",
        {"plain": {"Name": "default", "Services": [{"Name": "db", "Consumers": [{"Peer": "east"}]}]}},
    ),
}
