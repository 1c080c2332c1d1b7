"""Runs the cases of a group of commands, each in a new folder and from the seeded state."""

import contextlib
import http.server
import json
import pathlib
import shlex
import shutil
import string
import subprocess
import tempfile
import threading

from support.agent import wait_for
from support.certificates import CA, certificate
from support.identity_provider import signing_key
from support.ports import free_port
from sweeps.commands.cases import samples_of
from sweeps.commands.outcome import Outcome, state_aspects
from sweeps.commands.server import CONSTANTS, TIMEOUT, Server


class Credentials:
    def __init__(self, folder):
        ca = certificate(folder, "ca", *CA)
        self.tls = ca.issue("agent", "subjectAltName=DNS:agent.test").settings(ca)
        self.key = signing_key(folder / "jwt.pem", 2048)
        (folder / "cas").mkdir()
        shutil.copy(ca.file, folder / "cas")
        self.values = self.tls | {"ca_path": folder / "cas", "ca_pem": ca.file.read_text().strip(), "ca_key_pem": ca.key.read_text()}
        self.values |= {"jwt": self.key.sign(sub="me", exp=2**32), "public_key": json.dumps(self.key.pem)}


class FailingHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, self.headers["X-Consul-Token"]))
        self.send_error(403)

    do_PUT = do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class Runner(contextlib.ExitStack):
    def __init__(self, binary, credentials):
        super().__init__()
        self.binary, self.credentials, self.server = binary, credentials, None
        self.agents = self.enter_context(contextlib.ExitStack())
        self.failing = self.enter_context(http.server.HTTPServer(("127.0.0.1", 0), FailingHandler))
        threading.Thread(target=self.failing.serve_forever).start()
        self.callback(self.failing.shutdown)
        self.values = credentials.values | {"failing": f"127.0.0.1:{self.failing.server_port}", "free_port": free_port()}

    def start(self, **config):
        return self.agents.enter_context(contextlib.closing(Server(self.binary, self.credentials.tls, **config)))

    def prepare(self, samples):
        setup = samples.get("empty_server"), samples.get("second_agent")
        if self.server and setup == self.setup:
            return
        self.agents.close()
        self.setup, self.server = setup, self.start(**samples.get("empty_server", {}))
        if "empty_server" in samples:
            wait_for(lambda: self.server.read("/v1/acl/policies") == 403, TIMEOUT, what="the ACL system")
        else:
            self.server.seed(self.credentials.key)
        if samples["coordinates"]:
            self.server.seed_coordinate()
        if "second_agent" in samples:
            second = self.start(node="n2", **samples["second_agent"])
            second.process.expect_exit()
            self.server.values |= {f"second_{name}_port": port for name, port in second.ports.items()}
            if samples["second_agent"]["server"]:
                second.wait_until_ready()
                self.server.values["peering_token"] = second.peering_token("first")

    def state(self, samples):
        return {path.partition(" ")[0]: self.server.read(path) for path in samples["state"]}

    def run(self, command, words):
        samples = samples_of(command)
        self.prepare(samples)
        self.failing.requests = []
        with tempfile.TemporaryDirectory() as name:
            folder, seeded = pathlib.Path(name), self.state(samples)
            values = self.values | self.server.values | {"folder": name}
            inputs = self.write_inputs(folder, samples, values)
            for line in samples["before"]:
                with self.launch([], shlex.split(line), samples, values) as process:
                    assert process.wait(TIMEOUT) == 0, f"{line}: {process.stderr.read()}"
            outcome = Outcome(values, before=self.state(samples) if samples["before"] else seeded)
            with self.launch(command.split(), words, samples, values) as process:
                try:
                    self.finish(process, samples, outcome)
                finally:
                    process.kill()
            files = (path for path in folder.rglob("*") if path.is_file() and path not in inputs)
            outcome.files = {str(path.relative_to(folder)): (path.stat().st_mode, path.read_bytes()) for path in files}
        outcome.requests = self.failing.requests
        self.reset(samples, seeded, outcome)
        return outcome

    def reset(self, samples, seeded, outcome):
        if samples["restart"] and outcome.exit == 0:
            self.server = None
        elif outcome.after != seeded and not samples["asynchronous"]:
            self.server.restore(samples["state"])
            if (state := self.state(samples)) != seeded and state_aspects(state, outcome.values) != state_aspects(seeded, outcome.values):
                self.server = None

    def write_inputs(self, folder, samples, values):
        for name, text in samples["files"].items():
            (folder / name).write_bytes(self.server.snapshot if text == "$snapshot" else expand(text, values).encode())
            (folder / name).chmod(0o700)
        return set(folder.iterdir())

    def launch(self, command, words, samples, values):
        if any("$index" in word for word in words):
            entry = self.server.read(samples["index"])
            values = values | {"index": (entry[0] if isinstance(entry, list) else entry)["ModifyIndex"]}
        words, folder = [expand(word, values) for word in words], values["folder"]
        # PATH has only the stand-ins, so no case can run the machine's iptables or Envoy.
        environment = {"PATH": folder, "HOME": folder, "TZ": "UTC", "CONSUL_HTTP_ADDR": f"127.0.0.1:{self.server.port}"}
        environment |= {} if "empty_server" in samples else {"CONSUL_HTTP_TOKEN": CONSTANTS["secret"]}
        while words and words[0].startswith("CONSUL_"):
            environment.update([words.pop(0).split("=", 1)])
        with pathlib.Path(folder, "input").open() as stdin:
            streams = {"stdin": stdin, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
            return subprocess.Popen([self.binary, *command, *words], cwd=folder, env=environment, umask=0o022, **streams)

    def finish(self, process, samples, outcome):
        def changed_state():
            return state_aspects(self.state(samples), outcome.values) != state_aspects(outcome.before, outcome.values)

        if samples["daemon"]:
            process.expect_exit()
            wait_for(lambda: process.poll() is not None or changed_state(), TIMEOUT, what=f"an effect of {process.args}")
            # A proxy gets its central configuration after it appears on the agent, and before it reaches the catalog.
            wait_for(self.server.has_synced_services, TIMEOUT, what=f"the registration of {process.args}")
            outcome.after, outcome.exit = self.state(samples), process.poll()
            return
        outcome.stdout, outcome.stderr = process.communicate(timeout=TIMEOUT)
        outcome.exit = process.returncode
        if outcome.exit == 0 and samples["stops_agent"]:
            self.server.process.wait(TIMEOUT)
        if outcome.exit == 0 and samples["asynchronous"]:
            wait_for(changed_state, TIMEOUT, what=f"an effect of {process.args}")
        outcome.after = self.state(samples)


def expand(text, values):
    return string.Template(text).safe_substitute(values)
