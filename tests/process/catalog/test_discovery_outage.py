"""Discovery while servers hang, die or are not known yet: old results are marked, and unknown is not absent."""

import contextlib
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.dns import AAAA, NOERROR, NS, NXDOMAIN, PTR, SERVFAIL, SRV, A, Recursor, resolve
from support.ports import ports_of_its_own
from support.sanitizers import TIMEOUT_FACTOR

READ_ALL = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
WEB = "web.service.consul"
KINDS = [
    (WEB, A),
    (WEB, SRV),
    ("v1.web.service.dc1.consul", A),
    ("web.connect.consul", A),
    ("web.virtual.consul", A),
    ("alias.service.consul", A),
    ("host.node.consul", A),
    ("q.query.consul", A),
    ("9.0.0.10.in-addr.arpa", PTR),
    ("consul", NS),
]


@pytest.fixture
def start(agents):
    def one(name, *flags, join=None, wait=True, **config):
        ports = ports_of_its_own()
        if join:
            config["retry_join"] = [f"127.0.0.1:{join.ports['serf_lan']}"]
        config |= {"ports": ports, "telemetry": {"prometheus_retention_time": "1h"}}
        return agents(f"-node={name}", *flags, server=not join, port=ports["http"], config=config, wait=wait)

    return one


def write(agent, path, body=None, method="PUT"):
    done = ask(agent, method, f"/v1/{path}", ROOT, body)
    assert done.status == 200, done.text


def register(server, name, address, status="passing", **more):
    service = {"ID": address, "Service": name, "Address": address, "Port": 80, "Tags": ["v1"], **more}
    check = {"Name": address, "ServiceID": address, "Status": status}
    write(server, "catalog/register", {"Node": "host", "Address": "10.0.0.9", "Service": service, "Check": check})


def deregister(server, address):
    write(server, "catalog/deregister", {"Node": "host", "ServiceID": address})


def dig(agent, name, kind=A, **how):
    return resolve(agent.ports["dns"], name, kind, udp_bytes=1232, **how)


def values(response):
    return {record.value for record in response.answers}


def dig_all(agent):
    with ThreadPoolExecutor(2 * len(KINDS)) as pool:
        return [each.result() for each in [pool.submit(dig, agent, *kind, tcp=tcp) for tcp in (False, True) for kind in KINDS]]


@contextlib.contextmanager
def within(seconds):
    began = time.monotonic()
    yield
    assert time.monotonic() - began < seconds * TIMEOUT_FACTOR


@pytest.mark.parametrize("use_cache", [False, True])
def test_every_kind_of_lookup_outlasts_servers_that_hang_and_then_die(start, request, use_cache):
    recursor = Recursor()
    request.addfinalizer(recursor.close)
    server = start("s1")
    client = start("c1", join=server, dns_config={"use_cache": use_cache}, recursors=[recursor.address])
    bounded = start("c2", join=server, dns_config={"use_cache": use_cache, "max_stale": "500ms"})
    register(server, "web", "10.0.0.1", Connect={"Native": True})
    register(server, "alias", "host.node.consul")
    write(server, "query", {"Name": "q", "Service": {"Service": "web"}}, "POST")
    wait_for(lambda: all(each.ttls == {0} for each in dig_all(server)))
    expected = [(values(each), {5}, True) for each in dig_all(server)]
    register(server, "web", "10.0.0.2")
    register(server, "gone", "10.0.0.3")
    for kind in [*KINDS, ("gone.service.consul", A)]:
        response = dig(client, *kind)
        assert (response.ttls, response.stale) == ({0}, False), kind
    assert dig(bounded, WEB).answers
    # Only one of web's names sees the removal.
    deregister(server, "10.0.0.2")
    deregister(server, "10.0.0.3")
    wait_for(lambda: values(dig(client, WEB)) == {"10.0.0.1"} and dig(client, "gone.service.consul").code == NXDOMAIN)

    server.pause()
    with within(2):
        wait_for(lambda: dig(client, "host.node.consul").stale)  # rows are reused for dns_rows_age_max
    for _ in ("hanging", "dead"):
        wait_for(lambda: dig(client, WEB).stale and dig(client, "never.service.consul").code == SERVFAIL)
        assert [(values(each), each.ttls, each.stale) for each in dig_all(client)] == expected
        with within(3):
            for name in ("gone.service", "v2.web.service", "n.node", "n.query", "web.service.dc2", "service.dc2"):
                assert dig(client, f"{name}.consul").code == SERVFAIL, name
            assert dig(client, "8.0.0.10.in-addr.arpa", PTR).code == SERVFAIL
        assert "8.0.0.10.in-addr.arpa" in recursor.asked
        assert dig(client, "service.dc1.consul").code == dig(client, WEB, AAAA).code == NOERROR
        wait_for(lambda: dig(bounded, WEB).code == SERVFAIL)
        server.kill()
    lines = client.get("/v1/agent/metrics?format=prometheus").text.splitlines()
    for metric in ("consul_dns_stale_responses", "consul_dns_stale_age_sum"):
        assert sum(float(line.split()[-1]) for line in lines if line.startswith(metric)) >= 40, metric

    server.start()
    write(client, f"agent/join/127.0.0.1:{server.ports['serf_lan']}")
    register(server, "web", "10.0.0.4")
    wait_for(lambda: (response := dig(client, WEB)).ttls == {0} and values(response) == {"10.0.0.1", "10.0.0.4"})


def test_a_token_that_lost_its_access_gets_nothing_old(start):
    server = start("s1", **DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
    register(server, "web", "10.0.0.1")
    tokens = {name: token_for(server, READ_ALL) for name in ("kept", "revoked", "narrowed", "denied")}
    clients = {}
    for name, token in tokens.items():
        down = {"down_policy": "deny", "token_ttl": "1s"} if name == "denied" else {}
        clients[name] = start(name, join=server, acl={"enabled": True, "tokens": {"agent": ROOT, "dns": token["SecretID"]}, **down})
        assert dig(clients[name], WEB).answers
    write(server, f"acl/token/{tokens['revoked']['AccessorID']}", method="DELETE")
    write(server, f"acl/token/{tokens['narrowed']['AccessorID']}", {"Policies": []})
    for name in ("revoked", "narrowed"):
        wait_for(lambda name=name: '"s1"' not in ask(clients[name], "GET", "/v1/agent/members", tokens[name]["SecretID"]).text)
    server.kill()
    assert dig(clients["kept"], WEB).stale
    assert dig(clients["revoked"], WEB).code == dig(clients["narrowed"], WEB).code == SERVFAIL
    wait_for(lambda: dig(clients["denied"], WEB).code == SERVFAIL)


def test_a_datacenter_that_is_unknown_or_unreachable_is_not_empty(start):
    there = start("s2", datacenter="dc2")
    here = start("s1", primary_datacenter="dc2")
    client = start("c1", join=here, primary_datacenter="dc2")
    register(there, "web", "10.2.0.1")
    register(here, "web", "10.1.0.1", "critical", Meta={"answered-elsewhere": "dc2"})
    write(here, "query", {"Name": "q", "Service": {"Service": "web", "Failover": {"Datacenters": ["dc2"]}}}, "POST")
    names = (WEB, "q.query.consul", "web.service.dc2.consul")

    def flags():
        return [
            client.get(path).headers.get("x-troupe-failover-failed") for path in ("/v1/query/q/execute", "/v1/health/service/web?passing")
        ]

    assert [dig(client, name).code for name in names] == [SERVFAIL] * 3
    assert dig(client, "web.service.typo.consul").code == NXDOMAIN
    write(here, f"agent/join/127.0.0.1:{there.ports['serf_wan']}?wan=1")
    wait_for(lambda: all(values(dig(client, name)) == {"10.2.0.1"} for name in names))
    assert flags() == [None, None]
    there.kill()
    assert flags() == ["true", "true"]
    wait_for(lambda: [dig(client, name).code for name in names] == [SERVFAIL, SERVFAIL, NOERROR])
    wait_for(lambda: dig(client, names[2]).stale)


def test_an_alias_never_passes_while_its_critical_target_comes_and_goes(start):
    server = start("s1")
    client = start("c1", join=server)
    write(client, "agent/check/register", {"Name": "alias", "AliasNode": "host", "AliasService": "10.0.0.1"})
    for _ in range(5):
        register(server, "web", "10.0.0.1", "critical")
        wait_for(lambda: "failing" in client.get("/v1/agent/checks").text)
        deregister(server, "10.0.0.1")
        wait_for(lambda: "could not be found" in client.get("/v1/agent/checks").text)
    assert "Check is now passing" not in client.log_text()


def test_a_new_client_does_not_guess_the_default_intention(start):
    server = start("s1", **DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200)
    server.pause()
    client = start("c1", join=server, wait=False)

    def check():
        return ask(client, "GET", "/v1/connect/intentions/check?source=a&destination=b", ROOT)

    assert "default ACL policy" in wait_for(check).text
    server.process.send_signal(signal.SIGCONT)
    assert wait_for(lambda: (response := check()).status == 200 and response, every=0).json()["Allowed"] is False
