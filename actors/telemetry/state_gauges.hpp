// How much a server's state holds and who is in its pool, as gauges with the datacenter as a label.
// Consul shows most of them by two names; dashboards use either.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "actors/telemetry/metrics.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors {

struct gauge_named_twice {
  gauge_metric& now;
  gauge_metric& former;

  void set(double value) const {
    now.set(value);
    former.set(value);
  }
};
gauge_named_twice make_gauge(metrics_registry& metrics, const std::string& datacenter,
                             const std::string& path, const char* help, metric_labels more = {});

class state_gauges {
 public:
  state_gauges(metrics_registry& metrics, std::string datacenter);

  void set_keys(std::uint64_t count) const { keys_.set(static_cast<double>(count)); }
  void set_config_entries(const std::map<std::string, std::uint64_t>& by_kind) const;
  void set(const messages::DatacenterUsage& usage) const;
  // How long the authority's present certificate lasts.
  void set(const messages::CaRoots& roots, std::int64_t unix_now_ns) const;

 private:
  metrics_registry& metrics_;
  std::string datacenter_;
  gauge_named_twice keys_;
  gauge_named_twice nodes_;
  gauge_named_twice services_;
  gauge_named_twice instances_;
  gauge_metric& billable_instances_;
  gauge_metric& root_lasts_;
  gauge_metric& signer_lasts_;
};

// Members that are alive.
class member_gauges {
 public:
  member_gauges(metrics_registry& metrics, const std::string& datacenter);

  void take(const messages::MemberEvent& event);

 private:
  gauge_named_twice clients_;
  gauge_named_twice servers_;
  std::set<std::string> alive_clients_;
  std::set<std::string> alive_servers_;
};

}  // namespace troupe::actors
