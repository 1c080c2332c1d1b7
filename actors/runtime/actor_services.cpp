#include "actors/runtime/actor_services.hpp"

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/scheduled_actor.hpp>

#include "actors/runtime/io_thread.hpp"

namespace troupe::actors {

struct posted_work {
  std::function<void()> run;
};

}  // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::posted_work)

namespace troupe::actors {

namespace {

// The base's own messages are responses to IDs that no request reaches. So they need no place in
// an actor's interface, and telling them from other messages costs one comparison.
constexpr std::uint64_t wakeup_request = caf::message_id::request_id_mask;
constexpr std::uint64_t post_request = wakeup_request - 1;

caf::message_id response_to(std::uint64_t request) {
  return caf::make_message_id(request).response_id();
}

template <class Content>
void enqueue_response(const caf::strong_actor_ptr& actor, std::uint64_t request, Content content) {
  actor->enqueue(caf::make_mailbox_element(nullptr, response_to(request), {}, std::move(content)),
                 nullptr);
}

}  // namespace

struct actor_services::retry_loop {
  std::string task;
  backoff pauses;
  std::function<void(attempt_done)> attempt;
  failure_streak failures;
};

actor_services::actor_services(caf::scheduled_actor& self, node_context node, io_thread* home)
    : node_(std::move(node)), actor_(self), timer_thread_(home) {}

actor_services::~actor_services() = default;

steady_time actor_services::now() const {
  return actor_.home_system().clock().now();
}

void actor_services::after(std::chrono::nanoseconds delay, std::function<void()> work) {
  add_timer(now() + delay, std::move(work));
}

void actor_services::every(std::chrono::nanoseconds period, std::function<void()> work) {
  repeat(period, std::move(work), false);
}

void actor_services::repeat(std::chrono::nanoseconds period, std::function<void()> work,
                            bool is_for_term) {
  add_timer(aligned_tick(now(), period),
            [this, period, work = std::move(work), is_for_term, began = leadership_changes_] {
              if (is_for_term && began != leadership_changes_)
                return;
              work();
              repeat(period, work, is_for_term);
            });
}

void actor_services::retry(std::string task, backoff pauses,
                           std::function<void(attempt_done)> attempt, task_options options) {
  run_attempt(std::make_shared<retry_loop>(retry_loop{std::move(task), pauses, std::move(attempt),
                                                      failure_streak(*node_.conditions, options)}));
}

void actor_services::run_attempt(const std::shared_ptr<retry_loop>& loop) {
  loop->attempt([this, loop](const messages::result<void>& outcome) {
    if (outcome)
      return loop->failures.on_success();
    const auto pause = loop->pauses.unreported_delay(loop->failures.count(), node_.random_seed());
    // The next attempt is certain, however long it takes.
    loop->failures.on_failure(loop->task, outcome.error(), until_cleared);
    after(pause, [this, loop] { run_attempt(loop); });
  });
}

void actor_services::post(std::function<void()> work) {
  enqueue_response(actor_.ctrl(), post_request, posted_work{std::move(work)});
}

std::function<void()> actor_services::poster(std::function<void()> work) {
  return [actor = caf::strong_actor_ptr(actor_.ctrl()), work = std::move(work)] {
    enqueue_response(actor, post_request, posted_work{work});
  };
}

// -- leadership ------------------------------------------------------------------------------

void actor_services::on_leadership(std::function<void()> work) {
  on_leadership_ = std::move(work);
  on_leader([](const m::LeadershipChanged&) {});
}

void actor_services::on_leader(std::function<void(const m::LeadershipChanged&)> work) {
  on_leader_ = std::move(work);
  if (auto* raft = caf::actor_cast<caf::abstract_actor*>(node_.raft_peer))
    raft->eq_impl(caf::make_message_id(), actor_.ctrl(), nullptr, m::SubscribeToLeadership{});
}

void actor_services::every_while_leading(std::chrono::nanoseconds period,
                                         std::function<void()> work) {
  if (leads_)
    repeat(period, work, true);
  leader_ticks_.emplace_back(period, std::move(work));
}

void actor_services::take_leader(const m::LeadershipChanged& change) {
  if (change.is_leader() != leads_ || change.term() != term_) {
    leads_ = change.is_leader();
    term_ = change.term();
    ++leadership_changes_;
    discard_term_work();
    for (const auto& [period, work] : leader_ticks_) {
      if (leads_)
        repeat(period, work, true);
    }
    if (on_leadership_)
      on_leadership_();
  }
  on_leader_(change);
}

// -- the mailbox -----------------------------------------------------------------------------

void actor_services::set_deadline(caf::message_id request, std::chrono::nanoseconds timeout) {
  const auto id = request.request_id().integer_value() & caf::message_id::request_id_mask;
  // As a response, so that CAF drops whichever of the two comes second.
  deadlines_[id] = add_timer(now() + timeout, [this, id] {
    enqueue_response(actor_.ctrl(), id, caf::make_error(caf::sec::request_timeout));
  });
}

bool actor_services::take(caf::mailbox_element& message) {
  if (!message.mid.is_response()) {
    if (!on_leader_ || !message.content().match_elements<m::LeadershipChanged>())
      return false;
    actor_.current_mailbox_element(&message);
    take_leader(message.content().get_as<m::LeadershipChanged>(0));
    return true;
  }
  const auto request = message.mid.integer_value() & caf::message_id::request_id_mask;
  if (request < post_request) {
    if (const auto deadline = deadlines_.extract(request))
      timers_.remove(deadline.mapped());
    return false;
  }
  actor_.current_mailbox_element(&message);
  if (request == wakeup_request)
    run_timers();
  else
    message.content().get_as<posted_work>(0).run();
  return true;
}

timer_queue::key actor_services::add_timer(steady_time due, std::function<void()> work) {
  if (has_stopped_)
    return {};
  const auto key = timers_.add(std::max(due, now()), std::move(work));
  if (!runs_timers_)
    arm();
  return key;
}

// CAF's clock may fire after an io_thread is gone, and its thread wakes to set a timer as well as
// to fire it. A pending timer would keep the thread of a detached actor that has ended.
void actor_services::arm() {
  const auto due = timers_.take_wakeup();
  if (!due)
    return;
  auto* thread = timer_thread_;
  if (thread == nullptr && !actor_.getf(caf::abstract_actor::is_detached_flag))
    thread = node_.timer_thread;
  if (thread == nullptr)
    return actor_.clock().set_request_timeout(*due, &actor_, response_to(wakeup_request));
  thread->post_after(delay_until(*due, now()), [actor = caf::strong_actor_ptr(actor_.ctrl())] {
    enqueue_response(actor, wakeup_request, caf::ok_atom::value);
  });
}

void actor_services::run_timers() {
  runs_timers_ = true;
  const auto round = timers_.on_wakeup(now());
  while (!actor_.getf(caf::abstract_actor::is_shutting_down_flag)) {  // quit() sets it
    const auto work = timers_.take_due(round);
    if (!work)
      break;
    work();
  }
  runs_timers_ = false;
  arm();
}

void actor_services::stop_services() {
  has_stopped_ = true;
  const auto dropped = std::exchange(timers_, {});  // their destructors may cancel timers
  deadlines_.clear();
  on_leadership_ = nullptr;
  on_leader_ = nullptr;
  leader_ticks_.clear();
  node_.release_actors();
}

void timer::fire_at(steady_time due) {
  if (set_ && set_->first == due)
    return;
  cancel();
  if (due == steady_time::max())
    return;
  set_ = actor_.add_timer(due, [this] {
    set_.reset();
    work_();
  });
}

void timer::cancel() {
  if (const auto key = std::exchange(set_, std::nullopt))
    actor_.timers_.remove(*key);
}

}  // namespace troupe::actors
