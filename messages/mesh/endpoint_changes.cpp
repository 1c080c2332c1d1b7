#include "messages/mesh/endpoint_changes.hpp"

#include <algorithm>
#include <compare>

namespace troupe::messages {

namespace {

std::strong_ordering by_address(const ProxyEndpoint& one, const ProxyEndpoint& other) {
  const auto order = one.address() <=> other.address();
  return order != 0 ? order : one.port() <=> other.port();
}

}  // namespace

std::vector<EndpointChange> endpoint_changes(int upstream, const std::string& target,
                                             const endpoint_list& before,
                                             const endpoint_list& after) {
  std::vector<EndpointChange> changes;
  EndpointChange* open = nullptr;
  for (int old = 0, at = 0; old < before.size() || at < after.size();) {
    auto order = at == after.size() ? std::strong_ordering::less : std::strong_ordering::greater;
    if (old < before.size() && at < after.size())
      order = by_address(before[old], after[at]);
    if (order == 0 && before[old].weight() == after[at].weight() &&
        before[old].healthy() == after[at].healthy() &&
        before[old].standby() == after[at].standby()) {
      open = nullptr;
      ++old;
      ++at;
      continue;
    }
    if (open == nullptr) {
      open = &changes.emplace_back();
      open->set_upstream(upstream);
      open->set_target(target);
      open->set_at(at);
    }
    if (order <= 0) {
      open->set_removed(open->removed() + 1);
      ++old;
    }
    if (order >= 0)
      *open->add_added() = after[at++];
  }
  return changes;
}

ProxyTarget* find_target(ProxyConfig& config, int upstream, const std::string& target) {
  if (!config.has_mesh_gateway() && (upstream < 0 || upstream >= config.upstreams_size()))
    return nullptr;
  auto& targets = config.has_mesh_gateway()
                      ? *config.mutable_mesh_gateway()->mutable_targets()
                      : *config.mutable_upstreams(upstream)->mutable_targets();
  const auto found = targets.find(target);
  return found == targets.end() ? nullptr : &found->second;
}

std::optional<endpoint_list> apply_change(const EndpointChange& change, ProxyConfig& config) {
  auto* target = find_target(config, change.upstream(), change.target());
  const int at = change.at();
  if (target == nullptr || at < 0 || change.removed() < 0 ||
      change.removed() > target->endpoints_size() - at)
    return std::nullopt;
  auto& all = *target->mutable_endpoints();
  endpoint_list removed(all.begin() + at, all.begin() + at + change.removed());
  if (change.removed() == change.added_size()) {
    std::copy(change.added().begin(), change.added().end(), all.begin() + at);
    return removed;
  }
  all.DeleteSubrange(at, change.removed());
  all.MergeFrom(change.added());
  std::rotate(all.pointer_begin() + at, all.pointer_end() - change.added_size(), all.pointer_end());
  return removed;
}

}  // namespace troupe::messages
