// The log commands of the key/value store.
#pragma once

#include <string_view>

#include "storage/apply.hpp"
#include "storage/archive/commands.hpp"

namespace troupe::storage {

// If it sets the key, `write.entry()` becomes the stored row.
messages::CommandResult apply_kv(apply_context& batch, messages::KvWrite& write);
messages::CommandResult apply_reap(apply_context& batch, const messages::ReapTombstones& reap);

template <>
struct command_traits<messages::KvWrite> : with_author {
  // A full state must not stop other applications' elections.
  static space_policy space(const messages::KvWrite& command) {
    using messages::KvWrite;
    if (command.verb() == KvWrite::LOCK)
      return {on_full_disk::refused, at_state_limit::accepted_if_small};
    const bool sets = command.verb() == KvWrite::SET || command.verb() == KvWrite::CAS;
    return {sets ? on_full_disk::refused : on_full_disk::accepted};
  }
  static messages::CommandResult apply(apply_context& batch, messages::KvWrite& command) {
    return apply_kv(batch, command);
  }
  static unsigned feature_level(const messages::KvWrite& command) {
    return command.ttl() != 0 ? 1 : 0;
  }
  static std::string_view unknown_part(const messages::KvWrite& command) {
    return messages::KvWrite::Verb_IsValid(command.verb()) ? "" : "a KV operation";
  }
};

template <>
struct command_traits<messages::ReapTombstones>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::ReapTombstones& command) {
    forget_abandoned_restore(batch, command.up_to_index());
    command.set_up_to_index(command.up_to_index() + batch.index_lead());
    return apply_reap(batch, command);
  }
};

}  // namespace troupe::storage
