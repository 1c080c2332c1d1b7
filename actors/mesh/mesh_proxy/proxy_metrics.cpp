#include "actors/mesh/mesh_proxy/proxy_metrics.hpp"

#include <set>

#include "messages/limit_reached.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// The registry never drops a series and is bounded, so sidecars must leave room for the agent's.
constexpr std::size_t mesh_series_max = 1'500;

metric_name within_budget(metric_name name) {
  thread_local std::set<std::pair<std::string, metric_labels>> made;
  if (made.size() < mesh_series_max)
    made.emplace(name.path, name.labels);
  else if (!made.contains({name.path, name.labels})) {
    messages::limit_reached<"mesh_series_max">();
    for (auto& [label, value] : name.labels) {
      if (label != "cause" && label != "resumed")
        value = "_other";
    }
  }
  return name;
}

std::string path_of(direction way, std::string_view last) {
  return std::string(name_of(way)).append(".").append(last);
}

metric_labels peer_label(direction way, const std::string& peer) {
  return {{std::string(peer_label_of(way)), peer}};
}

}  // namespace

std::string_view name_of(direction way) {
  if (way == direction::gateway)
    return "gateway";
  return way == direction::inbound ? "inbound" : "upstream";
}

std::string_view peer_label_of(direction way) {
  if (way == direction::gateway)
    return "route";
  return way == direction::inbound ? "source" : "upstream";
}

proxy_metrics::proxy_metrics(const std::string& proxy, const std::string& service)
    : labels_{{"proxy", proxy}, {"service", service}} {}

metric_name proxy_metrics::name(std::string_view path, const metric_labels& more) const {
  metric_name made{std::string("mesh.proxy.").append(path), labels_};
  made.labels.insert(made.labels.end(), more.begin(), more.end());
  return within_budget(std::move(made));
}

peer_metrics proxy_metrics::of_peer(direction way, const std::string& peer) const {
  auto& all = process_metrics();
  const auto named = [&](std::string_view last) {
    return name(path_of(way, last), peer_label(way, peer));
  };
  return {all.counter(named("connections"), "Connections that were established."),
          all.gauge(named("active"), "Connections that are open."),
          all.counter(named("received_bytes"), "Payload bytes received from the peer."),
          all.counter(named("sent_bytes"), "Payload bytes sent to the peer.")};
}

void proxy_metrics::count_denial(const std::string& source) const {
  process_metrics()
      .counter(name("inbound.denied", peer_label(direction::inbound, source)),
               "Connections that intentions refused or closed.")
      .add();
}

void proxy_metrics::count_failure(direction way, const std::string& peer,
                                  std::string_view cause) const {
  auto labels = peer_label(way, peer);
  labels.emplace_back("cause", cause);
  process_metrics()
      .counter(name(path_of(way, "failures"), labels), "Connections that failed, by cause.")
      .add();
}

void proxy_metrics::count_failed_attempt(direction way, const std::string& peer) const {
  process_metrics()
      .counter(name(path_of(way, "failed_attempts"), peer_label(way, peer)),
               "Attempts to reach an endpoint that failed, whether or not a retry succeeded.")
      .add();
}

void proxy_metrics::count_handshake(direction way, bool is_resumed) {
  auto*& counter = handshakes_[way == direction::inbound ? 0 : 1][is_resumed ? 1 : 0];
  if (counter == nullptr)
    counter = &process_metrics().counter(
        name(path_of(way, "handshakes"), {{"resumed", is_resumed ? "true" : "false"}}),
        "TLS handshakes that were completed.");
  counter->add();
}

void proxy_metrics::count_dropped_log_line() const {
  messages::limit_reached<"queued_access_bytes_max">();
  process_metrics()
      .counter(name("access_log.dropped"), "Access log lines that could not be written.")
      .add();
}

gauge_metric& proxy_metrics::certificate_expiry() const {
  return process_metrics().gauge(name("certificate_expiry_seconds"),
                                 "When the leaf certificate expires, in Unix time.");
}

gauge_metric& proxy_metrics::config_current() const {
  return process_metrics().gauge(
      name("config_current"),
      "1 while all inputs of the proxy's configuration are known and current, else 0.");
}

gauge_metric& proxy_metrics::config_age() const {
  return process_metrics().gauge(
      name("config_age_seconds"),
      "For how long some input of the proxy's configuration has not been refreshed.");
}

void proxy_metrics::set_certificate_expiry(std::int64_t unix_s) const {
  certificate_expiry().set(static_cast<double>(unix_s));
}

void proxy_metrics::set_config_state(bool is_current, std::chrono::duration<double> age) const {
  config_age().set(age.count());
  config_current().set(is_current ? 1 : 0);
}

void proxy_metrics::retire() const {
  certificate_expiry().set_unknown();
  config_current().set_unknown();
  config_age().set_unknown();
}

}  // namespace troupe::actors::mesh_proxy
