#include "actors/mesh/proxy_config/endpoint_log.hpp"

#include <algorithm>

namespace troupe::actors::proxy_config {

namespace {

std::size_t logged_size(const messages::EndpointChange& change) {
  return 1 + static_cast<std::size_t>(change.added_size());
}

}  // namespace

void endpoint_log::restart(std::uint64_t build) {
  changes_.clear();
  size_ = 0;
  first_ = build;
}

void endpoint_log::replace(messages::ProxyConfig& config, int upstream, const std::string& id,
                           messages::endpoint_list&& endpoints, std::uint64_t build) {
  auto& target = *messages::find_target(config, upstream, id);
  auto changes = messages::endpoint_changes(upstream, id, target.endpoints(), endpoints);
  if (changes.empty())
    return;
  *target.mutable_endpoints() = std::move(endpoints);
  // A proxy has its own endpoints in place of these.
  if (target.unknown() || (!config.has_mesh_gateway() && config.upstreams(upstream).unknown()))
    return restart(build);
  for (auto& change : changes) {
    size_ += logged_size(change);
    changes_.emplace_back(build, std::move(change));
  }
  for (; size_ > capacity_; changes_.pop_front()) {
    first_ = changes_.front().first;
    size_ -= logged_size(changes_.front().second);
  }
}

std::optional<messages::ProxyPatch> endpoint_log::since(std::uint64_t build) const {
  if (build < first_ || build > latest())
    return std::nullopt;
  const auto known = std::find_if(changes_.rbegin(), changes_.rend(),
                                  [build](const auto& each) { return each.first <= build; });
  messages::ProxyPatch patch;
  for (auto next = known.base(); next != changes_.end(); ++next)
    *patch.add_changes() = next->second;
  return patch;
}

}  // namespace troupe::actors::proxy_config
