"""What tests do differently under `tests/run --sanitize`."""

import os

IS_SANITIZED = bool(os.environ.get("TROUPE_SANITIZER"))
TIMEOUT_FACTOR = 4 if IS_SANITIZED else 1
# For a process that gets an environment of its own: its reports must reach the same folder.
SANITIZER_OPTIONS = {name: os.environ[name] for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS") if name in os.environ}
