#pragma once

#include "gateway/http/exchange.hpp"

namespace troupe::gateway {

class gateway;

// What a service's failing instances have in common.
void serve_failure_patterns(gateway& self, exchange& what);

}  // namespace troupe::gateway
