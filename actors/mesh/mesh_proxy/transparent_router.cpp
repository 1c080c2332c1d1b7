#include "actors/mesh/mesh_proxy/transparent_router.hpp"

#include <set>
#include <string_view>

#include "actors/mesh/mesh_proxy/redirected_connection.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::mesh_proxy {

std::vector<std::string> transparent_router::update() {
  std::vector<std::string> warnings(config_.warnings().begin(), config_.warnings().end());
  routes_ = transparent_routes(config_, warnings);
  std::set<std::string_view> names;
  for (const auto& each : config_.upstreams())
    names.insert(each.name());
  std::erase_if(used_, [&](const auto& each) { return !names.contains(std::get<0>(each.first)); });
  for (auto& [key, each] : used_)
    each.is_current = false;
  for (const auto& each : connection_list(state_.redirected))
    static_cast<redirected_connection&>(*each).on_new_routes();
  return warnings;
}

std::shared_ptr<upstream_state> transparent_router::upstream_for(const transparent_route& route,
                                                                 const socket_address& original) {
  const auto& name = config_.upstreams(route.upstream).name();
  // One limit and one set of ejections, whichever way the application dials it.
  for (const auto& [address, each] : state_.upstreams) {
    if (route.kind == route_kind::service && each->settings.name == name)
      return each;
  }
  auto& used = used_[{name, route.kind, route.detail}];
  // A retry of an earlier connection must not find another instance in its balancer.
  if (!used.state || (route.kind == route_kind::instance && used.original != original))
    used = {std::make_shared<upstream_state>(state_.metrics->of_peer(direction::upstream, name),
                                             random_seed()),
            original};
  if (!std::exchange(used.is_current, true)) {
    std::vector<std::string> logged_already;
    used.state->settings = read_upstream(config_, route.upstream, state_.settings, logged_already);
    if (route.kind == route_kind::instance)
      used.state->settings.connections_max = 0;  // as in Envoy
    used.state->endpoints.update(upstream_of(route, original, config_));
  }
  return used.state;
}

void transparent_router::note_dial(const std::shared_ptr<proxy_connection>& connection) {
  if (dials_.size() > 2 * state_.loop->connections)
    std::erase_if(dials_, [](const auto& each) { return each.second.expired(); });
  dials_[connection->dialed_pair()] = connection;
}

bool transparent_router::is_own_dial(const address_pair& addresses) const {
  const auto found = dials_.find(addresses);
  const auto connection = found == dials_.end() ? nullptr : found->second.lock();
  return connection && connection->dialed_pair() == addresses;
}

}  // namespace troupe::actors::mesh_proxy
