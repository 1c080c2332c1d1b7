// The difference between two lists of a target's endpoints.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages {

using endpoint_list = google::protobuf::RepeatedPtrField<ProxyEndpoint>;

// Exact for any lists, and small for lists that are sorted by address and port.
std::vector<EndpointChange> endpoint_changes(int upstream, const std::string& target,
                                             const endpoint_list& before,
                                             const endpoint_list& after);

// Null: there is none. A mesh gateway's targets belong to no upstream.
ProxyTarget* find_target(ProxyConfig& config, int upstream, const std::string& target);

// Returns the removed endpoints. Unset: the change does not fit, and was not applied.
std::optional<endpoint_list> apply_change(const EndpointChange& change, ProxyConfig& config);

}  // namespace troupe::messages
