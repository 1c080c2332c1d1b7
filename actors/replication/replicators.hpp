// The replicators. Each runs on every server and is active on the leader.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/replication/status_board.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::replication {

struct replicator_settings {
  std::string source;  // datacenters; one of the two is this server's
  std::string destination;
  std::function<std::string()> token;  // presented to the other datacenter
  std::shared_ptr<status_board> board;
};

void start_kv_replicator(const node_context& node, const replicator_settings& settings,
                         const std::string& prefix);

void start_entry_replicator(const node_context& node, replicator_settings settings);

// Keeps the local CA under the primary's root, so that services of both trust each other.
void start_authority_follower(const node_context& node, replicator_settings settings);

struct acl_replication_options {
  // Unset: only in a datacenter of 0.10.0 or earlier, which always replicated tokens.
  std::optional<bool> token_replication;
  std::shared_ptr<latest<m::AclReplication>> report;  // for /v1/acl/replication
};
void start_acl_replicator(const node_context& node, replicator_settings settings,
                          acl_replication_options options);

}  // namespace troupe::actors::replication
