// What a node's metrics are made of beside what its actors count, and whom they are sent to.
#include <string_view>
#include <utility>

#include <sys/un.h>

#include "actors/system/name_lookup.hpp"
#include "actors/system/target_url.hpp"
#include "actors/telemetry/limit_metrics.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/statsd_lines.hpp"
#include "deploy/agent/config/agent_tls_expiry.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

using messages::result;

namespace {

// Passes every usual network whole.
constexpr std::size_t packet_bytes_max = 1400;
// Datadog's size for Unix sockets, whose queue may hold as few as ten packets.
constexpr std::size_t unix_packet_bytes_max = 8192;
constexpr std::string_view unix_scheme = "unix://";

using sink_ptr = std::shared_ptr<actors::statsd_sink>;

// Null: the address is none, and nothing is sent there.
result<sink_ptr> open_sink(const char* key, const std::string& address, bool wants_to_find_it,
                           actors::io_thread& home) {
  if (address.starts_with(unix_scheme)) {
    const auto path = address.substr(unix_scheme.size());
    if (!path.empty() && path.size() < sizeof(sockaddr_un::sun_path))
      return std::make_shared<actors::statsd_sink>(home, path);
    actors::log::warn("agent: telemetry.{}: cannot send metrics: the path is empty or too long",
                      key);
    return sink_ptr();
  }
  const auto server =
      actors::split_host_port(address.starts_with(':') ? "127.0.0.1" + address : address);
  const auto port = server ? actors::port_number(server->port) : std::uint16_t{0};
  if (port == 0) {
    actors::log::warn("agent: telemetry.{}: cannot send metrics: {}", key,
                      server ? address + " has no port" : server.error().detail);
    return sink_ptr();
  }
  if (wants_to_find_it) {
    if (const auto found = actors::look_up_name(server->host); found.error)
      return messages::failure{
          messages::errc::bad_request,
          std::string("telemetry.") + key + ": " + server->host + ": " + found.error.message()};
  }
  return std::make_shared<actors::statsd_sink>(home, server->host, port);
}

}  // namespace

result<void> agent_actors::give_telemetry(actors::agent_self_settings& settings) {
  actors::export_limit_metrics();
  const auto& options = config.telemetry;
  naming->store(
      std::make_shared<actors::metrics_naming>(metrics_naming(options, options.prefix_filter)));
  settings.naming = naming;
  settings.prometheus = options.prometheus_retention_time.count() > 0;
  if (config.server) {
    settings.catalog = server.readers.front().catalog;
    settings.state_reader = server.readers.front().state_reader;
  }
  if (options.enable_host_metrics)
    settings.host_metrics_of = data.directory->path();
  settings.certificate_ends = watch_certificate_expiry(
      {security.tls.dialling, security.tls.https, security.tls.dns, security.tls.grpc});
  const auto add = [&](const char* key, const std::string& address, auto to_lines) {
    if (address.empty())
      return result<void>();
    auto sink = open_sink(key, address, !options.retry_failed_connection, *host.threads.front());
    if (!sink)
      return result<void>(sink.error());
    if (!*sink)
      return result<void>();
    statistics.push_back(*sink);
    const auto bytes_max =
        address.starts_with(unix_scheme) ? unix_packet_bytes_max : packet_bytes_max;
    settings.sinks.emplace_back(
        [names = naming, to = *sink, to_lines, bytes_max](const auto& interval) {
          to->send(actors::to_packets(to_lines(interval, *names->load()), bytes_max));
        });
    return result<void>();
  };
  if (auto added = add("statsd_address", options.statsd_address, actors::to_statsd); !added)
    return added;
  return add("dogstatsd_addr", options.dogstatsd_addr,
             [tags = options.dogstatsd_tags](const auto& interval, const auto& names) {
               return actors::to_dogstatsd(interval, names, tags);
             });
}

}  // namespace troupe::agent
