"""What tests do differently under `tests/run --sanitize` and `tests/coverage/run`."""

import os

SANITIZER = os.environ.get("TROUPE_SANITIZER")
IS_SANITIZED = bool(SANITIZER)
COUNTS_COVERAGE = bool(os.environ.get("TROUPE_COVERAGE"))
IS_INSTRUMENTED = IS_SANITIZED or COUNTS_COVERAGE
TIMEOUT_FACTOR = 4 if IS_SANITIZED else 1
# Agent settings for requests that parse megabytes, which TSan slows down 20 to 50 times.
LONG_DEADLINE = {"performance": {"rpc_hold_timeout": "60s"}} if IS_SANITIZED else {}
# For a process that gets an environment of its own: its reports must reach the same folder.
SANITIZER_OPTIONS = {name: os.environ[name] for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS") if name in os.environ}
