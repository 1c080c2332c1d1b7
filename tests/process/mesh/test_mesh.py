"""What an agent says of the service mesh: who may connect to whom, and at which addresses."""

import pytest

from support.agent import wait_for

WEB = "spiffe://{}/ns/default/dc/dc1/svc/web"
ROOT = "11111111-2222-3333-4444-555555555555"


def authorize(agent, target="db", uri=WEB, **more):
    uri = uri.format(wait_for(lambda: agent.get("/v1/agent/connect/ca/roots").json()["TrustDomain"], what="the CA"))
    return agent.request("POST", "/v1/agent/connect/authorize", {"Target": target, "ClientCertURI": uri, "ClientCertSerial": "a"}, **more)


@pytest.mark.safety
def test_who_may_connect_is_as_configured_for_all(agents):
    assert authorize(agents()).json() == {"Authorized": True, "Reason": "Default behavior configured by ACLs"}
    closed = agents(config={"default_intention_policy": "deny"})
    assert authorize(closed).json()["Authorized"] is False
    config = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}}
    strict = agents(config=config)
    assert authorize(strict).status == 403
    allowed = wait_for(lambda: (found := authorize(strict, headers={"X-Consul-Token": ROOT})).status == 200 and found, what="the token")
    assert allowed.json()["Authorized"] is False


@pytest.mark.parametrize(
    "target, uri, why",
    [
        ("", WEB, "Target service must be specified"),
        ("db", "zz", "ClientCertURI not a valid Connect identifier"),
        ("db", "spiffe://a.consul/ns/default/dc/dc1/svc/", "ClientCertURI not a valid Connect identifier"),
        ("db", "spiffe://a.consul/agent/client/dc/dc1/id/n1", "ClientCertURI not a valid Service identifier"),
    ],
)
def test_a_question_that_names_nobody_is_refused(agents, target, uri, why):
    refused = authorize(agents(), target, uri)
    assert (refused.status, refused.text) == (400, why)


def test_an_address_is_moved_from_service_to_service(agents):
    agent = agents()

    def assign(service, *addresses):
        return agent.put("/v1/internal/service-virtual-ip", {"Service": service, "ManualVIPs": addresses})

    for name in ("one", "two"):
        agent.put("/v1/agent/service/register", {"Name": name, "Connect": {"Native": True}})
    wait_for(lambda: assign("one", "1.1.1.1").json()["Found"] and assign("two").json()["Found"], what="both services")
    moved = assign("two", "1.1.1.1").json()
    assert moved == {"Found": True, "UnassignedFrom": [{"ServiceName": {"Name": "one"}, "Peer": ""}]}
    assert assign("none", "1.1.1.1").json() == {"Found": False, "UnassignedFrom": None}
    refused = assign("one", "::1")
    assert (refused.status, refused.text) == (500, '"::1" is not a valid IPv4 address')
