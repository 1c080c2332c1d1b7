// Actors that wait to be resumed on one thread. A thread that has none left says so here, and
// whoever brings it the next one wakes it: once, and with no lock held that it needs.
#pragma once

#include <mutex>
#include <vector>

#include <caf/fwd.hpp>

#include "actors/runtime/pool_gate.hpp"

namespace troupe::actors {

class actor_queue {
 public:
  explicit actor_queue(caf::actor_system& system) : gate_(system) {}
  ~actor_queue();  // lets go of those that wait
  actor_queue(const actor_queue&) = delete;
  actor_queue& operator=(const actor_queue&) = delete;

  // From any thread. Takes over one reference. True: the thread has nothing to do and is to be
  // woken.
  [[nodiscard]] bool push(caf::resumable* actor);

  // On the thread: each that waits gets its turn. False: none is left, and push() will say so.
  bool resume_all();

 private:
  bool take_turn();

  pool_gate gate_;
  std::mutex guard_;
  std::vector<caf::resumable*> waiting_;
  bool is_idle_ = true;
  std::vector<caf::resumable*> turn_;  // the thread's own
};

}  // namespace troupe::actors
