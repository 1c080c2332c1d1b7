"""Every message that may travel over a link, filled with odd texts and numbers, whole and broken: none ends a server, and
killed and started again it has all that it acknowledged."""
import os
import pathlib
import subprocess

from inputs.found import begin_anew, everything
from inputs.seeds import seeds

BUILD = pathlib.Path(os.environ.get("BUILD_DIR") or pathlib.Path(__file__).resolve().parents[3] / "build")
ODD_PEER = BUILD / "tests" / "odd_peer"
ROUNDS = 3
MESSAGES = 1000


def test_no_message_ends_a_server(agents):
    for seed in seeds():
        agent = agents()
        for turn in range(ROUNDS):
            done = subprocess.run([ODD_PEER, str(agent.ports["server"]), str(ROUNDS * seed + turn), str(MESSAGES)],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
            assert done.returncode == 0, done.stdout.decode()
            assert agent.has_leader()
            begin_anew(agent, everything(agent))
        agent.close()
