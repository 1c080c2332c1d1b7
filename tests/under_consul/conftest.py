import contextlib

import pytest

from under_consul.cluster import CONSUL, Cluster


def cluster_factory(tmp_path_factory):
    """clusters(servers=3, acl=False) starts dc1, and clusters(primary=dc1) starts dc2. Their hosts end with the fixture."""
    with contextlib.ExitStack() as stack:

        def start(servers=1, config=None, binary=CONSUL, kind=Cluster, **more):
            cluster = stack.enter_context(contextlib.closing(kind(tmp_path_factory.mktemp("dc"), **more)))
            return cluster.start(servers, config, binary)

        yield start


clusters = pytest.fixture(cluster_factory, name="clusters")
module_clusters = pytest.fixture(cluster_factory, name="module_clusters", scope="module")
