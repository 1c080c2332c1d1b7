"""Helpers for tests of atomic KV changes and their history."""

import base64
import urllib.parse

from support.access import ROOT, ask, run


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def decoded(row):
    return row and base64.b64decode(row["Value"] or "").decode(errors="surrogateescape")


def history_request(agent, method, route, name, token=ROOT, body=None, **query):
    """`name` is a folder if it is empty or ends with a slash."""
    query["prefix" if name.endswith("/") or not name else "key"] = name
    path = "/v1/kv-apply" if route == "apply" else f"/v1/kv-history/{route}"
    return ask(
        agent, method, f"{path}?{urllib.parse.urlencode({key.replace('_', '-'): value for key, value in query.items()})}", token, body
    )


def succeeded(response):
    assert response.status == 200, f"{response.status} {response.text}"
    return response.json()


def reason(response):
    return response.headers.get("x-troupe-error-reason")


def track(agent, prefix, **limits):
    succeeded(history_request(agent, "PUT", "tracked", prefix, **limits))


def changes(agent, name, token=ROOT, **query):
    return succeeded(history_request(agent, "GET", "changes", name, token, **query))["Changes"]


def apply(agent, prefix, values, token=ROOT, query=None, **fields):
    entries = [{"Key": key, "Value": encoded(value)} for key, value in values.items()]
    return history_request(agent, "PUT", "apply", prefix, token, {"Entries": entries, **fields}, **(query or {}))


def apply_file(agent, file, *flags, prefix="app/", **more):
    return run(agent, "kv apply", f"-prefix={prefix}", *flags, file, **more)


def as_values(rows):
    return {row["Key"]: decoded(row) for row in rows}


def stored(agent, prefix):
    response = ask(agent, "GET", f"/v1/kv/{prefix}?recurse&consistent", ROOT)
    return {} if response.status == 404 else as_values(succeeded(response))
