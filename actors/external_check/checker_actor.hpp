// On an agent that opts in: runs a health_prober for each check that the leader assigns to it.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

#include "actors/health_prober/interface.hpp"

namespace troupe::actors::external {

struct checker_needs {
  std::string node;
  std::vector<std::string> allowed_cidrs;
  std::chrono::nanoseconds output_interval{};  // check_update_interval
  bool discards_output = false;
  router_actor router;
  std::function<m::result<health_prober_actor>(
      const m::CheckDefinition&, std::chrono::nanoseconds first_run, const check_listener&)>
      start_prober;
};

caf::actor spawn_external_checker(caf::actor_system& system, checker_needs needs);

}  // namespace troupe::actors::external
