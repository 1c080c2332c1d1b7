"""The installed service through upgrades, reloads and script checks that meet an operator's mistakes."""

import json

import pytest

from package.test_package import installation, succeeds
from support.agent import wait_for

UPGRADE = "dpkg -i troupe_*.deb"
CONFIGURE = "dpkg-reconfigure troupe"  # an upgrade without the unpacking
DROP_INS = "/etc/systemd/system/troupe.service.d"
CLEAN = f"systemctl stop troupe peer; apt-get purge -y troupe; rm -rf /etc/troupe {DROP_INS} /usr/sbin/policy-rc.d"


@pytest.fixture
def host(machine):
    succeeds(machine, f"{CLEAN}; {installation()}", input="y\n")
    yield machine
    succeeds(machine, CLEAN)


def write(host, path, text, mode=644):
    succeeds(host, f"install -D -m {mode} /dev/stdin {path}; systemctl daemon-reload", input=text)


def agent_pid(host):
    return int(succeeds(host, "systemctl show --value -p MainPID troupe"))


def upgrade(host):
    """(whether it restarted the agent, dpkg's output)"""
    before = agent_pid(host)
    output = succeeds(host, UPGRADE)
    assert succeeds(host, "dpkg --audit; systemctl list-units --failed --no-legend 'troupe*'") == ""
    assert agent_pid(host) != 0
    return agent_pid(host) != before, output


def test_the_package_names_its_debian_release(package):
    assert "+deb1" in package.name


def test_a_mistake_fails_a_reload_and_keeps_the_old_agent_through_an_upgrade(host):
    missing_files = 'ports { https = 8501 }\ntls { https { cert_file = "/etc/troupe/none.pem", key_file = "/etc/troupe/none.key" } }'
    for text, mode, cause in [("bogus = 1", 644, "bogus"), (missing_files, 644, "none.pem"), ("", 600, "more.hcl")]:
        write(host, "/etc/troupe/more.hcl", text, mode)
        restarted, output = upgrade(host)
        assert not restarted and cause in output and "systemctl restart troupe" in output, output
    assert "Success" in succeeds(host, "troupe kv put a 1")

    write(host, "/etc/troupe/more.hcl", "bogus = 1")
    assert host.run("systemctl reload troupe").returncode != 0
    wait_for(lambda: host.run("journalctl --identifier=sh | grep bogus").returncode == 0, every=0.2)
    succeeds(host, "systemctl is-active troupe && rm /etc/troupe/more.hcl && systemctl reload troupe")


def test_an_upgrade_keeps_the_old_agent_if_the_sandbox_or_the_unit_would_stop_the_new_one(host):
    settings, drop_in = "/etc/troupe/more.hcl", f"{DROP_INS}/more.conf"
    before = agent_pid(host)
    succeeds(host, "systemd-run --collect --unit=peer systemd-socket-activate --listen=127.0.0.1:53 true")
    wait_for(lambda: host.run("grep ':0035 0*:0000 0A' /proc/net/tcp").returncode == 0, every=0.2)
    for file, text, cause in [
        (settings, 'log_file = "/var/log/troupe.log"', "log_file: cannot write"),
        (settings, 'pid_file = "/run/troupe.pid"', "pid_file: cannot write"),
        (settings, 'addresses { http = "unix:///run/http.sock" }', "cannot listen on unix:///run/http.sock"),
        (settings, 'addresses { http = "unix:///run/troupe/h" }\nunix_sockets { group = "adm" }', "SupplementaryGroups"),
        ("/etc/troupe/z.hcl", 'data_dir = "/srv/troupe"', "data_dir: cannot write"),
        (drop_in, "[Service]\nExecStartPre=/usr/local/bin/none", "runs /usr/local/bin/none"),
        (drop_in, "[Service]\nExecStart=/usr/bin/troupe agent -dev", "invalid setting"),
        (drop_in, "[Service]\nRestrictAddressFamilies=~AF_INET", "Address family not supported"),
        (settings, "ports { dns = 53 }", "another user (UID 0) listens on port 53"),
        (drop_in, "[Unit]\nConditionPathExists=/none", "A condition of the unit"),
        (drop_in, "[Unit]\nAssertPathExists=/none", "journalctl -u troupe-validate"),
    ]:
        write(host, file, text)
        output = succeeds(host, f"{CONFIGURE} && rm {file} && systemctl daemon-reload")
        assert "old agent keeps running" in output and cause in output and agent_pid(host) == before, output

    write(host, drop_in, "[Service]\nExecStartPre=/bin/sh -c 'exit 2'")
    assert "failed to start" in succeeds(host, CONFIGURE)


def test_an_upgrade_accepts_credentials_specifiers_and_paths_that_a_drop_in_allows(host):
    write(host, "/root/token", "secret", 600)
    unit = ["[Unit]", "ConditionPathExists=/etc/%N", "[Service]", "LoadCredential=token:/root/token", "LogsDirectory=%p"]
    unit += [
        "SupplementaryGroups=adm",
        "ExecStartPre=-/none",
        "ExecStartPre=true",
        "ExecStart=",
        "ExecStart=troupe agent -config-dir=/etc/%N",
    ]
    write(host, f"{DROP_INS}/more.conf", "\n".join(unit))
    settings = {"log_file": "/var/log/troupe/", "pid_file": "/run/troupe/pid", "unix_sockets": {"group": "adm"}}
    settings["addresses"] = {"http": "127.0.0.1 unix:///run/troupe/http.sock"}
    settings["acl"] = {"tokens": {"agent": {"file": "/run/credentials/troupe.service/token"}}}
    write(host, "/etc/troupe/more.json", json.dumps(settings))
    for _ in ("before the settings apply", "afterwards"):
        restarted, output = upgrade(host)
        assert restarted and "WARNING" not in output, output


def test_an_upgrade_validates_with_the_flags_and_variables_of_the_unit(host):
    """/etc/troupe alone is invalid here, which must be no reason to keep the old agent."""
    write(host, "/etc/troupe/troupe.env", "STATE=/var/lib/troupe\n")
    start = "/usr/bin/troupe agent -server -bootstrap -bind=127.0.0.1 \\\n  -data-dir=${STATE} '-hcl=ports { dns = 53 }'"
    write(host, f"{DROP_INS}/flags.conf", f"[Unit]\nConflicts=peer.service\n[Service]\nExecStart=\nExecStart={start}")
    write(host, "/etc/troupe/troupe.hcl", "bogus = 1")
    succeeds(host, "systemctl restart troupe; touch /run/troupe/socket")
    write(host, "/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 755)
    restarted, output = upgrade(host)
    assert not restarted and "WARNING" not in output, output
    succeeds(host, "ls /run/troupe/socket && rm /usr/sbin/policy-rc.d")

    restarted, output = upgrade(host)
    assert restarted and "WARNING" not in output, output
    succeeds(host, f"systemctl stop troupe && {UPGRADE}")
    assert agent_pid(host) == 0


def test_an_upgrade_ends_while_the_servers_are_down(host):
    ports = "ports { server = 9300, serf_lan = 9301, serf_wan = -1, http = 9500, dns = -1, grpc = -1, grpc_tls = -1 }"
    start_server = f"systemd-run --collect --unit=peer troupe agent -dev -node=peer '-hcl={ports}'"
    client = 'data_dir = "/var/lib/troupe/client"\nbind_addr = "127.0.0.1"\nretry_join = ["127.0.0.1:9301"]\nretry_interval = "200ms"'
    write(host, "/etc/troupe/troupe.hcl", client)
    succeeds(host, f"{start_server} && systemctl restart troupe && systemctl stop peer")
    restarted, output = upgrade(host)
    assert restarted and "waiting for its servers" in output, output
    succeeds(host, start_server)
    wait_for(lambda: host.run("systemctl is-active troupe").returncode == 0, 60, every=0.2)


def test_the_drop_in_lets_common_script_checks_pass(host):
    scripts = ["ping -c1 127.0.0.1", "pgrep -x systemd-journal", "nice ionice -c3 true", "cat /tmp/shared", "touch /tmp/written"]
    checks = [{"name": each, "args": each.split(), "interval": "1s"} for each in scripts]
    service = {"name": "scripts", "checks": checks}
    write(host, "/etc/troupe/checks.json", json.dumps({"enable_local_script_checks": True, "service": service}))
    succeeds(host, "touch /tmp/shared; chmod a+r /tmp/shared; systemctl restart troupe")

    def results():
        watched = host.run("troupe watch -type=checks -service=scripts")
        return {each["Name"]: (each["Status"], each["Output"]) for each in json.loads(watched.stdout)} if watched.returncode == 0 else {}

    wait_for(lambda: results().get(scripts[1], [None])[0] == "warning", 60, every=0.2, what="a hidden process")
    succeeds(host, f"install -D -t {DROP_INS} /usr/share/troupe/script-checks.conf -m 644; systemctl daemon-reload")
    succeeds(host, "systemctl restart troupe")
    try:
        wait_for(lambda: [status for status, _ in results().values()] == ["passing"] * len(scripts), 30, every=0.2)
    finally:
        print(results())
    assert succeeds(host, "systemctl show --value -p ProtectSystem -p NoNewPrivileges troupe | sort") == "strict\nyes\n"
