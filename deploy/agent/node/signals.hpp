// What is asked of a running agent: by signals, and by its own parts. A signal that means nothing
// here is a line in the log, and whatever ends the process is named there or on standard error.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "messages/result.hpp"

namespace troupe::agent {

enum class request_to_agent : std::uint8_t {
  leave,
  give_up,
  interrupt,
  terminate,
  reload,
  metrics
};

class signals {
 public:
  // Before any thread starts: all of them leave their signals to whoever calls next().
  static messages::result<std::unique_ptr<signals>> take_over();
  ~signals();
  signals(const signals&) = delete;
  signals& operator=(const signals&) = delete;

  // From the agent itself, on any thread.
  void ask(request_to_agent what);
  // Waits for one; nothing if none came in time. On the main thread, whose children it reaps.
  request_to_agent next();
  std::optional<request_to_agent> next_within(std::chrono::milliseconds time);
  // What sigqueue() sent with the last signal, or 0.
  int last_value() const { return last_value_; }

  // A second signal while the agent ends, or an end that takes too long, forces it.
  static void force_the_end_if_asked_again();
  // From now on only a signal forces it.
  static void cancel_shutdown_timeout();

 private:
  std::optional<request_to_agent> take(int timeout_ms);
  signals(int caught, const std::array<int, 2>& asked) : caught_(caught), asked_(asked) {}

  int caught_;                // a signalfd
  std::array<int, 2> asked_;  // a pipe: a byte for each request from within
  int last_value_ = 0;
};

}  // namespace troupe::agent
