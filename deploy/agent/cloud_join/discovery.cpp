#include "deploy/agent/cloud_join/discovery.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/cloud_join/providers.hpp"

namespace troupe::agent::cloud_join {

namespace {

messages::result<address_list> ask_provider(const cloud_entry& entry, api_session& session) {
  session.hide(entry["secret_access_key"]);
  session.hide(entry["session_token"]);
  const auto provider = entry["provider"];
  if (provider == "aws")
    return discover_aws(entry, session);
  if (provider == "azure")
    return discover_azure(entry, session);
  return provider == "gce" ? discover_gce(entry, session) : discover_k8s(entry, session);
}

address_list usable_addresses(std::span<const std::string> listed) {
  address_list all(listed.begin(), listed.end());
  // Instances that lack the wanted kind of address yield empty ones.
  std::erase_if(all, [](const std::string& each) { return !is_ip_endpoint(each); });
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace

std::vector<std::string> discover(std::string_view entry_text, std::string_view purpose,
                                  const cancel_check& is_canceled,
                                  const discovery_observer& observer) {
  static constexpr auto progress_interval = 2s;
  constexpr std::size_t logged_max = 20;
  std::vector<std::string> already_reported;
  const auto entry = parse_cloud_entry(entry_text, already_reported);
  const auto provider = entry ? (*entry)["provider"] : "unknown";
  auto next_report = actors::steady_now() + progress_interval;
  std::size_t reported = 0;
  // The session polls this function while it waits for a response.
  api_session session(
      [&] {
        if (reported < session.found.size() && actors::steady_now() >= next_report) {
          observer.on_progress(usable_addresses(std::span(session.found).subspan(reported)));
          reported = session.found.size();
          next_report = actors::steady_now() + progress_interval;
        }
        return is_canceled();
      },
      cloud_discovery_timeout);
  const auto listed = entry ? ask_provider(*entry, session) : entry.error();
  if (is_canceled())
    return {};
  auto found = usable_addresses(listed ? *listed : session.found);
  if (!listed) {
    actors::log::error("agent: Cannot discover address: cluster={} provider={} error={}", purpose,
                       provider, session.printable(listed.error().detail));
    observer.on_failure(!found.empty());
    if (found.empty())
      return {};
  }
  const auto logged = std::span(found).first(std::min(found.size(), logged_max));
  actors::log::info("agent: Discovered servers: cluster={} provider={} count={} servers=[{}]",
                    purpose, provider, found.size(), fmt::format("{}", fmt::join(logged, " ")));
  return found;
}

}  // namespace troupe::agent::cloud_join
