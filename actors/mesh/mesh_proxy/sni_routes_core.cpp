#include "actors/mesh/mesh_proxy/sni_routes_core.hpp"

#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

void sni_routes::update(const messages::MeshGatewayConfig& config) {
  by_name_.clear();
  by_suffix_.clear();
  peered_ = {config.peered_snis().begin(), config.peered_snis().end()};
  for (const auto& route : config.routes()) {
    const auto name = messages::folded(route.sni());
    if (name.starts_with("*."))
      by_suffix_.try_emplace(name.substr(1), route);
    else if (!name.empty())
      by_name_.try_emplace(name, route);
  }
}

const messages::SniRoute* sni_routes::find(std::string_view name) const {
  if (const auto exact = by_name_.find(name); exact != by_name_.end())
    return &exact->second;
  for (auto dot = name.find('.', 1); dot != std::string_view::npos; dot = name.find('.', dot + 1)) {
    if (const auto found = by_suffix_.find(name.substr(dot)); found != by_suffix_.end())
      return &found->second;
  }
  return nullptr;
}

bool sni_routes::is_withdrawn(std::string_view name) const {
  const auto at = name.rfind(".external.");
  if (at == std::string_view::npos || name.find(".internal.", at) != std::string_view::npos)
    return false;
  for (auto dot = name.find('.'); dot <= at; dot = name.find('.', dot + 1)) {
    if (peered_.contains(std::string("*").append(name.substr(dot))))
      return false;
  }
  return find(name) == nullptr && !peered_.contains(name);
}

}  // namespace troupe::actors::mesh_proxy
