"""Switches a Cluster's servers with the manual's commands for hosts without systemd, and observes its clients."""

import concurrent.futures
import contextlib
import http.client
import re
import shlex
import subprocess
import threading
import time

from support import runbook
from support.access import ROOT, ask
from support.agent import BINARY
from support.dns import parse, query, udp_client
from support.ports import free_port
from under_consul.cluster import CONSUL, TIMEOUT, eventually


def guide(heading, page="migration.md"):
    return runbook.blocks(page, heading)


def by_hand(heading):
    return guide(heading, "reference/migration.md")


def abort_in(data_dir, *flags):
    (line,) = by_hand("Abort by hand")
    return subprocess.run(
        [BINARY, *line.replace("/opt/consul", str(data_dir)).split()[1:], *flags], capture_output=True, text=True, check=False
    )


def run_on(dc, host, block):
    examples = {"-config-dir=/etc/consul.d": f"-config-file={host.config_file}", "/opt/consul": host.data_dir}
    examples["migrate check"] = f"migrate check -consul-binary={CONSUL}"
    environment = {"CONSUL_HTTP_ADDR": f"127.0.0.1:{host.port}", "CONSUL_HTTP_TOKEN": dc.root}
    return runbook.run(block, examples, environment, dc.folder)


def kill_command(dc):
    """For -stop."""
    return "case $1 in " + " ".join(f"{each.name}) kill -KILL {each.process.pid};;" for each in dc.running()) + " esac"


def wait_for_voters(dc):
    def are_healthy():
        found = dc.running()[0].get("/v1/health/service/consul?passing", headers={"X-Consul-Token": dc.root})
        return found.status == 200 and len(found.json()) == len(dc.servers)

    eventually(lambda: sum(each["Voter"] for each in dc.peers()) == len(dc.servers) and are_healthy(), "all voters")


def switch_servers(dc, check=True):
    """To the other program. Returns the final snapshot."""
    if dc.servers[0].binary == CONSUL:
        (first,), (save, start, last), prepare = guide("Check"), by_hand("Move the servers by hand"), "true"
    else:
        (first, save, prepare, start), last = by_hand("Move back by hand"), "true"
    for each in dc.servers if check else []:
        assert "Next step: run `troupe migrate servers" in run_on(dc, each, first)
    file = dc.folder / save.split()[-1]
    file.unlink(missing_ok=True)
    run_on(dc, dc.leader(), re.sub("-stop='.*'", f"-stop='{kill_command(dc)}'", save))
    for each in dc.servers:
        each.process.wait(TIMEOUT)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda each: run_on(dc, each, prepare), dc.servers))
    program, _, _, *flags = shlex.split(start.replace(file.name, str(file)))
    for each in dc.servers:
        each.run({"troupe": BINARY, "consul": CONSUL}[program], *flags, wait=False)
    wait_for_voters(dc)
    run_on(dc, dc.servers[0], last)
    return file


@contextlib.contextmanager
def repeating(attempt):
    """Yields the list of (time, result)."""
    results, done = [], threading.Event()

    def repeat():
        while not done.wait(0.05):
            try:
                result = attempt()
            except (OSError, http.client.HTTPException) as error:
                result = repr(error)
            results.append((time.monotonic(), result))

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        eventually(lambda: results, "a first result")
        yield results
    finally:
        done.set()
        thread.join()


def resolves(host, name):
    with udp_client(host.ports["dns"]) as client:
        client.settimeout(5)
        client.send(query(name))
        return bool(parse(client.recv(65535)).answers)


def holding_client(dc, name="c1"):
    config = {"acl": {"tokens": {"default": ROOT}}, "ports": {"dns": free_port()}, "services": [{"name": "web", "port": 80, "token": ROOT}]}
    host = dc.client(name, config).run(BINARY)
    host.connection = lambda timeout: http.client.HTTPConnection("127.0.0.1", host.port, timeout=timeout)
    eventually(lambda: resolves(host, "web.service.consul"), "the service")
    return host


def verify_leaf(host, service, root, folder):
    leaf = eventually(lambda: (found := ask(host, "GET", f"/v1/agent/connect/ca/leaf/{service}", ROOT)).status == 200 and found, "a leaf")
    (folder / "leaf.pem").write_text(leaf.json()["CertPEM"])
    (folder / "root.pem").write_text(root)
    subprocess.run("openssl verify -CAfile root.pem -untrusted leaf.pem leaf.pem".split(), cwd=folder, check=True)


def active_root(host):
    return next(each for each in host.api("GET", "connect/ca/roots")["Roots"] if each["Active"])
