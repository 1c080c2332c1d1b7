#include "actors/mesh/proxy_config/proxyless_builder.hpp"

#include <utility>
#include <variant>

#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors::proxy_config {

namespace {

// A proxyless client would bypass the service's sidecars.
bool has_guarded_sidecars(const std::string& service, const m::ServiceConfigEntries& central) {
  m::NodeService sidecar;
  sidecar.set_kind("connect-proxy");
  sidecar.mutable_proxy()->set_destination_service_name(service);
  // A registration may set it.
  (*sidecar.mutable_proxy()->mutable_config()->mutable_fields())["protocol"].set_string_value(
      "grpc");
  return !m::extensions::extension_refusals(m::merge_central_config(sidecar, central),
                                            m::extensions::side::inbound)
              .empty();
}

class direct_instances final : public watch_source {
 public:
  explicit direct_instances(watch_source& watches) : watches_(watches) {}

 private:
  watched<google::protobuf::Message> look_up(watch_request request) override {
    static const m::failure guarded{
        m::errc::failed,
        "a proxyless client would bypass its required or protective Envoy extension"};
    auto* health = std::get_if<m::ServiceHealthQuery>(&request);
    if (health == nullptr)
      return watches_.get<google::protobuf::Message>(std::move(request));
    health->mutable_selection()->set_by(m::ServiceSelection::NAME);
    m::ServiceConfigQuery query;
    query.set_service(health->selection().service());
    auto instances = watches_.get<google::protobuf::Message>(std::move(request));
    watches_.get<m::ServiceConfigEntries>(query).match(
        [&](const m::ServiceConfigEntries& central) {
          if (has_guarded_sidecars(query.service(), central))
            instances = {nullptr, &guarded};
        },
        [&](absent_value absent) {
          instances = {nullptr, &absent.why};
        },
        [&](unknown_value unknown) {
          instances = {nullptr, unknown.why};
        });
    return instances;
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
  upstream_list upstreams(agent, previous, source, config);
  for (const auto& definition : client.proxy().upstreams())
    upstreams.add(definition);
  if (is_starting(previous) && !upstreams.is_complete())
    config.set_awaited("the instances of its services");
  return config;
}

}  // namespace troupe::actors::proxy_config
