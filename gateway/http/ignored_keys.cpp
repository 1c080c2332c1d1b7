#include "gateway/http/ignored_keys.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "gateway/http/read_options.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/field_names.hpp"
#include "messages/json/json_plan.hpp"
#include "messages/json/json_scanner.hpp"

namespace troupe::gateway {

void warn_of_ignored_keys(const api_request& http, const m::json::ignored_keys& ignored) {
  constexpr std::size_t shown_bytes = 256;
  static actors::log_limit warnings;
  if (ignored.empty() || !warnings.may_tell())
    return;
  std::string keys;
  for (const auto& key : ignored)
    keys += (keys.empty() ? "" : ", ") + key;
  actors::log::warn("agent.http: Ignored keys in the request body: path={} from={} keys={}",
                    http.path, http.peer.text(), m::go_quote(keys.substr(0, shown_bytes)));
}

m::result<void> decode_body_and_warn(const api_request& http, google::protobuf::Message& into,
                                     m::json_read_options options) {
  m::json::ignored_keys ignored;
  const auto value = m::json::scan_value(http.body);
  const auto& plan = m::json::plan_of(*into.GetDescriptor());
  const auto read = value ? m::json::read_message(*value, into, plan, options, &ignored)
                          : m::result<void>(value.error());
  if (!read)
    return m::failure{m::errc::bad_request, "Request decode failed: " + read.error().detail};
  const bool has_token =
      std::ranges::any_of(ignored, [](const auto& key) { return m::hcl::plain(key) == "token"; });
  if (has_token && !http.default_token.empty() && token_of(http) == http.default_token &&
      http.token != http.default_token)
    return m::failure{m::errc::bad_request,
                      "Token in the body does not authorize the request, which would use the "
                      "agent's default token. Send it in the X-Consul-Token header, or remove it."};
  warn_of_ignored_keys(http, ignored);
  return {};
}

}  // namespace troupe::gateway
