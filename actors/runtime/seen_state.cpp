#include "actors/runtime/seen_state.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/leadership.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/cluster_id.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/error_reason.hpp"
#include "messages/limits/freshness.hpp"

namespace troupe::actors {

void seen_state::reset(const std::string& datacenter, const leadership* own_server) {
  const std::lock_guard lock(mutex_);
  datacenter_ = datacenter;
  entries_.clear();
  relayed_index_ = 0;
  own_server_ = own_server;
  current_at_ = clock::now();
  current_until_ = datacenter.empty() ? clock::time_point::max() : current_at_.load();
}

void seen_state::restore(const state_position& position) {
  const std::lock_guard lock(mutex_);
  entries_[datacenter_].position = position;
}

void seen_state::note(const std::string& datacenter, const messages::ServerState& state,
                      std::chrono::nanoseconds next_within, clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (state.incomplete())
    return;
  const bool is_own = datacenter == datacenter_;
  if (const auto* own = is_own ? own_server_.load() : nullptr) {
    if (state.cluster_id() == own->cluster_id() && state.generation() == own->generation())
      relayed_index_ = std::max(relayed_index(), state.policy_index());
    return;
  }
  auto& known = entries_[datacenter];
  const bool was_heard = known.is_pinned;
  const state_position shown{state.cluster_id(), state.generation(), state.policy_index()};
  if (shown.cluster_id != 0) {
    const bool is_other = shown.cluster_id != known.position.cluster_id;
    if (is_other && known.is_pinned && !state.adopted()) {
      if (std::exchange(known.reported_cluster, shown.cluster_id) != shown.cluster_id)
        log::warn(
            "rpc: the servers of datacenter {} form a new cluster ({}, was {}), which counts as an "
            "outage; restore a snapshot, or run `troupe operator cluster adopt` on one of them",
            datacenter, messages::cluster_id_text(shown.cluster_id),
            messages::cluster_id_text(known.position.cluster_id));
      return;
    }
    if (is_other || is_older(known.position, shown))
      known.position = shown;
    known.is_pinned = true;
  }
  const auto current_at = now - std::chrono::milliseconds(state.lag_ms());
  if (is_own && (!was_heard || current_at > current_at_.load())) {
    current_at_ = current_at;
    current_until_ = current_at + messages::limits::outdated_after + next_within;
  }
}

void seen_state::set_relay(const std::string& id) {
  const std::lock_guard lock(mutex_);
  relay_ = id;
  relay_until_ = clock::now() + 2 * messages::limits::server_probe_interval;
}

std::string seen_state::relay() const {
  const std::lock_guard lock(mutex_);
  return clock::now() < relay_until_ ? relay_ : std::string();
}

seen_state::record seen_state::of(const std::string& datacenter) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(datacenter);
  return found == entries_.end() ? record{}
                                 : record{found->second.position, found->second.is_pinned};
}

std::chrono::milliseconds seen_state::age(clock::time_point now) const {
  using std::chrono::milliseconds;
  if (const auto* server = own_server_.load()) {
    const auto lag = server->last_contact(now);
    return lag > messages::limits::outdated_after ? lag : milliseconds{0};
  }
  return now < current_until_.load() ? milliseconds{0}
                                     : std::chrono::ceil<milliseconds>(now - current_at_.load());
}

seen_state& process_seen_state() {
  static seen_state one;
  return one;
}

state_position applied_position(const leadership& server) {
  return {server.cluster_id(), server.generation(), server.shown_index()};
}

bool is_outdated(const leadership& server) {
  return !server.is_complete() || server.last_contact() > messages::limits::outdated_after;
}

bool lags_behind_leader(const leadership& server) {
  return !server.leads() && is_outdated(server) &&
         (server.leader_known() || !process_seen_state().relay().empty());
}

void describe_state(const leadership& server, messages::ServerState& out) {
  // First: with an index from before the restore, an agent would accept a still empty server.
  out.set_adopted(server.is_adopted());
  out.set_incomplete(!server.is_complete());
  out.set_cluster_id(server.cluster_id());
  out.set_generation(server.generation());
  const auto relayed = process_seen_state().relayed_index();
  out.set_policy_index(relayed > server.shown_index() ? relayed : server.policy_index());
  out.set_lag_ms(std::max<std::int64_t>(server.last_contact().count(), 0));
}

messages::failure outdated_failure() {
  return {messages::errc::no_leader, "No cluster leader", messages::error_reason::state_outdated};
}

}  // namespace troupe::actors
