#include "actors/runtime/exceptions.hpp"

#include <exception>

#include "actors/telemetry/log.hpp"

namespace troupe::actors {

void exceptions_are_fatal(caf::scheduled_actor& self) {
  self.set_exception_handler([&self](std::exception_ptr& thrown) -> caf::error {
    log::error("agent: unexpected exception in the actor {}", self.name());
    try {
      std::rethrow_exception(thrown);
    } catch (...) {
      std::terminate();  // its handler reports the current exception
    }
  });
}

}  // namespace troupe::actors
