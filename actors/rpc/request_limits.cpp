#include "actors/rpc/request_limits.hpp"

#include "actors/rpc/request_type.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors {

namespace {

// A burst is worth the rate of so many seconds.
constexpr double burst_seconds = 10;

}  // namespace

void request_limits::set(limits_mode mode, double reads, double writes) {
  reads_.set(reads, reads * burst_seconds);
  writes_.set(writes, writes * burst_seconds);
  mode_ = mode;
}

messages::result<void> request_limits::admit(std::string_view message, rate_limit::time_point now) {
  const auto mode = mode_.load(std::memory_order_relaxed);
  if (mode == limits_mode::disabled)
    return {};
  const auto* type = find_request_type(message);
  const auto rate = type != nullptr ? type->is.rate : rate_class::read;
  if (rate == rate_class::exempt)
    return {};
  const bool writes_something = rate == rate_class::write;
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
  if (writes_something)
    messages::limit_reached<"write_rate">();
  else
    messages::limit_reached<"read_rate">();
  if (writes_something && leads_ != nullptr && leads_->leads())
    return messages::failure{messages::errc::unavailable,
                             "rate limit exceeded for operation that can only be performed by the "
                             "leader, try again later",
                             messages::error_reason::rate_limited};
  return messages::failure{messages::errc::too_many_requests,
                           "rate limit exceeded, try again later or against a different server",
                           messages::error_reason::rate_limited};
}

}  // namespace troupe::actors
