// What an alias check becomes from the checks of what it mirrors. Pure.
#pragma once

#include <string>

#include <google/protobuf/repeated_ptr_field.h>

#include "actors/health_prober/check_result.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

struct alias_target {
  std::string node;
  std::string service_id;  // empty: the node itself
};

struct alias_view {
  // Of the target's node, and perhaps of other services there.
  const google::protobuf::RepeatedPtrField<messages::HealthCheck>& checks;
  bool target_missing = false;
};

// The worst of the target's own checks and its node's; critical if the target is not there.
check_result evaluate_alias(const alias_target& target, const alias_view& view);

// Whether any of the checks is the target's own: if so it exists.
bool has_check_of(const alias_target& target,
                  const google::protobuf::RepeatedPtrField<messages::HealthCheck>& checks);

// Whether the target is among what the catalog has of its node.
bool is_registered(const alias_target& target, const messages::NodeServices& catalog);

}  // namespace troupe::actors
