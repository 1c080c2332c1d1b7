"""Lines for every command that the program lists. None names an agent but the one that is tested."""
import os
import re
import subprocess

from inputs import bodies
from inputs.acknowledged import LOOSE
from inputs.fillings import to_json
from inputs.routes import number_or_text, past_index
from support.agent import BINARY


def said(*words):
    done = subprocess.run([BINARY, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=20, check=False)
    return done.stdout.decode()


def listed(*group):
    """The names of all commands, by the program's own lists."""
    found = []
    for name in re.findall(r"^    (\S+)  +\S", said(*group, "-help"), re.M):
        text = said(*group, name, "-help")
        found += listed(*group, name) if "<subcommand>" in text else [" ".join([*group, name])]
    return found


# -- what stands behind a command's flags ---------------------------------------------


def texts(f, _):
    return f.several(f.text)


def loose_key(f):
    return LOOSE + f.text().replace(b"..", b"")


def key(f, _):
    return [loose_key(f)]


def loose_scope(f, _):
    return [LOOSE if f.chance(0.7) else loose_key(f)]


def at_index(flag):
    return lambda f, home: [flag + b"=" + number_or_text(past_index(f)), *loose_scope(f, home)]


def kv_input(f, home):
    """Nested JSON or YAML in a file, or an export on standard input."""
    path = home / f.any_of(["given.json", "given.yaml", "given"])
    yaml = b"%s: &x\n  %s: [%s, !!binary YWJj]\nz:\n  <<: *x\n" % (f.text(), f.text(), f.text())
    path.write_bytes(f.text(to_json(f.pairs(f.pairs)), yaml))
    return [b"-prefix=" + loose_scope(f, home)[0], f.any_of([os.fsencode(path), os.fsencode(path), b"-"])]


def child_under_lock(f, _):
    """No text is run: it might be a command of the machine that tests."""
    return [b"-timeout=1s", loose_key(f), b"true"]


def watched(f, _):
    kind, name = f.random.choice([(b"key", b"-key="), (b"keyprefix", b"-prefix="), (b"service", b"-service="), (b"event", b"-name=")])
    return [b"-type=" + kind, name + f.text()]


def file_of(make):
    """A file in the agent's home with this in it, or with anything."""
    def words(f, home):
        path = home / "given.json"
        path.write_bytes(f.text(to_json(make(f))))
        return [os.fsencode(path)]

    return words


def configuration(f):
    """Without a data directory: no agent starts with it."""
    return {"services": f.several(lambda: bodies.agent_service(f)), **f.each_of({
        "node_name": f.word, "datacenter": f.word, "domain": f.word, "node_meta": f.pairs, "log_level": f.word, "tags": f.word,
        "limits": lambda: {"http_max_conns_per_client": f.number(), "kv_max_value_size": f.number()},
        "dns_config": lambda: {"node_ttl": f.duration(), "service_ttl": f.pairs(f.duration), "udp_answer_limit": f.number()}})}


# A command that is not here makes the test fail.
ACL = ["bootstrap", "refused", "set-agent-token", "why", "node reinstate", "node list-revoked",
       "tokenless-agents status", "tokenless-agents allow", "tokenless-agents deny",
       *(f"{kind} {what}" for kind in ("auth-method", "binding-rule", "policy", "role")
         for what in ("create", "delete", "list", "read", "update")),
       *(f"templated-policy {what}" for what in ("list", "preview", "read")),
       *(f"token {what}" for what in ("clone", "create", "delete", "list", "read", "update"))]
COMMANDS = {
    **{f"acl {name}": texts for name in ACL}, "login": texts, "logout": texts,
    "acl node revoke": lambda f, _: [b"revoked-" + f.text()],  # a registered node would lose its rows
    "agent": lambda f, home: [b"-bind=127.0.0.1", b"-http-port=-1", b"-dns-port=-1", b"-config-file", *file_of(configuration)(f, home)],
    "catalog datacenters": texts, "catalog nodes": texts, "catalog services": texts, "catalog instances": texts,
    "operator external-checks": texts,
    "status": texts, "completion": texts, "services list": texts,
    "manual": None,  # needs no agent: see test_status_manual.py
    "config copy": texts, "config delete": texts, "config list": texts, "config read": texts, "config write": file_of(bodies.config_entry),
    "connect ca csr": texts, "connect ca get-config": texts, "connect ca set-config": file_of(bodies.authority),
    "connect expose": texts,
    # They start Envoy, change the firewall or dial what a flag names: see test_connect_envoy.py and test_troubleshoot.py.
    "connect envoy": None, "connect redirect-traffic": None, "troubleshoot proxy": None, "troubleshoot upstreams": None,
    "connect proxy": None,  # listens until it is ended: see test_mesh_proxy.py
    "connect sidecar-host": None,  # deletes files where a flag says: see test_sidecar_host.py
    "data-dir export": None, "data-dir inspect": None, "data-dir recover": None,  # need no agent: see test_quorum_loss.py
    "debug": None,  # writes files where it is called: see test_debug_command.py
    "event": texts,
    "exec": lambda f, _: [b"-wait=10ms", b"-wait-repl=1ms", *texts(f, _)],  # which no agent here runs
    "force-leave": texts, "help": texts, "info": texts,
    **{f"intention {name}": texts for name in ("check", "create", "delete", "get", "list", "match", "observed", "suggest", "why")},
    "join": lambda f, _: [f.closed], "keygen": texts, "keyring": texts,
    "kv delete": key, "kv export": key, "kv get": key, "kv list": key, "kv import": lambda *_: [b"-"],
    "kv apply": kv_input, "kv rollback": at_index(b"-to"), "kv diff": at_index(b"-change"), "kv history": loose_scope,
    "kv track": loose_scope, "kv untrack": loose_scope, "kv purge": loose_scope, "kv quota": loose_scope,
    "kv accept": loose_scope, "kv revert": loose_scope,
    "kv put": lambda f, _: [loose_key(f), f.text(b"-", b"abc")],
    "leave": None,  # ends the agent, so it comes last: see test_every_input.py
    "lock": child_under_lock, "maint": texts, "members": texts, "monitor": texts,
    "operator autopilot get-config": texts, "operator autopilot set-config": texts, "operator autopilot state": texts,
    "operator raft list-peers": texts, "operator raft remove-peer": texts, "operator raft transfer-leader": texts,
    "operator upgrade finalize": texts, "operator upgrade status": texts,
    "operator cluster accept": texts, "operator cluster discard": texts, "operator cluster forget": texts,
    "operator cluster adopt": texts, "operator replication resume": texts, "operator replication status": texts,
    "operator usage instances": texts, "operator usage callers": texts, "operator utilization": texts,
    **{f"peering {name}": texts for name in ("delete", "establish", "exported-services", "generate-token", "list", "read")},
    "reload": texts, "rtt": lambda f, _: [f.text(b"n1"), f.text(b"n1")],
    "secure": None,  # writes files: see test_secure.py
    "services deregister": file_of(lambda f: {"service": bodies.agent_service(f)}),
    "services export": texts, "services exported-services": texts, "services imported-services": texts,
    "services register": file_of(lambda f: {"service": bodies.agent_service(f)}),
    "services update": lambda f, _: [b"-id=" + f.text(), b"-add-tag=" + f.text()],
    "session create": texts, "session destroy": texts, "session list": texts, "session read": texts, "session renew": texts,
    "migrate export": lambda f, home: [b"-consul-version=1.14", b"-output", os.fsencode(home / "exported"), *file_of(configuration)(f, home)],
    "migrate save": lambda _, home: [b"-timeout=1ms", os.fsencode(home / "final")],
    # These run other programs and change systemd units: see under_consul/test_systemd.py.
    "migrate abort": None, "migrate servers": None, "migrate step": None, "migrate switch": None,
    "migrate check": texts, "migrate verify": lambda f, home: [b"-snapshot", *file_of(configuration)(f, home)],
    "snapshot agent": None,  # goes on until it is ended: see test_snapshots.py
    "snapshot decode": file_of(configuration), "snapshot inspect": file_of(configuration), "snapshot restore": file_of(configuration),
    "snapshot save": lambda _, home: [os.fsencode(home / "saved")],
    "sync kubernetes": None,  # runs until it is stopped: see test_kubernetes_sync.py
    "timeline": texts, "tls ca create": None, "tls cert create": None,  # write files where they are called: see test_tls.py
    "validate": file_of(configuration), "version": texts, "watch": watched,
}
VALUES = {b"prefix": loose_key, b"at": lambda f: number_or_text(past_index(f)),
          b"token-file": lambda f: f.text().translate(None, b"./")}  # no directory: to read one ends the command


class command:
    """One that the program has, with its flags by its own help."""

    def __init__(self, name):
        self.name = name
        # The agent is given by the environment. The flags of `agent` might lead it anywhere.
        found = [] if name == "agent" else re.findall(r"^  -([\w-]+)(=<value>)?$", said(*name.split(), "-help"), re.M)
        self.flags = [(flag.encode(), bool(takes)) for flag, takes in found if not flag.endswith("http-addr")]

    def words(self, f, home):
        f.begin_request()
        flags = [b"-" + flag + (b"=" + VALUES.get(flag, f.__class__.text)(f) if takes else b"")
                 for flag, takes in self.flags if f.chance(0.1)]
        if any(flag.startswith(b"-watch-service=") for flag in flags):
            flags.append(b"-for=10ms")  # the default is two minutes
        behind = COMMANDS[self.name](f, home)
        return [*self.name.split(), *(word.replace(b"\0", b"") for word in flags + behind)]

    def run(self, f, agent):
        """Ends it if it follows the agent's log, timeline or state; else it has to end by itself, with an exit code."""
        words = self.words(f, agent.home)
        given = f.text(to_json([{"key": loose_key(f), "flags": f.number(), "value": f.value(b"YWJj")} for _ in range(3)]))
        environment = {**os.environ, "CONSUL_HTTP_ADDR": f"127.0.0.1:{agent.port}"}
        goes_on = self.name in ("monitor", "watch") or b"-follow" in words
        try:
            code = subprocess.run([BINARY, *words], input=given, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                  timeout=0.1 if goes_on else 20, check=False).returncode
        except subprocess.TimeoutExpired:
            code = 0 if goes_on else "none in time"
        assert code in range(128), f"exit code {code} of {words}"
