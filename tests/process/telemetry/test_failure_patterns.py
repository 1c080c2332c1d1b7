"""What a service's failing instances have in common, through the API and `troupe status`."""

from support.access import DENY, ROOT, ask, run, token_for
from support.agent import wait_for
from support.failure_patterns import ALL, FAILING, VERSION_PATTERN, set_instances
from support.problems import problem

PATH = "/v1/health/patterns/web"
NODES = 'node_prefix "" { policy = "read" } '
WEB = 'service "web" { policy = "read" } '


def secret_for(agent, rules):
    return token_for(agent, rules)["SecretID"]


def patterns(agent, token):
    response = ask(agent, "GET", PATH, token)
    assert response.status == 200 and response.json()["ChangesChecked"], response.text
    return {each["Kind"]: each for each in response.json()["Patterns"]}


def test_the_patterns_use_only_what_the_token_may_read(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the management token")
    set_instances(agent, ROOT, ALL, "passing")
    assert run(agent, "kv track", "config/").returncode == 0
    assert patterns(agent, ROOT) == {}
    assert ask(agent, "PUT", "/v1/kv/config/web/pool", ROOT, "0").status == 200
    set_instances(agent, ROOT, FAILING, "critical")
    found = patterns(agent, ROOT)
    assert found["meta"] == {"Kind": "meta", "Value": "version=2.1", "Failing": 9, "Healthy": 1, "Text": VERSION_PATTERN}
    assert found["output"]["Text"] == "10 of 10 failing instances report `dial tcp …: refused`"
    assert found["change"]["Text"].startswith("10 of 10 failing instances failed after a change to `config/web/pool`")

    assert list(patterns(agent, secret_for(agent, NODES + WEB))) == ["meta", "output"]
    assert patterns(agent, secret_for(agent, NODES + 'key_prefix "" { policy = "read" }')) == {}
    partial = secret_for(agent, NODES + WEB + 'node "host-00" { policy = "deny" }')
    assert patterns(agent, partial)["meta"]["Text"].startswith("8 of 9 failing")
    assert ask(agent, "GET", PATH, partial).headers["x-consul-results-filtered-by-acls"] == "true"
    assert ask(agent, "GET", PATH + "?dc=elsewhere", ROOT).status == 500
    assert ask(agent, "GET", "/v1/health/patterns/", ROOT).status == 400

    problem(agent, "service_check", Service="web")
    for flags in ([], ["-datacenter=*"], ["-detailed"]):
        lines = [line for line in run(agent, "status", *flags).stdout.splitlines() if line.startswith("  pattern")]
        assert lines == [f"  pattern    web: {each['Text']}" for each in found.values()]
