#include "storage/consul_snapshot/record_types.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "messages/consul/versions.hpp"

namespace troupe::storage::consul {

namespace {

enum class treatment : std::uint8_t {
  imported,
  unneeded,  // derived from other records, or Consul's own bookkeeping
  notice,    // of a later version, and not part of Consul's v1 API
  warning,
  blocker,
};

struct record_type {
  std::uint8_t number;
  const char* name;
  treatment how;
  messages::result<void> (*import)(importer&, value) = nullptr;
  loss_kind loss = loss_kind::other;
};

// Tombstones only keep indexes from falling, which the restore's own index does.
constexpr record_type record_types[] = {
    {0, "Register", treatment::imported, import_registration},
    {2, "KVS", treatment::imported, import_key},
    {3, "Session", treatment::imported, import_session},
    {4, "ACL", treatment::blocker},
    {5, "Tombstone", treatment::unneeded},
    {6, "CoordinateBatchUpdate", treatment::imported, import_coordinates},
    {7, "PreparedQuery", treatment::imported, import_query},
    {9, "Autopilot", treatment::imported, import_autopilot},
    {10, "Area", treatment::warning},
    {11, "ACLBootstrap", treatment::blocker},
    {12, "Intention", treatment::blocker},
    {13, "ConnectCA", treatment::imported, import_ca_root},
    {14, "ConnectCAProviderState", treatment::imported, import_ca_provider_state},
    {15, "ConnectCAConfig", treatment::imported, import_ca_configuration},
    {16, "Index", treatment::imported, import_index},
    {17, "ACLToken", treatment::imported, import_token},
    {19, "ACLPolicy", treatment::imported, import_policy},
    {22, "ConfigEntry", treatment::imported, import_config_entry},
    {23, "ACLRole", treatment::imported, import_role},
    {25, "ACLBindingRule", treatment::imported, import_binding_rule},
    {27, "ACLAuthMethod", treatment::imported, import_auth_method},
    {29, "ChunkingState", treatment::unneeded},
    {30, "FederationState", treatment::unneeded},
    {31, "SystemMetadata", treatment::unneeded},
    {32, "ServiceVirtualIP", treatment::imported, import_virtual_ip},
    {33, "FreeVirtualIP", treatment::imported, import_free_virtual_ip},
    {34, "KindServiceName", treatment::unneeded},
    {35, "Peering", treatment::warning, nullptr, loss_kind::peering},
    {38, "PeeringTrustBundle", treatment::warning},
    {40, "PeeringSecret", treatment::warning},
    {42, "Resource", treatment::notice},
};

const record_type* find_type(std::uint8_t number) {
  const auto* found = std::ranges::find(record_types, number, &record_type::number);
  return found == std::end(record_types) ? nullptr : found;
}

}  // namespace

std::string record_type_name(std::uint8_t type) {
  const auto* known = find_type(type);
  return known != nullptr ? known->name : fmt::format("Unknown({})", type);
}

messages::result<void> import_record(importer& to, std::uint8_t type, decoder& from) {
  const auto* known = find_type(type);
  if (known == nullptr) {
    to.warnings.add(fmt::format("unknown record type {}: left out", type));
  } else if (known->how == treatment::imported) {
    auto record = from.next();
    return record ? known->import(to, *std::move(record)) : record.error();
  } else if (known->how == treatment::notice) {
    const auto since =
        messages::consul_versions::since("Snapshot", std::string("Record=") + known->name);
    to.warnings.add(fmt::format("record type {} ({}), which Consul {} and later keep for "
                                "experimental features: left out",
                                known->name, type, since.text()),
                    loss_kind::none);
  } else if (known->how == treatment::warning) {
    to.warnings.add(fmt::format("unsupported record type {} ({}): left out", known->name, type),
                    known->loss);
  } else if (known->how == treatment::blocker) {
    to.blockers.add(
        fmt::format("legacy record type {} ({}): left out; upgrade Consul to 1.9 or later first",
                    known->name, type),
        loss_kind::legacy);
  }
  return from.skip();
}

}  // namespace troupe::storage::consul
