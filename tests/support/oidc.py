"""A real OIDC provider, and a person who logs in there without a browser.

oidc.py URL NAME    logs in at that authorization URL, and follows the redirect
"""

import html
import http.cookiejar
import json
import os
import pathlib
import re
import subprocess
import sys
import urllib.parse
import urllib.request

BUILD = pathlib.Path(os.environ.get("BUILD_DIR", pathlib.Path(__file__).resolve().parents[2] / "build"))
SCRIPT = pathlib.Path(__file__).resolve().with_name("oidc_provider") / "provider.mjs"
CLI_CALLBACK = "http://localhost:8550/oidc/callback"
CLIENT_SECRET = "hush: a+b/c%"
PEOPLE = {
    "alice": {"email": "alice@example.com", "groups": ["pay", "Domain Users"], "team": "pay"},
    "bob": {"email": "bob@example.com", "groups": ["payroll", "pay-eu"]},
    "carol": {"email": "carol@example.com"},
}


def provider_command(port, redirect_uris, secret=CLIENT_SECRET, people=None, skew_s=0):
    clients = [{"client_id": "troupe", "client_secret": secret, "redirect_uris": redirect_uris}]
    settings = {"issuer": f"http://127.0.0.1:{port}", "port": port, "clients": clients, "people": people or PEOPLE, "skew_s": skew_s}
    assert (BUILD / "oidc/done").exists(), "run: BUILD_DIR=$PWD/build tests/runner/prepare oidc"
    return ["env", f"--chdir={BUILD / 'oidc'}", "node", str(SCRIPT), json.dumps(settings)]


def is_up(issuer):
    with urllib.request.urlopen(f"{issuer}/.well-known/openid-configuration", timeout=30):
        return True


class Provider:
    def __init__(self, port, redirect_uris, **more):
        self.url, self.redirect_uris = f"http://127.0.0.1:{port}", redirect_uris
        self.process = subprocess.Popen(provider_command(port, redirect_uris, **more), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def close(self):
        self.process.kill()
        self.process.wait()


def method_for(provider, **config):
    """The auth method `sso`."""
    usual = {"OIDCDiscoveryURL": provider.url, "OIDCClientID": "troupe", "OIDCClientSecret": CLIENT_SECRET}
    usual |= {"OIDCScopes": ["email", "groups"], "AllowedRedirectURIs": provider.redirect_uris, "ListClaimMappings": {"groups": "groups"}}
    return {"Name": "sso", "DisplayName": "Example ID", "Type": "oidc", "MaxTokenTTL": "1h", "Config": usual | config}


class StopAtCallback(urllib.request.HTTPRedirectHandler):
    def http_error_302(self, request, response, code, message, headers):
        is_callback = urllib.parse.urlsplit(headers["Location"]).path.endswith("/oidc/callback")
        return response if is_callback else super().http_error_302(request, response, code, message, headers)

    http_error_303 = http_error_302


def sign_in(auth_url, name):
    """The URL to which the provider redirects."""
    # Browsers send secure cookies to loopback too.
    cookies = http.cookiejar.CookieJar(http.cookiejar.DefaultCookiePolicy(secure_protocols=("http", "https")))
    opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(cookies), StopAtCallback())
    with opener.open(auth_url, timeout=60) as page:
        action = re.search(r'<form[^>]* action="([^"]+)"', page.read().decode())
        target = html.unescape(action[1]) if action else page.url
    with opener.open(target, urllib.parse.urlencode({"username": name, "password": name}).encode(), timeout=60) as redirect:
        return redirect.headers["Location"]


def parameters_of(url):
    return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))


def begin(agent, redirect_uri=CLI_CALLBACK, **more):
    return agent.request("POST", "/v1/acl/oidc/auth-url", {"AuthMethod": "sso", "RedirectURI": redirect_uri, "ClientNonce": "mine"} | more)


def authorized(agent, name, **more):
    """The body of the callback."""
    begun = begin(agent, **more)
    assert begun.status == 200, begun.text
    found = parameters_of(sign_in(begun.json()["AuthURL"], name))
    return {"AuthMethod": "sso", "State": found["state"], "Code": found["code"], "ClientNonce": "mine"}


def finish(agent, body):
    return agent.request("POST", "/v1/acl/oidc/callback", body)


def log_in(agent, name, **more):
    response = finish(agent, authorized(agent, name, **more))
    assert response.status == 200, response.text
    return response.json()


if __name__ == "__main__":
    with urllib.request.urlopen(sign_in(*sys.argv[1:]), timeout=60) as result:
        print(result.read().decode())
