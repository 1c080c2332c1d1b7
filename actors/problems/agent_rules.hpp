// The conditions of an agent's proxies and certificates. Pure.
#pragma once

#include <optional>

#include "actors/problems/kinds.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::actors::problems {

problem_set condition_problems(std::vector<condition> raised, const std::string& node);

// Times are since 1970.
struct validity {
  std::chrono::seconds from;
  std::chrono::seconds until;
};
std::vector<condition> certificate_conditions(std::vector<validity> certificates, unix_time now);

// `symptom` completes "The proxy of SERVICE on NODE".
condition stale_proxy(const std::string& id, const std::string& service, std::string_view symptom,
                      std::string why);
std::vector<condition> proxy_conditions(const m::ProxyConfig& config, const std::string& service,
                                        unix_time now);
std::optional<condition> xds_condition(const m::XdsStreamStatus& stream);

}  // namespace troupe::actors::problems
