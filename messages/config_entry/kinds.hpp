// The kinds of config entries that this version stores, and each one's kind_traits at run time.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/kind_traits.hpp"

namespace troupe::messages::config_entries {

struct entry_kind {
  std::string_view name;
  const google::protobuf::FieldDescriptor* field;  // of ConfigEntry
  unsigned feature_level;
  std::optional<entry_permission> read;
  entry_permission write;
  bool has_virtual_ip;
  void (*normalize)(ConfigEntry& entry);
  std::string (*validate)(const ConfigEntry& entry);
  std::vector<std::string> (*referenced_services)(const ConfigEntry& entry);
};

const std::vector<entry_kind>& stored_kinds();

// Null: this version does not store that kind.
const entry_kind* find_kind(std::string_view name);
const entry_kind* find_kind(const ConfigEntry& entry);

// That of the first config entries for an unknown kind, which is refused on other grounds.
unsigned feature_level_of(const ConfigEntry& entry);

}  // namespace troupe::messages::config_entries
