"""A Spring Boot application that has its configuration and its neighbours from an agent, by Spring Cloud Consul."""

import functools
import http.client
import json
import os
import pathlib

import pytest

from plugged import policies
from plugged.program import SECONDS
from support.access import ROOT, ask, run, token_for
from support.agent import wait_for
from support.ports import free_port

JAR = pathlib.Path(os.environ["BUILD_DIR"]) / "plugged" / "greeter.jar"


pytestmark = pytest.mark.skipif(not JAR.exists(), reason="the application is not built (tests/run --only plugged builds it)")

BEFORE = "{admins: [ann, bob, eve], users: [{name: root, admin: true}, {name: guest}], timeout: {old: 5}}"
AFTER = f"{{admins: [ann, bob], users: [{{name: guest}}], rules: {list(range(12))}, timeout: ~}}"
INEXPRESSIBLE = "{password: null, allowed: [], paths: {'[/api/**]': x}}"


def get(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    connection.request("GET", path)
    answer = connection.getresponse()
    return answer.read().decode() if answer.status == 200 else None


@pytest.mark.parametrize("layout", ["key_value", "yaml"])
def test_spring_binds_from_the_keys_what_it_binds_from_the_file(agent, programs, layout):
    port, running = free_port(), programs("java")
    target = ["-prefix=config/greeter/"] if layout == "key_value" else ["-key=config/greeter/data"]
    for text in (f"keys: {BEFORE}", f"keys: {AFTER}\nkeys2: {INEXPRESSIBLE}"):
        done = run(agent, "kv apply", *target, "-", input=text)
        assert done.returncode == 0, done.stderr
    file = running.write("file.yaml", f"file: {AFTER}\nfile2: {INEXPRESSIBLE}")
    settings = {"host": "127.0.0.1", "port": agent.port, "config.acl-token": ROOT, "config.format": layout, "discovery.register": "false"}
    flags = [f"--spring.cloud.consul.{name}={value}" for name, value in settings.items()]
    running.start("-XX:TieredStopAtLevel=1", "-jar", JAR, f"--server.port={port}", f"--spring.config.additional-location={file}", *flags)
    wait_for(lambda: get(port, "/greeting"), SECONDS, what="the application")

    keys, file, keys2, file2 = (json.loads(get(port, f"/settings?of={name}")) for name in ("keys", "file", "keys2", "file2"))
    assert keys == file and keys["users"] == [{"name": "guest", "admin": False}]
    differing = {name for name in file2 if keys2[name] != file2[name]}
    assert differing == ({"password", "allowed", "paths"} if layout == "key_value" else set())
    assert all(f"keys2/{name}" in done.stderr for name in differing)


def test_spring_is_configured_registered_and_found(agent, programs, instances):
    port = free_port()
    fetch = functools.partial(get, port)
    ask(agent, "PUT", "/v1/kv/config/greeter/greeting", ROOT, "hello")
    other = instances("web", "web1")
    running = programs("java")
    consul = "--spring.cloud.consul"
    running.start(
        "-jar",
        JAR,
        f"--server.port={port}",
        f"{consul}.host=127.0.0.1",
        f"{consul}.port={agent.port}",
        f"{consul}.config.acl-token={token_for(agent, policies.SPRING_CONFIG)['SecretID']}",
        f"{consul}.discovery.acl-token={token_for(agent, policies.SPRING_DISCOVERY)['SecretID']}",
        f"{consul}.discovery.hostname=127.0.0.1",
        f"{consul}.discovery.healthCheckInterval=1s",
    )
    wait_for(lambda: fetch("/greeting") == "hello", SECONDS, what="a greeting from the store")
    wait_for(lambda: ask(agent, "GET", "/v1/health/service/greeter?passing", ROOT).json(), SECONDS, what="its check to pass")
    assert wait_for(lambda: json.loads(fetch("/instances?of=web")), SECONDS, what="the other service") == [f"http://127.0.0.1:{other.port}"]
    ask(agent, "PUT", "/v1/kv/config/greeter/greeting", ROOT, "moin")
    wait_for(lambda: fetch("/greeting") == "moin", SECONDS, what="the new greeting")
    running.process.terminate()
    wait_for(lambda: not ask(agent, "GET", "/v1/catalog/service/greeter", ROOT).json(), SECONDS, what="it to be gone from the catalog")
