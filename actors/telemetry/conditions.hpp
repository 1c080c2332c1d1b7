// Problems that an actor knows of itself. The problem monitor lists, logs and counts each one once
// it has outlasted its kind's delay. Thread-safe.
#pragma once

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "actors/runtime/elapsed_clock.hpp"
#include "actors/telemetry/problem_kind.hpp"

namespace troupe::actors {

struct condition {
  problem_kind kind;
  std::string subject = {};
  std::string title;  // "{node}" stands for this agent's name
  std::string cause = {};
  bool is_critical = false;
  std::string_view remedy = {};  // a literal that names one in kinds.cpp; empty: the kind's
  std::string argument = {};     // of the remedy's command; empty: the subject
  std::string service = {};
  std::vector<std::string> caused_by = {};  // IDs of the problems that would explain it
};

// A problem's ID has no node, so that the same problem on many nodes is listed once.
std::string problem_id(std::string_view kind, std::string_view subject = {},
                       std::string_view service = {});
// For `caused_by`: whatever needs the servers fails during these.
std::vector<std::string> server_outages();

inline constexpr std::chrono::hours until_cleared{24 * 365 * 100};

using held_conditions = std::shared_ptr<const void>;

// It outlives what it holds.
class condition_table {
 public:
  // For an event. It ends unless it is raised again, with the same kind and subject, within
  // `lifetime`.
  void raise(condition raised, std::chrono::milliseconds lifetime);
  void clear(const problem_kind& kind, const std::string& subject = {});
  // For a state. They end when the result is replaced or destroyed, or after `lifetime`.
  [[nodiscard]] held_conditions hold(std::vector<condition> held,
                                     std::chrono::milliseconds lifetime = until_cleared);
  std::vector<condition> current();

 private:
  struct row {
    std::vector<condition> what;
    elapsed_clock::time_point until;
  };

  std::mutex mutex_;
  std::map<std::string_view, std::map<std::string, row>> raised_;  // by kind and subject
  std::list<row> held_;
};

// The agent's table, for code that has no node_context, such as the log's sinks.
condition_table& process_conditions();

}  // namespace troupe::actors
