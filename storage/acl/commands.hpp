// The log commands of ACLs.
#pragma once

#include <string_view>
#include <utility>

#include "storage/acl/node_trust.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_acl(apply_context& batch, messages::AclWrite command);

template <>
struct command_traits<messages::AclWrite> : without_author {
  // A full state must not lock its operator out.
  static space_policy space(const messages::AclWrite& command) {
    const bool creates = command.token_set().create() || command.policy_set().create() ||
                         command.role_set().create();
    return {creates ? on_full_disk::refused : on_full_disk::accepted,
            command.has_token_set() ? at_state_limit::accepted_if_small : at_state_limit::refused};
  }
  static messages::CommandResult apply(apply_context& batch, messages::AclWrite& command) {
    return apply_acl(batch, std::move(command));
  }
  static unsigned feature_level(const messages::AclWrite& command);
  static std::string_view unknown_part(const messages::AclWrite& command) {
    return command.kind_case() == messages::AclWrite::KIND_NOT_SET ? "an ACL operation" : "";
  }
};

template <>
struct command_traits<messages::NodeTrustUpdate>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::NodeTrustUpdate& command) {
    return apply_node_trust(batch, command);
  }
  static std::string_view unknown_part(const messages::NodeTrustUpdate& command) {
    return command.change_case() == messages::NodeTrustUpdate::CHANGE_NOT_SET
               ? "a node trust update"
               : "";
  }
};

}  // namespace troupe::storage
