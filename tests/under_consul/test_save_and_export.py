"""`migrate save` and `migrate export`, as far as they can be checked without Consul."""

import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tarfile

import pytest

from process.conftest import agents  # noqa: F401
from support.access import ROOT, ask
from support.agent import BINARY
from under_consul.cluster import CONSUL, TIMEOUT, eventually
from under_consul.switch import abort_in, kill_command, repeating, wait_for_voters

pytestmark = pytest.mark.safety
PROGRAMS = [pytest.param(BINARY, id="troupe"), pytest.param(CONSUL, id="consul", marks=pytest.mark.consul)]


def export(host, *flags):
    return host.cli(BINARY, "migrate", "export", "-consul-version=1.14", *flags)


def saved(host, file):
    assert host.cli(BINARY, "snapshot", "save", file).returncode == 0
    return file


def stop_and_save(dc, file):
    done = dc.leader().cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", file)
    assert done.returncode == 0, done.stdout + done.stderr
    assert {each.process.wait(TIMEOUT) for each in dc.servers} == {-9}
    return file


def three_servers(clusters, binary):
    """With long timeouts, since an election fails a save."""
    dc = clusters(servers=3, binary=binary, config={"performance": {"raft_multiplier": 10 if binary == BINARY else 3}})
    wait_for_voters(dc)
    return dc


def test_the_final_snapshot_has_every_acknowledged_write(clusters, tmp_path):
    dc = three_servers(clusters, BINARY)
    leader, numbers = dc.leader(), iter(range(10**9))

    def write():
        key = f"log/{next(numbers)}"
        return {key} if ask(leader, "PUT", f"/v1/kv/{key}", ROOT, "1").status == 200 else set()

    follower = next(each for each in dc.servers if each is not leader)
    for host, file, token, cause in [
        (follower, "a", ROOT, f"run the command on {leader.name}"),
        (leader, "no/folder", ROOT, "No such file"),
        (leader, "a", dc.token('operator = "read" agent_prefix "" { policy = "read" }'), "cannot read a snapshot"),
    ]:
        done = host.cli(BINARY, "migrate", "save", "-force", f"-stop={kill_command(dc)}", tmp_path / file, token=token)
        assert done.returncode == 1 and cause in done.stderr and len(dc.running()) == 3
    with repeating(write) as writes:
        file = stop_and_save(dc, tmp_path / "final.snap")
    assert "exists" in leader.cli(BINARY, "migrate", "save", file).stderr
    for each in dc.servers:
        assert export(each, f"-data-dir={each.data_dir}", file).returncode == 0
    (meta,) = {path.read_text() for each in dc.servers for path in each.data_dir.glob("raft/snapshots/*/meta.json")}
    assert {each["Address"] for each in json.loads(meta)["Configuration"]["Servers"]} <= {each.address("server") for each in dc.servers}
    assert export(leader, f"-output={tmp_path}/consul.snap", file).returncode == 0
    for each in dc.servers:
        each.run(BINARY, f"-bootstrap-snapshot={tmp_path}/consul.snap", wait=False)
    wait_for_voters(dc)
    acknowledged = set().union(*(keys for _, keys in writes if isinstance(keys, set)))
    assert acknowledged and acknowledged <= set(dc.api("GET", "kv/log/?keys"))


@pytest.mark.parametrize("binary", PROGRAMS)
@pytest.mark.parametrize("mishap", ["the leadership has moved", "has started meanwhile"])
def test_a_save_fails_if_it_may_not_be_final(clusters, tmp_path, binary, mishap):
    dc = three_servers(clusters, binary)
    leader = dc.leader()
    command = [BINARY, "migrate", "save", f"-http-addr=127.0.0.1:{leader.port}", f"-token={ROOT}", tmp_path / "final.snap"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as save:
        line = next(each for each in save.stdout if not each.startswith(("Reading", "If this is interrupted")))
        (first,) = (each for each in dc.servers if line.startswith(f"Stop the server {each.name} "))
        if "started" in mishap:
            first.kill()
            assert save.stdout.readline().startswith("Stop the server")
            first.run(binary, wait=False)
        elif binary == BINARY:
            leader.api("POST", "operator/raft/transfer-leader")
        else:
            leader.pause()
            eventually(lambda: first.get("/v1/status/leader?stale").json() not in ("", leader.address("server")), "an election")
            leader.process.send_signal(signal.SIGCONT)
        assert mishap in save.stdout.read() and save.wait(TIMEOUT) == 1
    assert not list(tmp_path.glob("final.snap*"))
    wait_for_voters(dc)
    stop_and_save(dc, tmp_path / "final.snap")


def test_a_killed_save_leaves_no_file_and_can_be_repeated(clusters, tmp_path):
    dc = three_servers(clusters, BINARY)
    leader = dc.leader()
    stop = f"if [ $1 = {leader.name} ]; then kill -KILL $(ps -o ppid= $PPID); else {kill_command(dc)}; fi"
    assert leader.cli(BINARY, "migrate", "save", f"-stop={stop}", tmp_path / "final.snap").returncode == -signal.SIGKILL
    assert [each.name for each in tmp_path.iterdir()] == ["final.snap.responses"]
    for each in dc.servers:
        if each is not leader:
            each.process.wait(TIMEOUT)
            each.run(BINARY, wait=False)
    wait_for_voters(dc)
    stop_and_save(dc, tmp_path / "final.snap")


def test_a_save_does_not_take_a_blocked_server_for_stopped(clusters, tmp_path):
    dc = clusters(servers=3, binary=BINARY, config={"gossip_lan": {"suspicion_mult": 100}, "performance": {"raft_multiplier": 10}})
    wait_for_voters(dc)
    leader = dc.leader()
    follower = next(each for each in dc.servers if each is not leader)
    follower.kill()  # to the command, this is as a firewall's rejection while gossip lists it
    done = leader.cli(BINARY, "migrate", "save", "-force", f"-stop={kill_command(dc)}", tmp_path / "final.snap")
    assert done.returncode == 1 and f"{follower.name} refuses connections" in done.stderr and len(dc.running()) == 2


def consul_follower(folder):
    """Unpacks the Raft folder of a Consul follower, and two snapshots of its leader. Returns the time of the second."""
    with tarfile.open(pathlib.Path(__file__).parents[1] / "data/consul/follower-1.14.11.tar.gz") as archive:
        archive.extractall(folder)
    with tarfile.open(folder / "final.snap") as archive:
        taken = int(json.load(archive.extractfile("meta.json"))["ID"].rsplit("-", 1)[1]) / 1000
    os.utime(folder / "data/raft/raft.db", (taken - 0.1, taken - 0.1))
    return taken


def marked_as_final(file, stopped):
    """As `migrate save` marks it."""
    whole, marked = file.read_bytes(), file.with_suffix(".marked")
    marked.write_bytes(whole[:3] + b"\x10" + whole[4:10] + b"troupe: final until %d\0" % (stopped * 1000) + whole[10:])
    return marked


@pytest.mark.parametrize("log", ["raft.db", "wal/00000000000000000001-0000000000000000.wal", "a-later-format/log"])
def test_a_server_refuses_a_snapshot_that_is_older_than_its_consul_log(agents, tmp_path, log):  # noqa: F811
    taken, raft = consul_follower(tmp_path), tmp_path / "data/raft"
    (raft / log).parent.mkdir(exist_ok=True)
    (raft / "raft.db").rename(raft / log)
    final = marked_as_final(tmp_path / "final.snap", taken + 20)

    def start(snapshot, written):
        os.utime(raft / log, (written, written))
        return agents(f"-bootstrap-snapshot={tmp_path / snapshot}", data_dir=raft.parent, wait=False)

    for snapshot, written in (("early.snap", taken - 0.1), ("final.snap", taken + 0.1), (final, taken + 22)):
        refused = start(snapshot, written)
        assert refused.process.wait(TIMEOUT) == 1 and f"{log} changed" in refused.log_text() and "accept the loss" in refused.log_text()
    server = start(final, taken + 20.5)  # the leader ran until it was stopped, and clocks differ
    eventually(lambda: server.get("/v1/kv/last").status == 200, "the data")
    assert raft.is_file()
    server.kill()
    refused = abort_in(raft.parent)
    assert refused.returncode == 2 and "may have later writes" in refused.stderr and raft.is_file()


@pytest.mark.parametrize("earlier", [["consul-raft-1"], ["consul-raft-1", "consul-raft-2", "outdated-consul-raft-1"]])
def test_an_abort_of_a_later_attempt_restores_its_own_state(agents, tmp_path, earlier):  # noqa: F811
    consul_follower(tmp_path)
    data = tmp_path / "data"
    latest = (data / "raft/raft.db").read_bytes()
    for name in earlier:
        (data / name).mkdir()
        (data / name / "raft.db").write_text(name)
    flags = ("-server", "-bootstrap-expect=3", f"-bootstrap-snapshot={tmp_path}/final.snap")
    server = agents(*flags, server=False, data_dir=data, wait=False)
    eventually((data / "raft").is_file, "the takeover")
    assert abort_in(data).returncode != 0, "troupe still runs"
    server.kill()
    assert "consul-raft-1" in abort_in(data, "-dry-run").stdout and (data / "raft").is_file()
    for _ in range(2):
        assert abort_in(data).returncode == 0 and (data / "raft/raft.db").read_bytes() == latest
    assert sorted(each.read_text() for each in data.glob("outdated-consul-raft-*/raft.db")) == earlier


def test_an_abort_finds_the_latest_state_that_0_13_0_has_set_aside(tmp_path):
    assert "has no state of a Consul server" in abort_in(tmp_path).stderr
    for number in (1, 9, 10):
        (tmp_path / f"consul-raft-{number}").mkdir()
        (tmp_path / f"consul-raft-{number}/raft.db").write_text(str(number))
    (tmp_path / "raft").touch()
    assert abort_in(tmp_path).returncode == 0 and (tmp_path / "raft/raft.db").read_text() == "10"


def test_a_save_by_hand_does_not_risk_the_sessions_of_a_follower(clusters, tmp_path):
    dc = three_servers(clusters, BINARY)
    leader = dc.leader()
    follower = next(each for each in dc.servers if each is not leader)
    session = follower.api("PUT", "session/create")["ID"]
    done = leader.cli(BINARY, "migrate", "save", tmp_path / "final.snap")
    assert done.returncode == 1 and f"{follower.name} has sessions" in done.stderr and len(dc.running()) == 3
    stop_and_save(dc, tmp_path / "final.snap")
    for each in dc.servers:
        each.run(BINARY, wait=False)
    wait_for_voters(dc)
    assert dc.api("GET", f"session/info/{session}")


def test_a_save_stops_servers_whose_addresses_end_with_them(clusters, tmp_path):
    dc = three_servers(clusters, BINARY)
    rule = f"-d $2 -p tcp --dport {dc.server_port} -j DROP"
    try:
        done = dc.leader().cli(BINARY, "migrate", "save", f"-stop=iptables -A OUTPUT {rule} && {kill_command(dc)}", tmp_path / "final.snap")
    finally:
        for each in dc.servers:
            subprocess.run(["sh", "-c", f"iptables -D OUTPUT {rule}", "sh", "", each.config["bind_addr"]], check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert {each.process.wait(TIMEOUT) for each in dc.servers} == {-9}


def test_clients_hold_requests_while_their_servers_change_programs(clusters, tmp_path):
    dc = clusters(binary=BINARY)
    wait_for_voters(dc)
    client, (server,) = dc.client(config={"performance": {"rpc_hold_timeout": "100ms"}}).run(BINARY), dc.servers
    stop_and_save(dc, tmp_path / "final.snap")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        write = pool.submit(client.api, "PUT", "kv/held", "1")
        assert not concurrent.futures.wait([write], timeout=3).done
        server.run(BINARY)
        assert write.result(TIMEOUT) is True
    server.api("PUT", "event/fire/_troupe_migration", "end")
    eventually(lambda: len(client.api("GET", "event/list?name=_troupe_migration")) == 2, "the end of the move")
    server.kill()
    assert ask(client, "PUT", "/v1/kv/held", ROOT, "2").status == 500


def test_an_export_into_a_directory_deletes_and_reverts_nothing(clusters, tmp_path):
    dc = clusters(binary=BINARY)
    wait_for_voters(dc)
    (server,) = dc.servers
    into, old = f"-data-dir={server.data_dir}", saved(server, tmp_path / "old.snap")
    assert export(server, into, old).returncode == 1, "the server runs"
    server.api("PUT", "kv/later", "1")
    file = stop_and_save(dc, tmp_path / "final.snap")
    other = clusters(binary=BINARY, config={"node_id": "00000000-0000-4000-8000-000000000001"})
    wait_for_voters(other)
    (server.data_dir / "consul-raft-1").mkdir()
    (server.data_dir / "server_metadata.json").write_text('{"last_seen_unix": 1}')
    before = {path.relative_to(server.data_dir) for path in server.data_dir.rglob("*")}
    for wrong, cause in ((old, "has writes up to"), (saved(other.servers[0], tmp_path / "other.snap"), "not in this server's cluster")):
        assert cause in export(server, into, wrong).stderr and not (server.data_dir / "raft/snapshots").exists()
    assert "neither empty nor" in export(server, f"-data-dir={server.home}", file).stderr
    for _ in range(2):
        assert export(server, into, file).returncode == 0
    assert all((server.data_dir / each).exists() or (server.data_dir / "before-export-1" / each).exists() for each in before)
    assert not (server.data_dir / "consul-raft-1").exists(), "an abort of a later attempt could restore it"
    assert not (server.data_dir / "server_metadata.json").exists(), "later versions of Consul would refuse to start"
    (tmp_path / "damaged.snap").write_text("x")
    for snapshot, cause in ((old, "accept the loss"), (tmp_path / "damaged.snap", "damaged.snap"), ("", "only Consul can read")):
        server.run(BINARY, f"-bootstrap-snapshot={snapshot}", wait=False)
        assert server.process.wait(TIMEOUT) == 1 and cause in server.log_text()
    (server.data_dir / "raft/raft.db").touch()
    assert "Consul has run in this directory" in export(server, into, file).stderr
    shutil.copy(server.data_dir / "before-export-1/cluster-id", server.data_dir)
    os.utime(server.data_dir / "log/end", (1, 1))
    server.run(BINARY, f"-bootstrap-snapshot={file}", wait=False)
    assert server.process.wait(TIMEOUT) == 1 and "ran after troupe" in server.log_text()
    assert "exists" in export(server, f"-output={file}", file).stderr


def test_an_export_lists_losses_and_never_widens_access(clusters, tmp_path):
    dc = clusters(binary=BINARY)
    (server,) = dc.servers
    header = {"Action": "allow", "HTTP": {"Header": [{"Name": "x", "Contains": "y"}]}}
    allow = {"Name": "web", "Action": "allow"}
    lua = {
        "Name": "builtin/lua",
        "Arguments": {"ProxyType": "connect-proxy", "Listener": "inbound", "Script": "function envoy_on_request(h) end"},
    }
    for entry in [
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
        {"Kind": "jwt-provider", "Name": "p", "JSONWebKeySet": {"Remote": {"URI": "https://127.0.0.1:1/keys"}}},
        {"Kind": "service-intentions", "Name": "jwt", "JWT": {"Providers": [{"Name": "p"}]}, "Sources": [allow]},
        {"Kind": "service-intentions", "Name": "header", "Sources": [allow, {"Name": "other", "Permissions": [header]}]},
        {"Kind": "service-defaults", "Name": "web", "UpstreamConfig": {"Overrides": [{"Name": "db", "Peer": "p"}]}},
        {"Kind": "service-defaults", "Name": "guarded", "EnvoyExtensions": [lua]},
    ]:
        server.api("PUT", "config", entry)
    server.api("PUT", "kv/brief?ttl=1h", "1")
    settings = {"JWKSURL": "https://127.0.0.1:1/keys", "ClockSkewLeeway": "5s"}
    server.api("PUT", "acl/auth-method", {"Name": "m", "Type": "jwt", "Config": settings})
    for name in "Éé":
        server.api("PUT", "catalog/register", {"Node": name, "Address": "127.0.0.9"})
    output = tmp_path / "consul.snap"
    done = export(server, "-accept-loss", f"-output={output}", saved(server, tmp_path / "a.snap"))
    assert done.returncode == 2 and "[blocker] access" in done.stdout and "service-defaults/guarded" in done.stdout
    assert "differs only in case" in done.stdout
    server.api("PUT", "catalog/deregister", {"Node": "é"})
    server.api("DELETE", "config/service-defaults/guarded")
    file = saved(server, tmp_path / "b.snap")
    for done in (
        export(server, f"-output={output}", file),
        server.cli(BINARY, "migrate", "check", "-consul-version=1.14"),
        server.cli(BINARY, "migrate", "save", f"-stop={kill_command(dc)}", output),
    ):
        assert done.returncode and all(f'"{each}"' in done.stdout for each in ("jwt-provider/p", "brief", "web => jwt", "other => header"))
    assert not output.exists() and dc.running()

    assert export(server, "-accept-loss", f"-output={output}", file).returncode == 0
    with tarfile.open(output) as archive:
        assert b"jwt-provider" not in archive.extractfile("state.bin").read(), "Consul panics on an unknown kind"
    assert server.cli(BINARY, "snapshot", "restore", output).returncode == 0
    assert server.api("GET", "acl/auth-method/m")["Config"]["ClockSkewLeeway"] == 5 * 10**9
    assert "db" not in str(server.api("GET", "config/service-defaults/web").get("UpstreamConfig"))
    actions = {(each["SourceName"], each["DestinationName"]): each["Action"] for each in server.api("GET", "connect/intentions")}
    assert actions == {("web", "jwt"): "deny", ("*", "jwt"): "deny", ("web", "header"): "allow", ("other", "header"): "deny"}


def test_a_primary_cannot_go_back_before_its_secondaries_can_work_with_consul(clusters):
    dc1 = clusters(binary=BINARY, acl=False)
    dc2 = clusters(binary=BINARY, primary=dc1, config={"replicate": [{"prefix": "app/", "datacenter": "dc1"}]})

    def blockers():
        found = json.loads(dc1.servers[0].cli(BINARY, "migrate", "check", "-consul-version=1.14", "-format=json").stdout)["Findings"]
        return {each["Topic"]: each["Subjects"] for each in found if each["Severity"] in ("blocker", "unchecked")}

    eventually(lambda: blockers() == {"datacenters": ["s1.dc2"], "replication": ["dc2: app/"]}, "both blockers")
    assert "move the primary datacenter dc1 back first" in dc2.servers[0].cli(BINARY, "migrate", "check", "-consul-version=1.14").stdout
    del dc2.servers[0].config["replicate"]
    dc2.servers[0].run(BINARY, "-serve-consul-wan")
    eventually(lambda: not blockers(), "no blocker")
