"""Which faults overlap, where and when: a pure function of the seed and the duration."""

import random
from typing import NamedTuple

EPISODE_SECONDS = 15  # includes about 2 s for the recovery
FAULTS_PER_EPISODE = 3
LONG_FAULT_SECONDS = 30
SERVERS = ("leader", "follower-1", "follower-2")  # roles at the start of an episode
CLIENTS = {"dc1": ("client-1", "client-2"), "dc2": ("client-1",)}

# The functions of injection.py, with their variants.
KINDS = {
    "kill": [None],
    "partial_restart": [None],
    "restart_client": [None],
    "pause": [None],
    "pause_servers": [None],
    "cut_from_servers": [None],
    "partition": ["all", "one server", "one client"],
    "one_way_partition": ["inbound", "outbound"],
    "cut_wan": ["both", "inbound"],
    "slow_link": [1, 4],
    "stall_disk": [300, 60_000],
    "fill_disk": [None],
    "damage": ["log", "log tail", "log segment", "state", "snapshots"],
    "step_clock": [-3600, -20, 20, 3600],
    "restore": [None],
    "rebuild": [None],
}
# The functions of operations.py. One follows every fourth episode, with a fault in each datacenter.
OPERATIONS = {
    "restore_older": [None],
    "clone_client": [None],
    "roll_back": [None],
    "recovered_copy": ["new ID", "same ID"],
    "recover_quorum": ["together", "one at a time"],
    "wrong_join": [None],
    "start_from_snapshot": [None],
    "add_servers": ["voters", "read replicas"],
    "replace_server": ["new disk", "new address"],
    "reboot": [None],
    "fill_all_disks": [None],
    "restore_files": [None],
    "shrink": ["and grow", "and return to that disk"],
    "mix_versions": [None],
    "freeze_disk": [None],
    "overload": [None],
}
# These may hit two servers of a datacenter at once.
REPEATABLE = ("kill", "pause", "cut_from_servers", "partition", "one_way_partition", "slow_link", "stall_disk", "fill_disk")
# These show most in combination with others.
DECK = [*KINDS, "restart_client", "restart_client", "cut_from_servers", "partial_restart"]
# In every fourth episode each datacenter has one fault only. Even a short run has the first two.
SINGLE_FAULTS = [
    ("rolling_restart", None),
    ("stall_disk", 60_000),
    ("kill", None),
    ("pause", None),
    ("cut_from_servers", None),
    ("partition", "all"),
    ("one_way_partition", "inbound"),
    ("one_way_partition", "outbound"),
    ("fill_disk", None),
    ("damage", "log"),
]
# After the first such episode, one of the two faults is of these. Every agent still reaches a quorum.
PARTIAL_PARTITIONS = ["from one server", "from the clients", "from the clients, with a second server"]


class Fault(NamedTuple):
    kind: str
    datacenter: str
    target: str
    variant: object
    delay: float
    seconds: float
    is_single: bool = False

    def __str__(self):
        variant = "" if self.variant is None else f" ({self.variant})"
        return f"{self.kind}{variant} {self.datacenter}/{self.target} at +{self.delay} s for {self.seconds} s"

    def processes(self):
        """Those that it stops and starts."""
        if self.kind in ("partial_restart", "pause_servers"):
            return {(self.datacenter, role) for role in SERVERS}
        return {(self.datacenter, self.target)} if self.kind in ("kill", "pause", "fill_disk", "damage", "restart_client") else set()

    def excludes(self, other):
        if self.kind == "rebuild":
            return other.kind not in ("slow_link", "restart_client")
        # A CA whose clock is an hour ahead signs certificates that are not valid yet.
        if self.kind == "step_clock" and self.variant > 60 and other.kind in ("restart_client", "restore"):
            return True
        if self.kind == other.kind and (self.kind not in REPEATABLE or (self.datacenter, self.target) == (other.datacenter, other.target)):
            return True
        return bool(self.processes() & other.processes())


def fits(fault, episode):
    return not any(fault.excludes(other) or other.excludes(fault) for other in episode)


def draw(kind, generator, datacenter=None):
    datacenter = datacenter or generator.choice(["dc1", "dc1", "dc2"])
    if kind == "restart_client":
        targets, delay, seconds = CLIENTS[datacenter], generator.uniform(3, 9), generator.uniform(0, 1)
    else:
        targets, delay = SERVERS, generator.uniform(0, 4)
        seconds = generator.choice([generator.uniform(3, 9), 13 - delay])
    if kind in ("pause", "one_way_partition"):
        targets += CLIENTS[datacenter][-1:]
    return Fault(kind, datacenter, generator.choice(targets), generator.choice(KINDS[kind]), round(delay, 1), round(seconds, 1))


def draw_single_faults(is_first, generator):
    later = [generator.choice(SINGLE_FAULTS[2:]), ("partial_partition", generator.choice(PARTIAL_PARTITIONS))]
    choices = SINGLE_FAULTS[:2] if is_first else later
    return [
        Fault(kind, datacenter, generator.choice(SERVERS[:2]), variant, round(generator.uniform(0, 1), 2), 11, is_single=True)
        for datacenter, (kind, variant) in zip(CLIENTS, generator.sample(choices, len(CLIENTS)), strict=True)
    ]


def draw_operation(seed, number):
    """In turn, so that consecutive seeds have all of them."""
    choices = [(kind, variant) for kind, variants in OPERATIONS.items() for variant in variants]
    (kind, variant), generator = choices[(2 * seed + number) % len(choices)], random.Random(f"{seed} {number}")
    own, other = generator.sample(list(CLIENTS), 2)
    # The operation owns its servers' processes. A restart would end a client's notice of a rollback, or free its name for the clone.
    beside = ["slow_link"] if kind in ("roll_back", "clone_client", "mix_versions") else ["slow_link", "restart_client"]
    return [
        Fault(kind, own, generator.choice(SERVERS), variant, 0, 13),
        draw(generator.choice(beside), generator, own),
        draw(generator.choice([*REPEATABLE, "cut_wan", "restart_client"]), generator, other),
    ]


def with_second_server(episode, generator):
    repeated = [fault._replace(target=role) for fault in episode if fault.target in SERVERS for role in SERVERS]
    possible = [fault for fault in repeated if fits(fault, episode)]
    return [*episode, generator.choice(possible)] if possible else episode


def episodes(seed, seconds):
    """Lists of overlapping faults. Kinds are dealt from a shuffled deck, so that a short run has most of them."""
    generator, deck, result = random.Random(seed), [], []
    for number in range(max(1, seconds // EPISODE_SECONDS)):
        if number % 4 == 0:
            result.append(draw_single_faults(number == 0, generator))
            continue
        if len(deck) < 2 * FAULTS_PER_EPISODE:
            deck += generator.sample(DECK, len(DECK))
        episode = []
        for kind in list(deck):
            fault = draw(kind, generator)
            if len(episode) < FAULTS_PER_EPISODE and fits(fault, episode):
                episode.append(fault)
                deck.remove(kind)
        if number % 4 == 1:
            episode = with_second_server(episode, generator)
        if number % 8 == 6:
            episode[0] = episode[0]._replace(seconds=LONG_FAULT_SECONDS)
        result.append(sorted(episode, key=lambda fault: fault.delay))
        if number % 4 == 3:
            result.append(draw_operation(seed, number // 4))
    return result
