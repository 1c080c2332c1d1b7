"""Requests in order, which together need every RPC method of the link. No result depends on timing: nothing changes after a cached read."""

import dataclasses
import json
import string

from acl_matrix.case import Case
from acl_matrix.read_cases import check_op, kv_op, service_op
from acl_matrix.seed import COORDINATE, check, external_node, instance, proxy_for, session
from acl_matrix.tokens import fixed_id, node_identities, rules
from support.identity_provider import signing_key
from under_consul.results import dns_result, http_result, xds_result

PAST_INDEX = 2


@dataclasses.dataclass(frozen=True, kw_only=True)
class Step(Case):
    token: str = "root"  # a variable
    save: str = ""  # "variable=Field" of the response


def gets(paths, token="root"):
    return [Step(f"GET /v1/{path} as {token}", token=token) for path in paths.split()]


def register(service, **more):
    body = external_node("ext") | {"NodeMeta": {"rack": "a"}, "Service": service} | more
    return Step(f"PUT /v1/catalog/register {service['Service']}", body)


def entry(kind, name, query="", **fields):
    return Step(f"PUT /v1/config{query} {kind} {name}", {"Kind": kind, "Name": name, **fields})


POLICY = {"Name": "app", "Rules": rules("write", key_prefix="app/") + rules("read", agent_prefix="")}
GRANTS = {"Roles": [{"Name": "app"}], "ServiceIdentities": [{"ServiceName": "web"}], **node_identities("ext")}
ACL = [
    Step("PUT /v1/acl/bootstrap"),
    Step("PUT /v1/acl/policy", POLICY, save="policy=ID"),
    Step("PUT /v1/acl/policy/$policy", POLICY | {"Description": "changed", "Datacenters": ["dc1"]}),
    Step("PUT /v1/acl/role", {"Name": "app", "Policies": [{"Name": "app"}]}, save="role=ID"),
    Step("PUT /v1/acl/token", {"AccessorID": "$accessor", "SecretID": "$app", **GRANTS}),
    Step("PUT /v1/acl/token/$accessor/clone", {"Description": "clone"}),
    Step("PUT /v1/acl/auth-method", {"Name": "jwt", "Type": "jwt", "Config": {"JWTValidationPubKeys": ["$public_key"]}}),
    Step("PUT /v1/acl/binding-rule", {"AuthMethod": "jwt", "BindType": "role", "BindName": "app"}, save="rule=ID"),
    Step("POST /v1/acl/login", {"AuthMethod": "jwt", "BearerToken": "$jwt", "Meta": {"a": "b"}}, token="nobody", save="login=SecretID"),
    *gets("acl/token/self", "login"),
    *gets("acl/tokens?authmethod=jwt acl/tokens?role=$role acl/token/$accessor acl/token/$accessor?expanded=true acl/replication"),
    *gets("acl/policies acl/policy/$policy acl/policy/name/app acl/roles?policy=$policy acl/role/$role acl/role/name/app"),
    *gets("acl/auth-methods acl/auth-method/jwt acl/binding-rules?authmethod=jwt acl/binding-rule/$rule"),
    Step("POST /v1/acl/logout", token="login"),
    Step(
        "POST /v1/internal/acl/authorize", [{"Resource": "key", "Segment": key, "Access": "write"} for key in ("app/a", "b")], token="app"
    ),
    *(step for token in ("app", "nobody", "unknown") for step in gets("agent/self kv/app/missing", token)),
]
CATALOG = [
    register(instance("web") | {"Tags": ["a", "b"], "Meta": {"v": "1"}}, Checks=[check("web"), check("node")]),
    register(instance("db") | {"Address": "127.0.9.5"}, Check=check("db") | {"Status": "critical", "Output": "down"}),
    register({"Service": "web-proxy", **proxy_for("web")}),
    *(register({"Service": name, "Kind": f"{name}-gateway", "Port": 82}) for name in ("ingress", "terminating")),
    *gets("catalog/datacenters catalog/nodes?node-meta=rack:a catalog/services catalog/node/ext catalog/node-services/ext"),
    *gets("catalog/service/web?tag=a&tag=b catalog/service/web?tag=c catalog/connect/web catalog/node/missing"),
    *gets("health/service/web?passing&near=ext health/service/db?passing health/service/db?stale health/connect/web"),
    *gets("health/service/web?filter=Service.Meta.v==2 health/service/web?filter=Wrong==2 health/service/web?cached"),
    *gets(f"health/service/web?index={PAST_INDEX} health/node/ext health/checks/db health/state/critical"),
    *gets("internal/ui/node/ext internal/ui/nodes?filter=Node==ext internal/ui/services coordinate/node/s1 coordinate/nodes"),
    *gets("coordinate/datacenters internal/ui/catalog-overview"),
    Step("PUT /v1/coordinate/update", {"Node": "missing", "Coord": COORDINATE}),
]
KV = [
    Step("PUT /v1/session/create", session("ext") | {"Name": "lock", "TTL": "1h", "Behavior": "delete"}, save="session=ID"),
    *map(Step, ["PUT /v1/session/renew/$session", "PUT /v1/session/renew/$unknown"]),
    *gets("session/info/$session session/node/ext session/list"),
    *(Step(f"PUT /v1/kv/{key}", "value", token="app") for key in (f"app/a?flags={2**64 - 1}", "app/a?cas=0", "app/b/c?cas=0", "denied")),
    *(Step(f"PUT /v1/kv/{key}") for key in ("lock?acquire=$session", "lock?acquire=$unknown", "lock?release=$unknown")),
    *gets(f"kv/lock kv/app/a?raw&consistent kv/app/a?index={PAST_INDEX} kv/app/?keys&separator=/ kv/app/a?dc=nowhere"),
    *gets("kv/?recurse", "app"),
    Step("PUT /v1/kv/lock?release=$session"),
    Step("PUT /v1/txn write", [kv_op("set", "app/t", Value="AP8="), check_op("set", check("node") | {"Output": "set"})]),
    Step("PUT /v1/txn read", [kv_op("get-tree", "app/"), service_op("get", instance("web"))]),
    Step("PUT /v1/txn conflict", [kv_op("delete", "app/t"), kv_op("check-index", "app/a", Index=1)]),
    *(Step(f"DELETE /v1/kv/{key}") for key in ("app/a?cas=1", "app/a", "app/?recurse")),
]
QUERIES = [
    Step("POST /v1/query", {"Name": "q", "Service": {"Service": "db"}}, save="query=ID"),
    Step("PUT /v1/query/$query", {"Name": "q", "Service": {"Service": "web", "Tags": ["a"]}, "DNS": {"TTL": "7s"}}),
    *gets("query query/$query query/q/execute?limit=1 query/q/explain query/missing/execute"),
    Step("PUT /v1/event/fire/deploy?service=web", "payload"),
]
LEGACY_INTENTION = {"SourceName": "web", "DestinationName": "old", "Action": "allow"}
PERMISSIONS = [{"Action": "allow", "HTTP": {"PathPrefix": "/a", "Methods": ["GET"]}}]
AUTHORIZE = Step("POST /v1/agent/connect/authorize", {"Target": "db", "ClientCertURI": "spiffe://$domain/ns/default/dc/dc1/svc/web"})
MESH = [
    entry("proxy-defaults", "global", Config={"protocol": "http", "nested": {"list": [1, "a"]}}),
    entry("service-defaults", "web", "?cas=0", Protocol="http"),
    entry("service-defaults", "web", "?cas=1", Protocol="grpc"),
    entry("service-resolver", "db", ConnectTimeout="3s", Subsets={"v1": {"Filter": "Service.Meta.v == 1"}}),
    entry("service-splitter", "db", Splits=[{"Weight": 33.3, "ServiceSubset": "v1"}, {"Weight": 66.7}]),
    entry("service-router", "db", Routes=[{"Match": {"HTTP": {"PathPrefix": "/a"}}, "Destination": {"RequestTimeout": "2s"}}]),
    entry("ingress-gateway", "ingress", Listeners=[{"Port": 83, "Protocol": "http", "Services": [{"Name": "web"}]}]),
    entry("terminating-gateway", "terminating", Services=[{"Name": "db", "SNI": "db.test"}]),
    entry("service-intentions", "web", Sources=[{"Name": "ingress", "Permissions": PERMISSIONS}]),
    Step("PUT /v1/connect/intentions/exact?source=web&destination=db", {"Action": "allow"}),
    Step("POST /v1/connect/intentions", LEGACY_INTENTION, save="intention=ID"),
    Step("PUT /v1/connect/intentions/$intention", LEGACY_INTENTION | {"Action": "deny"}),
    *gets("config/ config/proxy-defaults/global config/service-intentions config/service-splitter/db config/mesh/mesh discovery-chain/db"),
    *gets("connect/intentions connect/intentions/$intention connect/intentions/match?by=source&name=web&name=ingress"),
    *gets("connect/intentions/exact?source=web&destination=db connect/intentions/check?source=web&destination=db"),
    *gets("catalog/gateway-services/ingress catalog/gateway-services/terminating health/ingress/web health/connect/db"),
    *gets("internal/ui/gateway-services-nodes/terminating internal/ui/service-topology/web?kind="),
    *gets("health/connect/web?merge-central-config catalog/node-services/ext?merge-central-config"),
    Step("PUT /v1/connect/ca/configuration", {"Provider": "consul", "Config": {"LeafCertTTL": "1s"}}),
    Step("GET /v1/connect/ca/roots", save="domain=TrustDomain"),
    *gets("connect/ca/configuration"),
    *gets("agent/connect/ca/leaf/web agent/connect/ca/leaf/db", "app"),
    AUTHORIZE,
]
DNS = [
    Step("PUT /v1/agent/token/default", {"Token": "$app"}),
    *(Step(f"A {name}.consul") for name in "ext.node a.web.service db.service web.connect web.ingress web.virtual db.virtual".split()),
    *map(Step, ["SRV web.service.consul", "SRV q.query.consul", "TXT ext.node.consul", "A web.service.nowhere.consul"]),
    *map(Step, ["PTR 1.9.0.127.in-addr.arpa", "PTR 5.9.0.127.in-addr.arpa", "NS consul", "SOA consul"]),
    Step("PUT /v1/agent/token/default none", {"Token": ""}),
]
OPERATOR = [
    *(
        Step(f"PUT /v1/operator/autopilot/configuration{cas}", {"MaxTrailingLogs": 9, "LastContactThreshold": "1s"})
        for cas in ("", "?cas=1")
    ),
    *gets("status/leader status/peers operator/raft/configuration operator/keyring"),
    *gets("operator/autopilot/configuration operator/autopilot/health operator/autopilot/state"),
    *(Step(f"DELETE /v1/operator/raft/peer?{peer}") for peer in ("id=$unknown", "address=127.0.0.1:1")),
    Step("GET /v1/snapshot", save="snapshot"),
]
DELETIONS = [
    *(Step(f"DELETE /v1/{path}") for path in ("query/$query", "config/service-router/db?cas=1", "config/service-router/db")),
    *(Step(f"DELETE /v1/connect/intentions/{path}") for path in ("$intention", "exact?source=web&destination=db")),
    *(Step(f"DELETE /v1/acl/{path}") for path in "token/$accessor binding-rule/$rule auth-method/jwt role/$role policy/$policy".split()),
    Step("PUT /v1/session/destroy/$session"),
    Step("PUT /v1/catalog/deregister", {"Node": "ext", "ServiceID": "web1"}),
    Step("GET /v1/health/checks/web after the deletion"),
    Step("PUT /v1/snapshot"),
    Step("GET /v1/health/checks/web after the restore"),
]
SIDECAR = {"Name": "sidecar", **proxy_for("web"), "Proxy": {"DestinationServiceName": "web", "Mode": "transparent"}}
PROXIES = [
    Step("PUT /v1/agent/service/register sidecar", SIDECAR),
    Step("XDS sidecar"),
    Step("PUT /v1/agent/service/register gateway", {"Name": "gateway", "Kind": "mesh-gateway", "Port": 84}),
    Step("XDS gateway"),
]
STEPS = ACL + CATALOG + KV + QUERIES + MESH + DNS + OPERATOR + DELETIONS + PROXIES


def login_variables(folder):
    key = signing_key(folder / "jwt.key", "P-256")
    return {"public_key": json.dumps(key.pem)[1:-1], "jwt": key.sign("ES256", sub="web", exp=2**32)}


def expand(case, variables):
    """(method, target, body)"""
    body = None if case.body is None else string.Template(json.dumps(case.body)).substitute(variables).encode()
    return case.method, string.Template(case.target).substitute(variables), body


def play(host, steps, variables):
    """Yields the name and the result of each step."""
    variables = variables | {name: fixed_id(name) for name in ("app", "accessor", "unknown")} | {"root": host.root, "nobody": ""}
    for step in steps:
        if not step.target.startswith("/"):
            yield step.name, (xds_result if step.method == "XDS" else dns_result)(host, step)
            continue
        method, target, body = expand(step, variables)
        body = variables["snapshot"] if step.name == "PUT /v1/snapshot" else body
        response = host.request(method, target, body, {"X-Consul-Token": variables[step.token]})
        if step.save:
            assert response.status == 200, f"{step.name}: {response.status} {response.text}"
            name, _, field = step.save.partition("=")
            variables[name] = response.json()[field] if field else response.body
        yield step.name, http_result(step, response.status, response.headers, response.body)
