#include "actors/rpc/consul/server_standing.hpp"

#include <algorithm>
#include <bit>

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
  if (followed_ != consul_cluster_id || last_index_ >= expected_index_)
    return;
  // Only a leader's short log means that the servers were rebuilt.
  if (stats["LastContact"].bytes == "0")
    on_restore(probe_epoch_);
  else
    lag_ = never;
}

void server_standing::on_seen(const m::SeenState& seen, bool has_troupe_server) {
  followed_ = seen.cluster_id();
  epoch_ = seen.epoch();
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
          "; start that cluster's servers, or stop this agent and delete seen-state in its data "
          "directory",
      m::error_reason::other_cluster};
}

// A restart raises the term, so it counts as a claim, as does an export. Only a log that is as long
// as the one which the agent has seen counts as restored: an empty or old Consul server needs an
// operator.
m::ServerState server_standing::state() const {
  m::ServerState state;
  state.set_incomplete(!lag_ || yields_);
  if (!lag_ || yields_)
    return state;
  state.set_cluster_id(consul_cluster_id);
  state.set_claim((last_index_ / export_index_step << 44U) + (term_ << 16U));
  if (refuted_epoch_ == epoch_) {  // a restore is a claim too
    state.set_claim(state.claim() + epoch_ + 1);
    state.set_refuted_epoch(epoch_);
  }
  // Rounded, because the agent persists each change.
  state.set_policy_index(std::bit_floor(last_index_));
  state.set_adopted(last_index_ >= seen_index_);
  state.set_lag_ms(lag_->count());
  return state;
}

}  // namespace troupe::actors::consul
