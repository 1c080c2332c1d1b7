"""Traefik with `connectAware` is a mesh client: it finds a service's sidecar in the catalog, and calls it with a leaf certificate."""

import contextlib
import http.client

from plugged import policies
from plugged.program import SECONDS, from_conda_forge
from support.access import token_for
from support.agent import answer, wait_for
from support.mesh_proxy import mesh
from support.mesh_traffic import intentions
from support.ports import free_port


def test_traefik_follows_intentions_and_health(agent, programs, instances, tmp_path):
    def get():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=SECONDS)) as connection:
            connection.request("GET", "/", headers={"Host": "web"})
            return answer(connection.getresponse())

    def wait_for_status(status, what):
        wait_for(lambda: get().status == status, SECONDS, every=0.1, what=what)

    traefik, port = programs("traefik", path=from_conda_forge("integrations", "traefik")), free_port()
    tags = ["traefik.enable=true", "traefik.consulcatalog.connect=true"]
    web = instances("web", "web1", Tags=tags, Connect={"SidecarService": {"Port": free_port()}})
    settings = {
        "endpoint.address": f"127.0.0.1:{agent.port}",
        "endpoint.token": token_for(agent, policies.TRAEFIK)["SecretID"],
        "connectAware": "true",
        "exposedByDefault": "false",
        "watch": "true",
    }
    flags = [f"--providers.consulCatalog.{name}={value}" for name, value in settings.items()]
    traefik.start("--global.checkNewVersion=false", f"--entryPoints.web.address=127.0.0.1:{port}", *flags)
    with contextlib.closing(mesh(agent, tmp_path)) as proxies:
        proxies.proxy("-sidecar-for=web1", environment={"CONSUL_HTTP_TOKEN": web.token})
        wait_for_status(502, "the default denial")
        intentions(agent, "web", {"traefik": "allow"})
        wait_for_status(200, "the allowed request")
        assert get().text == "web1"

        web.is_well = False
        wait_for_status(404, "the removal of the failing instance")
        web.is_well = True
        wait_for_status(200, "its return")

        intentions(agent, "web", {"traefik": "deny"})
        wait_for_status(502, "the denial")
