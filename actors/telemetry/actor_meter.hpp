// One actor's share of its kind's metrics. It counts for itself, because a series that all I/O
// threads update for each message would be a contended cache line.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace troupe::actors {

class actor_meter {
 public:
  actor_meter() = default;
  ~actor_meter() { close(); }
  actor_meter(const actor_meter&) = delete;
  actor_meter& operator=(const actor_meter&) = delete;

  // `kind` becomes a label, so it is a constant of the code.
  void open(const char* kind);
  void close();

  // Any thread.
  void on_enqueue() { enqueued_.fetch_add(1, std::memory_order_relaxed); }

  // The actor's thread. True: this message is to be timed. Timing all would slow down every read.
  [[nodiscard]] bool on_dequeue() {
    const auto before = dequeued_.load(std::memory_order_relaxed);
    dequeued_.store(before + 1, std::memory_order_release);
    return before - published_.load(std::memory_order_relaxed) < timed_first ||
           before % timed_one_in == 0;
  }
  void add_time(std::chrono::nanoseconds time);

  // Updates the queue lengths and message counts of all kinds, also of a blocked actor.
  static void publish_all();

 private:
  struct kind_metrics;
  struct all_kinds;

  static constexpr std::uint64_t timed_first = 16;   // after each publication
  static constexpr std::uint64_t timed_one_in = 61;  // a prime, since messages come in cycles

  std::uint64_t publish();

  kind_metrics* kind_ = nullptr;
  std::atomic<std::uint64_t> enqueued_{0};
  std::atomic<std::uint64_t> dequeued_{0};
  std::atomic<std::uint64_t> published_{0};
};

}  // namespace troupe::actors
