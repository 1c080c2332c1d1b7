"""Limits are reached for real: up to the limit it works, and beyond it come a refusal that names the cause and a count."""

import contextlib
import http.client
import os
import pathlib
import socket
import urllib.parse

import pytest

from support.agent import wait_for
from support.limits import counting, observed_agent, reached

PAGE = pathlib.Path(__file__).resolve().parents[3] / "deploy/docs/reference/limits.md"


@pytest.fixture(scope="module")
def server():
    with observed_agent(limits={"kv_max_value_size": 8 << 20}) as made:
        yield made


def filtered(agent, expression):
    return agent.get("/v1/catalog/nodes?filter=" + urllib.parse.quote(expression))


def with_meta(agent, meta):
    return agent.put("/v1/agent/service/register", {"Name": "web", "Meta": meta})


def nested(depth):
    return '{"Name": "s", "Ignored": ' + "[" * (depth - 1) + "]" * (depth - 1) + "}"


def matching_group(agent, group):
    name = f"g{group}-"
    template = {"Type": "name_prefix_match", "Regexp": name + "(x)" * 70}
    made = agent.request("POST", "/v1/query", {"Name": name, "Template": template, "Service": {"Service": f"s${{match({group})}}"}})
    assert made.status == 200, made.text
    return agent.get(f"/v1/query/{name}{'x' * 70}/execute")


def resolver(agent, targets):
    failover = {
        "*": {"Datacenters": [f"dc{n}" for n in range(targets // 2)]},
        "v1": {"Datacenters": ["dc"] * (targets % 2), "Service": "b"},
    }
    return agent.put("/v1/config", {"Kind": "service-resolver", "Name": "a", "Subsets": {"v1": {}}, "Failover": failover})


def router(agent, routes):
    assert agent.put("/v1/config", {"Kind": "service-defaults", "Name": "r", "Protocol": "http"}).status == 200
    return agent.put("/v1/config", {"Kind": "service-router", "Name": "r", "Routes": [{}] * routes})


def tagged(agent, path, count):
    service = {"Service": "t", "Tags": [str(n) for n in range(count)]}
    return agent.put(
        path, {"Node": "t", "Address": "127.0.0.1", "Service": service} if "catalog" in path else {"Name": "t", "Tags": service["Tags"]}
    )


def tagged_by_transaction(agent, count):
    assert tagged(agent, "/v1/catalog/register", 0).status == 200
    return agent.put("/v1/txn", [{"Service": {"Verb": "set", "Node": "t", "Service": {"Service": "t", "Tags": ["x"] * count}}}])


def padded(agent, path, body, size):
    return agent.put(path, body.ljust(size))


def planned(agent, **change):
    return agent.put("/v1/kv-apply?prefix=plan/&dry-run", change)


# The label, the limit, a request of a given size, and the refusal.
CASES = [
    ("kv_key_bytes_max", 16384, lambda a, n: a.put("/v1/kv/" + "k" * n, "v"), 500, "16384 bytes"),
    ("kv_change_keys_max", 50_000, lambda a, n: planned(a, Entries=[{"Key": f"plan/{i}"} for i in range(n)]), 413, "can have 50000"),
    ("kv_change_message_bytes_max", 1024, lambda a, n: planned(a, Message="m" * n), 400, "1024 bytes"),
    ("kv_watched_services_max", 64, lambda a, n: planned(a, Watch={"Services": [{"Name": "a"}] * n, "For": "1s"}), 400, "64 services"),
    ("kv_tracked_prefix_bytes_max", 256, lambda a, n: a.put(f"/v1/kv-history/tracked?prefix={'p' * (n - 1)}/"), 400, "256 bytes"),
    ("kv_quota_prefix_bytes_max", 256, lambda a, n: a.put(f"/v1/kv-quota?max-keys=1&prefix={'p' * (n - 1)}/"), 400, "256 bytes"),
    ("txn_operations_max", 128, lambda a, n: a.put("/v1/txn", [{"KV": {"Verb": "set", "Key": "t"}}] * n), 413, "too many operations"),
    ("filter_bytes_max", 16384, lambda a, n: filtered(a, 'Node == "' + "x" * (n - 10) + '"'), 500, "16384 bytes"),
    ("filter_regexps_max", 64, lambda a, n: filtered(a, " or ".join(['Node matches "x"'] * n)), 500, "64 regular expressions"),
    ("meta_pairs_max", 64, lambda a, n: with_meta(a, {f"k{i}": "" for i in range(n)}), 400, "64 key/value pairs"),
    ("service_tags_max", 2048, lambda a, n: tagged(a, "/v1/catalog/register", n), 413, "at most 2048 tags"),
    ("service_tags_max", 2048, lambda a, n: tagged(a, "/v1/agent/service/register", n), 413, "at most 2048 tags"),
    ("service_tags_max", 2048, tagged_by_transaction, 409, "at most 2048 tags"),
    ("meta_key_bytes_max", 128, lambda a, n: with_meta(a, {"k" * n: ""}), 400, "limit: 128"),
    ("meta_value_bytes_max", 512, lambda a, n: with_meta(a, {"k": "v" * n}), 400, "limit: 512"),
    ("event_payload_bytes_max", 300, lambda a, n: a.put("/v1/event/fire/e", "p" * n), 413, "too large"),
    ("json_depth_max", 128, lambda a, n: a.put("/v1/session/create", nested(n)), 400, "max depth"),
    ("failover_targets_max", 10_000, resolver, 413, "Failover has 10001 targets"),
    ("entry_routes_max", 4096, router, 413, "at most 4096 routes"),
    ("kv_ttl_max", 87_600, lambda a, n: a.put(f"/v1/kv/ttl?ttl={n}h", "v"), 400, "is not between"),
    ("session_ttl_max", 24, lambda a, n: a.put("/v1/session/create", {"TTL": f"{n}h"}), 500, "Invalid Session TTL"),
    ("small_body_bytes_max", 1 << 20, lambda a, n: padded(a, "/v1/agent/maintenance?enable=false", "", n), 413, "too large"),
    ("stored_body_bytes_max", 16 << 20, lambda a, n: padded(a, "/v1/session/create", "{}", n), 413, "too large"),
    ("txn_request_bytes_max", 8 << 20, lambda a, n: padded(a, "/v1/txn", '[{"KV": {"Verb": "set", "Key": "t"}}]', n), 413, "too large"),
    ("query_regexp_groups_max", 63, matching_group, 500, "groups 0 to 63"),
]


@pytest.mark.parametrize("label, limit, send, status, text", CASES, ids=[each[0] for each in CASES])
def test_one_more_than_the_limit_is_refused_and_counted(server, label, limit, send, status, text):
    with counting(server) as limits:
        allowed = send(server, limit)
    assert (allowed.status, limits) == (200, {}), allowed.text
    with counting(server) as limits:
        refused = send(server, limit + 1)
    assert refused.status == status and text in refused.text, refused.text
    assert limits == {label: 1}


def test_acl_objects_that_are_slow_to_compile_are_refused():
    root = {"X-Consul-Token": "root"}

    def policy(size, name="p"):
        return made.put("/v1/acl/policy", {"Name": name, "Rules": 'key "a" { policy = "deny" }'.ljust(size)}, headers=root)

    def token(count):
        return made.put(
            "/v1/acl/token",
            {"Policies": [{"Name": "p"}], "ServiceIdentities": [{"ServiceName": f"s{n}"} for n in range(count)]},
            headers=root,
        )

    with observed_agent(acl={"enabled": True, "tokens": {"initial_management": "root"}}) as made:
        wait_for(lambda: made.get("/v1/acl/token/self", headers=root).status == 200, what="the management token")
        with counting(made) as limits:
            assert [policy(512 << 10).status, policy((512 << 10) + 1, "q").status, policy(0, "n" * 129).status] == [200, 413, 500]
            assert token(2049).status == 413
            for _ in range(2):  # the second finds the policy parsed
                assert made.get("/v1/kv/a", headers={"X-Consul-Token": token(2048).json()["SecretID"]}).status == 403
            for path, name in (("token", {}), ("role", {"Name": "r"})):
                linking = [made.put(f"/v1/acl/{path}", {**name, "Policies": [{"Name": "p"}] * n}, headers=root) for n in (257, 256)]
                assert [each.status for each in linking] == [413, 200] and "at most 256 policies" in linking[0].text
        assert limits == {"policy_rules_bytes_max": 1, "policy_name_bytes_max": 1, "acl_identities_max": 1, "acl_links_max": 2}


def test_timeouts_are_counted_but_not_idle_connections():
    timeouts = dict.fromkeys(("read_header_timeout", "read_timeout", "idle_timeout"), "1s")
    with observed_agent(http_config=timeouts, limits={"rpc_handshake_timeout": "100ms"}) as made, counting(made) as limits:
        sent = [
            (made.port, b""),
            (made.port, b"GET /"),
            (made.port, b"PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 1\r\n\r\n"),
            (made.ports["server"], b""),
        ]
        with contextlib.ExitStack() as open_ones:
            clients = [open_ones.enter_context(socket.create_connection(("127.0.0.1", port), timeout=30)) for port, _ in sent]
            for client, (_, text) in zip(clients, sent, strict=True):
                client.sendall(text)
            assert [client.recv(1) for client in clients] == [b""] * len(sent)
    assert limits == {"request_header_timeout": 1, "request_body_timeout": 1, "link_handshake_timeout": 1}


def test_a_write_larger_than_a_log_entry_is_refused(server):
    with counting(server) as limits:
        assert server.put("/v1/kv/huge", bytes(4 << 20)).status == 413
    assert limits == {"log_entry_bytes_max": 1}
    assert server.get("/v1/kv/huge").status == 404


def test_too_many_log_monitors_are_refused(server):
    def monitor():
        connection = open_ones.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=30)))
        connection.request("GET", "/v1/agent/monitor?loglevel=error")
        return open_ones.enter_context(connection.getresponse()).status

    with contextlib.ExitStack() as open_ones, counting(server) as limits:
        assert [monitor() for _ in range(129)] == [200] * 128 + [429]
    assert limits == {"log_watches_max": 1}


def test_too_many_dns_connections_are_closed(server):
    with contextlib.ExitStack() as open_ones, counting(server) as limits:
        streams = [open_ones.enter_context(socket.create_connection(("127.0.0.1", server.ports["dns"]), timeout=30)) for _ in range(101)]
        assert streams[-1].recv(1) == b""
    assert limits == {"dns_tcp_connections_max": 1}


@pytest.mark.alone  # under load the client can give up on the busy server and repeat the read
@pytest.mark.no_sanitizer("encoding 66 MiB is so slow that the client repeats the read", only="thread")
def test_a_response_too_large_for_rpc_is_refused_by_name(server):
    for n in range(22):
        assert server.put(f"/v1/kv/large/{n}", os.urandom(3 << 20)).text == "true"
    with observed_agent("-node=c1", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False) as client:
        with counting(server) as limits:
            refused = client.get("/v1/kv/large/?recurse", timeout=120)
        assert refused.status == 413 and "exceeds the RPC limit" in refused.text, refused.text[:200]
        assert limits == {"link_frame_bytes_max": 1}
        assert len(client.get("/v1/kv/large/?keys").json()) == 22


def test_every_series_starts_at_zero_and_is_in_the_manual():
    with observed_agent() as fresh:
        counts = reached(fresh)
    assert len(counts) > 50 and not any(counts.values())
    page = PAGE.read_text()
    assert [name for name in counts if f"`{name}`" not in page] == []
