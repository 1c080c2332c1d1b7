"""remote_shell.py HOST COMMAND: what ssh does, between the hosts of systemd_host.py.

If /run/shared/kill-at names a step, only the first call of that step is made, and the caller is killed once it has ended. An
optional second word names an earlier step that must have been seen."""

import fcntl
import json
import os
import pathlib
import signal
import socket
import sys

SHARED = pathlib.Path("/run/shared")


def call(host, command, request):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(SHARED / f"{host}.shell"))
        connection.sendall(command.encode() + b"\n" + request)
        connection.shutdown(socket.SHUT_WR)
        while piece := connection.recv(65536):
            yield piece


def main(host, command):
    request = sys.stdin.buffer.read()
    step = json.loads(request.split(b"\n", 1)[0])["Step"]
    (SHARED / f"seen-{step}").touch()
    wanted, *after = (SHARED / "kill-at").read_text().split() if (SHARED / "kill-at").exists() else [""]
    if step != wanted or not all((SHARED / f"seen-{each}").exists() for each in after):
        for piece in call(host, command, request):
            sys.stdout.buffer.write(piece)
            sys.stdout.buffer.flush()
        return
    caller = int((SHARED / "caller").read_text())
    with open(SHARED / "killed-at", "a") as victim:
        fcntl.flock(victim, fcntl.LOCK_EX)
        if victim.seek(0, os.SEEK_END) == 0:
            victim.write(host)
            victim.flush()
            list(call(host, command, request) if step != "save" else ())  # a save needs its caller
            os.kill(caller, signal.SIGKILL)


if __name__ == "__main__":
    main(*sys.argv[1:])
