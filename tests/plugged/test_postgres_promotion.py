"""primary.db.service.consul follows the promotion of a PostgreSQL standby."""

import json
import subprocess

from plugged.program import SECONDS
from plugged.test_rolling_restart import psql, start_postgres
from support.agent import wait_for
from support.command import looked_up
from support.ports import free_port, ports_of_its_own


def sql(port, statement):
    return subprocess.run([*psql(port), "-c", statement], capture_output=True, text=True, check=False).stdout.strip()


def start_standby(programs, primary):
    backup, server, port = programs("pg_basebackup", user="postgres"), programs("postgres", user="postgres"), free_port()
    backup.start("-h", "127.0.0.1", "-p", primary, "-U", "postgres", "-R", "-N", "-c", "fast", "-D", server.home / "data")
    assert backup.process.wait() == 0
    server.start("-D", "data", "-F", "-h", "127.0.0.1", "-p", port, "-k", server.home, "-c", "shared_buffers=16MB")
    return port


def definition(port):
    def role(tag, condition):
        arguments = json.dumps([*psql(port), "-c", f"SELECT 1 / ({condition})::int"])
        return f'{{ args = {arguments}, interval = "1s", set_tags = ["{tag}"] }}'

    checks = [role("primary", "NOT pg_is_in_recovery()"), role("standby", "pg_is_in_recovery()")]
    checks.append(f'{{ tcp = "127.0.0.1:{port}", interval = "1s" }}')
    return f'-hcl=services {{ name = "db", id = "db-{port}", port = {port}, checks = [{", ".join(checks)}] }}'


def test_the_primary_tag_follows_a_promotion(agents, programs):
    first = start_postgres(programs)
    wait_for(lambda: sql(first, "CREATE TABLE orders AS SELECT 1 AS n; SELECT 1"), SECONDS, what="the primary")
    second, ports = start_standby(programs, first), ports_of_its_own()
    agent = agents("-enable-local-script-checks", definition(first), definition(second), port=ports["http"], config={"ports": ports})

    def roles():
        names = ("primary.db", "standby.db", "db")
        return [{int(line.split()[2]) for line in looked_up(agent, f"{name}.service.consul", "SRV")} for name in names]

    wait_for(lambda: roles() == [{first}, {second}, {first, second}], SECONDS, what="both roles")
    sql(first, "COPY (SELECT 1) TO PROGRAM 'kill -QUIT $(head -1 postmaster.pid)'")
    wait_for(lambda: roles() == [set(), {second}, {second}], SECONDS, what="no primary")
    assert sql(second, "SELECT pg_promote()") == "t"
    wait_for(lambda: roles() == [{second}, set(), {second}], SECONDS, what="the new primary")
    assert sql(second, "INSERT INTO orders VALUES (2); SELECT sum(n) FROM orders") == "3"
