"""Mocks of the cloud providers' APIs and metadata services on loopback. They check credentials, and return one item a page."""

import base64
import ipaddress
import itertools
import json
import os
import re
import socket
import time
import urllib.parse

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from support.agent import wait_for
from support.aws import credential_service, mock_server
from support.ports import free_port

CLOUD_VARIABLES = ("AWS_", "ECS_", "GCE_", "GOOGLE_", "ARM_", "AZURE_", "IDENTITY_", "KUBE", "SSL_CERT_")

_hosts = itertools.count(int(ipaddress.ip_address("127.254.0.10")))


def own_address():
    """Other processes may use it too, but with other ports."""
    return str(ipaddress.ip_address(next(_hosts)))


@pytest.fixture(autouse=True)
def isolated_clouds(monkeypatch, tmp_path, closed_port):
    """Import it wherever provider=... is configured: every default endpoint then is a closed port. Entries for GCE and Azure still
    need `endpoint`."""
    if [name for _, name in socket.if_nameindex() if name != "lo"]:
        pytest.skip("cloud auto-join is tested only in a network namespace with nothing but loopback, as tests/run creates")
    for name in list(os.environ):
        if name.startswith(CLOUD_VARIABLES) or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("GCE_METADATA_HOST", f"127.0.0.1:{closed_port}")
    for name in ("AWS_ENDPOINT_URL", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "AZURE_AUTHORITY_HOST", "AZURE_POD_IDENTITY_AUTHORITY_HOST"):
        monkeypatch.setenv(name, f"http://127.0.0.1:{closed_port}")


class fleet:
    """A server at `address`, and clients that look for it. As on real hosts, each has its own address and all use one gossip port."""

    def __init__(self, agents, **settings):
        self.agents, self.address, self.gossip_port, self.count = agents, own_address(), free_port(), 0
        self.server = self.start(self.address, server=True, **settings)
        self.server.wait_for_leader()

    def start(self, address, *flags, server=False, environment=None, ports=None, **settings):
        self.count += 1
        own = {"http": free_port(), "server": free_port(), "serf_lan": self.gossip_port, "serf_wan": free_port()}
        ports = {"dns": -1, "grpc": -1, "grpc_tls": -1, **own, **(ports or {})}
        flags = [f"-bind={address}", f"-node=n{self.count}", "-log-level=trace", *flags]
        config = {"ports": ports, "retry_interval": "1s", "retry_interval_wan": "1s", **settings}
        started = self.agents(*flags, port=ports["http"], config=config, server=server, wait=False, environment=environment)
        started.name = f"n{self.count}"
        return started

    def client(self, *entries, **environment):
        return self.start(own_address(), retry_join=entries, environment={name: str(value) for name, value in environment.items()})

    def has_member(self, client):
        return client.name in {each["Node"] for each in self.server.get("/v1/catalog/nodes").json()}

    def joins(self, client, *discovered):
        """Waits until it is in the catalog. `discovered`: exactly what it has found; by default the server."""
        wait_for(lambda: self.has_member(client), 60, what=f"{client.name} in the catalog")
        finds(client, *(discovered or [self.address]))


def says(agent, text):
    """No agent may ever show a secret: those of the tests all contain "hush"."""
    wait_for(lambda: text in agent.log_text(), 60, what=f'"{text}" in the log')
    assert "hush" not in agent.log_text()


def finds(agent, *addresses):
    says(agent, f"count={len(addresses)} servers=[{' '.join(sorted(addresses))}]")


def fields(text):
    return dict(urllib.parse.parse_qsl(text if isinstance(text, str) else text.decode(), keep_blank_values=True))


def page_of(items, cursor):
    """The page's items, and the next cursor, which needs escaping."""
    at = int((cursor or "0").rstrip("+/="))
    return items[at : at + 1], f"{at + 1}+/=" if at + 1 < len(items) else None


class cloud_api(mock_server):
    """`failures` are the responses to the next API requests."""

    def __init__(self):
        self.failures = []
        super().__init__()


class aws_front(cloud_api):
    """Verifies signatures with botocore, and passes requests on to `backend`. `keys`: the secret and session token of each key ID."""

    REGION = "eu-west-3"

    def __init__(self, backend):
        self.backend, self.keys = backend, {"STATIC": ("hush/static=", None)}
        super().__init__()

    def respond(self, request):
        parts = dict(each.strip().split("=") for each in request.headers["authorization"].removeprefix("AWS4-HMAC-SHA256").split(","))
        key_id = parts["Credential"].split("/")[0]
        secret, token = self.keys.get(key_id, ("", None))
        signed = {name: request.headers[name] for name in parts["SignedHeaders"].split(";")}
        signed.pop("x-amz-content-sha256", None)
        same = AWSRequest(request.method, self.endpoint + request.target, signed, request.body)
        signer = SigV4Auth(Credentials(key_id, secret), "ecs" if "x-amz-target" in signed else "ec2", self.REGION)
        same.headers["x-amz-content-sha256"] = signer.payload(same)
        same.context["timestamp"] = request.headers["x-amz-date"]
        expected = signer.signature(signer.string_to_sign(same, signer.canonical_request(same)), same)
        if parts["Signature"] != expected or signed.get("x-amz-security-token") != token:
            echo = f"The canonical request was\n{signed.get('x-amz-security-token')}"
            return 401, f"<Response><Errors><Error><Code>AuthFailure</Code><Message>{echo}</Message></Error></Errors></Response>"
        return self.failures.pop(0) if self.failures else self.backend(request)


class aws_metadata(credential_service):
    def respond(self, request):
        if request.path == "/ecs/task":
            return 200, json.dumps({"TaskARN": f"arn:aws:ecs:{aws_front.REGION}:123456789012:task/a/b"})
        if request.path == "/latest/dynamic/instance-identity/document" and request.headers.get("x-aws-ec2-metadata-token") == self.token:
            return 200, json.dumps({"region": aws_front.REGION})
        return super().respond(request)


class google(cloud_api):
    """The metadata server, the token endpoint and Compute Engine. `zones`: the instances of each, or None if it fails."""

    TOKEN = "hush-google"

    def __init__(self, zones):
        self.zones, self.key = zones, rsa.generate_private_key(65537, 2048)
        super().__init__()

    def service_account(self):
        pem = self.key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        return {"type": "service_account", "client_email": "join@p", "private_key": pem.decode(), "token_uri": self.endpoint + "/token"}

    def accepts(self, form):
        if form["grant_type"] == "refresh_token":
            return (form["client_id"], form["client_secret"], form["refresh_token"]) == ("gcloud", "hush-client", "hush-refresh")
        text, signature = form["assertion"].rsplit(".", 1)
        self.key.public_key().verify(base64.urlsafe_b64decode(signature + "=="), text.encode(), padding.PKCS1v15(), hashes.SHA256())
        header, claims = (json.loads(base64.urlsafe_b64decode(each + "==")) for each in text.split("."))
        wanted = {"iss": "join@p", "aud": self.endpoint + "/token", "scope": "https://www.googleapis.com/auth/compute.readonly"}
        is_current = claims["iat"] <= time.time() < claims["exp"] <= claims["iat"] + 3600
        return form["grant_type"].endswith(":jwt-bearer") and header["alg"] == "RS256" and wanted.items() <= claims.items() and is_current

    def respond(self, request):
        token = 200, json.dumps({"access_token": self.TOKEN})
        if request.path == "/token":
            return token if self.accepts(fields(request.body)) else (400, json.dumps({"error": "invalid_grant"}))
        if request.path.startswith("/computeMetadata/v1/") and request.headers.get("metadata-flavor") == "Google":
            known = {"project/project-id": (200, "shop"), "instance/service-accounts/default/token": token}
            return known[request.path.removeprefix("/computeMetadata/v1/")]
        if request.headers.get("authorization") != f"Bearer {self.TOKEN}":
            return 401, ""
        return self.failures.pop(0) if self.failures else self.list(request.path, fields(request.query))

    def instances(self, zone, query, root):
        found = self.zones[zone] or []
        if "filter" in query:
            key, value = re.fullmatch(r'labels\.([\w-]+) = "([\w-]+)"', query["filter"]).groups()
            found = [each for each in found if each.get("labels", {}).get(key) == value]
        if "fields" in query:
            mask = re.fullmatch(re.escape(root) + r"\((.+)\),nextPageToken", query["fields"])[1]
            names = {path.split("/")[0] for path in mask.split(",")}
            found = [{name: each[name] for name in names & each.keys()} for each in found]
        return found

    def list(self, path, query):
        what = path.removeprefix("/compute/v1/projects/shop/").split("/")
        if what == ["aggregated", "instances"]:
            items = [{f"zones/{zone}": {"instances": self.instances(zone, query, "items/*/instances")}} for zone in self.zones]
        elif what == ["zones"]:
            items = [{"name": zone} for zone in self.zones if re.fullmatch(query["filter"].removeprefix("name eq "), zone)]
        elif self.zones[what[1]] is None:
            return 403, ""
        else:
            items = self.instances(what[1], query, "items")
        page, cursor = page_of(items, query.get("pageToken"))
        return 200, json.dumps({"items": page[0] if what[0] == "aggregated" else page, "nextPageToken": cursor})


class azure(cloud_api):
    """The metadata service, Entra ID and Resource Manager. `scale_set`: the interfaces of "servers" in the group "my group"."""

    TOKEN = "hush-azure"

    def __init__(self, interfaces, scale_set):
        group = "/subscriptions/sub/resourceGroups/my%20group"
        self.lists = {
            "/subscriptions/sub/providers/Microsoft.Network/networkInterfaces": interfaces,
            f"{group}/providers/Microsoft.Compute/virtualMachineScaleSets/servers/networkInterfaces": scale_set,
        }
        super().__init__()

    def grants(self, request):
        if request.path == "/tenant/oauth2/v2.0/token":
            form = fields(request.body)
            wanted = {"grant_type": "client_credentials", "client_id": "app", "scope": "https://management.azure.com/.default"}
            is_federated = form.get("client_assertion") == "hush-federated" and form["client_assertion_type"].endswith(":jwt-bearer")
            return wanted.items() <= form.items() and (form.get("client_secret") == 'hush "a+b\\=' or is_federated)
        query = fields(request.query)
        is_instance = request.path == "/metadata/identity/oauth2/token" and request.headers.get("metadata") == "true"
        is_app = request.path == "/app/token" and request.headers.get("x-identity-header") == "hush-header" and query["client_id"] == "app"
        return query["resource"] == "https://management.azure.com/" and (is_instance or is_app)

    def respond(self, request):
        if request.path.endswith("/token"):
            if self.grants(request):
                return 200, json.dumps({"access_token": self.TOKEN})
            return 401, json.dumps({"error": "invalid_client", "error_description": f"{fields(request.body)} {request.body}"})
        if request.path == "/metadata/instance/compute" and request.headers.get("metadata") == "true":
            return 200, json.dumps({"subscriptionId": "sub"})
        query = fields(request.query)
        if request.headers.get("authorization") != f"Bearer {self.TOKEN}" or "api-version" not in query:
            return 401, ""
        if self.failures:
            return self.failures.pop(0)
        page, cursor = page_of(self.lists[request.path], query.get("$skiptoken"))
        link = cursor and f"{self.endpoint}{request.path}?{urllib.parse.urlencode({**query, '$skiptoken': cursor})}"
        return 200, json.dumps({"value": page, "nextLink": link})
