#include "messages/legacy_errors.hpp"

#include <array>
#include <span>

#include <re2/re2.h>

#include "messages/acl/reasons.hpp"
#include "messages/gossip/reasons.hpp"
#include "messages/mesh/reasons.hpp"

namespace troupe::messages {

namespace {

// A pattern matches the whole text, and its fixed words come before any name that a user chooses.
// These are released texts: they do not change when ours are reworded.
struct legacy_text {
  error_reason reason;
  re2::RE2 pattern;
};

error_reason first_matching(std::span<const legacy_text> table, std::string_view text) {
  for (const auto& row : table) {
    if (re2::RE2::FullMatch({text.data(), text.size()}, row.pattern))
      return row.reason;
  }
  return error_reason::none;
}

std::string_view without_hops(std::string_view text) {
  // Consul adds this for each hop.
  constexpr std::string_view forwarded = "rpc error making call: ";
  while (text.starts_with(forwarded))
    text.remove_prefix(forwarded.size());
  return text;
}

error_reason reason_in_text(std::string_view text) {
  using enum error_reason;
  static const std::array<legacy_text, 12> table{{
      {token_not_found, {"(ACL system must be bootstrapped [a-z ]+: )?ACL not found"}},
      {reasons::requested_token_not_found, {"token does not exist: ACL not found"}},
      {reasons::auth_method_not_found, {R"(ACL not found: auth method \C*)"}},
      {acl_unavailable,
       {R"(Permission denied: (no server|the ACL token) [\w ,]+ \(see acl\.down_policy\))"}},
      {permission_denied, {R"(Permission denied(:\C*)?)"}},
      {no_leader, {"No cluster leader|No known Consul servers"}},
      {overloaded, {"the agent or its server is overloaded [a-z ,]+"}},
      {rate_limited, {"(RPC )?rate limit exceeded[a-z ,]*"}},
      {upgrade_not_finalized, {"the write (request has|names) no command"}},
      {reasons::intention_not_legacy, {R"(cannot use legacy intention API \C*)"}},
      {reasons::intention_exists, {R"(Sources\[\d+\] defines \C* more than once)"}},
      {reasons::gossip_not_encrypted,
       {R"((Keyring is empty|No keyring to modify) \(encryption not enabled\))"}},
  }};
  return first_matching(table, without_hops(text));
}

// A denial's text with another status, or the reverse, is a quotation.
error_reason reason_in_text(std::string_view text, bool is_forbidden) {
  using enum error_reason;
  const auto found = reason_in_text(text);
  if (is_forbidden == (means_denial(found) || found == reasons::requested_token_not_found ||
                       found == reasons::auth_method_not_found))
    return found;
  return none;
}

}  // namespace

error_reason legacy_reason(const failure& why) {
  return reason_in_text(why.detail, why.code == errc::forbidden);
}

failure consul_rpc_failure(std::string_view text) {
  struct coded_text {
    errc code;
    re2::RE2 pattern;  // its group is the failure's detail
  };
  static const std::array<coded_text, 13> table{{
      {errc::no_leader,
       {"(No cluster leader|Not ready to serve consistent reads|Raft leader not found in [a-z "
        "]+)"}},
      {errc::no_leader,
       {R"(((?:[\w ]+: )*(?:node is not the leader|leadership transfer in progress)))"}},
      {errc::not_sent, {R"(rpc error getting client: (\C*))"}},
      {errc::maybe_done,
       {R"(((?:[\w ]+: )*(?:leadership lost [a-z ]+|raft is already shutdown)))"}},
      {errc::maybe_done,
       {R"(((?:unexpected )?EOF|stream closed|session shutdown|i/o deadline reached))"}},
      {errc::maybe_done, {R"((connection (?:reset|write timeout)|(?:read|write) tcp \C*))"}},
      {errc::no_path, {"(No path to datacenter)"}},
      {errc::no_server, {"(Remote DC has no server currently reachable)"}},
      {errc::overloaded, {"((?:rate limit exceeded|Rate limit reached)[a-z ,]*)"}},
      {errc::unknown_request, {R"((rpc: can't find (?:method|service) \C*))"}},
      {errc::unauthorized, {"(ACL support disabled)"}},
      {errc::not_found, {R"((Query not found|Intention not found))"}},
      {errc::forbidden,
       {R"(((?:[\w ]+: )*(?:Permission denied|ACL not found|ACL bootstrap no longer allowed)\C*))"}},
  }};
  text = without_hops(text);
  failure why{errc::failed, std::string(text)};
  for (const auto& row : table) {
    if (re2::RE2::FullMatch({text.data(), text.size()}, row.pattern, &why.detail)) {
      why.code = row.code;
      break;
    }
  }
  why.reason = legacy_reason(why);
  return why;
}

error_reason result_reason(std::uint32_t sent, std::string_view text) {
  return sent != 0 ? reason_numbered(sent) : reason_in_text(text);
}

error_reason login_reason(const failure& why) {
  const bool is_bare =
      why.reason == error_reason::permission_denied && why.detail == "Permission denied";
  return is_bare ? reasons::no_binding_rule : why.reason;
}

error_reason response_reason(std::string_view sent, int status, std::string_view body) {
  return sent.empty() ? reason_in_text(body, status == 403) : reason_named(sent);
}

error_reason problem_reason(std::string_view sent, std::string_view problem) {
  using enum error_reason;
  static const std::array<legacy_text, 4> table{{
      {permission_denied, {R"((Permission denied|the token lacks )\C*)"}},
      {reasons::no_peering, {R"(no peering "\C*)"}},
      {reasons::not_exported, {R"(the peer does not export \C*)"}},
      {reasons::no_mesh_gateway, {R"([\w-]+ has no mesh gateway)"}},
  }};
  return sent.empty() ? first_matching(table, problem) : reason_named(sent);
}

}  // namespace troupe::messages
