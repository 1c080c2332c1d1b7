"""The Datacenters view in a real browser."""

import pytest

from support import peering
from support.access import DENY, ROOT, ask, token_for
from support.agent import wait_for
from support.browser import browser
from support.certificates import CA, DAY, certificate
from support.sites import site, wan_address
from support.topology import intentions, make_shop, observe, register
from support.ui import HOSTILE, UI_FLAG, Tab


@pytest.fixture(scope="module")
def chromium():
    started = browser()
    yield started
    started.close()


def card(tab, name, *texts):
    """Waits until the card of a datacenter or peer says all this."""

    def text():
        cards = tab.run("[...document.querySelectorAll('.site')].map(e => e.innerText.replace(/\\s+/g, ' '))")
        return next((each for each in cards if each.startswith(f"{name} ") and all(word in each for word in texts)), None)

    return tab.until(text, f"{name} with {texts}", seconds=60)


def test_each_datacenter_is_judged_by_itself(agents, chromium, tmp_path):
    for folder in ("pki", "snapshots"):
        (tmp_path / folder).mkdir()
    ca = certificate(tmp_path / "pki", "ca", *CA)
    leaf = ca.issue("server", "subjectAltName=DNS:localhost", valid=(-60 * DAY, 5.5 * DAY))
    primary = {"primary_datacenter": "dc1"}
    here = site(agents, "dc1").server(UI_FLAG, config={**primary, "snapshots": {"path": str(tmp_path / "snapshots"), "interval": "1h"}})
    join = f"-retry-join-wan={wan_address(here)}"
    second = site(agents, "dc2")
    second.server(join, UI_FLAG, expect=2, wait=False, config={**primary, "tls": {"defaults": leaf.settings(ca)}})
    second.server(expect=2, config=primary)
    third = site(agents, "dc3").server(join, config=primary)

    tab = Tab(here, "#/datacenters", within=chromium)
    card(tab, "dc1", "primary", "Healthy", "Leader dc1-s1", "1 of 1 respond", "Mesh CA expires in", "Scheduled every 1 h")
    card(tab, "dc2", "Warning", "2 of 2 respond", "Server TLS expires in 5 d", "First on dc2-s1", "config-entries from dc1", "ms from dc1")
    card(tab, "dc3", "Healthy, no scheduled backup", "Last backup not scheduled", "Replication up to date")
    assert tab.run("document.querySelector('.site h3').innerText").strip() == "dc2"  # worst first
    tab.check_appearance("datacenters")
    make_shop(here)
    wait_for(lambda: '"api"' in second.servers[0].get("/v1/config/service-intentions").text, what="the replicated intentions")

    third.pause()
    second.servers[1].kill()
    assert "Leader" not in card(tab, "dc3", "Unreachable")
    card(tab, "dc2", "No leader", "1 of 2 respond", "dc2-s2 does not respond", "Replication unknown")
    card(tab, "dc1", "Critical", "Leader dc1-s1", "1 of 1 respond")
    tab.check_appearance("datacenters-outage")

    without_quorum = Tab(second.servers[0], "#/datacenters", within=chromium)
    card(without_quorum, "dc2", "this agent", "No leader")
    assert without_quorum.why_disabled("Generate token") == "The datacenter has no leader."
    without_quorum.go("#/topology/web")
    without_quorum.row("web", "api", "By request (L7)")
    without_quorum.shows("no leader")


def test_what_a_token_may_not_read_is_unknown(agents, chromium):
    server = agents(UI_FLAG, config=DENY)
    wait_for(lambda: ask(server, "GET", "/v1/acl/token/self", ROOT).status == 200, seconds=30, what="the first token")
    tab = Tab(server, "#/datacenters", within=chromium)
    card(tab, "dc1", "Partly unknown", "They need operator:read")
    tab.shows("The peers are unknown")
    tab.log_in(token_for(server, 'operator = "read"\npeering = "read"')["SecretID"])
    card(tab, "dc1", "1 of 1 respond")
    tab.shows("No peers.")
    assert tab.why_disabled("Establish peering") == "Your token lacks peering:write."


def test_a_peering_is_made_shown_and_deleted(agents, chromium):
    east, west = (peering.server(agents, name, UI_FLAG) for name in ("east", "west"))
    wait_for(lambda: all(each.get("/v1/connect/ca/roots").json()["TrustDomain"] for each in (east, west)), what="the CAs")
    tab = Tab(east, "#/datacenters", within=chromium)
    tab.click("Generate token")
    tab.fill("Peer name", HOSTILE)
    tab.click("Generate")
    tab.shows("is not a valid peer name")
    tab.fill("Peer name", "west")
    tab.click("Generate")
    token = tab.until(lambda: tab.value("Token"), "the token")
    tab.check_appearance("peering-token")
    tab.click("Close")
    card(tab, "west", "Pending", "not yet used")

    other = Tab(west, "#/datacenters", within=chromium)
    other.click("Establish peering")
    other.fill("Peer name", "east")
    other.fill("Token", token)
    other.click("Establish")
    peering.wait_for_state(east, "west", "ACTIVE")
    register(west, "rates", status="warning")
    peering.export(west, "east", "rates")
    register(east, "api", {"DestinationName": "rates", "DestinationPeer": "west"})
    peering.export(east, "west", "api")
    card(other, "east", "Active", "up to date", "Round trip", "Peer's CA expires in", "1 imported service", "1 exported service")
    other.click("1 imported service")
    other.wait("document.querySelector('details[open] a').hash === '#/service/api?peer=east'")
    other.check_appearance("peers")

    for destination in ("api", "private"):
        intentions(east, destination, {"Name": "shop", "Peer": "west", "Action": "allow"})
    observe(east, "peer:west/shop", "api", True, "west")
    tab = Tab(east, "#/topology", within=chromium)
    tab.row("api", "rates peer west warning", "Unknown peer west decides")
    tab.row("shop peer west", "Allowed intention shop → api", "last observed: allowed")
    tab.row("shop peer west", "private", "Denied not exported to west")
    tab.click("Open intention", within="shop → api")
    tab.wait("location.hash === '#/intentions/shop/api?peer=west'")

    tab.go("#/datacenters")
    west.kill()
    card(tab, "west", "Failing", "Imports", "old")
    tab.click("Delete", within="west")
    tab.shows("both sides lose the services that they import")
    tab.click("Delete")
    tab.shows("No peers.")
    assert east.get("/v1/peerings").json() == []
