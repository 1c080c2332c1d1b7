#include "gateway/xds/bootstrap/bootstrap_config.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "actors/system/target_url.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::gateway::xds {

namespace {

// Reads one key at a time and keeps the first error.
class bootstrap_keys {
 public:
  explicit bootstrap_keys(const bootstrap_input& input) : input_(input) {}

  const std::optional<messages::failure>& error() const { return error_; }

  std::string text(const char* key) {
    const auto* value = input_.config.if_contains(key);
    if (value == nullptr || value->is_null())
      return {};
    if (value->is_string())
      return std::string(value->as_string());
    reject(key, "it must be a string");
    return {};
  }

  std::vector<std::string> texts(const char* key) {
    const auto* value = input_.config.if_contains(key);
    if (value == nullptr || !value->is_array()) {
      auto one = text(key);
      return one.empty() ? std::vector<std::string>() : std::vector{std::move(one)};
    }
    std::vector<std::string> all;
    for (const auto& each : value->as_array()) {
      if (each.is_string())
        all.emplace_back(each.as_string());
      else
        reject(key, "it must be a list of strings");
    }
    return all;
  }

  // JSON objects, separated by commas.
  boost::json::array objects(const char* key) {
    auto parsed = parse_bootstrap_json('[' + text(key) + ']');
    if (!parsed)
      reject(key, parsed.error().detail);
    else if (!std::ranges::all_of(parsed->as_array(), &boost::json::value::is_object))
      reject(key, "it must hold JSON objects, separated by commas");
    else
      return std::move(parsed->as_array());
    return {};
  }

  std::optional<boost::json::object> object(const char* key) {
    auto all = objects(key);
    if (all.size() == 1)
      return std::move(all.front().as_object());
    if (!all.empty())
      reject(key, "it must hold one JSON object");
    return std::nullopt;
  }

  std::optional<bootstrap_address> address(const char* key) {
    const auto given = text(key);
    return given.empty() ? std::nullopt : checked_address(key, given);
  }

  std::optional<bootstrap_address> sink(const char* key) {
    constexpr std::string_view udp = "udp://";
    constexpr std::string_view unix_socket = "unix://";
    const auto given = text(key);
    if (given.empty())
      return std::nullopt;
    const auto url = with_variables(given);
    if (url.starts_with(udp))
      return checked_address(key, url.substr(udp.size()));
    if (url.starts_with(unix_socket) && url.size() > unix_socket.size())
      return bootstrap_address{.ip = {}, .socket_path = url.substr(unix_socket.size())};
    // Not the variable's value: whoever writes the key must not learn the proxy's environment.
    reject(key, messages::go_quote(given) + " is not udp://IP:PORT or unix://PATH, or a variable " +
                    "that holds one");
    return std::nullopt;
  }

  std::string duration(const char* key) {
    constexpr std::int64_t ns_a_second = 1'000'000'000;
    const auto given = text(key);
    if (given.empty())
      return {};
    const auto parsed = messages::parse_go_duration(given);
    if (!parsed || parsed->count() <= 0) {
      reject(key, messages::go_quote(given) + " is not a positive duration such as 5s");
      return {};
    }
    const auto seconds = parsed->count() / ns_a_second;
    const auto rest = parsed->count() % ns_a_second;
    return rest == 0 ? fmt::format("{}s", seconds) : fmt::format("{}.{:09}s", seconds, rest);
  }

 private:
  void reject(const char* key, const std::string& why) {
    if (!error_)
      error_ = {messages::errc::bad_request, fmt::format("Invalid {}: {}", key, why)};
  }

  std::optional<bootstrap_address> checked_address(const char* key, const std::string& given) {
    auto parsed = parse_bootstrap_address(given);
    if (parsed)
      return *std::move(parsed);
    reject(key, parsed.error().detail);
    return std::nullopt;
  }

  // A variable may be the whole URL. Within a URL only HOST_IP is replaced, as in Consul.
  std::string with_variables(std::string url) const {
    if (url.starts_with('$'))
      return input_.variable(url.substr(1));
    for (const std::string_view name : {"${HOST_IP}", "$HOST_IP"}) {
      if (const auto at = url.find(name); at != std::string::npos)
        return url.replace(at, name.size(), input_.variable("HOST_IP"));
    }
    return url;
  }

  const bootstrap_input& input_;
  std::optional<messages::failure> error_;
};

}  // namespace

messages::result<bootstrap_address> parse_bootstrap_address(std::string_view text) {
  bootstrap_address address;
  if (const auto split = actors::split_host_port(text); split && messages::is_ip(split->host)) {
    const char* end = split->port.data() + split->port.size();
    const auto read = std::from_chars(split->port.data(), end, address.port);
    address.ip = split->host;
    if (read.ec == std::errc() && read.ptr == end)
      return address;
  }
  return messages::failure{messages::errc::bad_request,
                           messages::go_quote(text) + " is not IP:PORT"};
}

messages::result<boost::json::value> parse_bootstrap_json(const std::string& text) {
  boost::json::parse_options options;
  options.max_depth = 100;  // Protobuf's own limit
  boost::json::error_code malformed;
  auto parsed = boost::json::parse(text, malformed, {}, options);
  if (malformed)
    return messages::failure{messages::errc::bad_request, "not valid JSON: " + malformed.message()};
  return parsed;
}

messages::result<bootstrap_config> parse_bootstrap_config(const bootstrap_input& input) {
  bootstrap_keys keys(input);
  bootstrap_config config;
  config.statsd = keys.sink("envoy_statsd_url");
  config.dogstatsd = keys.sink("envoy_dogstatsd_url");
  config.prometheus_bind = keys.address("envoy_prometheus_bind_addr");
  config.stats_bind = keys.address("envoy_stats_bind_addr");
  config.ready_bind = input.ready ? input.ready : keys.address("envoy_ready_bind_addr");
  config.stats_tags = keys.texts("envoy_stats_tags");
  config.flush_interval = keys.duration("envoy_stats_flush_interval");
  config.clusters = keys.objects("envoy_extra_static_clusters_json");
  config.listeners = keys.objects("envoy_extra_static_listeners_json");
  config.stats_sinks = keys.objects("envoy_extra_stats_sinks_json");
  config.stats_config = keys.object("envoy_stats_config_json");
  config.tracing = keys.object("envoy_tracing_json");
  config.json_template = keys.text("envoy_bootstrap_json_tpl");
  if (const auto& error = keys.error())
    return *error;
  return config;
}

}  // namespace troupe::gateway::xds
