"""What the matrix takes from the program's route table."""

import re

from acl_matrix.case import Case
from support.route_table import route_table, wire_name

# Which of four tokens hold a permission that does not depend on a name.
JUDGED_TOKENS = {"anonymous", "reader", "operator", "acl_admin"}
HOLDERS = {"none": JUDGED_TOKENS, "acl:read": {"reader", "acl_admin"}, "acl:write": {"acl_admin"}}
for resource in ("operator", "keyring", "agent", "mesh"):
    HOLDERS |= {f"{resource}:read": {"reader", "operator"}, f"{resource}:write": {"operator"}}


def declared_routes():
    return {(each["method"], each["pattern"]) for each in route_table().operations}


def route_of(case, routes):
    """As the gateway finds it: the exact path, or else the longest prefix that ends in a slash."""
    path = case.target.partition("?")[0]
    matches = [pattern for _, pattern in routes if pattern == path or (pattern.endswith("/") and path.startswith(pattern))]
    return case.method, max(matches, key=len, default=path)


def operations_without(cases):
    routes = declared_routes()
    covered = {route_of(case, routes) for case in cases if not case.is_dns}
    return [each for each in route_table().operations if (each["method"], each["pattern"]) not in covered]


def derived_case(operation):
    """The least request that the operation's row allows."""
    path = re.sub(r"{\w+}", "a", operation["path"])
    query = "&".join(f"{wire_name(name)}=1" for name in route_table().query_of(operation) if name.endswith("!"))
    return Case(f"{operation['method']} {path}{query and '?'}{query}", {} if "body" in operation else None, in_consul=False)
