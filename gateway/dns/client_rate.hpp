// How often each client may do what costs others: a rate_rule for each address, in a table that
// does not grow. Addresses of one IPv6 network (/64) are one client. Pure: the time comes in.
#pragma once

#include <chrono>
#include <cstdint>
#include <unordered_map>

#include "actors/rpc/rate_limit.hpp"
#include "gateway/dns/asked_name.hpp"

namespace troupe::gateway::dns {

class client_rate {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  client_rate(int per_second, int burst) : rule_(actors::rate_rule::of(per_second, burst)) {}

  // False: not now. Once too many clients are known at the same time, new ones count as one.
  bool take(const named_address& client, time_point now);
  std::size_t clients() const { return paid_ns_.size(); }

 private:
  struct hash {
    std::size_t operator()(const named_address& address) const;
  };

  bool take_from(std::int64_t& paid_ns, time_point now) const;

  actors::rate_rule rule_;
  std::unordered_map<named_address, std::int64_t, hash> paid_ns_;
  std::int64_t shared_ns_ = 0;
  time_point forgot_at_;
};

}  // namespace troupe::gateway::dns
