"""`validate` and the start agree: on what is refused, what is a warning, and which values mean "unset"."""

import json
import subprocess

import pytest

from support.agent import BINARY, wait_for
from support.ports import free_port

CLIENT = {"server": False}


def validate(folder, config, *flags):
    file = folder / "agent.json"
    file.write_text(json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": "data", **config}))
    return subprocess.run([BINARY, "validate", *flags, file], cwd=folder, capture_output=True, text=True, check=False)


def values(folder, config):
    done = validate(folder, config, "-show-settings")
    assert done.returncode == 0, done.stderr
    return {key: setting["Value"] for key, setting in json.loads(done.stdout).items()}


@pytest.mark.parametrize(
    ("config", "cause"),
    [
        ({"ports": {"http": 8301}}, "ports.http (127.0.0.1:8301) conflicts with ports.serf_lan (127.0.0.1:8301)"),
        ({"client_addr": "0.0.0.0", "ports": {"dns": 8300}}, "ports.dns (0.0.0.0:8300) conflicts with ports.server"),
        ({"addresses": {"http": "0.0.0.0 127.0.0.1"}}, "conflicts with ports.http"),
        ({"client_addr": "unix://socket"}, "ports.dns cannot listen on the Unix socket"),
        ({"addresses": {"http": "unix://" + "a" * 108}}, "the path must have 1 to 107 bytes"),
        ({"addresses": {"http": "unix://socket"}, "unix_sockets": {"mode": "rw"}}, "unix_sockets.mode: invalid mode"),
        ({"retry_jion": []}, "invalid config key retry_jion (did you mean retry_join?)"),
        ({"performance": {"raft_multipler": 1}}, "key performance.raft_multipler (did you mean raft_multiplier?)"),
        ({"domain": "a..b"}, 'domain: "a..b"'),
        ({"recursors": ["127.0.0.1:x"]}, "recursors: "),
        ({"gossip_wan": {"gossip_nodes": 65}}, "gossip nodes must be between"),
        ({"serf_lan_allowed_cidrs": ["10.0.0.0/8"]}, "must include this agent's advertise address"),
        ({"primary_datacenter": "a b"}, "primary_datacenter can only contain"),
        ({"checks": [{"name": "a", "ttl": "1s", "status": "fine"}]}, "Bad check status"),
        ({"ports": {"sidecar_min_port": 0}, "service": {"name": "a", "connect": {"sidecar_service": {}}}}, "no free port"),
        ({"data_dir": "agent.json"}, "a directory"),
        ({"pid_file": "."}, "Could not write pid file"),
        ({**CLIENT, "auto_config": {"enabled": True, "intro_token": "jwt"}}, "no server address"),
        (
            {**CLIENT, "auto_config": {"enabled": True, "intro_token": "jwt", "server_addresses": ["127.0.0.1"]}},
            "ca_file or ca_path must be set",
        ),
        ({"tls": {"defaults": {"tls_min_version": "1.2", "cert_file": "a", "key_file": "b"}}}, "tls_min_version"),
    ],
)
def test_both_refuse(tmp_path, config, cause):
    done = validate(tmp_path, config)
    assert done.returncode == 1 and cause in done.stderr, done.stderr
    if "conflicts" not in cause:
        ports = {name: free_port() for name in ("http", "dns", "server", "serf_lan", "serf_wan")}
        validate(tmp_path, {**config, "ports": {**ports, **config.get("ports", {})}})
    started = subprocess.run(
        [BINARY, "agent", "-config-file=agent.json"], cwd=tmp_path, capture_output=True, text=True, check=False, timeout=60
    )
    assert started.returncode == 1 and cause in started.stderr, started.stderr


@pytest.mark.parametrize(
    ("config", "warning"),
    [
        ({**CLIENT, "auto_encrypt": {"allow_tls": True}}, "auto_encrypt.allow_tls: has no effect on a client agent"),
        ({**CLIENT, "retry_join_wan": ["127.0.0.1"]}, "retry_join_wan: has no effect on a client agent"),
        ({**CLIENT, "limits": {"request_limits": {"mode": "enforcing"}}}, "limits.request_limits: has no effect on a client agent"),
        ({"limits": {"request_limits": {"write_rate": 100}}}, "limits.request_limits: has no effect without mode"),
        ({"advertise_reconnect_timeout": "1h"}, "advertise_reconnect_timeout: has no effect on a server"),
        ({"ports": {"https": 8500}}, "ports.https (127.0.0.1:8500) conflicts with ports.http"),
        ({"advertise_addr_ipv6": "127.0.0.1"}, "is not an IPv6 address"),
        ({"alt_domain": "service.example"}, "alt_domain: DNS names are ambiguous"),
        ({"ui_config": {"content_path": "v1"}}, "is reserved for the HTTP API"),
        ({"tls": {"https": {"verify_server_hostname": True}}}, "tls.https.verify_server_hostname: has no effect"),
        ({"reconnect_timeout": "1h"}, "reconnect_timeout: is below 8h"),
        ({"gossip_lan": {"probe_interval": "100ms"}}, "gossip_lan.probe_timeout: exceeds probe_interval"),
        ({"ports": {"sidecar_min_port": 70000}}, "are not a range of ports; using the default"),
        ({"log_file": "missing/agent.log"}, "log_file: the directory missing does not exist"),
        ({**CLIENT, "auto_config": {"enabled": True, "intro_token_file": "later"}}, "the agent will not start as configured: open later"),
        ({"unix_sockets": {"group": "zonk"}}, 'this host has no group "zonk"'),
        ({"check": {"name": "a", "ttl": "1s", "service_id": "web"}}, 'unless service "web" was registered'),
        ({"connect": {"ca_config": {"leaf_cert_ttl": "1s"}}}, "connect.ca_config: will not be applied: leaf cert TTL"),
    ],
)
def test_warnings(tmp_path, config, warning):
    done = validate(tmp_path, config)
    assert done.returncode == 0 and warning in done.stderr, done.stderr


@pytest.mark.parametrize(
    "config",
    [
        {"enable_debug": True, "auto_reload_config": True, "discovery_max_stale": "5s"},
        {**CLIENT, "ports": {"http": 8300, "dns": 8302}},
        {"client_addr": "127.0.0.2", "ports": {"http": 8300}},
    ],
)
def test_no_warning(tmp_path, config):
    done = validate(tmp_path, config)
    assert (done.returncode, done.stderr) == (0, "")


def test_a_consul_servers_data_directory_is_refused(tmp_path):
    (tmp_path / "data/raft/wal").mkdir(parents=True)
    done = validate(tmp_path, {})
    assert done.returncode == 1 and "holds the state of a Consul server" in done.stderr
    assert validate(tmp_path, CLIENT).returncode == 0


def unset(number):
    time = f"{number}s"
    return {
        **dict.fromkeys(("node_name", "primary_datacenter", "domain"), ""),
        **dict.fromkeys(("retry_interval", "retry_interval_wan", "reconnect_timeout", "reconnect_timeout_wan"), time),
        **dict.fromkeys(("default_query_time", "max_query_time", "raft_snapshot_interval", "check_update_interval"), time),
        "retry_max": number,
        "raft_snapshot_threshold": 0,
        "gossip_lan": {"gossip_nodes": number, "probe_interval": time},
        "dns_config": {"recursor_timeout": time, "node_ttl": time},
        "acl": {"token_ttl": time},
        "limits": {"rpc_rate": number, "rpc_max_burst": number, "http_max_conns_per_client": number},
    }


@pytest.mark.parametrize("number", [0, -1])
def test_unset_values_give_the_default(tmp_path, agents, number):
    defaults, shown = values(tmp_path, {}), values(tmp_path, unset(number))
    zero = dict.fromkeys(("acl.token_ttl", "acl.policy_ttl", "acl.role_ttl", "check_update_interval"), "0s")
    assert shown == {**defaults, **zero, "limits.http_max_conns_per_client": 0}
    assert agents(config=unset(number)).put("/v1/kv/a", "1").status == 200


def test_port_zero_disables_a_listener(tmp_path):
    shown = values(tmp_path, {"ports": {"http": 0, "dns": 0}})
    assert (shown["ports.http"], shown["ports.dns"]) == (-1, -1)


@pytest.mark.safety
def test_an_empty_acl_datacenter_still_enables_acls(tmp_path):
    shown = values(tmp_path, {"acl_datacenter": ""})
    assert (shown["acl.enabled"], shown["primary_datacenter"]) == (True, "dc1")


def test_the_loopback_interface_by_name(agents):
    agent = agents('-bind={{ GetInterfaceIP "lo" }}', '-client=127.0.0.1 {{ GetInterfaceIP "lo" }}')
    shown = wait_for(lambda: agent.get("/v1/agent/self").json()["DebugConfig"])
    assert (shown["BindAddr"], shown["ClientAddrs"]) == ("127.0.0.1", ["127.0.0.1"])


def test_only_the_dangling_link_of_an_editor_lock_is_skipped(tmp_path):
    def run():
        return subprocess.run([BINARY, "validate", tmp_path], cwd=tmp_path, capture_output=True, text=True, check=False)

    assert validate(tmp_path, {}).returncode == 0
    (tmp_path / ".#w.hcl").symlink_to("user@host.1234")
    assert run().returncode == 0
    (tmp_path / "w.hcl").symlink_to("missing")
    assert "/w.hcl" in run().stderr
    (tmp_path / "w.hcl").unlink()
    (tmp_path / ".#real.hcl").write_text("zonk = 1")
    assert "invalid config key zonk" in run().stderr


def test_passwords_inside_other_settings_are_hidden(tmp_path):
    store = {"s3_bucket": "b", "s3_endpoint": "http://user:hush@127.0.0.1:1"}
    shown = values(tmp_path, {"snapshots": {"aws_storage": store}, "retry_join": ["exec=/bin/true --token hush key=hush -v"]})
    assert "hush" not in json.dumps(shown)
    assert shown["retry_join"] == ["exec=/bin/true --token hidden key=hidden -v"]
