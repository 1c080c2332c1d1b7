"""Small requests at the highest rate, from wrk and dnsperf."""

import re
import signal
import subprocess
import time

from .agents import HOST, BenchmarkError, require, wait_for
from .data import KEYS
from .measuring import CpuMeter, Figures, Load, Round

KEY = "/v1/kv/bench/%d"

# wrk itself counts only statuses from 400 as errors. Every PUT has a new value, because a server may skip an unchanged one.
WRK_SCRIPT = """
local method, path, keys, stamp, session
local threads, count = {}, 0
local responding = false
failures = 0
io.stdout:setvbuf("line")
function setup(thread) table.insert(threads, thread) end
function init(args) method, path, keys, stamp, session = args[1], args[2], tonumber(args[3]), args[4], args[5] end
function request()
  count = count + 1
  local body = method == "PUT" and string.format("%40s%60d", stamp, count) or nil
  local lock = session and (count % 2 == 0 and "?acquire=" or "?release=") .. session or ""
  return wrk.format(method, string.format(path, count % keys) .. lock, nil, body)
end
function response(status, headers, body)
  if not responding then responding = true; io.write("responding\\n") end
  if status < 200 or status > 299 or body == "false" or #body < 3 then failures = failures + 1 end
end
function done(summary, latency)
  local errors, failed = summary.errors, 0
  for _, thread in ipairs(threads) do failed = failed + thread:get("failures") end
  io.write(string.format("result %d %d %d %d %d\\n", summary.requests, summary.duration, latency:percentile(50),
    failed, errors.connect + errors.read + errors.write + errors.timeout))
end
"""


def run_wrk(arguments: list[str], seconds: float) -> str:
    """wrk takes only whole seconds, so it is interrupted. It handles the signal once it has printed "Running"."""
    command = ["wrk", "-t1", f"-d{int(seconds) + 20}s", "--timeout=10s", *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout
        output = ""
        try:
            for line in process.stdout:
                output += line
                if "Running" in output and "responding" in output:
                    time.sleep(seconds)
                    break
        finally:
            process.send_signal(signal.SIGINT)
        return output + process.stdout.read()


def wrk(turn: Round, method: str, path: str, connections: int = 64, session: str = "") -> Figures:
    script = turn.cluster.folder / "load.lua"
    script.write_text(WRK_SCRIPT)
    arguments = [f"-c{min(connections, turn.cluster.size)}", f"--script={script}"]
    arguments += ["-H", f"X-Consul-Token: {turn.cluster.token}"] if turn.cluster.token else []
    arguments += [
        f"{'https' if turn.target.tls else 'http'}://{HOST}:{turn.target.port}",
        "--",
        method,
        path,
        str(KEYS),
        str(time.time_ns()),
    ]
    meter = CpuMeter(turn.involved)
    output = run_wrk(arguments + ([session] if session else []), turn.seconds)
    result = re.search(r"^result (.*)$", output, re.MULTILINE)
    requests, duration_us, latency_us, failed, socket_errors = map(int, result[1].split()) if result else [0] * 5
    if failed or socket_errors or not requests:
        raise BenchmarkError(f"{method} {path}: {failed} failed requests, {socket_errors} socket errors:\n{output}")
    return {"cpu_us": meter.stop() / requests, "latency_ms": latency_us / 1e3, "rate": requests / duration_us * 1e6}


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
