"""Every agent is restarted, then upgraded, while PostgreSQL and nginx are used through hosted sidecars."""

import concurrent.futures
import contextlib
import http.client
import shutil
import subprocess
import threading
import urllib.request

import pytest

from plugged.program import SECONDS, find
from support.access import DENY, made
from support.agent import BINARY, wait_for
from support.mesh_traffic import HOST, api, intentions, wait_for_ca
from support.ports import free_port, ports_of_its_own
from support.sidecar_hosts import hosts_of

# Only root may create the default temporary directories.
NGINX = """daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{ client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
access_log off; keepalive_requests 1000000; server {{ listen 127.0.0.1:{port}; return 200 "hello"; }} }}"""


def start_cluster(agents):
    """Three servers and two clients, with the default gossip timing and signal handling."""
    ports = {name: ports_of_its_own() for name in ("s1", "s2", "s3", "c1", "c2")}
    join = {"retry_join": [f"{HOST}:{ports[name]['serf_lan']}" for name in ("s1", "s2", "s3")], "retry_interval": "1s"}

    def start(name, *flags, **config):
        config |= {"ports": ports[name], **join}
        return agents(f"-node={name}", *flags, config=config, port=ports[name]["http"], server=False, wait=False)

    cluster = [start(name, "-server", "-bootstrap-expect=3", **DENY) for name in ("s1", "s2", "s3")]
    wait_for(cluster[0].has_leader, SECONDS)
    for name in ("c1", "c2"):
        token = made(wait_for_ca(cluster[0]), "token", NodeIdentities=[{"NodeName": name, "Datacenter": "dc1"}])
        cluster.append(start(name, acl={**DENY["acl"], "tokens": {"agent": token["SecretID"]}}))
    return [wait_for_ca(each) for each in cluster]


def register(agent, name, port=0, **upstreams):
    """With the sidecar's default checks."""
    proxy = {"Upstreams": [{"DestinationName": to, "LocalBindPort": local} for to, local in upstreams.items()]}
    service = {"Name": name, "Port": port, "Connect": {"SidecarService": {"Hosted": True, "Port": free_port(), "Proxy": proxy}}}
    if port:
        service["Check"] = {"TCP": f"{HOST}:{port}", "Interval": "5s"}
    api(agent, "PUT", "agent/service/register", service, made(agent, "token", ServiceIdentities=[{"ServiceName": name}])["SecretID"])


def start_postgres(programs):
    setup, server, port = programs("initdb", user="postgres"), programs("postgres", user="postgres"), free_port()
    setup.start("--no-sync", "--auth=trust", "--username=postgres", "--locale=C", server.home / "data")
    assert setup.process.wait() == 0
    server.start("-D", "data", "-F", "-h", HOST, "-p", port, "-k", server.home, "-c", "shared_buffers=16MB")
    return port


def psql(port):
    return [find("psql"), "-XAtq", "-v", "ON_ERROR_STOP=1", f"host={HOST} port={port} user=postgres sslmode=disable gssencmode=disable"]


@contextlib.contextmanager
def sql_session(port):
    with subprocess.Popen(psql(port), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as session:

        def insert():
            session.stdin.write("insert into calls values (1) returning *;\n")
            assert session.stdout.readline() == "1\n"

        yield insert


@contextlib.contextmanager
def http_session(port):
    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=60)) as connection:
        connection.connect()
        connection.auto_open = False

        def get():
            connection.request("GET", "/")
            assert connection.getresponse().read() == b"hello"

        yield get


class Caller:
    """Calls on one open connection and on new ones, without retries."""

    def __init__(self, pool, session, port, pause):
        self.calls, self.stopped = 0, threading.Event()
        self.outcome = pool.submit(self.run, session, port, pause)

    def run(self, session, port, pause):
        with session(port) as call_on_open:
            while not self.stopped.wait(pause):
                call_on_open()
                with session(port) as call_on_new:
                    call_on_new()
                self.calls += 2

    def continues(self):
        wanted = self.calls + 10
        wait_for(lambda: self.calls >= wanted or self.outcome.done(), SECONDS)
        if self.outcome.done():
            self.outcome.result()


def restart(agent, binary):
    agent.stop(seconds=SECONDS)
    agent.command[0] = binary
    agent.start(wait=False)
    wait_for(agent.has_leader, SECONDS)
    wait_for(lambda: api(agent, "GET", "operator/autopilot/state")["FailureTolerance"] == 1, SECONDS, every=0.2)


@pytest.mark.long
def test_a_rolling_restart_and_upgrade_of_every_agent_fail_no_call(agents, programs, tmp_path):
    nginx, site, to_db, to_site = programs("nginx"), free_port(), free_port(), free_port()
    nginx.start("-p", nginx.home, "-c", nginx.write("nginx.conf", NGINX.format(port=site)))
    db = start_postgres(programs)
    cluster = start_cluster(agents)
    hosting = cluster[2:]
    # One instance each, so that losing an endpoint for a moment fails a call.
    register(hosting[0], "site", site)
    register(hosting[1], "db", db)
    register(hosting[2], "app", db=to_db, site=to_site)
    for name in ("db", "site"):
        intentions(cluster[0], name, {"app": "allow"})
        wait_for(lambda name=name: api(hosting[2], "GET", f"health/connect/{name}?passing"), SECONDS, every=0.2)
    wait_for(lambda: subprocess.run([*psql(to_db), "-c", "create table calls (n int)"]).returncode == 0, SECONDS, every=0.2)
    wait_for(lambda: urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{HOST}:{to_site}").read(), SECONDS)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        callers = [Caller(pool, sql_session, to_db, 0.1), Caller(pool, http_session, to_site, 0.01)]
        try:
            for binary, processes in ((BINARY, 1), (shutil.copy(BINARY, tmp_path / "troupe"), 2)):
                for agent in cluster:
                    restart(agent, binary)
                    for each in callers:
                        each.continues()
                wait_for(lambda processes=processes: all(len(hosts_of(each.data_dir)) == processes for each in hosting), SECONDS)
        finally:
            for each in callers:
                each.stopped.set()
    for each in callers:
        each.outcome.result()
    wait_for(lambda: all(len(hosts_of(each.data_dir)) == 1 for each in hosting), SECONDS, what="the exit of the replaced processes")
    assert int(subprocess.check_output([*psql(to_db), "-c", "select count(*) from calls"])) == callers[0].calls
    print("calls:", [each.calls for each in callers])
