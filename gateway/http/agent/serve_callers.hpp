// GET /v1/agent/callers: who causes this agent's load.
#pragma once

#include "gateway/http/exchange.hpp"

namespace troupe::gateway {

void serve_callers(gateway& self, exchange& what);

}  // namespace troupe::gateway
