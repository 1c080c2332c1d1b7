"""A relay to an agent that holds back one response, after the agent has executed the request."""

import contextlib
import threading

from support.agent import wait_for
from support.prefix_proxy import PrefixProxy


class HeldResponse(contextlib.AbstractContextManager):
    def __init__(self, agent, path_part):
        self.agent, self.path_part = agent, path_part
        self.held, self.released = threading.Event(), threading.Event()
        self.relay = PrefixProxy(self, "/v1")
        self.flag = f"-http-addr=127.0.0.1:{self.relay.server_port}"

    def request(self, method, path, *more, **options):
        response = self.agent.request(method, "/v1" + path, *more, **options)
        if self.path_part in path:
            self.held.set()
            self.released.wait()
        return response

    def wait(self):
        wait_for(self.held.is_set, what=f"a request for {self.path_part}")

    def release(self):
        self.released.set()

    def __exit__(self, *_):
        self.release()
        self.relay.close()
