"""OpenTofu with Consul's provider: the example of deploy/docs/terraform.md, and terraform/main.tf, each with the guide's policy."""

import datetime
import json
import os
import pathlib
import re
import shutil
import subprocess

import pytest

from plugged.program import SECONDS, from_conda_forge
from support import peering, runbook
from support.access import DENY, ROOT, ask, made, token_for
from support.agent import wait_for
from support.identity_provider import signing_key
from support.mesh_traffic import api, wait_for_ca
from support.sites import site, wan_address

CONFIGURATION = (pathlib.Path(__file__).parent / "terraform/main.tf").read_text()
UNSUPPORTED = {
    "consul_admin_partition": "Enterprise",
    "consul_license": "Enterprise",
    "consul_namespace": "Enterprise",
    "consul_namespace_policy_attachment": "Enterprise",
    "consul_namespace_role_attachment": "Enterprise",
    "consul_network_area": "Enterprise",
    "consul_config_entry_v2_exported_services": "needs Consul's experimental v2 resource API",
}
KINDS = "proxy-defaults mesh ingress-gateway terminating-gateway exported-services".split()
KINDS += [f"service-{kind}" for kind in ("defaults", "resolver", "splitter", "router", "intentions")]
LISTS = ["acl/policies", "acl/roles", "acl/tokens", "acl/auth-methods", "acl/binding-rules", "kv/?keys", "query", "peerings"]
LISTS += ["catalog/nodes", "catalog/services", "agent/services", *(f"config/{kind}" for kind in KINDS)]


class Tofu:
    """An initialized working directory. The provider comes from a local mirror."""

    def __init__(self, folder, configuration):
        self.folder, self.program = folder, from_conda_forge("opentofu", "tofu")
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "TF_INPUT": "0", "TF_CLI_ARGS": "-no-color"}
        (folder / "main.tf").write_text(configuration)
        # The package is laid out for Terraform, whose default registry differs.
        plugins = self.program.parents[1] / "plugins/registry.terraform.io"
        shutil.copytree(plugins, folder / "mirror/registry.opentofu.org", copy_function=os.symlink)
        self.run("init", "-plugin-dir=mirror")

    def use(self, agent, rules, **variables):
        self.environment |= {"CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}", "CONSUL_HTTP_TOKEN": token_for(agent, rules)["SecretID"]}
        self.environment |= {f"TF_VAR_{name}": value for name, value in variables.items()}

    def run(self, *arguments):
        done = subprocess.run(
            [self.program, *arguments], cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=SECONDS, check=False
        )
        assert done.returncode == 0, f"tofu {' '.join(arguments)}:\n{done.stderr or done.stdout}"
        return done.stdout

    def apply(self, *arguments):
        """Also requires that the next plan is empty."""
        self.run("apply", "-auto-approve", *arguments)
        self.run("plan", "-detailed-exitcode", *arguments)


def test_every_resource_type_is_tested_or_unsupported(tmp_path):
    [provider] = json.loads(Tofu(tmp_path, CONFIGURATION).run("providers", "schema", "-json"))["provider_schemas"].values()
    assert set(provider["resource_schemas"]) - set(re.findall(r'^resource "(\w+)"', CONFIGURATION, re.M)) == set(UNSUPPORTED)


def test_the_guide(agent, tmp_path):
    example, policy = runbook.blocks("terraform.md", "Example")
    tofu = Tofu(tmp_path, example)
    tofu.use(agent, policy)
    tofu.apply()
    assert ask(agent, "GET", "/v1/kv/config/web/log_level?raw", ROOT).text == "info"
    assert api(agent, "GET", "connect/intentions/check?source=frontend&destination=web")["Allowed"]


def start_client(agents, datacenter):
    """A client agent of dc1, or of its secondary dc2."""

    def settings(**tokens):
        acl = DENY["acl"] | {"enable_token_replication": True, "tokens": {"agent": ROOT, **tokens}}
        return {"primary_datacenter": "dc1", "acl": acl, "ports": peering.own_ports()}

    here = site(agents, "dc1")
    primary = wait_for_ca(here.server(config=settings(initial_management=ROOT)))
    if datacenter == "dc2":
        here = site(agents, "dc2")
        secondary = wait_for_ca(here.server(f"-retry-join-wan={wan_address(primary)}", config=settings(replication=ROOT)))
        wait_for(lambda: len({api(each, "GET", "connect/ca/roots")["TrustDomain"] for each in (primary, secondary)}) == 1, SECONDS)
    client = here.client(config=settings())
    wait_for(lambda: len(api(client, "GET", "catalog/nodes")) == 2, SECONDS, what="both nodes in the catalog")
    return client


def sizes(agent):
    responses = {path: ask(agent, "GET", f"/v1/{path}", ROOT) for path in LISTS}
    return {path: 0 if response.status == 404 else len(response.json()) for path, response in responses.items()}


@pytest.mark.parametrize("datacenter", ["dc1", "dc2"], ids=["primary", "secondary"])
def test_every_resource_is_created_changed_and_destroyed(agents, tmp_path, datacenter):
    tofu = Tofu(tmp_path, CONFIGURATION)
    agent, partner = start_client(agents, datacenter), wait_for_ca(peering.server(agents, "partner"))
    made(agent, "role", Name="existing")
    in_an_hour = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=5, minutes=30))) + datetime.timedelta(hours=1)
    tofu.use(
        agent,
        runbook.blocks("terraform.md", "Permissions")[0],
        datacenter=datacenter,
        peer_address=f"127.0.0.1:{partner.port}",
        expiration_time=in_an_hour.isoformat(timespec="seconds"),
        jwt_public_key=signing_key(tmp_path / "jwt.key", "P-256").pem,
    )
    before = sizes(agent)

    tofu.apply("-var=step=1")
    assert [path for path, size in sizes(agent).items() if size <= before[path]] == []
    tokens = {token["AccessorID"] for token in api(agent, "GET", "acl/tokens")}

    tofu.apply("-var=step=2")
    assert {token["AccessorID"] for token in api(agent, "GET", "acl/tokens")} == tokens
    assert api(agent, "GET", "connect/ca/configuration")["Config"]["LeafCertTTL"] == "48h"

    tofu.run("destroy", "-auto-approve", "-var=step=2")
    wait_for(lambda: sizes(agent) == before, 30, what="the removal of everything")
