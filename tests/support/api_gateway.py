"""An API gateway named edge, and its config entries."""

from support.access import DENY, made
from support.envoy_mesh import xds_agent
from support.mesh_traffic import api, entry, intentions

PARENTS = [{"Name": "edge"}]


def reasons(agent, path):
    return [condition["Reason"] for condition in api(agent, "GET", f"config/{path}")["Status"]["Conditions"]]


def gateway_token(agent):
    """With the least privileges that a gateway runs on."""
    return made(agent, "token", TemplatedPolicies=[{"TemplateName": "builtin/api-gateway", "TemplateVariables": {"Name": "edge"}}])


def start_gateway(agent, envoys):
    envoys.gateway(agent, "api", "edge", token=gateway_token(agent)["SecretID"])


def http_mesh(agents):
    agent = xds_agent(agents, config=DENY)
    entry(agent, "proxy-defaults", "global", Config={"protocol": "http"})
    intentions(agent, "*", {"edge": "allow"})
    return agent


def http_listener(port, **more):
    return {"Name": "web", "Port": port, "Protocol": "http", **more}


def rule(prefix, service, **filters):
    return {"Matches": [{"Path": {"Match": "prefix", "Value": prefix}}], "Services": [{"Name": service}], "Filters": filters}
