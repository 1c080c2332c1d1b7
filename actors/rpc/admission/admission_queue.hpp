// An admission_core on an I/O thread: its turns, timers and metrics. Used on that thread alone.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include "actors/rpc/admission/admission_core.hpp"
#include "actors/runtime/io_thread.hpp"
#include "messages/result.hpp"

namespace troupe::actors::admission {

// 503 for a write, which no other server could take; else 429. Agents of 0.11.0 recognize it in an
// RPC response by its exact text.
messages::failure shed_failure(request_class kind);
// The same with the cause, for HTTP.
messages::failure shed_failure(request_class kind, shed_cause cause);
// Counts a shed request, and logs each cause at most once a minute. Thread-safe. A queue reports
// its own.
void report_shed(shed_cause cause);
// One of this thread's readers has more admitted reads than it runs in a turn, or no longer has.
void count_backlogged_reader(bool is_backlogged);

class admission_queue : public std::enable_shared_from_this<admission_queue> {
 public:
  using request_key = admission_core::request_key;
  using decision_handler = std::function<void(std::optional<shed_cause> shed)>;

  explicit admission_queue(io_thread& home);
  ~admission_queue();
  admission_queue(const admission_queue&) = delete;
  admission_queue& operator=(const admission_queue&) = delete;

  // Calls `decided` once, perhaps at once, unless the request leaves first. A request that may run
  // must leave when it is over.
  void enter(request_key key, const arrival& request, decision_handler decided);
  void leave(request_key key, std::size_t response_bytes, bool has_failed = false);
  // As those of admission_core.
  void abandon(request_key key, std::uint64_t ticket);
  void end_abandoned(std::uint64_t ticket);

 private:
  void on_left(request_key key);
  void decide(request_key key, std::optional<shed_cause> shed);
  void schedule_turn();
  void on_turn();
  void on_poll();
  void on_second();
  void call_after(std::chrono::nanoseconds delay, void (admission_queue::*handler)());

  io_thread* home_;
  admission_core core_;
  std::unordered_map<request_key, decision_handler> undecided_;
  bool is_turn_due_ = false;
  bool is_poll_due_ = false;
  bool is_second_due_ = false;
};

}  // namespace troupe::actors::admission
