#include "actors/replication/commands.hpp"

#include "actors/rpc/router/settling.hpp"

namespace troupe::actors {

namespace {

bool is_from_its_source(const m::ReplicationSourceSet& set, const m::OtherNode& peer) {
  return !set.replace() && peer.server() && peer.datacenter() == set.source().datacenter();
}

}  // namespace

m::result<void> command_rule<m::ReplicationSourceSet>::permit(
    const m::ReplicationSourceSet& command, const m::RequestContext& context, const asking& who) {
  // Only an operator replaces a source. The first one is recorded by a replicator of this
  // datacenter, or by the source's own if that pushes keys here.
  if (is_from_its_source(command, context.other_node()))
    return authorize(who.by, resource::key, command.prefix(), access::write);
  return authorize(who.by, resource::operator_, {}, access::write);
}

agent_scope command_rule<m::ReplicationSourceSet>::scope(const m::ReplicationSourceSet& command,
                                                         const m::OtherNode& agent) {
  return command.has_source() && is_from_its_source(command, agent) ? agent_scope::tokenless
                                                                    : agent_scope::token;
}

}  // namespace troupe::actors
