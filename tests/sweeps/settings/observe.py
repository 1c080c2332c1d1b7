"""Starts an agent for each case and reads what it reports, listens on and registers."""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import shutil
import socket
import subprocess
import tempfile

from support.agent import wait_for
from support.certificates import authority
from support.isolation import enter_loopback_network
from sweeps.comparison import changes
from sweeps.settings.cases import addresses
from sweeps.settings.names import nested
from sweeps.settings.records import dns_records
from sweeps.settings.samples import UUID

TIMEOUT = 150
FIRST_EPHEMERAL_PORT = 32768


def enter_network():
    """Each thread has its own network, so every agent can use the default ports."""
    enter_loopback_network()
    for host in (2, 3):
        subprocess.run(["ip", "address", "add", addresses(host)[1], "dev", "lo", "nodad"], check=True)


def write_files(folder):
    signed = authority(folder / "authority").sign()
    for copy in "ab":
        (folder / copy / "ca").mkdir(parents=True)
        for key, name in {"ca_file": "ca/ca.pem", "cert_file": "cert.pem", "key_file": "key.pem"}.items():
            shutil.copy(signed[key], folder / copy / name)
    (folder / "extra").mkdir()
    (folder / "extra/meta.hcl").write_text('node_meta { sample = "value" }')


def listeners():
    """{"tcp.8500": [host]}. The host * is every address of both families."""
    found = {}
    for protocol, _, _, _, local, *_ in map(str.split, subprocess.check_output(["ss", "-Hlntu"], text=True).splitlines()):
        host, _, port = local.rpartition(":")
        if int(port) < FIRST_EPHEMERAL_PORT:
            found.setdefault(f"{protocol}.{port}", []).append(host.strip("[]"))
    return {name: sorted(set(hosts)) for name, hosts in found.items()}


def endpoint(listening, *ports):
    for port in ports:
        for host in listening.get(f"tcp.{port}", []):
            return {"*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host), port
    return None


def connect(listening, home):
    if address := endpoint(listening, 8500, 18500):
        return http.client.HTTPConnection(*address, timeout=TIMEOUT)
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.settimeout(TIMEOUT)
    connection.sock.connect(str(home / "socket"))
    return connection


def get(connection, path):
    connection.request("GET", "/v1/" + path)
    response = connection.getresponse()
    body = response.read()
    return json.loads(body) if response.status == 200 else None


def registration(connection, node):
    """None until the leader has registered the consul service, and the agent its addresses and services."""
    entry = get(connection, f"catalog/node/{node}")
    if not entry or not entry["Node"]["TaggedAddresses"] or entry["Services"].keys() != {"consul", *get(connection, "agent/services")}:
        return None
    fields = ("ID", "Node", "Datacenter", "Address", "TaggedAddresses", "Port", "Meta")
    return {name: {key: each[key] for key in fields if key in each} for name, each in (entry["Services"] | {"node": entry["Node"]}).items()}


def leaves(value, prefix=""):
    """A list stays whole, so that one difference is reported once."""
    for key, child in value.items():
        yield from leaves(child, f"{prefix}{key}.") if child and isinstance(child, dict) else [(prefix + key, child)]


def inspect(home):
    listening = listeners()
    with contextlib.closing(connect(listening, home)) as connection:
        report = wait_for(lambda: get(connection, "agent/self"), TIMEOUT, 0.1, "agent/self")
        config, node = report["DebugConfig"], report["Config"]["NodeName"]
        found = {"accepted": True, "listeners": listening | {"unix": (home / "socket").is_socket()}}
        found |= {part: report.get(part) for part in ("Config", "DebugConfig", "Member", "Meta")}
        if config["Bootstrap"] or config["BootstrapExpect"] == 1 or config["DevMode"]:
            found["catalog"] = wait_for(lambda: registration(connection, node), TIMEOUT, 0.1, "the registration")
            found["leader"] = get(connection, "status/leader")
            if address := endpoint(listening, 8600, 18600):
                found["dns"] = dns_records(address, node, config["DNSAltDomain"] or config["DNSDomain"])
        for pool, path in {"lan": "agent/members", "wan": "agent/members?wan=1"}.items():
            for member in get(connection, path) or []:
                found[pool] = {key: member[key] for key in ("Name", "Addr", "Port", "Tags")}
    # These come some time after the first election. test_unresponsive_nodes.py waits for them.
    settled = {path: value for path, value in leaves(found) if not path.endswith((".Tags.troupe_exclude", ".Tags.troupe_observer"))}
    text, node_id = json.dumps(settled), report["Config"]["NodeID"]
    return json.loads(text if node_id == UUID else text.replace(node_id, "<id>"))


def observe_case(program, case, folder):
    with tempfile.TemporaryDirectory(dir=folder) as name, open(f"{name}/log", "wb") as output:
        home = pathlib.Path(name)
        (home / "agent.json").write_text(json.dumps(nested(case.settings)))
        command = [program, "agent", "-config-file=agent.json", *case.flags]
        process, log = subprocess.Popen(command, cwd=home, stdout=output, stderr=output), (home / "log").read_text
        try:
            wait_for(lambda: process.poll() is not None or "agent running!" in log(), TIMEOUT, 0.05, "the start")
            if process.poll() is None:
                return inspect(home)
            process.wait()
            print(case, log()[-400:])  # pytest shows the cause of a refusal if the test fails
            return {"accepted": False}
        except Exception as error:
            error.add_note(f"{case}\n{log()[-2000:]}")
            raise
        finally:
            process.kill()
            process.wait()


def relative(baseline, observation):
    return changes(baseline, observation) if observation["accepted"] else observation


def observe(program, cases, folder, threads):
    write_files(folder)
    with concurrent.futures.ThreadPoolExecutor(threads, initializer=enter_network) as pool:
        found = dict(zip(cases, pool.map(lambda case: observe_case(program, case, folder), cases.values()), strict=True))
    return {name: relative(found.get(cases[name].baseline, {}), each) for name, each in found.items()}
