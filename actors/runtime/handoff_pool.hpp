// Threads for a fixed group of actors that pass work to each other, and some of which block on the
// disk. When one of them wakes another and then has no message left, the same thread runs the
// other, so a request passes through the whole group without a thread wakeup. There are as many
// threads as actors, so one that blocks delays no message from outside.
//
// An actor that was woken this way waits until the current handler returns. A handler must
// therefore not block after it has sent to the group.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include <caf/fwd.hpp>

namespace troupe::actors {

class handoff_pool {
 public:
  // Starts the threads. To be destroyed after its actors have exited, and before the actor system.
  handoff_pool(caf::actor_system& system, std::size_t actors);
  virtual ~handoff_pool();
  handoff_pool(const handoff_pool&) = delete;
  handoff_pool& operator=(const handoff_pool&) = delete;

  // From any thread. Takes over one reference. A simulation has no threads, and overrides it.
  virtual void schedule(caf::resumable* actor);

 private:
  struct worker;

  void give_to_another_thread(caf::resumable* actor);
  caf::resumable* wait_for_actor(worker& self);
  void run(worker& self);

  static thread_local worker* current;

  std::vector<std::unique_ptr<worker>> workers_;
  std::atomic<bool> is_stopping_{false};
  std::mutex mutex_;
  std::deque<caf::resumable*> runnable_;
  std::vector<worker*> idle_;  // the last one is woken first: its caches are warm
};

}  // namespace troupe::actors
