"""Finalizing changes the state, so it responds only once the leader has applied it."""

from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from process.cluster.test_upgrade_finalize import server_on
from support.agent import wait_for
from support.faulty_calls import FaultyCalls
from support.upgrades import FINALIZE

pytestmark = [pytest.mark.safety, pytest.mark.no_sanitizer("uses LD_PRELOAD")]


def test_finalizing_does_not_respond_before_its_changes_are_visible(agents, tmp_path):
    faults = FaultyCalls(tmp_path)
    server = server_on(agents, "release_0_13_0", tmp_path / "data", environment=faults.environment)
    with ThreadPoolExecutor() as pool:
        with faults("hang call=commit format"):
            finalizing = pool.submit(server.put, FINALIZE)
            wait_for(faults.has_hung, what="the commit of the new state format")
            assert not wait([finalizing], timeout=1).done
        assert finalizing.result().status == 200
