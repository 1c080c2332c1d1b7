"""Datacenters with ACLs and the policy template `team`."""

from support.access import DENY, ROOT, ask, made
from support.agent import wait_for
from support.sites import site, wan_address

TEAM = """
key_prefix "teams/${name}/" { policy = "write" }
key_prefix "teams/${name}/private/" { policy = "deny" }
service_prefix "${name}-" { policy = "write" intentions = "write" }
"""


def ready(agent):
    wait_for(lambda: ask(agent, "GET", "/v1/acl/token/self", ROOT).status == 200, 60, what="the management token")
    return agent


def secondary_of(agents, primary, replicates_tokens):
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": replicates_tokens, "tokens": {"replication": ROOT}}
    return ready(site(agents, "dc2").server(f"-retry-join-wan={wan_address(primary)}", config={"primary_datacenter": "dc1", "acl": acl}))


def server_with_template(agents, *flags, **config):
    server = ready(agents(*flags, config=DENY | config))
    made(server, "policy", Name="team", Rules=TEAM)
    return server


def link(value, template="team", **more):
    return {"TemplateName": template, "TemplateVariables": {"Name": value}} | more


def bind_groups(agent, method):
    rule = {"AuthMethod": method, "BindType": "templated-policy", "BindName": "team", "BindVars": {"Name": "${list.groups}"}}
    return ask(agent, "PUT", "/v1/acl/binding-rule", ROOT, rule)


def may_write(agent, token, key):
    status = ask(agent, "PUT", f"/v1/kv/{key}", token["SecretID"], "1").status
    assert status in (200, 403), status
    return status == 200
