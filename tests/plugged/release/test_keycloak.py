"""Keycloak as the OIDC provider, with a real browser."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import types

from support import oidc
from support.access import made
from support.agent import wait_for
from support.ports import free_port
from support.teams import bind_groups, link, server_with_template
from support.ui import UI_FLAG, Tab


def realm(redirect_uris):
    claim = {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}
    mapper = {"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper", "config": claim}
    client = {"clientId": "troupe", "secret": oidc.CLIENT_SECRET, "redirectUris": redirect_uris, "protocolMappers": [mapper]}
    client["attributes"] = {"pkce.code.challenge.method": "S256"}
    alice = {"username": "alice", "email": "alice@example.com", "emailVerified": True, "firstName": "A", "lastName": "B", "enabled": True}
    alice |= {"groups": ["/pay"], "credentials": [{"type": "password", "value": "alice"}]}
    return {"realm": "company", "enabled": True, "clients": [client], "groups": [{"name": "pay"}], "users": [alice]}


def test_a_group_of_keycloak_becomes_a_team(agents, tmp_path):
    server, port = server_with_template(agents, UI_FLAG), free_port()
    uris = [oidc.CLI_CALLBACK, f"http://127.0.0.1:{server.port}/ui/oidc/callback"]
    provider = types.SimpleNamespace(url=f"http://127.0.0.1:{port}/realms/company", redirect_uris=uris)
    home = shutil.copytree(oidc.BUILD / "keycloak", tmp_path / "keycloak")
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/company-realm.json").write_text(json.dumps(realm(uris)))
    command = [home / "bin/kc.sh", "start-dev", "--import-realm", "--http-host=127.0.0.1", f"--http-port={port}"]
    # kc.sh selects a garbage collector, and Java refuses a second one from the runner's options.
    environment = os.environ | {"JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}
    with contextlib.ExitStack() as stack:
        keycloak = stack.enter_context(subprocess.Popen(command, start_new_session=True, env=environment))
        stack.callback(os.killpg, keycloak.pid, signal.SIGKILL)
        wait_for(lambda: keycloak.poll() is not None or oidc.is_up(provider.url), 600, 1, "Keycloak")
        assert keycloak.poll() is None, "Keycloak exited; see its output"
        made(server, "auth-method", **oidc.method_for(provider, OIDCScopes=["email"]))
        assert bind_groups(server, "sso").status == 200
        assert oidc.log_in(server, "alice")["TemplatedPolicies"] == [link("pay")]
        tab = stack.enter_context(contextlib.closing(Tab(server)))
        tab.click("Log in")
        tab.click("Log in with Example ID")
        tab.fill("Username or email", "alice")
        tab.fill("Password", "alice")
        tab.click("Sign In")
        tab.shows("alice@example.com via sso")
