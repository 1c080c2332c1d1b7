// The log commands of intentions.
#pragma once

#include <string_view>

#include "messages/mesh/intention_commands.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

template <>
struct command_traits<messages::IntentionWrite>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::IntentionWrite& command);
  static std::string_view unknown_part(const messages::IntentionWrite& command) {
    return messages::IntentionWrite::Verb_IsValid(command.verb()) ? "" : "an intention operation";
  }
};

// Unlike other commands it may be refused in part: it keeps the rows for which there is room.
template <>
struct command_traits<messages::ConnectionsObserved>
    : at_feature_level<7>, with_space_policy<on_full_disk::refused>, without_author {
  static messages::CommandResult apply(apply_context& batch,
                                       messages::ConnectionsObserved& command);
};

template <>
struct command_traits<messages::ObservedConnectionsClear>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch,
                                       messages::ObservedConnectionsClear& command);
};

}  // namespace troupe::storage
