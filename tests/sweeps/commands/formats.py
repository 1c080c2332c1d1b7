"""The meaning of outputs that have several equivalent spellings."""

import collections
import itertools
import re

from cryptography import x509


def certificate_fields(content):
    found = x509.load_pem_x509_certificate(content)
    fields = {"subject": found.subject.rfc4514_string(), "issuer": found.issuer.rfc4514_string()}
    fields["days"] = round((found.not_valid_after_utc - found.not_valid_before_utc).total_seconds() / 86400)
    for extension in found.extensions:
        name = type(extension.value).__name__
        words = [] if name.endswith("Identifier") else re.findall(r"\w+=[^,)<]+", repr(extension.value))
        fields[name] = " ".join(sorted([f"critical={extension.critical}", *words]))
    return fields


def iptables_chains(content):
    """The rules of each chain. Neighbors with the same target can be in any order."""
    chains = collections.defaultdict(list)
    for verb, chain, rule in re.findall(
        r"^-([AI]) (\S+) (.*)", content.decode().replace("/32", "").replace("--to-ports", "--to-port"), re.MULTILINE
    ):
        chains[chain].insert(0 if verb == "I" else len(chains[chain]), rule)
    runs = {chain: itertools.groupby(rules, lambda rule: rule.partition("-j ")[2]) for chain, rules in chains.items()}
    return {chain: "; ".join(rule for _, run in found for rule in sorted(run)) for chain, found in runs.items()}


def envoy_config(value):
    """Envoy reads camelCase as snake_case, an object as a list of one, and an absent field as false."""
    if isinstance(value, list):
        if all(isinstance(item, dict) and "tag_name" in item for item in value):
            return {item["tag_name"]: item.get("regex") or item["fixed_value"] for item in value}
        items = [envoy_config(item) for item in value]
        return {item.get("name", number) if isinstance(item, dict) else number: item for number, item in enumerate(items)}
    if not isinstance(value, dict):
        return value
    fields = {re.sub("[A-Z]", r"_\g<0>", key).lower(): child for key, child in value.items() if child is not False}
    if isinstance(fields.get("grpc_services"), dict):
        fields["grpc_services"] = [fields["grpc_services"]]
    return {key: envoy_config(child) for key, child in fields.items()}
