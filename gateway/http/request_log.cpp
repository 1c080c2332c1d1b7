#include "gateway/http/request_log.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "actors/system/http_text.hpp"
#include "actors/telemetry/log.hpp"
#include "gateway/http/exact_name.hpp"
#include "gateway/http/url.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway {

namespace {

// Longer ones are cut: a line is for people.
constexpr std::size_t url_bytes_max = 4096;
constexpr std::string_view hidden = "<hidden>";

// Where clients of old name a token in the path.
constexpr std::array<std::string_view, 3> token_paths{"/v1/acl/info/", "/v1/acl/destroy/",
                                                      "/v1/acl/clone/"};

bool names_a_token(std::string_view parameter, bool is_name_secret) {
  std::string name;
  return percent_decode(parameter.substr(0, parameter.find('=')), true, name) &&
         (messages::folded(name) == "token" || (is_name_secret && name == exact_name_parameter));
}

// Callers mistake a token's secret for its accessor. The first group of digits still identifies it.
void hide_uuids(std::string& path) {
  constexpr std::size_t length = 36;
  constexpr std::size_t kept = 9;
  for (std::size_t at = 0; at + length <= path.size() && at < url_bytes_max; ++at) {
    if (messages::is_uuid(std::string_view(path).substr(at, length)))
      path.replace(at + kept, length - kept, hidden);
  }
}

struct finished_request {
  const api_request& request;
  std::chrono::nanoseconds latency;
};

}  // namespace

std::string shown_url(std::string_view target) {
  const auto split = std::min(target.find('?'), target.size());
  std::string shown(target.substr(0, split));
  for (const auto path : token_paths) {
    if (shown.starts_with(path))
      shown.replace(path.size(), std::string::npos, hidden);
  }
  if (shown.starts_with("/v1/acl/token") || shown.starts_with("/v1/agent/token"))
    hide_uuids(shown);
  // A cloud auto-join string, with its plain or encoded "=", holds credentials.
  constexpr std::string_view join_path = "/v1/agent/join/";
  if (shown.starts_with(join_path) && actors::percent_decoded(shown).find('=') != std::string::npos)
    shown.replace(join_path.size(), std::string::npos, hidden);
  const bool is_name_secret = shown.starts_with(join_path) || shown.starts_with("/v1/acl/") ||
                              shown.starts_with("/v1/agent/token");
  char before = '?';
  for (auto rest = target.substr(split); !rest.empty(); before = '&') {
    rest.remove_prefix(1);
    const auto parameter = rest.substr(0, rest.find('&'));
    rest.remove_prefix(parameter.size());
    shown += before;
    if (names_a_token(parameter, is_name_secret))
      shown.append(parameter.substr(0, parameter.find('='))).append("=").append(hidden);
    else
      shown.append(parameter);
  }
  if (shown.size() > url_bytes_max)
    shown.replace(url_bytes_max, std::string::npos, "...");
  return shown;
}

}  // namespace troupe::gateway

// Called by the log, and only if the line is wanted.
template <>
struct fmt::formatter<troupe::gateway::finished_request> {
  constexpr auto parse(format_parse_context& context) { return context.begin(); }

  template <class Context>
  auto format(const troupe::gateway::finished_request& finished, Context& context) const {
    const auto& request = finished.request;
    return fmt::format_to(context.out(), "method={} url={} from={} latency={}", request.method_text,
                          troupe::gateway::shown_url(request.target),
                          request.own_asker.empty() ? request.peer.text() : request.own_asker,
                          troupe::messages::to_go_duration(finished.latency));
  }
};

namespace troupe::gateway {

void log_finished(const api_request& request, std::chrono::nanoseconds latency) {
  actors::log::debug("agent.http: Request finished: {}", finished_request{request, latency});
}

}  // namespace troupe::gateway
