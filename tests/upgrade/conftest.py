import pytest

from process.conftest import agents, pytest_runtest_makereport  # noqa: F401
from upgrade.cluster import Cluster
from upgrade.old_release import old_agent


@pytest.fixture
def cluster(agents, release):  # noqa: F811
    return Cluster(agents, str(old_agent(release)))
