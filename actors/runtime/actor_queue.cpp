#include "actors/runtime/actor_queue.hpp"

#include <cstddef>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/resumable.hpp>

namespace troupe::actors {

namespace {

// Messages one actor may handle before the next one, or the thread's sockets, get their turn.
constexpr std::size_t messages_a_turn = 64;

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
    if (actor->resume(&gate_, messages_a_turn) == caf::resumable::resume_later)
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
