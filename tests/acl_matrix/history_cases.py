"""Atomic KV changes, KV history and quotas. Consul has none of them, so the cases track their prefixes and the seed does not."""

import base64
import uuid

from acl_matrix import seed
from acl_matrix.case import Case
from acl_matrix.seed import KEYS

OPEN, SECRET, OUTSIDE = KEYS
PREFIXES = ["app/", "outside/"]
SCOPES = [*(f"prefix={prefix}" for prefix in ("app/", "app/secret/", "outside/")), f"key={OPEN}", f"key={SECRET}"]


def entries(*keys, value=b"changed"):
    return {"Entries": [{"Key": key, "Value": base64.b64encode(value).decode()} for key in keys]}


def track(agent, prefixes=PREFIXES):
    for prefix in prefixes:
        agent.manage("PUT", f"/v1/kv-history/tracked?prefix={prefix}")


def change_each_key(agent):
    """The timeline then has an entry that names each key."""
    track(agent)
    for key in KEYS:
        agent.manage("PUT", f"/v1/kv-apply?key={key}", entries(key, value=uuid.uuid4().bytes))


def change_all_keys(agent):
    """The history then has one change, of every key. $change is its index, and $past one before it."""
    track(agent)
    seed.write_keys(agent)
    for prefix in PREFIXES:
        agent.manage("DELETE", f"/v1/kv-history/changes?prefix={prefix}")
    past = max(tracking["KeptFrom"] for tracking in agent.manage("GET", "/v1/kv-history/tracked"))
    change = agent.manage("PUT", "/v1/kv-apply?prefix=", entries(*KEYS))["Index"]
    return {"past": past, "change": change}


def apply_cases(query, note, body):
    return [Case(f"PUT /v1/kv-apply?{query}{dry_run} {note}", body, seed.write_keys, in_consul=False) for dry_run in ("", "&dry-run")]


def history_cases(request, scopes=SCOPES):
    return [Case(request.format(scope), prepare=change_all_keys, in_consul=False) for scope in scopes]


def untrack_case(prefix):
    return Case(f"DELETE /v1/kv-history/tracked?prefix={prefix}", prepare=lambda agent: track(agent, [prefix]), in_consul=False)


def set_quota(agent):
    agent.manage("PUT", "/v1/kv-quota?prefix=outside/&max-keys=1000000")


HISTORY = [
    *apply_cases("prefix=app/", "of key-open", entries(OPEN)),
    *apply_cases("prefix=app/", "of key-open and key-secret", entries(OPEN, SECRET)),
    *apply_cases("prefix=app/", "of key-secret, unchanged", entries(SECRET, value=b"v")),
    *apply_cases("prefix=app/", "deleting key-secret", {"Entries": [{"Key": SECRET, "Delete": True}]}),
    *apply_cases("prefix=app/", "of key-open, with Prune", entries(OPEN) | {"Prune": True}),
    *apply_cases("prefix=outside/", "of key-outside, with Prune", entries(OUTSIDE) | {"Prune": True}),
    *apply_cases("prefix=app/", "of key-open, with Watch", entries(OPEN) | {"Watch": {"Services": [{"Name": "web"}], "For": "1h"}}),
    *(Case(f"PUT /v1/kv-apply/{verb}?{scope}", in_consul=False) for verb in ("accept", "revert") for scope in SCOPES),
    Case("PUT /v1/kv-apply/accept?prefix=app/&change=1", in_consul=False),
    Case("GET /v1/timeline?kind=kv", prepare=change_each_key, in_consul=False),
    Case("GET /v1/kv-history/tracked", prepare=track, in_consul=False),
    *history_cases("GET /v1/kv-history/changes?{}"),
    *history_cases("GET /v1/kv-history/diff?{}&from=$past"),
    *history_cases("GET /v1/kv-history/values?{}&at=$past"),
    *history_cases("PUT /v1/kv-history/rollback?{}&to=$past"),
    *history_cases("PUT /v1/kv-history/rollback?{}&to=$past&dry-run"),
    *history_cases("PUT /v1/kv-history/rollback?{}&change=$change"),
    *history_cases("DELETE /v1/kv-history/changes?key={}", [OPEN, SECRET]),
    *history_cases("PUT /v1/kv-history/tracked?prefix={}&max-age=24h", PREFIXES),
    *history_cases("DELETE /v1/kv-history/changes?prefix={}", PREFIXES),
    *(untrack_case(prefix) for prefix in PREFIXES),
    Case("GET /v1/kv-quota", prepare=set_quota, in_consul=False),
    Case("PUT /v1/kv-quota?prefix=outside/&max-keys=1000000", in_consul=False),
    Case("DELETE /v1/kv-quota?prefix=outside/", prepare=set_quota, in_consul=False),
]
