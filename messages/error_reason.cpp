#include "messages/error_reason.hpp"

#include <algorithm>
#include <array>

namespace troupe::messages {

namespace {

constexpr auto reason_names = std::to_array<std::string_view>({
    "none",
    "state_incomplete",
    "state_outdated",
    "state_behind",
    "other_cluster",
    "permission_denied",
    "token_not_found",
    "acl_unavailable",
    "requested_token_not_found",
    "auth_method_not_found",
    "no_binding_rule",
    "no_leader",
    "overloaded",
    "rate_limited",
    "intention_exists",
    "intention_not_legacy",
    "gossip_not_encrypted",
    "no_peering",
    "not_exported",
    "no_mesh_gateway",
    "version_mismatch",
    "address_space_limit",
    "unreadable_snapshot",
    "help_requested",
    "no_response",
    "handshake_rejected",
    "certificate_unverified",
    "handshake_failed",
    "upgrade_not_finalized",
    "servers_not_upgraded",
    "sync_failed",
    "disk_full",
    "node_conflict",
    "server_silent",
    "not_tracked",
    "history_gone",
    "concurrent_change",
    "key_locked",
    "would_empty_prefix",
    "quota_exceeded",
});
static_assert(reason_names[static_cast<std::size_t>(error_reason::quota_exceeded)] ==
              reason_names.back());

}  // namespace

std::string_view reason_name(error_reason reason) {
  const auto number = static_cast<std::size_t>(reason);
  return reason_names[number < reason_names.size() ? number : 0];
}

error_reason reason_named(std::string_view name) {
  return reason_numbered(
      static_cast<std::uint32_t>(std::ranges::find(reason_names, name) - reason_names.begin()));
}

error_reason reason_numbered(std::uint32_t number) {
  return number < reason_names.size() ? static_cast<error_reason>(number) : error_reason::none;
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
