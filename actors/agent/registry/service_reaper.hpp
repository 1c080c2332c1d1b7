// Decides when services that have been critical for too long are removed, and reports each as a
// condition, because the catalog no longer shows it.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "actors/agent/registry/local_state.hpp"
#include "actors/telemetry/conditions.hpp"

namespace troupe::actors {

class service_reaper {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  using name_test = std::function<bool(const std::string& service_name)>;

  service_reaper(condition_table& table, std::chrono::nanoseconds interval, time_point now)
      : table_(&table), interval_(interval), reap_due_(now + interval) {}

  // The IDs of the services to remove; none before next_deadline().
  std::vector<std::string> take_due(const local_state& state, time_point now);
  // Deregistering an instance says that it is gone on purpose. False: it was not reaped.
  bool dismiss(const std::string& id, const name_test& may_write);
  time_point next_deadline() const { return reap_due_; }

 private:
  struct reaped_service {
    std::string id;
    time_point until;
    held_conditions condition;
  };

  void report_reaped(const local_state& state, time_point now);

  condition_table* table_;
  std::chrono::nanoseconds interval_;
  time_point reap_due_;
  std::map<std::string, reaped_service> reaped_;  // by name
};

}  // namespace troupe::actors
