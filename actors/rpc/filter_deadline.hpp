// Stops this thread's filters at a deadline, or once their result is no longer wanted.
#pragma once

#include <atomic>
#include <chrono>

#include "messages/filter/interruption.hpp"
#include "messages/limit_reached.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class filter_deadline {
 public:
  using clock = std::chrono::steady_clock;

  explicit filter_deadline(clock::time_point at, const std::atomic<bool>* cancelled = nullptr)
      : interruption_([at, cancelled] {
          return (cancelled != nullptr && *cancelled) || clock::now() >= at;
        }) {}
  explicit filter_deadline(clock::duration left) : filter_deadline(clock::now() + left) {}

  // Then what was filtered is incomplete, and must be neither sent nor cached.
  bool has_stopped() const { return interruption_.has_happened(); }

 private:
  messages::filter::interruption interruption_;
};

// Not errc::timed_out, with which the request would be repeated at another server.
inline messages::failure filter_timed_out() {
  messages::limit_reached<"filter_timeout">();
  return {messages::errc::failed, "the filter did not finish before the request timed out"};
}

}  // namespace troupe::actors
