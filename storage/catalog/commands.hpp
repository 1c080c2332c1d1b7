// The log commands of the catalog.
#pragma once

#include <algorithm>
#include <utility>

#include "messages/catalog/coordinate.pb.h"
#include "messages/catalog/session_checks.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_register(apply_context& batch, messages::RegisterRequest request);
messages::CommandResult apply_registrations(apply_context& batch, messages::Registrations& all);
messages::CommandResult apply_deregister(apply_context& batch,
                                         const messages::DeregisterRequest& request);
messages::CommandResult apply_coordinates(apply_context& batch,
                                          const messages::CoordinateUpdates& updates);
messages::CommandResult assign_virtual_addresses(apply_context& batch,
                                                 const messages::AssignVirtualIps& command);

template <>
struct command_traits<messages::RegisterRequest>
    : with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static unsigned feature_level(const messages::RegisterRequest& command) {
    return messages::names_session(command) ? messages::session_check_feature_level : 0;
  }
  static messages::CommandResult apply(apply_context& batch, messages::RegisterRequest& command) {
    return apply_register(batch, std::move(command));
  }
};

template <>
struct command_traits<messages::Registrations>
    : with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static unsigned feature_level(const messages::Registrations& command) {
    unsigned level = 2;
    for (const auto& each : command.requests())
      level = std::max(level, command_traits<messages::RegisterRequest>::feature_level(each));
    return level;
  }
  static messages::CommandResult apply(apply_context& batch, messages::Registrations& command) {
    return apply_registrations(batch, command);
  }
};

// It may end sessions, and so delete keys.
template <>
struct command_traits<messages::DeregisterRequest>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted>, with_author {
  static messages::CommandResult apply(apply_context& batch, messages::DeregisterRequest& command) {
    return apply_deregister(batch, command);
  }
};

template <>
struct command_traits<messages::CoordinateUpdates>
    : at_feature_level<0>,
      with_space_policy<on_full_disk::refused, at_state_limit::accepted>,
      without_author {
  static messages::CommandResult apply(apply_context& batch, messages::CoordinateUpdates& command) {
    return apply_coordinates(batch, command);
  }
};

template <>
struct command_traits<messages::AssignVirtualIps>
    : at_feature_level<4>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::AssignVirtualIps& command) {
    return assign_virtual_addresses(batch, command);
  }
};

}  // namespace troupe::storage
