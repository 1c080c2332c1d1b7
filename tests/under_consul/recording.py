"""Records what a real Consul server responds to a client's calls, and responds with that later."""

import base64
import collections
import contextlib
import datetime
import hashlib
import json
import pathlib
import socket
import ssl
import zlib

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from acl_matrix.tokens import fixed_id
from under_consul.scenario import PAST_INDEX
from under_consul.stand_in import ENROLLMENT, RPC, SNAPSHOT, TLS, pack, read_all, read_values, unpacker

FILE = pathlib.Path(__file__).with_name("recording.jsonl")
AGENT_TOKEN = fixed_id("agent")
# The key of the recorded CA is fixed, because each replay must certify new keys.
CA_KEY = ec.derive_private_key(2**200, ec.SECP256R1())
PEM = serialization.Encoding.PEM
CA_KEY_PEM = CA_KEY.private_bytes(PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()).decode()
Exchange = collections.namedtuple("Exchange", "step method arguments error body")


def comparable(value):
    """Decodes nested MessagePack, whose maps have no fixed order."""
    if isinstance(value, dict):
        return {key: comparable(each) for key, each in value.items()}
    if isinstance(value, str) and not value.isascii():
        with contextlib.suppress(ValueError):
            nested = list(unpacker(value.encode(errors="surrogateescape")))
            value = nested if nested and isinstance(nested[-1], dict) else value
    return list(map(comparable, value)) if isinstance(value, list) else value


def is_watch(call):
    """An agent's own blocking queries get no response, so that their timing has no effect."""
    return isinstance(call.arguments, dict) and call.arguments.get("MinQueryIndex", 0) not in (0, PAST_INDEX)


def is_periodic(call):
    return call.method == "Status.Ping" or call.method == "Coordinate.Update" and call.arguments.get("Token") == AGENT_TOKEN


def arguments_of(call):
    """Without what differs between two runs."""
    arguments = comparable(call.arguments)
    if not isinstance(arguments, dict):
        return arguments
    if call.method == "Catalog.Register" and arguments["Node"] == "c1":  # anti-entropy
        return {"Node": arguments["Node"]}
    if "CSR" in arguments:
        names = x509.load_pem_x509_csr(arguments["CSR"].encode()).extensions.get_extension_for_class(x509.SubjectAlternativeName)
        arguments["CSR"] = names.value.get_values_for_type(x509.UniformResourceIdentifier)
    if call.method == "Internal.EventFire":
        del arguments["Payload"]  # it has a random ID
    if call.upload:
        arguments["upload"] = hashlib.sha256(call.upload).hexdigest()
    arguments.pop("MaxQueryTime", None)
    return arguments


def signed_again(body, csr):
    """The response with a certificate for this request's key that is valid now."""
    response, now = next(unpacker(body)), datetime.datetime.now(datetime.UTC).replace(microsecond=0)
    issued = response.get("IssuedCert", response)
    old, key = x509.load_pem_x509_certificate(issued["CertPEM"].encode()), x509.load_pem_x509_csr(csr.encode()).public_key()
    valid = {"ValidAfter": now - datetime.timedelta(minutes=1), "ValidBefore": now + datetime.timedelta(days=3)}
    new = x509.CertificateBuilder(old.issuer, old.subject, key, old.serial_number, *valid.values(), list(old.extensions))
    issued["CertPEM"] = new.sign(CA_KEY, hashes.SHA256()).public_bytes(PEM).decode()
    for name, time in valid.items():  # Go counts from the year 1
        issued[name] = b"\1" + (int(time.timestamp()) + 62135596800).to_bytes(8) + b"\0\0\0\0\xff\xff"
    return pack(response)


class Recorder:
    def __init__(self, server):
        self.server, self.step, self.exchanges = server, 0, []
        files = server.config["tls"]["internal_rpc"]
        self.tls = ssl.create_default_context(cafile=files["ca_file"])
        self.tls.load_cert_chain(files["cert_file"], files["key_file"])

    def forward(self, call):
        """(body, error)"""
        is_enrollment = call.method == "AutoEncrypt.Sign"
        plain = socket.create_connection(("127.0.0.1", self.server.ports["server"]))
        plain.sendall(ENROLLMENT if is_enrollment else TLS)
        with self.tls.wrap_socket(plain, server_hostname="server.dc1.consul") as connection:
            if call.method == "Snapshot":
                connection.sendall(SNAPSHOT + pack(call.arguments) + call.upload)
                socket.socket.shutdown(connection, socket.SHUT_WR)
                return read_all(connection), ""
            connection.sendall((b"" if is_enrollment else RPC) + pack({"ServiceMethod": call.method}, call.arguments))
            header, body, _ = read_values(connection, 2)
            return body, next(unpacker(header))["Error"]

    def __call__(self, call):
        if not is_watch(call):
            step, (body, error) = self.step, self.forward(call)
            self.exchanges.append(Exchange(step, call.method, arguments_of(call), error, base64.b64encode(zlib.compress(body)).decode()))
            call.respond(body, error)

    def save(self, setup, results):
        rows = [["setup", setup]]
        for step, result in enumerate(results.items()):
            rows += [*(["call", *each] for each in self.exchanges if each.step == step), ["result", *result]]
        FILE.write_text("".join(json.dumps(row, sort_keys=True, separators=(",", ":")) + "\n" for row in rows))


class Replay:
    """A call gets the response that its arguments got in this step, or else last got, or else first got."""

    def __init__(self):
        (_, self.setup), *rows = map(json.loads, FILE.read_text().splitlines())
        self.exchanges = [Exchange(*row) for kind, *row in rows if kind == "call"]
        self.results = dict(row for kind, *row in rows if kind == "result")
        self.step, self.unrecorded, self.used = 0, [], []
        self.overrides = {}  # method: function of a call

    def response(self, call):
        """(body, error)"""
        wanted = call.method, arguments_of(call)
        found = [each for each in self.exchanges if (each.method, each.arguments) == wanted]
        if not found:
            self.unrecorded.append(wanted)
            return pack({}), "the call is not in the recording"
        current = [each for each in found if each.step == self.step and id(each) not in self.used]
        chosen = (current or [each for each in reversed(found) if each.step <= self.step] or found)[0]
        self.used.append(id(chosen))
        body = zlib.decompress(base64.b64decode(chosen.body))
        return signed_again(body, call.arguments["CSR"]) if call.method.endswith(".Sign") and not chosen.error else body, chosen.error

    def __call__(self, call):
        if call.method in self.overrides:
            self.overrides[call.method](call)
        elif is_periodic(call):
            call.respond(pack({}))
        elif not is_watch(call):
            call.respond(*self.response(call))
