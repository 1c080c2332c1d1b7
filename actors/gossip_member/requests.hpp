// The requests of the gossip pools, and the permissions that they need.
#pragma once

#include "actors/authorization/authorize_writes.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/gossip/exclusion.pb.h"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors {

template <>
struct rule<m::DatacenterMapsQuery> : answered<m::DatacenterMaps, answerer::pools>,
                                      for_everybody {};

template <>
struct rule<m::OperateKeyrings> : answered<m::Keyrings, answerer::pools> {
  static m::result<void> permit(const m::OperateKeyrings& request, const asking& who) {
    const bool reads = request.operation() == m::KeyringRequest::LIST;
    return authorize(who.by, resource::keyring, {}, reads ? access::read : access::write);
  }
  static constexpr rate_class rate = rate_class::write;
  static bool route(m::OperateKeyrings& request, router::router_state& router);
};

template <>
struct rule<m::FireUserEvent> : answered<m::Done, answerer::pools> {
  static m::result<void> permit(const m::FireUserEvent& request, const asking& who);
  static constexpr rate_class rate = rate_class::write;
};

template <>
struct rule<m::UpdateCoordinate> : answered<m::Done, answerer::coordinates> {
  static m::result<void> permit(const m::UpdateCoordinate& request, const asking& who) {
    return authorize_name_write(who.by, resource::node, request.entry().node());
  }
  static constexpr rate_class rate = rate_class::write;
  static early_response<answer> settle(m::UpdateCoordinate& request, const router::settling& here);
  static agent_scope scope(const m::UpdateCoordinate& /*request*/, const m::OtherNode& /*agent*/) {
    return agent_scope::own_node;
  }
};

template <>
struct rule<m::ObserverReport> : answered<m::Done, answerer::node_excluder> {
  static m::result<void> permit(const m::ObserverReport& request, const asking& who) {
    return authorize_name_write(who.by, resource::node, request.observer());
  }
  static constexpr rate_class rate = rate_class::write;
  static early_response<answer> settle(m::ObserverReport& request, const router::settling& here);
  static agent_scope scope(const m::ObserverReport& /*request*/, const m::OtherNode& /*agent*/) {
    return agent_scope::own_node;
  }
};

using gossip_member_requests =
    request_list<m::DatacenterMapsQuery, m::OperateKeyrings, m::FireUserEvent, m::UpdateCoordinate,
                 m::ObserverReport>;

}  // namespace troupe::actors
