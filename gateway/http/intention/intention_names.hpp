// Services as the parameters of the intention API name them: NAME, NAMESPACE/NAME,
// PARTITION/NAMESPACE/NAME, or peer:PEER/[NAMESPACE/]NAME. Pure.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/api_request.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

struct intention_name {
  std::string peer;
  std::string service;
};

// Whether a namespace or partition is the only one that exists.
bool is_default_tenancy(std::string_view name);

// `parameter`: "source", "destination" or "name". Fails with errc::failed and Consul's text.
messages::result<intention_name> parse_intention_name(std::string_view parameter,
                                                      std::string_view text, bool allows_peer);
// Of a parameter that must be given once.
messages::result<intention_name> required_intention_name(const api_request& http,
                                                         std::string_view parameter,
                                                         bool allows_peer = false);

messages::failure missing_parameter(std::string_view parameter);

}  // namespace troupe::gateway
