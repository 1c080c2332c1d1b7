#include "actors/proxy_config/proxyless_builder.hpp"

#include <utility>
#include <variant>

#include "actors/proxy_config/upstream_builder.hpp"

namespace troupe::actors::proxy_config {

namespace {

class direct_instances final : public watch_source {
 public:
  explicit direct_instances(watch_source& watches) : watches_(watches) {}

 private:
  watched<google::protobuf::Message> look_up(watch_request request) override {
    if (auto* health = std::get_if<m::ServiceHealthQuery>(&request))
      health->mutable_selection()->set_by(m::ServiceSelection::NAME);
    return watches_.get<google::protobuf::Message>(std::move(request));
  }

  watch_source& watches_;
};

}  // namespace

m::result<m::ProxyConfig> build_proxyless_config(const m::NodeService& client,
                                                 const agent_facts& agent,
                                                 const m::ProxyConfig* previous,
                                                 watch_source& watches) {
  m::ProxyConfig config;
  *config.mutable_service() = client;
  config.set_datacenter(agent.datacenter);
  direct_instances source(watches);
  bool is_complete = true;
  for (const auto& definition : client.proxy().upstreams()) {
    auto& upstream = *config.add_upstreams();
    if (build_upstream(definition, {agent.datacenter, agent.node, config.trust_domain(), {}, true},
                       source, upstream))
      continue;
    is_complete = false;
    // The record, and with it the list of upstreams, never changes.
    if (previous != nullptr)
      upstream = previous->upstreams(config.upstreams_size() - 1);
  }
  if (!is_complete && previous == nullptr)
    return m::failure{m::errc::unavailable, "waiting for the instances of its services"};
  return config;
}

}  // namespace troupe::actors::proxy_config
