"""A restore brings the token of acl.tokens.initial_management back. An election does not."""

import subprocess

import pytest

from process.migration.test_consul_snapshots import MANAGEMENT, SAMPLE
from support.access import ask, run
from support.agent import BINARY, wait_for
from support.mesh_traffic import api

pytestmark = pytest.mark.safety

SECRET = "not a UUID"
CONFIG = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": SECRET}}}


def wait_for_token(server):
    wait_for(lambda: ask(server, "GET", "/v1/acl/tokens", SECRET).status == 200, what="the configured token")
    return api(server, "GET", "acl/token/self", token=SECRET)["AccessorID"]


def test_a_deleted_token_returns_only_with_a_restore(agents):
    server = agents(f"-bootstrap-snapshot={SAMPLE}", config=CONFIG)
    api(server, "DELETE", f"acl/token/{wait_for_token(server)}", token=MANAGEMENT)
    # A leader warns of this setting after it has decided about the token.
    assert run(server, "acl tokenless-agents allow", token=MANAGEMENT).returncode == 0
    server.kill()
    assert "tokenless agents are allowed" not in server.log_text()
    server.start()
    wait_for(lambda: "tokenless agents are allowed" in server.log_text(), what="the new leader's ACL review")
    assert ask(server, "GET", "/v1/acl/tokens", SECRET).status == 403

    assert ask(server, "PUT", "/v1/snapshot", MANAGEMENT, SAMPLE.read_bytes()).status == 200
    wait_for_token(server)
    assert SECRET not in server.log_text()


@pytest.mark.parametrize("has_acls", [False, True])
def test_a_snapshot_that_was_never_bootstrapped_does_not_leave_the_bootstrap_open(agents, tmp_path, has_acls):
    source = agents(config={"acl": {"enabled": has_acls}})
    wait_for(lambda: not has_acls or ask(source, "GET", "/v1/acl/token/self", "anonymous").status == 200, what="the built-in policies")
    source.stop()
    subprocess.run([BINARY, "data-dir", "export", source.data_dir, tmp_path / "saved"], check=True)
    server = agents(config=CONFIG)
    before = wait_for_token(server)
    assert ask(server, "PUT", "/v1/snapshot", SECRET, (tmp_path / "saved").read_bytes()).status == 200
    assert wait_for_token(server) != before
    assert server.put("/v1/acl/bootstrap").status == 403
