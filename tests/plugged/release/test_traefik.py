"""Traefik as a mesh client, which calls a service's sidecar with a leaf certificate, and with its configuration in keys."""

import contextlib
import http.client
import json

from plugged import policies
from plugged.program import SECONDS, from_conda_forge
from support.access import ROOT, run, token_for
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


def test_traefik_routes_from_the_keys_as_from_the_file_or_the_apply_has_warned(agent, programs):
    def config(tls, **router):
        routers = {"web": {"rule": "Host(`web`)", "service": "api@internal", "entryPoints": ["web"], "tls": tls, **router}}
        return json.dumps({"http": {"routers": routers, "middlewares": {"admins": {"ipAllowList": {"sourceRange": allowed}}}}})

    def loaded():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=SECONDS)) as connection:
            connection.request("GET", "/api/rawdata")
            return answer(connection.getresponse())

    def effective(provider):
        found = loaded().json()
        router, middleware = found["routers"][f"web@{provider}"], found["middlewares"][f"admins@{provider}"]
        return "tls" in router, router["entryPoints"], middleware["ipAllowList"]

    def apply(text):
        done = run(agent, "kv apply", "-prefix=traefik/", "-", input=text)
        assert done.returncode == 0, done.stderr
        return done.stderr

    allowed = ["127.0.0.1/32", "127.0.0.2/32"]
    assert "traefik/http/routers/web/tls is an empty map" in apply(config({}, entryPoints=["web", "traefik"]))
    allowed = allowed[:1]
    traefik, port = programs("traefik", path=from_conda_forge("integrations", "traefik")), free_port()
    traefik.start(
        "--global.checkNewVersion=false",
        "--api.insecure",
        f"--entryPoints.traefik.address=127.0.0.1:{port}",
        f"--entryPoints.web.address=127.0.0.1:{free_port()}",
        f"--providers.file.filename={traefik.write('dynamic.yaml', config({}))}",
        f"--providers.consul.endpoints=127.0.0.1:{agent.port}",
        f"--providers.consul.token={ROOT}",
    )
    wait_for(lambda: all(f"web@{each}" in loaded().text for each in ("file", "consul")), SECONDS, what="both providers")
    assert effective("file")[0] and not effective("consul")[0]
    assert "empty map" not in apply(config(True))
    wait_for(lambda: effective("consul") == effective("file"), SECONDS, what="the same router")
