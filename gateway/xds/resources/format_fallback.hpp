// Only Envoy can tell whether it can open a log file, or parse a complex CEL or JSON argument.
// These are what it gets after a rejection, so that the rest of the resource stays current. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace troupe::gateway::xds {

// Without the logs of Proxy.AccessLogs. Unset: it has none.
std::optional<std::string> access_log_fallback(const std::string& listener);

// Without more and more of the header values that cannot be verified. Unset: nothing is left to
// try.
std::optional<std::string> header_fallback(const std::string& routes, std::size_t attempt);

}  // namespace troupe::gateway::xds
