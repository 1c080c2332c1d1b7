// The responses of /v1/internal/acl/authorize and /v1/acl/why for known permissions. The request
// must have passed its endpoint's parse().
#pragma once

#include "gateway/http/acl/acl.hpp"
#include "messages/acl/permissions.hpp"

namespace troupe::gateway {

api_response acl_authorize_response(const m::acl::permissions& may, const api_request& http);
api_response acl_why_response(const m::acl::permissions& may, const api_request& http);

}  // namespace troupe::gateway
