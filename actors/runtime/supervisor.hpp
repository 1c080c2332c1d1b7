// Owns a node's actors. CAF ends an actor on an unhandled error message, and the process would live
// on without it.
#pragma once

#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/error.hpp>

namespace troupe::actors {

// One for each process, on its main thread.
class supervisor {
 public:
  template <class Handle>
  Handle own(Handle actor) {
    add(caf::actor_cast<caf::strong_actor_ptr>(actor));
    return actor;
  }
  // From here on, actors may fail because others have stopped.
  static void expect_exits();
  // In the reverse order of own(), without waiting.
  void stop();

 private:
  void add(caf::strong_actor_ptr actor);

  std::vector<caf::strong_actor_ptr> actors_;
};

// Of each metered_actor, owned or not. While a supervisor runs, an exit with an error is fatal.
void check_exit(const char* actor, const caf::error& reason);

}  // namespace troupe::actors
