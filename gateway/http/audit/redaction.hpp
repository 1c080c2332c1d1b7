// The parts of a request's URL that the audit log may show. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/api_request.hpp"

namespace troupe::gateway {

// Bounded, and without the caller's token or a misplaced "token=" parameter.
std::string audited_text(std::string_view text, std::string_view caller_secret);

// An ID that may be a secret: the first 8 digits of a UUID, nothing of anything else.
std::string audited_id(std::string_view id);

// The decoded path without the segments that may hold a secret.
std::string audited_path(const api_request& request);

// The parameters that are known to be safe and say what a request does.
std::vector<query_parameter> audited_parameters(const api_request& request);

}  // namespace troupe::gateway
