// How an HTTP request is admitted when the agent is at its capacity.
#pragma once

#include "actors/rpc/admission/admission_core.hpp"
#include "gateway/http/api_request.hpp"

namespace troupe::gateway {

actors::admission::request_class class_of(const api_request& request);
actors::admission::dependency dependency_of(const api_request& request,
                                            actors::admission::request_class kind);

}  // namespace troupe::gateway
