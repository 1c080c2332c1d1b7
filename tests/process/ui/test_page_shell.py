"""The web UI's session and URLs: logging in and out, Consul's URLs, and reverse proxies."""

import re

import pytest

from support.prefix_proxy import PrefixProxy
from support.ui import UI_FLAG

TOKEN = "5ec2e7"
AS_ROOT = {"X-Consul-Token": TOKEN}
CONSUL_URLS = {
    "dc1": "#/services?dc=dc1",
    "dc1/overview/server-status": "#/servers?dc=dc1",
    "dc1/services?status=critical&filter=we": "#/services?dc=dc1&q=we&health=critical",
    "dc1/services/web/instances/n1/web/health-checks": "#/service/web?dc=dc1&node=n1&instance=web",
    "dc1/services/a%2Fb/topology": "#/topology/a%2Fb?dc=dc1",
    "dc1/services/web/routing": "#/routing/web?dc=dc1",
    "_default/~default/:east/dc2/services/web": "#/service/web?dc=dc2&peer=east",
    "dc1/nodes/n1/health-checks": "#/node/n1?dc=dc1",
    "dc1/kv/a/": "#/keys/a%2F?dc=dc1",
    "dc1/kv/a/b/edit": "#/keys/a%2Fb?dc=dc1",
    "dc1/intentions/default:default:web:default:default:db": "#/intentions/web/db?dc=dc1",
    "dc1/acls/policies/p1": "#/acls/policies/p1?dc=dc1",
    "dc1/acls/policies/create": "#/acls/policies/create?dc=dc1",
    "dc1/peers": "#/datacenters?dc=dc1",
}


@pytest.mark.safety
def test_one_login_for_all_tabs_and_no_all_clear_from_hidden_checks(agents, open_tab):
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": TOKEN, "agent": TOKEN}}
    agent = agents(UI_FLAG, config={"acl": acl})
    first, second = open_tab(agent), open_tab(agent, "#/services")
    first.until(lambda: agent.get("/v1/acl/token/self", headers=AS_ROOT).status == 200, "the management token")
    for name, status in (("web", "passing"), ("vault", "critical")):
        agent.put("/v1/agent/service/register", {"Name": name, "Check": {"TTL": "1h", "Status": status}}, headers=AS_ROOT)
    rules = 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'
    agent.put("/v1/acl/policy", {"Name": "web-read", "Rules": rules}, headers=AS_ROOT)
    reader = agent.put("/v1/acl/token", {"Description": "web team", "Policies": [{"Name": "web-read"}]}, headers=AS_ROOT).json()
    first.shows("Health is unknown without a token", "You are not logged in")
    second.shows("No services are visible with your permissions.")
    first.check_appearance("logged-out")

    first.click("Log in")
    first.fill("Token", reader["AccessorID"])
    first.click("Log in")
    first.shows("This token is not valid.")
    first.check_appearance("log-in")
    first.fill("Token", TOKEN)
    first.press("Enter")
    first.row("vault", "0 of 1 healthy")
    second.row("vault")
    second.click("Log out")
    for tab in (first, second):
        tab.shows("You are not logged in")
        tab.lacks("vault")
    assert first.run("JSON.stringify([localStorage, sessionStorage])") == "[{},{}]"

    second.log_in(reader["SecretID"])
    first.shows("ACLs hide problems from your token", "web team")
    third = open_tab(agent, "#/service/web?node=n1&instance=web")
    assert third.why_disabled("Deregister") == 'Your token lacks service:write on "web".'
    assert agent.request("DELETE", f"/v1/acl/token/{reader['AccessorID']}", headers=AS_ROOT).status == 200
    first.shows("Your token has expired or has been deleted.", "Health is unknown")
    first.click("Log in again")
    first.fill("Token", TOKEN)
    first.click("Log in")
    third.click("Start maintenance")
    third.shows("Reason")
    first.lacks("Your token has expired")
    assert first.errors() + second.errors() + third.errors() == []


def test_consuls_urls_behind_a_prefix_proxy_with_a_content_path(agents, open_tab):
    agent = agents(config={"ui_config": {"enabled": True, "content_path": "/admin/troupe/"}})
    agent.put("/v1/agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    agent.put("/v1/kv/app/limit", "1")
    page = agent.get("/admin/troupe/")
    script = agent.get("/admin/troupe/" + re.search(r'src="([^"]*app.js)"', page.text)[1], headers={"Accept-Encoding": "gzip"})
    assert page.headers["cache-control"] == "no-cache" and "default-src 'none'" in page.headers["content-security-policy"]
    assert "immutable" in script.headers["cache-control"] and script.headers["content-encoding"] == "gzip"

    proxy = PrefixProxy(agent, "/tools")
    root = f"{proxy.url}/admin/troupe/"
    try:
        for entrance in ("/", "/admin/troupe"):
            open_tab(agent, entrance, root=proxy.url).row("web", "0 of 1 healthy")
        tab = open_tab(agent, "dc1/services/web/instances", root=root)
        tab.shows("web: 0 of 1 healthy", f"{proxy.url}/v1/health/service/web")
        tab.click("Key/Value")
        tab.click("Delete all keys")
        tab.click("Delete 1 key")
        tab.shows("Deleted app/limit.")
        assert agent.get("/v1/kv/app/limit").status == 404
        for path, route in CONSUL_URLS.items():
            tab.ask("Page.navigate", url=root + path)
            tab.wait(f"location.href === '{root}{route}'")
        for section, title in (("intentions", "Create an intention"), ("kv/app", "Create a key")):
            tab.ask("Page.navigate", url=f"{root}dc1/{section}/create")
            tab.wait(f"document.querySelector('dialog[open]')?.ariaLabel === '{title}'")

        agent.put("/v1/agent/check/pass/service:web")
        tab.go("#/now")
        tab.shows("Nothing is wrong")
        proxy.unrouted = ("/v1/status/problems",)
        agent.put("/v1/agent/service/register", {"Name": "db", "Check": {"TTL": "1h", "Status": "passing"}})
        tab.shows("The agent's API is not available at /tools/v1/status/problems", "Health is unknown")
        assert "has no leader" not in tab.text()
    finally:
        proxy.close()
