"""Single sign-on in a real browser, behind a reverse proxy with a path prefix."""

import contextlib

from support.access import ROOT, ask, made
from support.oidc import method_for
from support.prefix_proxy import PrefixProxy
from support.teams import bind_groups, server_with_template
from support.ui import HOSTILE, UI_FLAG, Tab


def sign_in(tab, name):
    tab.click("Log in")
    tab.click("Log in with Example ID")
    tab.fill("Username", name)
    tab.click("Sign in")


def logins(server):
    return ask(server, "GET", "/v1/acl/tokens?authmethod=sso", ROOT).json()


def test_a_person_returns_to_their_view_and_a_logout_destroys_the_token(agents, providers):
    server = server_with_template(agents, UI_FLAG)
    for key in ("teams/pay/limit", "teams/payroll/salaries"):
        assert ask(server, "PUT", f"/v1/kv/{key}", ROOT, "1").status == 200
    with contextlib.ExitStack() as stack:
        root = stack.enter_context(contextlib.closing(PrefixProxy(server, "/tools/troupe"))).url + "/ui/"
        provider = providers(f"{root}oidc/callback")
        made(server, "auth-method", **method_for(provider))
        made(server, "auth-method", **method_for(provider, AllowedRedirectURIs=["http://other/"]) | {"Name": "odd", "DisplayName": HOSTILE})
        assert bind_groups(server, "sso").status == 200
        tab = stack.enter_context(contextlib.closing(Tab(server, "#/keys/teams/pay/", root=root)))
        tab.click("Log in")
        tab.click(f"Log in with {HOSTILE}")
        tab.shows("is not among the AllowedRedirectURIs")
        tab.check_appearance("log-in-with-sso")
        tab.click("Cancel")
        sign_in(tab, "nobody")
        tab.shows("No such person")
        sign_in(tab, "alice")
        tab.shows("alice@example.com via sso", "limit")
        assert tab.run("location.href") == f"{root}#/keys/teams/pay/" and len(logins(server)) == 1 and tab.errors() == []
        tab.log_out()
        tab.until(lambda: not logins(server), "the token's end")
        tab.ask("Page.navigate", url=f"{root}oidc/callback?state=a&code=b")
        tab.shows("This tab has not begun that login")
