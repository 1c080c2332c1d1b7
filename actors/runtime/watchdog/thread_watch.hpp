// Puts the calling thread under the process's watchdog, which logs its stack if it blocks.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include <sys/types.h>

#include "actors/runtime/watchdog/stall_core.hpp"

namespace boost::asio {
class io_context;
}

namespace troupe::actors {

class thread_watch {
 public:
  // For a thread that forwards its process's log, and so cannot while it is blocked.
  enum class copy : std::uint8_t { none, to_stderr };

  // `role` is a label. A silent thread is probed through `loop`, which must not run after this
  // object's end. One without a loop calls set_idle().
  thread_watch(const char* role, boost::asio::io_context* loop, copy of_stack = copy::none);
  ~thread_watch();
  thread_watch(const thread_watch&) = delete;
  thread_watch& operator=(const thread_watch&) = delete;

  // Saves the probe and its wakeup.
  void note_progress() { has_progressed_.store(true, std::memory_order_relaxed); }
  void set_idle(bool is_idle) { is_idle_.store(is_idle, std::memory_order_relaxed); }

 private:
  class watchdog;

  std::function<void()> check(stall_core::time_point now);

  const char* role_;
  boost::asio::io_context* loop_;
  copy copy_;
  pid_t thread_id_;
  std::atomic<bool> has_progressed_{true};
  std::atomic<bool> is_idle_{false};
  stall_core core_;  // the watchdog's
  std::shared_ptr<watchdog> watchdog_;
};

}  // namespace troupe::actors
