// The consecutive failures of a background task. From the second on, it holds a `task` condition.
// Pure code may own one: the condition does not affect its owner.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors {

class failure_streak {
 public:
  // `task`: such as "Anti-entropy". The condition ends if the retry does not follow.
  void on_failure(std::string_view task, const messages::failure& why,
                  std::chrono::nanoseconds retry_in);
  void on_success() { *this = {}; }
  int count() const { return count_; }

 private:
  int count_ = 0;
  std::shared_ptr<const void> condition_;
};

}  // namespace troupe::actors
