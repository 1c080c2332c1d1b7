"""Generates the cases from the names of the settings and flags."""

import collections
import itertools
import re

from sweeps.settings import samples

# Its observation is recorded as the changes from that of the case `baseline`.
Case = collections.namedtuple("Case", "baseline settings flags")


def lookup(table, key, default):
    return next((value for pattern, value in table.items() if re.fullmatch(pattern, key)), default)


def addresses(host):
    return [f"127.0.0.{host}", f"2001:db8::{host}"]


def is_address(key):
    return re.fullmatch(f"{samples.CLUSTER_ADDRESSES}|{samples.CLIENT_ADDRESSES}", key)


def values(key, kind):
    if key in samples.OMITTED:
        return []
    found = addresses(2) + samples.ADDRESS_FORMS if is_address(key) else lookup(samples.BY_NAME, key, samples.BY_TYPE.get(kind))
    assert found, f"{key} needs a value in samples.py"
    return found


def case(key, settings, flags=()):
    # An agent that binds every interface cannot choose an address where there is only loopback.
    baseline = "advertised" if settings.get("bind_addr") in ("0.0.0.0", "::") else lookup(samples.BASELINE_OF, key, "server")
    return Case(f"baseline {baseline}", samples.SERVER | samples.BASELINES[baseline] | settings, flags)


def arguments(flag, value):
    if isinstance(value, dict):
        value = [f"{name}:{each}" for name, each in value.items()]
    return [flag] if value is True else [f"{flag}={each}" for each in (value if isinstance(value, list) else [value])]


def address_pairs(keys):
    cluster = [key for key in keys if re.fullmatch(samples.CLUSTER_ADDRESSES, key)]
    listeners = [("client_addr", key) for key in keys if key.startswith("addresses.")]
    for pair, chosen in itertools.product([*itertools.combinations(cluster, 2), *listeners], itertools.product(addresses(2), addresses(3))):
        settings = dict(zip(pair, chosen, strict=True))
        # The single cases cover an address of the wrong family.
        if not any(key.endswith("ipv4" if ":" in value else "ipv6") for key, value in settings.items()):
            yield " ".join(f"{key}={value}" for key, value in settings.items()), case(pair[0], settings)


def generate(settings, flags, consul_names):
    cases = {
        f"baseline {name}": Case("baseline server" if added else None, samples.SERVER | added, ())
        for name, added in samples.BASELINES.items()
    }
    keys = sorted(settings.keys() & consul_names)
    for key in keys:
        found = values(key, settings[key])
        cases |= {f"{key}={value}" if len(found) > 1 else key: case(key, {key: value}) for value in found}
    for flag in sorted(flags.keys() & consul_names):
        key = flags[flag] or flag
        if found := values(key, settings.get(key)):
            cases[flag] = case(key, {}, arguments(flag, found[0]))
    return cases | dict(address_pairs(keys))
