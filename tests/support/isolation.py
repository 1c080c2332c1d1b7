"""Network namespaces with only loopback: tests in them share no port and reach no other host."""

import ctypes
import functools
import os
import subprocess

CLONE_NEWNET = 0x40000000
LOOPBACK_UP = ["sh", "-c", 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"', "sh"]
CAPABILITIES = "-all,+net_admin,+sys_admin"


def enter_loopback_network():
    """Moves the calling thread, and the threads and processes that it starts later."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    subprocess.run([*LOOPBACK_UP, "true"], check=True)


@functools.cache
def isolated(as_root=False):
    """The prefix of a command that runs in a new network namespace and may create more; empty if there can be none.

    An unprivileged user keeps their ID unless `as_root`: tests would otherwise take themselves for root and switch users.
    """
    prefixes = [["unshare", "--net", *LOOPBACK_UP]]
    if as_root or os.geteuid() == 0:
        prefixes.append(["unshare", "--user", "--map-root-user", "--net", *LOOPBACK_UP])
    else:
        fewer = ["setpriv", f"--inh-caps={CAPABILITIES}", f"--ambient-caps={CAPABILITIES}"]
        prefixes.append(["unshare", "--user", "--map-current-user", "--keep-caps", "--net", *fewer, *LOOPBACK_UP])
    for prefix in prefixes:
        if subprocess.run(["env", *prefix, "true"], capture_output=True, check=False).returncode == 0:
            return prefix
    return []
