"""History against a plain model, through trimming, purges, leader changes and restores. HISTORY_SEED=N chooses another run."""

import contextlib
import os
import random
import threading

import pytest

from support.access import DENY, ROOT, ask
from support.agent import wait_for
from support.datacenter import datacenter
from support.kv_history import apply, as_values, decoded, encoded, history_request, reason, stored, succeeded, track
from support.sizes import size

pytestmark = pytest.mark.safety

SEED = int(os.environ.get("HISTORY_SEED", "102"))
KEYS = ["app/a", "app/ab", "app/db/host", "app/db/port", "app/db/pool/size", "app/é", "app/z"]
SCOPES = ["app/", "app/db/", "app/a", "app/db/port"]
SECONDS = 60


def within(state, name):
    return {key: value for key, value in state.items() if key == name or name.endswith("/") and key.startswith(name)}


@pytest.fixture
def dc(agents):
    acl = DENY["acl"] | {"tokens": {"initial_management": ROOT, "default": ROOT, "agent": ROOT}}
    return datacenter(agents, {"cleanup_dead_servers": False, "server_stabilization_time": "100ms"}, acl=acl)


class Model:
    """`states` has the keys at every index since tracking began. A restore takes out the indexes that it discards."""

    def __init__(self, dc):
        self.dc, self.agent, self.random = dc, dc.client, random.Random(SEED)
        self.state, self.states, self.saved = {}, {}, None
        track(self.agent, "app/", max_bytes=6000)
        self.known = self.kept_from() - 1
        self.note()

    def kept_from(self):
        return succeeded(history_request(self.agent, "GET", "changes", "app/", limit=1))["KeptFrom"]

    def mark(self):
        """An index at which no tracked key changes."""
        self.agent.put("/v1/kv/mark", str(self.random.random()))
        return self.agent.get("/v1/kv/mark").json()[0]["ModifyIndex"]

    def note(self):
        """The store's own index tells when the one write since the last call was made."""
        changed = int(self.agent.get("/v1/kv/missing").headers["x-consul-index"])
        before, now = self.states.get(self.known, {}), self.mark()
        assert stored(self.agent, "app/") == self.state
        self.states |= {index: dict(self.state) if index >= changed else before for index in range(self.known + 1, now + 1)}
        self.known = now

    def pick(self, count=1):
        return {key: str(self.random.randrange(4)) * self.random.choice([1, 90]) for key in self.random.sample(KEYS, count)}

    def put(self):
        ((key, value),) = self.pick().items()
        assert self.agent.put("/v1/kv/" + key.replace("é", "%C3%A9"), value).text == "true"
        self.state[key] = value

    def delete(self):
        name = self.random.choice(SCOPES[1:])
        assert self.agent.request("DELETE", f"/v1/kv/{name}" + "?recurse" * name.endswith("/")).text == "true"
        self.state = {key: value for key, value in self.state.items() if key not in within(self.state, name)}

    def transact(self):
        values, absent = self.pick(2), self.random.choice(KEYS)
        operations = [{"KV": {"Verb": "set", "Key": key, "Value": encoded(value)}} for key, value in values.items()]
        commits = absent not in self.state | values
        response = self.agent.put("/v1/txn", [*operations, {"KV": {"Verb": "check-not-exists", "Key": absent}}])
        assert response.status == (200 if commits else 409)
        self.state |= values if commits else {}

    def apply(self):
        values, prunes = self.pick(3), self.random.random() < 0.5
        succeeded(apply(self.agent, "app/", values, Prune=prunes))
        self.state = values if prunes else self.state | values

    def rollback(self):
        name, index = self.random.choice(SCOPES), self.random.choice(sorted(self.states)[-40:])
        is_kept = index >= self.kept_from()
        response = history_request(self.agent, "PUT", "rollback", name, body={"Force": True}, to=index)
        assert response.status == 200 if is_kept else reason(response) == "history_gone", response.text
        if is_kept:
            others = {key: value for key, value in self.state.items() if key not in within(self.state, name)}
            self.state = others | within(self.states[index], name)

    def purge(self):
        index = self.known - self.random.randrange(10, 20)
        succeeded(history_request(self.agent, "DELETE", "changes", "app/", before=max(index, 1)))
        assert self.kept_from() >= index

    def change_leader(self):
        leader = self.dc.servers[wait_for(self.dc.leader, SECONDS, what="a leader")]
        leader.kill()
        leader.start(wait=False)
        for each in (self.agent, *self.dc.servers.values()):
            wait_for(lambda each=each: each.get("/v1/kv/mark?consistent").status == 200, SECONDS, what="a new leader")
        wait_for(lambda: self.agent.put("/v1/kv/mark", "new leader").status == 200, SECONDS, what="a write")

    def save(self):
        self.saved = self.agent.get("/v1/snapshot").body, dict(self.state), dict(self.states)

    def restore(self):
        snapshot, self.state, self.states = self.saved
        assert self.agent.put("/v1/snapshot", snapshot).status == 200
        (marker, *_) = succeeded(history_request(self.agent, "GET", "changes", "app/", consistent=""))["Changes"]
        assert marker["Kind"] == "restore" and marker["Index"] > self.known
        self.known = marker["Index"]
        self.state, self.states = dict(self.state), self.states | {self.known: dict(self.state)}

    def check(self):
        kept_from, reader = self.kept_from(), self.random.choice([self.agent, *self.dc.servers.values()])
        for index in range(max(kept_from - 3, 1), self.known + 1):
            name = self.random.choice(SCOPES[:2] + SCOPES)
            response = history_request(reader, "GET", "values", name, at=index)
            if index < kept_from or index not in self.states:
                assert reason(response) == "history_gone", f"index {index}: {response.text}"
            else:
                assert as_values(succeeded(response)) == within(self.states[index], name), f"{name} at index {index}"
        for _ in range(10):
            name, ends = self.random.choice(SCOPES), self.random.choices([each for each in self.states if each >= kept_from], k=2)
            before, after = (within(self.states[each], name) for each in ends)
            rows = succeeded(history_request(reader, "GET", "diff", name, to=ends[1], **{"from": ends[0]}))
            expected = {key: (before.get(key), after.get(key)) for key in before | after if before.get(key) != after.get(key)}
            assert {row["Key"]: (decoded(row["Before"]), decoded(row["After"])) for row in rows} == expected


@pytest.mark.long
@pytest.mark.scaled
def test_every_kept_index_reads_as_in_the_model(dc):
    model = Model(dc)
    writes = [model.put, model.put, model.delete, model.transact, model.apply, model.rollback]
    for event in [model.save, model.change_leader, model.restore, model.purge, model.save, model.restore, model.restore] * size(1, 8):
        for step in [*model.random.choices(writes, k=18), event]:
            step()
            model.note()
        model.check()
    assert model.kept_from() > min(model.states) + 20, "nothing was trimmed"


@contextlib.contextmanager
def watching(agent, query):
    """Yields the values of each response to a blocking query."""
    seen, done = [], threading.Event()

    def watch():
        index = 1
        while not done.is_set():
            response = ask(agent, "GET", f"/v1/kv/app/?recurse&wait=200ms&index={index}{query}", ROOT)
            if response.status == 200:
                index = response.headers["x-consul-index"]
                seen.append(as_values(response.json()))

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield seen
    finally:
        done.set()
        thread.join()


def test_a_watcher_never_sees_half_a_change(dc):
    # Each version also adds and removes keys.
    versions = [{f"app/{number}": str(version) for number in range(version, version + 1200)} for version in range(8)]
    track(dc.client, "app/")
    with watching(dc.client, "") as direct, watching(dc.servers[dc.follower()], "&stale") as stale:
        indexes = [succeeded(apply(dc.client, "app/", each, Prune=True))["Index"] for each in versions]
        for index in reversed(indexes[:-1]):
            succeeded(history_request(dc.client, "PUT", "rollback", "app/", to=index))
            wanted = versions[indexes.index(index)]
            wait_for(lambda wanted=wanted: direct[-1:] == stale[-1:] == [wanted], SECONDS, what="the change")
    assert all(each in versions for each in direct + stale)
