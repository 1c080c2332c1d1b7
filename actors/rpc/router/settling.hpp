// What happens to a request where it is answered, before whoever answers gets it: refusals that
// need no look at the state, and what a client may leave open. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "actors/request_rules.hpp"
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
};

// None: it goes on to whoever answers.
template <class Request>
using settled = std::optional<messages::result<answer_to<Request>>>;

// Whether another node can read the request at all: it could only say that it is malformed.
template <class Request>
messages::result<void> refuse_unreadable(const Request&) {
  return {};
}
messages::result<void> refuse_unreadable(const m::Propose& request);

template <class Request>
settled<Request> settle(Request&, const settling&) {
  return std::nullopt;
}
settled<m::Propose> settle(m::Propose& request, const settling& here);
settled<m::TxnRead> settle(m::TxnRead& request, const settling& here);
settled<m::CaRootsQuery> settle(m::CaRootsQuery& request, const settling& here);
settled<m::CaConfigurationQuery> settle(m::CaConfigurationQuery& request, const settling& here);
settled<m::CaConfigure> settle(m::CaConfigure& request, const settling& here);
settled<m::CaSign> settle(m::CaSign& request, const settling& here);
settled<m::CaSignAuthority> settle(m::CaSignAuthority& request, const settling& here);
settled<m::EnrollRequest> settle(m::EnrollRequest& request, const settling& here);
settled<m::JoinTokenRequest> settle(m::JoinTokenRequest& request, const settling& here);
settled<m::UpdateCoordinate> settle(m::UpdateCoordinate& request, const settling& here);
settled<m::PreparedQueryExecute> settle(m::PreparedQueryExecute& request, const settling& here);
settled<m::DatacentersQuery> settle(m::DatacentersQuery& request, const settling& here);
settled<m::AclReplicationQuery> settle(m::AclReplicationQuery& request, const settling& here);

// What whoever asks may not do. All that a transaction may not is told at once, as its outcome.
template <class Request>
settled<Request> refuse_forbidden(const Request& request, const asking& who) {
  if (auto allowed = rule<Request>::permit(request, who); !allowed)
    return allowed.error();
  return std::nullopt;
}
settled<m::Propose> refuse_forbidden(const m::Propose& request, const asking& who);
settled<m::TxnRead> refuse_forbidden(const m::TxnRead& request, const asking& who);

// Removes the results of a write transaction that its caller may not read.
void filter_txn_results(const caller& who, m::TxnOutcome& outcome);

}  // namespace troupe::actors::router
