#include "gateway/cli/kv_change/health_watch.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "gateway/cli/attention.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace {

using std::chrono::milliseconds;

// Long enough for an election, or a restart of the agent.
constexpr std::chrono::seconds health_gap_max{15};

void count_instance(const json_object& instance, service_health& health) {
  bool has_own_check = false;
  bool is_absent = false;
  bool passes = true;
  for (const auto& check : objects_in(instance, "Checks")) {
    const auto id = text_at(check, "CheckID");
    const bool is_passing = text_at(check, "Status") == "passing";
    const bool is_about_presence = id == messages::serf_health_id ||
                                   id == messages::node_maintenance_id ||
                                   id.starts_with(messages::service_maintenance_prefix);
    has_own_check = has_own_check || (!is_about_presence && !text_at(check, "ServiceID").empty());
    is_absent = is_absent || (is_about_presence && !is_passing);
    passes = passes && is_passing;
  }
  ++health.registered;
  if (!has_own_check)
    ++health.unchecked;
  else if (!is_absent)
    ++(passes ? health.healthy : health.failing);
}

// Blocks on `index` unless it is 0, and updates it. With ?passing, the query would fail over to
// another datacenter.
messages::result<service_health> read_health_after(api_client client, const std::string& service,
                                                   std::uint64_t& index, milliseconds wait) {
  attention deadline;
  deadline.wait_at_most(wait + health_gap_max);
  client.mind(&deadline);
  api_client::parameters query{{"consistent", ""}};
  if (index != 0) {
    query.emplace_back("index", std::to_string(index));
    query.emplace_back("wait", fmt::format("{}ms", wait.count()));
  }
  const auto response = client.quiet().expect<object_list>(
      "GET", "/v1/health/service/" + escape(service, false), query);
  index = response ? response->index : 0;
  if (!response)
    return response.error();
  if (response->is_filtered)
    return messages::failure{messages::errc::forbidden,
                             "ACLs hide instances of " + service +
                                 ": the token needs service:read on it, and node:read on its nodes",
                             messages::error_reason::permission_denied};
  service_health health;
  for (const auto& each : response->value)
    count_instance(each, health);
  return health;
}

struct health_cursor {
  service_watch* watch;
  attention::clock::time_point known_at;
  std::uint64_t index = 0;
};

// Retries through a short gap.
messages::result<service_health> next_health(const api_client& client, health_cursor& cursor,
                                             milliseconds wait) {
  for (;;) {
    auto health = read_health_after(client, cursor.watch->goal().name(), cursor.index, wait);
    const auto now = attention::clock::now();
    if (health && now - cursor.known_at > health_gap_max + std::chrono::seconds{3})
      return messages::failure{messages::errc::timed_out, "the health was unknown for too long"};
    if (health)
      cursor.known_at = now;
    if (health || messages::means_denial(health.error().reason) ||
        now - cursor.known_at > health_gap_max)
      return health;
    pause_for(milliseconds{250});
  }
}

}  // namespace

messages::result<service_health> read_health(const api_client& client, const std::string& service) {
  std::uint64_t index = 0;
  return read_health_after(client, service, index, {});
}

messages::result<const service_watch*> watch_health(const api_client& client,
                                                    std::vector<service_watch>& services,
                                                    std::chrono::nanoseconds time) {
  const auto start = attention::clock::now();
  std::vector<health_cursor> cursors;
  cursors.reserve(services.size());
  for (auto& each : services)
    cursors.push_back({&each, start});
  // The services take turns, and share this time to block.
  const auto wait_max = milliseconds{2000} / std::max<std::int64_t>(std::ssize(services), 1);
  for (bool is_last = false; !is_last; pause_for(milliseconds{20})) {
    const auto left = std::chrono::ceil<milliseconds>(start + time - attention::clock::now());
    is_last = left.count() <= 0;
    for (auto& each : cursors) {
      if (is_last)  // it does not block, so it is as of the end
        each.index = 0;
      const auto health = next_health(client, each, std::clamp(left, milliseconds{1}, wait_max));
      if (!health)
        return health.error();
      if (!each.watch->observe(*health, is_last))
        return static_cast<const service_watch*>(each.watch);
    }
  }
  return static_cast<const service_watch*>(nullptr);
}

}  // namespace troupe::gateway::cli
