#include "actors/runtime/handoff_pool.hpp"

#include <optional>
#include <shared_mutex>
#include <thread>
#include <utility>

#include <caf/resumable.hpp>

#include "actors/runtime/bell.hpp"
#include "actors/runtime/pool_gate.hpp"
#include "actors/runtime/watchdog/thread_watch.hpp"
#include "actors/system/thread_heap.hpp"

namespace troupe::actors {

struct handoff_pool::worker {
  worker(handoff_pool& owner, caf::actor_system& system) : pool(&owner), gate(system) {}

  handoff_pool* pool;
  pool_gate gate;
  bell wakeup;
  std::shared_mutex ringing;       // shared by callers: the pool may end before they return
  caf::resumable* next = nullptr;  // woken by the handler that this thread is running
  std::optional<thread_watch> watch;
  std::thread thread;
};

thread_local handoff_pool::worker* handoff_pool::current = nullptr;

handoff_pool::handoff_pool(caf::actor_system& system, std::size_t actors) {
  for (std::size_t n = 0; n < actors; ++n) {
    auto* const self = workers_.emplace_back(std::make_unique<worker>(*this, system)).get();
    self->thread = std::thread([this, self] { run(*self); });
  }
}

handoff_pool::~handoff_pool() {
  is_stopping_ = true;
  for (const auto& each : workers_)
    each->wakeup.ring();
  for (const auto& each : workers_) {
    each->thread.join();
    const std::lock_guard await_callers(each->ringing);
  }
  // Releasing an actor may schedule another.
  while (!runnable_.empty()) {
    auto* const actor = runnable_.front();
    runnable_.pop_front();
    caf::intrusive_ptr_release(actor);
  }
}

void handoff_pool::schedule(caf::resumable* actor) {
  if (current != nullptr && current->pool == this && current->next == nullptr)
    current->next = actor;
  else
    give_to_another_thread(actor);
}

void handoff_pool::give_to_another_thread(caf::resumable* actor) {
  std::unique_lock lock(mutex_);
  runnable_.push_back(actor);
  if (idle_.empty())
    return;  // a thread is between two actors
  auto* const sleeper = idle_.back();
  idle_.pop_back();
  const std::shared_lock keep_alive(sleeper->ringing);
  lock.unlock();  // or the thread would wake only to wait for the lock
  sleeper->wakeup.ring();
}

caf::resumable* handoff_pool::wait_for_actor(worker& self) {
  collect_heap_if_due();
  while (!is_stopping_) {
    std::unique_lock lock(mutex_);
    if (!runnable_.empty()) {
      auto* const actor = runnable_.front();
      runnable_.pop_front();
      return actor;
    }
    idle_.push_back(&self);
    lock.unlock();
    self.watch->set_idle(true);
    self.wakeup.wait();
    self.watch->set_idle(false);
  }
  return nullptr;
}

// One message at a time: the next may block, so an actor that the last one woke must not wait for
// it.
void handoff_pool::run(worker& self) {
  current = &self;
  self.watch.emplace("raft", nullptr);
  auto* actor = wait_for_actor(self);
  while (actor != nullptr && !is_stopping_) {
    self.watch->note_progress();
    if (actor->resume(&self.gate, 1) == caf::resumable::resume_later) {
      if (self.next != nullptr)
        give_to_another_thread(std::exchange(self.next, nullptr));
      continue;
    }
    caf::intrusive_ptr_release(actor);
    actor = self.next != nullptr ? std::exchange(self.next, nullptr) : wait_for_actor(self);
  }
  self.watch.reset();
  current = nullptr;
  if (actor != nullptr)
    caf::intrusive_ptr_release(actor);
}

}  // namespace troupe::actors
