// What a command minds while it waits, be it for an agent's answer: signals, the end of a child, a
// time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <vector>

#include <signal.h>

namespace troupe::gateway::cli {

struct attention {
  using clock = std::chrono::steady_clock;

  std::vector<int> descriptors{};  // one of them that is readable ends the wait
  clock::time_point until = clock::time_point::max();
  // At that time, in place of the end: does what is due, and says until when to wait now; unset: it
  // was the end.
  std::function<std::optional<clock::time_point>()> when_due = nullptr;

  void wait_at_most(std::chrono::nanoseconds time) { until = clock::now() + time; }
  // Whether one of the descriptors is readable.
  bool is_called() const;
};

enum class end_of_wait : std::uint8_t { ready, called, too_late };

// Waits for these events of poll(). Without a descriptor, -1, it is a pause.
end_of_wait wait_for(int descriptor, short events, attention& minding);

inline void pause_for(std::chrono::nanoseconds time) {
  attention until;
  until.wait_at_most(time);
  wait_for(-1, 0, until);
}

struct caught_signal {
  int number = 0;
  bool is_from_keyboard = false;  // Ctrl-C or Ctrl-\, which the whole foreground group receives
};

// Signals that the command answers itself: as long as this lives they end nothing, but can be read.
// SIGHUP stays ignored under nohup.
class caught_signals {
 public:
  caught_signals(std::initializer_list<int> which);
  ~caught_signals();
  caught_signals(const caught_signals&) = delete;
  caught_signals& operator=(const caught_signals&) = delete;

  int descriptor() const { return descriptor_; }
  // The next that has come; does not wait.
  std::optional<int> next() const;
  std::optional<caught_signal> next_with_origin() const;

 private:
  sigset_t before_{};
  int descriptor_;
};

}  // namespace troupe::gateway::cli
