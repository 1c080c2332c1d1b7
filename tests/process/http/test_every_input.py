"""Every kind of text, number and nesting, over every route, command and question of DNS: nothing of it ends a server,
none of its answers is broken, and killed and started again it has all that it acknowledged."""
import pathlib
import time

import pytest

from inputs import commands, questions, routes
from inputs.acknowledged import acknowledged
from inputs.exchange import exchange, gave_no_answer
from inputs.fillings import fillings
from inputs.found import begin_anew, everything
from inputs.seeds import seeds
from support.ports import free_port
from support.sanitizers import IS_SANITIZED
from support.sizes import size

ROUNDS = size(1, 2)
QUESTIONS = 200
MEGABYTES_MAX = 300
KEY = "AAAAAAAAAAAAAAAAAAAAAA=="  # of the gossip: there is none to speak to

# Writing routes are asked more often than others.
# Whoever shows no token may do everything: so access control is asked all the time, and all of it can be reached.
ROOT = "11111111-2222-3333-4444-555555555555"
ACL = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "default": ROOT}}
WRITING = {"/v1/kv/": 120, "/v1/txn": 60, "/v1/catalog/register": 60, "/v1/agent/service/register": 30, "/v1/agent/check/register": 20,
           "/v1/session/create": 20, "/v1/query": 20, "/v1/kv-apply": 30, "/v1/kv-history/tracked": 20, "/v1/kv-history/rollback": 15}
READING = 5
ENDLESS = {"/v1/agent/monitor", "/v1/agent/metrics/stream"}


class life:
    """What a seed makes of a server."""

    def __init__(self, agent, dns_port, seed, closed_port):
        self.agent = agent
        self.dns_port = dns_port
        self.fill = fillings(seed, closed_port)
        self.kept = acknowledged()
        self.connection = exchange(agent.port)
        self.methods = {pattern: self.methods_of(pattern) for pattern in routes.patterns()}
        self.commands = [commands.command(name) for name in commands.listed()]

    def methods_of(self, pattern):
        return [each for each in self.agent.request("OPTIONS", pattern).headers["allow"].split(",") if each != "OPTIONS"]

    # -- a round ----------------------------------------------------------------------

    def live(self):
        """Everything that can be asked, in any order."""
        steps = [(self.send, pattern) for pattern in self.methods for _ in range(self.share_of(pattern))]
        steps += [(self.run, command) for command in self.commands if commands.COMMANDS[command.name]]
        steps += [(self.ask, of_type) for of_type in questions.types() for _ in range(QUESTIONS // 10)]
        self.fill.random.shuffle(steps)
        for step, what in steps:
            step(what)
        self.connection.close()
        began = time.monotonic()
        assert self.agent.has_leader()
        assert time.monotonic() - began < 2, "it is busy with what it was sent"
        assert IS_SANITIZED or self.megabytes() < MEGABYTES_MAX

    def share_of(self, pattern):
        if pattern == "/v1/agent/leave":
            return 0
        return WRITING.get(pattern, READING)

    def megabytes(self):
        status = pathlib.Path(f"/proc/{self.agent.process.pid}/status").read_text()
        return int(status.split("RssAnon:")[1].split()[0]) // 1024

    def leave(self):
        """What ends it is asked last."""
        if self.fill.chance(0.5):
            assert self.agent.put("/v1/agent/leave").status == 200
        else:
            commands.said("leave", f"-http-addr=127.0.0.1:{self.agent.port}")
        assert self.agent.process.wait(20) == 0

    # -- what is asked ----------------------------------------------------------------

    def send(self, pattern):
        request = routes.make_request(self.fill, pattern, self.methods[pattern])
        given = request.to_bytes()
        is_read = request.method == "GET" or pattern == "/v1/discovery-chain/"
        may_wait = is_read and {b"index", b"hash"} & set(request.parameters())
        try:
            answer = self.connection.ask(given, request.method, 0.02 if may_wait else 15, pattern in ENDLESS)
            if answer:
                answer.check()
                self.learn(request, answer)
        except gave_no_answer:
            assert may_wait, f"no answer to {given[:2000]}"
        except Exception as why:
            raise AssertionError(f"{given[:2000]}: {why!r}") from why

    def learn(self, request, answer):
        self.kept.note(request, answer)
        kind = {"/v1/session/create": "session", "/v1/query": "query"}.get(request.pattern)
        if kind and request.method != "GET" and answer.status == 200:
            self.fill.known[kind].append(answer.json()["ID"].encode())
        if request.pattern == "/v1/kv-apply" and answer.status == 200 and answer.json()["Index"]:
            self.fill.known["index"].append(answer.json()["Index"])

    def run(self, command):
        command.run(self.fill, self.agent)
        if command.name.startswith("services"):
            self.kept.forget("agent service")
            self.kept.forget("agent check")

    def ask(self, of_type):
        packet, is_good = questions.question(self.fill, of_type)
        try:
            questions.ask(self.dns_port, packet, is_good, over_tcp=self.fill.chance(0.3))
        except Exception as why:
            raise AssertionError(f"{packet}: {why!r}") from why


@pytest.mark.safety
@pytest.mark.long
@pytest.mark.scaled
def test_no_input_ends_a_server(agents, closed_port):
    for seed in seeds():
        ports = {"http": free_port(), "dns": free_port(), "server": free_port(), "serf_lan": free_port(), "serf_wan": free_port(),
                 "grpc": -1, "grpc_tls": -1}
        agent = agents(f"-encrypt={KEY}", port=ports["http"], config={"ports": ports, "acl": ACL})
        of_server = life(agent, ports["dns"], seed, closed_port)
        for _ in range(ROUNDS):
            of_server.live()
            before = everything(agent)
            assert not of_server.kept.missing(before)
            begin_anew(agent, before)
        of_server.leave()
        agent.close()
