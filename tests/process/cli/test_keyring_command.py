"""`troupe keyring` changes the key of a running pool, and shows what each member has."""

from support.agent import wait_for
from support.command import command


def said(agent, *words):
    done = command(agent, "keyring", *words)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


def pool(name, keys, members):
    return f"\n{name}:\n" + "".join(f"  {key} [{members}/{members}]\n" for key in sorted(keys))


def test_a_pool_goes_over_to_another_key(agents):
    first, second = "AAAAAAAAAAAAAAAAAAAAAA==", "//////////////////////////////////////////8="
    server = agents(f"-encrypt={first}")
    client = agents("-node=n2", f"-encrypt={first}", f"-retry-join=127.0.0.1:{server.ports['serf_lan']}", server=False, wait=False)
    wait_for(lambda: len(client.get("/v1/agent/members").json()) == 2, what="the pool")

    assert said(server, "-install", second) == "==> Installing new gossip encryption key...\n"
    listed = "==> Gathering installed encryption keys...\n"
    assert said(server, "-list") == listed + pool("WAN", [first, second], 1) + pool("dc1 (LAN)", [first, second], 2)
    assert said(server, "-use", second) == "==> Changing primary gossip encryption key...\n"
    primary = "==> Gathering installed primary encryption keys...\n"
    assert said(server, "-list-primary", "-local-only", "-relay-factor=2") == primary + pool("dc1 (LAN)", [second], 2)

    in_use = command(server, "keyring", "-remove", second)
    assert in_use.returncode == 1 and "Removing the primary key is not allowed" in in_use.stderr
    assert said(server, "-remove", first) == "==> Removing gossip encryption key...\n"
    assert said(server, "-list", "-local-only") == listed + pool("dc1 (LAN)", [second], 2)


def test_a_pool_without_keys_says_so(agents):
    done = command(agents(), "keyring", "-list")
    assert done.returncode == 1 and done.stderr.startswith("error: Unexpected response code: 500 (")
