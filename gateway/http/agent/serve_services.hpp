// GET /v1/agent/services.
#pragma once

#include "gateway/http/exchange.hpp"

namespace troupe::gateway {

void serve_services(gateway& self, exchange& what);

}  // namespace troupe::gateway
