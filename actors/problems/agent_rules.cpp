#include "actors/problems/agent_rules.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "actors/problems/condition_kinds.hpp"
#include "messages/extensions/authz_rules.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/mesh/service_spelling.hpp"

namespace troupe::actors::problems {

namespace {

constexpr std::string_view outdated_symptom = "has an outdated configuration";
constexpr std::chrono::seconds certificate_warning = std::chrono::days{14};

bool authorizes_requests(const m::ProxyConfig& config, const m::ProxyUpstream& upstream) {
  return std::ranges::any_of(config.service().proxy().envoy_extensions(), [&](const auto& written) {
    const auto extension = m::extensions::read_extension(written);
    return m::extensions::authz_target(extension.authz).service().name() ==
           upstream.definition().destination_name();
  });
}

// What may explain that a target is empty or outdated.
std::string source_of(const m::ProxyUpstream& upstream, const m::ProxyTarget& target) {
  const auto& peer =
      target.has_peer() ? target.peer().peer() : upstream.definition().destination_peer();
  return peer.empty() ? problem_id("datacenter", target.datacenter()) : problem_id("peering", peer);
}

// The first target of a split that has no healthy endpoint, also after failover.
const m::ProxyTarget* dead_target(const m::ProxyUpstream& upstream) {
  const auto& targets = upstream.targets();
  const auto may_work = [&](const std::string& id) {
    const auto found = targets.find(id);
    if (found == targets.end())
      return true;
    const auto& target = found->second;
    if (std::ranges::any_of(target.endpoints(), &m::ProxyEndpoint::healthy))
      return target.problem_reason() != m::spelling_reason;
    // A failed lookup leaves the last known endpoints, if there were any.
    return target.pending();
  };
  for (const auto& split : upstream.splits()) {
    if (split.weight() > 0 && !split.targets().empty() &&
        std::ranges::none_of(split.targets(), may_work))
      return &targets.at(split.targets(0));
  }
  return nullptr;
}

std::optional<condition> dead_upstream(const m::ProxyConfig& config,
                                       const m::ProxyUpstream& upstream) {
  const auto& definition = upstream.definition();
  // A transparent proxy has an upstream for every service that it may call, used or not.
  const bool is_implied = config.service().kind() == "connect-proxy" &&
                          definition.local_bind_port() == 0 &&
                          definition.local_bind_socket_path().empty();
  const auto* target = dead_target(upstream);
  if (upstream.unknown() || (target == nullptr && upstream.problem().empty()) ||
      (is_implied && !authorizes_requests(config, upstream)))
    return std::nullopt;
  condition found{condition_kinds::upstream, upstream.name(), "has no endpoint for",
                  upstream.problem(), true};
  if (target == nullptr)
    return found;
  found.caused_by = {source_of(upstream, *target)};
  if (found.caused_by[0] == problem_id("datacenter", config.datacenter()))
    found.caused_by = {outage_of(target->service())};
  if (target->unknown()) {
    found.title = "cannot look up";
    found.cause = target->problem() + " (a proxy that is older than its agent keeps its endpoints)";
    std::ranges::move(server_outages(), std::back_inserter(found.caused_by));
    return found;
  }
  const std::string what = target->mesh_gateway().empty() ? "instance in the mesh" : "mesh gateway";
  found.cause = target->problem().empty()
                    ? "No " + what +
                          (target->endpoints().empty() ? " is visible to the proxy" : " is healthy")
                    : target->problem();
  return found;
}

}  // namespace

problem_set condition_problems(std::vector<condition> raised, const std::string& node) {
  constexpr std::string_view placeholder = "{node}";
  problem_set found;
  for (auto& each : raised) {
    if (const auto at = each.title.find(placeholder); at != std::string::npos)
      each.title.replace(at, placeholder.size(), node);
    found.push_back(
        make_problem({.kind = each.kind.name,
                      .severity = each.is_critical ? critical : warning,
                      .title = std::move(each.title),
                      .detail = std::move(each.cause),
                      .node = node,
                      .service = std::move(each.service),
                      .subject = each.kind.name == "slow_disk" ? node : each.subject,
                      .caused_by = std::move(each.caused_by),
                      .arguments = {each.argument.empty() ? each.subject : each.argument},
                      .remedy = each.remedy}));
  }
  return found;
}

std::vector<condition> certificate_conditions(std::vector<validity> certificates, unix_time now) {
  std::ranges::sort(certificates, {}, &validity::until);
  for (const auto& [from, until] : certificates) {
    const auto left = until - std::chrono::floor<std::chrono::seconds>(now);
    // A short-lived certificate is always near its end.
    const auto notice = std::min(certificate_warning, (until - from) / 4);
    if (left < notice)
      return {{.kind = condition_kinds::certificate,
               .title = std::string("The TLS certificate on {node} ") +
                        (left > 0s ? "expires soon" : "has expired"),
               .cause = "It is valid until " + utc_text(until),
               .is_critical = left < notice / 7}};
  }
  return {};
}

condition stale_proxy(const std::string& id, const std::string& service, std::string_view symptom,
                      std::string why) {
  return {.kind = condition_kinds::proxy_stale,
          .title = fmt::format("The proxy of {} on {{node}} {}", service, symptom),
          .cause = std::move(why),
          .argument = id,
          .service = service,
          .caused_by = server_outages()};
}

std::vector<condition> proxy_conditions(const m::ProxyConfig& config, const std::string& service,
                                        unix_time now) {
  std::vector<condition> found;
  // Renewal is due within 90% of the lifetime.
  if (const auto& leaf = config.leaf();
      leaf.valid_before() > 0 &&
      leaf.valid_before() - now.count() < (leaf.valid_before() - leaf.valid_after()) / 18)
    found.push_back({.kind = condition_kinds::certificate,
                     .title = "The certificate of " + service + " on {node} has not been renewed",
                     .cause = "It is valid until " + utc_text(unix_time(leaf.valid_before())),
                     .is_critical = true,
                     .service = service});
  auto stale = stale_proxy(config.service().id(), service, outdated_symptom,
                           "Some of its inputs cannot be refreshed");
  bool is_stale = config.has_outdated_since() || config.partial();
  for (const auto& upstream : config.upstreams()) {
    is_stale = is_stale || upstream.unknown();
    for (const auto& [id, target] : upstream.targets()) {
      is_stale = is_stale || target.unknown();
      if (target.unknown()) {
        stale.cause = "An upstream cannot be looked up: " + target.problem();
        stale.caused_by.push_back(problem_id("upstream", upstream.name(), service));
      }
      if (auto source = source_of(upstream, target);
          std::ranges::count(stale.caused_by, source) == 0)
        stale.caused_by.push_back(std::move(source));
    }
    if (auto dead = dead_upstream(config, upstream)) {
      dead->title = fmt::format("{} on {{node}} {} {}", service, dead->title, upstream.name());
      dead->argument = stale.argument;
      dead->service = service;
      found.push_back(*std::move(dead));
    }
  }
  if (is_stale)
    found.push_back(std::move(stale));
  return found;
}

std::optional<condition> xds_condition(const m::XdsStreamStatus& stream) {
  const auto& service = stream.service();
  if (!stream.rejections().empty()) {
    const auto& first = stream.rejections(0);
    return condition{.kind = condition_kinds::proxy_rejected,
                     .title = "The proxy of " + service + " on {node} rejects its configuration",
                     .cause = fmt::format("{} {}: {}", first.type(), first.name(), first.message()),
                     .is_critical = true,
                     .service = service};
  }
  if (stream.problem().empty() || stream.age() > 0)  // proxy_conditions() covers an age
    return std::nullopt;
  return stale_proxy(stream.proxy_id(), service, outdated_symptom, stream.problem());
}

}  // namespace troupe::actors::problems
