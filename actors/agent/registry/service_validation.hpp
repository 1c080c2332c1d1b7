// A service as an agent was asked to keep it, made the service that it keeps: refuses what Consul
// 1.22.7 refuses, with its texts, and fills in what was left out. Pure; it registers nothing and
// knows nothing of other services but the ports that sidecars take.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/agent/registry/check_rules.hpp"
#include "actors/agent/registry/sidecar.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

// A check of this node: what the API shows of it and what is run.
struct planned_check {
  messages::HealthCheck shown;             // node, ids, names, status, type; no indices
  messages::CheckDefinition definition;    // nothing left open
  messages::CheckDefinition asked;         // with its ids, else as it came: what is kept on disk
  std::vector<std::string> warnings = {};  // as of a service
};

struct planned_service {
  messages::NodeService service;
  std::vector<planned_check> checks;
  std::string token;
  // What a new registration through the API would be refused for.
  std::vector<std::string> warnings = {};
};

// A registration: the service and, where one was asked for, its sidecar.
struct service_plan {
  planned_service main;
  std::vector<planned_service> sidecar;  // none or one
};

struct service_plan_context {
  std::string_view node;
  const check_rules& rules;
  definition_origin origin = definition_origin::api;
  // The port that the sidecar of this id has or may take; 0: none is left.
  std::function<int(const std::string& sidecar_id)> sidecar_port;
  bool was_kept = false;  // read back from this agent's files: a sidecar is whole
  port_range sidecar_ports = {};
  bool hosted_sidecars = true;
  bool hosted_sidecars_from_api = true;
};

// Fails with errc::bad_request or too_large, or errc::failed for scripts that this agent must not
// run.
messages::result<service_plan> plan_service(const messages::ServiceDefinition& definition,
                                            const service_plan_context& context);

// A check that was registered by itself. `service` is that of its service_id, null without one; the
// caller has refused an id that does not exist.
messages::result<planned_check> plan_lone_check(const messages::CheckDefinition& definition,
                                                const messages::NodeService* service,
                                                const service_plan_context& context);

// What PUT /v1/agent/check/register refuses before it looks for the service.
messages::result<void> validate_lone_check(const messages::CheckDefinition& definition,
                                           const check_rules& rules);

// What services and checks may take of one Raft log entry. The rest is for the node and its
// metadata, and a check's output.
inline constexpr std::size_t registration_bytes_max =
    messages::limits::log_entry_bytes_max - (std::size_t{64} << 10);

// Fails with errc::too_large for a service or check that could never reach the catalog.
messages::result<void> validate_catalog_size(std::string_view kind, std::string_view id,
                                             std::size_t bytes);

// Fills in the defaults, and validates nothing.
messages::NodeService to_node_service(const messages::ServiceDefinition& d);

std::string sidecar_id_of(std::string_view service_id);

// For a pair of limits::meta_pairs_max and so on. Fails with Consul's text, without the prefix.
messages::result<void> validate_service_meta(
    const google::protobuf::Map<std::string, std::string>& meta);

inline constexpr const char* tag_override_conflict =
    "Invalid check: SetTags cannot be used for a service with EnableTagOverride";

}  // namespace troupe::actors
