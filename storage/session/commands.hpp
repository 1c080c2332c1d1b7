// The log commands of sessions.
#pragma once

#include <utility>

#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_session_create(apply_context& batch, messages::Session session);
messages::CommandResult apply_session_destroy(apply_context& batch,
                                              const messages::SessionDestroy& command);

// Locks need sessions, also when the state is full.
template <>
struct command_traits<messages::SessionCreate>
    : at_feature_level<0>,
      with_space_policy<on_full_disk::refused, at_state_limit::accepted>,
      without_author {
  static messages::CommandResult apply(apply_context& batch, messages::SessionCreate& command) {
    return apply_session_create(batch, std::move(*command.mutable_session()));
  }
};

// It may delete the keys that the session holds.
template <>
struct command_traits<messages::SessionDestroy>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted>, with_author {
  static messages::CommandResult apply(apply_context& batch, messages::SessionDestroy& command) {
    return apply_session_destroy(batch, command);
  }
};

}  // namespace troupe::storage
