// Finds the problems that only an agent itself can know of. Pure.
#pragma once

#include <chrono>
#include <string>

#include "actors/problems/kinds.hpp"
#include "actors/runtime/conditions.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::actors::problems {

// A slow disk and shedding, from the changes in the agent's metrics.
class load_rules {
 public:
  static constexpr auto hold = 10s;  // bridges the gaps between bursts

  problem_set judge(const metrics_reading& totals, const std::string& node, steady_time now);

 private:
  double shed_ = 0;
  metric_sums writes_;
  steady_time sheds_until_ = steady_time::min();
  steady_time slow_until_ = steady_time::min();
};

problem_set condition_problems(const std::vector<condition>& raised, const std::string& node);

// Times are since 1970.
struct validity {
  std::chrono::seconds from;
  std::chrono::seconds until;
};
problem_set certificate_problems(std::vector<validity> certificates, const std::string& node,
                                 unix_time now);

problem_set proxy_problems(const m::ProxyConfig& config, const std::string& service,
                           const std::string& node);
m::Problem unconfigured_proxy(const std::string& id, const std::string& service,
                              const std::string& node, const std::string& why);
problem_set xds_problems(const m::XdsStatus& status, const std::string& node);

}  // namespace troupe::actors::problems
