#pragma once

#include "messages/result.hpp"

namespace troupe::actors {

// The outcome of the write is unknown: another leader may still commit it.
inline messages::failure leadership_lost() {
  return {messages::errc::failed, "leadership lost while committing log"};
}

}  // namespace troupe::actors
