// Envoy's format strings, in header values and access logs. It rejects a whole resource for one
// command operator that it does not know. tests/process/xds/test_envoy_validation.py compares the
// rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::messages {

// A service's header is evaluated by its callers' proxies, so it must not read their secrets. A
// gateway's needs mesh:write, which controls all proxies anyway.
enum class format_use : std::uint8_t { access_log, header, gateway_header };
// Of CEL and JSON arguments only a subset can be verified. Others may be in use, so they are
// refused in a write, but passed to Envoy if they are stored.
enum class format_origin : std::uint8_t { stored, written };

struct envoy_format {
  // With %% and valid operators such as %REQ(x-id)% as they were, and any other % doubled.
  std::string escaped;
  std::string error;  // of the first invalid operator; empty: there is none
};

envoy_format parse_envoy_format(std::string_view format, format_use use,
                                format_origin origin = format_origin::stored);

}  // namespace troupe::messages
