// Write permissions that an agent's registry and the servers' catalog must decide alike.
#pragma once

#include <string>

#include "actors/authorization/authorize.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/check_ids.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

// For names that are looked up without case, while rules match with case. A broad grant that covers
// "DB" must not bypass a narrower rule for "db".
inline messages::result<void> authorize_name_write(const caller& who, resource of,
                                                   const std::string& name) {
  if (auto allowed = authorize(who, of, name, access::write); !allowed)
    return allowed;
  const auto lower = messages::folded(name);
  if (lower == name)
    return {};
  const auto specificity = [&](const std::string& spelling) -> std::size_t {
    const auto reason = who.may.why(of, spelling);
    return reason.policy == nullptr ? 0 : reason.name.size() + (reason.for_prefix ? 1 : 2);
  };
  if (specificity(lower) <= specificity(name))
    return {};
  return authorize(who, of, lower, access::write);
}

// A proxy receives the traffic of its destination.
inline messages::result<void> authorize_service_write(const caller& who,
                                                      const messages::NodeService& service) {
  auto allowed = authorize_name_write(who, resource::service, service.service());
  if (!allowed || service.kind() != "connect-proxy")
    return allowed;
  return authorize_name_write(who, resource::service, service.proxy().destination_service_name());
}

// Whether writing the check needs node:write. A service must not take the ID that stands for the
// node's liveness, or for maintenance of the node or of another service.
inline bool needs_node_write(const messages::HealthCheck& check) {
  if (check.service_id().empty())
    return true;
  const auto id = messages::folded(check.check_id());
  if (id.starts_with(messages::service_maintenance_prefix))
    return id.substr(messages::service_maintenance_prefix.size()) !=
           messages::folded(check.service_id());
  return id == messages::node_maintenance_id || id == messages::folded(messages::serf_health_id);
}

}  // namespace troupe::actors
