// The checks that need only what Envoy reports. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "gateway/cli/troubleshoot/diagnosis.hpp"
#include "gateway/cli/troubleshoot/envoy_admin.hpp"

namespace troupe::gateway::cli {

// Its stream, its certificates, the updates that it has rejected, and its application.
void check_envoy(const envoy_state& envoy, std::int64_t now_unix_s, diagnosis& to);

// The upstream with this listener ID, or else this original destination; with neither, all.
void check_envoy_upstreams(const envoy_state& envoy, const std::string& id, const std::string& ip,
                           diagnosis& to);

std::string list_envoy_upstreams(const envoy_state& envoy);

}  // namespace troupe::gateway::cli
