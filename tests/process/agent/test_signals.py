"""What signals ask of an agent, and what ends it."""
import concurrent.futures
import datetime
import re
import resource
import signal
import socket

import pytest

from support.agent import wait_for


def test_a_question_is_not_an_order(agents):
    server = agents("-log-level=err")
    server.process.send_signal(signal.SIGUSR1)
    wait_for(lambda: "raft.applied_index'" in server.log_text(), what="the metrics in the log")
    for asked in (signal.SIGUSR2, signal.SIGALRM, signal.SIGRTMIN):
        server.process.send_signal(asked)
    server.process.send_signal(signal.SIGUSR1)
    wait_for(lambda: server.log_text().count("raft.applied_index'") == 2, what="the metrics once more")
    assert server.get("/v1/status/leader").json()
    assert server.process.poll() is None


def test_a_pending_alarm_is_not_the_shutdown_timeout(agents):
    server = agents()
    server.pause()
    # The lower number is delivered first, so the alarm is still pending when the shutdown begins.
    for each in (signal.SIGALRM, signal.SIGINT, signal.SIGCONT):
        server.process.send_signal(each)
    server.process.wait(60)
    assert "signal=interrupt" in server.log_text() and "timed out" not in server.log_text()


@pytest.mark.parametrize("end, named", [
    (signal.SIGTERM, "signal=terminated"), (signal.SIGINT, "signal=interrupt"),
    pytest.param(signal.SIGQUIT, "==> agent terminated by signal SIGQUIT", marks=pytest.mark.crashes)])
def test_what_ends_an_agent_is_named(agents, end, named):
    server = agents()
    server.process.send_signal(end)
    server.process.wait(20)
    assert named in server.log_text()


def test_no_picture_of_its_memory_is_left(agents):
    """There would be keys in it. 1 is what the kernel takes for none at all."""
    soft, hard = resource.prlimit(agents().process.pid, resource.RLIMIT_CORE)
    assert soft == (1 if hard else 0)


def test_a_request_to_leave_is_named(agents):
    server = agents()
    server.put("/v1/agent/leave")
    assert server.process.wait(20) == 0
    assert "graceful leave requested" in server.log_text()


def states_of(server):
    return {member["Name"]: member["Status"] for member in server.get("/v1/agent/members").json()}


def test_who_is_asked_to_leave_answers_that_and_nobody_after(agents):
    server = agents()
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False)

    def refuses():
        try:
            return not client.get("/v1/agent/self")
        except ConnectionRefusedError:
            return True

    with concurrent.futures.ThreadPoolExecutor() as asker:
        leaving = asker.submit(client.put, "/v1/agent/leave")
        wait_for(refuses, what="a closed door")
        assert leaving.result().status == 200
    assert states_of(server)["n2"] == 3, "it has said goodbye before it answers"
    assert client.process.wait(20) == 0


def test_who_joins_and_leaves_at_once_is_known_to_have_left(agents):
    server, client = agents(), agents("-node=n2", server=False, wait=False)
    wait_for(lambda: client.put(f"/v1/agent/join/127.0.0.1:{server.ports['serf_lan']}").status == 200, what="it to join")
    assert client.put("/v1/agent/leave").status == 200
    assert states_of(server)["n2"] == 3
    assert client.process.wait(20) == 0


@pytest.mark.parametrize("how", ["leave", signal.SIGTERM, signal.SIGINT])
def test_who_is_alone_leaves_at_once(agents, how):
    server = agents(config={"leave_on_terminate": True, "skip_leave_on_interrupt": False})
    if how == "leave":
        server.put("/v1/agent/leave")
        assert server.process.wait(20) == 0
    else:
        assert server.stop(how, seconds=20) == 0
    times = [datetime.datetime.fromisoformat(time) for time in re.findall(r"^(\S+)Z .*(?:leave requested|Caught|Exit code)",
                                                                        server.log_text(), re.M)]
    assert times[-1] - times[0] < datetime.timedelta(seconds=2), "the pool has nobody to hear of it"


def test_an_agent_stops_during_a_join(agents):
    """The sanitizer run also checks that the unanswered request is freed."""
    server = agents()
    with socket.create_server(("127.0.0.1", 0)) as silent, concurrent.futures.ThreadPoolExecutor(1) as pool:
        silent.settimeout(20)
        pool.submit(server.put, f"/v1/agent/join/127.0.0.1:{silent.getsockname()[1]}?wan=1")
        with silent.accept()[0]:
            server.stop(seconds=20)
    assert "Exit code" in server.log_text() and "timed out" not in server.log_text()
