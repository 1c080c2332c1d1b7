"""Ports that nobody takes between being chosen and being used: below those that the kernel gives to outgoing
connections, and held, by a lock that ends with this process, against other test processes of this machine."""
import fcntl
import pathlib
import random
import select
import socket
import tempfile

FIRST, LAST = 10_000, 32_000

_locks = pathlib.Path(tempfile.gettempdir()) / "troupe-test-ports"
_held = {}  # port: its lock


def free_port(address="127.0.0.1"):
    """Free for TCP and for UDP."""
    while True:
        port = random.randrange(FIRST, LAST)
        if port not in _held and _is_free(address, port) and _lock(port):
            return port


def _is_free(address, port):
    with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as packets:
        try:
            stream.bind((address, port))
            packets.bind((address, port))
            return True
        except OSError:
            return False


def _lock(port):
    _locks.mkdir(exist_ok=True)
    lock = open(_locks / str(port), "w")
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        lock.close()
        return False
    _held[port] = lock
    return True


def ports_of_its_own():
    """An agent's, with one for DNS."""
    return {
        "http": free_port(),
        "dns": free_port(),
        "server": free_port(),
        "serf_lan": free_port(),
        "serf_wan": free_port(),
        "grpc": -1,
        "grpc_tls": -1,
    }


def ready_sockets(sockets, events, seconds):
    """Those with one of these poll events. select() fails for the high descriptors of a long test run."""
    waiting = select.poll()
    for each in sockets:
        waiting.register(each, events)
    found = {descriptor for descriptor, _ in waiting.poll(seconds * 1000)}
    return [each for each in sockets if each.fileno() in found]
