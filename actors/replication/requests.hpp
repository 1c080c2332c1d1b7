// The requests of replication between datacenters, and the permissions that they need.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "messages/cluster/replication.pb.h"

namespace troupe::actors {

template <>
struct rule<m::ReplicationStatusQuery> : answered<m::ReplicationStatus, answerer::router> {
  static bool is_for_the_leader(const m::ReplicationStatusQuery&) { return true; }
  static m::result<void> permit(const m::ReplicationStatusQuery& request, const asking& who) {
    if (request.sources_only())
      return authorize(who.by, resource::key, request.prefix(), access::write);
    return authorize(who.by, resource::operator_, {}, access::read);
  }
  static bool route(m::ReplicationStatusQuery& request, router::router_state& router);
};

using replication_requests = request_list<m::ReplicationStatusQuery>;

}  // namespace troupe::actors
