// What happens to a request where it is answered, before whoever answers gets it: refusals that
// need no look at the state, and what a client may leave open. Pure.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/rpc/request_rule.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::router {

// Of the node that answers.
struct settling {
  std::string datacenter;
  bool connect_enabled = true;  // else there is no certificate authority to be asked for
  std::function<std::vector<std::string>()> datacenters = {};  // unset: this one alone
  std::function<std::string()> new_id = {};                    // of prepared queries
  std::function<std::uint64_t()> random_number = {};           // of their order
  std::function<std::int64_t()> unix_now_ns = {};              // when tokens are made, and end
  std::function<m::AclReplication()> acl_replication = {};     // unset: nothing is copied
  std::function<std::uint64_t()> bootstrap_reset = {};         // as an operator left it; 0: none
  std::function<m::EnrollmentTerms()> enrollment = {};         // unset: nobody enrolls here
                                                               // What depends on the stored rows.
  std::function<m::result<void>(m::RegisterRequest&)> prepare_registration = {};
  bool intentions_allow_by_default = false;
  std::map<std::string, std::string> replicated_prefixes = {};  // with their source datacenters
};

// For a report that counts only from the agent that it names.
inline m::result<void> check_sent_by(const m::RequestContext& context, const std::string& node,
                                     const settling& here) {
  const auto& sender = context.other_node();
  if (context.this_node() || (sender.name() == node && sender.datacenter() == here.datacenter))
    return {};
  return m::failure{m::errc::forbidden, "Permission denied: an agent reports only as itself"};
}

// What the caller may not do. A rule's own refuse() may say so in a response instead of an error.
template <class Request>
early_response<answer_to<Request>> refuse_forbidden(const Request& request, const asking& who) {
  if constexpr (requires { &rule<Request>::refuse; }) {
    if (auto early = rule<Request>::refuse(request, who))
      return early;
  }
  if (auto allowed = rule<Request>::permit(request, who); !allowed)
    return allowed.error();
  return std::nullopt;
}

}  // namespace troupe::actors::router
