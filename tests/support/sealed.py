"""Datacenters as `troupe secure` makes them, on addresses of their own, so that all ports are the usual ones."""

import functools
import glob
import itertools
import os
import pathlib
import re
import ssl
import subprocess

from faults.cluster import BUILD, preloading
from support.agent import BINARY, wait_for
from support.ports import free_port

_numbers = itertools.count(1)


def own_address():
    """Of the loopback network, and no other living process's."""
    return f"127.{1 + os.getpid() // 250 % 250}.{1 + os.getpid() % 250}.{next(_numbers)}"


def run(*words, **environment):
    given = {**os.environ, **environment}
    return subprocess.run([BINARY, *words], capture_output=True, text=True, check=False, env=given, timeout=30)


@functools.cache
def _libfaketime():
    return pathlib.Path(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0])


def days_ago(days):
    """The environment of a process whose clock is so far behind, or ahead if negative.

    The faketime program would intercept signals, and fails if a killed process with the same ID has left its semaphore behind.
    """
    return {
        **preloading(BUILD / "tests/faults/true_timers.so", _libfaketime()),
        "FAKETIME": f"{-days:+}d",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "FAKETIME_FORCE_MONOTONIC_FIX": "0",
    }


def restart(nodes, clock=None):
    """Kills all, then starts all with that clock, or the true one."""
    for each in nodes:
        each.kill()
    for each in nodes:
        each.environment = {**os.environ, **(clock or {})}
        each.start(wait=False)


def logs(agent, text, seconds=60):
    wait_for(lambda: text in agent.log_text(), seconds, what=f'"{text}" in the log')


class sealed_datacenter:
    """`clock`: see days_ago(). With `primary`, a secondary of that one."""

    def __init__(self, agents, folder, uses=1, clock=None, wan=False, primary=None, **settings):
        self.agents, self.folder, self.clock, self.wan = agents, folder, clock or {}, wan or bool(primary)
        self.address = own_address()
        where = [f"-config-dir={folder / 'first'}", f"-bind={self.address}"]
        if primary:
            self.token = primary.token
            self.federation_token = primary.operator("secure", "federate", "dc2").split()[-1]
            made = run("secure", "join", "-server", *where, self.federation_token, **self.clock)
        else:
            made = run("secure", "-datacenter=DC1", *where, f"-uses={uses}", **self.clock)
        assert made.returncode == 0, made.stderr
        if not primary:
            self.token = re.search(r"CONSUL_HTTP_TOKEN\):\n +(\S+)", made.stdout)[1]
            self.line = "join", re.search(r"secure join (eyJ\S+)", made.stdout)[1]
            self.server_line = "join", re.search(r"secure join -server (\S+)", made.stdout)[1]
        self.headers = {"X-Consul-Token": self.token}
        self.first = self.start("first", self.address, **settings)

    def start(self, name, address, wait=True, **settings):
        """The agent whose configuration lies in that folder."""
        ports = {"http": free_port(), "dns": -1, "grpc": -1, "grpc_tls": -1, "serf_wan": 8302 if self.wan else -1}
        settings = {"ports": ports, "retry_interval": "1s", "retry_interval_wan": "1s", **settings}
        flags = [f"-config-dir={self.folder / name}", f"-bind={address}", f"-node={name}", f"-https-port={free_port()}"]
        agent = self.agents(*flags, port=settings["ports"]["http"], config=settings, server=False, wait=False, environment=self.clock)
        if wait:
            wait_for(agent.has_leader, 60, what="a leader")
        return agent

    def join(self, name, *flags, line=None, wait=True, **settings):
        """One more, by a line that was printed."""
        address = own_address()
        word, token = line or (self.server_line if "-server" in flags else self.line)
        done = run("secure", word, *flags, f"-config-dir={self.folder / name}", f"-bind={address}", token, **self.clock)
        assert done.returncode == 0, done.stderr
        return self.start(name, address, wait, **settings)

    def environment(self, agent=None):
        return {"CONSUL_HTTP_ADDR": f"127.0.0.1:{(agent or self.first).port}", "CONSUL_HTTP_TOKEN": self.token}

    def operator(self, *words, at=None):
        """What a command prints, once the management token is known there."""
        self.wait_until_serving(at or self.first)
        done = run(*words, **self.environment(at))
        assert done.returncode == 0, done.stderr
        return done.stdout

    def new_line(self, *flags, at=None):
        return "join", self.operator("secure", "token", *flags, at=at).split()[-1]

    def wait_until_serving(self, agent, query=""):
        wait_for(lambda: self.put(agent, f"/v1/kv/serving{query}", "1").status == 200, 90, every=0.1, what=f"a write{query}")

    def wait_for_voters(self, count, at=None):
        def voters():
            answer = self.get(at or self.first, "/v1/operator/raft/configuration")
            return answer.status == 200 and sum(each["Voter"] for each in answer.json()["Servers"])

        wait_for(lambda: voters() == count, 90, every=0.1, what=f"{count} voters")

    def rotate(self, bits, *followers):
        """Makes a new root, and waits until those agents have a certificate of it."""
        wanted = {"Config": {"PrivateKeyType": "ec", "PrivateKeyBits": bits}}
        wait_for(lambda: self.put(self.first, "/v1/connect/ca/configuration", wanted).status == 200, 60, what="a rotation")
        [root] = [each["RootCert"] for each in self.roots() if each["Active"]]
        for each in (self.first, *followers):
            wait_for(lambda each=each: root in (each.data_dir / "credentials" / "agent.pem").read_text(), 60, what="a new certificate")
        # The server loads the file only after it has synced the folder.
        https = "127.0.0.1", int(self.first.command[-1].removeprefix("-https-port="))
        stored = self.first.data_dir / "credentials" / "agent.pem"
        wait_for(lambda: ssl.get_server_certificate(https, timeout=10) in stored.read_text(), 60, what="the new certificate in use")

    def roots(self, at=None):
        answer = self.get(at or self.first, "/v1/connect/ca/roots")
        return answer.json()["Roots"] if answer.status == 200 else []

    def get(self, agent, path):
        return agent.get(path, headers=self.headers)

    def put(self, agent, path, body=None):
        return agent.put(path, body, headers=self.headers)
