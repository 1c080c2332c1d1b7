// An upstream's passive_health_check. The defaults are stricter than Envoy's, since an ejected
// endpoint remains the last resort.
#pragma once

#include <chrono>
#include <cstdint>

namespace troupe::actors::mesh_proxy {

struct ejection_policy {
  std::int64_t failures = 1;  // consecutive
  std::chrono::nanoseconds base_time = std::chrono::seconds(5);
  std::int64_t ejected_percent = 100;   // of a target's endpoints, at most
  std::int64_t enforced_percent = 100;  // the chance that an ejection that is due happens
};

}  // namespace troupe::actors::mesh_proxy
