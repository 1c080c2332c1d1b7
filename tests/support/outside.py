"""Servers of others, whom agents ask who somebody is."""

import base64
import http.server
import json
import ssl
import subprocess
import threading


class outside:
    """An HTTPS server that answers with what stands in `answers`, by method and path."""

    def __init__(self, folder, address="127.0.0.1"):
        self.certificate, key = folder / "outside.pem", folder / "outside-key.pem"
        self.answers, self.asked = {}, []
        command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=outside"]
        command += ["-addext", f"subjectAltName=IP:{address}", "-keyout", key, "-out", self.certificate]
        subprocess.run(command, check=True, capture_output=True)
        told = self

        class handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                told.asked.append((self.command, self.path, self.headers.get("Authorization"), body))
                answer = told.answers.get((self.command, self.path))
                text = json.dumps(answer(body) if callable(answer) else answer).encode()
                self.send_response(200 if answer else 404)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer((address, 0), handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"https://{address}:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


def jwks(key):
    """The public half as a server of keys has it."""
    text = subprocess.run(["openssl", "rsa", "-in", key, "-noout", "-modulus"], check=True, capture_output=True, text=True).stdout
    number = bytes.fromhex(text.strip().split("=")[1])
    return {"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": base64.urlsafe_b64encode(number).rstrip(b"=").decode()}]}
