// For actors that hold requests open: when to authorize them again.
#pragma once

#include <algorithm>
#include <chrono>

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/runtime/actor_services.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors {

// Runs `work` on the actor whenever permissions may have changed. The subscription keeps the actor
// alive until it is told to exit, which destroys its state.
inline access_control::subscription on_access_change(actor_services& actor,
                                                     std::function<void()> work) {
  const auto& rules = actor.own_node().access;
  return rules ? rules->subscribe(actor.poster(std::move(work))) : nullptr;
}

// Shortens a wait so that it ends just after the caller's token expires.
inline std::chrono::nanoseconds until_expiry(const access_rules& rules,
                                             const messages::RequestContext& context,
                                             std::chrono::nanoseconds wait) {
  if (!rules)
    return wait;
  const auto who = rules->find(context);
  if (!who || (*who)->expires_at_ns == 0)
    return wait;
  const std::chrono::nanoseconds left{(*who)->expires_at_ns - unix_now_ns()};
  return std::min(wait, left + std::chrono::milliseconds{1});
}

}  // namespace troupe::actors
