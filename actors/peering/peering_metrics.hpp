// The leader's gauges for each peering.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "messages/peering/peering_api.pb.h"

namespace troupe::actors::peering {

class peering_metrics {
 public:
  // The gauges of a peering that is no longer listed become unknown.
  void show(const messages::PeeringList& list, std::int64_t unix_now_ns);
  bool is_empty() const { return shown_.empty(); }

 private:
  std::set<std::string> shown_;
};

}  // namespace troupe::actors::peering
