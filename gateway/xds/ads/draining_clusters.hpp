// The clusters that only a replaced listener uses. Its HTTP connections stay open while it drains,
// and their requests would get 503 without them. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>

#include "gateway/xds/ads/resource_store.hpp"

namespace troupe::gateway::xds {

class draining_clusters {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Envoy's default of --drain-time-s, and a margin for the new listener's warming.
  static constexpr std::chrono::seconds drain_time{630};
  static constexpr std::size_t draining_clusters_max = 64;

  // Adds them to `next`, which replaces `previous`.
  void carry_over(const resource_store& previous, resource_set& next, time_point now,
                  bool is_gateway = false);
  // Their endpoints are no longer updated.
  void add_endpoints(resource_set::by_name& to) const;
  bool is_empty() const { return kept_.empty(); }
  bool has_expired(time_point now) const { return !kept_.empty() && kept_.front().until <= now; }
  void remove_expired(resource_set& from, time_point now);

 private:
  struct kept_cluster {
    resource_ptr cluster;
    resource_ptr endpoints;  // null: it has none by EDS
    time_point until;
  };

  void keep_orphans(const resource_store& previous, const resource_set& next, time_point now,
                    bool is_gateway);

  std::deque<kept_cluster> kept_;  // oldest first
};

}  // namespace troupe::gateway::xds
