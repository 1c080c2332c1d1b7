"""Servers that start from a snapshot, and the datacenter that a snapshot belongs to."""

import json
import shutil

import pytest

from process.migration.test_consul_snapshots import MANAGEMENT, SAMPLE, config_entry, sample_records, write_snapshot
from process.storage.test_releases import RELEASES
from support.access import ask, run
from support.agent import agent, has_logged, wait_for
from support.datacenter import voters
from support.recovery import cluster_id, current_index
from support.sealed import logs, sealed_datacenter
from support.sealed import run as offline
from support.sites import site, wan_address

pytestmark = pytest.mark.safety

IMPATIENT = {"performance": {"rpc_hold_timeout": "50ms"}}


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    """Of dc2: `old` has the service `web` and a held lock, and `new` also the key `new`."""
    folder = tmp_path_factory.mktemp("snapshots")
    server = agent("-datacenter=dc2")
    try:
        assert server.put("/v1/catalog/register", {"Node": "far", "Address": "127.0.0.9", "Service": {"Service": "web"}}).status == 200
        session = server.put("/v1/session/create", {"Node": "far", "NodeChecks": []}).json()["ID"]
        assert server.put(f"/v1/kv/lock?acquire={session}", "held").text == "true"
        (folder / "old").write_bytes(server.get("/v1/snapshot").body)
        assert server.put("/v1/kv/new", "1").text == "true"
        (folder / "new").write_bytes(server.get("/v1/snapshot").body)
    finally:
        server.close()
    return folder


def refusal(server):
    assert server.process.wait(30) == 1
    return server.log_text()


def test_three_servers_serve_nothing_until_they_agree_on_a_snapshot(agents, saved):
    remote = site(agents, "dc1").server(config=IMPATIENT)
    dc2 = site(agents, "dc2")
    # The server without a file has the smallest ID, so it would bootstrap an empty cluster.
    for number, flags in enumerate(([], [f"-bootstrap-snapshot={saved / 'new'}"], [f"-bootstrap-snapshot={saved / 'old'}"])):
        node_id = f"-node-id=00000000-0000-0000-0000-00000000000{number + 1}"
        dc2.server(node_id, f"-retry-join-wan={wan_address(remote)}", *flags, expect=3, wait=False, config=IMPATIENT)
    for server in dc2.servers:
        logs(server, "dc2-s2 and dc2-s3 have different files")
    wait_for(lambda: "dc2" in remote.get("/v1/catalog/datacenters").json(), what="the federation")
    reads = [f"/v1/{path}?dc=dc2{mode}" for path in ("kv/lock", "health/service/web") for mode in ("", "&stale")]
    for each in (remote, *dc2.servers[:2]):
        assert [each.get(path).status for path in reads] == [500] * len(reads)
        assert each.put("/v1/kv/lock?dc=dc2", "taken").status == each.put("/v1/session/create?dc=dc2").status == 500

    odd = dc2.servers[2]
    odd.kill()
    odd.command[-1] = f"-bootstrap-snapshot={saved / 'new'}"
    odd.start(wait=False)

    def serves(each):
        responses = [each.get(path) for path in reads]
        assert all(one.status == 500 or (one.status == 200 and one.json()) for one in responses), [one.text for one in responses]
        return all(one.status == 200 for one in responses)

    wait_for(lambda: sum(map(serves, (remote, *dc2.servers))) == 4, seconds=60, what="the data")
    wait_for(lambda: len(voters(odd)) == 3, seconds=30, what="three voters")
    assert [server.log_text().count("importing the snapshot") for server in dc2.servers] == [0, 1, 0]
    assert len({cluster_id(server) for server in dc2.servers}) == 1
    session = remote.put("/v1/session/create?dc=dc2", {"Node": "far", "NodeChecks": []}).json()["ID"]
    assert remote.put(f"/v1/kv/lock?dc=dc2&acquire={session}").text == "false"

    assert odd.put("/v1/kv/new", "2").text == "true"
    importer = dc2.servers[1]
    importer.kill()
    shutil.rmtree(importer.data_dir)
    importer.start(wait=False)
    # It is first sent the snapshot, in which it is the only voter.
    wait_for(lambda: current_index(importer) == current_index(odd), seconds=60, what="the cluster's log on the wiped server")
    wait_for(lambda: importer.get("/v1/kv/new?raw&stale").text == "2", what="the cluster's data")
    assert importer.log_text().count("importing the snapshot") == 1


def test_an_interrupted_import_is_repeated_and_a_finished_one_is_not(agents, saved):
    server = site(agents, "dc2").server(f"-bootstrap-snapshot={saved / 'new'}")
    marker = server.data_dir / "import-requested"
    assert server.put("/v1/kv/new", "2").text == "true" and not marker.exists()
    assert server.get("/v1/operator/upgrade/status").json()["FeatureLevel"] == 10
    server.kill()
    marker.touch()  # a crash after the commit point
    server.start()
    assert server.get("/v1/kv/new?raw").text == "2" and has_logged(server, "ignoring bootstrap_snapshot") and not marker.exists()

    server.kill()
    marker.touch()  # and one before it
    (server.data_dir / "cluster-id").unlink()
    flag = server.command.pop()
    server.start(wait=False)
    assert "the import of a snapshot was interrupted" in refusal(server)
    server.command.append(flag)
    server.start()
    assert server.get("/v1/kv/new?raw").text == "1"


def test_a_file_that_cannot_be_restored_stops_the_start(agents, saved, tmp_path):
    (tmp_path / "cut").write_bytes((saved / "new").read_bytes()[:-20])
    for file, flags, cause in (
        (tmp_path / "none", ["-server", "-bootstrap"], "is missing"),
        (tmp_path / "cut", ["-server", "-bootstrap-expect=3"], "unexpected EOF"),
        (saved / "new", ["-server", "-bootstrap"], 'is of datacenter "dc2", not "dc1"'),
        (saved / "new", ["-server"], "requires 'bootstrap_expect'"),
        (saved / "new", [], "requires a voting server"),
    ):
        assert cause in refusal(agents(f"-bootstrap-snapshot={file}", *flags, server=False, wait=False))
    renamed = agents(config={"bootstrap_snapshot": {"path": str(saved / "new"), "from_datacenter": "dc2"}})
    assert renamed.get("/v1/kv/new?raw").text == "1"


def test_consuls_snapshot_needs_its_losses_accepted_and_leaves_no_acl_bootstrap(agents, tmp_path):
    file = write_snapshot(tmp_path / "lossy", [*sample_records(), config_entry("unknown-kind", Name="a")])
    server = agents(f"-bootstrap-snapshot={file}", config={"acl": {"enabled": True, "default_policy": "deny"}}, wait=False)
    loss = refusal(server).split("-accept-loss=")[1][:8]
    server.command += ["-hcl", f'bootstrap_snapshot {{ accept_loss = ["{loss}"] }}']
    server.start(wait=False)
    assert wait_for(lambda: server.put("/v1/acl/bootstrap"), what="the first response").status == 403
    assert ask(server, "GET", "/v1/kv/?keys", MANAGEMENT).json()
    assert len(server.get("/v1/connect/ca/roots").json()["Roots"]) == 1


def test_a_secure_datacenter_starts_from_its_snapshot(agents, tmp_path):
    dc = sealed_datacenter(agents, tmp_path)
    client = dc.join("client")
    dc.wait_until_serving(client)
    dc.operator("snapshot", "save", str(tmp_path / "backup.snap"))
    roots = [root["ID"] for root in dc.roots()]
    dc.first.kill()
    shutil.rmtree(dc.first.data_dir)
    (tmp_path / "first" / "troupe.secure.authority.hcl").unlink()
    dc.first.command += ["-bootstrap", f"-bootstrap-snapshot={tmp_path / 'backup.snap'}"]
    dc.first.start()
    dc.wait_until_serving(dc.join("second", "-server", line=dc.new_line("-server")))
    dc.wait_until_serving(client)
    assert [root["ID"] for root in dc.roots()] == roots


def test_another_datacenters_snapshot_is_restored_only_by_force(agents, saved):
    server = agents("-datacenter=dc3")
    assert server.put("/v1/kv/own", "1").text == "true"
    for file, datacenter in ((saved / "new", "dc2"), (RELEASES / "release_0_11_0.snap", "dc1"), (SAMPLE, "dc1")):
        assert json.loads(offline("snapshot", "inspect", "-format=json", file).stdout)["Meta"]["Datacenter"] == datacenter
        done = run(server, "snapshot restore", file)
        assert done.returncode == 1 and f'is of datacenter "{datacenter}"' in done.stderr
        for query in ("", "?force=false", "?force=perhaps"):
            assert server.put(f"/v1/snapshot{query}", file.read_bytes()).status == 400
    assert server.get("/v1/kv/?keys").json() == ["own"]
    assert run(server, "snapshot restore", "-force", saved / "new").returncode == 0
    assert server.get("/v1/kv/?keys").json() == ["lock", "new"]
    # Its nodes now name dc2, but its own snapshots are of dc3.
    assert server.put("/v1/snapshot", server.get("/v1/snapshot").body).status == 200
