// What -watch-service does before and after the write.
//
// The servers record the watch in the log entry of its change, and only a watch that has passed
// removes the record. So wherever a run ends, the next one knows how healthy the services were.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gateway/cli/kv_change/change_run.hpp"
#include "gateway/cli/kv_change/watch_rules.hpp"

namespace troupe::gateway::cli {

class change_guard {
 public:
  change_guard(command_context& ctx, const change_run& run);

  // Empty: they are valid.
  std::string flag_error() const;

  // Once the change is planned: reads the services' health, and adds the watch to the change.
  messages::result<void> prepare(messages::KvApply& change);
  // Once it is written, or nothing differs.
  change_outcome watch(change_outcome so_far);

 private:
  void warn_of_services();
  messages::result<service_health> settled_health(const std::string& name,
                                                  const watch_start& start) const;
  messages::result<void> add_service(const std::string& name);
  std::chrono::nanoseconds duration() const { return time_.value_or(std::chrono::minutes{2}); }
  bool resumes() const;
  // Of the change that is watched; 0: none.
  std::uint64_t change_index() const;
  void announce() const;
  change_outcome pass() const;
  change_outcome fail(const service_watch& failed) const;
  messages::result<messages::KvPlan> undo(const std::string& message) const;
  void name_next_steps() const;

  command_context* ctx_;
  const change_run* run_;
  std::vector<std::string> names_;
  std::optional<std::chrono::nanoseconds> time_;
  std::uint64_t tolerated_ = 0;

  messages::KvScope scope_;
  std::optional<messages::KvWatch> recorded_;  // by an earlier run
  bool can_record_ = false;
  bool has_differences_ = false;
  std::vector<service_watch> services_;
};

}  // namespace troupe::gateway::cli
