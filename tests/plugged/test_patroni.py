"""Patroni keeps its leader's lock and its members in the key/value store, each under a session."""

import pathlib
import subprocess

from plugged import policies
from plugged.program import SECONDS, find
from support.access import ROOT, ask, token_for
from support.agent import wait_for
from support.ports import free_port

# As Patroni's documentation has it, with the shortest time to live that Consul takes.
CONFIG = """
scope: shop
name: {name}
restapi:
  listen: 127.0.0.1:{api}
  connect_address: 127.0.0.1:{api}
consul:
  host: 127.0.0.1:{consul}
  token: {token}
  register_service: true
  service_check_interval: 1s
bootstrap:
  dcs:
    ttl: 20
    loop_wait: 1
    retry_timeout: 5
    postgresql:
      use_pg_rewind: true
  initdb:
    - encoding: UTF8
    - locale: C
    - data-checksums
    - no-sync
postgresql:
  listen: 127.0.0.1:{port}
  connect_address: 127.0.0.1:{port}
  data_dir: {home}/data
  bin_dir: {binaries}
  pgpass: {home}/pgpass
  pg_hba:
    - host all all 127.0.0.1/32 md5
    - host replication all 127.0.0.1/32 md5
  authentication:
    superuser:
      username: postgres
      password: secret
    replication:
      username: replicator
      password: secret
  basebackup:
    - checkpoint: fast
    - no-sync
  parameters:
    unix_socket_directories: {home}
    shared_buffers: 16MB
"""


class member:
    def __init__(self, programs, agent, name):
        self.name, self.port, self.api = name, free_port(), free_port()
        self.psql = find("psql")
        self.running = programs("patroni", user="postgres")
        home, binaries = self.running.home, pathlib.Path(find("initdb")).resolve().parent
        token = token_for(agent, policies.PATRONI)["SecretID"]
        settings = CONFIG.format(name=name, api=self.api, consul=agent.port, token=token, port=self.port, home=home, binaries=binaries)
        self.config = self.running.write("patroni.yml", settings)
        self.start()

    def start(self):
        self.running.start(self.config)

    def sql(self, statement):
        """What PostgreSQL answers; None if it refuses, or takes long."""
        address = f"postgresql://postgres:secret@127.0.0.1:{self.port}/postgres?connect_timeout=10&options=-cstatement_timeout%3D10s"
        done = subprocess.run([self.psql, "-qAtX", address, "-c", statement], capture_output=True, text=True, check=False)
        return done.stdout.split() if done.returncode == 0 else None


def test_the_other_node_takes_over_when_the_leader_is_killed(agent, programs):
    def leader():
        key = ask(agent, "GET", "/v1/kv/service/shop/leader?raw", ROOT)
        return next((each for each in members if key.status == 200 and each.name == key.text), None)

    def order(number):
        """Written where the lock says; it may be asked twice."""
        table = "CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY)"
        row = f"INSERT INTO orders VALUES ({number}) ON CONFLICT DO NOTHING"
        wait_for(lambda: (at := leader()) and at.sql(f"{table}; {row}") == [], SECONDS, what=f"order {number}")

    def wait_for_orders(*expected):
        wait_for(lambda: all(each.sql("SELECT id FROM orders ORDER BY id") == [*expected] for each in members), SECONDS, what="both alike")

    def wait_for_catalog():
        """Whoever wants to write is sent to the leader."""

        def primaries():
            return [each["Service"]["Port"] for each in ask(agent, "GET", "/v1/health/service/shop?passing&tag=primary", ROOT).json()]

        wait_for(lambda: (at := leader()) and primaries() == [at.port], SECONDS, what="the leader in the catalog")

    members = [member(programs, agent, name) for name in ("pg1", "pg2")]
    order(1)
    wait_for_orders("1")
    wait_for_catalog()

    killed = leader()
    killed.running.kill()
    wait_for(lambda: leader() not in (None, killed), SECONDS, what="another leader")
    order(2)
    wait_for_catalog()

    killed.start()
    wait_for_orders("1", "2")
