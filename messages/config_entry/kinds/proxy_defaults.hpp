// proxy-defaults: defaults for all proxies.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/proxy_defaults.pb.h"

namespace troupe::messages::config_entries {

inline constexpr const char* proxy_defaults_name = "global";

template <>
struct kind_traits<ProxyDefaults> {
  static constexpr const char* name = "proxy-defaults";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = std::nullopt;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(ProxyDefaults& entry);
  static std::string validate(const ProxyDefaults& entry);
  static std::vector<std::string> referenced_services(const ProxyDefaults& entry);
};

}  // namespace troupe::messages::config_entries
