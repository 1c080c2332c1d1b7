"""Requests that change nothing. They run first, on the seeded state."""

from acl_matrix.case import Case
from acl_matrix.seed import EXTERNAL_NODES, KEYS, SERVICES, check, instance


def gets(paths, each=("",), **options):
    return [Case(f"GET /v1/{path.format(name)}", **options) for path in paths.split() for name in each]


def txn(note, *operations, **options):
    return Case(f"PUT /v1/txn {note}", list(operations), **options)


def kv_op(verb, key, **fields):
    return {"KV": {"Verb": verb, "Key": key, **fields}}


def service_op(verb, service):
    return {"Service": {"Verb": verb, "Node": "ext", "Service": service}}


def check_op(verb, fields):
    return {"Check": {"Verb": verb, "Check": {"Node": "ext", **fields}}}


KV = [
    *gets("kv/{}", KEYS),
    *gets("kv/app/missing kv/app/secret/key-secret?raw kv/app/secret/key-secret?stale kv/app/secret/key-secret?index=1"),
    *gets("kv/?recurse kv/?recurse&consistent kv/app/secret/?recurse kv/?keys kv/?keys&separator=/ kv/app/?keys&separator=/"),
]
CATALOG = [
    *gets("catalog/datacenters catalog/nodes catalog/services catalog/services?cached catalog/gateway-services/web"),
    *gets("catalog/service/{} catalog/connect/{} health/checks/{} health/service/{} health/connect/{}", SERVICES),
    *gets("catalog/service/{}?cached health/service/{}?cached", SERVICES),
    *gets("catalog/node/{} catalog/node-services/{} health/node/{} coordinate/node/{} internal/ui/node/{}", EXTERNAL_NODES),
    *gets("catalog/nodes?filter=Node==ext health/service/web?passing&stale health/state/any health/ingress/db"),
    *gets("coordinate/datacenters coordinate/nodes internal/ui/services internal/ui/nodes"),
    *gets("internal/ui/catalog-overview", compare_names=False),
    *gets("health/service/web?dc=* catalog/service/web?dc=* catalog/services?dc=* query/query-web/execute?dc=*", in_consul=False),
    *gets("health/patterns/web", in_consul=False),
    *gets("health/services health/services?limit=100 operator/external-checks status/problems", in_consul=False),
    *gets("timeline?node=ext timeline?kind=leader internal/ui/nodes?summary", in_consul=False),
]
# Consul ignores ?stream, so the first event is compared with its plain response.
STREAMS = gets("kv/app/secret/key-secret?stream kv/?recurse&stream=changes health/service/web?stream catalog/services?stream=changes")
AGENT = [
    *gets("agent/self agent/host agent/metrics agent/metrics/stream agent/monitor", compare_names=False),
    *gets("agent/members agent/members?wan=1 agent/services agent/checks event/list event/list?name=event-db"),
    *gets("agent/service/{}1 agent/health/service/id/{}1 agent/health/service/name/{}", SERVICES),
    *gets("agent/version agent/acl-refusals agent/callers agent/crashes", in_consul=False, compare_names=False),
    *gets("openapi.json agent/service/update/unknown", in_consul=False, compare_names=False),
    Case("GET /debug/pprof/", compare_names=False),
]
SESSIONS_AND_QUERIES = [
    *gets("session/info/$session_{} session/node/{}", EXTERNAL_NODES),
    *gets("session/list query query/$query_unnamed query/$query_unnamed/execute query/query-web/execute?cached"),
    *gets("query/$query_{} query/query-{}/execute query/query-{}/explain", SERVICES),
]
TRANSACTIONS = [
    *(txn(f"get {key}", kv_op("get", key)) for key in KEYS),
    txn("get-tree", kv_op("get-tree", "app/")),
    txn("check-index", kv_op("check-index", KEYS[1], Index=1)),
    txn("check-session", kv_op("check-session", KEYS[1], Session="$unknown")),
    txn("check-not-exists", kv_op("check-not-exists", KEYS[1])),
    *(txn(f"get node {node}", {"Node": {"Verb": "get", "Node": {"Node": node}}}) for node in EXTERNAL_NODES),
    *(txn(f"get service {service}", service_op("get", instance(service))) for service in SERVICES),
    *(txn(f"get check of {owner}", check_op("get", check(owner))) for owner in ("db", "node")),
]
OPERATOR = [
    *gets("status/leader status/peers operator/raft/configuration operator/keyring"),
    *gets("operator/autopilot/{}", ["configuration", "health", "state"]),
    *gets("snapshot", compare_names=False),
    *gets("operator/replication operator/usage operator/utilization", in_consul=False),
]
ACL = [
    *gets("acl/replication acl/policies acl/policy/$policy acl/policy/name/policy-mesh acl/roles acl/role/$role acl/role/name/role-mesh"),
    *gets("acl/binding-rules acl/binding-rule/$rule acl/auth-methods acl/auth-method/method-jwt"),
    *gets("acl/tokens acl/token/self acl/token/$accessor"),
    *gets("acl/token/$accessor?expanded=true", compare_names=False),
    Case("POST /v1/internal/acl/authorize", [{"Resource": "key", "Segment": KEYS[1], "Access": "read"}], compare_names=False),
    *gets("acl/refusals acl/why?resource=service&name=db&access=read", in_consul=False, compare_names=False),
    *gets("acl/tokenless-agents acl/revoked-nodes acl/templated-policies acl/templated-policy/name/builtin/dns", in_consul=False),
    Case("POST /v1/acl/templated-policy/preview/builtin/service", {"Name": "api"}, in_consul=False),
]
MESH = [
    *gets("connect/ca/roots connect/ca/configuration agent/connect/ca/roots config/service-resolver config/exported-services/default"),
    *gets("config/mesh config/mesh/mesh config/proxy-defaults/global config/service-defaults/db"),
    *gets("config/service-router/db config/service-splitter/db"),
    *gets("agent/connect/ca/leaf/{} config/service-resolver/{} discovery-chain/{}", SERVICES),
    *gets("discovery-chain/db?cached"),
    *gets("agent/connect/proxy/unknown", in_consul=False, compare_names=False),
    Case("POST /v1/agent/connect/proxy", {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web"}}, in_consul=False),
    *gets("agent/connect/xds", in_consul=False),
    Case("POST /v1/discovery-chain/db", {"OverrideProtocol": "http"}),
    Case("POST /v1/agent/connect/authorize", {"Target": "web", "ClientCertURI": "spiffe://$unknown.consul/ns/default/dc/dc1/svc/db"}),
    *gets("connect/intentions connect/intentions/$unknown connect/intentions/match?by=destination&name=web"),
    *gets("connect/intentions/{}?source=db&destination=web", ["check", "exact"]),
    *gets("peerings peering/other internal/federation-states/mesh-gateways internal/federation-states internal/federation-state/dc2"),
    *gets("internal/ui/{}", ["gateway-services-nodes/web", "gateway-intentions/web", "service-topology/web?kind="]),
    *gets("internal/ui/topology internal/ui/datacenter operator/upgrade/status", in_consul=False),
    *gets("internal/ui/metrics-proxy/query internal/ui/exported-services?peer=other"),
    *gets("internal/ui/proxy-diagnosis/unknown", in_consul=False, compare_names=False),
    Case("PUT /v1/internal/ui/traffic", {"Service": "web", "Counts": [{"Other": {"Name": "db"}, "Connections": 1}]}, in_consul=False),
    *gets("internal/ui/traffic", in_consul=False),
    Case("POST /v1/internal/ui/intention-impact", {"Kind": "service-intentions", "Name": "db"}, in_consul=False),
    *gets("exported-services imported-services", in_consul=False),
]
DNS = [
    *(Case(f"A {node}.node.consul") for node in EXTERNAL_NODES),
    *(Case(f"A {name.format(service)}.consul") for name in ("{}.service", "{}.connect", "query-{}.query") for service in SERVICES),
    *map(Case, ["A tag-hidden.web.service.consul", "SRV web.service.consul", "SRV _db._tcp.service.consul", "ANY hidden.node.consul"]),
    *map(Case, ["PTR 2.9.0.127.in-addr.arpa", "NS consul", "SOA consul"]),
]

READS = KV + CATALOG + STREAMS + AGENT + SESSIONS_AND_QUERIES + TRANSACTIONS + OPERATOR + ACL + MESH + DNS
