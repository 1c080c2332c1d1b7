"""The costliest tests run at a small size, and at their full size with FULL_SIZE=1, as in `tests/run --release full-size`."""

import os


def size(small, full):
    """Mark the test `scaled`, or nothing runs its full size."""
    return full if os.environ.get("FULL_SIZE") == "1" else small
