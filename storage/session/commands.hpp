// The log commands of sessions.
#pragma once

#include <utility>

#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_session_create(apply_context& batch, messages::Session session);
messages::CommandResult apply_session_destroy(apply_context& batch,
                                              const messages::SessionDestroy& command);

template <>
struct command_traits<messages::SessionCreate> : at_feature_level<0> {
  static messages::CommandResult apply(apply_context& batch, messages::SessionCreate& command) {
    return apply_session_create(batch, std::move(*command.mutable_session()));
  }
};

template <>
struct command_traits<messages::SessionDestroy> : at_feature_level<0> {
  static messages::CommandResult apply(apply_context& batch, messages::SessionDestroy& command) {
    return apply_session_destroy(batch, command);
  }
};

}  // namespace troupe::storage
