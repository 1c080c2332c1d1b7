// How many requests a server takes: limits.request_limits. One for the whole process, asked where
// requests come in: of clients at the gateway, of other nodes at the links. What the server does by
// itself is not counted. Any thread.
#pragma once

#include <atomic>
#include <string_view>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/limits_mode.hpp"
#include "actors/rpc/rate_limit.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class request_limits {
 public:
  // Outlives this; null: it never leads.
  explicit request_limits(const leadership* leads = nullptr) : leads_(leads) {}

  // Rates a second; below 0: without a bound.
  void set(limits_mode mode, double reads, double writes);

  // `message`: the name of the request's type. Fails with errc::too_many_requests if another server
  // may take it, else with errc::unavailable.
  messages::result<void> admit(std::string_view message, rate_limit::time_point now);

 private:
  const leadership* leads_;
  std::atomic<limits_mode> mode_{limits_mode::disabled};
  rate_limit reads_;
  rate_limit writes_;
  rate_limit lines_{1, 1};  // of the log
};

}  // namespace troupe::actors
