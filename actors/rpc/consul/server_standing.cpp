#include "actors/rpc/consul/server_standing.hpp"

#include <algorithm>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/cluster/cluster_id.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/freshness.hpp"

namespace troupe::actors::consul {

void server_standing::on_stats(const value& stats) {
  constexpr std::chrono::hours never{24};
  const auto contact = m::parse_go_duration(stats["LastContact"].bytes);
  lag_ = contact ? std::chrono::floor<std::chrono::milliseconds>(*contact) : never;
  term_ = stats["LastTerm"].bits;
  last_index_ = stats["LastIndex"].bits;
}

void server_standing::on_seen(const m::SeenState& seen, bool has_troupe_server) {
  followed_ = seen.cluster_id();
  seen_index_ = std::max(seen.index(), seen.log_index());
  yields_ = followed_ == 0 && has_troupe_server;
}

bool server_standing::is_outdated() const {
  return lag_ > m::limits::outdated_after;
}

m::result<void> server_standing::admit() const {
  if (yields_)
    return m::failure{m::errc::no_leader,
                      "No cluster leader: this datacenter has both troupe and Consul servers; stop "
                      "those that do not belong to it",
                      m::error_reason::other_cluster};
  if (followed_ == 0 || followed_ == consul_cluster_id)
    return {};
  return m::failure{
      m::errc::no_leader,
      "No cluster leader: the server runs Consul, but this agent follows the troupe cluster " +
          m::cluster_id_text(followed_) +
          "; start that cluster's servers, or run `troupe operator cluster forget` on this agent",
      m::error_reason::other_cluster};
}

// A restart raises the term, so it counts as a claim. Only a log that is as long as the one which
// the agent has seen counts as restored: an empty or old Consul server needs an operator.
m::ServerState server_standing::state() const {
  m::ServerState state;
  state.set_incomplete(!lag_ || yields_);
  if (!lag_ || yields_)
    return state;
  state.set_cluster_id(consul_cluster_id);
  state.set_claim(term_);
  state.set_adopted(last_index_ >= seen_index_);
  state.set_lag_ms(lag_->count());
  return state;
}

}  // namespace troupe::actors::consul
