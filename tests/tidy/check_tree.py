#!/usr/bin/env python3
"""Holds the tree to its own rules: who may include whom, which names stand where, what lies at the root."""
import pathlib
import re
import sys

from report import report

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from support.source_files import ROOT, source_files  # noqa: E402

AT_ROOT = {"CMakeLists.txt", "README.md", "actors", "messages", "storage", "gateway", "bench", "tests", "deploy"}

# A folder includes itself and what stands left of it; tests and bench include all and nobody them.
ORDER = ["messages", "storage", "actors", "gateway", "deploy"]
# Concerns of actors/ that every other may include.
SHARED_ACTORS = {"runtime", "system", "authorization", "cluster_view", "net", "telemetry", "rpc", "blocking_query", "replication"}
# All that a feature shows to others.
PUBLIC = ("/interface.hpp", "/requests.hpp", "/condition_kinds.hpp")
FILE_LINES_MAX = 900
EXAMPLE_TEST = "tests/actors/runtime/heartbeat_example_test.cpp"

BANNED = [
    # (what, where it may stand, why)
    (r"steady_clock::now|system_clock::now",
     ("actors/runtime/", "actors/system/", "actors/telemetry/", "bench/", "tests/", "gateway/cli/", "actors/raft_peer/raft_peer"),
     "time enters through actors/runtime"),
    (r"random_device|\brand\(", ("actors/runtime/", "bench/", "tests/"), "randomness enters through actors/runtime"),
    (r"caf::after\(", ("tests/",), "in a blocking actor it waits by the wall clock, which may step back"),
    (r"sleep_for|sleep_until", (), "nothing sleeps: wait for a condition"),
    (r"for \(.* : (\*.*\b(all|load|lock)\(\)\)|.*\b(all|load|lock)\(\)->)", (),
     "a range-for does not keep a temporary shared_ptr alive: give it a name"),
    # A sink of spdlog takes its lock as a type; readers of the Raft log on other threads share its index.
    # All I/O threads share the last DNS results, the cached lists, the journal that updates them, and query and traffic counts.
    # The log and the state machine share the disk reserve; a snapshot excludes an installation.
    (r"std::thread\b(?!::hardware_concurrency)|std::mutex\b",
     ("actors/runtime/", "actors/telemetry/", "bench/", "tests/", "deploy/agent/logging/log_lines", "storage/log/raft_log_reader",
      "deploy/agent/logging/queued_sink", "gateway/dns/stale_fallback", "actors/blocking_query/list_cache", "storage/lmdb/write_journal",
      "actors/catalog/query_metrics", "actors/mesh/topology/traffic_requests", "storage/data_dir/disk_reserve", "storage/state_machine",
      "actors/system/", "actors/authorization/", "actors/cluster_view/", "actors/rpc/admission/heaviest_callers",
      "actors/rpc/results/received_list", "actors/rpc/signing_limit"),
     "threads and locks belong to the shared folders"),
    (r"caf::(detail|scheduler|execution_unit|resumable|type_erased|(make_)?mailbox_element|(make_)?message_(id|view)|invoke_message|typed_mpi)"
     r"|current_mailbox_element|new_request_id\(|[>.]enqueue\(|\.cvals\(|\.stages\(", ("actors/runtime/", "tests/"),
     "CAF's internals stay in actors/runtime: see its README"),
    (r"caf::(typed_)?event_based_actor\b(?!\.hpp)|stateful_(actor|pointer)\b(?!\.hpp)|_actor::(pointer|base)\b|[.>]spawn(<caf::[^>]*>)?\(",
     ("actors/runtime/", "bench/", "tests/"), "an actor has the actor_base: see actors/README.md"),
    (r"delayed_(anon_)?send|scheduled_send|(?<![a-z]\.)\bclock\(\)\.now\(", ("actors/runtime/", "bench/", "tests/", "deploy/agent/node/raft_departure"),
     "an actor's time is its base's: now(), after(), every() and timer"),
    # What is left belongs to a connection or a request, or is no actor.
    (r"\bpost_after\(",
     ("actors/runtime/", "tests/", "actors/rpc/transport/peer_link_actor", "actors/rpc/consul/inbound/", "actors/rpc/admission/",
      "actors/rpc/router/held_lists", "actors/blocking_query/list_cache", "actors/agent/watches/", "gateway/http/agent/serve_",
      "gateway/http/streams/", "gateway/http/proxy_config/serve_", "deploy/agent/node/node_seen_state"),
     "an actor's timers are its base's: after(), every() and timer"),
    (r"SubscribeToLeadership", ("actors/runtime/", "actors/raft_peer/", "bench/", "tests/"), "the base tracks it: on_leadership()"),
    (r"(pause|retry|backoff|delay)[\w.]* \* 2\b|\b2 \* [\w.>-]*(pause|retry|backoff|delay)",
     ("actors/runtime/", "bench/", "tests/", "actors/mesh/mesh_proxy/balancer_core", "actors/net/client_hello"),
     "a growing pause comes from actors/runtime/backoff.hpp"),
    (r"caf/all\.hpp", (), "it makes every file slow to compile"),
]
PROCESS_WIDE = re.compile(r"\bprocess_(metrics|conditions)\(\)")
FOREIGN = [
    # (folder, what it never includes)
    ("messages/", r"<(caf|boost|lmdb)"),
    ("storage/", r"<(caf|boost)"),
    ("gateway/", r'"storage/'),
]


def feature_of(name):
    """The folder below the layer; actors/mesh only groups features."""
    return name.replace("actors/mesh/", "actors/", 1).split("/")[1]


def include_faults(name, text):
    top = name.split("/")[0]
    if top not in ORDER:
        return
    for line, path in re.findall(r'^(#include "([^"]+)")', text, re.M):
        into = path.split("/")[0]
        if into in ("tests", "bench"):
            yield f"{name}: {line}: nobody includes {into}/"
        elif into in ORDER and ORDER.index(into) > ORDER.index(top):
            yield f"{name}: {line}: {top}/ stands left of {into}/"
        elif "/assembly/" in path and top == "actors":
            if "/assembly/" not in name:
                yield f"{name}: {line}: a feature does not depend on the list of all features"
        elif top in ("actors", "gateway") and into == "actors" and "/assembly/" not in name:
            own, theirs = feature_of(name), feature_of(path)
            if theirs != own and theirs not in SHARED_ACTORS and not path.endswith(PUBLIC) and (own, theirs) not in AGREED:
                yield f"{name}: {line}: of another feature only interface.hpp, requests.hpp and condition_kinds.hpp are public"
    if "<caf/" in text and "<boost/beast" in text:
        yield f"{name}: CAF and Beast in one file take half a minute to compile"
    if re.search(r"_core\.(hpp|cpp)$", name) and re.search(r"<(caf|boost|spdlog|thread|mutex)", text):
        yield f"{name}: a core is pure"
    if re.search(r"_core\.(hpp|cpp)$", name) and "node_context" in text:
        yield f"{name}: a core never sees the node_context"
    for folder, pattern in FOREIGN:
        if name.startswith(folder) and (found := re.search(r"#include " + pattern + ".*", text)):
            yield f"{name}: {found.group(0)}: not in {folder}"


# Pure functions of one feature that another uses; actors/README.md gives the reasons.
AGREED = {("agent", "health_prober"), ("ca", "acl"), ("cluster", "acl"), ("cluster", "ca"), ("prepared_query", "catalog"),
          ("topology", "proxy_config"), ("txn", "catalog"), ("rpc", "acl"), ("cli", "agent"), ("cli", "health_prober"), ("cli", "mesh_proxy"),
          ("agent", "mesh_proxy"), ("peering", "config_entry"), ("proxy_config", "problems"), ("xds", "problems"),
          ("rpc", "config_entry"), ("rpc", "proxy_config")}


def faults():
    for path in ROOT.iterdir():
        visible = not path.name.startswith(".") and not path.name.startswith("build")
        if visible and path.name not in AT_ROOT:
            yield f"{path.name}: not at the root"
    example = (ROOT / "actors/README.md").read_text().split("```cpp\n")[1].split("```")[0]
    if example not in (ROOT / EXAMPLE_TEST).read_text():
        yield f"actors/README.md: its example differs from {EXAMPLE_TEST}"
    for name in source_files("cpp"):
        text = (ROOT / name).read_text()
        yield from include_faults(name, text)
        for pattern, where, why in BANNED:
            if not name.startswith(tuple(where) or ("\0",)) and (found := re.search(pattern, text)):
                yield f"{name}: {found.group(0)}: {why}"
        if re.fullmatch(r"(actors|gateway|deploy)/.*_actor\.[ch]pp", name) and (found := PROCESS_WIDE.search(text)):
            yield f"{name}: {found.group(0)}: an actor takes it from its node_context"
        if text.count("\n") > FILE_LINES_MAX:
            yield f"{name}: {text.count(chr(10))} lines: a concern that has become two"


if __name__ == "__main__":
    sys.exit(report(faults(), "the tree is tidy"))
