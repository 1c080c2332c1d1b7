"""Small requests at the highest rate, from wrk and dnsperf."""

import itertools
import re
import signal
import subprocess
import time

from .agents import HOST, BenchmarkError, require, wait_for
from .data import KEYS
from .measuring import CpuMeter, Figures, Load, Round, cpu_us, settle

KEY = "/v1/kv/bench/%d"
WARM_UP = 10  # requests per connection that are not measured, so that neither are the TLS handshakes

# wrk itself counts only statuses from 400 as errors. Every PUT has a new value, because a server may skip an unchanged one.
WRK_SCRIPT = """
local method, path, keys, stamp, warm_up, session
local threads, count, responses = {}, 0, 0
failures = 0
io.stdout:setvbuf("line")
function setup(thread) table.insert(threads, thread) end
function init(args)
  method, path, keys, stamp, warm_up, session = args[1], args[2], tonumber(args[3]), args[4], tonumber(args[5]), args[6]
end
function request()
  count = count + 1
  local body = method == "PUT" and string.format("%40s%60d", stamp, count) or nil
  local lock = session and (count % 2 == 0 and "?acquire=" or "?release=") .. session or ""
  return wrk.format(method, string.format(path, count % keys) .. lock, nil, body)
end
function response(status, headers, body)
  responses = responses + 1
  if responses == warm_up + 1 then io.write("warm\\n") end
  if status < 200 or status > 299 or body == "false" or #body < 3 then failures = failures + 1 end
end
function done(summary, latency)
  local errors, failed = summary.errors, 0
  for _, thread in ipairs(threads) do failed = failed + thread:get("failures") end
  io.write(string.format("result %d %d %d %d\\n", summary.requests, latency:percentile(50),
    failed, errors.connect + errors.read + errors.write + errors.timeout))
end
"""


def run_wrk(turn: Round, arguments: list[str]) -> tuple[str, float, float]:
    """Returns wrk's output, and the seconds and the agents' CPU time from the end of the warm-up."""
    command = ["wrk", "-t1", f"-d{int(turn.seconds) + 30}s", "--timeout=30s", *arguments]
    settle(turn.involved)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout
        output = ""
        try:
            # wrk takes only whole seconds, so it is interrupted. It handles the signal once it has printed "Running".
            while not ("Running" in output and "warm" in output) and (line := process.stdout.readline()):
                output += line
            began, before = time.monotonic(), cpu_us(turn.involved)
            time.sleep(turn.seconds)
        finally:
            process.send_signal(signal.SIGINT)
        output += "".join(itertools.takewhile(lambda line: "Thread Stats" not in line, process.stdout))
        took = time.monotonic() - began
        return output + process.stdout.read(), took, settle(turn.involved) - before


def wrk(turn: Round, method: str, path: str, connections: int = 64, session: str = "") -> Figures:
    script = turn.cluster.folder / "load.lua"
    script.write_text(WRK_SCRIPT)
    arguments = [f"-c{connections}", f"--script={script}", f"{'https' if turn.target.tls else 'http'}://{HOST}:{turn.target.port}"]
    arguments += ["-H", f"X-Consul-Token: {turn.cluster.token}"] if turn.cluster.token else []
    arguments += ["--", method, path, str(KEYS), str(time.time_ns()), str(WARM_UP * connections)]
    output, took, used = run_wrk(turn, arguments + ([session] if session else []))
    result = re.search(r"^result (.*)$", output, re.MULTILINE)
    requests, latency_us, failed, socket_errors = map(int, result[1].split()) if result else [0] * 4
    requests -= WARM_UP * connections
    if failed or socket_errors or requests <= 0:
        raise BenchmarkError(f"{method} {path}: {failed} failed requests, {socket_errors} socket errors:\n{output}")
    return {"cpu_us": used / requests, "latency_ms": latency_us / 1e3, "rate": requests / took}


def http_load(method: str, path: str = KEY, connections: int = 64) -> Load:
    return lambda turn: wrk(turn, method, path, connections)


def locks(turn: Round) -> Figures:
    """Acquires and releases one key in turn. wrk discards its first request, so it starts with an acquisition."""
    session = turn.target.json("/v1/session/create", {"Checks": [], "NodeChecks": []})["ID"]
    return wrk(turn, "PUT", f"/v1/kv/bench/lock-{session}", 1, session)


def new_connections(turn: Round) -> Figures:
    """Not from wrk, which resumes TLS sessions."""
    meter = CpuMeter(turn.involved)
    responses = [turn.target.request(KEY % 0) for _ in turn.repetitions()]
    return {"cpu_us": meter.stop() / len(responses)}


def elections(turn: Round) -> Figures:
    def term() -> int:
        return int(turn.cluster.leader().json("/v1/agent/self")["Stats"]["raft"]["term"])

    before = term()
    return wrk(turn, "PUT", KEY) | {"election_count": term() - before}


def writes_with_state_checks(turn: Round) -> Figures:
    figures, enabled = wrk(turn, "PUT", KEY), turn.cluster.setup.state_check_interval != "0s"
    wait_for(lambda: bool(turn.target.metric("raft_state_check_hash_count")) == enabled, "the state to be hashed as configured")
    return figures


def dns(turn: Round) -> Figures:
    questions = turn.cluster.folder / "questions"
    questions.write_text("web.service.consul A\n")
    command = ["dnsperf", "-s", HOST, "-p", str(turn.target.ports["dns"]), "-d", str(questions), "-q", "64"]
    meter = CpuMeter(turn.involved)
    # On a busy machine, a very short run can end before its first query.
    limit = ["-l", str(turn.seconds)] if turn.seconds >= 0.2 else ["-n", "1000"]
    output = subprocess.check_output(command + limit, text=True)
    answered = re.findall(r"Response codes:\s+NOERROR (\d+) \(100.00%\)$", output, re.MULTILINE)
    require(answered, f"DNS lookups failed:\n{output}")
    return {"cpu_us": meter.stop() / int(answered[0])}
