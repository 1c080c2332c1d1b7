"""Managing intentions and config entries in the web UI."""

import json
from urllib.parse import quote

import pytest

from support.sites import site, wan_address
from support.ui import HOSTILE, UI_FLAG
from support.ui_editing import ROOT, EditingTab, certificate, tab_with_acls


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def sources(tab, destination):
    entry = tab.api(f"config/service-intentions/{quote(destination)}")
    return entry and {(each["Name"], each.get("Peer")): each for each in entry["Sources"]}


def create_intention(tab, source, destination, peer=""):
    tab.open("#/intentions")
    tab.click("Create intention")
    for label, value in (("Source", source), ("Destination", destination), ("Source peer", peer)):
        tab.fill(label, value)
    tab.accept()
    tab.shows("This intention does not exist. Saving creates it.")


def test_an_intention_is_edited_without_touching_the_rest_of_its_entry(tab):
    jwt = {"Providers": [{"Name": "okta", "VerifyClaims": [{"Path": ["role"], "Value": "admin"}]}]}
    tab.api("config", {"Kind": "service-defaults", "Name": "shop", "Protocol": "http"})
    tab.api("config", {"Kind": "jwt-provider", "Name": "okta", "JSONWebKeySet": {"Local": {"Filename": "/keys"}}})
    admin = {
        "Action": "allow",
        "JWT": jwt,
        "HTTP": {"PathExact": "/admin", "Methods": ["POST", "GET"], "Header": [{"Name": "x-a", "Present": True, "Invert": True}]},
    }
    entry = {"Kind": "service-intentions", "Name": "shop", "JWT": jwt, "Meta": {"owner": "ops"}}
    stored = [{"Name": "web", "Permissions": [admin]}, {"Name": "*", "Action": "deny"}]
    tab.api("config", {**entry, "Sources": stored})

    tab.open("#/intentions/web/shop", 'okta (role = "admin")', "owner: ops")
    tab.click("Add permission")
    tab.click("Add header", within="Decision")  # of the first permission
    for label, value in (
        ("Header name", "x-env"),
        ("Header match", "contains"),
        ("Header value", "prod"),
        ("Decision", "Deny"),
        ("Path", "/internal"),
    ):
        tab.fill_last(label, value)
    tab.click("Move up")
    assert '+Permission: deny if path starts with "/internal"' in tab.review()
    tab.race("config", {**entry, "Sources": [*stored, {"Name": "batch", "Action": "allow"}]})  # no conflict
    tab.accept()
    tab.shows("Saved the intention")
    admin["HTTP"]["Header"].append({"Name": "x-env", "Contains": "prod"})
    assert sources(tab, "shop")["web", None]["Permissions"] == [{"Action": "deny", "HTTP": {"PathPrefix": "/internal"}}, admin]
    tab.check_appearance("intention")

    create_intention(tab, "web", "shop", peer="east")
    tab.fill("Action", "Deny")
    tab.fill("Description", HOSTILE)
    tab.save()
    assert {key: each.get("Action") for key, each in sources(tab, "shop").items()} == {
        ("web", None): None,
        ("web", "east"): "deny",
        ("batch", None): "allow",
        ("*", None): "deny",
    }
    create_intention(tab, "*", "*")
    tab.fill("Action", "Deny")
    tab.save()
    tab.open("#/intentions", "5 intentions", HOSTILE)
    assert [row.split("Precedence ")[1][0] for row in tab.rows()] == list("99985")
    tab.check_appearance("intentions")
    tab.fill("Show action", "Deny")
    tab.shows("3 of 5")
    tab.fill("Search", "east")
    tab.click("web of peer east → shop")
    tab.delete("lower precedence")
    assert set(sources(tab, "shop")) == {("web", None), ("batch", None), ("*", None)}
    assert entry.items() <= tab.api("config/service-intentions/shop").items()

    tab.open("#/intentions/*/*")
    tab.delete("lower precedence")
    assert sources(tab, "*") is None
    create_intention(tab, HOSTILE, "plain")
    tab.fill("Action", "l7")
    tab.click("Add permission")
    tab.review()
    tab.accept()
    tab.shows("Not saved", "incompatible with L7 intentions")
    tab.fill("Action", "Allow")
    tab.save()
    assert list(sources(tab, "plain")) == [(HOSTILE, None)]


def test_legacy_intentions_keep_their_ids_and_metadata(tab):
    body = {"SourceName": "web", "DestinationName": "old", "Action": "allow", "Meta": {"ticket": "7"}}
    path = "connect/intentions/" + tab.api("connect/intentions", body, "POST")["ID"]
    tab.open("#/intentions/web/old", "ticket: 7")
    tab.fill("Action", "Deny")
    tab.save()
    tab.open("#/intentions/api/old")
    tab.save()
    assert sources(tab, "old")["api", None]["LegacyID"]
    tab.delete("lower precedence")
    tab.open("#/intentions/api/old?peer=east")
    tab.click("Save")
    tab.shows("Not saved", "metadata of the legacy API")
    assert (tab.api(path)["Action"], tab.api(path)["Meta"], len(sources(tab, "old"))) == ("deny", {"ticket": "7"}, 1)


def test_the_template_of_every_kind_can_be_saved(tab):
    tab.open("#/config")
    kinds = tab.run("[...document.querySelector('main select').options].slice(1).map(option => option.value)")
    assert len(kinds) == 16
    single = {"proxy-defaults": "global", "mesh": "mesh", "exported-services": "default"}
    for kind in (each for each in kinds if each != "inline-certificate"):
        name = single.get(kind) or ("demo" if kind.startswith("service-") else f"my-{kind}")
        if kind in ("service-defaults", "mesh"):
            tab.open("#/config")
            tab.click("Create entry")
            tab.fill("Kind", kind)
            if kind not in single:
                tab.fill("Name", name)
            tab.accept()
            tab.shows("Saving creates it")
        else:
            tab.open(f"#/config/{kind}/{name}", "Saving creates it")
        tab.save()
        assert tab.api(f"config/{kind}/{name}")["Kind"] == kind
    tab.open("#/config/http-route/my-http-route", "Status", "Accepted")
    assert "Status" not in tab.editor_text()
    tab.check_appearance("config-entry")
    tab.open("#/config")
    tab.row("demo", "service-splitter", "2 splits")
    tab.check_appearance("config")
    tab.fill("Show kind", "service-resolver")
    tab.shows("1 config entry")
    tab.click("demo")
    tab.click("Delete")
    tab.shows("will be deleted in all datacenters")
    tab.click("Delete")
    tab.shows("does not have a subset named")
    tab.open("#/config/service-splitter/demo")
    tab.delete("will be deleted")
    assert tab.api("config/service-splitter/demo") is None


def test_a_config_entry_keeps_large_numbers_and_private_keys(tab, tmp_path):
    large = 2**62 + 1
    tab.api(
        "config",
        {
            "Kind": "service-resolver",
            "Name": "ring",
            "LoadBalancer": {"Policy": "ring_hash", "RingHashConfig": {"MaximumRingSize": str(large)}},
        },
    )
    tab.open("#/config/service-resolver/ring", str(large))
    text = tab.editor_text()
    tab.replace(text.replace('"ring"', '"other"'))
    tab.click("Save")
    tab.shows('Name must be "ring"')
    tab.replace(text.replace('"Kind"', '"ConnectTimeot": "3s",\n  "Kind"'))
    tab.review()
    tab.accept()
    tab.shows("Not saved", "invalid config key")
    tab.replace(tab.editor_text().replace("Timeot", "Timeout"))
    assert tab.save() == ['+  "ConnectTimeout": "3s",']
    assert tab.api("config/service-resolver/ring")["LoadBalancer"]["RingHashConfig"]["MaximumRingSize"] == large

    chain, key = certificate(tmp_path)
    entry = {"Kind": "inline-certificate", "Name": "shop", "Certificate": chain, "PrivateKey": "<hidden>"}
    tab.open("#/config/inline-certificate/shop")
    tab.replace(json.dumps(entry))
    tab.click("Save")
    tab.shows("replace <hidden> with the private key")
    tab.replace(json.dumps({**entry, "PrivateKey": key}))
    tab.save()
    assert json.loads(tab.editor_text()) == entry
    tab.replace(json.dumps({**entry, "Meta": {"a": "b"}}))
    tab.save()
    assert {**entry, "PrivateKey": key, "Meta": {"a": "b"}}.items() <= tab.api("config/inline-certificate/shop").items()


def test_read_only_and_logged_out(tab):
    tab.api("config", {"Kind": "service-intentions", "Name": "seen", "Sources": [{"Name": "web", "Action": "allow"}]})
    tab.log_in(tab.token("reader", 'service_prefix "" { policy = "read" }'))
    for route in ("#/intentions/web/seen", "#/config/service-intentions/seen"):
        tab.open(route, 'Read-only: your token lacks intention:write on "seen"')
        assert tab.why_disabled("Save") and tab.why_disabled("Delete")
    for route, button, fields, rule in (
        ("#/intentions", "Create intention", ("Source", "Destination"), "intention"),
        ("#/config", "Create entry", ("Name",), "service"),
        ("#/keys", "Create key", ("Path",), "key"),
    ):
        tab.go(route)
        tab.click(button)
        for label in fields:
            tab.fill(label, "new")
        tab.click("Continue")
        tab.shows(f'Your token lacks {rule}:write on "new".')
    tab.go("#/members")
    assert tab.why_disabled("Join") == "Your token lacks agent:write."
    tab.log_in(tab.token("agent-reader", 'agent_prefix "" { policy = "read" }'))
    assert tab.why_disabled("Join").startswith('Your token lacks agent:write on "')
    tab.log_out()
    tab.open("#/intentions", "Log in to see intentions.")
    tab.log_in(ROOT)


def test_a_secondary_datacenter_and_lost_quorum(tab, agents):
    config = {"primary_datacenter": "dc1", "connect": {"enabled": True}}
    dc1 = site(agents, "dc1").server(UI_FLAG, config=config)
    secondary = site(agents, "dc2")
    for _ in range(2):
        secondary.server(f"-retry-join-wan={wan_address(dc1)}", expect=2, wait=False, config=config)
    other = EditingTab(dc1, "#/acls", within=tab.browser)
    other.shows("ACLs are disabled")
    other.until(lambda: dc1.put("/v1/kv/far?dc=dc2", "one").status == 200, "dc2")
    for number in range(30):  # the datacenters' indexes differ
        other.api(f"kv/filler/{number}", "x")
    other.api("config", {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "allow"}]})
    other.open("#/intentions/web/db?dc=dc2", "edited in the primary datacenter, dc1, and replicated to dc2")
    other.fill("Action", "Deny")
    other.save()
    assert sources(other, "db")["web", None]["Action"] == "deny"
    other.open("#/config?dc=dc2", "primary datacenter, dc1", "1 source")

    other.open("#/keys/far?dc=dc2")
    other.append("!")
    other.fill("Datacenter", "dc1")
    other.click("Cancel")
    other.save()
    assert dc1.get("/v1/kv/far?raw&dc=dc2").text == "one!" and dc1.get("/v1/kv/far").status == 404
    other.append("?")
    secondary.servers[1].kill()
    assert other.why_disabled("Save") and other.editor_text() == "one!?"
    assert other.errors() == []


def test_a_replica_is_shown_while_the_primary_is_down(tab, agents):
    config = {"primary_datacenter": "dc1"}
    dc1 = site(agents, "dc1").server(config=config)
    dc2 = site(agents, "dc2").server(UI_FLAG, f"-retry-join-wan={wan_address(dc1)}", config=config)
    assert dc1.put("/v1/config", {"Kind": "service-defaults", "Name": "web", "Protocol": "grpc"}).status == 200
    other = EditingTab(dc2, "#/config", within=tab.browser)
    other.row("web", "protocol grpc")
    dc1.kill()
    other.open("#/config/service-defaults/web", '"grpc"')
    other.replace(other.editor_text().replace("grpc", "http"))
    other.review()
    other.accept()
    other.shows("Not saved", '"http"')


def test_a_change_of_extensions_warns_of_closed_sidecars(tab):
    script = {"Name": "builtin/lua", "Arguments": {"Listener": "inbound", "Script": "function envoy_on_request(r) end -- first"}}
    tab.api("config", {"Kind": "service-defaults", "Name": "guarded", "Meta": {"owner": "first-team"}, "EnvoyExtensions": [script]})
    tab.open("#/config/service-defaults/guarded", "first-team")
    for text, warns in (("first-team", False), ("-- first", True)):
        tab.replace(tab.editor_text().replace(text, "-- second"))
        tab.review()
        assert ("This change can close sidecars" in tab.run("document.querySelector('dialog[open]').textContent")) == warns
        tab.accept()
        tab.lacks("Unsaved changes")
