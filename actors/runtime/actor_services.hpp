// What every actor gets from its base: its node, timers, retries, request deadlines and the
// leadership. All work runs on the actor, between two messages, and none after it has exited.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <caf/fwd.hpp>
#include <caf/message_id.hpp>

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/timer_queue.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

// Ends one attempt of a retry.
using attempt_done = std::function<void(const messages::result<void>&)>;

class actor_services {
 public:
  actor_services(const actor_services&) = delete;
  actor_services& operator=(const actor_services&) = delete;

  const node_context& own_node() const { return node_; }
  steady_time now() const;

  // -- time. A pending timer keeps the actor alive. -------------------------------------------

  void after(std::chrono::nanoseconds delay, std::function<void()> work);
  // At each aligned_tick(). Ticks that the actor was too busy for are skipped.
  void every(std::chrono::nanoseconds period, std::function<void()> work);
  // Runs `attempt` now, and again after each failure. From the second failure until the success,
  // `task` is a condition.
  void retry(std::string task, backoff pauses, std::function<void(attempt_done)> attempt,
             task_options options = {});

  // After the messages that are already in the mailbox.
  void post(std::function<void()> work);
  // A function that posts `work`, from any thread. It keeps the actor alive.
  std::function<void()> poster(std::function<void()> work);

  // -- leadership, on a server. An actor calls one of the first two, once. --------------------

  // Each time that this server starts or stops leading, or the term changes.
  void on_leadership(std::function<void()> work);
  // Also when only another server's role changes.
  void on_leader(std::function<void(const m::LeadershipChanged&)> work);
  bool leads() const { return leads_; }
  std::uint64_t term() const { return term_; }
  // A follower has no timer for it.
  void every_while_leading(std::chrono::nanoseconds period, std::function<void()> work);
  // Wraps a response handler or a timer's work, which is dropped if the leadership changes first.
  template <class Work>
  auto in_term(Work work) {
    return bound_to_term(std::move(work), &Work::operator());
  }
  // Drops what in_term() has wrapped so far.
  void discard_term_work() { ++epoch_; }

 protected:
  // `home`: its timers wake the actor. Null: CAF's clock does.
  actor_services(caf::scheduled_actor& self, node_context node, io_thread* home);
  ~actor_services();

  // For the request that was sent last.
  void set_deadline(caf::message_id request, std::chrono::nanoseconds timeout);
  // True: the message was for the base.
  bool take(caf::mailbox_element& message);
  void stop_services();

  node_context node_;  // without its handles once the actor has exited

 private:
  friend class timer;
  struct retry_loop;

  template <class Work, class... Arguments>
  auto bound_to_term(Work work, void (Work::* /*call*/)(Arguments...) const) {
    return [this, epoch = epoch_, work = std::move(work)](Arguments... arguments) {
      if (epoch == epoch_)
        work(std::forward<Arguments>(arguments)...);
    };
  }

  timer_queue::key add_timer(steady_time due, std::function<void()> work);
  void repeat(std::chrono::nanoseconds period, std::function<void()> work, bool is_for_term);
  void arm();
  void run_timers();
  void run_attempt(const std::shared_ptr<retry_loop>& loop);
  void take_leader(const m::LeadershipChanged& change);

  caf::scheduled_actor& actor_;
  io_thread* timer_thread_;
  timer_queue timers_;
  std::unordered_map<std::uint64_t, timer_queue::key> deadlines_;  // by the response's ID
  bool runs_timers_ = false;
  bool has_stopped_ = false;

  std::function<void()> on_leadership_;
  std::function<void(const m::LeadershipChanged&)> on_leader_;
  std::vector<std::pair<std::chrono::nanoseconds, std::function<void()>>> leader_ticks_;
  bool leads_ = false;
  std::uint64_t term_ = 0;
  std::uint64_t leadership_changes_ = 0;
  std::uint64_t epoch_ = 0;
};

// A deadline that can be moved, such as a core's next one. It fires once for each time it is set.
class timer {
 public:
  timer(actor_services& actor, std::function<void()> work)
      : actor_(actor), work_(std::move(work)) {}
  ~timer() { cancel(); }
  timer(const timer&) = delete;
  timer& operator=(const timer&) = delete;

  // Replaces the deadline. max(): never.
  void fire_at(steady_time due);
  // These three leave an earlier deadline alone.
  void fire_by(steady_time due) {
    if (!set_ || due < set_->first)
      fire_at(due);
  }
  void fire_within(std::chrono::nanoseconds delay) { fire_by(actor_.now() + delay); }
  void fire_at_tick(std::chrono::nanoseconds period) {
    fire_by(aligned_tick(actor_.now(), period));
  }
  void cancel();

 private:
  actor_services& actor_;
  std::function<void()> work_;
  std::optional<timer_queue::key> set_;
};

}  // namespace troupe::actors
