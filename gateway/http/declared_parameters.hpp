// Compares a request's query with the parameters that its operation declares.
#pragma once

#include "gateway/http/operation.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

// Fails only if the operation has refuses_other_parameters. It must then list no group.
messages::result<void> check_parameters(const api_request& http, const operation& wanted);

}  // namespace troupe::gateway
