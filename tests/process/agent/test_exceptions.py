"""An exception fails one request or connection, except on the write path."""

import concurrent.futures
import contextlib
import functools
import signal

import pytest

from support import dns, mesh_proxy, peering
from support import http2_client as h2
from support.agent import agent, has_logged, wait_for
from support.certificates import authority
from support.events import events
from support.faulty_calls import METRICS, FaultyCalls, agent_series, series
from support.mesh_traffic import wait_for_ca
from support.ports import free_port
from support.xds_client import DeltaStream

pytestmark = pytest.mark.no_sanitizer("uses LD_PRELOAD")
GZIP = {"accept-encoding": "gzip"}
PARAMS = "/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams"


@pytest.fixture(scope="module")
def faults(tmp_path_factory):
    return FaultyCalls(tmp_path_factory.mktemp("faults"))


@pytest.fixture(scope="module")
def ca(tmp_path_factory):
    return authority(tmp_path_factory.mktemp("pki"))


@pytest.fixture(scope="module")
def node(faults, ca):
    ports = peering.own_ports(dns=free_port(), https=free_port(), grpc=free_port())
    # A rule must match only the request under test: an exception in a background actor is fatal.
    pid_file = faults.file.with_name("only-in-agent-self")
    config = {"ports": ports, "tls": {"https": ca.sign()}, "pid_file": str(pid_file), **METRICS}
    with contextlib.closing(agent(config=config, port=ports["http"], environment=faults.environment)) as started:
        started.datacenter = "dc1"
        register(wait_for_ca(started), "web", Tags=["poison"])
        assert started.put("/v1/kv/small", "poison" * 500).status == 200
        yield started
        assert "the exception's text" not in started.log_text()
        assert started.process.poll() is None


@pytest.fixture
def throwing(node, faults):
    @contextlib.contextmanager
    def during(area, rule):
        before = agent_series(node, "runtime_exceptions")[area]
        with faults("throw " + rule):
            yield
        assert agent_series(node, "runtime_exceptions")[area] > before
        assert has_logged(node, f"{area}: unexpected exception std::out_of_range in ")

    return during


def register(node, name, **service):
    body = {"Node": "host", "Address": "192.0.2.1", "Service": {"Service": name, "Port": 80, **service}}
    assert node.put("/v1/catalog/register", body).status == 200


def is_internal_error(response):
    return response.status == 500 and "internal error" in response.text


@pytest.mark.parametrize(
    ("area", "rule", "path"),
    [
        ("http", "thread=io call=set poison", "/v1/catalog/service/web?tag=poison&near=poison"),
        ("read", "thread=io call=parse poison", "/v1/catalog/node/host"),
        ("read", "thread=io call=parse poison", "/v1/catalog/service/web?consistent"),
        ("read", "thread=caf call=set only-in-agent-self", "/v1/agent/self"),
    ],
)
def test_a_read_fails_alone(node, throwing, area, rule, path):
    with throwing(area, rule):
        assert is_internal_error(node.get(path))
        assert node.get("/v1/kv/small").status == 200
    assert node.get(path).status == 200
    assert " troupe::" in node.log_text().split(f"{area}: unexpected exception")[1], "the stack"


def test_a_woken_blocking_query_fails_alone(node, throwing):
    register(node, "watched")
    paths = ["/v1/catalog/service/watched", "/v1/catalog/service/web"]
    paths = [f"{path}?index={node.get(path).headers['x-consul-index']}" for path in paths]

    def blocked():
        return float(node.get("/v1/agent/metrics?format=prometheus").text.split("\nconsul_rpc_queries_blocking ")[1].split()[0])

    with concurrent.futures.ThreadPoolExecutor() as pool:
        before = blocked()
        failing, other = (pool.submit(node.get, path) for path in paths)
        wait_for(lambda: blocked() >= before + 2)
        with throwing("read", "thread=io call=parse venom"):
            register(node, "watched", Tags=["venom"])
            assert is_internal_error(failing.result())
        register(node, "web", Tags=["poison"], Port=81)
        assert other.result().json()[0]["ServicePort"] == 81
    assert node.get(paths[0]).json()[0]["ServiceTags"] == ["venom"]


def test_workers_fail_their_request_and_cache_nothing_partial(node, throwing):
    for number in range(12):
        assert node.put(f"/v1/kv/large/{number}", "x" * 500_000).status == 200
    for area, call in (("http", "deflate"), ("read", "scan")):
        with throwing(area, f"thread=worker call={call}"):
            assert is_internal_error(node.get("/v1/kv/large/?recurse", headers=GZIP))
    assert node.get("/v1/kv/large/?recurse", headers=GZIP).status == 200
    assert len(node.get("/v1/kv/large/?recurse").json()) == 12


def test_a_stream_goes_on_after_a_failed_read(node, throwing):
    register(node, "streamed")
    with contextlib.closing(events(node, "/v1/catalog/service/streamed?stream")) as stream:
        stream.next()
        with throwing("read", "thread=io call=parse toxin"):
            register(node, "streamed", Tags=["toxin"])
            wait_for(lambda: "internal error" in stream.line())
        assert "toxin" in str(stream.next())


@pytest.mark.parametrize("rule", ["call=recv /v1/agent/self", "call=deflate Config"])
def test_an_http_1_connection_is_closed(node, throwing, rule):
    with throwing("http", rule), pytest.raises(ConnectionError):
        node.get("/v1/agent/self", headers=GZIP)


def test_an_http_2_connection_outlives_its_stream(node, ca, throwing):
    with h2.ApiClient(node.ports["https"], ca.file) as client:
        with throwing("http2", "call=deflate Config"):
            assert client.call("GET", "/v1/agent/self", headers=GZIP) == 2, "INTERNAL_ERROR"
        assert client.call("GET", "/v1/agent/self", headers=GZIP).status == 200


def test_grpc_fails_the_call_or_the_connection(node, throwing):
    with h2.Http2Client(node.ports["grpc"]) as client:

        def call(stream):
            client.send(h2.request(stream, PARAMS, data=h2.message(b"\x12\x06poison\x1a\x01x")))
            return client.trailers()["grpc-status"]

        with throwing("grpc", "call=set poison"):
            assert call(1) == "13"
        assert call(3) == "5"
        with throwing("http2", "call=header poison"):
            client.send(h2.request(5, PARAMS, {"x-note": "poison"}))
            assert not [each for each in client.frames() if each.stream == 5]


def test_an_xds_stream_ends_alone(node, throwing):
    for port, name in enumerate(["bad", "good"], 2001):
        proxy = {"Kind": "connect-proxy", "Name": name, "Port": port, "Proxy": {"DestinationServiceName": "app"}}
        assert node.put("/v1/agent/service/register", proxy).status == 200
    with contextlib.ExitStack() as streams:

        def stream(name):
            return streams.enter_context(contextlib.closing(DeltaStream(node, name)))

        with throwing("xds", "call=serialize public_listener :2001"):
            stream("bad").ends_with("INTERNAL", "internal error")
            wait_for(stream("good").listeners)
        wait_for(stream("bad").listeners)


@pytest.mark.parametrize("tcp", [False, True])
@pytest.mark.parametrize(("area", "call"), [("dns", "set"), ("read", "parse")])
def test_a_dns_query_gets_servfail(node, throwing, area, call, tcp):
    name = mesh_proxy.unique("named")
    register(node, name)
    resolve = functools.partial(dns.resolve, node.ports["dns"], tcp=tcp)
    with throwing(area, f"thread=io call={call} {name}"):
        assert resolve(f"{name}.service.consul").code == dns.SERVFAIL
        assert resolve("web.service.consul").answers
    assert resolve(f"{name}.service.consul").answers


def test_rpc_fails_the_request_or_the_connection(node, agents, throwing):
    client = agents("-node=c1", f"-retry-join=127.0.0.1:{node.ports['serf_lan']}", server=False)
    for rule in ("call=parse NodeServicesQuery host", "call=serialize poison"):
        with throwing("rpc", "thread=io " + rule):
            assert is_internal_error(client.get("/v1/catalog/node/host"))
            assert client.get("/v1/kv/absent").status == 404
    with throwing("rpc", "call=recv lost/key"):
        assert client.put("/v1/kv/lost/key").status >= 500
    wait_for(lambda: client.get("/v1/catalog/node/host").status == 200)


def test_a_peering_reconnects_and_catches_up(node, agents, throwing):
    other = peering.server(agents, "dc2")
    peering.peer(wait_for_ca(other), node)
    for exporter, importer in ((other, node), (node, other)):
        name = "from-" + exporter.datacenter
        register(exporter, name, Tags=[name + "-tag"])
        before = agent_series(node, "runtime_exceptions")["peering"]
        with throwing("peering", f"thread=io call=parse {name}-tag"):
            peering.export(exporter, importer.datacenter, name)
            wait_for(lambda before=before: agent_series(node, "runtime_exceptions")["peering"] > before, 30)
        path = f"/v1/health/service/{name}?peer={exporter.datacenter}"
        wait_for(lambda at=importer, path=path: at.get(path).json(), 60, what="the import")

    # The change ends the session, and the scan for the mesh index ends the next one.
    before = agent_series(node, "runtime_exceptions")["peering"]
    with throwing("peering", "thread=io call=parse changed-tag"):
        register(node, name, Tags=["changed-tag"])
        wait_for(lambda: agent_series(node, "runtime_exceptions")["peering"] >= before + 2, 60, what="the second failure")
    wait_for(lambda: "changed-tag" in other.get(path).text, 60, what="the change")


def test_a_proxy_connection_leaves_no_bytes_to_the_next(node, tmp_path):
    faults = FaultyCalls(tmp_path)
    with contextlib.closing(mesh_proxy.mesh(node, tmp_path)) as mesh:
        back = mesh.service().start(environment=faults.environment)
        front = mesh.caller(back)
        failing, other = mesh.connect(front, back), mesh.connect(front, back)
        with faults("throw call=encrypt poison"):
            failing[1].sendall(b"poison")
            with pytest.raises(ConnectionResetError):
                failing[0].recv(1)
        assert mesh_proxy.passes(*other) and mesh_proxy.passes(*reversed(other))
        assert series(back.proxy.get("/metrics")[1], "runtime_exceptions")["proxy"] == 1
        assert back.proxy.metric("inbound_active") == 1


@pytest.mark.crashes
@pytest.mark.parametrize("call", ["serialize", "store"])
def test_the_write_path_stays_fatal(agents, tmp_path, call):
    faults = FaultyCalls(tmp_path)
    server = agents(environment=faults.environment)
    with faults(f"throw thread=raft call={call} poison"), pytest.raises(ConnectionError):
        register(server, "poison")
    assert server.process.wait(60) == -signal.SIGABRT
    assert "std::out_of_range" in server.log_text()
