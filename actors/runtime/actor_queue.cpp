#include "actors/runtime/actor_queue.hpp"

#include <chrono>
#include <cstddef>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/resumable.hpp>

namespace troupe::actors {

namespace {

// Messages one actor may handle before the next one, or the thread's sockets, get their turn.
constexpr std::size_t messages_a_turn = 64;
// Costly messages end the turn sooner. The clock is read after each few.
constexpr std::size_t messages_between_checks = 4;
constexpr auto turn_time = std::chrono::milliseconds{2};

caf::resumable::resume_result run_turn(caf::resumable& actor, caf::execution_unit& host) {
  auto result = actor.resume(&host, messages_between_checks);
  if (result != caf::resumable::resume_later)
    return result;
  const auto until = std::chrono::steady_clock::now() + turn_time;
  for (auto handled = messages_between_checks;
       handled < messages_a_turn && result == caf::resumable::resume_later &&
       std::chrono::steady_clock::now() < until;
       handled += messages_between_checks)
    result = actor.resume(&host, messages_between_checks);
  return result;
}

}  // namespace

actor_queue::~actor_queue() {
  for (auto* const actor : turn_) {
    if (actor != nullptr)
      caf::intrusive_ptr_release(actor);
  }
  for (auto* const actor : waiting_)
    caf::intrusive_ptr_release(actor);
}

bool actor_queue::push(caf::resumable* actor) {
  const std::lock_guard lock(guard_);
  waiting_.push_back(actor);
  return std::exchange(is_idle_, false);
}

bool actor_queue::resume_all() {
  if (!take_turn())
    return false;
  // One that ends the program by an exception is let go of by the destructor.
  for (auto*& actor : turn_) {
    if (run_turn(*actor, gate_) == caf::resumable::resume_later)
      (void)push(actor);
    else
      caf::intrusive_ptr_release(actor);
    actor = nullptr;
  }
  turn_.clear();
  return take_turn();
}

// Those that a turn was taken for and that have not had it yet stay.
bool actor_queue::take_turn() {
  if (!turn_.empty())
    return true;
  const std::lock_guard lock(guard_);
  turn_.swap(waiting_);
  is_idle_ = turn_.empty();
  return !is_idle_;
}

}  // namespace troupe::actors
