// How large a request's body may be, and where it is parsed.
#pragma once

#include <cstddef>

#include "gateway/http/api_request.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/gateway_options.hpp"

namespace troupe::gateway {

// By what the route can store.
std::size_t body_limit_of(const api_request& request, const gateway_options& options);

bool is_slow_to_parse(const api_request& request);
// Serves the request once a worker has parsed it. Refuses a body of too many JSON values unparsed.
void parse_on_worker(gateway& self, exchange& what, const body_parser& parser);

}  // namespace troupe::gateway
