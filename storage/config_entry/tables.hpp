// The tables of config entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/kinds.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

struct config_entry_table {
  static constexpr const char* name = "config_entries";
  static constexpr std::size_t slot = 38;
  static constexpr unsigned feature_level = 5;
  using value = messages::ConfigEntry;
  static std::string key(std::string_view kind, std::string_view entry) {
    return composite_key({kind, folded(entry)});
  }
  static unsigned feature_level_of(const value& row) {
    return messages::config_entries::feature_level_of(row);
  }
  static std::string of_kind(std::string_view kind) { return key_prefix({kind}); }
};

// Which routers, splitters, resolvers and ingress gateways lead to a service, and which routes name
// an API gateway: entry_links.hpp.
struct config_link_table {
  static constexpr const char* name = "config_links";
  static constexpr std::size_t slot = 48;
  static constexpr unsigned feature_level = 7;
  using value = nothing;
  static std::string key(std::string_view service, std::string_view kind, std::string_view entry) {
    return composite_key({folded(service), kind, folded(entry)});
  }
  static std::string to(std::string_view service, std::string_view kind) {
    return key_prefix({folded(service), kind});
  }
  // Present once the links of all entries are.
  static std::string complete() { return "complete"; }
};

using config_entry_tables = table_list<config_entry_table, config_link_table>;

}  // namespace troupe::storage
