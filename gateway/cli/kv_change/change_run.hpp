// The flags and steps that `kv apply` and `kv rollback` share: plan, show, write and report.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/cli/command_context.hpp"
#include "messages/kv/kv_history.pb.h"

namespace troupe::gateway::cli {

// How a command ends: its exit code, and `Outcome` in -format=json.
struct change_outcome {
  int code = 0;
  std::string_view name;  // empty: an error, for which no JSON is printed

  bool operator==(const change_outcome&) const = default;
};

namespace change_outcomes {

inline constexpr change_outcome unchanged{0, "unchanged"};
inline constexpr change_outcome planned{0, "planned"};
inline constexpr change_outcome applied{0, "applied"};
inline constexpr change_outcome healthy{0, "healthy"};
inline constexpr change_outcome refused{1, ""};
inline constexpr change_outcome rolled_back{2, "rolled_back"};
inline constexpr change_outcome unhealthy{3, "unhealthy"};
inline constexpr change_outcome overwritten{3, "overwritten"};
inline constexpr change_outcome unknown{3, "unknown"};

}  // namespace change_outcomes

messages::result<messages::KvPlan> send_change(const api_client& client,
                                               const messages::KvApply& change, bool is_dry_run);
// A null `value` deletes the key.
messages::KvWantedEntry entry_for(const std::string& key, const messages::KvValue* value);

class change_run {
 public:
  explicit change_run(command_context& ctx);

  // Empty: they are valid.
  std::string flag_error() const;
  bool is_forced() const { return force_; }
  bool is_dry_run() const { return is_dry_run_; }
  // Has an index once something was written.
  const messages::KvPlan& plan() const { return plan_; }

  // Asks the servers what the change would do, and completes it so that it can do nothing else.
  messages::result<void> prepare(messages::KvApply& change);
  // Prints the plan, and writes it unless this is a dry run.
  change_outcome write(const messages::KvApply& change);
  // After a watch has passed: whether the change is still in effect.
  change_outcome confirm(const messages::KvApply& change) const;
  change_outcome refuse(const messages::failure& why) const;
  // Returns the exit code.
  int report(change_outcome outcome) const;

  // With -format=json, standard output has only the report.
  void say(const std::string& text) const;

 private:
  void warn(const messages::KvApply& change) const;

  command_context* ctx_;
  bool is_dry_run_ = false;
  bool signals_differences_ = false;
  bool force_ = false;
  bool hides_values_ = false;
  std::string message_;
  std::optional<std::string> digest_;
  messages::KvPlan plan_;
};

}  // namespace troupe::gateway::cli
