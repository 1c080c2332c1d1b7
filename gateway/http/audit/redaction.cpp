#include "gateway/http/audit/redaction.hpp"

#include <algorithm>
#include <array>

#include "actors/authorization/agent_tokens.hpp"
#include "gateway/http/routes.hpp"
#include "gateway/http/url.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway {

namespace {

constexpr const char* redacted = "<hidden>";
constexpr std::size_t audited_bytes_max = 1024;

// An unknown path may be anything, such as the legacy /v1/acl/info/SECRET. Leading words are kept.
std::string audited_unknown_path(std::string_view path) {
  constexpr int segments_max = 3;
  constexpr std::size_t word_bytes_max = 16;
  std::size_t kept = 0;
  for (int i = 0; i < segments_max && kept < path.size(); ++i) {
    const auto end = std::min(path.find('/', kept + 1), path.size());
    if (end - kept > word_bytes_max)
      break;
    kept = end;
  }
  return kept == path.size() ? std::string(path)
                             : std::string(path.substr(0, kept)) + "/" + redacted;
}

// "ID" or "ID/action".
std::string audited_id_and_action(std::string_view tail) {
  const auto id = tail.substr(0, tail.find('/'));
  const auto action = tail.substr(id.size());
  const bool is_known =
      action.empty() || action == "/clone" || action == "/execute" || action == "/explain";
  return audited_id(id) + (is_known ? std::string(action) : std::string("/") + redacted);
}

}  // namespace

std::string audited_text(std::string_view text, std::string_view caller_secret) {
  // Only a UUID is searched for. Otherwise a caller could hide any name by sending it as its token.
  const bool is_searched = messages::is_uuid(caller_secret);
  std::string shown;
  while (!text.empty() && shown.size() < audited_bytes_max) {
    if (is_searched && text.starts_with(caller_secret)) {
      shown += redacted;
      text.remove_prefix(caller_secret.size());
      continue;
    }
    shown += text.front();
    text.remove_prefix(1);
    if (shown.ends_with("?token=") || shown.ends_with("&token=") || shown.ends_with(";token="))
      return shown + redacted;
  }
  return text.empty() ? shown : shown + "...";
}

std::string audited_id(std::string_view id) {
  return std::string(id.substr(0, messages::is_uuid(id) ? id.find('-') + 1 : 0)) + redacted;
}

std::string audited_path(const api_request& request) {
  // A path that was routed is shown as it was routed: a key may begin with "../".
  auto path = request.tail_at > 0 ? request.path : clean_path(request.path);
  const auto* found = find_route(path);
  if (found == nullptr)
    return audited_unknown_path(path);
  const std::string prefix(found->pattern);
  const auto tail = std::string_view(path).substr(std::min(prefix.size(), path.size()));
  if (tail.empty())
    return path;
  // Callers mistake a token's secret for its accessor. A prepared query's ID lets anyone run it.
  if (prefix == "/v1/acl/token/" ||
      (prefix == "/v1/query/" && messages::is_uuid(tail.substr(0, tail.find('/')))))
    return prefix + audited_id_and_action(tail);
  if (prefix == "/v1/agent/token/" && !actors::find_agent_token(tail))
    return prefix + redacted;
  // A cloud auto-join string holds credentials.
  if (prefix == "/v1/agent/join/" && tail.find('=') != std::string_view::npos)
    return prefix + redacted;
  return path;
}

std::vector<query_parameter> audited_parameters(const api_request& request) {
  constexpr auto names = std::to_array<std::string_view>(
      {"acquire",   "address", "at",   "before", "cas",   "dc",      "dry-run",
       "enable",    "force",   "from", "id",     "key",   "keys",    "max-age",
       "max-bytes", "name",    "node", "prefix", "prune", "recurse", "release",
       "service",   "stream",  "tag",  "to",     "wan"});
  std::vector<query_parameter> shown;
  for (const auto name : names) {
    // Only the operator endpoints take an ID, which is a server's. A stray key could be gossip's.
    if (request.has(name) && (name != "key" || request.path.starts_with("/v1/kv-")) &&
        (name != "id" || request.path.starts_with("/v1/operator/")))
      shown.push_back({std::string(name), std::string(request.value(name))});
  }
  return shown;
}

}  // namespace troupe::gateway
