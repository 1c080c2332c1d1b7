"""Access control: a cluster forms without tokens, and every caller gets what their token allows."""

import json
import re
import subprocess
import time
import uuid

import pytest

from inputs import routes
from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.ports import free_port
from support.tokens import signed

pytestmark = pytest.mark.safety

# What stands in everything that nobody without a token may hear of.
HUSH = "hush-hush"


@pytest.fixture
def server(agents):
    agent = agents(config=DENY)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    return agent


@pytest.fixture
def client(agents, server):
    token = made(server, "token", NodeIdentities=[{"NodeName": "n2", "Datacenter": "dc1"}])["SecretID"]
    config = {"acl": {**DENY["acl"], "tokens": {"agent": token}}}
    agent = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config)
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the client's server")
    return agent


def test_a_datacenter_forms_and_lists_its_members_without_tokens(agents):
    locked = {"acl": {"enabled": True, "default_policy": "deny"}, "services": [{"name": "web", "port": 80}]}
    servers = [agents("-node=s1", "-server", "-bootstrap-expect=3", server=False, wait=False, config=locked)]
    join = [f"-retry-join=127.0.0.1:{servers[0].ports['serf_lan']}", "-retry-interval=1s"]
    for name in ("s2", "s3"):
        servers.append(agents(f"-node={name}", "-server", "-bootstrap-expect=3", *join, server=False, wait=False, config=locked))
    client = agents("-node=c1", *join, server=False, wait=False, config=locked)
    for each in (*servers, client):
        each.wait_for_leader()
    root = client.put("/v1/acl/bootstrap").json()["SecretID"]
    again = client.put("/v1/acl/bootstrap")
    assert (again.status, "ACL bootstrap no longer allowed (reset index: " in again.text) == (403, True)
    wait_for(lambda: len(ask(client, "GET", "/v1/catalog/nodes", root).json()) == 4, seconds=20, what="every member")
    assert ask(client, "PUT", "/v1/agent/token/config_file_service_registration", root, {"Token": root}).status == 200
    for each in (*servers, client):
        wait_for(
            lambda each=each: len(ask(each, "GET", "/v1/health/service/web?passing", root).json()) == 4,
            seconds=20,
            what="every node's service, healthy",
        )
        assert each.get("/v1/catalog/nodes").json() == []


def test_every_member_and_its_services_are_in_the_catalog(server, client):
    def seen():
        rows = ask(client, "GET", "/v1/health/state/passing", ROOT).json()
        return {row["Node"] for row in rows if row["CheckID"] == "serfHealth"} == {"n1", "n2"}

    wait_for(seen, seconds=20, what="both nodes passing")
    assert ask(client, "PUT", "/v1/agent/service/register", ROOT, {"Name": "web", "Port": 80}).status == 200
    wait_for(lambda: ask(server, "GET", "/v1/catalog/service/web", ROOT).json() != [], what="the client's service")
    wait_for(lambda: ask(server, "GET", "/v1/coordinate/nodes", ROOT).status == 200, what="coordinates")


def test_a_token_may_do_what_its_policies_say_and_no_more(server, client):
    token = token_for(
        server, 'key_prefix "app/" { policy = "write" } service "web" { policy = "write" } node_prefix "" { policy = "read" }'
    )
    secret, accessor = token["SecretID"], token["AccessorID"]
    ask(server, "PUT", "/v1/kv/other", ROOT, "1")
    for agent in (server, client):
        assert ask(agent, "PUT", "/v1/kv/app/a", secret, "1").text == "true"
        denied = ask(agent, "GET", "/v1/kv/other", secret)
        assert (denied.status, denied.text) == (
            403,
            f"Permission denied: token with AccessorID '{accessor}' lacks permission 'key:read' on \"other\"",
        )
        keys = ask(agent, "GET", "/v1/kv/?keys", secret)
        assert (keys.json(), keys.headers["x-consul-results-filtered-by-acls"]) == (["app/a"], "true")
        assert ask(agent, "PUT", "/v1/agent/service/register", secret, {"Name": "web", "Port": 1}).status == 200
        assert ask(agent, "PUT", "/v1/agent/service/register", secret, {"Name": "db", "Port": 1}).status == 403
        assert ask(agent, "GET", "/v1/agent/self", secret).status == 403
        assert [row["Name"] for row in ask(agent, "GET", "/v1/agent/members", secret).json()] != []
    txn = [{"KV": {"Verb": "set", "Key": "app/b", "Value": "MQ=="}}, {"KV": {"Verb": "set", "Key": "x", "Value": "MQ=="}}]
    refused = ask(client, "PUT", "/v1/txn", secret, txn)
    assert (refused.status, [error["OpIndex"] for error in refused.json()["Errors"]]) == (409, [1])
    assert ask(client, "DELETE", "/v1/kv/?recurse", secret).status == 403
    assert ask(client, "DELETE", "/v1/kv/app/?recurse", secret).text == "true"


def test_what_is_changed_or_taken_away_counts_everywhere_at_once(server, client):
    token = token_for(server, 'agent_prefix "" { policy = "read" }')
    policy, secret = token["Policies"][0]["ID"], token["SecretID"]
    for agent in (server, client):
        assert ask(agent, "GET", "/v1/agent/self", secret).status == 200
        assert ask(agent, "GET", "/v1/kv/a", secret).status == 403
    ask(server, "PUT", f"/v1/acl/policy/{policy}", ROOT, {"Name": "other", "Rules": 'key_prefix "" { policy = "read" }'})
    for agent in (server, client):
        wait_for(lambda agent=agent: ask(agent, "GET", "/v1/agent/self", secret).status == 403, seconds=1, what="the new rules")
        assert ask(agent, "GET", "/v1/kv/a", secret).status == 404
    index = ask(client, "GET", "/v1/kv/a", secret).headers["x-consul-index"]
    waiting = subprocess.Popen(
        ["curl", "-s", "-H", f"X-Consul-Token: {secret}", f"http://127.0.0.1:{client.port}/v1/kv/a?index={index}&wait=30s"],
        stdout=subprocess.PIPE,
        text=True,
    )
    assert ask(server, "DELETE", f"/v1/acl/token/{token['AccessorID']}", ROOT).text == "true"
    for agent in (server, client):
        wait_for(lambda agent=agent: ask(agent, "GET", "/v1/agent/members", secret).status == 403, seconds=1, what="the end of the token")
        assert ask(agent, "GET", "/v1/kv/a", secret).text == "ACL not found"
    ask(server, "PUT", "/v1/kv/a", ROOT, "secret")
    assert waiting.communicate(timeout=10)[0] == "ACL not found", "whoever waited hears nothing more"


def test_a_cached_answer_is_fetched_with_the_callers_token(server, client):
    for name in ("web", "db"):
        ask(server, "PUT", "/v1/agent/service/register", ROOT, {"Name": name, "Port": 80})
    wait_for(lambda: len(ask(server, "GET", "/v1/catalog/services", ROOT).json()) == 3, what="both services")
    node = 'node_prefix "" { policy = "read" }'
    tokens = {name: token_for(server, f'service "{name}" {{ policy = "read" }} {node}')["SecretID"] for name in ("web", "db")}
    wait_for(lambda: len(ask(client, "GET", "/v1/health/service/web?cached", ROOT).json()) == 1, what="the answer")
    for name, secret in tokens.items():
        assert ask(client, "GET", "/v1/health/service/web?cached", secret).headers["x-cache"] == "MISS"
        answer = ask(client, "GET", "/v1/health/service/web?cached", secret)
        assert (answer.headers["x-cache"], len(answer.json())) == ("HIT", int(name == "web"))
        assert answer.headers.get("x-consul-results-filtered-by-acls") == (None if name == "web" else "true")
    assert ask(client, "GET", "/v1/health/service/web?cached", str(uuid.uuid4())).status == 403
    assert client.get("/v1/health/service/web?cached").json() == []


@pytest.mark.long
def test_nobody_without_a_token_hears_or_changes_anything(server, client):
    def put(path, body, method="PUT"):
        answer = ask(server, method, path, ROOT, body)
        assert answer.status == 200, answer.text
        return answer

    row = {"Node": HUSH, "Address": "10.1.2.3", "NodeMeta": {"a": HUSH}, "Service": {"Service": HUSH, "Port": 80}}
    put("/v1/catalog/register", {**row, "Check": {"Name": HUSH, "Status": "passing", "ServiceID": HUSH}})
    put(f"/v1/kv/{HUSH}", HUSH)
    put("/v1/agent/service/register", {"Name": HUSH})
    put("/v1/agent/check/register", {"Name": HUSH, "TTL": "1h"})
    put("/v1/session/create", {"Node": HUSH, "Name": HUSH, "NodeChecks": []})
    put("/v1/query", {"Name": HUSH, "Service": {"Service": HUSH}}, "POST")
    put(f"/v1/event/fire/{HUSH}", HUSH)
    put("/v1/acl/role", {"Name": HUSH})
    put("/v1/acl/policy", {"Name": HUSH, "Rules": ""})
    listed = ["kv/?recurse", "catalog/nodes", f"health/service/{HUSH}", "session/list", "query", "acl/tokens", "acl/policies", "acl/roles"]

    # What the agents say of themselves is there: nothing of theirs changes any more.
    def told():
        return sum("consul-network-segment" in row["Meta"] for row in ask(server, "GET", "/v1/catalog/nodes", ROOT).json() if row["Meta"])

    wait_for(lambda: told() == 2 and all("passing" in row["Status"] for row in ask(server, "GET", "/v1/health/node/n2", ROOT).json()))

    def everything():
        return [ask(server, "GET", f"/v1/{path}", ROOT).text for path in listed]

    before = everything()
    bodies = [
        None,
        row,
        {"Name": HUSH, "ID": HUSH, "Rules": "", "Policies": [{"Name": "global-management"}]},
        [{"KV": {"Verb": "delete", "Key": HUSH}}],
    ]
    for agent in (server, client):
        for pattern in routes.patterns():
            path = pattern + (HUSH if pattern.endswith("/") else "")
            if pattern == "/v1/query/":
                path += "/execute"
            answer = ask(agent, "GET", path)
            assert HUSH not in answer.text.replace(path, "").replace(f'"{HUSH}"', "") or answer.status >= 400, (path, answer.text)
            for method in ("PUT", "POST", "DELETE"):
                for body in bodies if method != "DELETE" else [None]:
                    ask(agent, method, path, None, body)
        assert agent.process.poll() is None
    assert everything() == before


def test_dns_tells_nobody_without_a_token_anything(agents):
    ports = {name: free_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
    agent = agents(port=ports["http"], config={**DENY, "ports": {**ports, "grpc": -1, "grpc_tls": -1}})
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    ask(agent, "PUT", "/v1/agent/service/register", ROOT, {"Name": HUSH, "Port": 80, "Tags": [HUSH]})
    ask(agent, "POST", "/v1/query", ROOT, {"Name": HUSH, "Service": {"Service": HUSH}})
    wait_for(lambda: ask(agent, "GET", f"/v1/health/service/{HUSH}", ROOT).json() != [], what="the service")
    names = [f"{HUSH}.service", f"{HUSH}.{HUSH}.service", f"_{HUSH}._tcp.service", "n1.node", f"{HUSH}.query", "consul.service"]

    def answers(name, kind):
        command = ["dig", "@127.0.0.1", "-p", str(ports["dns"]), "+noall", "+answer", "+additional", name, kind]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    for kind in ("A", "AAAA", "SRV", "TXT", "ANY"):
        for name in names:
            assert answers(f"{name}.consul.", kind) == "", (name, kind)
    assert "n1" not in answers("1.0.0.127.in-addr.arpa.", "PTR")
    ask(agent, "PUT", "/v1/agent/token/dns", ROOT, {"Token": ROOT})
    wait_for(lambda: answers(f"{HUSH}.service.consul.", "A"), what="an answer by a token for DNS")


def test_settings_of_access_control(agents):
    default, dns, recovery = (str(uuid.uuid4()) for _ in range(3))
    ports = {name: free_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
    tokens = {"initial_management": ROOT, "default": default, "dns": dns, "agent_recovery": recovery}
    settings = {
        "enabled": True,
        "default_policy": "deny",
        "down_policy": "deny",
        "enable_key_list_policy": True,
        "enable_token_persistence": True,
        "tokens": tokens,
    }
    agent = agents(port=ports["http"], config={"ports": {**ports, "grpc": -1, "grpc_tls": -1}, "acl": settings})
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    reads = 'key_prefix "" { policy = "read" }'
    policy = made(agent, "policy", Name="reader", Rules=reads)
    made(agent, "token", SecretID=default, Policies=[{"ID": policy["ID"]}])
    made(agent, "token", SecretID=dns, TemplatedPolicies=[{"TemplateName": "builtin/dns"}])
    ask(agent, "PUT", "/v1/kv/a", ROOT, "1")
    assert agent.get("/v1/kv/a?raw").text == "1", "the default token"
    listing = agent.get("/v1/kv/?keys")
    assert (listing.status, "'key:list'" in listing.text) == (403, True)

    def resolves():
        told = subprocess.run(
            ["dig", "@127.0.0.1", "-p", str(ports["dns"]), "+short", "consul.service.consul"], capture_output=True, text=True, check=False
        )
        return told.stdout == "127.0.0.1\n"

    wait_for(resolves, what="an answer by the token for DNS")
    assert ask(agent, "GET", "/v1/agent/self", recovery).status == 200
    assert ask(agent, "GET", "/v1/kv/a", recovery).status == 403
    assert run(agent, "acl set-agent-token", "default", ROOT).stdout == 'ACL token "default" set successfully\n'
    kept = agent.data_dir / "acl-tokens.json"
    assert kept.stat().st_mode & 0o777 == 0o600
    agent.stop()
    agent.start()
    wait_for(lambda: agent.get("/v1/acl/tokens").status == 200, what="the token that was set, after a restart")
    assert all(secret not in agent.log_text() for secret in (ROOT, default, dns, recovery))


def test_names_that_settings_had_before_there_was_a_block(agents):
    default, recovery = str(uuid.uuid4()), str(uuid.uuid4())
    old = {"acl_datacenter": "DC1", "acl_default_policy": "deny", "acl_down_policy": "deny", "acl_enable_key_list_policy": True}
    tokens = {"acl_master_token": ROOT, "acl_token": default, "acl_agent_master_token": recovery, "acl_replication_token": ROOT}
    agent = agents(config={**old, **tokens})
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, what="the first token")
    made(agent, "policy", Name="reader", Rules='key_prefix "" { policy = "read" }')
    made(agent, "token", SecretID=default, Policies=[{"Name": "reader"}])
    assert agent.get("/v1/kv/a").status == 404
    assert (agent.get("/v1/kv/?keys").status, agent.get("/v1/agent/self").status) == (403, 403)
    assert ask(agent, "GET", "/v1/agent/self", recovery).status == 200
    shown = ask(agent, "GET", "/v1/acl/token/self?expanded", ROOT).json()
    assert (shown["AgentACLDefaultPolicy"], shown["AgentACLDownPolicy"]) == ("deny", "deny")


def test_a_client_agent_goes_on_by_what_it_knows_while_no_server_answers(server, client):
    known = token_for(server, 'agent_prefix "" { policy = "read" }')["SecretID"]
    assert ask(client, "GET", "/v1/agent/self", known).status == 200
    server.kill()
    assert ask(client, "GET", "/v1/agent/self", known).status == 200
    assert ask(client, "GET", "/v1/agent/self", str(uuid.uuid4())).status == 403


def test_the_command_line_from_the_first_token_to_a_login(agents, tmp_path):
    agent = agents(config={"acl": {"enabled": True, "default_policy": "deny"}})
    first = wait_for(lambda: (done := run(agent, "acl bootstrap", token="")).returncode == 0 and done.stdout, what="the first token")
    root = re.search(r"^SecretID: +(\S+)$", first, re.M).group(1)
    assert re.search(r"^Policies:\n   00000000-0000-0000-0000-000000000001 - global-management$", first, re.M)
    rules = tmp_path / "reader.hcl"
    rules.write_text('key_prefix "" { policy = "read" }')
    assert "Name:         reader\n" in run(agent, "acl policy create", "-name=reader", f"-rules=@{rules}", token=root).stdout
    assert "reader" in run(agent, "acl policy list", token=root).stdout
    shown = run(agent, "acl token create", "-policy-name=reader", "-expires-ttl=1h", token=root).stdout
    secret = re.search(r"^SecretID: +(\S+)$", shown, re.M).group(1)
    accessor = re.search(r"^AccessorID: +(\S+)$", shown, re.M).group(1)
    assert run(agent, "kv put", "a", "1", token=secret).returncode == 1
    assert run(agent, "acl role create", "-name=deployer", "-policy-name=reader", token=root).returncode == 0
    assert run(agent, "acl token update", f"-accessor-id={accessor}", "-role-name=deployer", token=root).returncode == 0
    assert "Roles:" in run(agent, "acl token read", "-self", token=secret).stdout

    key, public = tmp_path / "key.pem", tmp_path / "public.pem"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True)
    subprocess.run(["openssl", "rsa", "-in", key, "-pubout", "-out", public], check=True, capture_output=True)
    config = {"JWTValidationPubKeys": [public.read_text()], "BoundAudiences": ["ci"], "ClaimMappings": {"sub": "user"}}
    method = run(agent, "acl auth-method create", "-name=ci", "-type=jwt", "-max-token-ttl=5m", f"-config={json.dumps(config)}", token=root)
    assert method.returncode == 0, method.stderr
    rule = run(
        agent, "acl binding-rule create", "-method=ci", "-bind-type=role", "-bind-name=deployer", "-selector=value.user==alice", token=root
    )
    assert rule.returncode == 0, rule.stderr

    def log_in(**claims):
        now = int(time.time())
        job, sink = tmp_path / "job.jwt", tmp_path / "sink"
        job.write_text(signed(key, **{"aud": "ci", "iat": now, "exp": now + 60, **claims}))
        return run(agent, "login", "-method=ci", f"-bearer-token-file={job}", f"-token-sink-file={sink}", token="")

    assert "Permission denied" in log_in(sub="bob").stderr
    assert "aud claim does not match" in log_in(sub="alice", aud="other").stderr
    assert "token is expired" in log_in(sub="alice", exp=1).stderr
    assert log_in(sub="alice").returncode == 0
    assert (tmp_path / "sink").stat().st_mode & 0o777 == 0o600
    got = (tmp_path / "sink").read_text()
    assert ask(agent, "GET", "/v1/kv/a", got).status == 404
    assert run(agent, "logout", token=got).returncode == 0
    assert ask(agent, "GET", "/v1/kv/a", got).status == 403
    assert "wasn't created via login" in run(agent, "logout", token=root).stderr
