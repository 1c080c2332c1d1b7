// The session keeper's core behind a lock, so that a router can renew a session on its own thread.
// A renewal only postpones a deadline, so the keeper need not hear of it.
#pragma once

#include <mutex>

#include "actors/session/session_core.hpp"

namespace troupe::actors::session {

class shared_session_core {
 public:
  class locked {
   public:
    explicit locked(shared_session_core& of) : lock_(of.mutex_), core_(&of.core_) {}
    session_core* operator->() const { return core_; }

   private:
    std::lock_guard<std::recursive_mutex> lock_;
    session_core* core_;
  };

  // The lock lasts until the end of the expression.
  locked operator->() { return locked(*this); }

 private:
  std::recursive_mutex mutex_;  // an expression may have two calls
  session_core core_;
};

}  // namespace troupe::actors::session
