"""The container image and the Compose file, started as their configuration says: no container engine is needed.

The images are those of deploy/image, or with DOCKERFILE=1 those of the Dockerfile.
"""

import json
import os
import pathlib
import re
import shutil
import signal

import pytest

from package.containers import children_of, container, load_images, network, run
from package.dockerfile import build_images
from package.notices import assert_covered, elf_files
from support.agent import BINARY, wait_for
from support.certificates import authority
from support.kubernetes import PROGRAMS

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
MANUAL = (DEPLOY / "docs/install.md").read_text()
SIZE_MAX = 92_000_000  # 13 MB of it are function names for crash reports, 11 MB libcurl and its libraries, and 4 MB age
SERVER = ["agent", "-server", "-bootstrap-expect=1"]
FROM_DOCKERFILE = os.environ.get("DOCKERFILE") == "1"

needs_compose = pytest.mark.skipif(not (PROGRAMS / "docker-compose").exists(), reason="needs docker-compose: put micromamba on PATH")
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root may unpack an image")


@pytest.fixture(scope="module")
def images(tmp_path_factory):
    home = tmp_path_factory.mktemp("image")
    archives = build_images(home) if FROM_DOCKERFILE else [pathlib.Path(run(DEPLOY / "image", BINARY, home).strip())]
    yield {tag: image for archive in archives for tag, image in load_images(archive).items()}
    shutil.rmtree(home)


@pytest.fixture
def image(images):
    return images["troupe:latest"]


@pytest.fixture
def net(tmp_path):
    made = network(tmp_path, ["one", "dc1-server", "dc1-client", "dc2-server", "dc2-client"])
    yield made
    made.close()


def folder(path, owner, mode=0o700):
    path.mkdir()
    os.chown(path, *owner)
    path.chmod(mode)
    return path


def docker_run(image, net, command=None, name="one", user=None, volumes=(), **variables):
    volumes = list(volumes)
    # As an engine does, a new volume takes the owner and mode of the image's directory.
    for path in set(image.config["Volumes"]) - {inside for _, inside, _ in volumes}:
        volume = net.home / f"{name}{path.replace('/', '-')}"
        if not volume.exists():
            run("cp", "-a", f"{image.root}{path}", volume)
        volumes.append((volume, path, "rw"))
    environment = [*image.config["Env"], *(f"{key}={value}" for key, value in variables.items())]
    command = [*image.config["Entrypoint"], *(command or image.config["Cmd"])]
    return container(net, name, image.root, command, user or image.config["User"], environment, volumes)


def is_healthy(image, running, *more):
    return running.exec(*image.config["Healthcheck"]["Test"][1:], *more).returncode == 0


def agent_status(running):
    [agent] = children_of(running.init())
    return dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{agent}/status").read_text().splitlines() if ":\t" in line)


def test_contents_and_notices(images, image):
    assert image.size < SIZE_MAX
    assert image.config["User"] == "65532:65532"
    assert FROM_DOCKERFILE or images[f"troupe:{run(BINARY, 'version').split('troupe-')[1].split()[0]}"] is image
    assert {"8300/tcp", "8301/udp", "8302/udp", "8500/tcp", "8600/udp"} <= set(image.config["ExposedPorts"])
    assert image.config["Healthcheck"]["Interval"] == 10 * 10**9
    assert_covered(image.root / "usr/share/doc/troupe", elf_files(image.root) - {"troupe"})


def test_the_default_command_keeps_its_data_and_handles_signals(image, net):
    running = docker_run(image, net).started()
    wait_for(lambda: is_healthy(image, running, "--leader"), 30)
    assert is_healthy(image, running)
    running.output("consul", "kv", "put", "a", "1")
    assert running.output("consul", "lock", "locks/a", "echo held-$((1+1))").strip() == "held-2"
    # An orphan is reaped.
    orphan = running.output("sh", "-c", "sleep 0.1 >/dev/null 2>&1 & echo $!").strip()
    wait_for(lambda: running.exec("test", "-e", f"/proc/{orphan}").returncode == 1)
    os.kill(running.init(), signal.SIGHUP)
    wait_for(lambda: "Configuration reloaded" in running.log())
    assert running.stop()[0] == 1  # a server that has not left
    assert (net.home / "one-var-lib-troupe/node-id").exists()
    assert not any((net.home / "one-consul-data").iterdir())

    # The variable overrides the packaged file.
    running = docker_run(image, net, CONSUL_LOCAL_CONFIG='{"bind_addr": "0.0.0.0"}').started()
    wait_for(lambda: running.exec("consul", "kv", "get", "a").stdout == "1\n", 30)
    assert running.get("/v1/agent/self")["Member"]["Addr"] == net.addresses["one"]


def test_consuls_variables_with_any_user_and_a_read_only_configuration(image, net):
    config = folder(net.home / "config", (0, 0), 0o755)
    check = {"name": "env", "args": ["sh", "-c", "echo local=${CONSUL_LOCAL_CONFIG:-unset}"], "interval": "1s"}
    (config / "a.json").write_text(json.dumps({"data_dir": "/opt/consul", "enable_local_script_checks": True, "check": check}))
    (config / "a.json").chmod(0o644)
    local = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "s3cret $x `y` \\ %s"}}}
    variables = {"CONSUL_BIND_INTERFACE": "eth0", "CONSUL_CLIENT_INTERFACE": "eth0", "CONSUL_LOCAL_CONFIG": json.dumps(local)}
    running = docker_run(image, net, SERVER, user="4711:4711", volumes=[(config, "/consul/config", "ro")], **variables).started()
    wait_for(lambda: is_healthy(image, running, "--leader"), 30)
    assert is_healthy(image, running)
    address, token = net.addresses["one"], local["acl"]["tokens"]["initial_management"]
    flags = [f"-http-addr={address}:8500", f"-token={token}"]
    wait_for(lambda: f"{address}:8301" in running.exec("consul", "members", *flags).stdout, 30)
    assert "Permission denied" in running.exec("consul", "kv", "put", flags[0], "a", "1").stdout
    running.output("consul", "reload", *flags)
    checks = ["wget", "-qO-", f"--header=X-Consul-Token: {token}", f"http://{address}:8500/v1/agent/checks"]
    wait_for(lambda: "local=unset" in running.output(*checks), 30)
    assert "s3cret" not in running.log() + running.output("ps", "-o", "args")
    assert running.output("sh", "-c", "stat -c %a /dev/shm/*/*.json") == "600\n"
    assert (net.home / "one-consul-data/node-id").stat().st_uid == 4711


def test_volumes_of_consuls_user_and_root(image, net):
    data = folder(net.home / "data", (100, 1000))
    volumes = [(data, "/consul/data", "rw")]
    code, log = docker_run(image, net, SERVER, volumes=volumes).ended()
    assert code == 1 and "--user 100:1000" in log
    docker_run(image, net, ["consul", *SERVER], user="100:1000", volumes=volumes).started().stop()
    node_id = (data / "node-id").read_text()

    # Root hands the volume over, and keeps only the right to bind low ports.
    run("chown", "-R", "65532", data)
    variables = {"CONSUL_ALLOW_PRIVILEGED_PORTS": "", "CONSUL_DATA_DIR": "/var/lib/troupe", "CONSUL_LOCAL_CONFIG": '{"ports": {"dns": 53}}'}
    running = docker_run(image, net, SERVER[1:], user="0:0", volumes=[(data, "/var/lib/troupe", "rw")], **variables).started()
    status = agent_status(running)
    assert (status["Uid"].split(), status["Groups"].split(), int(status["CapEff"], 16)) == (["100"] * 4, ["1000"], 1 << 10)
    assert running.get("/v1/agent/self")["Config"]["NodeID"] == node_id.strip()
    assert "127.0.0.1:53 " in running.output("netstat", "-ltn")
    running.kill()
    running = docker_run(image, net, SERVER, user="0:0", volumes=volumes, CONSUL_UID="123", CONSUL_GID="456").started()
    assert running.get("/v1/agent/self")["Config"]["NodeID"] == node_id.strip()
    running.kill()
    assert {(each.stat().st_uid, each.stat().st_gid) for each in data.rglob("*")} == {(123, 456)}
    running = docker_run(image, net, ["-dev"], user="0:0", CONSUL_DISABLE_PERM_MGMT="").started()
    assert agent_status(running)["Uid"].split() == ["0"] * 4


def test_the_health_check_with_mutual_tls_and_a_data_dir_of_the_commands_own(image, net):
    files = authority(net.home / "tls").sign()
    tls = {key: f"/root/{pathlib.Path(path).name}" for key, path in files.items()} | {"verify_incoming": True}
    config = {"data_dir": "/var/lib/troupe", "ports": {"http": -1, "https": 8501}, "tls": {"https": tls}}
    (net.home / "tls/agent.json").write_text(json.dumps(config))
    run("chown", "-R", "65532", net.home / "tls")
    running = docker_run(image, net, [*SERVER, "-config-file", "/root/agent.json"], volumes=[(net.home / "tls", "/root", "ro")]).started()
    assert (net.home / "one-var-lib-troupe/node-id").exists()
    assert is_healthy(image, running), running.exec("troupe-healthcheck").stdout
    assert not is_healthy(image, running, "--leader")
    certificate = [f"CONSUL_CLIENT_CERT={tls['cert_file']}", f"CONSUL_CLIENT_KEY={tls['key_file']}"]
    wait_for(lambda: running.exec(*certificate, "troupe-healthcheck", "--leader").returncode == 0, 30)
    assert running.exec("CONSUL_HTTP_ADDR=127.0.0.1:8500", "troupe-healthcheck").returncode == 1
    running.kill()

    # A client without a server is alive but not ready; an agent without an API is neither.
    running = docker_run(image, net, ["agent", '-hcl=performance { rpc_hold_timeout = "10ms" }']).started()
    assert is_healthy(image, running) and not is_healthy(image, running, "--leader")
    running.kill()
    assert not is_healthy(image, docker_run(image, net, ["-dev", "-http-port=-1"]).started())


def test_other_commands_and_errors(image, net):
    config = [(folder(net.home / "config", (65532, 0)), "/consul/config", "rw")]
    cases = [
        (["version"], {}, 0, "Revision troupe-"),
        (["consul", "--version"], {}, 0, "Revision troupe-"),
        (["watch"], {}, 1, "Watch type must be specified"),
        (["sh", "-c", "echo 'a  b'; exit 7"], {}, 7, "a  b"),
        (["sh", "-c", "troupe-healthcheck"], {}, 0, "no agent"),
        (["cat", "/consul/config/local.json"], {"CONSUL_LOCAL_CONFIG": '{"a": 1}', "volumes": config}, 0, '{"a": 1}'),
        (["sh", "-c", "true"], {"CONSUL_LOCAL_CONFIG": "{}"}, 1, "cannot write CONSUL_LOCAL_CONFIG"),
        (["validate", "/etc/troupe"], {"CONSUL_LOCAL_CONFIG": '{"no_such_key": 1}'}, 1, "no_such_key"),
        (["agent"], {"CONSUL_LOCAL_CONFIG": "{"}, 1, "CONSUL_LOCAL_CONFIG.json"),
        (["agent"], {"CONSUL_UID": "1 --help", "user": "0:0"}, 1, "must be numbers"),
        (["agent", "-x"], {"CONSUL_UID": "7"}, 1, "no effect: running as 65532:65532"),
        (["agent", "-x"], {"CONSUL_BIND": "10.0.0.1"}, 1, "CONSUL_BIND is ignored"),
        (["agent"], {"CONSUL_CONFIG_DIR": "/no where"}, 1, "/no where"),
        (["agent"], {"CONSUL_BIND_INTERFACE": "eth9"}, 1, "CONSUL_BIND_INTERFACE: the interface 'eth9'"),
    ]
    for command, more, code, text in cases:
        ended = docker_run(image, net, command, **more).ended()
        assert ended[0] == code and text in ended[1], (command, ended)


def compose_services(file):
    return json.loads(run(PROGRAMS / "docker-compose", "-f", file, "config", "--format=json"))["services"]


def wait_until_healthy(services, running):
    for name, service in services.items():
        check = service["healthcheck"]["test"][1:]
        wait_for(lambda name=name, check=check: running[name].started().exec(*check).returncode == 0, 60, every=0.3, what=name)


@needs_compose
def test_the_compose_file_of_a_consul_user_needs_only_another_image(images, net):
    services, running = compose_services(pathlib.Path(__file__).with_name("consul-compose.yaml")), {}
    for name, service in services.items():
        volumes = []
        for each in service.get("volumes", []):
            # Docker creates the directory of a bind mount as root.
            owner = (0, 0) if each["type"] == "bind" else (100, 1000)
            volumes.append((folder(net.home / pathlib.Path(each["source"]).name, owner, 0o755), each["target"], "rw"))
        running[name] = docker_run(images[service["image"]], net, service.get("command"), name, volumes=volumes, **service["environment"])
    wait_until_healthy(services, running)
    assert ":8502 " in running["one"].output("netstat", "-ltn")
    assert ":9302 " in running["dc1-server"].output("netstat", "-ltn")
    wait_for(lambda: "dc1-client" in running["one"].output("curl", "-s", "http://dc1-server:8500/v1/catalog/nodes"), 30)
    for name, ids in {"one": ["100", "1000"], "dc1-server": ["100", "1000"], "dc1-client": ["1234", "5678"]}.items():
        status = agent_status(running[name])
        assert [status[key].split()[0] for key in ("Uid", "Gid")] == ids and int(status["CapEff"], 16) == 0
    assert [(net.home / name / "node-id").stat().st_uid for name in ("used-by-consul", "data")] == [100, 1234]


@needs_compose
def test_the_compose_file_federates_two_datacenters(images, image, net):
    services, running = compose_services(DEPLOY / "container/compose.yaml"), {}
    for name, service in services.items():
        assert images[service["image"]] is image and service["hostname"] == name
        assert [volume["target"] for volume in service["volumes"]] == ["/consul/data"]
        assert all(port["host_ip"] == "127.0.0.1" for port in service.get("ports", []))
        running[name] = docker_run(image, net, service["command"], name, **service["environment"])
    wait_until_healthy(services, running)

    register, ask = (line.split() for line in re.findall(r"^    docker compose exec (.*)", MANUAL, re.M))
    running[register[0]].output(*register[1:])
    wait_for(lambda: net.addresses["dc2-client"] in running[ask[0]].exec(*ask[1:]).stdout, 60, every=0.3)
    dig = re.search(r"^    dig .*", MANUAL, re.M)[0].replace("127.0.0.1", net.addresses["dc1-server"]).split()
    assert run("nsenter", f"--target={net.namespaces['one']}", "--net", *dig).strip() == net.addresses["dc2-client"]
    assert running["dc2-client"].stop()[0] == 0
