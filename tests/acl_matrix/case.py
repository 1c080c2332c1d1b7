"""A row of the matrix."""

import dataclasses
from collections.abc import Callable


@dataclasses.dataclass(frozen=True)
class Case:
    # "METHOD target [note]". The target and the body may use the $variables of seed(), $node and $unique.
    # The method of a DNS query is its record type.
    name: str
    body: object = None
    # Called with the agent before the first request, and again after each that was not refused. May return more variables.
    prepare: Callable | None = None
    # False: names in the response are incidental, as in metrics. It is still searched for secrets.
    compare_names: bool = True
    # False: the recorded Consul has no such request, so differences.txt has the whole row.
    in_consul: bool = True

    @property
    def method(self):
        return self.name.split()[0]

    @property
    def target(self):
        return self.name.split()[1]

    @property
    def is_dns(self):
        return not self.target.startswith("/")
