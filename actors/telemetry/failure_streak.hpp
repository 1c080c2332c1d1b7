// The consecutive failures of a background task. From the second on, it holds a `task` condition.
// Pure code may own one: the condition does not affect its owner.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors {

class condition_table;
condition_table& process_conditions();

struct task_options {
  std::string_view remedy = {};  // as in `condition`
  bool needs_servers = true;     // then it is not listed beside their outage
};

class failure_streak {
 public:
  failure_streak() = default;
  explicit failure_streak(condition_table& table, task_options options = {})
      : table_(&table), options_(options) {}

  // `task`: such as "Anti-entropy". The condition ends if the retry does not follow.
  void on_failure(std::string_view task, const messages::failure& why,
                  std::chrono::nanoseconds retry_in);
  void on_success() {
    count_ = 0;
    condition_.reset();
  }
  int count() const { return count_; }

 private:
  condition_table* table_ = &process_conditions();
  task_options options_;
  int count_ = 0;
  std::shared_ptr<const void> condition_;
};

}  // namespace troupe::actors
