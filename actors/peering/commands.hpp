// The write of cluster peering. The leader's peering actor proposes it for users' requests.
#pragma once

#include "actors/rpc/writes.hpp"
#include "messages/peering/peering.pb.h"

namespace troupe::actors {

template <>
struct command_rule<m::PeeringWrite> : not_validated {
  // A secondary's leader claims its names with the token that also obtains its CA.
  static m::result<void> permit(const m::PeeringWrite& command, const m::RequestContext& context,
                                const asking& who) {
    return command.verb() == m::PeeringWrite::CLAIM_NAMES
               ? authorize(who.by, resource::operator_, {}, access::write)
               : for_servers_only::permit(command, context, who);
  }
};

}  // namespace troupe::actors
