"""Random config entries around routes that stay as they are.

The services a, b and c, the external service x and the provider q change freely. These always work: `/` of `steady` for front,
edge and ingress; `legacy` behind the gateway `exit`; and any http-route that is not named here.
"""

import random

from support.ports import free_port

CHANGING = ["a", "b", "c"]
SUBSETS = {name: {"Filter": f"Service.Meta.version == {name}"} for name in ("v1", "v2")}


class RandomEntries:
    """Each method returns (kind, name, fields); without fields, the entry is deleted."""

    def __init__(self, seed, key_sets):
        self.random, self.key_sets = random.Random(seed), key_sets
        self.edge, self.edge_extra, self.ingress, self.ingress_extra = (free_port() for _ in range(4))
        self.required = [self.proxy_defaults, self.provider, self.steady_intentions, self.api_gateway, self.ingress_gateway, self.exit]

    def next(self):
        if self.random.random() < 0.35:
            return self.pick(*self.required)()
        kinds = [self.defaults, self.resolver, self.router, self.http_route] * 2
        kind, name, fields = self.pick(*kinds, self.splitter, self.intentions, self.upstream_config, self.scripts, self.mesh)()
        return kind, name, None if self.random.random() < 0.2 else fields

    def pick(self, *choices):
        return self.random.choice(choices)

    def subset(self, *items):
        return [each for each in items if self.random.random() < 0.5]

    def some(self, **fields):
        return dict(self.subset(*fields.items()))

    def service(self):
        return self.pick(*CHANGING)

    def target(self):
        return self.pick(*CHANGING, "steady", "x", "absent")

    def duration(self):
        return self.pick("1ms", "1500ms", "30s", "100h")

    def headers(self):
        value = self.pick("text", "", "100%%", "%DOWNSTREAM_REMOTE_ADDRESS%", "%REQ(x-id)%")
        return self.some(Add={"X-Added": value}, Set={"x-set": value}, Remove=["x-removed"])

    def jwt(self):
        claims = self.some(VerifyClaims=[{"Path": ["role"], "Value": "admin"}])
        return {"Providers": [{"Name": name, **claims} for name in self.pick("p", "q", "pq")]}

    def match(self):
        path = self.pick({"PathPrefix": "/other"}, {"PathExact": "/other/1"}, {"PathRegex": "/other/[0-9]+"})
        header = {"Name": "X-Id", **self.pick({"Present": True}, {"Exact": "1"}, {"Prefix": "1"}, {"Regex": "a|b"})}
        return path | self.some(Methods=["GET", "PUT"], Header=[header | self.some(Invert=True)])

    def passive_check(self):
        return self.some(Interval=self.duration(), MaxFailures=3, EnforcingConsecutive5xx=50, BaseEjectionTime=self.duration())

    def proxy_defaults(self):
        config = {"protocol": "http"} | self.some(local_connect_timeout_ms=20000, local_request_timeout_ms=60000, max_request_headers_kb=80)
        logs = {"Enabled": True, "Type": "file", "Path": "/dev/null"} | self.some(TextFormat="%RESPONSE_CODE%", DisableListenerLogs=True)
        return "proxy-defaults", "global", {"Config": config} | self.some(AccessLogs=logs)

    def mesh(self):
        normalization = self.some(MergeSlashes=True, HeadersWithUnderscoresAction="DROP_HEADER")
        http = self.some(SanitizeXForwardedClientCert=True, Incoming={"RequestNormalization": normalization})
        tls = self.some(Incoming={"TLSMinVersion": "TLSv1_2"}, Outgoing={"TLSMinVersion": self.pick("TLSv1_2", "TLSv1_3")})
        return "mesh", "mesh", self.some(HTTP=http, TLS=tls, ValidateClusters=True)

    def defaults(self):
        limits = self.some(MaxInboundConnections=100, LocalRequestTimeoutMs=500, BalanceInboundConnections="exact_balance")
        return "service-defaults", self.pick(*CHANGING, "x"), {"Protocol": self.pick("http", "http", "http2", "grpc", "tcp"), **limits}

    def upstream_config(self):
        limits = self.some(MaxConnections=500, MaxPendingRequests=500, MaxConcurrentRequests=500)
        settings = self.some(ConnectTimeoutMs=20000, Limits=limits, PassiveHealthCheck=self.passive_check())
        settings |= self.some(BalanceOutboundConnections="exact_balance")
        return "service-defaults", "front", {"UpstreamConfig": {"Overrides": [{"Name": self.service(), **settings}]}}

    def scripts(self):
        script = f"function envoy_on_request(r) r:headers():add('x-lua', '{self.service()}') end"
        arguments = [{"Listener": side, "Script": script} for side in self.subset("inbound", "inbound", "outbound")]
        extensions = [{"Name": "builtin/lua", "Arguments": each} | self.some(Required=True) for each in arguments]
        return "service-defaults", self.pick("front", "steady"), {"EnvoyExtensions": extensions}

    def resolver(self):
        name = self.pick(*CHANGING, "x")
        if self.random.random() < 0.2:
            return "service-resolver", name, {"Redirect": {"Service": self.target()}}
        hashed = {"Policy": self.pick("ring_hash", "maglev")}
        hashed["HashPolicies"] = self.subset({"Field": "header", "FieldValue": "X-Id"}, {"SourceIP": True})
        balancer = self.pick(hashed, {"Policy": "random"}, {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 3}})
        failover = {"*": {"Targets": [{"Service": self.target()}, *self.subset({"ServiceSubset": "v2"})]}}
        fields = self.some(DefaultSubset=self.pick(*SUBSETS), Failover=failover, LoadBalancer=balancer)
        fields |= self.some(ConnectTimeout=self.duration(), RequestTimeout=self.duration())
        return "service-resolver", name, {"Subsets": SUBSETS, **fields}

    def splitter(self):
        weights = self.pick([100], [0, 100], [0.01, 99.99], [33.33, 33.33, 33.34])
        shares = zip(weights, self.random.sample([*CHANGING, "steady"], len(weights)), strict=True)
        splits = [{"Weight": weight, "Service": name} | self.some(RequestHeaders=self.headers()) for weight, name in shares]
        return "service-splitter", self.service(), {"Splits": splits}

    def router(self):
        def route():
            to = self.some(RequestTimeout=self.duration(), IdleTimeout=self.duration(), ResponseHeaders=self.headers())
            to |= self.some(NumRetries=2, RetryOnConnectFailure=True, RetryOn=["reset"], RetryOnStatusCodes=[503])
            return {"Match": {"HTTP": self.match()}, "Destination": {"Service": self.target(), **to}}

        return "service-router", self.pick(*CHANGING, "steady", "steady"), {"Routes": [route() for _ in range(self.pick(1, 2, 3))]}

    def source(self, name):
        permission = self.pick({"Action": "deny"}, {"Action": "allow"} | self.some(JWT=self.jwt())) | {"HTTP": self.match()}
        return {"Name": name} | self.pick({"Action": "allow"}, {"Action": "deny"}, {"Permissions": [permission]})

    def intentions(self):
        sources = [self.source(name) for name in ["front", *self.subset("edge", "*")]]
        return "service-intentions", self.pick("a", "x"), {"Sources": sources} | self.some(JWT=self.jwt())

    def steady_intentions(self):
        kept = [{"Name": name, "Action": "allow"} for name in ("front", "edge", "ingress")]
        others = [self.source(name) for name in self.subset(*CHANGING, "*")]
        return "service-intentions", self.pick("steady", "legacy"), {"Sources": kept + others}

    def provider(self):
        fields = self.some(Audiences=["all"], Forwarding={"HeaderName": "x-claims"}, Locations=[{"Cookie": {"Name": "token"}}])
        return "jwt-provider", "q", {"Issuer": self.pick("p", "q"), "JSONWebKeySet": self.pick(*self.key_sets), **fields}

    def http_route(self):
        name = self.pick("one", "two", "three")
        filters = self.some(JWT=self.jwt(), Headers=[self.headers()], URLRewrite={"Path": "/new"})
        filters |= self.some(TimeoutFilter={"RequestTimeout": self.duration()}, RetryFilter={"NumRetries": 2, "RetryOn": ["5xx"]})
        services = [{"Name": self.target(), "Weight": self.pick(1, 7)} for _ in range(self.pick(1, 2))]
        rule = {"Matches": [{"Path": {"Match": "prefix", "Value": f"/{name}"}}], "Filters": filters, "Services": services}
        hosts = self.subset("shop.example", "*.example")
        return "http-route", name, {"Parents": [{"Name": "edge"}], "Hostnames": hosts, "Rules": [rule]}

    def api_gateway(self):
        extra = {"Name": "extra", "Port": self.edge_extra, "Protocol": "http"} | self.some(Default={"JWT": self.jwt()})
        main = {"Name": "main", "Port": self.edge, "Protocol": "http"} | self.some(MaxRequestHeadersKB=90)
        return "api-gateway", "edge", {"Listeners": [main, *self.subset(extra)]}

    def ingress_gateway(self):
        def service(name):
            return {"Name": name} | self.some(Hosts=[f"{name}.example"], RequestHeaders=self.headers(), MaxConnections=500)

        services = self.pick([{"Name": "*"}], [{"Name": "steady"}, *map(service, self.subset(*CHANGING))])
        extra = {"Port": self.ingress_extra} | self.some(TLS={"Enabled": True})
        extra |= self.pick({"Services": [{"Name": "db"}]}, {"Protocol": "http", "Services": [service(self.service())]})
        main = {"Port": self.ingress, "Protocol": "http", "Services": services}
        return "ingress-gateway", "ingress", {"Listeners": [main, *self.subset(extra)]}

    def exit(self):
        linked = self.subset({"Name": "x"} | self.some(DisableAutoHostRewrite=True), {"Name": "absent"})
        return "terminating-gateway", "exit", {"Services": [{"Name": "legacy"}, *linked]}
