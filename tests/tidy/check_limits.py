#!/usr/bin/env python3
"""Compares the two pages of limits with the source: the values, the metric's labels, and that no bound is missing or unused."""

import pathlib
import re
import sys

from report import report

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = "deploy/docs/reference/limits.md"  # what a user can reach, and every label
DEVELOPERS_PAGE = "messages/limits/README.md"  # the other bounds
SHARED = "messages/limits"  # limits.hpp and the headers in limits/
UNITS = {"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 0.001, "s": 1, "min": 60, "h": 3600}

# Labels that are not the name of their constant.
CONSTANT_OF = {
    "acl_agent_tokens_max": ("actors/acl/token_resolver.hpp", "tokens_max"),
    "acl_noted_refusals_max": ("actors/authorization/noted_refusals.hpp", "kinds_max"),
    "events_waiting_max": ("actors/gossip_member/events/event_actor.cpp", "unjudged_max"),
    "exec_jobs_max": ("actors/agent/remote_exec/remote_executor.hpp", "jobs_max"),
    "exec_output_bytes_max": ("actors/agent/remote_exec/job_report.hpp", "output_bytes_max"),
    "intentions_bytes_max": ("messages/mesh/intention_limits.hpp", "entry_bytes_max"),
    "identity_response_bytes_max": ("actors/net/http_client/outside_client.cpp", "fetch_bytes_max"),
    "filter_timeout": (SHARED, "patience_default"),
    "join_token_uses_max": ("actors/mesh/ca/enrollment_queries.cpp", "uses_max"),
    "jwks_keys_max": ("messages/jwt/keys.cpp", "set_keys_max"),
    "jwt_bytes_max": ("messages/jwt/jwt.cpp", "token_bytes_max"),
    "observed_sources_max": ("actors/mesh/mesh_proxy/audit_core.hpp", "sources_max"),
}
# Labels whose value is the default of a setting.
SETTING_OF = {
    "check_output_bytes_max": "check_output_max_size",
    "connection_idle_timeout": "idle_timeout",
    "connections_per_client_max": "http_max_conns_per_client",
    "default_query_time": "default_query_time",
    "kv_value_bytes_max": "kv_max_value_size",
    "link_handshake_timeout": "rpc_handshake_timeout",
    "link_inbound_per_address_max": "rpc_max_conns_per_client",
    "link_request_timeout": "rpc_client_timeout",
    "max_query_time": "max_query_time",
    "request_body_timeout": "read_timeout",
    "request_header_bytes_max": "max_header_bytes",
    "request_header_timeout": "read_header_timeout",
    "rpc_hold_timeout": "rpc_hold_timeout",
    "txn_request_bytes_max": "txn_max_req_len",
}
# The manual names no constants. By the start of its row: those whose values follow the values of the row's labels.
UNCOUNTED = {
    "Wait of a blocking query": "max_query_time",
    "Wait under [overload]": "admission_overload_wait_max",
    "Canceled requests": "http2_resets_per_second_max",
    "Headers with the URL": "http2_header_bytes_max",
    "`-max-bytes` of a tracked prefix": "kv_history_bytes_min kv_history_bytes_max",
    "Lock delay": "lock_delay_max",
    "Output of a check": "check_output_bytes_max",
    "HTTP check": "check_body_bytes_max http_check_redirects_max",
    "Shortest check interval": "check_interval_min",
    "Shortest `DeregisterCriticalServiceAfter`": "deregister_critical_after_min",
    "`set_tags` of a check": "check_set_tags_max check_set_tag_bytes_max",
    "External check:": "external_interval_max",
    "Lookup:": "lookup_deadline_max",
    "Entries of the timeline": "timeline_entries_max",
    "Results kept for [outages]": "dns_stale_age_max",
    "Recursion per remote client": "dns_recursions_per_client_burst",
    "TCP connections": "dns_tcp_connections_per_client_max",
    "Certificates signed per server": "csr_per_second_default",
    "Age of a peering token": "peering_token_ttl",
    "State,": "state_map_bytes",
    "Events that an agent lists": "kept_events_max",
}
# Shared bounds that both pages leave out: batch sizes, caches and backoffs, which refuse nothing, and sanity checks of
# data that no agent sends.
INTERNAL = """
anti_entropy_retry_max apply_batch_entries_max cache_refresh_retry_max cache_unused_max cache_waiters_max dns_rows_age_max
dns_rows_compared_age_max dns_rows_kept_max dns_tcp_pipelined_max dns_tcp_unsent_bytes_max
delta_history_max delta_history_rows_max held_lists_max
encoded_answer_bytes_max gossip_datagram_bytes_max gossip_event_slots_max gossip_events_max gossip_held_answers_max
gossip_label_bytes_max gossip_log_texts_max gossip_names_max gossip_stream_growth_max io_thread_bytes_max key_end_retry_max
link_backoff_max link_greeting_bytes_max link_inbound_silence_max link_one_way_in_flight_bytes_max link_one_way_in_flight_max
link_parcel_bytes_max link_pings_missed_max lmdb_key_bytes_max lmdb_readers_max pool_join_parallel_max pool_query_bytes_max
query_filters_max query_regexp_bytes_max query_relay_factor_max query_timeout_max raft_appends_in_flight_max raft_bytes_per_message_max
raft_cache_bytes_max raft_cache_entries_max raft_entries_per_message_max raft_snapshot_piece_bytes_max recent_changes_bytes_max
recent_changes_max serf_warnings_max session_destroy_retry_max session_destroys_in_flight_max
shared_questions_max snapshot_file_bytes_max snapshot_piece_bytes_max snapshot_unused_max tags_max
""".split()


def sources():
    files = (path for top in ("messages", "storage", "actors", "gateway", "deploy") for path in (ROOT / top).rglob("*.[ch]pp"))
    texts = {str(path.relative_to(ROOT)): re.sub(r"//.*", "", path.read_text()) for path in files}
    texts[SHARED] = "".join(texts.pop(path) for path in list(texts) if path.startswith(SHARED))
    return texts


def constants_in(text):
    return dict(re.findall(r"constexpr [\w:]+ (\w+) =\s*([^;]+);", text))


def evaluate(expression):
    """Bytes, seconds or a count."""
    plain = re.sub(r"std::\w+\{(\d+)\}", r"\1", " ".join(expression.replace("'", "").split()))
    plain = re.sub(r"(\d)(ms|s|min|h)\b", lambda found: f"{found[1]} * {UNITS[found[2]]}", re.sub(r"(\d)U\b", r"\1", plain))
    return eval(plain) if re.fullmatch(r"[\d.*< ]+", plain) else None


def definitions(name, constants):
    if name in SETTING_OF:
        declared = re.search(rf' {SETTING_OF[name]} = \d+ .*?\bdefault: "(\w+)"', (ROOT / "messages/agent/config.proto").read_text())
        return [re.sub("m$", "min", declared[1])]
    if name in constants[SHARED]:
        return [constants[SHARED][name]]
    file, constant = CONSTANT_OF.get(name, (None, name))
    return [found[constant] for path, found in constants.items() if constant in found and file in (None, path)]


def rows(page, uncounted):
    """The values of each row, and its names with whether they are labels."""
    for line in page.splitlines():
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if line.startswith("| ") and cells[-1] != "Label":
            numbers = re.findall(r"(\d+(?:,\d{3})*)(?: (KiB|MiB|GiB|ms|s|min|h)\b)?", cells[1])
            names = [(label or other, bool(label)) for label, other in re.findall(r"`(\w+)`|\((\w+)\)", cells[-1])]
            names += [(name, False) for start, more in uncounted.items() if cells[0].startswith(start) for name in more.split()]
            yield [int(number.replace(",", "")) * UNITS.get(unit, 1) for number, unit in numbers], names


def row_faults(path, found_rows, constants, counted):
    for values, names in found_rows:
        for name, is_label in names:
            if is_label != (name in counted):
                yield f"{path}: {name} is {'not ' if is_label else ''}counted in the source"
        # A limit that is off by default has neither a number nor a constant.
        defined = [definitions(name, constants) for name, _ in names]
        actual = [evaluate(each) for found in defined for each in found]
        if values != actual:
            yield f"{path}: {' '.join(name for name, _ in names)}: the page has {values}, the source {actual}"


def label_faults(page, counted):
    """An operator searches the manual for the label of an alert, so those of the developers' page are listed there too."""
    for name in sorted(counted - set(re.findall(r"`(\w+)`", page))):
        yield f"{PAGE}: the label {name} is missing"
    lists = re.findall(r"^(?:- |  ).*", page.partition("## Other labels")[2], re.M)
    for name in sorted(set(re.findall(r"`(\w+)`", "".join(lists))) - counted):
        yield f"{PAGE}: {name} is not counted in the source"


def faults(page, developers_page, texts):
    constants = {path: constants_in(text) for path, text in texts.items()}
    code = "\n".join(text for path, text in texts.items() if path != SHARED)
    counted = set(re.findall(r'limit_reached<\s*"(\w+)">', code))
    listed = set()
    for path, found_rows in ((PAGE, list(rows(page, UNCOUNTED))), (DEVELOPERS_PAGE, list(rows(developers_page, {})))):
        listed |= {name for _, names in found_rows for name, _ in names}
        yield from row_faults(path, found_rows, constants, counted)
    yield from label_faults(page, counted)
    for start in UNCOUNTED:
        if page.count(f"\n| {start}") != 1:
            yield f"check_limits.py: {start!r} does not start exactly one row"
    bounds = {name for name in constants[SHARED] if name.endswith("_max")}
    for name in sorted((counted | bounds - set(INTERNAL)) - listed):
        yield f"{PAGE}: {name} has no row here or in {DEVELOPERS_PAGE}"
    for name in sorted(set(INTERNAL) - (bounds - listed)):
        yield f"check_limits.py: {name} is not an internal bound"
    used = set(re.findall(r"limits::(\w+)", code))
    for name in sorted(set(constants[SHARED]) - used):
        yield f"{SHARED}: {name} is not used"


if __name__ == "__main__":
    pages = [(ROOT / path).read_text() for path in (PAGE, DEVELOPERS_PAGE)]
    sys.exit(report(faults(*pages, sources()), "the pages of limits agree with the source"))
