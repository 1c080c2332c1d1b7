// Keeps the rejections of API gateways in the catalog, where the servers find them for the status
// of routes (messages/config_entry/proxy_rejections.hpp). Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "messages/mesh/xds_status.pb.h"
#include "messages/proposal.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::xds {

class rejection_reports {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using instance = std::pair<std::string, std::string>;  // node and service ID
  static constexpr std::chrono::seconds retry_delay{5};
  // The server of the proxy's previous stream, or a restore, may have removed a report.
  static constexpr std::chrono::seconds repeat_delay{60};

  // For each open stream, before each take_writes(). The report of any other one is removed.
  void observe(const messages::XdsStreamStatus& stream, const std::string& token);
  // At most one for each instance, until its on_written().
  std::vector<std::pair<instance, messages::Propose>> take_writes(time_point now);
  void on_written(const instance& of, const messages::result<void>& outcome, time_point now);
  bool is_empty() const { return all_.empty(); }

 private:
  struct report {
    std::optional<std::string> token;  // unset: the agent's own
    // The check's output; empty: no check.
    std::optional<std::string> observed;
    std::optional<std::string> sent;
    bool is_in_flight = false;
    bool has_failed = false;
    time_point due;
  };

  std::map<instance, report> all_;
};

}  // namespace troupe::gateway::xds
