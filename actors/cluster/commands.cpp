#include "actors/cluster/commands.hpp"

#include "actors/rpc/router/settling.hpp"

namespace troupe::actors {

m::result<void> command_rule<m::ClusterIdSet>::validate(m::ClusterIdSet& /*command*/,
                                                        const router::settling& /*here*/) {
  return invalid_write("only the leader can propose this command");
}

m::result<void> command_rule<m::StateCheck>::validate(m::StateCheck& /*command*/,
                                                      const router::settling& /*here*/) {
  return invalid_write("only the leader can propose this command");
}

}  // namespace troupe::actors
