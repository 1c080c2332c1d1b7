"""Signing keys of every supported kind, and an HTTPS server whose status and headers a test chooses."""

import base64
import http.server
import json
import subprocess
import time

from support.outside import outside

CURVES = {"P-256": 32, "P-384": 48, "P-521": 66}


def openssl(*arguments, given=None):
    return subprocess.run(["openssl", *arguments], input=given, check=True, capture_output=True).stdout


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class signing_key:
    """`kind`: a curve, "Ed25519", or the bits of an RSA key."""

    def __init__(self, path, kind):
        self.path, self.kind = path, kind
        how = ["EC", "-pkeyopt", f"ec_paramgen_curve:{kind}"] if kind in CURVES else ["RSA", "-pkeyopt", f"rsa_keygen_bits:{kind}"]
        openssl("genpkey", "-out", path, "-algorithm", *([kind] if kind == "Ed25519" else how))
        self.pem = openssl("pkey", "-in", path, "-pubout").decode()

    def jwk(self, **more):
        der = base64.b64decode("".join(self.pem.splitlines()[1:-1]))
        if self.kind == "Ed25519":
            return {"kty": "OKP", "crv": self.kind, "x": encoded(der[-32:]), **more}
        if size := CURVES.get(self.kind):
            return {"kty": "EC", "crv": self.kind, "x": encoded(der[-2 * size : -size]), "y": encoded(der[-size:]), **more}
        return {"kty": "RSA", "e": "AQAB", "n": encoded(der[-5 - self.kind // 8 : -5]), **more}

    def sign(self, alg="RS256", header=None, payload=None, **claims):
        """A JWT that is valid now. A claim of None is left out."""
        claims = {"iat": int(time.time()), "exp": int(time.time()) + 600, **claims}
        payload = payload or json.dumps({name: value for name, value in claims.items() if value is not None})
        text = encoded(json.dumps({"alg": alg, **(header or {})}).encode()) + "." + encoded(payload.encode())
        return f"{text}.{encoded(self.signature(alg, text.encode()))}"

    def signature(self, alg, text):
        if alg == "none":
            return b""
        if alg == "HS256":
            return openssl("dgst", "-sha256", "-binary", "-hmac", self.pem, given=text)
        if alg == "EdDSA":
            self.path.with_suffix(".in").write_bytes(text)
            return openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.path, "-in", self.path.with_suffix(".in"))
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] if alg.startswith("PS") else []
        signature = openssl("dgst", f"-sha{alg[2:]}", "-sign", self.path, *padding, given=text)
        if self.kind not in CURVES:
            return signature
        lines = openssl("asn1parse", "-inform", "DER", given=signature).splitlines()[1:]
        return b"".join(int(line.split(b":")[-1], 16).to_bytes(CURVES[self.kind], "big") for line in lines)


class identity_provider(outside):
    """`responses[path]` is a list of (status, headers, body); the last one repeats."""

    def __init__(self, folder, address="127.0.0.1"):
        super().__init__(folder, address)
        self.responses, self.paths = {}, []
        self.ca = self.certificate.read_text()
        provider = self

        class handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                provider.paths.append(self.path)
                queue = provider.responses[self.path]
                status, headers, body = queue.pop(0) if queue[1:] else queue[0]
                text = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response(status)
                for name, value in {"Content-Length": len(text), "Content-Type": "application/json", **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        self.server.RequestHandlerClass = handler

    def serve(self, path, body, status=200, **headers):
        self.responses[path] = [(status, headers, body)]

    def key_set(self, *keys):
        """Serves the keys and returns the Config that names them."""
        self.serve("/keys", {"keys": keys})
        return {"JWKSURL": f"{self.url}/keys", "JWKSCACert": self.ca}
