#include "gateway/dns/client_rate.hpp"

#include <algorithm>
#include <string_view>

#include "messages/limit_reached.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::dns {

namespace {

constexpr std::size_t network_bytes = 8;
constexpr std::chrono::seconds forget_interval{1};

named_address network_of(named_address client) {
  if (client.length == 16)
    std::fill(client.bytes.begin() + network_bytes, client.bytes.end(), std::uint8_t{0});
  return client;
}

}  // namespace

std::size_t client_rate::hash::operator()(const named_address& address) const {
  return std::hash<std::string_view>()(
      {reinterpret_cast<const char*>(address.bytes.data()), address.bytes.size()});
}

bool client_rate::take_from(std::int64_t& paid_ns, time_point now) const {
  const auto next = rule_.take(paid_ns, actors::steady_ns(now));
  paid_ns = next.value_or(paid_ns);
  return next.has_value();
}

bool client_rate::take(const named_address& client, time_point now) {
  const auto key = network_of(client);
  const auto is_full = [this] {
    return paid_ns_.size() >= messages::limits::dns_clients_counted_max;
  };
  auto known = paid_ns_.find(key);
  if (known == paid_ns_.end()) {
    // Seldom: forged addresses must not make every question cost a walk through the table.
    if (is_full() && now - forgot_at_ >= forget_interval) {
      forgot_at_ = now;
      // Who owes nothing is as good as unknown.
      std::erase_if(paid_ns_,
                    [at = actors::steady_ns(now)](const auto& each) { return each.second <= at; });
    }
    if (is_full()) {
      messages::limit_reached<"dns_clients_counted_max">();
      return take_from(shared_ns_, now);
    }
    known = paid_ns_.emplace(key, 0).first;
  }
  return take_from(known->second, now);
}

}  // namespace troupe::gateway::dns
