"""Mocks of AWS on loopback, and an environment in which nothing else can be reached by a default."""

import dataclasses
import datetime
import http.server
import json
import os
import threading
import urllib.parse

import pytest

HANG_UP = "hang up"  # in place of a response


@pytest.fixture(autouse=True)
def isolated_aws(monkeypatch, tmp_path, closed_port):
    """Import it wherever a bucket is configured: without it, an agent that lacks keys asks the real instance metadata service."""
    for name in list(os.environ):
        if name.startswith(("AWS_", "SSL_CERT_")) or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", f"http://127.0.0.1:{closed_port}")
    monkeypatch.setenv("AWS_ENDPOINT_URL_STS", f"http://127.0.0.1:{closed_port}")


@dataclasses.dataclass
class mock_request:
    method: str
    target: str  # as in the request line
    path: str
    query: str
    headers: dict
    body: bytes


class handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        request = mock_request(self.command, self.path, url.path, url.query, {k.lower(): v for k, v in self.headers.items()}, body)
        self.server.mock.requests.append(request)
        response = self.server.mock.respond(request)
        if response == HANG_UP:
            self.close_connection = True
            return
        status, text, *headers = response
        self.send_response(status)
        for name, value in {"Content-Length": len(text.encode()), **(headers[0] if headers else {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_PUT = do_POST = do_DELETE = handle_any


class mock_server:
    """A subclass's respond(request) returns (status, text) or (status, text, headers). `tls`: an ssl.SSLContext."""

    def __init__(self, tls=None):
        self.requests = []
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.server.mock = self
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_port
        self.endpoint = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


class credential_service(mock_server):
    """STS, the container endpoint and IMDSv2 in one. `store` accepts what it issues. Callers must present `token`."""

    ROLE = "arn:aws:iam::123456789012:role/backup"

    def __init__(self, store, token):
        self.store, self.token = store, token
        self.issued = 0
        self.lifetime = datetime.timedelta(hours=1)
        super().__init__()

    def issue(self):
        self.issued += 1
        key_id, secret, token = f"TEMPORARY{self.issued}", f"hush/secret{self.issued}", f"hush+token{self.issued}=="
        self.store.keys[key_id] = (secret, token)
        expiration = (datetime.datetime.now(datetime.UTC) + self.lifetime).strftime("%Y-%m-%dT%H:%M:%SZ")
        return {"AccessKeyId": key_id, "SecretAccessKey": secret, "Token": token, "Expiration": expiration}

    def respond(self, request):
        if request.method == "POST":
            return self.assume_role(dict(urllib.parse.parse_qsl(request.body.decode())))
        if request.path == "/container":
            return (200, json.dumps(self.issue())) if request.headers.get("authorization") == self.token else (401, "")
        if (request.method, request.path) == ("PUT", "/latest/api/token"):
            return (200, self.token) if "x-aws-ec2-metadata-token-ttl-seconds" in request.headers else (400, "")
        if request.headers.get("x-aws-ec2-metadata-token") != self.token:
            return 401, ""
        roles = "/latest/meta-data/iam/security-credentials/"
        if request.path == roles + "backup":
            return 200, json.dumps({"Code": "Success", **self.issue()})
        return (200, "backup") if request.path == roles else (404, "")

    def assume_role(self, form):
        wanted = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": self.ROLE, "WebIdentityToken": self.token}
        if not (wanted.items() <= form.items() and form.get("RoleSessionName")):
            return 400, "<ErrorResponse><Error><Code>InvalidIdentityToken</Code><Message>Not accepted.</Message></Error></ErrorResponse>"
        keys = self.issue()
        keys["SessionToken"] = keys.pop("Token")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())
        return 200, (
            '<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>'
            f"<Credentials>{fields}</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"
        )
