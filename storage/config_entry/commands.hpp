// The log commands of config entries.
#pragma once

#include <string_view>
#include <utility>

#include "messages/config_entry/kinds.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

// Wakes the readers of an entry.
void touch_config_entries(apply_context& batch, std::string_view kind, std::string_view name);

// Stores an entry that has its indexes, with all that derives from it. Null: it is new.
void put_config_entry(apply_context& batch, const messages::ConfigEntry* before,
                      const messages::ConfigEntry& entry);

// With `check_chains`, both refuse a change that conflicts with other entries.
messages::CommandResult apply_config_entry_set(apply_context& batch,
                                               messages::ConfigEntrySet command);
messages::CommandResult apply_config_entry_delete(apply_context& batch,
                                                  const messages::ConfigEntryDelete& command);

// An entry may be the fix for an outage, also when the state is full.
template <>
struct command_traits<messages::ConfigEntrySet>
    : with_space_policy<on_full_disk::accepted_from_agents, at_state_limit::accepted>,
      without_author {
  static messages::CommandResult apply(apply_context& batch, messages::ConfigEntrySet& command) {
    return apply_config_entry_set(batch, std::move(command));
  }
  static unsigned feature_level(const messages::ConfigEntrySet& command) {
    return messages::config_entries::feature_level_of(command.entry());
  }
  static std::string_view unknown_part(const messages::ConfigEntrySet& command) {
    return messages::config_entries::find_kind(command.entry()) == nullptr ? "a config entry kind"
                                                                           : "";
  }
};

// A delete names its row by key, which every version handles alike.
template <>
struct command_traits<messages::ConfigEntryDelete>
    : at_feature_level<5>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::ConfigEntryDelete& command) {
    return apply_config_entry_delete(batch, command);
  }
};

}  // namespace troupe::storage
