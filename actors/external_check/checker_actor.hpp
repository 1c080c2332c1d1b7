// On an agent that opts in: runs a health_prober for each check that the leader assigns to it.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "actors/health_prober/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::external {

struct checker_settings {
  std::vector<std::string> allowed_cidrs;
  std::chrono::nanoseconds output_interval{};  // check_update_interval
  bool discards_output = false;
  std::function<m::result<health_prober_actor>(
      const m::CheckDefinition&, std::chrono::nanoseconds first_run, const check_listener&)>
      start_prober;
};

void start_checker(const node_context& node, checker_settings settings);

}  // namespace troupe::actors::external
