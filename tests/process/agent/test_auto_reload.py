"""auto_reload_config, with files changed as editors, Kubernetes and certificate tools change them."""

import shutil
import signal
import ssl
import uuid

from support.agent import wait_for
from support.certificates import CA, certificate
from support.ports import free_port


def service(name):
    return f'service {{ name = "{name}" }}\n'


def wait_for_services(agent, *names):
    wait_for(lambda: set(agent.get("/v1/agent/services").json()) == set(names), 30, what=f"the services {names}")


def test_files_and_directories(agents, tmp_path):
    folder, single = tmp_path / "conf", tmp_path / "single.hcl"
    folder.mkdir()
    single.write_text(service("a"))
    flags = (f"-config-dir={folder}", f"-config-file={single}")
    agent, unwatched = agents(*flags, config={"auto_reload_config": True}), agents(*flags)

    (folder / "added.hcl").write_text(service("b"))
    wait_for_services(agent, "a", "b")
    (tmp_path / "new").write_text(service("c"))
    (tmp_path / "new").rename(single)
    wait_for_services(agent, "b", "c")

    single.write_text("service {")
    wait_for(lambda: f"failed to reload the configuration: failed to parse {single}" in agent.log_text(), 30)
    wait_for_services(agent, "b", "c")
    (folder / "added.hcl").unlink()
    single.write_text(service("d"))
    wait_for_services(agent, "d")

    wait_for_services(unwatched, "a")
    assert agent.stop(signal.SIGTERM, 30) == 1, "the watcher does not keep the agent from ending"


def test_a_kubernetes_volume(agents, tmp_path):
    def publish(name):
        (tmp_path / f"..{name}").mkdir()
        (tmp_path / f"..{name}/service.hcl").write_text(service(name))
        (tmp_path / "..data_tmp").symlink_to(f"..{name}")
        (tmp_path / "..data_tmp").rename(tmp_path / "..data")

    publish("a")
    (tmp_path / "service.hcl").symlink_to("..data/service.hcl")
    agent = agents("-auto-reload-config", f"-config-dir={tmp_path}")
    publish("b")
    shutil.rmtree(tmp_path / "..a")
    wait_for_services(agent, "b")


def test_a_secret_file_that_comes_late_and_is_replaced(agents, tmp_path):
    management, own, token = str(uuid.uuid4()), tmp_path / "own.hcl", tmp_path / "token"
    own.write_text("")
    acl = {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": management}}
    agent = agents("-auto-reload-config", f"-config-file={own}", config={"acl": acl})
    own.write_text(f'acl {{ tokens {{ default = {{ file = "{token}" }} }} }}')
    wait_for(lambda: f"acl.tokens.default: open {token}" in agent.log_text(), 30)
    token.write_text(management)
    wait_for(lambda: agent.put("/v1/kv/a", "1").status == 200, 30)
    token.write_text("anonymous")
    wait_for(lambda: agent.put("/v1/kv/a", "1").status == 403, 30)


def test_a_certificate_that_is_replaced_before_its_key(agents, tmp_path):
    root = certificate(tmp_path, "root", *CA)
    old, new = (root.issue(name, "subjectAltName=IP:127.0.0.1") for name in ("old", "new"))
    first = old.file.read_text()
    ports = {name: free_port() for name in ("http", "https", "server", "serf_lan", "serf_wan")}
    config = {"ports": {**ports, "dns": -1}, "tls": {"https": old.settings(root)}}
    agent = agents("-auto-reload-config", port=ports["http"], config=config)

    def served():
        return ssl.get_server_certificate(("127.0.0.1", ports["https"]))

    shutil.copy(new.file, old.file)
    wait_for(lambda: "does not match" in agent.log_text(), 30)
    assert served() == first
    shutil.copy(new.key, old.key)
    wait_for(lambda: served() == new.file.read_text(), 30)
