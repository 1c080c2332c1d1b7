#include "messages/mesh/default_splits.hpp"

#include <string>

namespace troupe::messages {

namespace {

// A router's last route matches every request.
void add_node_splits(const DiscoveryChain& chain, const std::string& name, double weight,
                     ProxyUpstream& out) {
  const auto found = chain.nodes().find(name);
  if (found == chain.nodes().end() || weight <= 0)
    return;
  const auto& node = found->second;
  if (!node.routes().empty()) {
    out.set_has_routes(node.routes_size() > 1);
    add_node_splits(chain, node.routes().rbegin()->next_node(), weight, out);
  }
  for (const auto& split : node.splits())
    add_node_splits(chain, split.next_node(), weight * split.weight() / 100, out);
  if (!node.has_resolver())
    return;
  auto& split = *out.add_splits();
  split.set_weight(weight);
  split.add_targets(node.resolver().target());
  for (const auto& failover : node.resolver().failover().targets())
    split.add_targets(failover);
}

}  // namespace

void add_default_splits(const DiscoveryChain& chain, ProxyUpstream& out) {
  add_node_splits(chain, chain.start_node(), 100, out);
}

}  // namespace troupe::messages
