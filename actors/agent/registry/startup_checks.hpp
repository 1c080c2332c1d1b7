// A restart of the agent must not take healthy instances out of service. So the checks that it
// starts with run at once, and until then keep the status that the catalog has. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/local_state.hpp"

namespace troupe::actors {

class startup_checks {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // Until the configured and the persisted checks are registered.
  bool is_restoring() const { return is_restoring_; }
  void end_restoring() { is_restoring_ = false; }

  void await_first_result(local_state& state, const local_state::check_entry& check,
                          time_point now);
  // True: it is the check's first result.
  bool note_result(const std::string& check_id) { return awaited_.erase(check_id) > 0; }
  void forget(const std::string& check_id);
  bool awaits_results() const { return !awaited_.empty(); }

  // The delay before the check runs ahead of its schedule. The check must exist.
  std::optional<std::chrono::nanoseconds> early_run_of(const local_state& state,
                                                       const std::string& check_id,
                                                       time_point now) const;
  void reschedule_early_runs(time_point now);
  void add_early_run(const std::string& check_id, time_point due) { early_runs_[check_id] = due; }
  void remove_early_run(const std::string& check_id) { early_runs_.erase(check_id); }

  // Returns the checks with set_tags, whose status follows from the catalog's tags instead.
  std::vector<std::string> adopt_statuses(local_state& state, const std::string& node,
                                          const messages::HealthChecks& catalog,
                                          time_point now) const;
  bool alias_must_wait(const local_state& state, const local_state::check_entry& alias) const;

  void note_servers_reached(time_point now);
  // Returns the checks that start-up has ended for without a result.
  std::set<std::string> end_if_due(time_point now);
  time_point next_deadline() const { return startup_ends_; }

 private:
  bool alias_target_has_failed(const local_state& state,
                               const local_state::check_entry& alias) const;

  bool is_restoring_ = true;
  std::map<std::string, time_point> early_runs_;  // of the checks that the agent started with
  std::set<std::string> awaited_;                 // those of them that have no result yet
  time_point startup_ends_ = time_point::max();   // both are cleared then
};

}  // namespace troupe::actors
