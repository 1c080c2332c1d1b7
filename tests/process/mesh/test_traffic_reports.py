"""The traffic that built-in proxies report, and the warnings before a change cuts it."""

import contextlib
import json

import pytest

from support import peering
from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.mesh_traffic import Mesh, caller_of, opened, wait_for_ca
from support.topology import intentions, observe, ok, report, traffic, write

L7 = {"Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}


@pytest.fixture
def server(agents):
    return wait_for_ca(agents(config=DENY))


def test_hosted_and_stand_alone_proxies_report_without_setup(agents, tmp_path):
    server = wait_for_ca(agents(config={**DENY, "connect": {"hosted_sidecars_from_api": True}}))
    silent = {"Config": {"disable_traffic_reports": True}}
    intentions(server, "db", web="allow")
    write(server, "service-resolver", "store", Redirect={"Service": "db"})
    with contextlib.closing(Mesh(tmp_path)) as mesh:
        mesh.service(server, "db", hosted=True)
        batch = mesh.service(server, "batch", ["db", "gone"], hosted=True, proxy=silent)
        web = mesh.service(server, "web", ["store", "gone"])

        def reported():
            for port in (*batch.to.values(), web.to["gone"]):
                assert caller_of(port) is None
            return len(found := traffic(server)) >= 3 and found

        with opened(web.to["store"]):
            found = wait_for(reported, seconds=60, what="the reports")
    assert set(found) == {("web", "db"), ("web", "gone"), ("batch", "db")}
    assert found["web", "db"]["Open"] > 0 and found["web", "db"]["Bytes"] > 0
    assert found["web", "gone"]["Failed"] == found["web", "gone"]["Connections"] and "Denied" not in found["web", "gone"]
    assert found["batch", "db"]["Denied"] == found["batch", "db"]["Connections"]


def test_every_server_leads_to_the_leaders_figures(agents):
    cluster = peering.servers(agents, "dc1")
    leader = peering.leader_of(cluster)
    for i, each in enumerate(cluster):
        assert report(each, f"web{i}", "db") == 200
    assert [len(traffic(each)) for each in cluster] == [3, 3, 3]
    ok(leader, "POST", "operator/raft/transfer-leader")
    wait_for(lambda: traffic(leader) == {}, what="the new leader's figures")


def test_reports_are_validated_and_subject_to_acls(server):
    web = token_for(server, 'service "web" { policy = "write" }')["SecretID"]
    assert report(server, "db", "web", web, Inbound=True) == 403
    assert report(server, "web", "db", None) == 403
    for service, other in (("", "db"), ("web", ""), ("web", "*"), ("web", "a\nb"), ("web", "x" * 257)):
        assert report(server, service, other) == 400
    assert report(server, "web", "db", Failed=-1) == 400
    assert (
        ask(server, "PUT", "/v1/internal/ui/traffic", ROOT, {"Service": "web", "Counts": [{"Other": {"Name": "a"}}] * 1001}).status == 400
    )
    assert report(server, "web", "edge", web, Inbound=True) == report(server, "web", {"Name": "rates", "Peer": "bank"}, web) == 200
    assert report(server, "api", "db") == report(server, "api", {"Name": "web", "Peer": "bank"}) == 200
    assert set(traffic(server, web)) == {("edge", "web"), ("web", "rates")}
    assert len(traffic(server)) == 4 and traffic(server, None) == {}

    intentions(server, "*", any="allow")
    for i in range(21):
        report(server, f"job{i}", "db")
    for token, counts in ((ROOT, (20, 3)), (web, (1, 0)), (None, (0, 0))):
        impact = ok(server, "POST", "internal/ui/intention-impact", {"Kind": "service-intentions", "Name": "*"}, token)
        assert (len(impact["Cut"]), impact["More"]) == counts
    assert ask(server, "POST", "/v1/internal/ui/intention-impact", ROOT, {"Kind": "service-defaults", "Name": "db"}).status == 400


def test_commands_warn_of_the_traffic_that_they_cut(server):
    def warnings(*arguments, sources=None):
        done = run(server, *arguments, input=json.dumps({"Kind": "service-intentions", "Name": "db", "Sources": sources}))
        assert done.returncode == 0 and "Warning" not in done.stdout, done.stderr
        return [line.removeprefix("Warning: this change cuts observed traffic from ") for line in done.stderr.splitlines()]

    by_default = "{} to db: no intention allows it, and the default policy is deny.".format
    write(server, "service-defaults", "db", Protocol="http")
    report(server, "db", "web", Inbound=True)
    report(server, "db", "refused", Inbound=True, Failed=10, Denied=10)
    report(server, "api", "db")  # only the source reports, as if the destination had Envoy
    observe(server, "nightly", "db", True)
    assert warnings("intention create", "web", "db") == []
    assert warnings("intention delete", ok(server, "GET", "connect/intentions")[0]["ID"]) == [by_default("web")]
    assert warnings("intention create", "-deny", "web", "db") == []  # it is denied already
    intentions(server, "db", web="allow", any="allow")
    assert warnings("intention delete", "web", "db") == []  # the wildcard allows it
    assert warnings("intention create", "-deny", "web", "db") == ["web to db: the intention web => db denies it."]
    assert warnings("intention delete", "*", "db") == [by_default("api"), by_default("nightly")]
    intentions(server, "db", web="allow", api="allow")
    assert warnings("config write", "-", sources=[{"Name": "web", **L7}, {"Name": "api", **L7}]) == [
        "web to db: the intention web => db has L7 rules, so the destination's built-in proxy denies every connection."
    ]
    assert warnings("config delete", "-kind=service-intentions", "-name=db") == [by_default("api")]


def test_a_rate_limit_spares_reports_and_a_refused_check_is_not_silent(agents):
    server = agents(config={"limits": {"request_limits": {"mode": "enforcing", "read_rate": 0.001}}})
    wait_for(lambda: server.get("/v1/kv/a").status == 429, what="the limit")
    assert report(server, "web", "db") == 200
    done = run(server, "intention create", "-deny", "web", "db")
    assert done.returncode == 0 and "could not check" in done.stderr
