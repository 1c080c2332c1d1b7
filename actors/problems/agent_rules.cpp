#include "actors/problems/agent_rules.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "messages/mesh/service_spelling.hpp"

namespace troupe::actors::problems {

namespace {

constexpr double write_mean_ms_max = 250;
constexpr double write_wait_ms_max = 1000;
constexpr std::chrono::seconds certificate_warning = std::chrono::days{14};

draft stale_proxy(const std::string& id, const std::string& service, const std::string& node,
                  const std::string& why) {
  return {
      .kind = "proxy_stale",
      .severity = warning,
      .title = fmt::format("The proxy of {} on {} has an outdated configuration", service, node),
      .detail = why,
      .node = node,
      .service = service,
      .caused_by = {id_of("no_leader"), id_of("servers_unreachable")},
      .arguments = {id}};
}

// What may explain that a target is empty or outdated.
std::string source_of(const m::ProxyUpstream& upstream, const m::ProxyTarget& target) {
  const auto& peer =
      target.has_peer() ? target.peer().peer() : upstream.definition().destination_peer();
  return peer.empty() ? id_of("datacenter", target.datacenter()) : id_of("peering", peer);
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

std::optional<draft> dead_upstream(const m::ProxyConfig& config, const m::ProxyUpstream& upstream) {
  const auto& definition = upstream.definition();
  // A transparent proxy has an upstream for every service that it may call, used or not.
  const bool is_implied = config.service().kind() == "connect-proxy" &&
                          definition.local_bind_port() == 0 &&
                          definition.local_bind_socket_path().empty();
  const auto* target = dead_target(upstream);
  if (is_implied || upstream.unknown() || (target == nullptr && upstream.problem().empty()))
    return std::nullopt;
  draft found{"upstream", critical, "has no endpoint for", upstream.problem(),
              {},         {},       upstream.name()};
  if (target == nullptr)
    return found;
  found.caused_by = {source_of(upstream, *target)};
  if (found.caused_by[0] == id_of("datacenter", config.datacenter()))
    found.caused_by = {outage_of(target->service())};
  if (target->unknown()) {
    found.title = "cannot look up";
    found.detail =
        target->problem() + " (a proxy that is older than its agent keeps its endpoints)";
    found.caused_by.insert(found.caused_by.end(),
                           {id_of("no_leader"), id_of("servers_unreachable")});
    return found;
  }
  const std::string what = target->mesh_gateway().empty() ? "instance in the mesh" : "mesh gateway";
  found.detail =
      target->problem().empty()
          ? "No " + what +
                (target->endpoints().empty() ? " is visible to the proxy" : " is healthy")
          : target->problem();
  return found;
}

}  // namespace

problem_set load_rules::judge(const metrics_reading& totals, const std::string& node,
                              steady_time now) {
  for (const auto& each : totals.counters) {
    if (each.name.path == "admission.shed" && std::exchange(shed_, each.sums.sum) < each.sums.sum)
      sheds_until_ = now + hold;
  }
  const auto before = std::exchange(writes_, {});
  for (const auto& each : totals.samples) {
    if (each.name.path == "raft.leader.dispatchLog" ||
        each.name.path == "raft.rpc.appendEntries.storeLogs") {
      writes_.count += each.sums.count;
      writes_.sum += each.sums.sum;
    }
  }
  const auto writes = static_cast<double>(writes_.count - before.count);
  const bool is_stalled = std::ranges::any_of(totals.gauges, [](const auto& each) {
    return each.name.path == "raft.storage.wait" && each.value > write_wait_ms_max;
  });
  if (is_stalled || (writes > 0 && writes_.sum - before.sum > writes * write_mean_ms_max))
    slow_until_ = now + hold;

  problem_set found;
  if (now < slow_until_)
    found.push_back(make_problem({"slow_disk",
                                  warning,
                                  "The disk of server " + node + " is slow",
                                  fmt::format("Writes take more than {} ms", write_mean_ms_max),
                                  node,
                                  {},
                                  node}));
  if (now < sheds_until_)
    found.push_back(
        make_problem({"shedding", warning, "The agent on " + node + " sheds requests", {}, node}));
  return found;
}

problem_set condition_problems(const std::vector<condition>& raised, const std::string& node) {
  problem_set found;
  for (const auto& each : raised)
    found.push_back(make_problem({.kind = each.kind,
                                  .severity = each.is_critical ? critical : warning,
                                  .title = each.title,
                                  .detail = each.detail,
                                  .node = node,
                                  .subject = each.subject,
                                  .arguments = {each.subject}}));
  return found;
}

problem_set certificate_problems(std::vector<validity> certificates, const std::string& node,
                                 unix_time now) {
  std::ranges::sort(certificates, {}, &validity::until);
  for (const auto& [from, until] : certificates) {
    const auto left = until - std::chrono::floor<std::chrono::seconds>(now);
    // A short-lived certificate is always near its end.
    const auto notice = std::min(certificate_warning, (until - from) / 4);
    if (left < notice)
      return {make_problem(
          {"certificate", left < notice / 7 ? critical : warning,
           "The TLS certificate on " + node + (left > 0s ? " expires soon" : " has expired"),
           "It is valid until " + utc_text(until), node})};
  }
  return {};
}

problem_set proxy_problems(const m::ProxyConfig& config, const std::string& service,
                           const std::string& node) {
  problem_set found;
  auto stale =
      stale_proxy(config.service().id(), service, node, "Some of its inputs cannot be refreshed");
  bool is_stale = config.has_outdated_since() || config.partial();
  for (const auto& upstream : config.upstreams()) {
    is_stale = is_stale || upstream.unknown();
    for (const auto& [id, target] : upstream.targets()) {
      is_stale = is_stale || target.unknown();
      if (target.unknown()) {
        stale.detail = "An upstream cannot be looked up: " + target.problem();
        stale.caused_by.push_back(id_of("upstream", upstream.name(), service));
      }
      if (auto source = source_of(upstream, target);
          std::ranges::count(stale.caused_by, source) == 0)
        stale.caused_by.push_back(std::move(source));
    }
    if (auto dead = dead_upstream(config, upstream)) {
      dead->title = fmt::format("{} on {} {} {}", service, node, dead->title, upstream.name());
      dead->node = node;
      dead->arguments = stale.arguments;
      dead->service = service;
      found.push_back(make_problem(*dead));
    }
  }
  if (is_stale)
    found.push_back(make_problem(stale));
  return found;
}

m::Problem unconfigured_proxy(const std::string& id, const std::string& service,
                              const std::string& node, const std::string& why) {
  auto problem = stale_proxy(id, service, node, why);
  problem.title = fmt::format("The proxy of {} on {} gets no configuration", service, node);
  return make_problem(problem);
}

problem_set xds_problems(const m::XdsStatus& status, const std::string& node) {
  problem_set found;
  for (const auto& stream : status.streams()) {
    const auto& service = stream.service();
    if (!stream.rejections().empty()) {
      const auto& first = stream.rejections(0);
      found.push_back(make_problem(
          {"proxy_rejected", critical,
           fmt::format("The proxy of {} on {} rejects its configuration", service, node),
           fmt::format("{} {}: {}", first.type(), first.name(), first.message()), node, service}));
    } else if (!stream.problem().empty() && stream.age() == 0) {  // else proxy_problems() has it
      found.push_back(
          make_problem(stale_proxy(stream.proxy_id(), service, node, stream.problem())));
    }
  }
  return found;
}

}  // namespace troupe::actors::problems
