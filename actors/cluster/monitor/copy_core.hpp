// Decides which of two servers with one node ID stops. Pure; actors/cluster_view/history/README.md
// has the rules.
#pragma once

#include <cstdint>
#include <string>

#include "actors/cluster/monitor/server_survey.hpp"
#include "actors/cluster_view/pool_identity.hpp"

namespace troupe::actors::cluster_monitor {

// Empty: it is no member.
std::string address_in(const messages::RaftConfiguration& configuration, const std::string& id);

// What a probe found of this server's ID.
enum class found : std::uint8_t {
  nothing,
  newer_process,  // it started after this server had moved
  older_process,
};

class copy_core {
 public:
  // RPC addresses. `former`: where the data directory was used before; empty: nowhere.
  copy_core(std::string address, std::string former, bool is_moving);

  // Where a server with this ID would have precedence; empty: nowhere. Report with must_stop().
  std::string next_probe(const server_survey& survey, gossip::id_status status);
  bool must_stop(found other);
  // Empty once the move is complete.
  const std::string& former() const { return former_; }

 private:
  std::string address_elsewhere(const server_survey& survey) const;
  std::string configured_address(const server_survey& survey) const;

  std::string address_;
  std::string former_;
  bool is_moving_;  // the Raft configuration has another address for it
  bool probes_former_ = false;
  int first_servers_ = 0;
  bool was_live_ = false;
  bool is_taken_ = false;
  bool has_found_id_ = false;
};

}  // namespace troupe::actors::cluster_monitor
