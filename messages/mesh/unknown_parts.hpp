// The parts of a proxy configuration that could not be looked up. The agent fills them in from its
// previous configuration, and the built-in proxy from its own, which outlasts the agent.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

using proxy_targets = google::protobuf::Map<std::string, ProxyTarget>;

// Of a target or an upstream. The error of a failed lookup stays visible.
template <class Part>
void revert_part(Part before, Part& part) {
  if (part.unknown() && !part.pending()) {
    before.set_problem(part.problem());
    before.set_problem_reason(part.problem_reason());
  }
  if constexpr (requires { part.definition(); })
    *before.mutable_definition() = part.definition();
  part = std::move(before);
}

inline void keep_last_known(const proxy_targets& before, proxy_targets& targets) {
  for (auto& [id, target] : targets) {
    if (target.unknown() && before.contains(id) && !before.at(id).unknown())
      revert_part(before.at(id), target);
  }
}

inline void keep_last_known(const ProxyUpstream& before, ProxyUpstream& upstream) {
  if (upstream.unknown() && !before.unknown())
    revert_part(before, upstream);
  else
    keep_last_known(before.targets(), *upstream.mutable_targets());
}

inline void keep_last_known(const ProxyConfig& before, ProxyConfig& config) {
  for (auto& upstream : *config.mutable_upstreams()) {
    const auto old = std::ranges::find(before.upstreams(), upstream.name(), &ProxyUpstream::name);
    if (old != before.upstreams().end())
      keep_last_known(*old, upstream);
  }
  if (config.has_mesh_gateway())
    keep_last_known(before.mesh_gateway().targets(),
                    *config.mutable_mesh_gateway()->mutable_targets());
}

inline bool has_unknown_parts(const ProxyConfig& config) {
  using std::ranges::any_of;
  const auto in = [](const proxy_targets& targets) {
    return any_of(targets, [](const auto& each) { return each.second.unknown(); });
  };
  return config.partial() || in(config.mesh_gateway().targets()) ||
         any_of(config.terminated(), [&](const auto& each) { return in(each.subsets()); }) ||
         any_of(config.upstreams(),
                [&](const auto& each) { return each.unknown() || in(each.targets()); });
}

}  // namespace troupe::messages
