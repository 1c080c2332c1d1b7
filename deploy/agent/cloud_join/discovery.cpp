#include "deploy/agent/cloud_join/discovery.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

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

}  // namespace

std::vector<std::string> discover(std::string_view entry_text, std::string_view purpose,
                                  const cancel_check& is_canceled) {
  constexpr std::size_t logged_max = 20;
  std::vector<std::string> already_reported;
  const auto entry = parse_cloud_entry(entry_text, already_reported);
  const auto provider = entry ? (*entry)["provider"] : "unknown";
  api_session session(is_canceled);
  auto found = entry ? ask_provider(*entry, session) : entry.error();
  if (is_canceled())
    return {};
  if (!found) {
    actors::log::error("agent: Cannot discover address: cluster={} provider={} error={}", purpose,
                       provider, session.printable(found.error().detail));
    return {};
  }
  // Instances that lack the wanted kind of address yield empty ones.
  std::erase_if(*found, [](const std::string& each) { return !is_ip_endpoint(each); });
  std::ranges::sort(*found);
  found->erase(std::unique(found->begin(), found->end()), found->end());
  const auto logged = std::span(*found).first(std::min(found->size(), logged_max));
  actors::log::info("agent: Discovered servers: cluster={} provider={} count={} servers=[{}]",
                    purpose, provider, found->size(), fmt::format("{}", fmt::join(logged, " ")));
  return *std::move(found);
}

}  // namespace troupe::agent::cloud_join
