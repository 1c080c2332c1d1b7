// A proxyless gRPC client has no registration. It stands in a ProxyConfigQuery as a record whose
// upstreams are the services that it resolves.
#pragma once

#include <string>
#include <vector>

#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {

inline constexpr const char* proxyless_kind = "proxyless-grpc";

inline bool is_proxyless(const NodeService& record) {
  return record.kind() == proxyless_kind;
}

inline NodeService proxyless_record(const std::vector<std::string>& services) {
  NodeService record;
  record.set_kind(proxyless_kind);
  for (const auto& service : services)
    record.mutable_proxy()->add_upstreams()->set_destination_name(service);
  return record;
}

}  // namespace troupe::messages
