// hashicorp.consul.dataplane.DataplaneService
#include <algorithm>

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>

#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "gateway/grpc/services/services_actor.hpp"
#include "gateway/xds/resources/access_logs.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "messages/dataplane/dataplane.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::grpc {

namespace {

void get_features(services_actor& self, const call_ptr& rpc, const dataplane::Empty& /*request*/) {
  self.authenticate(rpc, services_actor::token_rule::must_be_named, [rpc] {
    using features = dataplane::Features;
    features response;
    for (const auto name : {features::WATCH_SERVERS, features::EDGE_CERTIFICATE_MANAGEMENT,
                            features::ENVOY_BOOTSTRAP_CONFIGURATION, features::FIPS}) {
      auto& feature = *response.add_features();
      feature.set_name(name);
      feature.set_supported(name != features::FIPS);
    }
    rpc->respond(response);
  });
}

// The client puts it into the bootstrap file, for Envoy's admin interface.
messages::result<std::string> access_log_json(const messages::AccessLogs& wanted) {
  namespace util = google::protobuf::util;
  const auto log = xds::make_access_log(wanted, messages::format_origin::written);
  if (!log)
    return log.error();
  const std::unique_ptr<util::TypeResolver> types(
      util::NewTypeResolverForDescriptorPool("type.googleapis.com", &xds::envoy_descriptors()));
  std::string json;
  const auto converted = util::BinaryToJsonString(
      types.get(), "type.googleapis.com/envoy.config.accesslog.v3.AccessLog",
      log->SerializeAsString(), &json);
  if (!converted.ok())
    return messages::failure{messages::errc::failed, converted.ToString()};
  return json;
}

void respond_with_params(const actors::node_context& own, const call_ptr& rpc,
                         const messages::NodeServices& node, const std::string& proxy_id) {
  if (!node.has_node())
    return rpc->finish({status_code::not_found, "node not found"});
  const auto& services = node.services();
  const auto found = std::ranges::find(services, messages::folded(proxy_id), [](const auto& each) {
    return messages::folded(each.id());
  });
  if (found == services.end())
    return rpc->finish({status_code::not_found, "Service not found"});
  if (const auto allowed =
          actors::authorize(own.access, context_with(rpc->token), actors::resource::service,
                            found->service(), actors::access::read);
      !allowed)
    return rpc->finish(status_of(allowed.error()));
  const auto& proxy = found->proxy();
  dataplane::BootstrapParams params;
  params.set_identity(found->kind() == "connect-proxy" ? proxy.destination_service_name()
                                                       : found->service());
  params.set_service(params.identity());
  params.set_partition("default");
  params.set_name_space("default");
  params.set_datacenter(own.datacenter);
  params.set_node_name(node.node().node());
  *params.mutable_config() = proxy.config();
  if (proxy.access_logs().enabled()) {
    auto json = access_log_json(proxy.access_logs());
    if (!json)
      return rpc->finish({status_code::failed_precondition, "AccessLogs: " + json.error().detail});
    params.add_access_logs(*std::move(json));
  }
  rpc->respond(params);
}

void get_bootstrap_params(services_actor& self, const call_ptr& rpc,
                          const dataplane::BootstrapRequest& request) {
  if (auto refusal = check_tenancy(request.partition(), request.name_space()))
    return rpc->finish(*std::move(refusal));
  // As this node: a proxy's token need not read its node.
  auto query = actors::as_this_node<messages::NodeServicesQuery>();
  query.set_node(request.has_node_id() ? request.node_id() : request.node_name());
  query.mutable_options()->set_merge_central_config(true);
  if (query.node().empty())
    return rpc->finish({status_code::invalid_argument, "Node ID or name required"});
  const auto& id = request.proxy_id().empty() ? request.service_id() : request.proxy_id();
  self.authenticate(rpc, services_actor::token_rule::may_be_anonymous, [&self, rpc, query, id] {
    self.ask(query, [&self, rpc, id](const messages::result<messages::NodeServices>& node) {
      if (node)
        respond_with_params(self.own_node(), rpc, *node, id);
      else
        rpc->finish(status_of(node.error()));
    });
  });
}

}  // namespace

void add_dataplane_service(services_actor& self, method_table& methods) {
  const std::string service = "/hashicorp.consul.dataplane.DataplaneService/";
  methods[service + "GetSupportedDataplaneFeatures"] =
      single_request<dataplane::Empty>(std::bind_front(get_features, std::ref(self)));
  methods[service + "GetEnvoyBootstrapParams"] = single_request<dataplane::BootstrapRequest>(
      std::bind_front(get_bootstrap_params, std::ref(self)));
}

}  // namespace troupe::gateway::grpc
