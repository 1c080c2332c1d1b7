// Compression of response bodies. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"

namespace troupe::gateway {

// In gzip's format (RFC 1952), at the fastest level: the link is rarely the bottleneck. Nothing if
// zlib has no memory.
std::optional<std::string> gzip(std::string_view text);

// Whether an Accept-Encoding header takes gzip (RFC 9110, 12.5.3).
bool takes_gzip(std::string_view accept_encoding);

// Compresses the body if the client takes that and it is worth it. Once: the gateway does it for
// those that were not seen yet.
void pack(api_response& response, const api_request& request);

}  // namespace troupe::gateway
