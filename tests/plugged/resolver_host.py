"""A host that resolves .consul as deploy/docs/dns.md says. test_resolvers.py runs it in new user, mount and network namespaces.

Usage: python -m plugged.resolver_host FOLDER HEADING

It has its own /etc and /run, and is not root, so no daemon switches users. It has no service manager: `systemctl` is played here.
"""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import sys
import threading

from faults.namespaces import die_with_parent
from faults.reader import commands, sections
from support.agent import BINARY, wait_for

PAGE = sections("dns.md")
USUAL_SERVER, AGENT_RECURSOR, OTHER_ADDRESS = "10.0.0.53", "10.0.0.54", "203.0.113.7"
# No answer here is signed by it, so a resolver that validates must exempt .consul.
ROOT_KEY = (20326, 8, 2, "E06D44B80B8F1D39A95C0B0D7C65D08458E880409BBC683457104237C7F8EC8D")
BUS = """<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen>
<policy context="default"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>"""


def run(command):
    done = subprocess.run(command, shell=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
    assert done.returncode == 0, f"{command}\n{done.stdout}"
    return done.stdout


def succeeds(command):
    return subprocess.run(command, shell=True, capture_output=True, timeout=60).returncode == 0


def addresses(name):
    return set(re.findall(r"^\S+", run(f"getent hosts {name} || [ $? = 2 ]"), re.M))


def write(path, text):
    path = pathlib.Path(path)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


class Upstream:
    """A DNS server that gives every name the same IPv4 address, and records the names."""

    def __init__(self, address):
        run(f"ip address add {address}/32 dev lo")
        self.names, self.socket = set(), socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            query, client = self.socket.recvfrom(4096)
            labels, at = [], 12
            while length := query[at]:
                labels.append(query[at + 1 : at + 1 + length].decode().lower())
                at += 1 + length
            self.names.add(".".join(labels))
            is_a = query[at + 1 : at + 3] == b"\0\1"
            header = query[:2] + bytes([0x81, 0x80, 0, 1, 0, is_a, 0, 0, 0, 0])
            record = bytes.fromhex("c00c 0001 0001 00000000 0004") + socket.inet_aton(OTHER_ADDRESS)
            self.socket.sendto(header + query[12 : at + 5] + (record if is_a else b""), client)


class Host:
    def __init__(self, folder):
        etc = folder / "etc"
        etc.mkdir()
        for name in ("passwd", "group", "ld.so.cache"):
            shutil.copy(f"/etc/{name}", etc)
        run(f"mount --bind {etc} /etc && mount -t tmpfs tmpfs /run && ip link set lo up")
        assert os.path.samefile(etc, "/etc")
        write("/etc/nsswitch.conf", "hosts: files dns\n")
        write("/etc/machine-id", "1" * 32 + "\n")
        write("/etc/resolv.conf", f"nameserver {USUAL_SERVER}\n")
        self.usual_server, self.agent_recursor, self.daemons = Upstream(USUAL_SERVER), Upstream(AGENT_RECURSOR), {}
        # Whatever reaches the agent from another domain shows at its recursor.
        self.start(BINARY, "agent", "-dev", "-log-level=warn", f"-recursor={AGENT_RECURSOR}")
        wait_for(lambda: succeeds("dig @127.0.0.1 -p 8600 +short +time=1 consul.service.consul | grep -qx 127.0.0.1"), 60, what="the agent")

    def start(self, *command):
        self.stop(command[0])
        self.daemons[command[0]] = subprocess.Popen(command, preexec_fn=die_with_parent)

    def stop(self, program):
        if daemon := self.daemons.pop(program, None):
            daemon.kill()
            daemon.wait()

    def close(self):
        for program in list(self.daemons):
            self.stop(program)

    def start_resolver(self, address, *command):
        self.start(*command)
        wait_for(lambda: succeeds(f"dig @{address} +time=1 +tries=1 +norecurse localhost"), 60, what=command[0])

    def add_interface(self, name):
        # Some kernels have no dummy interfaces. One end of a pair serves as well.
        if not succeeds(f"ip link add {name} type dummy"):
            run(f"ip link add {name} type veth peer name {name}-peer && ip link set {name}-peer up")

    def follow(self, heading):
        (_, file), (_, block) = PAGE[heading]
        write(re.match(r"# (/etc/\S+)\n", file)[1], file)
        for command, _ in commands(block):
            self.systemctl(command.removeprefix("systemctl ")) if command.startswith("systemctl ") else run(command)


class Resolved(Host):
    def __init__(self, folder):
        super().__init__(folder)
        write("/run/dbus/bus.conf", BUS)
        self.start("dbus-daemon", "--nofork", "--config-file=/run/dbus/bus.conf")
        wait_for(lambda: os.path.exists("/run/dbus/system_bus_socket"), 60, what="D-Bus")
        os.makedirs("/run/systemd/resolve")
        self.restart("")
        # As DHCP would.
        self.add_interface("uplink")
        run(f"ip address add 10.0.0.1/24 dev uplink && ip link set uplink up && resolvectl dns uplink {USUAL_SERVER}")

    def restart(self, settings):
        write("/etc/systemd/resolved.conf", f"[Resolve]\nFallbackDNS=\nLLMNR=no\nMulticastDNS=no\n{settings}")
        self.start_resolver("127.0.0.53", "systemd-resolved")

    def systemctl(self, arguments):
        assert arguments == "enable --now consul-dns"
        for command in re.findall(r"^ExecStart=(.*)", pathlib.Path("/etc/systemd/system/consul-dns.service").read_text(), re.M):
            dummy = re.fullmatch(r"ip link add (\w+) type dummy", command)
            self.add_interface(dummy[1]) if dummy else run(command)

    def harden(self):
        self.restart("DNSSEC=yes\nDNSOverTLS=yes\n")


class DropIn(Resolved):
    """What the page advises against."""

    def follow(self, _):
        self.restart("DNS=127.0.0.1:8600\nDomains=~consul\n")
        write("/etc/resolv.conf", "nameserver 127.0.0.53\n")


class Dnsmasq(Host):
    def systemctl(self, arguments, *options):
        assert arguments == "restart dnsmasq"
        self.start_resolver("127.0.0.1", "dnsmasq", "--no-daemon", "--conf-dir=/etc/dnsmasq.d", "--local-service", *options)

    def harden(self):
        self.systemctl("restart dnsmasq", "--stop-dns-rebind", "--dnssec", "--trust-anchor=.,{},{},{},{}".format(*ROOT_KEY))


class Unbound(Host):
    def systemctl(self, arguments, settings=""):
        assert arguments == "restart unbound"
        unprivileged = 'server:\nusername: ""\nchroot: ""\npidfile: ""\nuse-syslog: no\n'
        write("/etc/unbound/unbound.conf", f'{unprivileged}{settings}\ninclude-toplevel: "/etc/unbound/unbound.conf.d/*.conf"\n')
        self.start_resolver("127.0.0.1", "unbound", "-d")

    def harden(self):
        anchor = 'trust-anchor: ". DS {} {} {} {}"'.format(*ROOT_KEY)
        self.systemctl("restart unbound", f"{anchor}\nprivate-address: 10.0.0.0/8\ncache-min-ttl: 600")


def check_that_changes_show_at_once(service, address):
    name = f"{service}.service.consul"
    assert addresses(name) == set()
    run(f"{shlex.quote(str(BINARY))} services register -name={service} -address={address}")
    assert addresses(name) == {address}, "NXDOMAIN was cached, or the answer was rejected"
    run(f"{shlex.quote(str(BINARY))} services deregister -id={service}")
    wait_for(lambda: not run(f"dig @127.0.0.1 -p 8600 +short {name}"), what="the deregistration")
    assert addresses(name) == set(), "the address was cached"


def main(folder, heading):
    kind = {"systemd-resolved": Resolved, "drop-in": DropIn, "dnsmasq": Dnsmasq, "Unbound": Unbound}[heading]
    with contextlib.closing(kind(pathlib.Path(folder))) as host:
        host.follow(heading)
        wait_for(lambda: addresses("consul.service.consul") == {"127.0.0.1"}, 30, what="an answer from the agent")
        ((_, verify),) = PAGE["Verify the setup"]
        assert [run(command).split()[0] for command, _ in commands(verify)] == ["127.0.0.1", OTHER_ADDRESS]
        if kind is DropIn:
            wait_for(lambda: "example.com" in host.agent_recursor.names, what="the leak that the page warns of")
            return
        check_that_changes_show_at_once("web", "10.0.0.21")
        assert "example.com" in host.usual_server.names and not host.agent_recursor.names, host.agent_recursor.names

        host.harden()
        wait_for(lambda: addresses("consul.service.consul") == {"127.0.0.1"}, 30, what="an answer despite DNSSEC and rebind protection")
        check_that_changes_show_at_once("db", "10.0.0.22")
        assert not [name for name in host.usual_server.names if name.endswith("consul")], host.usual_server.names


if __name__ == "__main__":
    main(*sys.argv[1:])
