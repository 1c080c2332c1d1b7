#include "messages/error_reason.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <span>

#include "messages/acl/reasons.hpp"
#include "messages/gossip/reasons.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/quota_feature.hpp"
#include "messages/mesh/reasons.hpp"

namespace troupe::messages {

namespace {

constexpr std::pair<error_reason, std::string_view> shared_reasons[] = {
    {error_reason::none, "none"},
    {error_reason::state_incomplete, "state_incomplete"},
    {error_reason::state_outdated, "state_outdated"},
    {error_reason::state_behind, "state_behind"},
    {error_reason::other_cluster, "other_cluster"},
    {error_reason::permission_denied, "permission_denied"},
    {error_reason::token_not_found, "token_not_found"},
    {error_reason::acl_unavailable, "acl_unavailable"},
    {error_reason::no_leader, "no_leader"},
    {error_reason::overloaded, "overloaded"},
    {error_reason::rate_limited, "rate_limited"},
    {error_reason::version_mismatch, "version_mismatch"},
    {error_reason::address_space_limit, "address_space_limit"},
    {error_reason::unreadable_snapshot, "unreadable_snapshot"},
    {error_reason::help_requested, "help_requested"},
    {error_reason::no_response, "no_response"},
    {error_reason::handshake_rejected, "handshake_rejected"},
    {error_reason::certificate_unverified, "certificate_unverified"},
    {error_reason::handshake_failed, "handshake_failed"},
    {error_reason::upgrade_not_finalized, "upgrade_not_finalized"},
    {error_reason::servers_not_upgraded, "servers_not_upgraded"},
    {error_reason::sync_failed, "sync_failed"},
    {error_reason::disk_full, "disk_full"},
    {error_reason::node_conflict, "node_conflict"},
    {error_reason::server_silent, "server_silent"},
};

constexpr std::span<const named_reason> feature_reasons[] = {
    reasons::of_login, reasons::of_mesh, reasons::of_gossip, reasons::of_kv_history,
    reasons::of_quota};

// By number. A number or a name that is used twice does not compile.
constexpr auto reason_names = [] {
  std::array<std::string_view, 256> names{};
  const auto add = [&names](error_reason reason, std::string_view name) {
    auto& slot = names[static_cast<std::size_t>(reason)];
    if (!slot.empty() || std::ranges::count(names, name) > 0)
      std::abort();
    slot = name;
  };
  for (const auto& [reason, name] : shared_reasons)
    add(reason, name);
  for (const auto feature : feature_reasons) {
    for (const auto& each : feature)
      add(each, each.name);
  }
  return names;
}();

}  // namespace

std::string_view reason_name(error_reason reason) {
  return reason_names[static_cast<std::size_t>(
      reason_numbered(static_cast<std::uint32_t>(reason)))];
}

error_reason reason_named(std::string_view name) {
  return reason_numbered(
      static_cast<std::uint32_t>(std::ranges::find(reason_names, name) - reason_names.begin()));
}

error_reason reason_numbered(std::uint32_t number) {
  const bool is_known = number < reason_names.size() && !reason_names[number].empty();
  return is_known ? static_cast<error_reason>(number) : error_reason::none;
}

error_reason effective_reason(const failure& why) {
  if (why.reason != error_reason::none)
    return why.reason;
  switch (why.code) {
    case errc::forbidden:
      return error_reason::permission_denied;
    case errc::no_leader:
      return error_reason::no_leader;
    default:
      return error_reason::none;
  }
}

bool means_denial(error_reason reason) {
  using enum error_reason;
  return reason == permission_denied || reason == token_not_found || reason == acl_unavailable;
}

bool means_no_leader(error_reason reason) {
  using enum error_reason;
  return reason == no_leader || reason == state_incomplete || reason == state_outdated ||
         reason == state_behind;
}

}  // namespace troupe::messages
