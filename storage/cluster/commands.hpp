// The log commands of the cluster itself.
#pragma once

#include <utility>

#include "messages/cluster/autopilot.pb.h"
#include "storage/apply.hpp"
#include "storage/cluster/replication_sources.hpp"

namespace troupe::storage {

messages::CommandResult apply_autopilot(apply_context& batch,
                                        messages::AutopilotConfigurationSet command);
messages::CommandResult apply_cluster_id(apply_context& batch,
                                         const messages::ClusterIdSet& command);
messages::CommandResult apply_state_check(apply_context& batch, const messages::StateCheck& check);

template <>
struct command_traits<messages::AutopilotConfigurationSet>
    : at_feature_level<0>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch,
                                       messages::AutopilotConfigurationSet& command) {
    return apply_autopilot(batch, std::move(command));
  }
};

template <>
struct command_traits<messages::ClusterIdSet>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::ClusterIdSet& command) {
    return apply_cluster_id(batch, command);
  }
};

template <>
struct command_traits<messages::StateCheck>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch, messages::StateCheck& command) {
    return apply_state_check(batch, command);
  }
};

template <>
struct command_traits<messages::ReplicationSourceSet>
    : at_feature_level<7>, with_space_policy<on_full_disk::accepted_from_agents>, without_author {
  static messages::CommandResult apply(apply_context& batch,
                                       messages::ReplicationSourceSet& command) {
    return apply_replication_source(batch.txn(), command);
  }
};

}  // namespace troupe::storage
