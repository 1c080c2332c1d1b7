// Resolves a token of a secondary datacenter at the primary, and then follows it there with a
// blocking query until it is deleted or evicted. Lives on its router's io_thread.
//
// A rebuilt primary counts as unreachable until an operator resumes replication from it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "actors/authorization/primary_tokens.hpp"
#include "messages/result.hpp"

namespace troupe::actors::router {

class router_state;

struct token_resolution_options {
  std::shared_ptr<primary_tokens> tokens = {};  // null: this is the primary, or ACLs are off
  // How long a token stays valid once the primary is unreachable. Unset: until it is back.
  std::optional<std::chrono::nanoseconds> outage_ttl = {};
  // The primary's cluster ID, as this datacenter's state has it. 0: none yet.
  std::function<messages::result<std::uint64_t>()> followed_cluster = {};
  // This server's configured secrets; empty: none.
  std::string initial_management = {};
  std::function<std::string()> replication_token = {};
};

// `done` is told whether the token is in `options.tokens` now.
void resolve_token(router_state& router, const token_resolution_options& options,
                   const std::string& primary, const std::string& secret,
                   std::function<void(bool)> done);

}  // namespace troupe::actors::router
