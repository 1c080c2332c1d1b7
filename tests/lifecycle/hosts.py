"""A host that runs one agent of either program. Every boot has a new network namespace, so no connection survives it."""

import json
import shutil
import subprocess

from faults import namespaces
from faults.cluster import local_connection
from support import dns
from support.access import ROOT
from support.agent import answer, wait_for
from support.process_owner import EXIT_SECONDS, end_processes

SERVICE = "web"
DNS_PORT = 8600
PROBE_SECONDS = 5
START_SECONDS = 60


class Host:
    def __init__(self, program, switch, home, address, flags, settings):
        self.program, self.switch, self.home, self.address = program, switch, home, address
        self.name, self.data, self.log = home.name, home / "data", home / "log"
        self.flags, self.settings = list(flags), dict(settings)
        self.join = []  # the addresses for retry_join at its next boot
        self.network = self.process = None
        self.data.mkdir(parents=True)

    @property
    def is_server(self):
        return self.settings.get("server") or "-server" in self.flags or ("-dev" in self.flags and "-server=false" not in self.flags)

    def boot(self):
        self.network = namespaces.network()
        self.switch.connect(self.name, self.network, self.address)
        # With a random MAC address, the other hosts' ARP caches would delay its return.
        self.network.run("ip", "link", "set", "eth0", "address", f"02:00:00:00:00:{int(self.address.rpartition('.')[2]):02x}")
        config = self.home / "agent.json"
        config.write_text(json.dumps({"disable_update_check": True, "services": [{"name": SERVICE, "port": 80}], **self.settings}))
        flags = [f"-node={self.name}", f"-bind={self.address}", f"-data-dir={self.data}", f"-config-file={config}", *self.flags]
        flags += [f"-retry-join={address}" for address in self.join]
        command = self.network.command("setpriv", "--pdeathsig", "KILL", self.program, "agent", *flags)
        with self.log.open("ab") as log:
            # Linux shares the CPU by session, so in a common one a compiler would starve all agents.
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)
        # Or chance would decide whether the next host's first join succeeds.
        wait_for(lambda: self.has_exited() or self.get("/v1/status/leader"), START_SECONDS, 0.05, f"the API of {self.name}")

    def has_exited(self):
        return self.process.poll() is not None

    def terminate(self):
        self.process.terminate()
        self.process.wait(EXIT_SECONDS)

    def cut_power(self):
        """The link goes first, so that no peer sees its connections close."""
        self.switch.network.run("ip", "link", "delete", self.name)
        self.process.kill()
        self.process.wait()

    def close(self):
        end_processes(self.process)
        self.network.close()
        self.network = self.process = None

    def erase(self):
        shutil.rmtree(self.data)
        self.data.mkdir()

    def install_image_of(self, other):
        """Without the files that image builds for Consul delete."""
        shutil.copytree(other.data, self.data, ignore=shutil.ignore_patterns("node-id", "serf"), dirs_exist_ok=True)

    def request(self, method, path, body=None, token=ROOT, timeout=PROBE_SECONDS):
        headers = {"X-Consul-Token": token} if "acl" in self.settings else {}
        connection = local_connection(self.network, timeout)
        try:
            connection.request(method, path, body=None if body is None else json.dumps(body), headers=headers)
            return answer(connection.getresponse())
        finally:
            connection.close()

    def get(self, path, **more):
        return self.request("GET", path, **more)

    def resolve(self, name=f"{SERVICE}.service.consul"):
        """By default, the addresses of the service that every host runs."""
        with self.network.entered():
            client = dns.udp_client(DNS_PORT)
        with client:
            client.settimeout(PROBE_SECONDS)
            client.send(dns.query(name, udp_bytes=4096))
            return {record.value for record in dns.parse(client.recv(4096)).answers}
