#include "gateway/cli/kv_change/health_watch.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "gateway/cli/attention.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace {

// Long enough for an election, or a restart of the agent.
constexpr std::chrono::seconds health_gap_max{15};

messages::result<healthy_count> read_healthy(api_client client, const std::string& service,
                                             std::uint64_t after, std::chrono::milliseconds wait) {
  attention deadline;
  deadline.wait_at_most(wait + health_gap_max);
  client.mind(&deadline);
  api_client::parameters query{{"passing", ""}, {"consistent", ""}};
  if (after != 0) {
    query.emplace_back("index", std::to_string(after));
    query.emplace_back("wait", fmt::format("{}ms", wait.count()));
  }
  const auto response = client.quiet().expect<object_list>(
      "GET", "/v1/health/service/" + escape(service, false), query);
  if (!response)
    return response.error();
  if (response->is_filtered)
    return messages::failure{messages::errc::forbidden,
                             "ACLs hide instances: the token needs service:read on the service, "
                             "and node:read on its nodes",
                             messages::error_reason::permission_denied};
  return healthy_count{response->value.size(), response->index};
}

}  // namespace

messages::result<healthy_count> count_healthy(const api_client& client,
                                              const std::string& service) {
  return read_healthy(client, service, 0, {});
}

messages::result<healthy_count> watch_healthy(const api_client& client, const std::string& service,
                                              std::size_t wanted, std::chrono::nanoseconds time) {
  using std::chrono::milliseconds;
  auto known_at = attention::clock::now();
  const auto end = known_at + time;
  for (std::uint64_t index = 0;;) {
    const auto left = std::chrono::ceil<milliseconds>(end - attention::clock::now());
    // The last read does not block, so it is as of the end.
    const bool is_last = left.count() <= 0;
    auto count = read_healthy(client, service, is_last ? 0 : index,
                              std::clamp(left, milliseconds{1}, milliseconds{2000}));
    const auto now = attention::clock::now();
    if (count && count->instances < wanted)
      return count;
    if (!count && (messages::means_denial(count.error().reason) || now - known_at > health_gap_max))
      return count;
    if (count && now - known_at > health_gap_max + std::chrono::seconds{3})
      return messages::failure{messages::errc::timed_out, "its health was unknown for too long"};
    if (count && is_last)
      return count;
    index = count ? count->index : 0;
    known_at = count ? now : known_at;
    pause_for(milliseconds{count ? 20 : 250});
  }
}

}  // namespace troupe::gateway::cli
