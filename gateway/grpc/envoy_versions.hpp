// The Envoy releases that the agent reports as supported, newest first.
#pragma once

#include <array>
#include <string_view>

namespace troupe::gateway::grpc {

// The first is the one that the tests run. The API of 1.33 is the oldest that has every field of
// messages/envoy/ that traffic depends on.
inline constexpr auto envoy_versions = std::to_array<std::string_view>(
    {"1.40.2", "1.39.0", "1.38.0", "1.37.0", "1.36.0", "1.35.0", "1.34.0", "1.33.0"});

}  // namespace troupe::gateway::grpc
