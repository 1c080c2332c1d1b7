"""After a crash the state is set back to a snapshot, so a server must not publish what it holds before the replay ends."""

import socket

import pytest

from process.catalog.test_unresponsive_nodes import UNSET, expect_observers, join, kill_with_a_saved_member, switches
from support.agent import wait_for
from support.faulty_calls import FaultyCalls

pytestmark = pytest.mark.no_sanitizer("uses LD_PRELOAD")


def test_a_lone_servers_crash_does_not_turn_exclusion_off_at_its_clients(agents, tmp_path):
    faults = FaultyCalls(tmp_path)
    server = agents("-node=s", config=UNSET, environment=faults.environment)
    (client,) = join(agents, server, "a", base=UNSET)
    expect_observers(client, *"sa")
    kill_with_a_saved_member(server, "a")
    with faults("hang call=commit autopilot"):
        server.start(wait=False)
        wait_for(faults.has_hung, what="the replay of autopilot's row")
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", server.ports["serf_lan"])).close()
    expect_observers(server, *"sa")
    assert switches(client) == ["on"]
