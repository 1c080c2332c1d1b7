"""A Spring Boot application that has its configuration and its neighbours from an agent, by Spring Cloud Consul."""

import http.client
import json
import os
import pathlib

import pytest

from plugged import policies
from plugged.program import SECONDS
from support.access import ROOT, ask, token_for
from support.agent import wait_for
from support.ports import free_port

JAR = pathlib.Path(os.environ["BUILD_DIR"]) / "plugged" / "greeter.jar"


@pytest.mark.skipif(not JAR.exists(), reason="the application is not built (tests/run --only plugged builds it)")
def test_spring_is_configured_registered_and_found(agent, programs, instances):
    port = free_port()

    def fetch(path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.read().decode() if answer.status == 200 else None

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
