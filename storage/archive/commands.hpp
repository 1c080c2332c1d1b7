// The log commands of snapshot restores.
#pragma once

#include <algorithm>
#include <cstdint>

#include "messages/cluster/restore.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_restore(apply_context& batch, const messages::RestoreState& step);
// If nothing was heard of it since that entry.
void forget_abandoned_restore(apply_context& batch, std::uint64_t up_to_entry);
// Of the rows that this step carries.
unsigned feature_level_of(const messages::RestoreState& step);

template <>
struct command_traits<messages::RestoreState> {
  // Its end frees one set of tables.
  static space_policy space(const messages::RestoreState& step) {
    const bool ends = step.has_finish() || step.has_abandon();
    return {ends ? on_full_disk::accepted : on_full_disk::refused, at_state_limit::accepted};
  }
  static bool has_author(const messages::RestoreState& step) { return step.has_finish(); }
  static messages::CommandResult apply(apply_context& batch, messages::RestoreState& command) {
    return apply_restore(batch, command);
  }
  static unsigned feature_level(const messages::RestoreState& command) {
    return std::max(2U, feature_level_of(command));
  }
};

template <>
struct command_traits<messages::ClusterAdopt>
    : at_feature_level<8>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::ClusterAdopt& command);
};

}  // namespace troupe::storage
