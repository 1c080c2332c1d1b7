// What all kinds of configuration entries have in common: kind, name, meta and indexes.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>

#include <google/protobuf/util/message_differencer.h>

#include "messages/config_entry/config_entry_visitor.hpp"

namespace troupe::messages::config_entries {

// What exported-services is called: there is one.
inline constexpr const char* default_name = "default";

// `visit` gets the message of whichever kind it is; of none in a row of a newer version.
template <class Entry, class Visit>
void with_definition(Entry& entry, Visit visit) {
  visit_definition(entry, [&]<class Definition>(Definition& definition) {
    if constexpr (!std::is_same_v<const Definition, const std::monostate>)
      visit(definition);
  });
}

inline std::string kind_of(const ConfigEntry& entry) {
  std::string kind;
  with_definition(entry, [&](const auto& definition) { kind = definition.kind(); });
  return kind;
}
inline std::string name_of(const ConfigEntry& entry) {
  std::string name;
  with_definition(entry, [&](const auto& definition) {
    if constexpr (requires { definition.name(); })
      name = definition.name();
    else  // the only entry of its kind
      name = definition.kind();
  });
  return name;
}

struct entry_indexes {
  std::int64_t created = 0;
  std::int64_t modified = 0;
};
inline entry_indexes indexes_of(const ConfigEntry& entry) {
  entry_indexes found;
  with_definition(entry, [&](const auto& definition) {
    found = {definition.create_index(), definition.modify_index()};
  });
  return found;
}
inline void set_indexes(ConfigEntry& entry, entry_indexes to) {
  with_definition(entry, [&](auto& definition) {
    definition.set_create_index(to.created);
    definition.set_modify_index(to.modified);
  });
}

// Whether both say the same, whenever they were written.
inline bool are_equal(ConfigEntry one, ConfigEntry other) {
  set_indexes(one, {});
  set_indexes(other, {});
  return google::protobuf::util::MessageDifferencer::Equals(one, other);
}

}  // namespace troupe::messages::config_entries
