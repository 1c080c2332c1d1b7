"""deploy/docs/configuration.md, as it is written: a file in git, nginx rendered by consul-template, a bad change and its rollback."""

import re
import shlex
import urllib.request

from plugged.program import SECONDS, find
from support import runbook
from support.access import ROOT, ask, made, token_for
from support.agent import wait_for
from support.ports import free_port

DEPLOYER = """
key_prefix "shop/" { policy = "write" }
service "shop" { policy = "write" }
node_prefix "" { policy = "read" }
"""
GIT = {f"GIT_{who}_{field}": value for who in ("AUTHOR", "COMMITTER") for field, value in (("NAME", "test"), ("EMAIL", "test@localhost"))}


def guide(heading):
    return runbook.blocks("configuration.md", heading)


def test_the_guide(agent, programs):
    renderer, port = programs("consul-template"), free_port()
    renderer.home.chmod(0o755)  # for nginx's workers
    deployer = made(agent, "token", Description="deploy", Policies=token_for(agent, DEPLOYER)["Policies"])["SecretID"]

    def run(block, token=deployer, replace=None):
        environment = GIT | {"CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}", "CONSUL_HTTP_TOKEN": token}
        return runbook.run(block, {"8082": port} | (replace or {}), environment, renderer.home)

    def wait_for_health(status):
        path = "/v1/health/checks/shop"
        wait_for(lambda: [each["Status"] for each in ask(agent, "GET", path, ROOT).json()] == [status], SECONDS, what=f"{status} nginx")

    create, first_apply = guide("Apply a file")
    run(create)
    assert "2 created" in run(first_apply, ROOT)
    assert '+ config/shop/data: "greeting: hello\\n"' in run(*guide("Keep a whole file in one key"), ROOT)
    assert "0 created, 1 updated" in run(*guide("Review a change"))

    template, start, register = guide("Render nginx's configuration")
    run(template)
    words = shlex.split(start.removesuffix(" &\n").replace("$PWD", str(renderer.home)).replace("exec nginx", f"exec {find('nginx')}"))
    reader = token_for(agent, 'key_prefix "shop/" { policy = "read" }')["SecretID"]
    renderer.start(*words[1:], f"-consul-addr=127.0.0.1:{agent.port}", f"-consul-token={reader}")
    run(register)
    wait_for_health("passing")
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}/") as page:
        assert (page.read(), page.headers["X-Version"]) == (b"hello\n", "1.11")

    typo, look, undo = guide("Find and undo a bad change")
    run(typo)
    wait_for_health("critical")
    seen = run(look)
    assert re.search(r"kv shop/site/root: write .*by deploy.*passing -> critical", seen, re.S) and "First settings" in seen
    bad = re.search(r"^(\d+) .* write ", seen, re.M)[1]
    assert '~ shop/site/root: "html" -> "htlm"' in run(undo, replace={"=34": f"={bad}"})
    wait_for_health("passing")

    (guarded,) = guide("Undo a bad change automatically")
    assert re.search(r"It was rolled back at index \d+.\nexit 2", run(guarded.rstrip() + " || echo exit $?"))
    wait_for_health("passing")
    run(*guide("History"), ROOT)
