"""grpcio resolves xds:///SERVICE through the agent, without a proxy."""

import collections
import concurrent.futures
import contextlib
import json

import grpc
import pytest

from support.access import DENY, token_for
from support.agent import wait_for
from support.envoy_mesh import xds_agent
from support.mesh_traffic import HOST, api, entry
from support.xds_client import streams_of

BOOTSTRAP_ARGUMENT = "grpc.TEST_ONLY_DO_NOT_USE_IN_PROD.xds_bootstrap_config"  # the environment is read once a process


@pytest.fixture
def ends():
    with contextlib.ExitStack() as stack:
        yield stack


def serve(ends, agent, name, instance, **meta):
    """A gRPC server that responds to every method with its ID."""

    class Handler(grpc.GenericRpcHandler):
        def service(self, _):
            return grpc.unary_unary_rpc_method_handler(lambda *_: instance.encode())

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2), [Handler()])
    port = server.add_insecure_port(f"{HOST}:0")
    server.start()
    ends.callback(server.stop, 0)
    definition = {"Name": name, "ID": instance, "Address": HOST, "Port": port, "Meta": meta, "Check": {"TTL": "1h", "Status": "passing"}}
    api(agent, "PUT", "agent/service/register", {**definition, "Connect": {"SidecarService": {}}})


def channel_to(ends, agent, name, token):
    bootstrap = {
        "xds_servers": [{"server_uri": f"{HOST}:{agent.ports['grpc']}", "channel_creds": [{"type": "insecure"}]}],
        "node": {"id": f"caller-of-{name}", "metadata": {"x-consul-token": token}},
    }
    return ends.enter_context(grpc.insecure_channel(f"xds:///{name}", [(BOOTSTRAP_ARGUMENT, json.dumps(bootstrap))]))


def respondent(channel, method="/test.Echo/Who", metadata=()):
    try:
        return channel.unary_unary(method)(b"", timeout=20, metadata=metadata).decode()
    except grpc.RpcError as error:
        return f"{error.code().name}: {error.details()}"


def reaches(channel, *instances, **more):
    seen = collections.Counter()

    def attempt():
        seen.clear()
        seen.update(respondent(channel, **more) for _ in range(30))
        return set(seen) == set(instances)

    try:
        wait_for(attempt, seconds=30, what=f"calls reaching exactly {instances}")
    finally:
        print(seen)


@pytest.mark.safety
def test_a_client_follows_health_and_the_discovery_chain(agents, ends):
    agent = xds_agent(agents, config=DENY)
    serve(ends, agent, "api", "one", version="1")
    serve(ends, agent, "api", "two", version="2")
    serve(ends, agent, "spare", "three")
    serve(ends, agent, "hidden", "four")
    rules = 'service "api" { policy = "read" } service "spare" { policy = "read" } node_prefix "" { policy = "read" }'
    token = token_for(agent, rules)
    channel = channel_to(ends, agent, "api", token["SecretID"])
    reaches(channel, "one", "two")
    assert "lacks permission 'service:read' on \"hidden\"" in respondent(channel_to(ends, agent, "hidden", token["SecretID"]))
    api(agent, "PUT", "agent/check/fail/service:one")
    reaches(channel, "two")
    api(agent, "PUT", "agent/check/fail/service:two")
    wait_for(lambda: respondent(channel).startswith("UNAVAILABLE"))

    entry(agent, "proxy-defaults", "global", Config={"protocol": "grpc"})
    subsets = {f"v{number}": {"Filter": f"Service.Meta.version == {number}"} for number in (1, 2)}
    entry(agent, "service-resolver", "api", DefaultSubset="v1", Subsets=subsets, Failover={"*": {"Service": "spare"}})
    reaches(channel, "three")
    for instance in ("one", "two"):
        api(agent, "PUT", f"agent/check/pass/service:{instance}")
    reaches(channel, "one")
    entry(agent, "service-splitter", "api", Splits=[{"Weight": 50, "ServiceSubset": "v2"}, {"Weight": 50, "Service": "spare"}])
    reaches(channel, "two", "three")

    retried = {"ServiceSubset": "v1", "NumRetries": 2, "RetryOn": ["unavailable"], "RequestTimeout": "30s"}
    routes = [
        {"Match": {"HTTP": {"PathExact": "/test.Echo/Old"}}, "Destination": retried},
        {"Match": {"HTTP": {"Header": [{"Name": "x-spare", "Exact": "yes"}]}}, "Destination": {"Service": "spare"}},
        {"Match": {"HTTP": {"Header": [{"Name": "X-Old", "Exact": "yes"}]}}, "Destination": retried},
        {"Match": {"HTTP": {"Methods": ["GET", "PUT"]}}, "Destination": {"Service": "spare"}},
        {"Match": {"HTTP": {"PathExact": "/test.Echo/Post", "Methods": ["POST"]}}, "Destination": retried},
        {"Match": {"HTTP": {"PathExact": "/test.Echo/Any", "Methods": ["GET", "post"]}}, "Destination": retried},
        {"Match": {"HTTP": {"PathPrefix": "/test.Hidden/"}}, "Destination": {"Service": "hidden", "PrefixRewrite": "/"}},
    ]
    entry(agent, "service-router", "api", Routes=routes)
    for method in ("Old", "Post", "Any"):
        reaches(channel, "one", method=f"/test.Echo/{method}")
    reaches(channel, "one", metadata=[("x-old", "yes")])
    reaches(channel, "three", metadata=[("x-spare", "yes")])
    assert respondent(channel, "/test.Hidden/Who").startswith("UNAVAILABLE")
    [status] = wait_for(lambda: [each for each in streams_of(agent, "caller-of-api") if each["InSync"]])
    assert status["Client"].startswith("gRPC") and any("PrefixRewrite" in each for each in status["Warnings"])

    hashed = {"Policy": "ring_hash", "HashPolicies": [{"Field": "header", "FieldValue": "X-Spare"}]}
    entry(agent, "service-resolver", "spare", LoadBalancer=hashed)
    serve(ends, agent, "spare", "five")
    spare = channel_to(ends, agent, "spare", token["SecretID"])
    reaches(spare, "three", "five")
    assert len({respondent(spare, metadata=[("x-spare", "a")]) for _ in range(30)}) == 1
    assert "rejected" not in agent.log_text()
    api(agent, "DELETE", f"acl/token/{token['AccessorID']}")
    wait_for(lambda: not streams_of(agent), what="the end of the streams")
