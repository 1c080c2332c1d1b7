// What the commands share that can look up several datacenters at once.
#pragma once

#include <chrono>
#include <optional>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::gateway::cli {

class lookup_flags {
 public:
  void add_flags(messages::go_flags& flags) {
    flags
        .add("deadline", &deadline_,
             "With -datacenter='*' or a list: how long to wait for each. Default: 2s.")
        .add("require-all", &requires_all_,
             "With -datacenter='*' or a list: fail unless all of them respond.");
  }

  void add_to(api_client::parameters& query) const {
    if (deadline_)
      query.emplace_back("deadline", messages::to_go_duration(*deadline_));
    if (requires_all_)
      query.emplace_back("require-all", "");
  }

 private:
  std::optional<std::chrono::nanoseconds> deadline_;
  bool requires_all_ = false;
};

// Returns the exit code, which is 2 for a partial result.
inline int report_gaps(const http_answer& response, const terminal& with) {
  if (!response.unreachable.empty())
    with.err("Warning: the result is partial; unreachable or unknown: " + response.unreachable +
             "\n");
  if (!response.denied.empty())
    with.err("Warning: the result is partial; permission denied by " + response.denied + "\n");
  return response.unreachable.empty() && response.denied.empty() ? 0 : 2;
}

}  // namespace troupe::gateway::cli
