"""An instance of a service: it answers with its name, and fails its check when told to."""

import http.server
import threading

from support.access import ask, token_for
from support.ports import free_port


class instance:
    """Registered with an agent, which checks it each second. It goes on answering when its check fails."""

    def __init__(self, agent, service, name, address="127.0.0.1", port=None, **more):
        self.agent, self.service, self.name = agent, service, name
        self.address, self.port = address, port or free_port(address)
        self.is_well = True
        self.server = http.server.ThreadingHTTPServer((address, self.port), self._handler())
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        check = {"HTTP": f"http://{address}:{self.port}/health", "Interval": "1s", "Status": "passing"}
        body = {"ID": name, "Name": service, "Address": address, "Port": self.port, "Check": check, **more}
        self.token = token_for(agent, f'service_prefix "{service}" {{ policy = "write" }}')["SecretID"]
        answer = ask(agent, "PUT", "/v1/agent/service/register", self.token, body)
        assert answer.status == 200, answer.text

    def _handler(self):
        target = self

        class handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = f'# TYPE instance gauge\ninstance{{name="{target.name}"}} 1\n' if self.path == "/metrics" else target.name
                self.send_response(200 if target.is_well or self.path != "/health" else 503)
                self.send_header("Content-Type", "text/plain")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_):
                pass

        return handler

    def deregister(self):
        assert ask(self.agent, "PUT", f"/v1/agent/service/deregister/{self.name}", self.token).status == 200

    def close(self):
        self.server.shutdown()
        self.server.server_close()
