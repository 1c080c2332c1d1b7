"""Network namespaces and services for transparent proxies."""

import contextlib
import os
import shutil
import socket
import ssl
import subprocess

import pytest

from faults.namespaces import network
from support.agent import wait_for
from support.certificates import certificate
from support.mesh_traffic import HOST, Application, Mesh, api, greeting
from support.ports import free_port

PROGRAMS = {"iptables": ["iptables-save", "iptables-restore", "ip6tables-save", "ip6tables-restore"], "nft": ["nft"]}
POD, PEER, POD6, PEER6 = "10.9.0.2", "10.9.0.1", "fd09::2", "fd09::1"
PROXY_UID = 4321
SOURCE = "127.77.0.2"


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


def redirected_port():
    """For a fixture: the port that all connections from SOURCE are redirected to."""
    if [name for _, name in socket.if_nameindex()] != ["lo"] or not shutil.which("nft"):
        pytest.skip("needs nft and a network namespace of its own")
    port = free_port()
    table = (
        f"table ip mesh {{ chain out {{ type nat hook output priority -100; ip saddr {SOURCE} meta l4proto tcp redirect to :{port}; }}; }}"
    )
    if subprocess.run(["nft", table], check=False).returncode != 0:
        pytest.skip("needs root and a kernel with nftables NAT")
    subprocess.run(["ip", "route", "replace", "240.0.0.0/4", "dev", "lo"], check=True)
    yield port
    subprocess.run(["ip", "route", "delete", "240.0.0.0/4"], check=True)
    subprocess.run(["nft", "delete table ip mesh"], check=True)


def greeted(address, port, tls=None):
    with contextlib.suppress(OSError), socket.create_connection((address, port), 20, (SOURCE, 0)) as connection:
        return greeting(tls(connection) if tls else connection)
    return None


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
