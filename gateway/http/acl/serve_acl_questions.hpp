// Routes that report what a token may do. Only this agent knows its recovery token, so it responds
// for that token itself and asks the servers about all others.
#pragma once

#include "gateway/http/serve.hpp"

namespace troupe::gateway {

void serve_acl_authorize(gateway& self, exchange& what);
void serve_acl_why(gateway& self, exchange& what);

}  // namespace troupe::gateway
