// A response body that lasts only as long as its caller has agent:read on this node.
#pragma once

#include <memory>

#include "gateway/http/api_request.hpp"
#include "gateway/http/body_stream.hpp"

namespace troupe::gateway {

class gateway;

// The permission is checked before each piece is sent, and once a second on an idle stream.
std::unique_ptr<body_stream> while_agent_readable(gateway& self, const api_request& request,
                                                  std::unique_ptr<body_stream> body);

}  // namespace troupe::gateway
