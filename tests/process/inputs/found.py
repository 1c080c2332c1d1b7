"""All that a server answers to be there, by kind and name: what has to be the same after a restart."""
import base64
import datetime
import re
import urllib.parse

from support.agent import wait_for

OWN_NODE = "n1"
# Of a check that the agent runs itself: it reports anew.
REPORTED = ("Status", "Output", "ModifyIndex", "ServiceName", "ServiceTags")


def shown(text):
    """As JSON shows bytes; how many signs stand for several stray ones is left open."""
    return re.sub("\ufffd+", "\ufffd", text.decode(errors="replace") if isinstance(text, bytes) else text)


def fits_into_a_path(name):
    return name and len(name) < 2000 and name.isprintable() and not re.search(r"(^|/)\.{0,2}(/|$)", name)


def has_twin(check_id, all_ids):
    """The catalog has one row for two ids that differ in letter case alone, and it is either's."""
    return sum(shown(each).lower() == check_id.lower() for each in all_ids) > 1


def everything(agent):
    """All that is replicated or kept by the agent, by kind and name."""
    def rows(path):
        answer = agent.get(path)
        assert answer.status in (200, 404), (path, answer.status, answer.body[:200])
        return answer.json() if answer.status == 200 else []

    found = {}
    for entry in rows("/v1/kv/?recurse"):
        key = base64.b64decode(entry["KeyBytes"]) if "KeyBytes" in entry else entry["Key"].encode()
        found["key", key] = entry
    for each in rows("/v1/kv-history/tracked"):  # not its changes: an expiring key may add one at any time
        found["tracked prefix", each["Prefix"]] = (each["MaxAge"], each["MaxBytes"])
    for each in rows("/v1/kv-quota"):
        found["quota", each["Prefix"]] = (each["MaxBytes"], each["MaxKeys"])
    for node in rows("/v1/catalog/nodes"):
        found["node", shown(node["Node"])] = node
    own = {kind: agent.get(f"/v1/agent/{kind}s").json() for kind in ("service", "check")}

    def add_row(kind, row, row_id, fields):
        name, node = shown(row[row_id]), shown(row["Node"])
        if node == OWN_NODE and has_twin(name, own[kind]):
            found[kind, node, name.lower()] = "of one of them"
        else:
            found[kind, node, name] = fields

    for service in filter(fits_into_a_path, rows("/v1/catalog/services")):
        for each in rows("/v1/catalog/service/" + urllib.parse.quote(service, safe="")):
            add_row("service", each, "ServiceID", each)
    for check in rows("/v1/health/state/any"):
        left_out = REPORTED if check["Node"] == OWN_NODE else ()
        add_row("check", check, "CheckID", {name: value for name, value in check.items() if name not in left_out})
    for kind, path in (("session", "/v1/session/list"), ("query", "/v1/query")):
        for each in rows(path):
            found[kind, each["ID"]] = each
    for name, service in own["service"].items():
        found["agent service", shown(name)] = service
    for name, check in own["check"].items():
        found["agent check", shown(name)] = {field: value for field, value in check.items() if field not in REPORTED}
    found["autopilot",] = agent.get("/v1/operator/autopilot/configuration").json()
    return found


def changes(before, after):
    """For people: what of it is gone, new or another."""
    return [f"{name}: {str(before.get(name))[:600]} became {str(after.get(name))[:600]}"
            for name in {**before, **after} if before.get(name) != after.get(name)]


def lasting(found):
    """All but the keys that end soon: they may be gone by the next look, as they should."""
    tomorrow = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)).isoformat()
    return {name: row for name, row in found.items() if name[0] != "key" or row.get("ExpiresAt", "9999") > tomorrow}


def begin_anew(agent, before):
    """Killed and started again, it has all that it had."""
    before = lasting(before)
    agent.kill()
    agent.start()
    after = {}

    def is_all_there():
        nonlocal after
        after = lasting(everything(agent))
        return after == before

    try:
        wait_for(is_all_there, what="all that was there")
    except AssertionError:
        raise AssertionError("\n".join(changes(before, after))) from None
