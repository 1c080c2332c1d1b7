"""Runs a command through a proxy that kills it just before or after the agent handles one of its requests."""

import contextlib
import http.client
import http.server
import subprocess
import threading

from support.agent import BINARY
from support.sanitizers import SANITIZER_OPTIONS


class Forwarder(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.server.kills():
            return
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.agent.port, timeout=60)) as connection:
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            content = response.read()
        self.server.react()
        if self.server.kills():
            return
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = forward


class JobProxy(http.server.HTTPServer):
    def __init__(self, agent, react):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.agent, self.react, self.points_left, self.process = agent, react, -1, None
        self.starting = threading.Lock()

    def kills(self):
        with self.starting:
            self.points_left -= 1
            if self.points_left == 0:
                self.process.kill()
            return self.points_left == 0

    def run(self, words, killed_at=-1):
        """The exit code, or None if it was killed. Each request has two points."""
        command = [BINARY, *words[:2], f"-http-addr=127.0.0.1:{self.server_port}", *words[2:]]
        with self.starting:
            self.points_left = killed_at + 1
            self.process = subprocess.Popen(command, env=SANITIZER_OPTIONS)
        code = self.process.wait(timeout=90)
        return None if code == -9 else code


@contextlib.contextmanager
def job_proxy(agent, react):
    """`react` is called after each request, before the command has its response."""
    with JobProxy(agent, react) as proxy:
        thread = threading.Thread(target=proxy.serve_forever, args=[0.02])
        thread.start()
        try:
            yield proxy
        finally:
            proxy.shutdown()
            thread.join()
