"""Starts, failures and memory. Every load leaves its cluster running."""

import contextlib
import os
import select
import signal
import time

from .agents import Agent, Connection, memory_bytes, wait_for
from .measuring import Figures, Round
from .repeated import KEY, wrk

MEMBER_FAILED = 4
ATTEMPT_SECONDS = 0.05


def ms_since(began: float) -> float:
    return (time.monotonic() - began) * 1e3


def peak_memory(turn: Round) -> Figures:
    """Resident memory includes the mapped pages of the binary, and of a state on disk."""
    return {"megabytes": memory_bytes(turn.target.process, "VmHWM") / 1e6}


def bootstrap(turn: Round) -> Figures:
    with contextlib.ExitStack() as stack:
        last = turn.cluster.start_servers(stack)[-1]
        last.wait_for_write()
        return {"latency_ms": ms_since(last.started), "megabytes": memory_bytes(last.process, "VmRSS") / 1e6}


def restart(turn: Round) -> Figures:
    turn.target.kill()
    turn.target.start()
    turn.target.wait_for_write()
    return {"latency_ms": ms_since(turn.target.started)}


def applied_index(server: Agent) -> int:
    return int(server.json("/v1/agent/self")["Stats"]["raft"]["applied_index"])


def failover(turn: Round) -> Figures:
    """From SIGKILL of the leader to the next write that the target accepts."""
    leader = turn.cluster.leader()
    began = time.monotonic()
    leader.kill()
    turn.target.wait_for_write()
    took = ms_since(began)
    leader.start()
    # The first server has no address to join.
    wait_for(lambda: leader.request(f"/v1/agent/join/{turn.target.address('serf_lan')}", b"") is not None, "the server to rejoin")
    index = applied_index(turn.cluster.leader())  # a stale read would be forwarded
    wait_for(lambda: applied_index(leader) >= index, "the server to catch up")
    return {"latency_ms": took}


def is_readable(connection: Connection) -> bool:
    poll = select.poll()
    poll.register(connection.http.sock, select.POLLIN)
    return bool(poll.poll(0))


def silent_failover(turn: Round) -> Figures:
    """The leader stops without closing a connection, as when its host loses power. A writer starts a new attempt every 50 ms."""
    leader, attempts = turn.cluster.leader(), list[Connection]()
    with contextlib.ExitStack() as stack:
        stack.callback(leader.process.send_signal, signal.SIGCONT)

        def has_written() -> bool:
            attempts.append(stack.enter_context(turn.target.connect()))
            attempts[-1].send("/v1/kv/ready", b"1")
            time.sleep(ATTEMPT_SECONDS)
            answered = [each for each in attempts if is_readable(each)]
            attempts[:] = [each for each in attempts if each not in answered]
            return any(each.http.getresponse().status == 200 for each in answered)

        began = time.monotonic()
        leader.process.send_signal(signal.SIGSTOP)
        os.waitpid(leader.process.pid, os.WUNTRACED)
        wait_for(has_written, "a write", 0)
        took = ms_since(began)
    index = applied_index(turn.cluster.leader())
    wait_for(lambda: applied_index(leader) >= index, "the server to catch up")
    return {"latency_ms": took}


def remote_stall(turn: Round) -> Figures:
    """Local writes, before and while requests wait for a stopped datacenter."""
    turn.target.wait_for_write("?dc=dc2")
    before = wrk(turn, "PUT", KEY, 1)
    with contextlib.ExitStack() as stack:
        stack.callback(turn.cluster.remote.process.send_signal, signal.SIGCONT)
        turn.cluster.remote.process.send_signal(signal.SIGSTOP)
        for n in range(64):
            stack.enter_context(turn.target.connect()).send(KEY % n + "?dc=dc2")
        return wrk(turn, "PUT", KEY, 1) | {"before_ms": before["latency_ms"]}


def remote_failure(turn: Round) -> Figures:
    remote, began = turn.cluster.remote, time.monotonic()
    remote.kill()
    wait_for(lambda: any(each["Status"] == MEMBER_FAILED for each in turn.target.json("/v1/agent/members?wan=1")), "the failure", 0.1)
    detected = ms_since(began)
    remote.start()
    turn.target.wait_for_write("?dc=dc2")
    return {"detection_ms": detected, "latency_ms": ms_since(remote.started)}
