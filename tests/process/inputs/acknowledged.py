"""Follows every change that was answered with success, and says what of it is not there."""
import base64

from inputs.fillings import raw
from inputs.found import OWN_NODE, fits_into_a_path, shown

LOOSE = b"loose/"  # keys that are not followed: locks, which may go with their session, and what commands write


def cleaned(key):
    """The key that a path names."""
    parts = []
    for part in key.split(b"/"):
        if part == b".." and parts and parts[-1] != b"..":
            parts.pop()
        elif part not in (b"", b"."):
            parts.append(part)
    return b"/".join(parts) + (b"/" if key.endswith(b"/") and parts else b"")


def name_in(fields, *names):
    """The first of these fields that is a text and not empty; None if there is none or it is of an odd type."""
    for name in names:
        value = fields.get(name, b"")
        if isinstance(value, raw) or not isinstance(value, bytes):
            return None
        if value:
            return shown(value)
    return None


def folded(names):
    """The catalog knows names apart, but not by letter case."""
    return tuple(name.lower() for name in names)


class acknowledged:
    """Of keys it knows the very values, and that there are no others; of all else what has to be there."""

    def __init__(self):
        self.keys = {}
        self.there = set()
        self.expiring = set()  # keys put with ?ttl: a slow run outlasts them

    def missing(self, found):
        keys = {name[1]: (entry["Flags"], base64.b64decode(entry["Value"] or "")) for name, entry in found.items()
                if name[0] == "key" and not name[1].startswith(LOOSE)}
        told = [f"{name[:80]}: {str(self.keys.get(name))[:80]} was acknowledged, {str(keys.get(name))[:80]} is there"
                for name in {**keys, **self.keys} if keys.get(name) != self.keys.get(name) and (name in keys or name not in self.expiring)]
        return told + [f"{name} was acknowledged and is not there" for name in self.there - {folded(name) for name in found if name[0] != "key"}]

    def add(self, kind, *names):
        if None not in names:
            self.there.add(folded((kind, *names)))

    def forget(self, *begin):
        """All whose name begins so; None: nobody knows which one was meant, so any may have been."""
        begin = begin[:begin.index(None)] if None in begin else begin
        self.there = {name for name in self.there if name[:len(begin)] != folded(begin)}

    def forget_at(self, kind, tail):
        """What the end of a path named; all of its kind where cleaning made another name of it."""
        name = shown(tail)
        self.forget(*((kind, name) if fits_into_a_path(name) else (kind,)))

    def note(self, request, answer):
        follow = FOLLOWED.get((request.method, request.pattern))
        if follow and answer.status == 200 and answer.body != b"false":
            follow(self, request, answer)

    # -- keys ---------------------------------------------------------------------------

    def put_key(self, request, _):
        if not request.tail.startswith(LOOSE):
            self.keys[cleaned(request.tail)] = (int(request.parameters().get(b"flags") or 0), request.body)
            self.expiring.discard(cleaned(request.tail))
            if request.parameters().get(b"ttl"):
                self.expiring.add(cleaned(request.tail))

    def delete_key(self, request, _):
        if b"recurse" in request.parameters():
            self.delete_tree(cleaned(request.tail))
        else:
            self.keys.pop(cleaned(request.tail), None)

    def delete_tree(self, prefix):
        self.keys = {name: value for name, value in self.keys.items() if not name.startswith(prefix)}

    # -- the catalog --------------------------------------------------------------------

    def register(self, request, _):
        body = request.body
        node = name_in(body, "Node")
        self.add("node", node)
        if "Service" in body:
            self.add_service(node, body["Service"])
        for check in [body["Check"]] if "Check" in body else body.get("Checks", []):
            self.add("check", node, name_in(check, "CheckID", "Name"))

    def add_service(self, node, service):
        service_id = name_in(service, "ID", "Service")
        # One whose name no path can tell is not looked for.
        if fits_into_a_path(name_in(service, "Service")):
            self.add("service", node, service_id)
        else:
            self.forget("service", node, service_id)

    def deregister(self, request, _):
        node = name_in(request.body, "Node")
        self.forget("check", node)
        self.forget("service", node)
        if name_in(request.body, "ServiceID", "CheckID") is None:  # also where it is null
            self.forget("node", node)

    # -- transactions -------------------------------------------------------------------

    def transact(self, request, _):
        for operation in request.body:
            (kind, what), = operation.items()
            {"KV": self.change_key, "Node": self.change_node, "Service": self.change_service,
             "Check": self.change_check}[kind](what, what["Verb"])

    def change_key(self, what, verb):
        if verb in (b"set", b"cas"):
            value = what.get("Value", b"")
            self.keys[what["Key"]] = (int(what.get("Flags", 0)), b"" if isinstance(value, raw) else base64.b64decode(value))
        elif verb == b"delete-tree":
            self.delete_tree(what["Key"])
        elif verb.startswith(b"delete"):
            self.keys.pop(what["Key"], None)

    def change_node(self, what, verb):
        node = name_in(what["Node"], "Node")
        if verb in (b"set", b"cas"):
            self.add("node", node)
        elif verb.startswith(b"delete"):
            for kind in ("node", "service", "check"):
                self.forget(kind, node)

    def change_service(self, what, verb):
        node = name_in(what, "Node")
        if verb in (b"set", b"cas"):
            self.add_service(node, what["Service"])
        elif verb.startswith(b"delete"):
            self.forget("service", node)
            self.forget("check", node)

    def change_check(self, what, verb):
        node = name_in(what["Check"], "Node")
        if verb in (b"set", b"cas"):
            self.add("check", node, name_in(what["Check"], "CheckID", "Name"))
        elif verb.startswith(b"delete"):
            self.forget("check", node)

    # -- sessions and prepared queries --------------------------------------------------

    def create_session(self, request, answer):
        """One that ends with nothing but its own end."""
        body = request.body
        if body.get("Node", b"").decode(errors="replace") in ("", OWN_NODE) and not (body.get("NodeChecks") or body.get("ServiceChecks")):
            self.add("session", answer.json()["ID"])

    def destroy_session(self, request, _):
        self.forget("session", shown(request.tail))

    def create_query(self, request, answer):
        if "Session" not in request.body:
            self.add("query", answer.json()["ID"])

    def update_query(self, request, _):
        if "Session" in request.body:  # it ends with it from now on
            self.forget("query", shown(request.tail))

    def delete_query(self, request, _):
        self.forget("query", shown(request.tail))

    # -- the agent's own ----------------------------------------------------------------

    def register_service(self, request, _):
        if b"replace-existing-checks" in request.parameters():
            self.forget("agent check")
        self.add("agent service", name_in(request.body, "ID", "Name"))

    def deregister_service(self, request, _):
        self.forget_at("agent service", request.tail)
        self.forget("agent check")

    def register_check(self, request, _):
        if "ServiceID" not in request.body:
            self.add("agent check", name_in(request.body, "ID", "Name"))

    def deregister_check(self, request, _):
        self.forget_at("agent check", request.tail)


FOLLOWED = {
    ("PUT", "/v1/kv/"): acknowledged.put_key,
    ("DELETE", "/v1/kv/"): acknowledged.delete_key,
    ("PUT", "/v1/txn"): acknowledged.transact,
    ("PUT", "/v1/catalog/register"): acknowledged.register,
    ("PUT", "/v1/catalog/deregister"): acknowledged.deregister,
    ("PUT", "/v1/session/create"): acknowledged.create_session,
    ("PUT", "/v1/session/destroy/"): acknowledged.destroy_session,
    ("POST", "/v1/query"): acknowledged.create_query,
    ("PUT", "/v1/query/"): acknowledged.update_query,
    ("DELETE", "/v1/query/"): acknowledged.delete_query,
    ("PUT", "/v1/agent/service/register"): acknowledged.register_service,
    ("PUT", "/v1/agent/service/deregister/"): acknowledged.deregister_service,
    ("PUT", "/v1/agent/check/register"): acknowledged.register_check,
    ("PUT", "/v1/agent/check/deregister/"): acknowledged.deregister_check,
}
