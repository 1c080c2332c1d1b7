"""Every load of beside_consul. A group is one table, and its modes are the columns."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from . import changing, client_agent, interference, lifecycle, lone, repeated, typical_host, watching
from .agents import Agent
from .cluster import Cluster, Setup
from .measuring import Load
from .repeated import KEY, http_load

Target = Callable[[Cluster], Agent]


@dataclass(frozen=True)
class Mode:
    title: str
    setup: dict[str, Any] = field(default_factory=dict)  # replaces fields of the group's setup
    target: Target | None = None


@dataclass(frozen=True)
class Case:
    name: str
    load: Load
    rows: dict[str, str]  # the title of each figure; {size} is --size, and {keys} twice that
    chart: str = ""  # the heading under which the chart shows the first rows
    target: Target = Cluster.leader
    charted: int = 1  # how many of its rows the chart shows
    published: bool = True  # the others run only if they or their group are named


@dataclass(frozen=True)
class Group:
    title: str
    setup: Setup
    modes: list[str]
    cases: list[Case]
    published: bool = True


LARGE = {"instances": 10, "listed_keys": 20}
MODES = {
    "plain": Mode("Plain"),
    "secure": Mode("TLS and ACLs", {"tls": True, "acl": True}),
    "client": Mode("Through a client agent", target=Cluster.client),
    "secure-client": Mode("Through a client, with TLS and ACLs", {"tls": True, "acl": True}, Cluster.client),
    "five": Mode("Five servers", {"servers": 5}),
    "large": Mode("Ten times the data", LARGE),
    "large-client": Mode("Ten times, through a client agent", LARGE, Cluster.client),
    "acl": Mode("ACLs", {"acl": True}),
    "tls": Mode("TLS", {"tls": True}),
    "equal-timing": Mode("Both with a timeout of 1 s", {"raft_multiplier": 10, "consul_raft_multiplier": 1}),
    "production-timing": Mode("troupe's default, and Consul tuned for production", {"raft_multiplier": 5, "consul_raft_multiplier": 1}),
    "default-timing": Mode("Both with their defaults", {"raft_multiplier": 5}),
    "hashing": Mode("A state check every second", {"state_check_interval": "1s"}),
}
IDLE, LONE, CACHED, UNCACHED, WRITES, WATCHES, OTHER = HEADINGS = (
    "All day",
    "One request at a time",
    "Cached reads: the same requests, unchanged data",
    "Uncached reads: changed data, or a new query",
    "Writes",
    "Watches",
    "Memory, and failover at equal timeouts",
)
GET, PUT = http_load("GET"), http_load("PUT")


def cpu(title: str) -> dict[str, str]:
    return {"cpu_us": f"{title}, CPU"}


def rate(title: str) -> dict[str, str]:
    return {"rate": f"{title}, rate"} | cpu(title)


def latency(title: str) -> dict[str, str]:
    return {"latency_ms": f"{title}, time"}


def per_agent(size: str) -> dict[str, str]:
    figures = {"server_us": "server CPU", "bytes": "bytes", "client_us": "client CPU"}
    return {name: f"One of {size} instances changes, {words} per agent" for name, words in figures.items()}


def all_day(title: str) -> dict[str, str]:
    return {"cpu_us": f"{title}, CPU per second", "megabytes": f"{title}, memory"}


def stream_case(name: str, path: str) -> Case:
    title = f"`{path.rstrip('?')}`"
    rows = {"stream_us": f"{title} as a stream, client CPU", "blocking_us": f"{title} as a blocking query, client CPU"}
    return Case(f"stream-{name}", partial(client_agent.change_stream, path=f"/v1/{path}"), rows)


def lone_case(name: str, request: lone.Request, title: str) -> Case:
    return Case(f"lone-{name}", partial(lone.measure, request=request), cpu(title), LONE)


ROLES = ("client", "follower", "leader")
IDLE_ROWS = {f"{role}_us": f"An idle {role}, CPU per second" for role in ROLES}
IDLE_ROWS |= {f"{role}_wakeups": f"An idle {role}, wakeups" for role in ROLES} | {"megabytes": "An idle client, anonymous memory"}
ALL_DAY = [
    Case("idle", client_agent.idle, IDLE_ROWS, IDLE, charted=len(ROLES)),
    Case("host", partial(client_agent.steady, services=20), all_day("A client with 20 services and DNS"), IDLE, Cluster.client),
]
LONE_REQUESTS = [
    lone_case("get", lone.kv_get, "KV GET"),
    lone_case("health", lone.health, "Health of 3 instances"),
    lone_case("dns", lone.dns, "DNS lookup"),
    lone_case("put", lone.kv_put, "KV PUT"),
    lone_case("ttl", lone.ttl_pass, "TTL pass"),
    lone_case("renew", lone.renewal, "Session renewal"),
    lone_case("register", lone.registration, "Register a service"),
    Case("command", lone.command, cpu("The process `kv get`"), LONE),
    Case("floor", lone.bare_server, cpu("For comparison: a bare epoll server")),
]
ONE_SERVER = [
    Case("get", GET, cpu("KV GET"), CACHED),
    Case("services", http_load("GET", "/v1/agent/services"), cpu("`agent/services`, cached")),
    Case("health", http_load("GET", "/v1/health/service/web?passing"), cpu("Health of 10 instances, cached"), CACHED),
    Case("dns", repeated.dns, cpu("DNS lookup of one name, cached"), CACHED),
    Case("put", PUT, cpu("KV PUT"), WRITES),
    Case("lone", http_load("PUT", KEY, 1), cpu("KV PUT on one connection") | latency("KV PUT on one connection")),
    Case("lock", repeated.locks, latency("Lock or release")),
    Case("watchers", watching.key_watchers, latency("A key's change reaches {size} watchers") | cpu("One watcher of that key"), WATCHES),
    Case("memory", lifecycle.peak_memory, {"megabytes": "Peak memory of one server"}, OTHER),
    Case("start", lifecycle.bootstrap, latency("First start to first write") | {"megabytes": "Memory after the start"}, published=False),
    Case("restart", lifecycle.restart, latency("Restart to first write"), published=False),
]
CHANGING = [
    Case("change", changing.health, cpu("Change an instance, then health of {size}"), UNCACHED),
    Case("gzip", partial(changing.health, compressed=True), cpu("Change an instance, then health with gzip"), UNCACHED),
    Case("filter", changing.by_filter, cpu("A new `?filter` selects 1 of {size}"), UNCACHED),
    Case("tag", changing.by_tag, cpu("A new `?tag` selects 20 of {size}"), UNCACHED),
    Case("recurse", changing.recurse, cpu("Change a key, then `?recurse` over {keys}"), UNCACHED),
    Case("nodes", changing.nodes, cpu("Add a node, then `catalog/nodes`"), UNCACHED),
    Case("register", changing.register, cpu("Register an instance"), WRITES),
    Case("txn", changing.transaction, cpu("A transaction of 50 keys"), WRITES),
    Case("value", changing.large_value, cpu("PUT of 100 KB"), WRITES),
]
CLIENT_AGENT = [
    Case(
        "checks", partial(client_agent.steady, services=100, interval="1s", ttl=False), all_day("100 HTTP checks a second"), published=False
    ),
    Case("filters", client_agent.filtered_reads, {"megabytes": "After 60 filtered reads of {size} instances, anonymous memory"}),
]
STREAMS = [
    stream_case("health", "health/service/api?"),
    stream_case("catalog", "catalog/service/api?"),
    stream_case("checks", "health/checks/api?"),
    stream_case("cached", "health/service/api?cached"),
]
INTERFERENCE = [Case("beside", interference.small_reads, {"kv_ms": "KV GET, p99", "dns_ms": "DNS lookup, p99"})]
FANOUT = [
    Case("fanout-small", lambda turn: watching.fanout(turn, turn.cluster.small), per_agent("10")),
    Case("fanout-large", lambda turn: watching.fanout(turn, turn.cluster.large), per_agent("{size}"), WATCHES),
]
HOST_ROWS = {"client_us": "A typical host, client CPU per second", "server_us": "The same, server CPU", "megabytes": "The same, memory"}
TRIAL_WATCH_ROWS = {name: f"In a trial: {title[0].lower()}{title[1:]}" for name, title in per_agent("{size}").items()}
TRIAL_CHURN_ROWS = {
    "server_us": "Ten of {size} instances change a second, server CPU per change and agent",
    "latency_ms": "The same, until all agents have the last change",
}
TRIAL = [
    Case("trial-host", typical_host.steady_load, HOST_ROWS),
    Case("trial-watch", lambda turn: watching.fanout(turn, turn.cluster.large), TRIAL_WATCH_ROWS),
    Case("trial-churn", watching.churn, TRIAL_CHURN_ROWS, published=False),
]
STEP = "Replace an instance under watches and DNS"
DEPLOYMENT = [
    Case("rolling", watching.deployment, {"server_us": f"{STEP}, server CPU", "client_us": f"{STEP}, client CPU"} | latency(STEP), WATCHES)
]
DATACENTER = [
    Case("replicated", PUT, rate("KV PUT at the leader of three"), WRITES),
    Case("follower-put", PUT, rate("KV PUT at a follower"), target=Cluster.follower, published=False),
    Case("client-put", PUT, rate("KV PUT at a client agent"), target=Cluster.client),
    Case("leader-get", GET, rate("KV GET at the leader"), published=False),
    Case("follower-get", GET, rate("KV GET at a follower"), target=Cluster.follower, published=False),
    Case("client-get", GET, rate("KV GET at a client agent"), target=Cluster.client),
]
LEADERSHIP = [
    Case("failover", lifecycle.failover, latency("Leader killed to next write"), OTHER, Cluster.follower),
    Case("silent-failover", lifecycle.silent_failover, latency("Leader goes silent to next write"), OTHER, Cluster.follower),
    Case("client-failover", lifecycle.failover, latency("Leader killed to a client's write"), target=Cluster.client, published=False),
    Case("elections", repeated.elections, {"election_count": "Elections under writes"}, target=Cluster.client, published=False),
    Case("bootstrap", lifecycle.bootstrap, latency("Last server's start to first write"), published=False),
]
REMOTE = KEY + "?dc=dc2"
BETWEEN_DATACENTERS = [
    Case("remote-get", http_load("GET", REMOTE), rate("KV GET with `?dc`")),
    Case("remote-put", http_load("PUT", REMOTE), rate("KV PUT with `?dc`")),
    Case("remote-lone", http_load("PUT", REMOTE, 1), latency("KV PUT with `?dc` on one connection")),
    Case("remote-stall", lifecycle.remote_stall, {"before_ms": "Local PUT, time"} | latency("Local PUT while dc2 hangs"), published=False),
    Case("remote-failure", lifecycle.remote_failure, {"detection_ms": "dc2 is marked failed"} | latency("dc2 returns"), published=False),
]
ACCESS_CONTROL = [
    Case("acl-get", GET, cpu("KV GET at a server")),
    Case("acl-client-get", GET, cpu("KV GET at a client agent"), target=Cluster.client),
]
TLS = [
    Case("tls-get", GET, rate("KV GET at the leader")),
    Case("tls-connect", repeated.new_connections, cpu("KV GET on a new connection")),
    Case("tls-put", PUT, rate("KV PUT at the leader")),
]
STATE_CHECKS = [Case("checked-put", repeated.writes_with_state_checks, rate("KV PUT at the leader"))]

THREE = Setup(servers=3, clients=1)
GROUPS = {
    "all_day": Group("All day", Setup(servers=3, clients=1, raft_multiplier=5), ["plain", "secure", "five"], ALL_DAY),
    "one_at_a_time": Group(
        "One request at a time",
        Setup(clients=1, raft_multiplier=5, services=1),
        ["plain", "secure", "client", "secure-client"],
        LONE_REQUESTS,
    ),
    "one_server": Group("One server", Setup(), ["plain", "secure"], ONE_SERVER),
    "changing": Group(
        "Changing data", Setup(clients=1, instances=1, listed_keys=2), ["plain", "client", "large", "large-client"], CHANGING
    ),
    "interference": Group("Small reads beside the slowest", Setup(clients=1), ["large", "large-client"], INTERFERENCE),
    "streams": Group("One watched instance changes", Setup(clients=1, instances=1, listed_keys=2), ["client", "large-client"], STREAMS),
    "client_agent": Group("A client agent", Setup(clients=1, instances=1, tls=True, acl=True), ["client"], CLIENT_AGENT),
    "fanout": Group("Ten watching agents", Setup(clients=10, instances=1), ["plain"], FANOUT),
    "deployment": Group("A rolling deployment", Setup(clients=3, instances=1), ["plain"], DEPLOYMENT),
    "datacenter": Group("Three servers", THREE, ["plain", "secure"], DATACENTER),
    "leadership": Group("Failover", THREE, ["equal-timing", "production-timing", "default-timing"], LEADERSHIP),
    "between_datacenters": Group("Between datacenters", Setup(remote=True), ["plain"], BETWEEN_DATACENTERS),
    "trial": Group("Clients of the baseline's server", Setup(clients=5, instances=1, baseline_servers=True), ["secure"], TRIAL),
    "access_control": Group("The cost of ACLs", Setup(clients=1), ["plain", "acl"], ACCESS_CONTROL, False),
    "sealed": Group("The cost of TLS", Setup(servers=3), ["plain", "tls"], TLS, False),
    "state_checks": Group("State checks", Setup(3, listed_keys=100, state_check_interval="0s"), ["plain", "hashing"], STATE_CHECKS, False),
}
