"""Follows a page of the manual on hosts in network namespaces.

Only fenced `sh` and `hcl` blocks count. An `hcl` block whose first line names a file is written to that file. A block's first
line may name its hosts ("# On 10.0.0.2 and 10.0.0.3"); the default is 10.0.0.1. Each command must succeed at its first attempt,
unless it ends with "# => TEXT": then it is repeated until it succeeds and prints TEXT, as a reader would wait for a cluster.
A command that ends with "&" is a job. "kill %?TEXT && wait %?TEXT" stops one, and "troupe leave" stops the development server.
"""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys

from faults import namespaces
from support.agent import BINARY, wait_for
from support.sidecar_hosts import kill_hosts

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "deploy" / "docs"
DEFAULT_HOST = "10.0.0.1"
UUID = r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"

# Placeholder: (the commands that print its value, where it is in their output).
PRINTED = {
    "MANAGEMENT_TOKEN": (r"troupe (secure -|acl bootstrap)", rf"^(?:SecretID:)? +({UUID})$"),
    "SECRET_ID": (r"troupe acl token create", rf"^SecretID: +({UUID})$"),
    "CLIENT_TOKEN": (r"troupe secure (-|token)", r"secure join (eyJ\S+)"),
    "SERVER_TOKEN": (r"troupe secure (-|token)", r"secure join -server (eyJ\S+)"),
    "FEDERATION_TOKEN": (r"troupe secure federate", r"secure join -server (eyJ\S+)"),
    "GOSSIP_KEY": (r"troupe keygen", r"^(\S+=)$"),
}
# On a loaded machine an election can interrupt any command, which is then repeated.
ELECTION = re.compile("leadership lost|No cluster leader")
# These hosts have no user "troupe".
WITHOUT_USER = ("runuser -u troupe -- ", " -g troupe")
# An HTTP error fails the command. A stream has no end, so it is cut off.
PRELUDE = """set -eo pipefail
curl() {
  if [ "$1" = -N ]; then command curl -sS --fail-with-body -m 1 "$@" || [ $? = 28 ]
  else command curl -sS --fail-with-body -m 30 "$@"; fi
}
"""
REPLACED_FOLDERS = ("etc", "var/lib")


def sections(page):
    """{heading: [(language, text)]} of the fenced blocks, in order. Each `##` and `###` starts a section; the first is ""."""
    parts = re.split(r"^###? (.*)\n", (DOCS / page).read_text(), flags=re.M)
    assert len(set(parts[1::2])) == len(parts[1::2]), f"{page} repeats a heading"
    return {
        heading: re.findall(r"^```(\w+)\n(.*?)^```$", body, re.M | re.S)
        for heading, body in zip(["", *parts[1::2]], parts[::2], strict=True)
    }


def commands(block):
    """[(command, expected output or None)]. A command continues after a backslash or inside single quotes."""
    pending, found = "", []
    for line in block.splitlines():
        if not pending and (not line.strip() or line.startswith("#")):
            continue
        pending += line + "\n"
        command, _, expected = pending.partition("# => ")
        if not line.endswith("\\") and command.count("'") % 2 == 0:
            found.append((command.strip(), expected.strip() or None))
            pending = ""
    assert not pending, f"unfinished command: {pending}"
    return found


class Host:
    """A machine with the package installed: its own address, host name, /etc/troupe and /var/lib/troupe."""

    def __init__(self, switch, directory, address):
        self.address, self.name, self.root = address, "host-" + address.replace(".", "-"), directory / address
        self.home, self.config, self.data = self.root / "home", self.root / "etc" / "troupe", self.root / "data"
        for each in (self.home, self.config, self.data, self.root / "bin", self.root / "var/lib/troupe"):
            each.mkdir(parents=True)
        # A mount point would have to be created in the real folder, so that is replaced by links to its entries.
        for folder in REPLACED_FOLDERS:
            (self.root / "real" / folder).mkdir(parents=True)
            for name in set(os.listdir(f"/{folder}")) - {"troupe"}:
                (self.root / folder / name).symlink_to(self.root / "real" / folder / name)
        shutil.copy(ROOT / "deploy" / "install" / "troupe.hcl", self.config)
        (self.config / "loaded-machine.hcl").write_text("performance { raft_multiplier = 10 }\n")
        (self.root / "bin" / "troupe").symlink_to(BINARY)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("CONSUL_")}
        self.environment["PATH"] = f"{self.root}/bin:{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}"
        self.network = namespaces.network()
        self.port = "p" + address.replace(".", "-")
        switch.connect(self.port, self.network, address)
        self.network.run("ip", "route", "add", "10.0.0.0/8", "dev", "eth0")
        self.processes, self.jobs, self.service = [], {}, None

    def _shell(self, script):
        mounts = [f"mount --rbind /{each} {self.root}/real/{each} && mount --bind {self.root}/{each} /{each}" for each in REPLACED_FOLDERS]
        steps = [f"hostname {self.name}", *mounts, f"mount --bind {self.data} /var/lib/troupe", f"cd {self.home}"]
        prepared = f"{' && '.join(steps)} || exit\n{script}"
        return self.network.command("unshare", "--mount", "--uts", "setpriv", "--pdeathsig", "KILL", "bash", "-c", prepared)

    def run(self, command):
        """(whether it succeeded, its output)"""
        done = subprocess.run(
            self._shell(PRELUDE + command), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=90, env=self.environment
        )
        return done.returncode == 0, done.stdout

    def spawn(self, command, **environment):
        command, environment = self._shell("exec " + command), {**self.environment, **environment}
        with open(self.root / "log", "ab") as log:
            # Linux shares the CPU by session, so in the runner's the other jobs would starve all hosts.
            process = subprocess.Popen(command, stdout=log, stderr=log, env=environment, start_new_session=True)
        self.processes.append(process)
        return process

    def start_job(self, command):
        self.jobs[self.spawn(command)] = command

    def take_jobs(self, text):
        """Those whose command contains the text. They are no longer expected to run."""
        taken = [job for job, command in self.jobs.items() if text in command]
        self.jobs = {job: command for job, command in self.jobs.items() if job not in taken}
        return taken

    def assert_jobs_are_well(self):
        """Proxies and nginx keep running for some time without their port, and another program may respond in their place."""
        taken = [line for line in self.log().splitlines() if "address already in use" in line.lower()]
        assert not taken, taken[0]
        ended = [command for job, command in self.jobs.items() if job.poll() is not None]
        assert not ended, f"no longer running: {ended}"

    def export(self, command):
        names = re.findall(r" (\w+)=", re.sub(r"\$\(.*\)", "", command))
        succeeded, output = self.run(command + "".join(f'\necho "${name}"' for name in names))
        values = output.splitlines()
        assert succeeded and len(values) == len(names) and all(values), f"{command}\n{output}"
        self.environment.update(zip(names, values, strict=True))

    def systemctl(self, verb, blocks):
        """What the package's unit does. It is of Type=notify, so a start waits for the agent's READY=1."""
        assert verb in ("enable", "start", "stop", "restart"), verb
        if verb in ("stop", "restart") and self.service:
            self.service.terminate()
            self.service.wait(60)
        if verb in ("start", "restart"):
            path = self.root / "notify"
            path.unlink(missing_ok=True)
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications:
                notifications.bind(str(path))
                notifications.settimeout(60)
                self.service = self.spawn("troupe agent -config-dir=/etc/troupe", NOTIFY_SOCKET=str(path))
                while blocks and b"READY=1" not in notifications.recv(4096):
                    pass

    def log(self):
        path = self.root / "log"
        return path.read_text() if path.exists() else ""

    def power_off(self):
        for each in self.processes:
            each.kill()
            each.wait()
        kill_hosts(self.data, "/var/lib/troupe")

    def close(self):
        """Also ends what its programs have started, such as consul-template's nginx. All of that is in its network namespace."""
        self.power_off()
        own = os.readlink(self.network.path)
        for entry in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if os.readlink(entry / "ns/net") == own:
                    os.kill(int(entry.name), signal.SIGKILL)
        self.network.close()


class Reader:
    def __init__(self, directory):
        self.directory, self.switch = directory, namespaces.switch()
        self.hosts, self.values, self.default_host = {}, {}, DEFAULT_HOST

    def host(self, address=None):
        address = address or self.default_host
        if address not in self.hosts:
            self.hosts[address] = Host(self.switch, self.directory, address)
        return self.hosts[address]

    def follow(self, page, *headings, skip=()):
        """Follows the named sections of the page; without any, all but those in `skip`."""
        found = sections(page)
        assert set(skip) <= set(found), f"{page} lacks one of {skip}"
        blocks = [block for heading in headings or found if heading not in skip for block in found[heading]]
        assert any(language == "sh" for language, _ in blocks), f"{page} has no commands in {headings}"
        for language, text in blocks:
            first_line = text.partition("\n")[0]
            addresses = re.findall(r"\b10\.\d+\.\d+\.\d+", first_line) if first_line.startswith("#") else []
            for address in addresses or [None]:
                if language == "sh":
                    self.type(text, address)
                elif language == "hcl" and (file := re.match(r"# (\S+\.hcl)\b", first_line)):
                    host = self.host(address)
                    (host.home / file[1].replace("/etc/troupe", str(host.config))).write_text(self._filled(text, host))

    def type(self, block, address=None):
        host = self.host(address)
        for written, expected in commands(block):
            command = self._filled(written, host)
            if background := re.fullmatch(r"(.*) &(?: +#.*)?", command, re.S):
                host.start_job(background[1])
            elif stop := re.fullmatch(r"kill %\?(\S+) && wait %\?\1", command):
                [job] = host.take_jobs(stop[1])
                job.terminate()
                job.wait(60)
            elif command == "troupe leave":
                self._run(host, command, expected)
                for job in host.take_jobs("troupe agent -dev"):
                    job.wait(60)
            elif command.startswith("export "):
                host.export(command)
            elif command.startswith("systemctl "):
                for each in command.split(" && "):
                    verb, no_block = re.fullmatch(r"systemctl (\w+)( --no-block)? troupe", each).groups()
                    host.systemctl(verb, blocks=not no_block)
            elif command.startswith("scp "):
                *files, target = shlex.split(command)[1:]
                self._run(host, f"cp {' '.join(files)} {self.host(target.removesuffix(':')).home}", None)
            else:
                self._note_values(command, self._run(host, command, expected))

    def _filled(self, text, host):
        for each in WITHOUT_USER:
            text = text.replace(each, "")
        # They have no sudo, and the path of the binary may be closed to other users.
        text = text.replace("sudo -u proxy troupe", f"setpriv --reuid=proxy --pdeathsig KILL /dev/fd/3 3<{shlex.quote(str(BINARY))}")
        values = {**self.values, "OWN_ADDRESS": host.address}
        return re.sub(rf"\b({'|'.join(PRINTED)}|OWN_ADDRESS)\b", lambda found: values[found[0]], text)

    def _note_values(self, command, output):
        for name, (source, pattern) in PRINTED.items():
            if re.match(source, command) and (found := re.search(pattern, output, re.M)):
                self.values[name] = found[1]

    @staticmethod
    def _run(host, command, expected):
        output = ""

        def attempt():
            nonlocal output
            succeeded, output = host.run(command)
            assert succeeded or expected or ELECTION.search(output), "it failed"
            # Only the development server indents its JSON.
            return succeeded and "".join((expected or "").split()) in "".join(output.split())

        try:
            wait_for(attempt, seconds=60, every=0.2, what=repr(expected))
        except AssertionError as failure:
            raise AssertionError(f"on {host.address}: {command}\n{failure}\n{output[-3000:]}") from None
        return output

    def close(self):
        for each in self.hosts.values():
            each.close()
        self.switch.close()
