// The inputs of a proxy configuration: responses that are kept up to date.
#pragma once

#include <utility>
#include <variant>

#include "actors/rpc/knowledge.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/ca/ingress_leaf.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/api_gateway_query.pb.h"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/config_entry/gateway_services.pb.h"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"
#include "messages/mesh/implied_upstreams.pb.h"
#include "messages/mesh/intention.pb.h"
#include "messages/mesh/mesh_gateways.pb.h"
#include "messages/peering/peer_trust.pb.h"
#include "messages/prepared_query/query.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::proxy_config {

namespace m = messages;

using watch_request =
    std::variant<m::CaRootsQuery, m::LeafQuery, m::IntentionMatchQuery, m::ConfigEntriesQuery,
                 m::DiscoveryChainQuery, m::ServiceHealthQuery, m::PreparedQueryExecute,
                 m::IngressLeafQuery, m::GatewayServicesQuery, m::ServiceConfigQuery,
                 m::ImpliedUpstreamsQuery, m::ApiGatewayQuery, m::PeerTrustQuery,
                 m::MeshGatewaysQuery, m::MeshRoutesQuery, m::MeshEndpointsQuery,
                 m::DatacentersQuery>;

// A response outlasts later failures, but not a denial. missing_input.hpp has the ways to read one.
template <class Response>
using watched = knowledge<Response>;

// Whatever a computation looks up here is what it depends on.
class watch_source {
 public:
  virtual ~watch_source() = default;

  template <class Response>
  watched<Response> get(watch_request request) {
    return look_up(std::move(request)).template as<Response>();
  }

 private:
  virtual watched<google::protobuf::Message> look_up(watch_request request) = 0;
};

}  // namespace troupe::actors::proxy_config
