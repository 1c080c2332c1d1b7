"""DNS for instances whose address is a host name, and for many queries at once: responses are complete, or fail visibly."""

import contextlib
import socket

import pytest

from support.dns import AAAA, CNAME, NOERROR, PTR, REFUSED, SERVFAIL, SRV, A, Recursor, framed, parse, query, resolve, udp_client
from support.limits import counting, observed_agent


@pytest.fixture(scope="module")
def recursor():
    with contextlib.closing(Recursor()) as made:
        yield made


@pytest.fixture(scope="module")
def server(recursor):
    with observed_agent("-alt-domain=alt.test", recursors=[recursor.address], dns_config={"recursor_timeout": "10m"}) as made:
        fill_catalog(made)
        yield made


@pytest.fixture(scope="module")
def client(server):
    """Has no recursor."""
    with observed_agent("-node=c1", "-alt-domain=alt.test", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False) as made:
        yield made


@pytest.fixture(params=["server", "client"])
def either(request):
    return request.getfixturevalue(request.param)


def transact(agent, operations):
    for start in range(0, len(operations), 64):
        done = agent.put("/v1/txn", operations[start : start + 64])
        assert done.status == 200, done.text


def add_nodes(agent, addresses):
    transact(agent, [{"Node": {"Verb": "set", "Node": {"Node": name, "Address": address}}} for name, address in addresses.items()])


def add_service(agent, name, *addresses):
    instances = [{"ID": f"{name}-{n}", "Service": name, "Address": address, "Port": 1000 + n} for n, address in enumerate(addresses)]
    transact(agent, [{"Service": {"Verb": "set", "Node": "db1", "Service": each}} for each in instances])


def fill_catalog(agent):
    add_nodes(agent, {"db1": "10.0.0.1", "named": "db.service.consul", **{f"p{n}": f"10.1.0.{n}" for n in range(100)}})
    add_service(agent, "db", "10.0.0.7", "2001:db8:1::7")
    add_service(agent, "hosts", *(f"h{n}.example.test" for n in range(1, 201)))
    assert agent.request("POST", "/v1/query", {"Name": "q", "Service": {"Service": "db"}}).status == 200


def ask(agent, name, kind=A, **how):
    return resolve(agent.ports["dns"], name, kind, **how)


def address_of(host):
    return "198.18.0." + host.split(".")[0][1:]


def test_every_host_name_is_resolved_and_only_the_drawn_one_is_looked_up(server, recursor):
    recursor.asked.clear()
    drawn = set()
    for _ in range(60):
        alias, address = ask(server, "hosts.service.consul").answers
        assert address == (alias.value, A, address_of(alias.value))
        drawn.add(alias.value)
    assert len(drawn) > 20 and set(recursor.asked) == drawn


@pytest.mark.parametrize("how, count", [({}, 3), ({"tcp": True}, 200)])
def test_every_srv_target_has_its_address(server, recursor, how, count):
    recursor.asked.clear()
    response = ask(server, "hosts.service.consul", SRV, **how)
    targets = {each.value for each in response.answers}
    assert len(targets) == count and set(recursor.asked) <= targets
    assert sorted(response.additionals) == sorted((host, A, address_of(host)) for host in targets)


def test_an_aaaa_query_gets_the_ipv6_address_of_the_host(server):
    add_service(server, "six", "h6.example.test")
    assert ask(server, "six.service.consul", AAAA).answers[1:] == [("h6.example.test", AAAA, "2001:db8::6")]
    assert ask(server, "six.service.consul", A).answers[1:] == [("h6.example.test", A, "198.18.0.6")]


def test_a_truncated_response_of_the_recursor_is_fetched_over_tcp(server):
    add_service(server, "big", "big.example.test")
    assert [each.value for each in ask(server, "big.service.consul", tcp=True).answers[1:]] == [f"198.18.1.{n}" for n in range(60)]


@pytest.mark.parametrize(
    "target, address",
    [
        ("db.service.consul", "10.0.0.7"),
        ("DB.Service.dc1.Consul", "10.0.0.7"),
        ("db.service.alt.test", "10.0.0.7"),
        ("db1.node.consul", "10.0.0.1"),
        ("q.query.consul", "10.0.0.7"),
        ("0a000009.addr.consul", "10.0.0.9"),
        ("none.service.consul", None),
        ("db.service.dc9.consul", None),
        ("nonsense.consul", None),
    ],
)
def test_a_target_in_the_own_domain_comes_from_the_catalog(server, either, recursor, target, address):
    name = target.encode().hex()
    add_service(server, name, target)
    recursor.asked.clear()
    expected = [(target, A, address)] if address else []
    response = ask(either, f"{name}.service.consul")
    assert (response.code, response.answers) == (NOERROR, [(f"{name}.service.consul", CNAME, target), *expected])
    assert [each for each in ask(either, f"{name}.service.consul", SRV).additionals if each.type == A] == expected
    assert recursor.asked == []


def test_a_node_may_be_an_alias_of_a_service(either):
    alias = ("named.node.consul", CNAME, "db.service.consul")
    assert ask(either, "named.node.consul").answers == [alias, ("db.service.consul", A, "10.0.0.7")]
    assert ask(either, "named.node.consul", AAAA).answers == [alias, ("db.service.consul", AAAA, "2001:db8:1::7")]


def test_an_alias_spreads_clients_over_the_instances_of_its_target(server):
    addresses = {f"10.2.0.{n}" for n in range(10)}
    add_service(server, "wide", *addresses)
    add_nodes(server, {"front": "wide.service.consul"})
    assert {each.value for each in ask(server, "front.node.consul", tcp=True).answers[1:]} == addresses
    assert {ask(server, "front.node.consul").answers[1].value for _ in range(300)} == addresses


def test_a_chain_is_followed_up_to_its_limit(server):
    add_service(server, "link1", "h9.example.test")
    for n in range(2, 10):
        add_service(server, f"link{n}", f"link{n - 1}.service.consul")
    names = [f"link{n}.service.consul" for n in range(8, 0, -1)] + ["h9.example.test"]
    chain = [(name, CNAME, target) for name, target in zip(names, names[1:], strict=False)]
    with counting(server) as limits:
        # udp_answer_limit is 3, and must not cut the address off.
        assert ask(server, "link8.service.consul").answers == [*chain, ("h9.example.test", A, "198.18.0.9")]
        too_long = ask(server, "link9.service.consul")
    assert (too_long.code, too_long.answers, limits) == (SERVFAIL, [], {"dns_cname_chain_max": 1})


def test_an_instance_with_its_services_name_as_address_is_found_at_its_node(server):
    add_service(server, "self", "SELF.service.consul")
    assert ask(server, "self.service.consul").answers == [("self.service.consul", A, "10.0.0.1")]
    assert ask(server, "self.service.consul", AAAA).answers == []
    assert ask(server, "self.service.consul", SRV).additionals == [("db1.node.dc1.consul", A, "10.0.0.1")]
    assert ask(server, "_self._tcp.service.consul", SRV).additionals == [("SELF.service.consul", A, "10.0.0.1")]


def test_a_loop_ends_with_each_cname_once(server, recursor):
    add_nodes(server, {"self": "SELF.node.consul"})
    add_service(server, "ping", "pong.service.consul")
    add_service(server, "pong", "ping.service.consul")
    recursor.asked.clear()
    with counting(server) as limits:
        assert ask(server, "self.node.consul").answers == [("self.node.consul", CNAME, "SELF.node.consul")]
        assert [each.value for each in ask(server, "ping.service.consul").answers] == ["pong.service.consul", "ping.service.consul"]
        assert ask(server, "ping.service.consul", SRV).answers == [("ping.service.consul", SRV, "pong.service.consul")]
    assert limits == {"dns_cname_chain_max": 3} and recursor.asked == []


def test_concurrent_ptr_queries_are_all_answered(either):
    with udp_client(either.ports["dns"]) as connection:
        for n in range(100):
            connection.send(query(f"{n}.0.1.10.in-addr.arpa", PTR, number=n))
        responses = [parse(connection.recv(512)) for _ in range(100)]
    names = {each.number: [record.value for record in each.answers] for each in responses}
    assert names == {n: [f"p{n}.node.dc1.consul"] for n in range(100)}


def test_the_last_of_many_recursors_is_tried(recursor, closed_port):
    with observed_agent(recursors=[f"127.0.1.{n}:{closed_port}" for n in range(1, 21)] + [recursor.address]) as agent:
        assert ask(agent, "h1.example.test").answers == [("h1.example.test", A, "198.18.0.1")]


def test_a_response_that_troupe_itself_cuts_is_counted(server):
    # Long targets, because SRV records do not compress them.
    add_service(server, "long", *(f"{'x' * 60}.{'y' * 60}.{'z' * 60}.n{n}.consul" for n in range(320)))
    with counting(server) as limits:
        assert not ask(server, "long.service.consul", SRV, udp_bytes=4096).truncated
        assert ask(server, "long.service.consul", SRV, udp_bytes=8192).truncated
        assert 300 < len(ask(server, "long.service.consul", SRV, tcp=True).answers) < 320
    assert limits == {"dns_udp_reply_bytes_max": 1, "dns_message_bytes_max": 1}


def test_an_oversize_query_closes_its_connection(server):
    with counting(server) as limits, socket.create_connection(("127.0.0.1", server.ports["dns"]), timeout=30) as stream:
        stream.sendall(framed(bytes(4097))[:2])
        assert stream.recv(1) == b""
    assert limits == {"dns_question_bytes_max": 1}


def test_a_target_that_gets_no_response_is_a_server_failure(server):
    add_service(server, "slow", "silent.example.test")
    with counting(server) as limits:
        assert ask(server, "slow.service.consul").code == SERVFAIL
    assert limits == {"dns_answer_timeout": 1}


def send_all(connection, name, count):
    """The codes of the responses that came at once. A query that needs no lookup shows that each batch has been read."""
    codes = []
    for _ in range(count // 50):
        for _ in range(50):
            connection.send(query(name))
        connection.send(query("0a000001.addr.consul", number=2))
        while (response := parse(connection.recv(512))).number != 2:
            codes.append(response.code)
    return codes


def test_too_many_recursions_are_refused_and_the_catalog_is_still_served(recursor):
    with observed_agent(recursors=[recursor.address], dns_config={"recursor_timeout": "10m"}) as agent:
        add_nodes(agent, {"db1": "10.0.0.1"})
        add_service(agent, "out", "h1.example.test")
        # One socket reaches one I/O thread.
        with counting(agent) as limits, udp_client(agent.ports["dns"]) as connection:
            assert send_all(connection, "silent.example.test", 1100) == [SERVFAIL] * 76
            for name, kind, code in (("out.service.consul", A, SERVFAIL), ("out.service.consul", SRV, SERVFAIL), ("db1.node.consul", A, 0)):
                connection.send(query(name, kind))
                assert parse(connection.recv(512)).code == code
        assert limits == {"dns_recursions_max": 78}


@pytest.mark.alone
def test_the_recursion_rate_is_limited_for_other_hosts_only(recursor):
    with observed_agent(recursors=[recursor.address], dns_config={"recursor_timeout": "10m"}) as agent:
        with udp_client(agent.ports["dns"]) as connection:
            assert REFUSED not in send_all(connection, "silent.example.test", 5000)
        with counting(agent) as limits, udp_client(agent.ports["dns"], source="127.0.0.2") as connection:
            refused = send_all(connection, "silent.example.test", 5000).count(REFUSED)
        assert limits["dns_recursions_per_client_s"] == refused > 0


def test_a_clients_one_thread_has_the_recursion_limit_of_two(server, recursor):
    join = f"-retry-join=127.0.0.1:{server.ports['serf_lan']}"
    with (
        observed_agent("-node=c2", join, server=False, recursors=[recursor.address], dns_config={"recursor_timeout": "10m"}) as agent,
        udp_client(agent.ports["dns"]) as connection,
    ):
        assert send_all(connection, "silent.example.test", 2100) == [SERVFAIL] * 52
