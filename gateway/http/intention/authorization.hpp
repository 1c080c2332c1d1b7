// /v1/agent/connect/authorize: the request, and the decision about it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "actors/authorization/spiffe_id.hpp"
#include "messages/mesh/intention.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway {

using client_identity = actors::service_spiffe_id;

// Fails with errc::bad_request and Consul's text.
messages::result<client_identity> parse_client_identity(std::string_view uri);

struct authorization {
  bool is_authorized = false;
  std::string reason;
};

// `trust_domain` is that of `peer`, or without one of this cluster.
authorization authorize_client(const client_identity& client, std::string_view trust_domain,
                               const messages::IntentionList& matching, bool default_allow,
                               std::string_view peer = {});

}  // namespace troupe::gateway
