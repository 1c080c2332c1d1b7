"""The package on a machine that has nothing else of ours, from its installation to its removal."""
import pathlib
import re

from package.containers import run
from package.notices import assert_covered
from support.agent import wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]


def installation():
    """The manual's command."""
    return re.search(r"^    (apt install .*troupe.*)$", (ROOT / "deploy/docs/install.md").read_text(), re.M).group(1)


def succeeds(machine, command, **more):
    done = machine.run(command, **more)
    assert done.returncode == 0, f"{command}:\n{done.stdout}"
    return done.stdout


def test_every_linked_library_has_a_notice(package, tmp_path):
    run("dpkg-deb", "--extract", package, tmp_path)
    assert_covered(tmp_path / "usr/share/doc/troupe", re.findall(r"^\t(\S+) =>", run("ldd", *tmp_path.glob("usr/bin/*")), re.M))


def test_the_gossip_simulator_runs_as_the_manual_says(package, tmp_path):
    run("dpkg-deb", "--extract", package, tmp_path)
    program, *arguments = re.search(r"`(troupe-gossip-scale .*?)`", (ROOT / "deploy/docs/agent.md").read_text())[1].split()
    assert "gossip_lan {" in run(tmp_path / "usr/bin" / program, *arguments, "-members=8", "-crashes=2", "-loss=0")


def test_it_is_installed_works_and_goes(machine):
    succeeds(machine, installation(), input="y\n")
    assert "Success" in succeeds(machine, "troupe kv put a 1")
    assert "alive" in succeeds(machine, "consul members")
    assert succeeds(machine, "stat -c %U /proc/$(pidof troupe)").strip() == "troupe"
    assert "setpriority" in succeeds(machine, "systemctl show --value -p SystemCallFilter troupe").split(), "worker threads need it"
    succeeds(machine, "systemctl reload troupe")
    assert "Configuration reloaded" in succeeds(machine, "journalctl -u troupe")

    # What was written outlives a restart, a removal and a new installation; not a purge.
    succeeds(machine, "systemctl restart troupe")
    assert succeeds(machine, "troupe kv get a") == "1\n"
    succeeds(machine, "apt-get remove -y troupe")
    assert machine.run("pidof troupe || command -v troupe consul").stdout == ""
    succeeds(machine, installation(), input="y\n")
    assert succeeds(machine, "troupe kv get a") == "1\n"
    succeeds(machine, "apt-get purge -y troupe")
    assert machine.run("ls -d /var/lib/troupe /etc/troupe 2>/dev/null").stdout == ""


SIDECARS = """
services { name = "api", port = 7000, connect { sidecar_service { hosted = true } } }
services { name = "app", connect { sidecar_service { hosted = true
  proxy { upstreams = [{ destination_name = "api", local_bind_port = 9191 }] } } } }
watches = [{ type = "nodes", args = ["/bin/sleep", "1h"] }]
"""
ECHO = "systemd-run --unit=echo systemd-socket-activate --listen=127.0.0.1:7000 --accept --inetd /bin/cat"


def test_hosted_sidecars_keep_their_connections_until_the_package_is_removed(machine):
    def keeps_a_connection(during):
        script = f"""set -e; echoes() {{ echo x >&$1; read -t 30 -u $1; }}
                     exec 3<>/dev/tcp/127.0.0.1/9191; echoes 3
                     ({during}) </dev/null 3<&-
                     echoes 3; exec 4<>/dev/tcp/127.0.0.1/9191; echoes 4"""
        return machine.run("bash", input=script).returncode == 0

    def hosts():
        return machine.run("grep -lsx troupe-sidecars /proc/[0-9]*/comm").stdout.split()

    succeeds(machine, f"{ECHO}; {installation()}", input="y\n")
    succeeds(machine, "cat >/etc/troupe/mesh.hcl; chmod a+r /etc/troupe/mesh.hcl; systemctl restart troupe", input=SIDECARS)
    wait_for(lambda: keeps_a_connection("true"), 60, every=0.2)
    (first,) = hosts()
    assert keeps_a_connection("systemctl restart troupe") and hosts() == [first]
    handler = wait_for(lambda: machine.run("pidof sleep").stdout.strip(), 60, every=0.2)
    assert keeps_a_connection("systemctl kill --kill-who=main --signal=KILL troupe")
    wait_for(lambda: machine.run("pidof sleep").stdout.split() not in ([], [handler]), 60, every=0.2, what="the next agent's handler")
    assert handler not in machine.run("pidof sleep").stdout.split() and hosts() == [first]
    assert keeps_a_connection("dpkg -i troupe_*.deb")
    wait_for(lambda: first not in hosts(), 60, every=0.2, what="the exit of the replaced process")
    assert keeps_a_connection("systemctl stop troupe")
    assert "stopped: 1" in succeeds(machine, "troupe connect sidecar-host -stop -data-dir=/var/lib/troupe; systemctl start troupe")
    wait_for(lambda: keeps_a_connection("true"), 60, every=0.2)
    succeeds(machine, "rm /etc/troupe/mesh.hcl; apt-get remove -y troupe")
    wait_for(lambda: not hosts(), every=0.2)
    succeeds(machine, "systemctl stop echo; apt-get purge -y troupe")


def test_an_installed_server_is_sealed_in_one_step(machine):
    succeeds(machine, installation(), input="y\n")
    assert "Success" in succeeds(machine, "troupe kv put a 1")
    said = succeeds(machine, "troupe secure -bind=127.0.0.1")
    succeeds(machine, re.search(r"^ +(systemctl .*)$", said, re.M).group(1))
    token = re.search(r"CONSUL_HTTP_TOKEN\):\n +(\S+)", said).group(1)
    # The first leader creates the token, which may be after the unit is ready.
    wait_for(lambda: machine.run(f"CONSUL_HTTP_TOKEN={token} troupe kv get a").stdout == "1\n", what="the management token")
    assert "Permission denied" in machine.run("troupe kv get a").stdout
    assert succeeds(machine, "stat -c '%a %G' /etc/troupe/troupe.secure.hcl").strip() == "640 troupe"
    succeeds(machine, f"CONSUL_HTTP_TOKEN={token} troupe secure token")


def test_the_unit_allows_scheduled_snapshots_and_a_socket_group(machine):
    succeeds(machine, "apt-get purge -y troupe; rm -rf /etc/troupe; " + installation(), input="y\n")
    succeeds(machine, "groupadd web; mkdir -p /etc/systemd/system/troupe.service.d; install -d -o troupe /srv/snapshots")

    def restart(path, drop_in):
        config = f'''snapshots {{ path = "{path}" }}
                     addresses {{ http = "127.0.0.1 unix:///run/troupe/http.sock" }}
                     unix_sockets {{ group = "web"  mode = "0660" }}'''
        succeeds(machine, "cat >/etc/troupe/more.hcl; chmod a+r /etc/troupe/more.hcl", input=config)
        succeeds(machine, "cat >/etc/systemd/system/troupe.service.d/more.conf", input=f"[Service]\nSupplementaryGroups=web\n{drop_in}")
        succeeds(machine, "systemctl daemon-reload; systemctl restart troupe")

    def wait_for_journal(text):
        wait_for(lambda: text in succeeds(machine, "journalctl -u troupe"), 60, every=0.2, what=text)

    restart("/var/backups/troupe", "")
    wait_for_journal("saved and verified /var/backups/troupe/troupe-dc1-")
    assert succeeds(machine, "stat -c '%a %U' /var/backups/troupe").strip() == "700 troupe"
    assert succeeds(machine, "stat -c '%a %G' /run/troupe/http.sock").strip() == "660 web"

    restart("/srv/snapshots", "")
    wait_for_journal("add the directory to the unit's ReadWritePaths=")
    restart("/srv/snapshots", "ReadWritePaths=/srv/snapshots\n")
    wait_for_journal("saved and verified /srv/snapshots/troupe-dc1-")

    # libcurl within the sandbox, with keys from the environment file. The agent's own HTTP port stands in for a store that refuses.
    succeeds(machine, "cat >/etc/troupe/troupe.env", input="AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\nAWS_EC2_METADATA_DISABLED=true\n")
    bucket = 'snapshots { aws_storage { s3_bucket = "b"  s3_endpoint = "http://127.0.0.1:8500" } }'
    succeeds(machine, "cat >/etc/troupe/more.hcl; systemctl restart troupe", input=bucket)
    wait_for_journal(".snap: status 404; next attempt")

    succeeds(machine, "rm -r /etc/troupe/more.hcl /etc/troupe/troupe.env /etc/systemd/system/troupe.service.d; apt-get purge -y troupe")
    succeeds(machine, "ls /var/backups/troupe/troupe-dc1-*.snap")
