// The routes whose response depends on this agent's default intention policy.
#pragma once

#include "gateway/http/serve.hpp"

namespace troupe::gateway {

// serve_authorize() is the other one.
void serve_intention_check(gateway& self, exchange& what);

}  // namespace troupe::gateway
