// The requests of the CA and of node enrollment, and the permissions that they need.
#pragma once

#include <string>
#include <vector>

#include "actors/authorization/authorize_writes.hpp"
#include "actors/rpc/request_rule.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/ca/enrollment.pb.h"

namespace troupe::actors {

// Public: every client needs them to trust anybody.
template <>
struct rule<m::CaRootsQuery> : answered<m::CaRoots, answerer::state_reader>, for_everybody {
  static early_response<answer> settle(m::CaRootsQuery& request, const router::settling& here);
};

template <>
struct rule<m::CaConfigurationQuery> : answered<m::CaConfigurations, answerer::state_reader>,
                                       needs<resource::operator_, access::write> {
  static early_response<answer> settle(m::CaConfigurationQuery& request,
                                       const router::settling& here);
};

template <>
struct rule<m::CaConfigure>
    : answered<m::CaConfigured, answerer::state_reader, repeat::only_if_not_sent>,
      needs<resource::operator_, access::write> {
  static early_response<answer> settle(m::CaConfigure& request, const router::settling& here);
  static bool route(m::CaConfigure& request, router::router_state& router);
};

template <>
struct rule<m::CaSign> : answered<m::CaSigned, answerer::state_reader> {
  static m::result<void> permit(const m::CaSign& request, const asking& who) {
    return authorize_name_write(who.by, resource::service, request.service());
  }
  static early_response<answer> settle(m::CaSign& request, const router::settling& here);
  static bool route(m::CaSign& request, router::router_state& router);
  static agent_scope scope(const m::CaSign& /*request*/, const m::OtherNode& /*agent*/) {
    return agent_scope::token;
  }
};

template <>
struct rule<m::CaSignAuthority> : answered<m::CaSignedAuthority, answerer::state_reader>,
                                  needs<resource::operator_, access::write> {
  static early_response<answer> settle(m::CaSignAuthority& request, const router::settling& here);
};

// Whoever enrolls shows who they are by it.
template <>
struct rule<m::EnrollRequest> : answered<m::Enrolled, answerer::state_reader>, for_everybody {
  static early_response<answer> settle(m::EnrollRequest& request, const router::settling& here);
  static bool route(m::EnrollRequest& request, router::router_state& router);
  static constexpr bool uses_token = true;
  static agent_scope scope(const m::EnrollRequest& /*request*/, const m::OtherNode& /*agent*/) {
    return agent_scope::own_node;
  }
  static void on_receive(m::EnrollRequest& request, const std::vector<std::string>& proven_names) {
    // Forwarded, it would carry the names of this server's certificate.
    request.mutable_context()->clear_datacenter();
    *request.mutable_proven_names() = {proven_names.begin(), proven_names.end()};
  }
};

// Whoever has one may become a server.
template <>
struct rule<m::JoinTokenRequest> : answered<m::JoinToken, answerer::state_reader>,
                                   needs<resource::acl, access::write> {
  static early_response<answer> settle(m::JoinTokenRequest& request, const router::settling& here);
  // How nodes enroll is not for every caller to learn.
  static constexpr bool authorizes_first = true;
};

using ca_requests =
    request_list<m::CaRootsQuery, m::CaConfigurationQuery, m::CaConfigure, m::CaSign,
                 m::CaSignAuthority, m::EnrollRequest, m::JoinTokenRequest>;

// ACL filters: see blocking_query/visible.hpp.
// A caller that may ask for these may see all of them.
inline bool leave_visible(const caller& /*who*/, m::CaRoots& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::CaConfigurations& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::CaConfigured& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::CaSignedAuthority& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::CaSigned& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::Enrolled& /*answer*/) {
  return false;
}
inline bool leave_visible(const caller& /*who*/, m::JoinToken& /*answer*/) {
  return false;
}

}  // namespace troupe::actors
