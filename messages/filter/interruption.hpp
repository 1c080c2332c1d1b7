// Ends a slow filter early. While an interruption exists, its thread's expressions ask `is_due`
// before each row and each regular expression. Once that was true, their results mean nothing.
#pragma once

#include <functional>

namespace troupe::messages::filter {

class interruption {
 public:
  explicit interruption(std::function<bool()> is_due);
  ~interruption();
  interruption(const interruption&) = delete;
  interruption& operator=(const interruption&) = delete;

  bool has_happened() const { return has_happened_; }

  // For expressions.
  static bool stops_this_thread();

 private:
  std::function<bool()> is_due_;
  interruption* outer_;
  bool has_happened_ = false;
};

}  // namespace troupe::messages::filter
