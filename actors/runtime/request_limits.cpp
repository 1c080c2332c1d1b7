#include "actors/runtime/request_limits.hpp"

#include <algorithm>
#include <array>

#include "actors/telemetry/log.hpp"

namespace troupe::actors {

namespace {

// A burst is worth the rate of so many seconds.
constexpr double burst_seconds = 10;

constexpr std::array<std::string_view, 6> writing{"Propose",         "SessionRenew",
                                                  "OperateRaft",     "FireUserEvent",
                                                  "OperateKeyrings", "UpdateCoordinate"};
// Whoever looks after a server must reach it.
constexpr std::array<std::string_view, 3> unlimited{"RaftStatusQuery", "DatacentersQuery",
                                                    "CancelQuery"};

bool is_one_of(const auto& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

void request_limits::set(limits_mode mode, double reads, double writes) {
  reads_.set(reads, reads * burst_seconds);
  writes_.set(writes, writes * burst_seconds);
  mode_ = mode;
}

messages::result<void> request_limits::admit(std::string_view message, rate_limit::time_point now) {
  const auto mode = mode_.load(std::memory_order_relaxed);
  if (mode == limits_mode::disabled || is_one_of(unlimited, message))
    return {};
  const bool writes_something = is_one_of(writing, message);
  if ((writes_something ? writes_ : reads_).take(now))
    return {};
  const bool enforces = mode == limits_mode::enforcing;
  if (lines_.take(now))
    log::warn(
        "agent.server.rpc-rate-limit: RPC exceeded allowed rate limit: rpc={} "
        "limit_type=global/{} limit_enforced={}",
        message, writes_something ? "write" : "read", enforces);
  if (!enforces)
    return {};
  if (writes_something && leads_ != nullptr && leads_->leads())
    return messages::failure{messages::errc::unavailable,
                             "rate limit exceeded for operation that can only be performed by the "
                             "leader, try again later"};
  return messages::failure{messages::errc::too_many_requests,
                           "rate limit exceeded, try again later or against a different server"};
}

}  // namespace troupe::actors
