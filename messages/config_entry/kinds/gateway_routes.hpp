// http-route and tcp-route: where the listeners of an API gateway lead.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/api_gateway.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<HttpRoute> {
  static constexpr const char* name = "http-route";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = whole_mesh;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(HttpRoute& entry);
  static std::string validate(const HttpRoute& entry);
  static std::vector<std::string> referenced_services(const HttpRoute& /*entry*/) { return {}; }
};

template <>
struct kind_traits<TcpRoute> {
  static constexpr const char* name = "tcp-route";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = whole_mesh;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static void normalize(TcpRoute& entry);
  static std::string validate(const TcpRoute& entry);
  static std::vector<std::string> referenced_services(const TcpRoute& /*entry*/) { return {}; }
};

}  // namespace troupe::messages::config_entries
