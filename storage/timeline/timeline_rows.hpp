// The timeline: a row for each change of state, written in the same apply as its cause. What has
// stayed as it was writes nothing.
#pragma once

#include <cstdint>
#include <string_view>

#include "messages/peering/peering.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// A check comes, changes or goes. Null: there was none before, or is none now.
void note_check(apply_context& batch, const messages::HealthCheck* before,
                const messages::HealthCheck* now);
void note_tags(apply_context& batch, const messages::NodeService* before,
               const messages::NodeService* now);

struct session_end {
  enum class cause : std::uint8_t { destroyed, expired, node_left, check_failed, check_removed };
  cause why = cause::destroyed;
  std::string_view check = {};  // that it ended with
};
void note_session_end(apply_context& batch, const messages::Session& session, session_end how);

void note_servers(apply_context& batch, const messages::RaftConfiguration& before,
                  const messages::RaftConfiguration& now);
void note_divergence(apply_context& batch, const messages::StateVerdict& verdict);
void note_leader(apply_context& batch, std::string_view server_id, std::uint64_t new_term);

// A null `now`: it was removed.
void note_peering(apply_context& batch, messages::Peering::State was, const messages::Peering* now,
                  const std::string& name);

// `name` is a tracked key or folder.
void note_kv_event(apply_context& batch, const std::string& name, std::string_view event,
                   std::string_view text);

}  // namespace troupe::storage
