// The log command of cluster peering.
#pragma once

#include <string_view>

#include "messages/peering/peering.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

template <>
struct command_traits<messages::PeeringWrite>
    : with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static unsigned feature_level(const messages::PeeringWrite& command) {
    return command.verb() > messages::PeeringWrite::PURGE || command.peering().datacenter_only()
               ? 8
               : 7;
  }
  static messages::CommandResult apply(apply_context& batch, messages::PeeringWrite& command);
  static std::string_view unknown_part(const messages::PeeringWrite& command) {
    return messages::PeeringWrite::Verb_IsValid(command.verb()) ? "" : "a peering operation";
  }
};

}  // namespace troupe::storage
