"""A port has one owner, and a token cannot open another service's port through a hosted sidecar."""

import json

import pytest

from support.access import DENY, ROOT, ask, made, run, token_for
from support.agent import wait_for
from support.envoy_mesh import xds_agent
from support.mesh_traffic import Mesh, api, caller_of, dial, entry, intentions, refused, served_by, wait_for_ca
from support.ports import free_port
from support.sidecar_hosts import kill_hosts


@pytest.fixture
def mesh(tmp_path):
    started = Mesh(tmp_path)
    yield started
    started.close()


@pytest.fixture
def files(tmp_path):
    (tmp_path / "conf").mkdir()
    return tmp_path / "conf"


def hosted(name, port=None, **upstreams):
    """A definition for the API or a file."""
    proxy = {"upstreams": [{"destination_name": to, "local_bind_port": at} for to, at in upstreams.items()]}
    sidecar = {"hosted": True, "port": free_port(), "proxy": proxy, "checks": [{"name": "alias", "alias_service": name}]}
    return {"name": name, "port": port or free_port(), "connect": {"sidecar_service": sidecar}}


def add_file(agent, files, service):
    (files / f"{service['name']}.json").write_text(json.dumps({"service": service}))
    api(agent, "PUT", "agent/reload")


def identity(agent, name):
    return made(agent, "token", ServiceIdentities=[{"ServiceName": name}])["SecretID"]


def refusal(agent, service, token=ROOT):
    response = ask(agent, "PUT", "/v1/agent/service/register", token, service)
    assert response.status == 400, response.text
    assert service["name"] not in api(agent, "GET", "agent/services")
    return response.text


def restart(agent, reboot=False):
    agent.stop()
    if reboot:
        kill_hosts(agent.data_dir)
    agent.start()
    wait_for_ca(agent)


def losers_are(agent, *names):
    def losers(checks):
        return {each["ServiceID"] for each in checks if "the port belongs to" in each["Output"]}

    wanted = {f"{name}-sidecar-proxy" for name in names}
    wait_for(lambda: losers(api(agent, "GET", "agent/checks").values()) == wanted, seconds=30, what=f"the losers {wanted}")
    wait_for(lambda: losers(api(agent, "GET", "health/state/critical")) == wanted, seconds=30, what="the same in the catalog")


@pytest.mark.safety
def test_an_upstream_port_keeps_its_owner(agents, mesh, files):
    agent = wait_for_ca(agents(f"-config-dir={files}"))
    proddb, testdb = (mesh.service(agent, name, hosted=True) for name in ("proddb", "testdb"))
    port = free_port()
    web, batch = hosted("web", proddb=port), hosted("batch", testdb=port)
    api(agent, "PUT", "agent/service/register", web)
    reason = f'cannot listen on "127.0.0.1:{port}": the port belongs to service "web-sidecar-proxy"'
    assert refusal(agent, batch) == f'Service "batch" {reason}'

    add_file(agent, files, batch)
    losers_are(agent, "batch")
    api(agent, "PUT", "agent/check/deregister/_proxy:batch-sidecar-proxy")
    api(agent, "PUT", "agent/service/register", web)
    losers_are(agent, "batch")
    for reboot in (False, True):
        restart(agent, reboot)
        losers_are(agent, "batch")
        served_by(port, proddb)
    assert not dial(batch["connect"]["sidecar_service"]["port"], mesh.identity(agent, "web"))[1]
    assert testdb.hits == 0
    assert reason in run(agent, "troubleshoot proxy", "-proxy-id=batch-sidecar-proxy").stdout

    api(agent, "PUT", "agent/service/deregister/web")
    losers_are(agent)
    served_by(port, testdb)


def test_conflicts_that_an_older_release_stored_stop_only_hosted_proxies(agents, mesh):
    agent = wait_for_ca(agents())
    _, testdb = (mesh.service(agent, name, hosted=True) for name in ("proddb", "testdb"))
    port, other = free_port(), free_port()
    process = mesh.service(agent, "process", ["testdb"], start=False)
    first = hosted("a", testdb=(unused := free_port()))
    for service in (hosted("web", proddb=port), hosted("batch", testdb=other), first):
        api(agent, "PUT", "agent/service/register", service)
    entry(agent, "proxy-defaults", "global", Config={"envoy_prometheus_bind_addr": f":{port}"})
    agent.stop()
    (agent.data_dir / "ports.json").unlink(missing_ok=True)
    for file in (agent.data_dir / "services").glob("?" * 64):
        file.write_text(file.read_text().replace(f":{other}", f":{port}").replace(f":{unused}", f":{process.to['testdb']}"))
    agent.start()
    served_by(port, testdb)
    losers_are(agent, "a", "web")


def test_central_defaults_do_not_take_a_port_from_its_owner(agents, mesh):
    agent = wait_for_ca(agents())
    port = free_port()
    db = mesh.service(agent, "db", hosted=True, proxy={"Config": {"bind_port": port}})
    mesh.service(agent, "cache", hosted=True)
    entry(agent, "proxy-defaults", "global", Config={"bind_port": port})
    losers_are(agent, "cache")
    restart(agent)
    losers_are(agent, "cache")
    caller = mesh.identity(agent, "web")
    assert wait_for(lambda: dial(port, caller)[0], seconds=30) == db.id
    api(agent, "DELETE", "config/proxy-defaults/global")
    losers_are(agent)


@pytest.mark.safety
def test_a_token_cannot_open_the_port_of_another_service(agents, mesh, files):
    agent = wait_for_ca(agents(f"-config-dir={files}", config=DENY))
    prod, test = identity(agent, "proddb"), identity(agent, "testdb")
    intentions(agent, "testdb", {"batch": "allow"})
    proddb = mesh.service(agent, "proddb", ["backup"], token=prod, start=False)
    batch = mesh.service(agent, "batch", ["testdb"], token=identity(agent, "batch"), hosted=True)
    owners = {proddb.port: '"proddb"', proddb.to["backup"]: '"proddb-sidecar-proxy"', batch.to["testdb"]: '"batch-sidecar-proxy"'}
    owners |= {agent.ports[name]: "the agent" for name in ("http", "server", "serf_lan", "serf_wan")}
    for port, owner in owners.items():
        assert refusal(agent, hosted("testdb", port), test).endswith(owner)
        assert refusal(agent, hosted("testdb", backup=port), test).endswith(owner)
    blind = token_for(agent, 'service_prefix "testdb" { policy = "write" }')["SecretID"]
    assert refusal(agent, hosted("testdb", proddb.port), blind).endswith("another service")

    # The other order. The API refuses the second; a file is trusted more than a token.
    api(agent, "PUT", "agent/service/deregister/proddb", token=prod)
    api(agent, "PUT", "agent/service/register", hosted("testdb", proddb.port), test)
    served_by(batch.to["testdb"], proddb)
    assert "testdb-sidecar-proxy" in refusal(agent, {"name": "proddb", "port": proddb.port}, prod)
    public, caller = api(agent, "GET", "agent/service/testdb-sidecar-proxy")["Port"], mesh.identity(agent, "batch")
    add_file(agent, files, {"name": "proddb", "port": proddb.port, "token": prod})
    losers_are(agent, "testdb")
    wait_for(lambda: not dial(public, caller)[1], what="the end of its listener")
    refused(batch.to["testdb"], proddb)


@pytest.mark.safety
def test_a_hosted_upstream_cannot_take_the_port_of_its_own_service(agents, files):
    agent, port = wait_for_ca(agents(f"-config-dir={files}", config=DENY)), free_port()
    web, token = hosted("web", port, db=port), identity(agent, "web")
    assert refusal(agent, web, token).endswith('belongs to an upstream of service "web-sidecar-proxy"')
    add_file(agent, files, {**web, "token": token})
    losers_are(agent, "web")


@pytest.mark.safety
@pytest.mark.parametrize("proxies", ["mesh", "envoys"])
def test_callers_do_not_reach_an_upstream_on_the_port_of_a_service(agents, request, proxies):
    mesh, agent, port = request.getfixturevalue(proxies), xds_agent(agents, config=DENY), free_port()
    intentions(agent, "*", {"web": "allow"})
    intentions(agent, "web", {"batch": "allow"})
    db, cache = (mesh.service(agent, name, token=identity(agent, name), hosted=True) for name in ("db", "cache"))
    mistyped = {"DestinationName": "cache", "Config": {"passive_health_check": {"max_failure": 3}}}
    web = mesh.service(agent, "web", [{"DestinationName": "db", "LocalBindPort": port}, mistyped], identity(agent, "web"), Port=port)
    served_by(web.to["cache"], cache)
    caller = mesh.identity(agent, "batch")
    wait_for(lambda: dial(web.public, caller)[1], seconds=30, what="its public listener")
    assert db.hits == 0
    report = run(agent, "troubleshoot proxy", "-proxy-id=web-sidecar-proxy").stdout
    assert "binds the address of the local service" in report and '"max_failure"' in report


def test_a_proxy_at_an_address_of_another_namespace_shares_loopback_ports(agents):
    agent, port = wait_for_ca(agents()), free_port()
    api(agent, "PUT", "agent/service/register", hosted("web", db=port))
    pod = hosted("pod", db=port)
    del pod["connect"]["sidecar_service"]["hosted"]
    assert "web-sidecar-proxy" in refusal(agent, pod)
    api(agent, "PUT", "agent/service/register", {**pod, "address": "192.0.2.1"})  # nothing dials it


def test_hosting_can_be_limited_to_files(agents, mesh, files):
    agent = wait_for_ca(agents(f"-config-dir={files}"))
    db, port = mesh.service(agent, "db"), free_port()
    stored = mesh.service(agent, "stored", ["db"], hosted=True).to["db"]
    add_file(agent, files, hosted("web", db=port))
    served_by(stored, db)
    agent.command += ["-hcl", "connect { hosted_sidecars_from_api = false }"]
    restart(agent)
    assert "connect.hosted_sidecars_from_api is false" in refusal(agent, hosted("batch"))
    served_by(port, db)
    wait_for(lambda: caller_of(stored) is None, seconds=60, what="the end of the stored sidecar")

    def problems():
        return {each["CheckID"]: each["Output"] for each in api(agent, "GET", "agent/checks").values() if each["Type"] == "proxy"}

    api(agent, "PUT", "agent/service/register", {"Name": "stored"})  # rewrites the file that holds its sidecar
    restart(agent)
    assert "connect.hosted_sidecars_from_api is false" in problems()["_proxy:stored-sidecar-proxy"]
    mesh.service(agent, "stored", start=False)
    wait_for(lambda: not problems(), seconds=30)


def test_automatic_ports_survive_a_restart(agents, files):
    agent = agents(f"-config-dir={files}")

    def add(name, **sidecar):
        add_file(agent, files, {"name": name, "connect": {"sidecar_service": {"check": {"ttl": "1h"}, **sidecar}}})

    def ports():
        return {name[0]: each["Port"] for name, each in api(agent, "GET", "agent/services").items() if each["Port"]}

    add("m")
    add("a")
    add("z", port=21002)
    assert ports() == {"m": 21000, "a": 21001, "z": 21002}
    (files / "b.json").write_text((files / "a.json").read_text().replace('"a"', '"b"'))
    restart(agent)
    assert ports() == {"m": 21000, "a": 21001, "z": 21002, "b": 21003}
