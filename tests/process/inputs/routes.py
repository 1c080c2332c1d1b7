"""Requests to every route of the program's own table. ROUTES adds plausible path ends and bodies."""
import dataclasses
import urllib.parse

from inputs import bodies
from inputs.acknowledged import LOOSE
from inputs.fillings import RIGHT_TO_LEFT, to_json
from support.route_table import route_table, wire_name


def patterns():
    return list(dict.fromkeys(each["pattern"] for each in route_table().operations if each["pattern"].startswith("/v1/")))


def parameters_of(pattern):
    """Those of all its methods, since one method must also bear the others'."""
    table = route_table()
    names = [wire_name(name) for each in table.operations if each["pattern"] == pattern for name in table.query_of(each)]
    return [name for name in dict.fromkeys([*names, "pretty"]) if name not in NOT_DRAWN]


@dataclasses.dataclass
class request:
    method: str
    pattern: str
    tail: bytes = b""  # of the path, as it is meant
    query: list = dataclasses.field(default_factory=list)
    headers: list = dataclasses.field(default_factory=list)
    body: object = b""  # bytes, or what becomes JSON

    def parameters(self):
        return dict(self.query)

    def to_bytes(self):
        body = self.body if isinstance(self.body, bytes) else to_json(self.body)
        query = b"&".join(escaped(name) + b"=" + escaped(value) for name, value in self.query)
        lines = [b"%s %s%s%s HTTP/1.1" % (self.method.encode(), self.pattern.encode(), escaped(self.tail), query and b"?" + query),
                 b"Host: a", b"Content-Length: %d" % len(body)]
        lines += [name + b": " + value for name, value in self.headers]
        return b"\r\n".join(lines) + b"\r\n\r\n" + body


def escaped(text):
    return urllib.parse.quote_from_bytes(text, safe="").encode()


class route:
    """How to fill the path's end, the required parameters, and the bodies of its methods."""

    def __init__(self, tail=None, required=None, **bodies_by_method):
        self.tail = tail
        self.required = required  # makes the parameters that a request cannot succeed without
        self.bodies = bodies_by_method


def index(f):
    return f.number(0)


def past_index(f):
    return f.number(*f.known["index"][-5:] or [1])


def filter_text(f):
    return f.text(b"Name == a", b"Service.Port != 80 and Node matches `a.*`", b"a in ServiceTags", b"not (" * 200, b"Meta.k == " + RIGHT_TO_LEFT)


PARAMETERS = {
    "dc": lambda f: f.text(b"dc1", b"*", b"dc1,a.peer"), "stale": lambda f: f.text(b""), "consistent": lambda f: f.text(b""), "pretty": lambda f: f.text(b""),
    "cached": lambda f: f.text(b""), "max_stale": lambda f: f.duration(), "near": lambda f: f.text(b"_agent", b"a"),
    "node-meta": lambda f: f.text(b"k:a"), "filter": filter_text, "tag": lambda f: f.text(), "token": lambda f: f.text(),
    "resource": lambda f: f.text(b"key", b"operator"), "access": lambda f: f.text(b"read", b"write"), "name": lambda f: f.text(),
    "cluster-id": lambda f: f.text(b"00000000000000a1"), "proxy": lambda f: f.text(), "force": lambda f: f.text(b"", b"false"),
    "flags": lambda f: f.number(0, 7), "cas": index, "acquire": lambda f: f.uuid("session"), "release": lambda f: f.uuid("session"),
    "recurse": lambda f: f.text(b""), "raw": lambda f: f.text(b""), "keys": lambda f: f.text(b""), "separator": lambda f: f.text(b"/"),
    "passing": lambda f: f.text(b"", b"1", b"false"), "enable": lambda f: f.text(b"true", b"false"), "reason": lambda f: f.text(),
    "note": lambda f: f.text(), "wan": lambda f: f.text(b""), "prune": lambda f: f.text(b""), "format": lambda f: f.text(b"text", b"prometheus"),
    "replace-existing-checks": lambda f: f.text(b"", b"true"), "node": lambda f: f.text(), "service": lambda f: f.text(),
    "name": lambda f: f.text(), "id": lambda f: f.text(), "address": lambda f: f.text(b"127.0.0.1:1"), "limit": index,
    "connect": lambda f: f.text(b""), "relay-factor": lambda f: f.number(0, 5), "local-only": lambda f: f.text(b"true"),
    "loglevel": lambda f: f.text(b"info", b"trace"), "logjson": lambda f: f.text(b""), "segment": lambda f: f.text(b""),
    "global": lambda f: f.text(b""), "failing": lambda f: f.text(b""), "changed": lambda f: f.text(b""),
    "summary": lambda f: f.text(b""), "ttl": lambda f: f.duration(b"30s"),
    "inspect": lambda f: f.text(b"true", b"false"), "transparent": lambda f: f.text(b"true", b"false"),
    "patch": lambda f: f.text(b"true", b"false"), "deadline": lambda f: f.duration(b"1s"), "require-all": lambda f: f.text(b""),
    "max-last-known": lambda f: f.duration(b"1s"), "cluster": lambda f: f.text(b"00000000000000a1"),
    "hash": lambda f: f.text(), "after": lambda f: f.text(), "index": index, "wait": lambda f: f.duration(b"1ms", b"10ms"),
    "kind": lambda f: f.text(b"check", b"session", b"kv"), "since": lambda f: f.duration(b"10m", b"2026-01-02T03:04:05Z"),
    "source": lambda f: f.text(), "destination": lambda f: f.text(), "by": lambda f: f.text(b"source", b"destination"), "explain": lambda f: f.text(b""),
    "compile-dc": lambda f: f.text(b"dc2"), "check": lambda f: f.text(), "new": lambda f: f.text(b""),
    "dry-run": lambda f: f.text(b"", b"false"), "to": past_index, "before": past_index,
    "max-age": lambda f: f.duration(), "max-bytes": lambda f: f.number(1024, 1 << 20), "max-keys": lambda f: f.number(1000, 1 << 20),
    "merge-central-config": lambda f: f.text(b""), "peer": lambda f: f.text(b""), "ns": lambda f: f.text(), "partition": lambda f: f.text(),
}
# A stream has no end. The others name keys, which only `required` and make_request() may do.
NOT_DRAWN = {"stream", "exact-name", "acquire", "release", "key", "prefix"}
HEADERS = [b"X-Consul-Token", b"Authorization", b"Cache-Control", b"Accept", b"Accept-Encoding", b"X-Forwarded-For", b"X-Consul-Namespace",
           b"Content-Type", b"If-None-Match", b"Expect"]


def name(f):
    return f.text()


def key(f):
    return f.text() if f.chance(0.6) else f.text() + b"/" + f.text()


def ROUTE_ID(kind):
    return lambda f: f.uuid(kind)


def asked_query(f):
    return f.uuid("query") + f.any_of([b"", b"/execute", b"/explain"])


def value(f):
    return f.text(b"abc", b"", b"a" * 5000) if f.chance(0.99) else b"a" * f.any_of([524_288, 524_289])


def intention(f):
    return {"SourceName": f.word(), "DestinationName": f.word(), "Action": f.word(b"allow", b"deny"), "Description": f.word(), "Meta": f.pairs()}


def loose_scope(*indexes):
    """Always under LOOSE, because an apply or a rollback changes keys that the request does not name."""
    def parameters(f):
        scope = (b"prefix", LOOSE + f.text(b"")) if f.chance(0.8) else (b"key", LOOSE + f.text())
        return [scope, *((each, number_or_text(past_index(f))) for each in indexes if not f.odd())]

    return parameters


def tracked_prefix(f):
    return [(b"prefix", f.text(LOOSE, LOOSE, LOOSE, b"a/", b""))]


def change_options(f):
    return f.each_of({"Force": f.flag, "Message": f.word, "Digest": lambda: f.word(b"", b"", b"0" * 64)})


def kv_change(f):
    def entry():
        return {"Key": f.word(LOOSE + f.text()), **f.each_of({
            "Value": lambda: f.word(b"YWJj", b"ZA=="), "Flags": f.number, "Delete": f.flag, "Origin": f.word,
            "ExpiresAt": lambda: f.word(b"2001-02-03T04:05:06Z", b"2200-01-01T00:00:00Z")})}

    def watch():
        services = f.several(lambda: {"Name": f.word(), "Expected": f.number()})
        return {"Services": services, "For": f.duration(), **f.each_of({"Undone": f.flag, "Index": f.number})}

    return {"Entries": f.several(entry), **f.each_of({"Prune": f.flag, "Watch": watch}), **change_options(f)}


ROUTES = {
    "/v1/kv/": route(key, PUT=value),
    "/v1/kv-apply": route(required=loose_scope(), PUT=kv_change),
    "/v1/kv-apply/accept": route(required=loose_scope()),
    "/v1/kv-apply/revert": route(required=loose_scope()),
    "/v1/kv-history/rollback": route(required=loose_scope(b"to"), PUT=change_options),
    "/v1/kv-history/tracked": route(required=tracked_prefix),
    "/v1/kv-quota": route(required=tracked_prefix),
    "/v1/kv-history/changes": route(required=loose_scope()),
    "/v1/kv-history/diff": route(required=loose_scope(b"from")),
    "/v1/kv-history/values": route(required=loose_scope(b"at")),

    "/v1/catalog/register": route(PUT=bodies.registration),
    "/v1/catalog/deregister": route(PUT=bodies.deregistration),

    "/v1/health/state/": route(lambda f: f.text(b"any", b"critical")),

    "/v1/agent/service/register": route(PUT=bodies.agent_service),
    "/v1/agent/service/update/": route(name, PUT=lambda f: f.each_of({
        "AddTags": lambda: f.several(f.word), "RemoveTags": lambda: f.several(f.word), "SetMeta": f.pairs, "RemoveMeta": lambda: f.several(f.word)})),
    "/v1/agent/check/register": route(PUT=bodies.agent_check),
    "/v1/agent/check/update/": route(name, PUT=bodies.check_report),
    "/v1/agent/join/": route(lambda f: f.closed),
    "/v1/agent/force-leave/": route(lambda f: f.text(b"n1", b"a")),

    "/v1/event/fire/": route(name, PUT=lambda f: f.text()),
    "/v1/coordinate/update": route(PUT=bodies.coordinate),
    "/v1/config": route(PUT=bodies.config_entry),
    "/v1/config/": route(lambda f: f.any_of([b"", b"service-resolver", b"exported-services"]) + f.any_of([b"", b"/" + f.text()])),
    "/v1/discovery-chain/": route(name, POST=lambda f: f.each_of({
        "OverrideMeshGateway": lambda: {"Mode": f.word(b"local")}, "OverrideProtocol": lambda: f.word(b"grpc"), "OverrideConnectTimeout": f.duration})),
    "/v1/connect/ca/configuration": route(PUT=bodies.authority),
    "/v1/connect/ca/csr": route(POST=lambda f: {"PrivateKeyType": f.word(b"ec"), "CommonName": f.text(b"mesh")}),

    "/v1/snapshot": route(PUT=value),
    "/v1/session/create": route(PUT=bodies.session),
    "/v1/session/destroy/": route(ROUTE_ID("session")),
    "/v1/session/renew/": route(ROUTE_ID("session")),
    "/v1/session/info/": route(ROUTE_ID("session")),
    "/v1/session/node/": route(lambda f: f.text(b"n1")),
    "/v1/txn": route(PUT=bodies.transaction),
    "/v1/query": route(POST=bodies.prepared_query),
    "/v1/query/": route(asked_query, PUT=bodies.prepared_query),

    "/v1/acl/bootstrap": route(PUT=lambda f: f.value({b"BootstrapSecret": b"a"})),
    "/v1/acl/tokenless-agents": route(PUT=lambda f: {"Allowed": f.chance(0.5)}),
    # Not a registered node: revoking it would remove acknowledged rows.
    "/v1/acl/revoked-nodes/": route(lambda f: b"revoked-" + f.text(b"a")),
    "/v1/acl/templated-policy/name/": route(lambda f: f.text(b"builtin/service")),
    "/v1/acl/logout": route(POST=lambda f: f.text(b"")),
    "/v1/agent/token/": route(lambda f: f.text(b"replication"), PUT=lambda f: {"Token": f.word()}),
    "/v1/acl/policy": route(PUT=bodies.acl_policy),
    "/v1/acl/policy/": route(name, PUT=bodies.acl_policy),
    "/v1/acl/role": route(PUT=bodies.acl_holder),
    "/v1/acl/role/": route(name, PUT=bodies.acl_holder),
    "/v1/acl/token": route(PUT=bodies.acl_holder),
    "/v1/acl/token/": route(name, PUT=bodies.acl_holder),
    "/v1/acl/auth-method": route(PUT=bodies.acl_auth_method),
    "/v1/acl/auth-method/": route(name, PUT=bodies.acl_auth_method),
    "/v1/acl/binding-rule": route(PUT=bodies.acl_binding_rule),
    "/v1/acl/binding-rule/": route(name, PUT=bodies.acl_binding_rule),
    "/v1/acl/login": route(POST=lambda f: {"AuthMethod": f.word(b"m"), "BearerToken": f.text(b"a.b.c", b"eyJhbGciOiJSUzI1NiJ9.e30.YQ"),
                                           "Meta": f.pairs()}),
    "/v1/acl/oidc/auth-url": route(POST=lambda f: {"AuthMethod": f.word(b"m"), "RedirectURI": f.text(b"http://a/"), "ClientNonce": f.word(),
                                                   "Meta": f.pairs()}),
    "/v1/acl/oidc/callback": route(POST=lambda f: {"AuthMethod": f.word(b"m"), "State": f.text(b"a.b"), "Code": f.word(),
                                                   "ClientNonce": f.word()}),
    "/v1/acl/templated-policy/preview/": route(lambda f: f.text(b"builtin/service"), POST=lambda f: {"Name": f.word()}),
    "/v1/internal/acl/authorize": route(POST=lambda f: f.several(lambda: {
        "Resource": f.word(b"key", b"operator"), "Segment": f.word(), "Access": f.word(b"read", b"write")})),

    "/v1/internal/service-virtual-ip": route(PUT=lambda f: {"Service": f.word(), "ManualVIPs": f.several(lambda: f.word(b"1.1.1.1", b"2.2.2.2"))}),
    "/v1/agent/connect/authorize": route(POST=lambda f: {
        "Target": f.word(), "ClientCertURI": f.text(b"spiffe://a.consul/ns/default/dc/dc1/svc/web"), "ClientCertSerial": f.word()}),
    "/v1/agent/connect/proxy": route(POST=lambda f: {"Kind": f.word(b"connect-proxy"), "Service": f.word(), "Proxy": bodies.proxy(f)}),
    "/v1/connect/intentions": route(POST=intention),
    "/v1/connect/intentions/": route(name, PUT=intention),
    "/v1/connect/intentions/exact": route(PUT=intention),
    "/v1/connect/intentions/observed": route(PUT=lambda f: f.several(lambda: {
        "Source": f.word(), "Destination": f.word(), "Allowed": f.chance(0.5), "SourceDatacenter": f.word()})),
    "/v1/peering/token": route(POST=lambda f: {"PeerName": f.word(), "Meta": f.pairs(), "ServerExternalAddresses": f.several(lambda: f.word(b"127.0.0.1:1"))}),
    "/v1/peering/establish": route(POST=lambda f: {"PeerName": f.word(), "Meta": f.pairs(), "PeeringToken": f.word(b"e30=", b"eyJ")}),
    "/v1/internal/ui/traffic": route(PUT=lambda f: {"Service": f.word(), "Counts": f.several(lambda: {
        "Other": {"Name": f.word(), "Datacenter": f.word()}, "Connections": f.number(1)})}),
    "/v1/internal/ui/intention-impact": route(POST=lambda f: {
        "Kind": f.word(b"service-intentions"), "Name": f.word(), "Sources": f.several(lambda: {"Name": f.word(), "Action": f.word(b"deny")})}),

    "/v1/operator/autopilot/configuration": route(PUT=bodies.autopilot),
    "/v1/operator/join-token": route(PUT=bodies.join_token),
    "/v1/operator/join-token/revoke": route(PUT=lambda f: {"Token": f.word()}),
    "/v1/operator/replication/source/": route(lambda f: f.text(b"dc2")),
    "/v1/operator/keyring": route(POST=bodies.gossip_key, PUT=bodies.gossip_key, DELETE=bodies.gossip_key),
}


def make_request(f, pattern, methods):
    """One of the route's methods; few delete, so that there is something to be found again."""
    f.begin_request()
    method = f.any_of(methods)
    if method == "DELETE" and f.chance(0.7):
        method = f.any_of(methods)
    known = ROUTES.get(pattern) or route(name)
    tail = known.tail(f) if known.tail and pattern.endswith("/") else b""
    drawn = [each for each in parameters_of(pattern) if f.chance(0.15)]
    if f.chance(0.2):  # one that the route may not expect
        drawn.append(f.any_of(sorted(set(PARAMETERS) - NOT_DRAWN - {"token", *drawn})))
    query = [(each.encode(), number_or_text(PARAMETERS.get(each, name)(f))) for each in drawn]
    query += known.required(f) if known.required else []
    if f.odd():
        query.append((f.text(), f.text()))
    if pattern == "/v1/kv/" and method == "PUT" and f.chance(0.1):
        tail = LOOSE + f.any_of([b"a", b"b"])
        query = [(f.any_of([b"acquire", b"release"]), f.uuid("session"))]
    headers = [(f.any_of(HEADERS), in_a_line(f.text(b"gzip", b"*/*", b"max-age=1")))] if f.odd() or f.chance(0.1) else []
    body = known.bodies[method](f) if method in known.bodies else f.odd_text() if f.odd() else b""
    return request(method, pattern, tail, query, headers, body)


def number_or_text(drawn):
    return drawn if isinstance(drawn, bytes) else str(drawn).encode()


def in_a_line(text):
    return text.replace(b"\r", b" ").replace(b"\n", b" ")
