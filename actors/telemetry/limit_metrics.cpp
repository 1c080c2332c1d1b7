#include "actors/telemetry/limit_metrics.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors {

namespace {

// These refuse valid requests. Most other limits refuse bad ones, which are no problem of the
// agent.
constexpr std::string_view capacity_limits[] = {"dns_questions_waiting_max",
                                                "dns_recursions_max",
                                                "dns_tcp_connections_max",
                                                "grpc_connections_max",
                                                "link_blocking_queries_max",
                                                "link_inbound_max",
                                                "pool_members_max",
                                                "proxies_max",
                                                "rpc_rate",
                                                "waiting_queries_max"};

void raise_if_at_capacity(std::string_view limit) {
  static log_limit once_a_second;
  if (std::ranges::count(capacity_limits, limit) > 0 && once_a_second.may_tell())
    process_conditions().raise(
        {.kind = condition_kinds::shedding,
         .subject = std::string(limit),
         .title = "The agent on {node} has reached the limit " + std::string(limit),
         .remedy = "limit"},
        std::chrono::seconds{10});
}

// By position in limit_names(). Null: not exported.
std::vector<counter_metric*> make_limit_counters(std::initializer_list<std::string_view> only) {
  std::vector<counter_metric*> counters;
  for (const auto name : messages::limit_names()) {
    auto*& counter = counters.emplace_back();
    if (only.size() == 0 || std::ranges::find(only, name) != only.end())
      counter =
          &process_metrics().counter({"limit.reached", {{"limit", std::string(name)}}},
                                     "Times that something was refused or dropped at this limit.");
  }
  return counters;
}

}  // namespace

void export_limit_metrics(std::initializer_list<std::string_view> only) {
  static const auto counters = make_limit_counters(only);
  messages::limit_observer = [](std::size_t position) {
    if (auto* const counter = counters[position])
      counter->add();
    raise_if_at_capacity(messages::limit_names()[position]);
  };
}

}  // namespace troupe::actors
