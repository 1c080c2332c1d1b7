// The log commands of the CA.
#pragma once

#include <utility>

#include "messages/ca/enrollment.pb.h"
#include "messages/ca/revocation.pb.h"
#include "storage/apply.hpp"
#include "storage/ca/tables.hpp"

namespace troupe::storage {

messages::CommandResult apply_ca_root(apply_context& batch, messages::CaRootSet command);
messages::CommandResult apply_ca_update(apply_context& batch, messages::CaUpdate command);
messages::CommandResult apply_join_token_use(apply_context& batch,
                                             const messages::JoinTokenUse& use);

template <>
struct command_traits<messages::CaRootSet>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::CaRootSet& command) {
    return apply_ca_root(batch, std::move(command));
  }
};

template <>
struct command_traits<messages::CaUpdate> : with_space_policy<on_full_disk::accepted_from_agents>,
                                            without_author {
  static messages::CommandResult apply(apply_context& batch, messages::CaUpdate& command) {
    return apply_ca_update(batch, std::move(command));
  }
  static unsigned feature_level(const messages::CaUpdate& command) {
    if (command.has_pending_key())
      return pending_ca_key_feature_level;
    return command.root().root().signing_cert().empty() ? 0 : 3;
  }
};

template <>
struct command_traits<messages::JoinTokenUse>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::JoinTokenUse& command) {
    return apply_join_token_use(batch, command);
  }
};

template <>
struct command_traits<messages::JoinTokenRevoke>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::JoinTokenRevoke& command);
};

}  // namespace troupe::storage
