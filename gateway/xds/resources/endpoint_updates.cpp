#include "gateway/xds/resources/endpoint_updates.hpp"

#include <cstddef>
#include <set>
#include <utility>

#include "gateway/xds/resources/clusters.hpp"
#include "messages/mesh/proxy_targets.hpp"

namespace troupe::gateway::xds {

std::optional<endpoint_plan> plan_endpoint_updates(const m::ProxyConfig& config,
                                                   const resource_set& built) {
  endpoint_plan plan;
  std::set<std::string> claimed;
  for (const auto& each : m::targets_in_order(config)) {
    const auto name = target_cluster_name(config.upstreams(each.upstream), *each.id);
    auto& names = plan.emplace_back(
        endpoint_names{name, "failover-target~" + name, each.target->unknown(),
                       each.target->prefers_locality(), each.target->authorizes()});
    for (auto* candidate : {&names.alone, &names.in_failover}) {
      if (!built.has(resource_type::endpoints, *candidate))
        candidate->clear();
      else if (!claimed.insert(*candidate).second)
        return std::nullopt;
    }
    if (names.alone.empty() && names.in_failover.empty())
      return std::nullopt;
  }
  if (claimed.size() != built.of(resource_type::endpoints).size())
    return std::nullopt;
  return plan;
}

std::optional<resource_set::by_name> build_endpoints(const endpoint_plan& plan,
                                                     m::ProxyUpdate& update) {
  if (plan.size() != static_cast<std::size_t>(update.targets_size()))
    return std::nullopt;
  resource_set out;
  std::size_t expected = 0;
  auto changed = update.mutable_targets()->begin();
  for (const auto& names : plan) {
    m::ProxyTarget target;
    target.set_unknown(names.is_placeholder);
    target.set_prefers_locality(names.prefers_locality);
    target.set_authorizes(names.authorizes);
    target.mutable_endpoints()->Swap((changed++)->mutable_endpoints());
    if (!names.alone.empty()) {
      make_cluster(names.alone, target, {}, out);
      ++expected;
    }
    if (!names.in_failover.empty()) {
      make_failover_member(names.in_failover, target, {}, out);
      ++expected;
    }
  }
  if (out.of(resource_type::endpoints).size() != expected)
    return std::nullopt;
  return std::move(out.of(resource_type::endpoints));
}

std::optional<resource_set::by_name> build_gateway_endpoints(m::ProxyUpdate& update) {
  resource_set out;
  for (auto& [name, changed] : *update.mutable_gateway_targets()) {
    m::ProxyTarget target;
    target.mutable_endpoints()->Swap(changed.mutable_endpoints());
    make_failover_member(name, target, {}, out);
  }
  if (out.of(resource_type::endpoints).size() != update.gateway_targets().size())
    return std::nullopt;
  return std::move(out.of(resource_type::endpoints));
}

}  // namespace troupe::gateway::xds
