"""A reverse proxy that serves an agent below a path prefix, which it strips. It rewrites nothing."""

import contextlib
import http.client
import http.server
import threading


class PrefixProxy(http.server.ThreadingHTTPServer):
    def __init__(self, agent, prefix):
        super().__init__(("127.0.0.1", 0), Handler)
        self.agent, self.prefix = agent, prefix
        self.unrouted = ()  # paths of the agent that get the proxy's own 404
        self.url = f"http://127.0.0.1:{self.server_port}{prefix}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    def forward(self):
        path = self.path.removeprefix(self.server.prefix)
        with contextlib.suppress(OSError, http.client.HTTPException):  # the browser or the agent has gone
            if path == self.path or path.startswith(self.server.unrouted):
                self.send_error(404)
                return
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            response = self.server.agent.request(self.command, path, body or None, dict(self.headers), timeout=90)
            self.send_response_only(response.status)
            for name, value in response.headers.items():
                if name not in ("connection", "transfer-encoding"):
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(response.body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward  # noqa: N815

    def log_message(self, *_):
        pass
