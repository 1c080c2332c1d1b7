#include "deploy/agent/proxy/config_watch.hpp"

#include <algorithm>

#include "actors/runtime/backoff.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::agent {

namespace {

constexpr std::chrono::milliseconds poll_retry_min{100};
constexpr actors::backoff poll_backoff{poll_retry_min, std::chrono::milliseconds{1600}, 25};
// Each response is also the agent's heartbeat.
constexpr std::chrono::seconds poll_wait{5};
constexpr std::chrono::seconds poll_timeout{13};
constexpr std::chrono::seconds first_poll_timeout{60};

messages::result<messages::ProxyConfig> poll_config(agent_requests& agent, proxy_subject& subject,
                                                    const std::string& version, bool is_running) {
  if (subject.proxy_id.empty() && !subject.described) {
    auto found = subject.gateway_name ? agent.find_gateway(*subject.gateway_name)
                                      : agent.find_sidecar(subject.sidecar_for);
    if (!found)
      return found.error();
    subject.proxy_id = *std::move(found);
  }
  const std::string path = "/v1/agent/connect/proxy";
  const gateway::cli::api_client::parameters query{
      {"version", version},
      {"wait", fmt::format("{}s", poll_wait.count())},
      {"patch", "true"},
      {"transparent", subject.is_transparent ? "true" : "false"},
      {"running", is_running ? "true" : "false"}};
  const auto timeout = is_running ? poll_timeout : first_poll_timeout;
  const auto body =
      subject.described
          ? agent.send("POST", path, query, messages::to_json(*subject.described), timeout)
          : agent.send("GET", path + '/' + gateway::cli::escape(subject.proxy_id, false), query, {},
                       timeout);
  if (!body)
    return body.error();
  messages::ProxyConfig config;
  // The parser's message could quote the private key.
  if (!messages::from_json(*body, config, {.ignore_unknown = true}) || config.version().empty())
    return messages::failure{messages::errc::io, "the response is not a proxy configuration"};
  if (config.has_patch())
    return config;
  if (const auto& kind = config.service().kind(); subject.gateway_name && kind != "mesh-gateway")
    return messages::failure{
        messages::errc::forbidden,
        fmt::format("{} is registered as {}, not as mesh-gateway", subject.proxy_id, kind)};
  return config;
}

}  // namespace

void watch_proxy_config(agent_requests& agent, proxy_subject subject, const config_events& events) {
  std::string version;  // empty after a failure, so that the recovery shows at once
  std::string logged_failure;
  bool has_started = false;
  bool is_registered = false;
  int failures = 0;
  auto confirmed = actors::steady_now();
  while (true) {
    const auto ready = is_registered ? messages::result<void>() : events.register_gateway();
    auto config = ready ? poll_config(agent, subject, version, has_started) : ready.error();
    is_registered = ready && (config || config.error().http_status != 404);
    if (agent.is_stopped())
      return;
    if (config) {
      if (!std::exchange(logged_failure, {}).empty())
        events.log(actors::log_level::info,
                   "proxy: configuration updates from the agent have resumed");
      has_started = true;
      const auto previous = std::exchange(confirmed, actors::steady_now());
      failures = 0;
      if (std::exchange(version, config->version()) == config->version()) {
        if (confirmed - previous < poll_wait)
          agent.pause(poll_retry_min);
      } else if (!config->has_patch()) {
        events.on_config(*std::move(config));
      } else if (!events.on_patch(*std::move(config))) {
        version.clear();
        agent.pause(poll_retry_min);
      }
      continue;
    }
    const auto code = config.error().code;
    const auto& why = config.error().detail;
    if (!has_started && code != messages::errc::unavailable)
      return events.on_failure(why);
    version.clear();
    // Connection errors differ in their wording, and are one outage.
    const auto kind = config.error().http_status == 0 ? "unreachable" : why;
    const bool is_new = std::exchange(logged_failure, kind) != kind;
    if (code == messages::errc::forbidden) {
      events.on_refusal(why);
    } else if (is_new) {
      events.log(actors::log_level::warn,
                 fmt::format("proxy: failed to get the configuration from the agent; {}: {}",
                             has_started ? "keeping the last one and retrying" : "retrying", why));
      events.on_outage(actors::steady_now() - confirmed);
    }
    agent.pause(std::chrono::ceil<std::chrono::milliseconds>(
        poll_backoff.unreported_delay(failures++, actors::random_seed())));
  }
}

}  // namespace troupe::agent
