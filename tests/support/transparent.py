"""Network namespaces and services for transparent proxies."""

import contextlib
import os
import shutil
import ssl

import pytest

from faults.namespaces import network
from support.agent import wait_for
from support.certificates import certificate
from support.mesh_traffic import HOST, Application, Mesh, api

PROGRAMS = {"iptables": ["iptables-save", "iptables-restore", "ip6tables-save", "ip6tables-restore"], "nft": ["nft"]}
POD, PEER, POD6, PEER6 = "10.9.0.2", "10.9.0.1", "fd09::2", "fd09::1"
PROXY_UID = 4321


def path_with(folder, programs):
    folder.mkdir()
    for name in programs:
        found = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin:/sbin")
        if not found:
            pytest.skip(f"needs {name}")
        (folder / name).symlink_to(found)
    return str(folder)


@contextlib.contextmanager
def linked_networks():
    """An application's namespace, and that of its only peer."""
    pod, peer = network(), network()
    pod.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", peer.path)
    for side, address, address6 in ((pod, POD, POD6), (peer, PEER, PEER6)):
        side.run("ip", "address", "add", f"{address}/24", "dev", "eth0")
        side.run("ip", "address", "add", f"{address6}/64", "dev", "eth0", "nodad")
        side.run("ip", "link", "set", "eth0", "up")
    pod.run("ip", "route", "add", "default", "via", PEER)
    yield pod, peer
    pod.close()
    peer.close()


def leads_to(application, probe, *arguments):
    wanted = application and application.id
    wait_for(lambda: probe(*arguments) == wanted, seconds=30, what=f"{arguments} leading to {wanted}")


def virtual_ip(agent, name):
    def tagged():
        sidecars = api(agent, "GET", f"catalog/service/{name}-sidecar-proxy")
        return [each["ServiceTaggedAddresses"]["consul-virtual"]["Address"] for each in sidecars]

    return wait_for(tagged, what="a virtual IP")[0]


def unmeshed(envoys, name, handler=None, host=HOST):
    envoys.applications.append(Application(name, host))
    if handler:
        envoys.applications[-1].RequestHandlerClass = handler
    return envoys.applications[-1]


def builtin(envoys, agent, name, **more):
    application = envoys.service(agent, name, start=False, **more)
    Mesh.sidecar(envoys, agent, application)
    return application


def serve_tls(application, folder):
    """As localhost. Returns what wraps a client's connection."""
    folder.mkdir()
    own = certificate(folder, application.id, "subjectAltName=DNS:localhost")
    server, client = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH), ssl.create_default_context(cafile=own.file)
    server.load_cert_chain(own.file, own.key)

    class Secure(application.RequestHandlerClass):
        def setup(self):
            self.request = server.wrap_socket(self.request, server_side=True)

    application.RequestHandlerClass = Secure
    return lambda connection: client.wrap_socket(connection, server_hostname="localhost")
