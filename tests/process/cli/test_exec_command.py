"""`troupe exec` has a program run by the agents that allow it, and shows what comes of it."""

import base64
import json
import re
import signal
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.command import command
from support.held_response import HeldResponse

ALLOWED = {"disable_remote_exec": False}
ROOT = "11111111-2222-3333-4444-555555555555"


def member(agents, server, name, **config):
    """A client agent in the server's pool."""
    agent = agents(f"-node={name}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, wait=False, config=config)
    wait_for(lambda: agent.get("/v1/kv/?keys").status in (200, 404), 30, what="a server to ask")
    return agent


def may_have_sessions(agent):
    node = agent.get("/v1/agent/self", headers={"X-Consul-Token": ROOT}).json()["Config"]["NodeName"]
    return "serfHealth" in agent.get(f"/v1/health/node/{node}", headers={"X-Consul-Token": ROOT}).text


def run(agent, *words, wait="2s", **more):
    wait_for(lambda: may_have_sessions(agent), what="the node's health")
    return command(agent, "exec", f"-wait={wait}", *words, **more)


def begun(agent, program):
    words = [BINARY, "exec", f"-http-addr=127.0.0.1:{agent.port}", program]
    return subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def nothing_is_left(agent, token=""):
    headers = {"X-Consul-Token": token}
    return agent.get("/v1/kv/?keys", headers=headers).json() == [] and agent.get("/v1/session/list", headers=headers).json() == []


def test_every_node_that_allows_it_runs_it(agents):
    server = agents(config=ALLOWED)
    member(agents, server, "n2", **ALLOWED)
    deaf = member(agents, server, "n3")
    done = run(server, "echo one; echo two >&2; echo at $((40 + 2))")
    assert (done.returncode, done.stderr) == (0, "")
    lines = done.stdout.splitlines()
    for node in ("n1", "n2"):
        of_node = [line for line in lines if f" {node}: " in line]
        assert of_node == [*(f"    {node}: {text}" for text in ("one", "two", "at 42", "")), f"==> {node}: finished with exit code 0"]
    assert lines[-1] == "2 / 2 node(s) completed / acknowledged"
    assert "n3" not in done.stdout and "remote exec" not in deaf.log_text()
    assert nothing_is_left(server)


def test_without_the_setting_nothing_runs(agents, tmp_path):
    agent = agents()
    done = run(agent, f"touch {tmp_path}/here", wait="300ms")
    assert (done.returncode, done.stdout) == (0, "0 / 0 node(s) completed / acknowledged\n")
    assert not list(tmp_path.iterdir()) and nothing_is_left(agent)


def test_filters_say_who_is_meant(agents):
    server = agents(config=ALLOWED)
    second = member(agents, server, "n2", **ALLOWED)
    assert second.put("/v1/agent/service/register", {"Name": "web", "Tags": ["blue"]}).status == 200
    for words in (["-node=2$"], ["-service=^web$"], ["-service=web", "-tag=blue"]):
        done = run(server, *words, "true")
        assert (done.returncode, done.stdout) == (0, "==> n2: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n"), words


def test_what_fails_is_told_by_the_exit_code(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "exit 3")
    assert (done.returncode, done.stdout) == (2, "==> n1: finished with exit code 3\n1 / 1 node(s) completed / acknowledged\n")
    done = run(agent, "kill -9 $$")
    assert done.returncode == 2 and "finished with exit code -1" in done.stdout


@pytest.mark.no_sanitizer("TSan hides the error of a failed exec", only="thread")
def test_a_missing_program_is_named(agents):
    done = run(agents(config=ALLOWED), "-shell=false", "/nosuch/program", "x")
    assert done.returncode == 2 and "finished with exit code 255" in done.stdout
    assert "    n1: fork/exec /nosuch/program: no such file or directory\n" in done.stdout


def test_scripts_and_arguments_arrive_as_they_are(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "-shell=false", "printf", "%s|", "a b", "$HOME", "ü")
    assert "    n1: a b|$HOME|ü|\n" in done.stdout
    script = "#!/usr/bin/env python3\nimport sys\nprint(sys.argv[0].startswith('/'), 6 * 7)\n"
    done = run(agent, "-", given=script)
    assert "    n1: True 42\n" in done.stdout and done.returncode == 0


def test_a_long_silence_is_no_end(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "-verbose", "sleep 3; echo late", wait="700ms")
    assert "    n1: late\n" in done.stdout and "==> n1: heartbeat received\n" in done.stdout
    assert done.returncode == 0
    for text in (
        r"Created remote execution session: [\w-]{36}",
        "Uploaded remote execution spec",
        r"Fired remote execution event: [\w-]{36}",
        "==> n1: acknowledged",
        r"Completed in [\d.]+ seconds",
    ):
        assert re.search(f"^{text}$", done.stdout, re.M), text


def test_much_output_comes_in_order_and_in_whole_lines(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "seq 1 20000")
    shown = [line.removeprefix("    n1: ") for line in done.stdout.splitlines() if line.startswith("    n1: ")]
    assert [text for text in shown if text] == [str(number) for number in range(1, 20001)]


def test_output_without_an_end_is_cut(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "head -c 3000000 /dev/zero | tr '\\0' x", seconds=60)
    assert done.stdout.count("x") in range(1 << 20, (1 << 20) + 100)
    assert "(output truncated: size limit reached)" in done.stdout and done.returncode == 0


def test_what_a_program_leaves_running_does_not_hold_it_up(agents):
    agent = agents(config=ALLOWED)
    done = run(agent, "sleep 60 & echo started $!")
    assert done.returncode == 0
    subprocess.run(["kill", re.search(r"started (\d+)", done.stdout)[1]], check=True)


def test_an_interrupted_command_takes_its_job_back(agents):
    agent = agents(config=ALLOWED)
    wait_for(lambda: may_have_sessions(agent), what="the node's health")
    with begun(agent, "sleep 60") as started:
        wait_for(lambda: "/out/" in agent.get("/v1/kv/_rexec/?keys").text, what="a sign of life")
        started.send_signal(signal.SIGINT)
        assert started.wait(20) == 1
    assert nothing_is_left(agent)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_a_signal_during_setup_leaves_no_session(agents, number):
    agent = agents(config=ALLOWED)
    wait_for(lambda: may_have_sessions(agent), what="the node's health")
    program = ["env", "--default-signal=HUP", BINARY, "exec"]
    with HeldResponse(agent, "/session/create") as response, subprocess.Popen([*program, response.flag, "true"]) as started:
        response.wait()
        started.send_signal(number)
        response.release()
    assert nothing_is_left(agent) and started.returncode == 1


def test_programs_end_with_the_agent(agents, tmp_path):
    agent = agents(config=ALLOWED)
    file = tmp_path / "pid"
    wait_for(lambda: may_have_sessions(agent), what="the node's health")
    with begun(agent, f"echo $$ >{file}; (sleep 60; sleep 60)") as started:
        wait_for(lambda: file.exists() and file.read_text().endswith("\n"), what="the program")
        started.kill()
    pid = int(file.read_text())
    assert subprocess.run(["kill", "-0", str(pid)], check=False).returncode == 0, "it outlives the command"
    agent.stop()
    wait_for(lambda: subprocess.run(["kill", "-0", str(pid)], stderr=subprocess.DEVNULL, check=False).returncode, what="its end")


@pytest.mark.parametrize(
    "words, why",
    [
        ([], "Must specify a command to execute"),
        (["-node=(", "true"], "Failed to compile node filter regexp: error parsing regexp: missing closing ): `(`"),
        (["-tag=x", "true"], "Cannot provide tag filter without service filter."),
        (["-shell=false", "-"], "Cannot configure -shell=false when reading from stdin"),
        (["-prefix=/x", "true"], "Invalid key. Key must not begin with a '/': /x"),
    ],
)
def test_what_makes_no_sense_is_refused(agents, words, why):
    agent = agents()
    done = run(agent, *words)
    assert done.returncode == 1 and done.stderr.splitlines()[0].endswith(why)
    assert nothing_is_left(agent)


# -- as Consul's command asks and its agents answer -----------------------------------------------


class by_hand:
    """The command's side over the API, so that each key can be seen."""

    def __init__(self, agent, prefix="_rexec"):
        self.agent, self.prefix = agent, prefix
        wait_for(lambda: may_have_sessions(agent), what="the node's health")
        self.session = agent.put("/v1/session/create", {"Behavior": "delete", "TTL": "15s"}).json()["ID"]
        self.folder = f"{prefix}/{self.session}/"

    def ask(self, job):
        assert self.agent.put(f"/v1/kv/{self.folder}job?acquire={self.session}", job).text == "true"
        self.fire()

    def fire(self, session=None):
        payload = json.dumps({"Prefix": self.prefix, "Session": session or self.session})
        assert self.agent.put("/v1/event/fire/_rexec", payload).status == 200

    def told(self):
        found = self.agent.get(f"/v1/kv/{self.folder}?recurse").json()
        assert all(entry["Session"] == self.session for entry in found), "they go with the session"
        return {entry["Key"].removeprefix(self.folder): base64.b64decode(entry["Value"] or "").decode() for entry in found[:]}

    def result(self):
        return wait_for(lambda: (lambda told: "n1/exit" in told and told)(self.told()), what="an exit code")


def test_the_keys_are_those_of_consul(agents):
    asked = by_hand(agents(config=ALLOWED), prefix="other/place")
    asked.ask({"Command": "echo hello; exit 7", "Wait": 2_000_000_000})
    told = asked.result()
    told.pop("job")
    assert told == {"n1/ack": "", "n1/out/00000": "hello\n", "n1/exit": "7"}


def test_events_that_make_no_sense_run_nothing(agents):
    agent = agents(config=ALLOWED)
    asked = by_hand(agent)
    asked.fire()  # there is no job
    wait_for(lambda: "remote exec: failed to read the job" in agent.log_text(), what="the first complaint")
    asked.ask("no JSON")
    wait_for(lambda: "remote exec: failed to decode the job" in agent.log_text(), what="the second")
    asked.fire("../../app")
    wait_for(lambda: "remote exec: failed to decode event: the session is not a UUID" in agent.log_text(), what="the third")
    assert list(asked.told()) == ["job"]


def test_a_job_whose_session_is_gone_is_not_begun(agents, tmp_path):
    agent = agents(config=ALLOWED)
    asked = by_hand(agent)
    # A key that outlives the session.
    assert agent.put(f"/v1/kv/{asked.folder}job", {"Command": f"touch {tmp_path}/here", "Wait": 1}).text == "true"
    assert agent.put(f"/v1/session/destroy/{asked.session}").text == "true"
    asked.fire()
    wait_for(lambda: "remote exec: failed to write the job's result" in agent.log_text(), what="the refusal")
    assert not list(tmp_path.iterdir())


# -- access control -----------------------------------------------------------------------------


@pytest.mark.parametrize("setting", ["block", "old"])
@pytest.mark.safety
def test_the_agent_writes_by_its_own_token(agents, setting):
    own = "22222222-2222-3333-4444-555555555555"
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}
    config = {"acl": acl, **ALLOWED}
    if setting == "block":
        acl["tokens"]["agent"] = own
    else:
        config["acl_agent_token"] = own
    agent = agents(config=config, wait=False)
    root = {"X-Consul-Token": ROOT}
    wait_for(lambda: agent.get("/v1/acl/policies", headers=root).status == 200, what="access control")
    refused = run(agent, "true", CONSUL_HTTP_TOKEN=ROOT, wait="500ms")
    assert refused.stdout == "0 / 0 node(s) completed / acknowledged\n", "nobody knows its token yet"
    rules = 'key_prefix "_rexec" { policy = "write" }'
    assert agent.put("/v1/acl/policy", {"Name": "exec", "Rules": rules}, headers=root).status == 200
    made = agent.put("/v1/acl/token", {"SecretID": own, "Policies": [{"Name": "exec"}]}, headers=root)
    assert made.status == 200, made.text
    done = run(agent, "true", CONSUL_HTTP_TOKEN=ROOT)
    assert (done.returncode, done.stdout) == (0, "==> n1: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n"), done.stderr
    assert nothing_is_left(agent, ROOT)
    denied = run(agent, "true")
    assert denied.returncode == 1 and "Permission denied" in denied.stderr
    assert own not in agent.log_text()
