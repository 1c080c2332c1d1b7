// Envoy's format strings, in header values and access logs. It rejects a whole resource for one
// command operator that it does not know. tests/process/test_envoy_validation.py compares the
// rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::messages {

enum class format_use : std::uint8_t { access_log, header };

struct envoy_format {
  // With %% and valid operators such as %REQ(x-id)% as they were, and any other % doubled.
  std::string escaped;
  std::string error;  // of the first invalid operator; empty: there is none
};

envoy_format parse_envoy_format(std::string_view format, format_use use);

}  // namespace troupe::messages
