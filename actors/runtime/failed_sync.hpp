// After a failed fsync the disk's content is unknown, and a retry may report a false success.
#pragma once

#include "actors/runtime/fatal.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors {

// Returns any other outcome.
inline messages::result<void> exit_if_sync_failed(messages::result<void> outcome) {
  if (!outcome && outcome.error().reason == messages::error_reason::sync_failed)
    fatal(outcome.error().detail + "; check the disk, then start the agent again");
  return outcome;
}

}  // namespace troupe::actors
