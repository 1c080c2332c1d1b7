"""The requests with a JSON body: those that are swept, and those that Consul 1.14 lacks."""

import dataclasses
import re

from sweeps.fields import examples, states
from sweeps.fields.server import MANAGEMENT

NOT_IN_CONSUL_1_14 = {
    "PUT /v1/acl/bootstrap",  # it reads no body
    "PUT /v1/kv-apply",
    "PUT /v1/kv-history/rollback",
    "PUT /v1/agent/service/update/{id}",
    "POST /v1/acl/templated-policy/preview/{name}",
    "PUT /v1/acl/tokenless-agents",
    "PUT /v1/connect/intentions/observed",
    "POST /v1/agent/connect/proxy",
    "POST /v1/acl/oidc/auth-url",
    "POST /v1/acl/oidc/callback",
    "POST /v1/connect/ca/csr",
    "PUT /v1/operator/join-token",
    "PUT /v1/operator/join-token/revoke",
    "PUT /v1/internal/ui/traffic",
    "POST /v1/internal/ui/intention-impact",
    "PUT /v1/internal/service-virtual-ip",
    *("jwt-provider", "api-gateway", "http-route", "tcp-route", "inline-certificate", "file-system-certificate"),
}


@dataclasses.dataclass
class Write:
    name: str
    operation: str
    go_types: str  # what Consul decodes, then what the Go client sends
    examples: dict
    state: states.State | None = None  # None: the response is compared instead
    parameter: str = "$id"
    query: str = ""

    @property
    def request(self):
        return re.sub(r"\{\w+\}", self.parameter, self.operation) + self.query


def both(name):
    return f"structs.{name} client.{name}"


def one(body):
    return {"plain": body}


def acl_rows(kind, key, initial=None):
    path = f"/v1/acl/{kind}"
    return states.AclRows(f"{path}s".replace("policys", "policies"), f"DELETE {path}/{{{key}}}", key, initial)


def acl_writes(kind, go_type, body, key="ID", parameter="id"):
    create = f"PUT /v1/acl/{kind}"
    yield Write(f"{kind} create", create, both(go_type), one(body), acl_rows(kind, key))
    yield Write(f"{kind} update", f"{create}/{{{parameter}}}", both(go_type), one(body | {key: "$id"}), acl_rows(kind, key, (create, body)))


def entry_write(kind, go_type, bodies):
    head = {"Kind": kind} | ({} if kind == "mesh" else {"Name": "web"})
    return Write(kind, "PUT /v1/config", both(go_type), examples.each(bodies, lambda body: head | body), states.Entries(kind))


QUERY_TYPES = "structs.PreparedQuery client.PreparedQueryDefinition"
QUERY_ROWS = ("/v1/query", "DELETE /v1/query/{ID}")
INTENTION = examples.INTENTIONS["action"]
AUTOPILOT, CA = "/v1/operator/autopilot/configuration", "/v1/connect/ca/configuration"
WRITES = [
    Write(
        "catalog register",
        "PUT /v1/catalog/register",
        "structs.RegisterRequest client.CatalogRegistration",
        examples.REGISTRATIONS,
        states.Catalog(),
    ),
    Write(
        "catalog deregister",
        "PUT /v1/catalog/deregister",
        "structs.DeregisterRequest client.CatalogDeregistration",
        examples.DEREGISTRATIONS,
        states.Catalog(examples.REGISTRATIONS["check"]),
    ),
    Write("txn", "PUT /v1/txn", "api.TxnOp[] client.TxnOp[]", examples.TRANSACTIONS, states.Transaction(examples.INSTANCE)),
    # Coordinates are stored in batches, seconds later.
    Write("coordinate", "PUT /v1/coordinate/update", "structs.CoordinateUpdateRequest client.CoordinateEntry", one(examples.COORDINATE)),
    Write(
        "agent service",
        "PUT /v1/agent/service/register",
        "structs.ServiceDefinition client.AgentServiceRegistration",
        examples.LOCAL_SERVICES,
        states.Local(),
    ),
    Write(
        "agent check",
        "PUT /v1/agent/check/register",
        "structs.CheckDefinition client.AgentCheckRegistration",
        examples.LOCAL_CHECKS,
        states.Local(("PUT /v1/agent/service/register", examples.WEB)),
    ),
    Write(
        "check update",
        "PUT /v1/agent/check/update/{id}",
        "agent.checkUpdate client.checkUpdate",
        one({"Status": "warning"}),
        states.Local(("PUT /v1/agent/check/register", examples.TTL | {"Name": "c1"})),
        "c1",
    ),
    Write(
        "agent token",
        "PUT /v1/agent/token/{type}",
        "api.AgentToken client.AgentToken",
        one({"Token": MANAGEMENT}),
        states.DefaultToken(),
        "default",
    ),
    Write(
        "session",
        "PUT /v1/session/create",
        "structs.Session client.SessionEntry",
        examples.SESSIONS,
        states.Rows("/v1/session/list", "PUT /v1/session/destroy/{ID}"),
    ),
    Write("query create", "POST /v1/query", QUERY_TYPES, examples.QUERIES, states.Rows(*QUERY_ROWS)),
    Write(
        "query update",
        "PUT /v1/query/{id}",
        QUERY_TYPES,
        examples.QUERIES,
        states.Rows(*QUERY_ROWS, initial=("POST /v1/query", examples.QUERY)),
    ),
    *acl_writes("policy", "ACLPolicy", examples.POLICY),
    *acl_writes("role", "ACLRole", examples.ROLE),
    *acl_writes("token", "ACLToken", examples.TOKEN, "AccessorID", "accessor"),
    *acl_writes("auth-method", "ACLAuthMethod", examples.AUTH_METHOD, "Name", "name"),
    *acl_writes("binding-rule", "ACLBindingRule", examples.BINDING_RULE),
    Write("token clone", "PUT /v1/acl/token/{accessor}/clone", both("ACLToken"), one({}), acl_rows("token", "AccessorID"), "$token"),
    Write("login", "POST /v1/acl/login", both("ACLLoginParams"), one(examples.LOGIN), acl_rows("token", "AccessorID")),
    Write(
        "login token update",
        "PUT /v1/acl/token/{accessor}",
        both("ACLToken"),
        one(examples.GRANTS | {"Local": True}),
        acl_rows("token", "AccessorID", ("POST /v1/acl/login", examples.LOGIN)),
    ),
    Write(
        "acl authorize",
        "POST /v1/internal/acl/authorize",
        "structs.ACLAuthorizationRequest[]",
        one([{"Resource": "key", "Access": "read"}]),
    ),
    *(entry_write(kind, *entry) for kind, entry in examples.ENTRIES.items()),
    Write(
        "chain",
        "POST /v1/discovery-chain/{service}",
        "agent.discoveryChainReadRequest client.DiscoveryChainOptions",
        one({"OverrideProtocol": "grpc", "OverrideMeshGateway": {"Mode": "local"}}),
        parameter="web",
    ),
    Write(
        "intention exact",
        "PUT /v1/connect/intentions/exact",
        both("Intention"),
        examples.INTENTIONS,
        states.Intentions(),
        query="?source=web&destination=db",
    ),
    Write("intention create", "POST /v1/connect/intentions", both("Intention"), one(INTENTION), states.Intentions()),
    Write(
        "intention update",
        "PUT /v1/connect/intentions/{id}",
        both("Intention"),
        one(INTENTION),
        states.Intentions(("POST /v1/connect/intentions", INTENTION | {"Action": "deny"})),
    ),
    Write(
        "connect authorize",
        "POST /v1/agent/connect/authorize",
        "structs.ConnectAuthorizeRequest client.AgentAuthorizeParams",
        one({"Target": "db", "ClientCertURI": f"spiffe://{examples.ID}.consul/ns/default/dc/dc1/svc/web"}),
    ),
    Write(
        "autopilot",
        f"PUT {AUTOPILOT}",
        "api.AutopilotConfiguration client.AutopilotConfiguration",
        one(examples.AUTOPILOT),
        states.Setting(AUTOPILOT, examples.AUTOPILOT | {"MinQuorum": 2}),
    ),
    *(
        Write(
            f"keyring {method}",
            f"{method} /v1/operator/keyring",
            "agent.keyringArgs",
            one(examples.KEYRING),
            states.Keyring(method != "POST"),
        )
        for method in ("POST", "PUT", "DELETE")
    ),
    Write(
        "peering token",
        "POST /v1/peering/token",
        "api.PeeringGenerateTokenRequest client.PeeringGenerateTokenRequest",
        one({"PeerName": "east", "ServerExternalAddresses": ["$closed"]}),
        states.Peering(),
    ),
    Write(
        "peering establish",
        "POST /v1/peering/establish",
        "api.PeeringEstablishRequest client.PeeringEstablishRequest",
        one({"PeerName": "east", "PeeringToken": "$peering_token"}),
        states.Peering(),
    ),
    Write("ca", f"PUT {CA}", "structs.CAConfiguration client.CAConfig", one(examples.CA), states.Setting(CA, examples.CA)),
]
