// Counts the limits that are reached while it exists, as the metric `limit.reached` does.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "messages/limit_reached.hpp"

namespace troupe::tests {

using limit_counts = std::map<std::string, std::size_t>;

// For one thread, and one at a time.
class counted_limits {
 public:
  counted_limits() {
    counts.clear();
    messages::limit_observer = [](std::size_t position) {
      ++counts[std::string(messages::limit_names()[position])];
    };
  }
  ~counted_limits() { messages::limit_observer = nullptr; }
  counted_limits(const counted_limits&) = delete;
  counted_limits& operator=(const counted_limits&) = delete;

  // Whether this limit was reached so often since the last call, and no other.
  ::testing::AssertionResult has_only(const std::string& name, std::size_t times = 1) {
    const auto seen = std::exchange(counts, {});
    if (seen == limit_counts{{name, times}})
      return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << "reached: " << ::testing::PrintToString(seen);
  }

 private:
  static inline limit_counts counts;
};

}  // namespace troupe::tests
