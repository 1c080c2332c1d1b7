"""Requests that change something. Each prepares what it needs, so that no token's result depends on another's."""

import base64
import uuid

from acl_matrix import seed
from acl_matrix.case import Case
from acl_matrix.cluster import GOSSIP_KEY
from acl_matrix.history_cases import HISTORY
from acl_matrix.read_cases import check_op, kv_op, service_op, txn
from acl_matrix.seed import EXTERNAL_NODES, KEYS, SERVICES, check, external_node, instance, local_check, proxy_for

CHECK_OWNERS = [*SERVICES, "node"]
DB_AS_WEB = {**instance("web"), "ID": "db1"}
DB_CHECK_AS_WEB = {**check("web"), "CheckID": "check-db"}
WEB = {"Name": "web", "ID": "web2", "Port": 80}
AUTH_METHOD = {"Type": "jwt", "Config": {"JWTValidationPubKeys": ["$public_key"]}}
FOREIGN_JOIN_TOKEN = ".".join(
    base64.urlsafe_b64encode(part).rstrip(b"=").decode()
    for part in (b'{"alg":"ES256"}', b'{"iss":"troupe","jti":"1","dc":"dc1","ca":"00"}', b"signature")
)


def created(method, path, body, name=None, key="ID"):
    """Prepares an object, whose identifier is $id. With `name`, it gets a unique name with that prefix."""

    def prepare(agent):
        return {"id": agent.manage(method, path, body | ({"Name": name + uuid.uuid4().hex} if name else {}))[key]}

    return prepare


def copy_auth_method(agent):
    config = agent.manage("GET", "/v1/acl/auth-method/method-jwt")["Config"]
    return created("PUT", "/v1/acl/auth-method", {"Type": "jwt", "Config": config}, name="m", key="Name")(agent)


def delete_templates(agent):
    for query in agent.manage("GET", "/v1/query"):
        if query["Template"]["Type"]:
            agent.manage("DELETE", f"/v1/query/{query['ID']}")


def revoke_node(agent):
    agent.manage("PUT", "/v1/acl/revoked-nodes/gone")


def register(note, **fields):
    return Case(f"PUT /v1/catalog/register {note}", external_node("ext") | fields, seed.register_external)


def deregister(note, **fields):
    return Case(f"PUT /v1/catalog/deregister {note}", {"Node": "ext", **fields}, seed.register_external)


def catalog_txn(note, *operations):
    return txn(note, *operations, prepare=seed.register_external)


def local(name, body=None):
    return Case(f"PUT /v1/agent/{name}", body, seed.register_local)


def session_cases(node):
    prepare = created("PUT", "/v1/session/create", seed.session(node))
    yield Case(f"PUT /v1/session/create on {node}", seed.session(node))
    yield Case(f"PUT /v1/session/renew/$id on {node}", prepare=prepare)
    yield Case(f"PUT /v1/session/destroy/$id on {node}", prepare=prepare)


def query_cases(prefix):
    query = {"Service": {"Service": "web"}}
    prepare = created("POST", "/v1/query", query, name=prefix)
    yield Case(f"POST /v1/query named {prefix}*", {"Name": f"{prefix}$unique", **query})
    yield Case(f"PUT /v1/query/$id from {prefix}* to query-w*", {"Name": "query-w$unique", **query}, prepare)
    yield Case(f"DELETE /v1/query/$id named {prefix}*", prepare=prepare)


def config_cases(kind, name, **fields):
    entry = {"Kind": kind, **({} if kind == "mesh" else {"Name": name}), **fields}

    def prepare(agent):
        agent.manage("PUT", "/v1/config", entry)

    yield Case(f"PUT /v1/config {kind} {name}", entry)
    yield Case(f"DELETE /v1/config/{kind}/{name}", prepare=prepare)


def observe_connection(agent):
    agent.manage("PUT", "/v1/connect/intentions/observed", [{"Source": "web", "Destination": "db", "Allowed": True}])


def acl_cases(kind, body, prepare, update=None):
    yield Case(f"PUT /v1/acl/{kind}", body, compare_names=False)
    yield Case(f"PUT /v1/acl/{kind}/$id", update or body, prepare, compare_names=False)
    yield Case(f"DELETE /v1/acl/{kind}/$id", prepare=prepare)


KV = [
    *(Case(f"{method} /v1/kv/{key}", prepare=seed.write_keys) for method in ("PUT", "DELETE") for key in KEYS),
    *(Case(f"PUT /v1/kv/app/lock?{verb}=$session_hidden") for verb in ("acquire", "release")),
    *(Case(f"DELETE /v1/kv/{prefix}?recurse", prepare=seed.write_keys) for prefix in ("", "app/", "outside/")),
    *(txn(f"{verb} {KEYS[1]}", kv_op(verb, KEYS[1]), prepare=seed.write_keys) for verb in ("set", "delete")),
    txn("delete-tree", kv_op("delete-tree", "app/"), prepare=seed.write_keys),
    txn("set, then get-tree", kv_op("set", KEYS[0]), kv_op("get-tree", "app/"), prepare=seed.write_keys),
]
SESSIONS_AND_QUERIES = [
    *session_cases("ext"),
    *session_cases("hidden"),
    *query_cases("query-w"),
    *query_cases("query-x"),
    Case("POST /v1/query unnamed", {"Session": "$session_hidden", "Service": {"Service": "db"}}),
    Case("POST /v1/query catch-all", {"Template": {"Type": "name_prefix_match"}, "Service": {"Service": "web"}}, delete_templates),
]
CATALOG = [
    *(Case(f"PUT /v1/coordinate/update {node}", {"Node": node, "Coord": seed.COORDINATE}) for node in EXTERNAL_NODES),
    register("unchanged node"),
    register("changed node", Address="127.0.9.3"),
    register("web with SkipNodeUpdate", Address="127.0.9.3", SkipNodeUpdate=True, Service=instance("web")),
    *(register(f"{service} with its check", Service=instance(service), Check=check(service)) for service in SERVICES),
    *(register(f"check of {owner}", Check=check(owner)) for owner in CHECK_OWNERS),
    register("web over db's instance", Service=DB_AS_WEB),
    register("web's check over db's", Check=DB_CHECK_AS_WEB),
    register("web as a proxy for db", Service={"ID": "web3", "Service": "web", **proxy_for("db")}),
    deregister("node"),
    *(deregister(service, ServiceID=f"{service}1") for service in SERVICES),
    *(deregister(f"check of {owner}", CheckID=f"check-{owner}") for owner in CHECK_OWNERS),
    *(catalog_txn(f"{verb} node", {"Node": {"Verb": verb, "Node": external_node("ext")}}) for verb in ("set", "delete")),
    *(catalog_txn(f"{verb} service {name}", service_op(verb, instance(name))) for verb in ("set", "delete") for name in SERVICES),
    *(catalog_txn(f"{verb} check of {name}", check_op(verb, check(name))) for verb in ("set", "delete") for name in CHECK_OWNERS),
    *(catalog_txn(f"{verb} db's instance as web", service_op(verb, DB_AS_WEB)) for verb in ("set", "delete")),
    *(catalog_txn(f"{verb} db's check as web's", check_op(verb, DB_CHECK_AS_WEB)) for verb in ("set", "delete")),
    catalog_txn("set, then get db's instance as web", kv_op("set", KEYS[0]), service_op("get", DB_AS_WEB)),
]
REGISTRATIONS = [
    *(Case(f"PUT /v1/agent/service/register {name}", {"Name": name, "Check": {"TTL": "1h"}}) for name in SERVICES),
    Case("PUT /v1/agent/service/register web with a sidecar", {**WEB, "Connect": {"SidecarService": {"Check": {"TTL": "1h"}}}}),
    Case(
        "PUT /v1/agent/service/register web with a sidecar named db",
        {**WEB, "ID": "web4", "Connect": {"SidecarService": {"Name": "db", "Check": {"TTL": "1h"}}}},
    ),
    Case("PUT /v1/agent/service/register web as a proxy for db", {**WEB, "ID": "web3", **proxy_for("db")}),
    local("service/register web over db's instance", {**WEB, "ID": "db1"}),
    local("service/register web with the ID of db's check", {**WEB, "ID": "web5", "Check": {"CheckID": "check-db", "TTL": "1h"}}),
    *(local(f"service/deregister/{service}1") for service in SERVICES),
    *(local(f"service/maintenance/{service}1?enable=true") for service in SERVICES),
    *(Case(f"PUT /v1/agent/service/update/{name}1", {"AddTags": ["a"]}, seed.register_local, in_consul=False) for name in SERVICES),
    # Consul ignores ?node, so the remote call is compared with its local one.
    local("service/deregister/web1?node=$node"),
    local("service/maintenance/web1?enable=false&node=$node"),
    *(Case(f"PUT /v1/agent/maintenance?{query}") for query in ("enable=true", "enable=false&node=$node")),
    *(local(f"check/register of {owner}", local_check(owner)) for owner in CHECK_OWNERS),
    Case("PUT /v1/agent/check/register with SetTags", {**local_check("web"), "SetTags": ["primary"]}, seed.register_local, in_consul=False),
    *(local(f"check/register web's over {owner}'s", {**local_check(owner), "ServiceID": "web1"}) for owner in ("db", "node")),
    *(local(f"check/{verb}/check-{owner}") for verb in ("deregister", "pass", "warn", "fail") for owner in CHECK_OWNERS),
    *(local(f"check/update/check-{owner}", {"Status": "passing"}) for owner in CHECK_OWNERS),
]
ACL = [
    Case("PUT /v1/acl/bootstrap"),
    Case("POST /v1/acl/login", {"AuthMethod": "method-jwt", "BearerToken": "$jwt"}),
    Case("POST /v1/acl/oidc/auth-url", {"AuthMethod": "method-jwt", "RedirectURI": "http://localhost/"}, in_consul=False),
    Case("POST /v1/acl/oidc/callback", {"AuthMethod": "method-jwt"}, in_consul=False),
    Case("POST /v1/acl/logout"),
    *acl_cases("policy", {"Name": "p$unique"}, created("PUT", "/v1/acl/policy", {}, name="p")),
    *acl_cases("role", {"Name": "r$unique"}, created("PUT", "/v1/acl/role", {}, name="r")),
    *acl_cases("token", {"Description": "new"}, created("PUT", "/v1/acl/token", {}, key="AccessorID")),
    *acl_cases("binding-rule", seed.BINDING_RULE, created("PUT", "/v1/acl/binding-rule", seed.BINDING_RULE)),
    *acl_cases("auth-method", {"Name": "m$unique", **AUTH_METHOD}, copy_auth_method, update={"Name": "$id", **AUTH_METHOD}),
    Case("PUT /v1/acl/token/$accessor/clone", {}, compare_names=False),
    Case("PUT /v1/acl/tokenless-agents", {"Allowed": False}, in_consul=False),
    Case("PUT /v1/acl/revoked-nodes/gone", in_consul=False),
    Case("DELETE /v1/acl/revoked-nodes/gone", prepare=revoke_node, in_consul=False),
]
INTENTION = {"SourceName": "$unique", "DestinationName": "web", "Action": "allow"}
MESH = [
    *config_cases("service-resolver", "db"),
    *config_cases("service-resolver", "web", Redirect={"Service": "db"}),
    *config_cases("service-defaults", "db"),
    *config_cases("proxy-defaults", "global"),
    *config_cases("exported-services", "default"),
    *config_cases("mesh", "mesh"),
    Case("PUT /v1/connect/ca/configuration", {"Provider": "consul", "Config": {"LeafCertTTL": "72h", "IntermediateCertTTL": "8760h"}}),
    Case("POST /v1/connect/intentions", INTENTION),
    Case("PUT /v1/connect/intentions/$unknown", INTENTION),
    Case("DELETE /v1/connect/intentions/$unknown"),
    Case("PUT /v1/connect/intentions/exact?source=web&destination=db", {"Action": "allow"}),
    Case("DELETE /v1/connect/intentions/exact?source=web&destination=db"),
    Case("PUT /v1/connect/intentions/observed", [{"Source": "db", "Destination": "web", "Allowed": True}], in_consul=False),
    Case("GET /v1/connect/intentions/observed?destination=db", prepare=observe_connection, in_consul=False),
    Case("DELETE /v1/connect/intentions/observed?destination=web", in_consul=False),
    Case("POST /v1/peering/token", {"PeerName": "other"}),
    Case("POST /v1/peering/establish", {"PeerName": "other", "PeeringToken": "invalid"}),
    Case("DELETE /v1/peering/other"),
    Case("PUT /v1/internal/service-virtual-ip", {"Service": "api", "ManualVIPs": []}, in_consul=False),
]
OPERATOR = [
    *(Case(f"PUT /v1/event/fire/{name}", compare_names=False) for name in ("event-web", "event-db", "deploy:event-web")),
    *map(Case, ["PUT /v1/agent/join/$server", "PUT /v1/agent/force-leave/gone", "PUT /v1/agent/reload"]),
    Case("PUT /v1/agent/token/replication", {"Token": ""}),
    Case("DELETE /v1/operator/raft/peer?id=$unknown"),
    Case("DELETE /v1/operator/raft/peer?id=$unknown&force"),
    Case("POST /v1/operator/raft/transfer-leader", in_consul=False),
    Case("PUT /v1/operator/autopilot/configuration", {"MaxTrailingLogs": 250, "LastContactThreshold": "1s"}),
    *(Case(f"{method} /v1/operator/keyring", {"Key": GOSSIP_KEY}) for method in ("POST", "PUT")),
    Case("DELETE /v1/operator/keyring", {"Key": "B" + GOSSIP_KEY[1:]}),
    Case("PUT /v1/operator/cluster/adopt", in_consul=False),
    Case("PUT /v1/operator/cluster/discard?cluster=abc", in_consul=False),
    Case("PUT /v1/agent/cluster/forget", in_consul=False),
    Case("PUT /v1/operator/upgrade/finalize", in_consul=False),
    Case("PUT /v1/operator/replication/source/dc2?cluster-id=none", in_consul=False),
    Case("PUT /v1/operator/join-token", in_consul=False),
    Case("PUT /v1/operator/join-token/revoke", {"Token": FOREIGN_JOIN_TOKEN}, in_consul=False),
    Case("PUT /v1/snapshot", prepare=lambda agent: {"raw_body": agent.manage("GET", "/v1/snapshot")}),
]
LEAVE = Case("PUT /v1/agent/leave")

WRITES = KV + HISTORY + SESSIONS_AND_QUERIES + CATALOG + REGISTRATIONS + ACL + MESH + OPERATOR + [LEAVE]
