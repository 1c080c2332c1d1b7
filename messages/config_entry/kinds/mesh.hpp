// mesh: settings for all proxies. There is one, and it has no name.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/mesh.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<MeshEntry> {
  static constexpr const char* name = "mesh";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = std::nullopt;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static std::string validate(const MeshEntry& entry);
  static std::vector<std::string> referenced_services(const MeshEntry& /*entry*/) { return {}; }
};

// Versions and cipher suites. Why they are refused; empty: they are valid.
std::string validate_tls_settings(const MeshDirectionalTls& tls);

}  // namespace troupe::messages::config_entries
