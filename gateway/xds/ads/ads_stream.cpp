#include "gateway/xds/ads/ads_stream.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "gateway/xds/ads/stream_resources.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/unknown_parts.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

struct stream_metrics {
  stream_metrics() {
    for (const auto type : all_resource_types) {
      const actors::metric_labels labels{{"type", std::string(name_of(type))}};
      updates[static_cast<std::size_t>(type)] = &registry.counter(
          {"xds.server.updates", labels}, "xDS responses sent, by resource type.");
      rejections[static_cast<std::size_t>(type)] =
          &registry.counter({"xds.server.rejections", labels},
                            "xDS updates that a client rejected, by resource type.");
    }
  }

  actors::metrics_registry& registry = actors::process_metrics();
  actors::gauge_metric& streams =
      registry.gauge({"xds.server.streams", {{"version", "v3"}}}, "Open xDS streams.");
  actors::gauge_metric& unauthenticated = registry.gauge(
      {"xds.server.streamsUnauthenticated"}, "Open xDS streams that are not yet authorized.");
  actors::counter_metric& failures = registry.counter(
      {"xds.server.build_failures"},
      "Proxy configurations that cannot be enforced, so that the inbound listeners are removed.");
  std::array<actors::counter_metric*, resource_types> updates{};
  std::array<actors::counter_metric*, resource_types> rejections{};
};

stream_metrics& xds_metrics() {
  static stream_metrics metrics;
  return metrics;
}

grpc::status closing_status(const messages::failure& why) {
  const auto text = messages::text_of(why);
  if (why.reason == messages::error_reason::state_outdated)
    return grpc::outdated_server_status();
  switch (why.code) {
    case messages::errc::forbidden:
      if (why.reason == messages::error_reason::token_not_found)
        return {grpc::status_code::unauthenticated,
                text + ": the token does not exist, was deleted or has expired"};
      return {grpc::status_code::permission_denied, text};
    case messages::errc::conflict:
      return {grpc::status_code::failed_precondition, text};
    case messages::errc::unknown_request:
      return {grpc::status_code::unimplemented, text};
    default:
      return grpc::status_of(why);
  }
}

}  // namespace

void register_stream_metrics() {
  xds_metrics();
}

ads_stream::ads_stream(grpc::call& call, protocol_variant variant)
    : call_(call), core_(variant), connected_at_(actors::unix_now_ns()) {
  xds_metrics().streams.add(1);
  xds_metrics().unauthenticated.add(1);
}

ads_stream::~ads_stream() {
  xds_metrics().streams.add(-1);
  if (!is_admitted_)
    xds_metrics().unauthenticated.add(-1);
}

messages::result<void> ads_stream::on_message(std::string_view message) {
  auto request = parse_request(core_.variant(), message,
                               std::exchange(has_client_, true) ? nullptr : &client_);
  if (!request)
    return request.error();
  if (generations_.on_request(*request) && core_.has_store())
    needs_stamp_ = true;
  if (auto taken = core_.on_request(*std::move(request), actors::unix_now_ns()); !taken)
    return taken;
  for (const auto& each : core_.take_new_rejections()) {
    xds_metrics().rejections[static_cast<std::size_t>(each.type)]->add();
    actors::log::warn("xds: {:?} rejected the {} update {:?}: {:?}", client_.id, name_of(each.type),
                      each.name, each.message);
  }
  if (client_.is_proxyless && wanted_services().size() > proxyless_services_max) {
    messages::limit_reached<"proxyless_services_max">();
    return messages::failure{
        messages::errc::too_many_requests,
        fmt::format("a gRPC client can resolve at most {} services", proxyless_services_max)};
  }
  return {};
}

std::string ads_stream::presented_token() const {
  if (const auto token = call_.metadata("x-consul-token"); !token.empty())
    return std::string(token);
  constexpr std::string_view scheme = "bearer ";
  const auto credentials = call_.metadata("authorization");
  if (messages::folded(credentials.substr(0, scheme.size())) == scheme)
    return std::string(credentials.substr(scheme.size()));
  return client_.token;
}

std::vector<std::string> ads_stream::wanted_services() const {
  auto names = core_.subscribed_names(resource_type::listener);
  std::erase(names, "");
  return names;
}

messages::result<void> ads_stream::identify_as(const std::string& kind,
                                               const std::string& service) {
  service_ = service;
  kind_ = kind;
  is_gateway_ = kind != "connect-proxy";
  if (is_gateway_ && !kind.ends_with("-gateway"))
    return messages::failure{
        messages::errc::conflict,
        "the service " + messages::go_quote(client_.id) +
            " is not a proxy or gateway; node.id must be the service ID of its sidecar"};
  return {};
}

messages::result<void> ads_stream::admit(const actors::caller* who) {
  using actors::access;
  if (client_.is_proxyless) {
    // One service that it may not read does not cost it the others.
    const auto names = wanted_services();
    if (names.empty())
      return {};
    const auto may_read = [who](const std::string& name) {
      return who->may.allow(actors::resource::service, name, access::read);
    };
    if (who != nullptr && std::ranges::none_of(names, may_read))
      return actors::denied(*who, actors::resource::service, names.front(), access::read);
  } else if (service_.empty()) {
    return {};
  } else if (who != nullptr &&
             !who->may.allow(actors::resource::service, service_, access::write)) {
    return actors::denied(*who, actors::resource::service, service_, access::write);
  }
  if (!std::exchange(is_admitted_, true)) {
    call_.keep_open();
    xds_metrics().unauthenticated.add(-1);
    problem_ = "waiting for its configuration";
  }
  return {};
}

void ads_stream::apply(const messages::ProxyConfig& config, resource_pool& pool, time_point now) {
  has_unknown_ = messages::has_unknown_parts(config);
  was_complete_ = was_complete_ || config.awaited().empty();
  outdated_since_.reset();
  if (config.has_outdated_since())
    outdated_since_.emplace(std::chrono::nanoseconds(config.outdated_since()));
  auto built = resources_for(config, core_.store());
  const auto& current = built.resources.warnings();
  std::erase_if(warnings_, [&current](const auto& each) { return !current.contains(each.first); });
  for (const auto& warning : current)
    warnings_.try_emplace(warning, now + warning_delay);
  endpoint_plan_.reset();
  has_gateway_targets_ = built.problem.empty() && config.has_mesh_gateway();
  if (built.problem.empty() && !client_.is_proxyless && !has_gateway_targets_)
    endpoint_plan_ = plan_endpoint_updates(config, built.resources);
  if (!built.problem.empty()) {
    xds_metrics().failures.add();
    built.problem = "its inbound listeners are removed: " + built.problem;
  }
  set_problem(std::move(built.problem), true);
  if (!client_.is_proxyless)
    draining_.carry_over(core_.store(), built.resources, now, is_gateway_);
  if (core_.is_in_sync() && !core_.store().is_partial())
    generations_.forget_removed();
  generations_.set_admitted(std::move(built.resources.admitted()));
  generations_.stamp(built.resources);
  core_.set_store(resource_store(std::move(built.resources), pool));
}

bool ads_stream::apply_endpoints(messages::ProxyUpdate& update, resource_pool& pool) {
  if (has_gateway_targets_) {
    auto changed = build_gateway_endpoints(update);
    return changed && core_.update_endpoints(*std::move(changed), pool);
  }
  auto endpoints = endpoint_plan_ ? build_endpoints(*endpoint_plan_, update) : std::nullopt;
  if (!endpoints)
    return false;
  draining_.add_endpoints(*endpoints);
  core_.set_endpoints(*std::move(endpoints), pool);
  return true;
}

void ads_stream::on_no_config(const messages::failure& why, resource_pool& pool) {
  // An outage affects all streams at once, and is logged elsewhere.
  if (why.code == messages::errc::unavailable)
    return set_problem(messages::text_of(why), false);
  auto problem = "its inbound listeners are removed: " + messages::text_of(why);
  if (problem == problem_)
    return;
  xds_metrics().failures.add();
  set_problem(std::move(problem), true);
  auto resources = core_.store().to_set();
  remove_inbound(resources, is_gateway_);
  core_.set_store(resource_store(std::move(resources), pool));
}

void ads_stream::set_problem(std::string problem, bool is_logged) {
  if (is_logged && !problem.empty() && problem != problem_)
    actors::log::error("xds: {:?}: {:?}", client_.id, problem);
  problem_ = std::move(problem);
}

bool ads_stream::log_warnings(time_point now) {
  bool has_more = false;
  for (auto& [text, due] : warnings_) {
    if (due && *due <= now) {
      actors::log::warn("xds: {:?}: {:?}", client_.id, text);
      due.reset();
    }
    has_more = has_more || due.has_value();
  }
  return has_more;
}

bool ads_stream::flush(time_point now, resource_pool& pool) {
  if (std::exchange(needs_stamp_, false) || draining_.has_expired(now)) {
    auto resources = core_.store().to_set();
    draining_.remove_expired(resources, now);
    generations_.stamp(resources);
    core_.set_store(resource_store(std::move(resources), pool));
  }
  const bool has_timers = log_warnings(now) || !draining_.is_empty() || core_.has_rejections();
  while (call_.is_writable()) {
    const auto response = core_.next_response(now);
    if (!response)
      return has_timers || core_.is_waiting();
    xds_metrics().updates[static_cast<std::size_t>(response->type)]->add();
    call_.send(encode_response(core_.variant(), *response));
  }
  return has_timers;
}

void ads_stream::finish(const messages::failure& why) {
  auto how = closing_status(why);
  // Anybody can open a stream, so only an authorized one may fill the log.
  if (is_admitted_)
    actors::log::info("xds: ending the stream of {:?}: {:?}", client_.id, how.message);
  else
    actors::log::debug("xds: refusing the stream of {:?} from {}: {:?}", client_.id,
                       call_.peer_address(), how.message);
  call_.finish(std::move(how));
}

bool ads_stream::is_visible_to(const actors::caller& who) const {
  const auto may_read = [&who](const std::string& name) {
    return who.may.allow(actors::resource::service, name, actors::access::read);
  };
  if (!client_.is_proxyless)
    return may_read(service_);
  const auto names = wanted_services();
  return !names.empty() && std::ranges::all_of(names, may_read);
}

messages::XdsStreamStatus ads_stream::status(const std::string& own_node, time_point now) const {
  messages::XdsStreamStatus out;
  out.set_proxy_id(client_.id);
  out.set_node(client_.node_name.empty() ? own_node : client_.node_name);
  out.set_service(service_);
  out.set_protocol(core_.variant() == protocol_variant::delta ? "delta" : "sotw");
  out.set_client(client_.software);
  out.set_connected_at(connected_at_);
  if (!problem_.empty())
    out.set_problem(problem_);
  else if (has_unknown_)
    out.set_problem("some inputs are unknown; the proxy keeps what it has of them");
  else if (outdated_since_)
    out.set_problem(
        "some inputs cannot be refreshed: their servers are unreachable or have no leader");
  if (outdated_since_)
    out.set_age((now - *outdated_since_).count());
  out.set_in_sync(out.problem().empty() && core_.is_in_sync());
  for (const auto& each : core_.rejections()) {
    auto& shown = *out.add_rejections();
    shown.set_type(std::string(name_of(each.type)));
    shown.set_name(each.name);
    shown.set_message(each.message);
    shown.set_time(each.unix_ns);
  }
  for (const auto& [warning, due] : warnings_)
    out.add_warnings(warning);
  return out;
}

}  // namespace troupe::gateway::xds
