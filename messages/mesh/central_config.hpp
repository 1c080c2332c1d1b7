// Central service configuration: merges proxy-defaults and service-defaults into the record of a
// proxy or gateway. Pure.
#pragma once

#include <string>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/service_config_query.pb.h"

namespace troupe::messages {

class ServiceConfigEntries;   // NOLINT(readability-identifier-naming)
class UpstreamConfiguration;  // NOLINT(readability-identifier-naming)

// The key of Proxy.Config that asks the agent to run the proxy. Never taken from an entry.
inline constexpr const char* hosted_key = "hosted";

bool is_proxy_or_gateway(const std::string& kind);
bool is_hosted(const NodeService& service);

// The entries that the merge needs. Context and options are left unset.
ServiceConfigQuery central_config_query(const NodeService& service);

// What the registration sets wins. Without entries that apply, the result equals `service`.
NodeService merge_central_config(NodeService service, const ServiceConfigEntries& central);

// A gateway registers no upstreams. This one has the limits and the passive health check that the
// gateway's service-defaults has for the service.
Upstream gateway_upstream(const UpstreamConfiguration& central, const std::string& service,
                          const std::string& peer = {});

}  // namespace troupe::messages
