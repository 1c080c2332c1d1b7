"""SeaweedFS, a real S3 server, on loopback. The tests read and write its objects with curl, whose signatures are not ours."""

import json
import os
import pathlib
import shutil
import subprocess
import urllib.parse
from xml.etree import ElementTree

from support.agent import wait_for
from support.ports import free_port

PROGRAM = os.environ.get("WEED") or shutil.which("weed")
WHY_NOT = "SeaweedFS is not installed: set WEED, or put micromamba on PATH for tests/run to install it"
BUCKET = "backups"
# The permissions of each access key ID. Its secret is secret_of() it.
ACTIONS = {"admin": ["Admin", "Read", "Write", "List"], "backup": ["Write", "List"], "writeonly": ["Write"]}


def secret_of(key_id):
    return f"{key_id}/s3cr3t+"


class seaweedfs:
    def __init__(self, home):
        identities = [
            {"name": name, "credentials": [{"accessKey": name, "secretKey": secret_of(name)}], "actions": actions}
            for name, actions in ACTIONS.items()
        ]
        (home / "s3.json").write_text(json.dumps({"identities": identities}))
        ports = {f"{part}.port{kind}": free_port() for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
        self.ports = ports
        self.endpoint = f"http://127.0.0.1:{ports['s3.port']}"
        flags = {
            "dir": home,
            "ip": "127.0.0.1",
            "ip.bind": "127.0.0.1",
            "master.telemetry": "false",
            "master.peers": "none",
            "master.volumeSizeLimitMB": 64,
            "volume.minFreeSpace": "10MiB",
            "volume.max": 30,
            "filer.localSocket": home / "filer.sock",
            "s3": "true",
            "s3.config": home / "s3.json",
            "s3.localSocket": home / "s3.sock",
            "s3.port.iceberg": 0,
            **ports,
        }
        self.log = home / "log"
        with open(self.log, "wb") as log:
            command = [PROGRAM, "server", *(f"-{name}={value}" for name, value in flags.items())]
            self.process = subprocess.Popen(command, cwd=home, env={"HOME": str(home)}, stdout=log, stderr=log)
        try:
            wait_for(self.is_ready, 120, every=0.25, what="SeaweedFS")
        except BaseException:
            self.close()
            raise

    def is_ready(self):
        assert self.process.poll() is None, self.log.read_text()
        self.curl("PUT", "", check=False)
        return self.curl("PUT", "/ready", b"1", check=False).returncode == 0

    def curl(self, method, target, body=None, check=True):
        signing = [
            "--aws-sigv4",
            "aws:amz:us-east-1:s3",
            "-u",
            f"admin:{secret_of('admin')}",
            "-H",
            "x-amz-content-sha256: UNSIGNED-PAYLOAD",
        ]
        upload = ["--data-binary", "@-", "-H", "Content-Type: application/octet-stream"] if body else []
        command = ["curl", "-qsSf", "--noproxy", "*", "-m", "30", "-X", method, *signing, *upload, f"{self.endpoint}/{BUCKET}{target}"]
        return subprocess.run(command, input=body, capture_output=True, check=check)

    def put(self, key, body):
        self.curl("PUT", "/" + urllib.parse.quote(key), body)

    def get(self, key):
        return self.curl("GET", "/" + urllib.parse.quote(key)).stdout

    def names(self, prefix):
        listing = ElementTree.fromstring(self.curl("GET", f"?list-type=2&prefix={urllib.parse.quote(prefix, safe='')}").stdout)
        return sorted(key.text.removeprefix(prefix) for key in listing.iterfind("{*}Contents/{*}Key"))

    def close(self):
        self.process.kill()
        self.process.wait()
        # No flag moves these out of /tmp.
        for part in ("master", "volume", "filer", "s3"):
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{self.ports[part + '.port.grpc']}.sock").unlink(missing_ok=True)
