"""Waits for states of an agent's problem list."""

import concurrent.futures
import contextlib
import threading

from support.access import ROOT, ask
from support.agent import wait_for

PATH = "/v1/status/problems"


def list_when(agent, condition, query="", token=ROOT, seconds=60):
    seen = [None]

    def look():
        response = ask(agent, "GET", PATH + query, token)
        seen[0] = response.text
        return response.status == 200 and condition(response.json()) and response.json()

    try:
        return wait_for(look, seconds, 0.2)
    except AssertionError:
        raise AssertionError(f"the problem list stays: {seen[0]}") from None


def all_clear(agent, query="", **options):
    return list_when(agent, lambda found: (found["Status"], found["Problems"]) == ("ok", []), query, **options)


def exactly(agent, *kinds, **options):
    return list_when(agent, lambda found: sorted(each["Kind"] for each in found["Problems"]) == sorted(kinds), **options)


def problem(agent, kind, **fields):
    def find(found):
        return next((each for each in found["Problems"] if {"Kind": kind, **fields}.items() <= each.items()), None)

    return find(list_when(agent, find))


def without(agent, kind):
    return list_when(agent, lambda found: all(each["Kind"] != kind for each in found["Problems"]))


@contextlib.contextmanager
def never(status, *agents):
    """No list of these agents has that status while the block runs. They may restart."""
    done = threading.Event()

    def watch(agent):
        seen, is_last = [], False
        while not is_last:
            is_last = done.wait(0.1)
            with contextlib.suppress(OSError):
                if (response := ask(agent, "GET", PATH, ROOT)).status == 200:
                    seen.append(response.json())
        return seen

    with concurrent.futures.ThreadPoolExecutor(len(agents)) as pool:
        results = [pool.submit(watch, agent) for agent in agents]
        try:
            yield
        finally:
            done.set()
    for each in results:
        assert each.result()
        wrong = [found for found in each.result() if found["Status"] == status]
        assert not wrong, wrong[0]
