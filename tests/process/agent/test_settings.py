"""Settings of the configuration: each is set, and its effect is seen. tests/tidy/check_settings.py finds the ones that
are missing here and elsewhere."""
import contextlib
import datetime
import grp
import http.client
import json
import os
import pathlib
import pwd
import re
import shutil
import signal
import socket
import stat
import subprocess
import time
import uuid

import pytest

from support.agent import BINARY, TIMEOUT_FACTOR, wait_for
from support.ports import free_port


def client_of(server, agents, **config):
    client = agents("-node=n2", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, config=config)
    wait_for(lambda: client.get("/v1/catalog/nodes").status == 200, what="the client's server")
    return client


def head(agent):
    """What the agent prints before its log."""
    text = wait_for(lambda: "Log data will now stream" in agent.log_text() and agent.log_text(), what="the greeting")
    return dict(re.findall(r"^ *([\w ]+): (.*)$", text.split("==> Log data")[0], re.M))


# -- the node -----------------------------------------------------------------------------------


def test_the_greeting_tells_the_truth(agents):
    key = subprocess.run([BINARY, "keygen"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    agent = agents("-encrypt", key)
    ports = agent.ports
    shown = head(agent)
    assert shown["Gossip Encryption"] == "true"
    assert shown["Cluster Addr"] == f"127.0.0.1 (LAN: {ports['serf_lan']}, WAN: {ports['serf_wan']})"
    assert shown["Client Addr"] == f"[127.0.0.1] (HTTP: {agent.port}, HTTPS: -1, gRPC: -1, gRPC-TLS: -1, DNS: -1)"
    assert shown["Server"] == "true (Bootstrap: true)"
    assert head(agents())["Gossip Encryption"] == "false"
    agent.stop()
    agent.command = [word for word in agent.command if word not in ("-encrypt", key)]
    agent.start()
    assert agent.log_text().count("Gossip Encryption: true") == 2, "the keyring was kept"


def test_a_keyring_that_is_not_kept(agents):
    key = subprocess.run([BINARY, "keygen"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    agent = agents(config={"encrypt": key, "disable_keyring_file": True})
    assert not (agent.data_dir / "serf/local.keyring").exists()


def test_who_does_not_insist_on_encryption_speaks_to_those_without(agents):
    key = subprocess.run([BINARY, "keygen"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    lenient = agents(config={"encrypt": key, "encrypt_verify_incoming": False, "encrypt_verify_outgoing": False})
    client_of(lenient, agents)
    assert len(lenient.get("/v1/agent/members").json()) == 2


def test_the_node_says_who_it_is(agents, tmp_path):
    agent = agents(config={"primary_datacenter": "dc9", "pid_file": str(tmp_path / "pid"),
                           "advertise_addr": "127.0.0.2", "advertise_addr_wan": "127.0.0.3",
                           "disable_coordinates": True})
    assert agent.get("/v1/agent/self").json()["Config"]["PrimaryDatacenter"] == "dc9"
    wait_for((tmp_path / "pid").exists, what="the file")
    assert int((tmp_path / "pid").read_text()) == agent.process.pid
    node = wait_for(lambda: agent.get("/v1/catalog/nodes").json(), what="the node")[0]
    assert (node["Address"], node["TaggedAddresses"]["wan"]) == ("127.0.0.2", "127.0.0.3")
    assert agent.get("/v1/coordinate/nodes").status == 401


@pytest.mark.parametrize("key, shown, address", [
    ("advertise_addr_ipv4", "lan_ipv4", "127.0.0.2"), ("advertise_addr_ipv6", "lan_ipv6", "::1"),
    ("advertise_addr_wan_ipv4", "wan_ipv4", "127.0.0.2"), ("advertise_addr_wan_ipv6", "wan_ipv6", "::1")])
def test_addresses_by_family(agents, key, shown, address):
    agent = agents(config={key: address})
    node = wait_for(lambda: agent.get("/v1/catalog/nodes").json(), what="the node")[0]
    assert node["TaggedAddresses"][shown] == address


def test_start_join_joins(agents):
    first = agents("-node=n0")
    second = agents(server=False, config={"start_join": [f"127.0.0.1:{first.ports['serf_lan']}"],
                                          "advertise_reconnect_timeout": "9h"})
    wait_for(lambda: len(second.get("/v1/agent/members").json()) == 2, what="the other member")
    tags = {member["Name"]: member["Tags"] for member in second.get("/v1/agent/members").json()}
    assert tags["n1"]["rc_tm"] == "9h0m0s"


def test_start_join_wan_joins(agents):
    first = agents("-node=n0")
    second = agents(config={"start_join_wan": [f"127.0.0.1:{first.ports['serf_wan']}"]})
    wait_for(lambda: len(second.get("/v1/agent/members?wan=1").json()) == 2, what="the other member")


def test_attempts_to_join_the_wan_end(agents):
    agent = agents(wait=False, config={"retry_join_wan": [f"127.0.0.1:{free_port()}"], "retry_interval_wan": "10ms",
                                       "retry_max_wan": 2})
    assert agent.process.wait(10) == 1


# -- the log ------------------------------------------------------------------------------------


def requests_in(text):
    return re.findall(r"\[DEBUG\] agent\.http: Request finished: (.*)", text)


def test_each_request_is_a_line_at_debug(agents):
    agent = agents("-log-level=debug")
    agent.get("/v1/kv/a?token=very-secret&raw", headers={"X-Consul-Token": "other-secret"})
    agent.put("/v1/kv/b%20c", "hidden")
    agent.get("/v1/nonsense")
    agent.request("PATCH", "/v1/kv/a")
    wait_for(lambda: any("method=PATCH" in line for line in requests_in(agent.log_text())), what="the last line")
    lines = "\n".join(requests_in(agent.log_text()))
    for wanted in (r"method=GET url=/v1/kv/a\?token=<hidden>&raw from=127\.0\.0\.1:\d+ latency=[\d.]+(ns|µs|ms)",
                   r"method=PUT url=/v1/kv/b%20c from=127\.0\.0\.1:\d+ latency=", r"method=GET url=/v1/nonsense ",
                   r"method=PATCH url=/v1/kv/a "):
        assert len(re.findall(wanted, lines)) == 1, wanted
    assert "secret" not in agent.log_text()


def test_no_line_for_a_request_at_info(agents):
    agent = agents()
    agent.get("/v1/kv/a")
    assert requests_in(agent.log_text()) == []


def test_the_log_as_json_and_in_a_file(agents, tmp_path):
    agent = agents("-log-level=debug", config={"log_json": True, "log_file": str(tmp_path) + "/"})
    agent.get("/v1/kv/a")
    text = wait_for(lambda: "Request finished" in (tmp_path / "consul.log").read_text()
                    and (tmp_path / "consul.log").read_text(), what="the line")
    lines = [json.loads(line) for line in text.splitlines()]
    assert {"@level", "@message", "@timestamp"} == set(lines[0])
    wait_for(lambda: all(line in agent.log_text() for line in text.splitlines()), what="the same lines on standard output")


def test_a_full_log_file_is_renamed_and_the_oldest_go(agents, tmp_path):
    (tmp_path / "agent-notes.log").write_text("mine")
    agent = agents("-log-level=debug", config={"log_file": str(tmp_path / "agent.log"), "log_rotate_bytes": 2000,
                                               "log_rotate_max_files": 2})

    def rotated():
        return sorted(name for name in os.listdir(tmp_path) if re.fullmatch(r"agent-\d{19}\.log", name))

    wait_for(lambda: agent.get("/v1/kv/a") and len(rotated()) == 2, what="two old files")
    oldest = rotated()[0]
    wait_for(lambda: agent.get("/v1/kv/a") and oldest not in rotated(), what="the end of the oldest")
    assert len(rotated()) <= 3
    for name in rotated():
        with contextlib.suppress(FileNotFoundError):  # it may have gone since
            assert 2000 <= (tmp_path / name).stat().st_size < 6000
    assert (tmp_path / "agent-notes.log").read_text() == "mine"


def test_an_old_log_file_is_renamed(agents, tmp_path):
    agent = agents("-log-level=debug", config={"log_file": str(tmp_path / "own"), "log_rotate_duration": "500ms"})
    wait_for(lambda: agent.get("/v1/kv/a") and any(re.fullmatch(r"own-\d{19}\.log", name)
                                                   for name in os.listdir(tmp_path)), what="the old file")


def test_a_log_file_that_cannot_be_opened_is_named(tmp_path):
    done = subprocess.run([BINARY, "agent", "-dev", f"-log-file={tmp_path}/none/x.log"], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, timeout=10)
    assert done.returncode == 1
    assert done.stderr == f"==> Failed to setup logging: open {tmp_path}/none/x.log: No such file or directory\n"


# A folder for devices of its own, so that syslog is this test's.
OWN_DEVICES = """mount -t tmpfs none /mnt && cd /mnt && for d in null zero full random urandom; do touch $d
mount --bind /dev/$d $d; done && ln -s "$1/log" log && mount --rbind /mnt /dev && shift && exec "$@" """


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("unshare"), reason="a mount namespace needs root")
def test_syslog_gets_the_lines(agents, tmp_path):
    syslog = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    syslog.bind(str(tmp_path / "log"))
    syslog.settimeout(10)
    agents("-log-level=warn", under=["unshare", "-m", "sh", "-c", OWN_DEVICES, "sh", str(tmp_path)],
           config={"enable_syslog": True, "syslog_facility": "LOCAL3", "license_path": "a"})
    line = ""
    while "license_path" not in line:
        line = syslog.recv(65536).decode()
    local3, warning = 19, 4
    assert line.startswith(f"<{local3 * 8 + warning}>"), line
    assert re.search(r" consul\[\d+\]: \[WARN\]  agent: license_path: has no effect in this version$", line)


# -- requests -----------------------------------------------------------------------------------


class over_socket_file(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost", timeout=10)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(str(self.path))


def test_the_api_on_a_socket_file_with_its_rights(agents, tmp_path):
    user, group = ("nobody", "nogroup") if os.geteuid() == 0 else (
        pwd.getpwuid(os.getuid()).pw_name, grp.getgrgid(os.getgid()).gr_name)
    file = tmp_path / "http.sock"
    agents(wait=False, config={"addresses": {"http": f"unix://{file}"},
                               "unix_sockets": {"user": user, "group": group, "mode": "0620"}})

    def leader():
        connection = over_socket_file(file)
        connection.request("GET", "/v1/status/leader")
        return len(connection.getresponse().read()) > 2

    wait_for(leader, what="an answer with a leader")
    found = file.stat()
    assert stat.S_IMODE(found.st_mode) == 0o620
    assert (pwd.getpwuid(found.st_uid).pw_name, grp.getgrgid(found.st_gid).gr_name) == (user, group)


def test_an_unknown_owner_of_a_socket_file_is_named(agents, tmp_path):
    agent = agents(wait=False, config={"addresses": {"http": f"unix://{tmp_path}/s"}, "unix_sockets": {"group": "zonk"}})
    assert agent.process.wait(10) == 1
    assert f'==> cannot listen on unix://{tmp_path}/s: unknown group "zonk"' in agent.log_text()


def took(agent, path):
    began = time.monotonic()
    assert agent.get(path).status == 200
    return time.monotonic() - began


@pytest.mark.parametrize("place", ["server", "client"])
def test_how_long_queries_wait(agents, place):
    times = {"default_query_time": "400ms", "max_query_time": "1200ms"}
    agent = agents(config=times if place == "server" else {})
    if place == "client":
        agent = client_of(agent, agents, **times)
    agent.put("/v1/kv/a", "1")
    index = int(agent.get("/v1/kv/a").headers["x-consul-index"])
    events = agent.get("/v1/event/list").headers["x-consul-index"]
    service = agent.put("/v1/agent/service/register", {"Name": "web"}) and agent.get("/v1/agent/service/web").json()
    for path in (f"/v1/kv/a?index={index}", f"/v1/event/list?index={events}",
                 f"/v1/agent/service/web?hash={service['ContentHash']}"):
        assert 0.4 <= took(agent, path) < 1.1, path
        assert 1.2 <= took(agent, path + "&wait=10m") < 3, path


def test_times_of_a_connection(agents):
    agent = agents(config={"http_config": {"read_header_timeout": "1s", "idle_timeout": "1s", "read_timeout": "1s"}})
    begun = {"a header": b"GET /v1/kv/a HT", "a body": b"PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 5\r\n\r\nab",
             "nothing": b"GET /v1/status/leader HTTP/1.1\r\n\r\n"}
    began = time.monotonic()
    sockets = {}
    for what, text in begun.items():
        sockets[what] = socket.create_connection(("127.0.0.1", agent.port), timeout=8)
        sockets[what].sendall(text)
    for what, client in sockets.items():
        while client.recv(65536):
            pass
        assert time.monotonic() - began < 6, f"{what} is given up after a second"
        client.close()


def test_an_answer_that_is_not_fetched_in_time_is_given_up(agents):
    agent = agents(config={"http_config": {"write_timeout": "1s"}})
    for n in range(40):
        agent.put(f"/v1/kv/large/{n}", "x" * 500_000)
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.settimeout(10 * TIMEOUT_FACTOR)
        client.connect(("127.0.0.1", agent.port))
        client.sendall(b"GET /v1/kv/large?recurse HTTP/1.1\r\n\r\n")
        client.recv(1, socket.MSG_PEEK)  # the timeout starts when the response is ready
        got = 0
        slow_until = time.monotonic() + 4
        with contextlib.suppress(ConnectionResetError):
            # Always a little at first: it is not a pause that ends it. Then what was sent until its end.
            while piece := client.recv(1000 if time.monotonic() < slow_until else 1_000_000):
                got += len(piece)
                time.sleep(0.002 if time.monotonic() < slow_until else 0)
    assert 0 < got < 20_000_000


def test_what_the_api_refuses_and_adds(agents):
    agent = agents(config={"http_config": {"block_endpoints": ["/v1/event"], "response_headers": {"X-Own": "yes"},
                                           "max_header_bytes": 8192},
                           "ui_config": {"enabled": True, "content_path": "/pages/"}})
    assert agent.get("/v1/event/list").status == 403
    assert agent.get("/v1/kv/a").headers["x-own"] == "yes"
    assert agent.get("/v1/kv/a", headers={"X-Long": "x" * 9000}).status == 431
    assert agent.get("/pages/").status == 200 and agent.get("/ui/").status == 404
    assert agents(config={"ui": True, "ui_content_path": "/old/"}).get("/old/").status == 200


def test_keys_and_paths_that_are_refused_unless_told_otherwise(agents):
    strict = agents()
    lenient = agents(config={"disable_kv_key_validation": True, "disable_http_unprintable_char_filter": True})
    for path, status in (("/v1/kv/%20a", 500), ("/v1/kv/a%20", 500), ("/v1/kv/a%01", 400)):
        assert strict.put(path, "1").status == status, path
        assert lenient.put(path, "1").text == "true", path
        assert lenient.get(path + "?raw").text == "1", path


def in_transaction(key, value):
    import base64
    return [{"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value.encode()).decode()}}]


@pytest.mark.parametrize("place", ["server", "client"])
def test_how_large_a_value_may_be(agents, place):
    limits = {"kv_max_value_size": 1_000_000}
    agent = agents(config={"limits": limits} if place == "server" else {})
    if place == "client":
        agent = client_of(agent, agents, limits=limits)
    for size in (600_000, 1_000_000):
        assert agent.put("/v1/kv/a", "x" * size).text == "true"
        assert len(agent.get("/v1/kv/a?raw").body) == size
    assert agent.put("/v1/kv/a", "x" * 1_000_001).status == 413
    assert agent.put("/v1/txn", in_transaction("b", "y" * 700_000)).status == 200
    assert len(agent.get("/v1/kv/b?raw").body) == 700_000
    assert agent.put("/v1/txn", in_transaction("b", "y" * 800_000)).status == 413, "more than a million in Base64"


def test_how_large_a_transaction_may_be(agents):
    agent = agents(config={"limits": {"txn_max_req_len": 2_000_000}})
    half = in_transaction("a", "x" * 500_000) + in_transaction("b", "x" * 500_000)
    assert agent.put("/v1/txn", half).status == 200
    assert agent.put("/v1/txn", half * 2).status == 413
    assert agent.put("/v1/txn", in_transaction("a", "x" * 600_000)).status == 413, "each value has its own limit"


def test_limits_of_requests_and_their_change(agents, tmp_path):
    conf = tmp_path / "limits.hcl"

    def write(mode, rate):
        conf.write_text(f'limits {{ request_limits {{ mode = "{mode}" read_rate = {rate} write_rate = {rate} }} }}')

    write("enforcing", 0.1)
    agent = agents(f"-config-file={conf}", wait=False)
    wait_for(agent.has_leader, what="a leader")
    assert {agent.get("/v1/kv/a").status for _ in range(20)} == {404, 429}
    assert {agent.put("/v1/kv/a", "1").status for _ in range(20)} == {200, 503}
    refused = agent.put("/v1/kv/a", "1")
    assert refused.text == ("rate limit exceeded for operation that can only be performed by the leader, "
                            "try again later")
    assert agent.get("/v1/kv/a").text == "rate limit exceeded, try again later or against a different server"
    assert agent.get("/v1/status/leader").status == 200
    write("permissive", 0.1)
    assert agent.put("/v1/agent/reload").status == 200
    assert {agent.get("/v1/kv/a").status for _ in range(20)} == {200}
    line = "RPC exceeded allowed rate limit: rpc=KvGet limit_type=global/read limit_enforced=false"
    wait_for(lambda: agent.get("/v1/kv/a").status == 200 and line in agent.log_text(), what="one line a second")
    assert "require a restart to take effect" not in agent.log_text()


def test_what_a_client_agent_may_ask(agents):
    client = client_of(agents(), agents, limits={"rpc_rate": 0.5, "rpc_max_burst": 20})
    refused = wait_for(lambda: next((answer for answer in (client.get("/v1/kv/a"),) if answer.status == 429), None),
                       what="a refusal")
    assert refused.text == "RPC rate limit exceeded"


def test_how_many_connections_another_node_may_have(agents):
    server = agents(config={"limits": {"rpc_max_conns_per_client": 1}})
    client_of(server, agents)
    second = agents("-node=n3", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, wait=False)
    wait_for(lambda: len(second.get("/v1/agent/members").json()) == 3, what="the pool")
    wait_for(lambda: "too many connections" in second.get("/v1/kv/a").text, what="the refusal")


def test_who_connects_to_a_server_says_who_he_is(agents):
    server = agents(config={"limits": {"rpc_handshake_timeout": "300ms"}})
    with socket.create_connection(("127.0.0.1", server.ports["server"]), timeout=2) as silent:
        assert silent.recv(1) == b""


def test_how_long_a_request_waits_for_a_leader(agents):
    lonely = agents(server=False, wait=False, config={"server": True, "bootstrap_expect": 3,
                                                      "performance": {"rpc_hold_timeout": "300ms"}})
    wait_for(lambda: lonely.get("/v1/agent/self").status == 200, what="the agent")
    began = time.monotonic()
    for method, path in (("GET", "kv/a"), ("PUT", "kv/a"), ("PUT", "session/create"),
                         ("PUT", f"session/renew/{uuid.uuid4()}"), ("PUT", f"session/destroy/{uuid.uuid4()}")):
        answer = lonely.request(method, f"/v1/{path}")
        assert (answer.status, answer.text) == (500, "No cluster leader"), path
    assert time.monotonic() - began < 7


def test_how_long_a_server_goes_on_when_it_leaves(agents):
    agent = agents(config={"leave_on_terminate": True, "performance": {"leave_drain_time": "1500ms"}})
    assert agent.stop(seconds=30) == 0
    times = {what: datetime.datetime.fromisoformat(found[1]) for what in ("Waiting to drain RPC traffic", "Exit code")
             if (found := re.search(rf"^(\S+)Z .*{what}", agent.log_text(), re.M))}
    began, ended = times.values()
    assert (ended - began).total_seconds() >= 1.5
    quick = agents(config={"leave_on_terminate": True})
    assert quick.stop(seconds=30) == 0
    assert "Waiting to drain" not in quick.log_text()


# -- checks -------------------------------------------------------------------------------------


def test_scripts_run_only_where_they_may(agents):
    script = {"Name": "s", "Args": ["/bin/true"], "Interval": "1s"}
    configured = {"check": {"id": "own", "name": "own", "args": ["/bin/true"], "interval": "1s"}}
    assert agents().put("/v1/agent/check/register", script).status == 500
    local = agents(config={"enable_local_script_checks": True, **configured})
    assert local.put("/v1/agent/check/register", script).status == 500
    wait_for(lambda: local.get("/v1/agent/checks").json()["own"]["Status"] == "passing", what="the check")
    assert agents(config={"enable_script_checks": True}).put("/v1/agent/check/register", script).status == 200


def test_what_becomes_of_a_checks_output(agents):
    def told(agent, note):
        agent.put("/v1/agent/check/register", {"Name": "c", "TTL": "1h"})
        assert agent.put("/v1/agent/check/update/c", {"Status": "passing", "Output": note}).status == 200
        return agent.get("/v1/agent/checks").json()["c"]["Output"]

    assert "x" * 21 not in told(agents(config={"check_output_max_size": 20}), "x" * 100)
    assert told(agents(config={"discard_check_output": True}), "words") == ""
    quick = agents(config={"check_update_interval": "100ms"})
    for note in ("one", "two"):
        told(quick, note)
        wait_for(lambda: note in quick.get("/v1/health/node/n1").text, what="the output in the catalog")


# -- what a server keeps -------------------------------------------------------------------------


def test_what_autopilot_begins_with(agents):
    agent = agents(config={"autopilot": {"cleanup_dead_servers": False, "last_contact_threshold": "333ms",
                                         "redundancy_zone_tag": "zone", "disable_upgrade_migration": True,
                                         "upgrade_version_tag": "version"}})

    def kept_by_the_leader():
        found = agent.get("/v1/operator/autopilot/configuration").json()
        return found["LastContactThreshold"] == "333ms" and found

    kept = wait_for(kept_by_the_leader, what="the configuration")
    assert kept["CleanupDeadServers"] is False
    assert (kept["RedundancyZoneTag"], kept["DisableUpgradeMigration"], kept["UpgradeVersionTag"]) == (
        "zone", True, "version")


def test_how_metrics_are_named_and_which_are_shown(agents):
    def names(**telemetry):
        agent = agents(config={"telemetry": telemetry})
        agent.put("/v1/kv/a", "1")
        found = wait_for(lambda: [each for kind in ("Gauges", "Counters", "Samples")
                                  for each in agent.get("/v1/agent/metrics").json()[kind]], 25, what="metrics")
        return agent, {each["Name"] for each in found}

    host = os.uname().nodename
    agent, plain = names(metrics_prefix="own", disable_hostname=True, prometheus_retention_time="60s")
    assert plain and all(name.startswith("own.") and host not in name for name in plain)
    assert "own_" in agent.get("/v1/agent/metrics?format=prometheus").text
    agent, chosen = names(filter_default=False, prefix_filter=["+consul.raft"], disable_hostname=True)
    assert chosen and all(name.startswith("consul.raft") for name in chosen)
    assert "x-consul-reason" in agent.get("/v1/agent/metrics?format=prometheus").headers, "it is off"


def test_the_authority_record(agents):
    dig = shutil.which("dig")
    if not dig:
        pytest.skip("dig is not installed")
    port = free_port()
    agent = agents(config={"dns_config": {"soa": {"refresh": 1111, "expire": 2222}, "disable_compression": True}},
                   wait=False)
    agent.kill()
    settings = json.loads((agent.home / "agent.json").read_text())
    settings["ports"]["dns"] = port
    (agent.home / "agent.json").write_text(json.dumps(settings))
    agent.start()
    command = [dig, "@127.0.0.1", "-p", str(port), "consul.", "SOA"]
    shown = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=20).stdout
    assert re.search(r"SOA.* 1111 \d+ 2222 ", shown), shown
    query = b"\0\1\1\0\0\1\0\0\0\0\0\0\6consul\0\0\6\0\1"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.sendto(query, ("127.0.0.1", port))
        answer = client.recv(4096)
    assert answer.count(b"\6consul\0") >= 3, "each name stands in full"


def test_a_key_without_effect_is_named_at_the_start(agents):
    agent = agents(config={"raft_protocol": 3, "ui_config": {"metrics_provider_options_json": "{}"}})
    for key in ("raft_protocol", "ui_config.metrics_provider_options_json"):
        wait_for(lambda: f"[WARN]  agent: {key}: has no effect in this version" in agent.log_text(), what=key)
